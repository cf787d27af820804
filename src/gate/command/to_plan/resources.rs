//! Resolves the resource arguments of a kubectl command to objects.

use std::collections::BTreeSet;

use crate::{
    domain::{
        ApiKind, Freshness, Kind, Labels, Meta, ObjectRef, Owner, Selector, Text, WorkloadKind,
        distinct, group_of,
    },
    gate::planner::impact::{
        ownership::{CRD, EVERY_NAME},
        secrets::known_secrets,
    },
    insight::volumes::backup::{VM_SNAPSHOT, VM_SNAPSHOT_CONTENT},
    inventory::Inventory,
};

/// The usual kinds in the category `all`. Discovery adds others, but a dump has none.
const ALL: [Kind; 11] = [
    Kind::Deployment,
    Kind::StatefulSet,
    Kind::DaemonSet,
    Kind::CronJob,
    Kind::Job,
    Kind::Pod,
    Kind::ReplicaSet,
    Kind::Service,
    Kind::Route,
    Kind::Vm,
    Kind::DataVolume,
];

/// The flags that say where a command looks for objects.
pub(super) struct Scope<'a> {
    pub namespace: Option<&'a str>,
    pub all_namespaces: bool,
    pub selector: Option<&'a Selector>,
    /// Whether `--all` or a selector is given instead of names.
    pub selects_many: bool,
}

impl Scope<'_> {
    /// Reads `KIND[,KIND…] NAME…`, `KIND/NAME…`, or kinds alone with a selector or `--all`.
    pub(super) fn objects(&self, words: &[&str], inventory: &Inventory) -> Option<Vec<ObjectRef>> {
        match words {
            [kinds] if !kinds.contains('/') => {
                let kinds = kinds
                    .split(',')
                    .flat_map(|word| self::kinds(word, EVERY_NAME, inventory));
                self.selects_many.then(|| {
                    kinds
                        .flat_map(|kind| self.selected_objects(&kind, inventory))
                        .collect()
                })
            }
            _ => self.named(words, inventory),
        }
    }

    /// Like [`Self::objects`], but a kind without a name stands for any object of it.
    pub(super) fn named(&self, words: &[&str], inventory: &Inventory) -> Option<Vec<ObjectRef>> {
        let (first, names) = words.split_first()?;
        let pairs: Vec<(&str, &str)> = if first.contains('/') {
            words
                .iter()
                .map(|word| word.split_once('/'))
                .collect::<Option<_>>()?
        } else if names.is_empty() {
            first.split(',').map(|word| (word, EVERY_NAME)).collect()
        } else {
            first
                .split(',')
                .flat_map(|word| names.iter().map(move |name| (word, *name)))
                .collect()
        };
        let objects = pairs.into_iter().flat_map(|(word, name)| {
            let kinds = kinds(word, name, inventory).into_iter();
            kinds.map(move |kind| self.object(&kind, name, inventory))
        });
        Some(objects.collect())
    }

    /// An object by name, in the command's namespace unless its kind is cluster-scoped.
    pub(super) fn object(&self, kind: &str, name: &str, inventory: &Inventory) -> ObjectRef {
        let namespace = match self.namespace {
            _ if is_cluster_scoped(kind, inventory) => "",
            Some(namespace) => namespace,
            None if inventory.identity.namespace.is_empty() => "default",
            None => &inventory.identity.namespace,
        };
        ObjectRef::new(kind, namespace, name)
    }

    /// The objects of a kind that the selector matches and that are not being deleted already.
    fn selected_objects(&self, kind: &str, inventory: &Inventory) -> Vec<ObjectRef> {
        let wildcard = self.object(kind, EVERY_NAME, inventory);
        let known = inventory.objects_of_kind(kind);
        let is_installed = Kind::parse(kind)
            .is_none_or(|kind| *inventory.freshness(kind) != Freshness::NotInstalled);
        if known.is_empty() && is_installed && !inventory.is_listed(kind) {
            let mut objects = Vec::new();
            if kind == Kind::Secret.as_str() {
                objects = self.selected_secrets(&wildcard.key.namespace, inventory);
            }
            objects.push(if self.all_namespaces {
                ObjectRef::new(kind, "", EVERY_NAME)
            } else {
                wildcard
            });
            return objects;
        }
        let is_selected = |meta: &Meta| {
            meta.deleting.is_none()
                && self
                    .selector
                    .is_none_or(|selector| selector.matches(&meta.labels))
        };
        known
            .into_iter()
            .filter(|object| self.all_namespaces || object.key.namespace == wildcard.key.namespace)
            .filter(|object| {
                inventory
                    .object(object)
                    .is_some_and(|found| is_selected(found.meta()))
            })
            .collect()
    }

    /// The selected Secrets that are known although Secrets are not listed.
    fn selected_secrets(&self, namespace: &str, inventory: &Inventory) -> Vec<ObjectRef> {
        let is_selected = |labels: Option<&Labels>| match self.selector {
            Some(selector) => labels.is_some_and(|labels| selector.matches(labels)),
            None => true,
        };
        known_secrets(inventory)
            .iter()
            .filter(|(secret, _)| self.all_namespaces || secret.namespace == namespace)
            .filter(|(_, labels)| is_selected(labels.as_ref()))
            .map(|(secret, _)| Kind::Secret.at(secret))
            .collect()
    }
}

/// The kinds that a word may stand for. Without discovery, owner references are the only source of kinds.
fn kinds(word: &str, name: &str, inventory: &Inventory) -> Vec<Text> {
    let alias = match word.to_lowercase().as_str() {
        "all" => {
            let discovered = inventory
                .discovered_kinds()
                .filter(|(kind, _)| kind.is_in_all)
                .map(|(kind, _)| kind.name);
            let all = distinct(
                ALL.map(|kind| Text::from(kind.as_str()))
                    .into_iter()
                    .chain(discovered),
            );
            return all
                .filter(|kind| {
                    kind == Kind::StatefulSet.as_str()
                        || !inventory.objects_of_kind(kind).is_empty()
                })
                .collect();
        }
        "apps" => Some(Kind::App.as_str()),
        "vmsnapshot" | "vmsnapshots" => Some(VM_SNAPSHOT),
        "vmsnapshotcontent" | "vmsnapshotcontents" => Some(VM_SNAPSHOT_CONTENT),
        "project" | "projects" => Some(Kind::Namespace.as_str()),
        _ if ApiKind::guessed(CRD, "apiextensions.k8s.io").matches_name(word) || word == "crds" => {
            Some(CRD)
        }
        _ => None,
    };
    let resolved = alias.map_or_else(|| inventory.kinds_matching(word), |kind| vec![kind.into()]);
    if !resolved.is_empty() {
        return resolved;
    }
    let kinds_of_owners = |is_match: &dyn Fn(&Owner) -> bool| -> BTreeSet<Text> {
        owners(inventory)
            .filter(|owner| is_match(owner))
            .map(|owner| owner.kind.clone())
            .collect()
    };
    let mut guessed = kinds_of_owners(&|owner| {
        ApiKind::guessed(&owner.kind, group_of(&owner.api_version)).matches_name(word)
    });
    if guessed.is_empty() {
        // the word may be a short name, which only discovery knows
        guessed = kinds_of_owners(&|owner| &*owner.name == name);
    }
    if guessed.is_empty() {
        vec![word.into()]
    } else {
        guessed.into_iter().collect()
    }
}

/// The owner references to kinds outside [`Kind`] on the usual paths to a PVC.
fn owners(inventory: &Inventory) -> impl Iterator<Item = &Owner> {
    let pvcs = inventory.claims.iter().map(|pvc| &pvc.meta);
    let sets = inventory
        .workloads(WorkloadKind::StatefulSet)
        .iter()
        .map(|set| &set.meta);
    let vms = inventory.vms.iter().map(|vm| &vm.meta);
    let namespaces = inventory.namespaces.iter().map(|namespace| &namespace.meta);
    let apps = inventory.apps.iter().map(|app| &app.meta);
    let others = inventory.custom_objects().map(|object| &object.meta);
    let all = pvcs
        .chain(sets)
        .chain(vms)
        .chain(namespaces)
        .chain(apps)
        .chain(others);
    all.flat_map(|meta| meta.owners.iter())
        .filter(|owner| Kind::parse(&owner.kind).is_none())
}

fn is_cluster_scoped(kind: &str, inventory: &Inventory) -> bool {
    if let Some(kind) = Kind::parse(kind) {
        return !kind.resource().namespaced;
    }
    if let Some(object) = inventory.custom(kind).and_then(|table| table.iter().next()) {
        return object.meta.namespace().is_empty();
    }
    let is_discovered_as_cluster_scoped = !inventory.is_dump()
        && inventory
            .discovered_kinds()
            .any(|(api_kind, _)| &*api_kind.name == kind && !api_kind.namespaced);
    kind == CRD || is_discovered_as_cluster_scoped
}
