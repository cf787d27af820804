//! StorageClass rules: a class is healthy if its PVCs get volumes and its provisioner runs.

use std::sync::Arc;

use crate::{
    domain::{Claim, StorageClass, counted},
    insight::diagnosis::{
        Check, CheckResult,
        engine::context::Context,
        logs::csi::Operation,
        lookup::csi_drivers,
        rules::{self, storage::controller},
    },
};

/// Maximum number of stuck PVCs to name.
const MAX_NAMED: usize = 4;

/// Examines a StorageClass. Returns whether it has a fault.
pub(crate) fn examine(cx: &mut Context<'_>, class: &StorageClass) -> bool {
    let name = &class.meta.key.name;
    let is_default = cx
        .inventory()
        .default_class()
        .is_some_and(|default_class| default_class.meta.key.name == *name);
    let is_waiting = |claim: &&Arc<Claim>| {
        &*claim.phase != "Bound"
            && claim
                .class_name()
                .map_or(is_default, |wanted| wanted == name)
    };
    let waiting: Vec<_> = cx
        .inventory()
        .claims
        .iter()
        .filter(is_waiting)
        .cloned()
        .collect();
    let mut stuck = Vec::new();
    for claim in &waiting {
        if stuck.len() == MAX_NAMED {
            break;
        }
        if rules::resource(cx, &claim.reference()) {
            stuck.push(claim.meta.key.to_string());
        }
    }
    if waiting.is_empty() {
        cx.pass(
            "no PVC of this StorageClass is pending",
            format!("{} read", counted(cx.inventory().claims.len(), "PVC")),
        );
    } else if stuck.is_empty() {
        let count = counted(waiting.len(), "PVC");
        cx.pass(
            "no PVC of this StorageClass is stuck",
            format!("{count} waiting for a first consumer, as designed"),
        );
    } else {
        cx.fail("PVCs of this StorageClass are stuck", stuck.join(", "));
    }
    // Examining a stuck PVC has already checked the provisioner.
    !stuck.is_empty() || provisioner_is_down(cx, class)
}

/// Whether a check of the provisioner's workloads fails.
fn provisioner_is_down(cx: &mut Context<'_>, class: &StorageClass) -> bool {
    let driver = class.provisioner.to_string();
    if driver.ends_with("/no-provisioner") {
        return false;
    }
    let before = cx.checks.len();
    for controller in csi_drivers::provisioners(cx, &driver) {
        controller::examine(cx, &controller, &driver, Operation::Create, &[]);
    }
    let failed = |check: &Check| check.result == CheckResult::Fail;
    cx.checks[before..].iter().any(failed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Key, Object},
        insight::diagnosis::with_objects,
    };

    #[test]
    fn finds_a_stuck_pvc_among_many_that_wait_for_a_consumer() {
        let mut class = StorageClass {
            binding: "WaitForFirstConsumer".into(),
            ..StorageClass::default()
        };
        class.meta.key = Key::new("", "local");
        for (last, detail) in [
            (
                "Pending",
                "5 PVCs waiting for a first consumer, as designed",
            ),
            ("Lost", "a/data-4"),
        ] {
            let mut objects = vec![Object::StorageClass(class.clone().into())];
            for nth in 0..=MAX_NAMED {
                let mut claim = Claim {
                    class: Some("local".into()),
                    phase: if nth == MAX_NAMED { last } else { "Pending" }.into(),
                    ..Claim::default()
                };
                claim.meta.key = Key::new("a", &format!("data-{nth}"));
                objects.push(Object::Claim(claim.into()));
            }
            with_objects(objects, |cx| {
                assert_eq!(examine(cx, &class), last == "Lost");
                let mut checks = cx.checks.iter();
                assert!(
                    checks.any(|check| check.detail == detail),
                    "{:?}",
                    cx.checks
                );
            });
        }
    }
}
