//! OpenShift's SecurityContextConstraints (SCCs): which admits a pod, and what to change if none does.

mod advice;
mod constraint;
mod grants;
mod refusal;

use std::cmp::Reverse;

use serde_json::Value;

pub(crate) use self::{advice::SccRemedy, constraint::Scc, grants::Account, refusal::SccRefusal};
use self::{
    constraint::{NamespaceIds, SHIPPED, UID_RANGE},
    grants::Grants,
};
use super::{
    Admission, Privilege,
    privilege::{leaves_user_open, privileges, requires_image_user},
    template::service_account,
};
use crate::{
    domain::{BeforeAfter, CompactSort, Pod, json::text},
    inventory::{DetailKey, Inventory},
};

/// The annotation with which a pod rules out every other SCC.
pub(crate) const REQUIRED_SCC: &str = "openshift.io/required-scc";
/// The SCC that every ServiceAccount may use.
pub(crate) const DEFAULT_SCC: &str = "restricted-v2";
/// The start of the name of the ClusterRole that allows one SCC.
pub(crate) const ROLE_PREFIX: &str = "system:openshift:scc:";

/// Returns the name of the SCC that admitted a pod.
pub(crate) fn admitted_under(pod: &Pod) -> Option<&str> {
    pod.meta
        .annotations
        .get("openshift.io/scc")
        .map(|name| name.as_str())
}

/// Whether there is evidence that SCCs apply in a namespace.
pub(crate) fn apply_in(inventory: &Inventory, namespace: &str) -> bool {
    match inventory.namespaces.find("", namespace) {
        Some(found)
            if found
                .meta
                .labels
                .get("openshift.io/run-level")
                .is_some_and(|level| !level.is_empty()) =>
        {
            false
        }
        Some(found) if found.meta.annotations.has(UID_RANGE) => true,
        _ => {
            !inventory.identity.openshift.is_empty()
                || inventory
                    .pods
                    .in_namespace(namespace)
                    .take(1)
                    .any(|pod| admitted_under(pod).is_some())
        }
    }
}

/// Returns the lists that show who may use which SCC in a namespace.
pub(crate) fn grant_lists(namespace: &str) -> Vec<DetailKey> {
    let lists = [
        ("RoleBinding", namespace),
        ("Role", namespace),
        ("ClusterRoleBinding", ""),
        ("ClusterRole", ""),
    ];
    lists
        .map(|(kind, namespace)| DetailKey::List {
            kind: kind.into(),
            namespace: namespace.into(),
        })
        .into()
}

/// The SCCs of a cluster, as they apply in one namespace.
pub(crate) struct Sccs<'a> {
    inventory: &'a Inventory,
    namespace: &'a str,
    /// The narrowest first, and last those that OpenShift does not ship.
    all: Vec<Scc<'a>>,
    ids: NamespaceIds,
}

impl<'a> Sccs<'a> {
    /// Takes the cluster's SCCs, and OpenShift's defaults for those that were not read.
    pub(crate) fn of(inventory: &'a Inventory, namespace: &'a str) -> Self {
        let read = inventory
            .list_of("SecurityContextConstraints", "")
            .found()
            .unwrap_or_default();
        let read = read.into_iter().map(|scc| Scc {
            name: scc.meta.name(),
            fields: &scc.body,
        });
        let shipped = SHIPPED.iter().map(|(name, fields)| Scc { name, fields });
        let mut all: Vec<Scc<'_>> = read.chain(shipped).collect();
        all.compact_sort_by_key(|scc| scc.width().unwrap_or(usize::MAX));
        all.dedup_by_key(|scc| scc.name);
        let found = inventory.namespaces.find("", namespace);
        let ids = found
            .map(|found| NamespaceIds::of(&found.meta.annotations))
            .unwrap_or_default();
        Self {
            inventory,
            namespace,
            all,
            ids,
        }
    }

    fn get(&self, name: &str) -> Option<&Scc<'a>> {
        self.all.iter().find(|scc| scc.name == name)
    }

    /// Whether the SCC with this name is known to refuse a privilege.
    pub(crate) fn forbids(&self, name: &str, privilege: &Privilege) -> bool {
        self.get(name)
            .is_some_and(|scc| !scc.allows(privilege, &self.ids))
    }

    fn admits(&self, scc: &Scc<'_>, privileges: &[Privilege]) -> bool {
        privileges
            .iter()
            .all(|privilege| scc.allows(privilege, &self.ids))
    }

    /// Returns the narrowest SCC that admits a pod, whoever may use it.
    pub(crate) fn narrowest(&self, pod: &Value) -> Option<&'a str> {
        let privileges = privileges(pod);
        Some(
            self.all
                .iter()
                .find(|scc| self.admits(scc, &privileges))?
                .name,
        )
    }

    fn account<'p>(&'p self, pod: &'p Value) -> Account<'p> {
        Account {
            namespace: self.namespace,
            name: service_account(pod),
        }
    }

    fn grants(&self, pod: &Value) -> Grants {
        self.account(pod).grants(self.inventory, &self.all)
    }

    /// Returns the SCC that admission chooses: by priority, and then the narrowest.
    fn chosen(&self, pod: &Value, grants: &Grants) -> Option<&'a str> {
        let privileges = privileges(pod);
        let admitting = self
            .all
            .iter()
            .filter(|scc| grants.names.contains(scc.name) && self.admits(scc, &privileges));
        Some(
            admitting
                .min_by_key(|scc| Reverse(scc.fields["priority"].as_i64().unwrap_or_default()))?
                .name,
        )
    }

    /// Judges a change to a pod. `added` are the bindings that come with it, which may grant an SCC.
    pub(crate) fn check(
        &self,
        BeforeAfter { before, after }: BeforeAfter<&Value>,
        added: &[&Value],
        refusal: SccRefusal<'_>,
    ) -> Admission {
        let mut grants = self.grants(after);
        if service_account(before) == service_account(after) {
            let tried = self.all.iter().filter(|scc| refusal.has_tried(scc.name));
            grants.names.extend(tried.map(|scc| scc.name.into()));
        }
        for added in added
            .iter()
            .filter(|added| self.account(after).is_subject_of(added))
        {
            grants.names.extend(
                text(&added["roleRef"]["name"])
                    .strip_prefix(ROLE_PREFIX)
                    .map(String::from),
            );
        }
        let old = self.chosen(before, &self.grants(before));
        if let Some(new) = self.chosen(after, &grants) {
            return self.admitted(
                BeforeAfter { before, after },
                old,
                new,
                "by the rules of the SCCs",
            );
        }
        if let Some(unread) = grants.names.iter().find(|name| self.get(name).is_none()) {
            return Admission::Open(format!("SCC {unread} was not read"));
        }
        let reason = self.explain(after);
        match old {
            Some(_) => Admission::Refused(reason),
            None if grants.is_complete => Admission::failed_before(&reason),
            None => Admission::Open(reason),
        }
    }

    pub(crate) fn admits_as_granted(&self, pod: &Value) -> bool {
        self.chosen(pod, &self.grants(pod)).is_some()
    }

    /// Whether all grants are known, and none of them admits a pod.
    pub(crate) fn surely_refuses(&self, pod: &Value) -> bool {
        let grants = self.grants(pod);
        grants.is_complete && self.chosen(pod, &grants).is_none()
    }

    /// Judges a change after which an SCC admits the pod. A move to an SCC that replaces the image's
    /// user is refused if it is only a side effect.
    pub(crate) fn admitted(
        &self,
        pods: BeforeAfter<&Value>,
        old: Option<&str>,
        new: &str,
        basis: &str,
    ) -> Admission {
        let has_image_user = |name| {
            Some(matches!(
                self.get(name)?.user_strategy(),
                "RunAsAny" | "MustRunAsNonRoot"
            ))
        };
        let BeforeAfter { before, after } = pods.map(privileges);
        let gives_up_privilege = before.iter().any(|privilege| !after.contains(privilege));
        let passed = format!("{new} admits the pod, {basis}");
        match old.filter(|old| {
            has_image_user(old) == Some(true)
                && has_image_user(new) == Some(false)
                && leaves_user_open(pods.after)
        }) {
            None if has_image_user(new) == Some(true)
                && requires_image_user(pods.after)
                && !requires_image_user(pods.before) =>
            {
                Admission::Open(format!(
                    "{new} admits the pod but assigns no UID, and the image was not inspected: unless it has a numeric user other than root, the pod does not start"
                ))
            }
            None => Admission::Passed(passed),
            Some(old) if gives_up_privilege => Admission::Passed(format!(
                "{passed}; unlike {old}, it assigns a UID of the namespace"
            )),
            Some(old) => Admission::Refused(format!(
                "the pod would move from SCC {old} to {new}, and no longer run as its image's user"
            )),
        }
    }
}
