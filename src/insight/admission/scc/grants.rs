//! The SCCs that a ServiceAccount may use.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{DEFAULT_SCC, ROLE_PREFIX, Scc, admitted_under};
use crate::{
    domain::{
        Custom,
        json::{items, text, texts},
    },
    inventory::Inventory,
};

/// A ServiceAccount as a subject of RBAC.
#[derive(Clone, Copy)]
pub(crate) struct Account<'a> {
    pub namespace: &'a str,
    pub name: &'a str,
}

pub(super) struct Grants {
    pub names: BTreeSet<String>,
    /// Those of them for which only a pod speaks.
    pub inferred: BTreeSet<String>,
    /// Whether all bindings were read. If not, there may be more.
    pub is_complete: bool,
}

impl Account<'_> {
    pub(crate) fn user(self) -> String {
        format!("system:serviceaccount:{}:{}", self.namespace, self.name)
    }

    pub(crate) fn groups(self) -> [String; 3] {
        [
            "system:authenticated".into(),
            "system:serviceaccounts".into(),
            format!("system:serviceaccounts:{}", self.namespace),
        ]
    }

    /// Reads the bindings and the SCCs' own lists. Where bindings are missing, the account's pods
    /// show what it was allowed.
    pub(super) fn grants(self, inventory: &Inventory, sccs: &[Scc<'_>]) -> Grants {
        let listed = sccs.iter().filter(|scc| self.is_listed_in(scc.fields));
        let mut names: BTreeSet<String> = listed.map(|scc| scc.name.into()).collect();
        names.insert(DEFAULT_SCC.into());
        let lists = [("RoleBinding", self.namespace), ("ClusterRoleBinding", "")]
            .map(|(kind, namespace)| inventory.list_of(kind, namespace).found());
        let mut is_complete = lists.iter().all(Option::is_some);
        for binding in lists
            .iter()
            .flatten()
            .flatten()
            .filter(|binding| self.is_subject_of(&binding.body))
        {
            match bound_sccs(inventory, binding, sccs) {
                Some(bound) => names.extend(bound),
                None => is_complete = false,
            }
        }
        let mut inferred = BTreeSet::new();
        if !is_complete {
            // A pod without a controller may owe its SCC to the user who created it.
            let pods = inventory.pods.in_namespace(self.namespace).filter(|pod| {
                pod.spec.service_account_name() == self.name && !pod.meta.owners.is_empty()
            });
            let used = pods.filter_map(|pod| admitted_under(pod)).map(String::from);
            inferred.extend(used.filter(|name| names.insert(name.clone())));
        }
        Grants {
            names,
            inferred,
            is_complete,
        }
    }

    fn is_listed_in(self, scc: &Value) -> bool {
        texts(&scc["users"]).contains(&&*self.user())
            || self
                .groups()
                .iter()
                .any(|group| texts(&scc["groups"]).contains(&&**group))
    }

    pub(super) fn is_subject_of(self, binding: &Value) -> bool {
        items(&binding["subjects"]).iter().any(|subject| {
            let name = text(&subject["name"]);
            match text(&subject["kind"]) {
                "ServiceAccount" => {
                    name == self.name && ["", self.namespace].contains(&text(&subject["namespace"]))
                }
                "User" => name == self.user(),
                _ => self.groups().iter().any(|group| group == name),
            }
        })
    }
}

/// Returns the SCCs that the role of a binding allows, or `None` if the role was not read.
fn bound_sccs(inventory: &Inventory, binding: &Custom, sccs: &[Scc<'_>]) -> Option<Vec<String>> {
    let kind = binding.text("roleRef.kind")?;
    let name = binding.text("roleRef.name")?;
    if kind == "ClusterRole"
        && let Some(scc) = name.strip_prefix(ROLE_PREFIX)
    {
        return Some(vec![scc.into()]);
    }
    let namespace = if kind == "Role" {
        binding.meta.namespace()
    } else {
        ""
    };
    let roles = inventory.list_of(kind, namespace).found()?;
    let role = roles.iter().filter(|role| role.meta.name() == name);
    let rules = role.flat_map(|role| role.list("rules")).filter(|rule| {
        let has = |list: &str, value: &str| {
            items(&rule[list])
                .iter()
                .any(|item| item == value || item == "*")
        };
        has("apiGroups", "security.openshift.io")
            && has("resources", "securitycontextconstraints")
            && has("verbs", "use")
    });
    let names = rules.flat_map(|rule| match texts(&rule["resourceNames"]) {
        names if names.is_empty() => sccs.iter().map(|scc| scc.name).collect(),
        names => names,
    });
    Some(names.map(String::from).collect())
}
