//! Checks that Argo CD's controller may write what a sync gives it.

use std::collections::{BTreeMap, BTreeSet};

use futures::{FutureExt, StreamExt, stream};
use serde_json::Value;

use crate::check::{CONCURRENT_OBJECTS, Checker};
use crate::{
    check::rules::{Changed, CheckKind, ObjectResult, Syncs, grants},
    domain::{
        ApiKind, Key, ObjectRef,
        declared::manifest::{group, kind, namespace, object_of},
        distinct,
        installation::{
            Installation, MANAGED_BY, OPENSHIFT_GITOPS, may_write_as_admin, may_write_everywhere,
        },
        join_truncated,
        json::name,
    },
    insight::{diagnosis::causes, installation::is_run_by_operator},
    inventory::Inventory,
    sources::kube::Permission,
};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Access {
    Denied,
    /// The defaults of OpenShift GitOps deny it, and the cluster was not asked.
    DeniedByDefault,
    Unknown,
    Allowed,
}

/// One write of a sync.
#[derive(Clone)]
struct Write<'a> {
    change: Changed<'a>,
    verb: &'static str,
    kind: ApiKind,
}

impl<'a> Write<'a> {
    fn namespace(&self) -> &'a str {
        namespace(self.change.manifest())
    }
}

impl Checker {
    /// Returns one result for each Application and namespace in which a write is not known to be allowed.
    /// `future` is the cluster after the change.
    pub(in crate::check) async fn permissions(
        &self,
        syncs: &Syncs,
        future: &Inventory,
    ) -> Vec<ObjectResult> {
        let reviews: Vec<_> = syncs
            .objects()
            .filter_map(|change| self.write_of(change))
            .map(|write| async move { (self.access(&write, syncs, future).await, write) }.boxed())
            .collect();
        let answers: Vec<_> = stream::iter(reviews)
            .buffered(CONCURRENT_OBJECTS)
            .collect()
            .boxed()
            .await;
        let mut groups = BTreeMap::<_, Vec<Write<'_>>>::new();
        for (access, write) in answers
            .into_iter()
            .filter(|(access, _)| *access != Access::Allowed)
        {
            let key = (write.change.index, write.namespace(), access);
            groups.entry(key).or_default().push(write);
        }
        let results = groups.into_iter();
        results
            .filter_map(|((.., access), writes)| self.describe(access, &writes, syncs, future))
            .collect()
    }

    fn write_of<'a>(&self, change: Changed<'a>) -> Option<Write<'a>> {
        let sync = change.sync;
        if !sync.is_here || sync.is_live || sync.argocd.is_cluster_admin == Some(true) {
            return None;
        }
        let verb = if change.after.is_null() {
            change.fate().is_deletion().then_some("delete")?
        } else if change.is_new() {
            "create"
        } else {
            let differs = change.before != change.after || sync.unsynced.contains(&change.object());
            differs.then_some("patch")?
        };
        let kind = self.kind_of(change.manifest());
        Some(Write { change, verb, kind })
    }

    fn kind_of(&self, manifest: &Value) -> ApiKind {
        let name = self
            .inventory
            .kind_in_group(&kind(manifest).into(), group(manifest));
        let known = self.inventory.api_kind(&name);
        known
            .filter(|known| known.group == group(manifest))
            .unwrap_or_else(|| ApiKind::guessed(kind(manifest), group(manifest)))
    }

    async fn access(&self, write: &Write<'_>, syncs: &Syncs, future: &Inventory) -> Access {
        let argocd = &write.change.sync.argocd;
        let within = write.namespace();
        let reviewed = self.review(write, within).await;
        if reviewed == Some(true) {
            return Access::Allowed;
        }
        let granted = grants::by_bindings(write.change, syncs, &write.kind, write.verb);
        let gets_label = is_managed(future, argocd, within)
            && (reviewed.is_none() || !is_managed(&self.inventory, argocd, within));
        if granted == Some(true) || gets_label && may_write_as_admin(&write.kind) {
            return Access::Allowed;
        }
        if reviewed.is_none() {
            return self.access_by_default(write, syncs, future);
        }
        // An operator may have added its kinds to the role that the label gives.
        let mut namespaces = self.inventory.namespaces.iter().map(|one| one.meta.name());
        let alike = namespaces.find(|one| gets_label && is_managed(&self.inventory, argocd, one));
        let answer = match alike {
            Some(other) => self.review(write, other).await,
            None if gets_label => None,
            None => granted,
        };
        match answer {
            Some(true) => Access::Allowed,
            Some(false) => Access::Denied,
            None => Access::Unknown,
        }
    }

    async fn review(&self, write: &Write<'_>, namespace: &str) -> Option<bool> {
        let argocd = &write.change.sync.argocd;
        let account = Key::new(&argocd.namespace, argocd.controller.as_ref()?);
        let is_server_side = write.change.has_option("ServerSideApply");
        let is_named = write.verb != "create" || is_server_side;
        let permission = Permission {
            verb: write.verb,
            group: &write.kind.group,
            resource: &write.kind.plural,
            namespace,
            name: if is_named {
                name(write.change.manifest())
            } else {
                ""
            },
        };
        if self.silence.get().is_some() {
            return None;
        }
        let reader = self.reader.as_ref()?;
        reader.account_may(&account, permission).await.ok()
    }

    /// Judges without a review, by what the controller has written before and by the defaults of its operator.
    fn access_by_default(&self, write: &Write<'_>, syncs: &Syncs, future: &Inventory) -> Access {
        let argocd = &write.change.sync.argocd;
        let within = write.namespace();
        let is_alike = |earlier: &Value| {
            namespace(earlier) == within && kind(earlier) == kind(write.change.manifest())
        };
        if syncs.running().any(is_alike) {
            return Access::Allowed;
        }
        if argocd.namespace != OPENSHIFT_GITOPS {
            // A plain Argo CD is a cluster admin, unless it was installed with less.
            let may_be_limited = argocd.is_cluster_admin == Some(false)
                || self.has_server() && argocd.controller.is_some();
            return if may_be_limited {
                Access::Unknown
            } else {
                Access::Allowed
            };
        }
        let needs_label = |manifest: &Value| {
            !namespace(manifest).is_empty()
                && !is_managed(future, argocd, namespace(manifest))
                && !may_write_everywhere(&self.kind_of(manifest))
        };
        let works_without_label = |earlier: &Value| {
            (namespace(earlier) == within || argocd.is_cluster_admin.is_none())
                && needs_label(earlier)
        };
        if !needs_label(write.change.manifest()) || syncs.running().any(works_without_label) {
            return Access::Allowed;
        }
        let others = syncs.others.iter().map(|(_, other)| other);
        let mut manifests = syncs.applied().map(|applied| applied.after).chain(others);
        let is_label_used = manifests.any(|one| grants::namespace_label(one).is_some());
        if argocd.is_cluster_admin == Some(false) || is_label_used {
            Access::DeniedByDefault
        } else {
            Access::Unknown
        }
    }

    fn describe(
        &self,
        access: Access,
        writes: &[Write<'_>],
        syncs: &Syncs,
        future: &Inventory,
    ) -> Option<ObjectResult> {
        let is_changed = |write: &&Write<'_>| write.change.before != write.change.after;
        let first = writes.iter().find(is_changed).or(writes.first())?;
        let change = first.change;
        let argocd = &change.sync.argocd;
        let within = first.namespace();
        let verbs: Vec<&str> = distinct(writes.iter().map(|write| write.verb)).collect();
        let resources = BTreeSet::from_iter(writes.iter().map(|write| &*write.kind.plural));
        let place = match within {
            "" => "cluster-wide".into(),
            within => format!("in namespace {within}"),
        };
        let what = format!(
            "{} {} {place}",
            verbs.join(" or "),
            join_truncated(&Vec::from_iter(resources), 3)
        );
        let label = format!("{MANAGED_BY}={}", argocd.namespace);
        let lacks_label = !within.is_empty() && !is_managed(future, argocd, within);
        let needs_label = lacks_label && is_run_by_operator(&self.inventory, argocd);
        let advice = if needs_label {
            format!("The namespace lacks the label {label}")
        } else if lacks_label {
            format!(
                "Give its ServiceAccount a role or, with an operator, the namespace the label {label}"
            )
        } else {
            "Give its ServiceAccount a role for that".into()
        };
        let result = match access {
            Access::Allowed => return None,
            Access::Unknown => {
                let hint = if needs_label {
                    format!(". {advice}")
                } else {
                    String::new()
                };
                let reason = format!("whether Argo CD's controller may {what} is not known{hint}");
                return Some(change.not_checked(CheckKind::Permissions, reason));
            }
            Access::Denied => {
                let reason =
                    format!("Argo CD's controller may not {what}, so the sync fails. {advice}");
                change.refused(CheckKind::Permissions, reason)
            }
            Access::DeniedByDefault => {
                let reason = format!("by default, OpenShift GitOps may not {what}. {advice}");
                change.refused(CheckKind::Permissions, reason).warning()
            }
        };
        let declared = syncs.find(&ObjectRef::new("Namespace", "", within));
        let declared = declared.filter(|namespace| namespace.index == change.index);
        let repair = needs_label.then(|| grants::add_label(change, declared.is_some()));
        let mut result = result
            .at(Default::default())
            .causing(causes::ARGOCD_RBAC_FORBIDDEN, repair.flatten());
        if needs_label && let Some(namespace) = declared {
            let object = object_of(namespace.after);
            result.place = (object.clone(), Default::default());
            result.object = object;
        }
        Some(if is_changed(&first) {
            result
        } else {
            result.remaining()
        })
    }
}

/// Whether the operator makes an Argo CD the admin of a namespace.
fn is_managed(inventory: &Inventory, argocd: &Installation, namespace: &str) -> bool {
    let found = inventory.namespaces.find("", namespace);
    namespace == argocd.namespace
        || found.is_some_and(|found| found.meta.labels.is(MANAGED_BY, &argocd.namespace))
}
