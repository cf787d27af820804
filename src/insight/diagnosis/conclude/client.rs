//! Rewrites the runbooks' `oc` commands for a cluster that is not OpenShift.

use crate::{
    domain::{Freshness, Kind},
    insight::diagnosis::Fix,
    inventory::Inventory,
};

/// The subcommands of `oc` and `oc adm` that kubectl has with the same arguments. `debug` is not one.
const SHARED: [&str; 18] = [
    "api-resources",
    "apply",
    "auth",
    "certificate",
    "cordon",
    "delete",
    "describe",
    "drain",
    "exec",
    "get",
    "label",
    "logs",
    "patch",
    "rollout",
    "scale",
    "taint",
    "top",
    "uncordon",
];

/// Names kubectl where the server has shown that it is not OpenShift. A dump does not show that.
pub(super) fn for_cluster(inventory: &Inventory, mut fix: Fix) -> Fix {
    if !inventory.is_dump() && matches!(inventory.freshness(Kind::Route), Freshness::NotInstalled) {
        for text in fix
            .steps
            .iter_mut()
            .chain(&mut fix.verify)
            .chain([&mut fix.summary])
        {
            *text = with_kubectl(text);
        }
    }
    fix
}

fn with_kubectl(text: &str) -> String {
    let mut parts = text.split("oc ");
    let mut out = parts.next().unwrap_or_default().to_owned();
    for rest in parts {
        let arguments = rest.strip_prefix("adm ").unwrap_or(rest);
        let is_shared = arguments
            .split([' ', '`'])
            .next()
            .is_some_and(|verb| SHARED.contains(&verb));
        let starts_word = out.is_empty() || out.ends_with([' ', '`', '(']);
        out.extend(if starts_word && is_shared {
            ["kubectl ", arguments]
        } else {
            ["oc ", rest]
        });
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_kubectl_can_run_is_rewritten() {
        assert_eq!(
            with_kubectl("oc get pod doc -n oc "),
            "kubectl get pod doc -n oc "
        );
        assert_eq!(
            with_kubectl("Run `oc adm top node`"),
            "Run `kubectl top node`"
        );
        for kept in [
            "oc debug node/a -- ls",
            "oc adm policy who-can get pods",
            "the doc logs it",
        ] {
            assert_eq!(with_kubectl(kept), kept);
        }
    }
}
