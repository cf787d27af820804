//! The input of policy rules: the inventory, extra data from manifests, and the profile.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    Extras, is_local_class, is_shared_class,
    workload::{PolicyWorkload, workloads},
};
use crate::{
    domain::{App, Claim, Custom, HasMeta, Profile, Text, Time},
    inventory::{Inventory, Table},
    text::glob_matches,
};

/// Patterns that match the platform's own namespaces.
const SYSTEM_NAMESPACES: [&str; 3] = ["openshift-*", "kube-*", "openshift"];

/// Everything that a rule can read.
pub(super) struct PolicyContext<'a> {
    pub inventory: &'a Inventory,
    pub extras: &'a Extras,
    pub profile: &'a Profile,
    pub now: Time,
    /// The only namespace to check, if one was specified.
    pub only_namespace: Option<&'a str>,
    /// The workloads in scope.
    pub workloads: Vec<PolicyWorkload<'a>>,
}

impl<'a> PolicyContext<'a> {
    pub(super) fn new(
        inventory: &'a Inventory,
        extras: &'a Extras,
        profile: &'a Profile,
        now: Time,
        only: Option<&'a str>,
    ) -> Self {
        let mut cx = Self {
            inventory,
            extras,
            profile,
            now,
            only_namespace: only,
            workloads: Vec::new(),
        };
        cx.workloads = workloads(inventory, |namespace| cx.in_scope(namespace));
        cx
    }

    /// Whether a namespace is checked: the specified one, or else all but the platform's.
    pub(super) fn in_scope(&self, namespace: &str) -> bool {
        match self.only_namespace {
            Some(only) => only == namespace,
            None => !self.is_system(namespace),
        }
    }

    /// Whether a namespace belongs to the platform.
    pub(super) fn is_system(&self, namespace: &str) -> bool {
        let configured = self.profile.policy.system_namespaces.iter();
        SYSTEM_NAMESPACES
            .into_iter()
            .chain(configured.map(String::as_str))
            .any(|pattern| glob_matches(pattern, namespace))
    }

    /// Returns the objects of a table that are in scope.
    pub(super) fn scoped<'t, T: HasMeta>(
        &'t self,
        table: &'t Table<T>,
    ) -> impl Iterator<Item = &'t Arc<T>> {
        table
            .iter()
            .filter(|object| self.in_scope(&object.meta().key.namespace))
    }

    /// Returns the objects of a custom kind that are in scope.
    pub(super) fn custom(&self, kind: &str) -> impl Iterator<Item = &Arc<Custom>> {
        self.inventory
            .custom(kind)
            .into_iter()
            .flat_map(|table| self.scoped(table))
    }

    /// Returns the workloads of a namespace.
    pub(super) fn workloads_in<'t>(
        &'t self,
        namespace: &'t str,
    ) -> impl Iterator<Item = &'t PolicyWorkload<'a>> {
        self.workloads
            .iter()
            .filter(move |workload| *workload.meta.key.namespace == *namespace)
    }

    /// Namespaces with workloads.
    pub(super) fn workload_namespaces(&self) -> BTreeSet<&Text> {
        self.workloads
            .iter()
            .map(|workload| &workload.meta.key.namespace)
            .collect()
    }

    /// Returns the Applications in all namespaces, or those that belong to the specified namespace.
    pub(super) fn apps(&self) -> impl Iterator<Item = &Arc<App>> {
        self.inventory.apps.iter().filter(|app| {
            self.only_namespace
                .is_none_or(|only| app.namespace_there() == only || *app.namespace == *only)
        })
    }

    /// Returns the namespaces of this cluster that an Application deploys to.
    pub(super) fn managed_namespaces(&self) -> BTreeSet<&str> {
        let local_servers = ["", "https://kubernetes.default.svc", "in-cluster"];
        self.inventory
            .apps
            .iter()
            .filter(|app| local_servers.contains(&&*app.server) && !app.namespace.is_empty())
            .map(|app| &*app.namespace)
            .collect()
    }

    /// Returns the StorageClass of a PVC, or the default class if it names none.
    pub(super) fn class_of(&self, claim: &Claim) -> Text {
        match claim.class_name() {
            Some(class) => class.clone(),
            None => self
                .inventory
                .default_class()
                .map(|class| class.meta.key.name.clone())
                .unwrap_or_default(),
        }
    }

    /// Whether a StorageClass is node-local.
    pub(super) fn is_local(&self, class: &str) -> bool {
        is_local_class(self.inventory, self.profile, class)
    }

    /// Whether a StorageClass is a shared file system.
    pub(super) fn is_shared(&self, class: &str) -> bool {
        is_shared_class(self.inventory, self.profile, class)
    }

    /// Returns the Application that manages an object, and its path in Git.
    pub(super) fn owner(&self, kind: &str, meta: &crate::domain::Meta) -> super::Owner {
        match self.inventory.app_above(kind, meta) {
            Some(app) => super::Owner {
                app: Some(app.meta.key.name.clone()),
                path: self.inventory.source_path(app, meta).cloned(),
            },
            None => super::Owner::default(),
        }
    }
}
