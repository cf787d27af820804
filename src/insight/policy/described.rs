//! The rules that cannot be evaluated on `oc describe` text.

use std::collections::BTreeSet;

use super::{Catalogue, Finding, Unjudged};
use crate::{domain::Kind, inventory::Inventory};

/// The rules that read only what `describe` prints, and of one object only.
const CHECKED: [&str; 7] = [
    "image-latest-tag",
    "limits-far-above-requests",
    "probe-liveness-missing",
    "probe-readiness-missing",
    "probe-tcp-on-database",
    "secret-in-env-literal",
    "suppression-expired",
];
const REASON: &str = "describe output lacks what these rules read; use `-o yaml`";

/// Removes the other rules' findings about described objects and their namespaces, and returns
/// those rules as not checked, except the ones that are turned off.
pub(super) fn withhold(
    inventory: &Inventory,
    catalogue: &Catalogue,
    off: &[String],
    findings: &mut Vec<Finding>,
) -> Option<Unjudged> {
    inventory.described().next()?;
    let namespaces: BTreeSet<&str> = inventory
        .described()
        .map(|object| &*object.key.namespace)
        .collect();
    findings.retain(|finding| {
        let object = &finding.object;
        let is_namespace = &*object.kind == Kind::Namespace.as_str();
        let namespace = if is_namespace {
            &object.name
        } else {
            &object.namespace
        };
        CHECKED.contains(&&*finding.id) || !namespaces.contains(&**namespace)
    });
    let ids = catalogue.iter().map(|(id, _)| id);
    let rules = ids
        .filter(|id| !CHECKED.contains(&id.as_str()) && !off.iter().any(|off| off == id.as_str()));
    Some(Unjudged {
        why: REASON.into(),
        rules: rules.cloned().collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_id_names_a_rule() {
        let catalogue = Catalogue::new();
        for id in CHECKED {
            assert!(catalogue.get(id).is_some(), "{id}");
        }
    }
}
