//! Storage classes: one is as well as the claims that wait for its volumes, and as those that make them.

use std::sync::Arc;

use crate::{
    domain::{Claim, StorageClass, counted},
    insight::diagnosis::{
        Check, CheckResult,
        engine::context::Context,
        lookup::csi_drivers,
        rules::storage::{provisioner, pvc},
    },
};

/// Stuck claims of one class that are named.
const MOST: usize = 4;

/// Looks into a class. Says whether it is in trouble.
pub(crate) fn examine(cx: &mut Context<'_>, class: &StorageClass) -> bool {
    let name = &class.meta.key.name;
    let is_default = cx
        .inventory()
        .default_class()
        .is_some_and(|one| one.meta.key.name == *name);
    let own = |one: &&Arc<Claim>| {
        &*one.phase != "Bound" && one.class_name().map_or(is_default, |wanted| wanted == name)
    };
    let waiting: Vec<_> = cx.inventory().claims.iter().filter(own).cloned().collect();
    let mut stuck = Vec::new();
    for one in &waiting {
        if stuck.len() == MOST {
            break;
        }
        let reference = one.reference();
        let mut fault = false;
        cx.descend(&reference, |cx| fault = pvc::examine(cx, one));
        if fault {
            stuck.push(one.meta.key.to_string());
        }
    }
    let title = "its claims get their volumes";
    if waiting.is_empty() {
        cx.check(title, true, "none waits");
    } else if stuck.is_empty() {
        let many = counted(waiting.len(), "claim");
        cx.check(
            title,
            true,
            format!("{many}, waiting for a first pod by design"),
        );
    } else {
        cx.check(title, false, format!("stuck: {}", stuck.join(", ")));
    }
    // claims that are stuck have told of the makers already
    !stuck.is_empty() || makers(cx, class)
}

/// Whether nobody who makes the volumes runs.
fn makers(cx: &mut Context<'_>, class: &StorageClass) -> bool {
    let driver = class.provisioner.to_string();
    if driver.ends_with("/no-provisioner") {
        return false;
    }
    let before = cx.checks.len();
    for maker in csi_drivers::makers(cx, &driver) {
        provisioner::health(cx, &maker, &driver, false, &[]);
    }
    let failed = |one: &Check| one.result == CheckResult::Fail;
    cx.checks[before..].iter().any(failed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Key, Object},
        insight::diagnosis::among,
    };

    #[test]
    fn one_stuck_claim_is_found_behind_many_that_wait_by_design() {
        let mut class = StorageClass {
            binding: "WaitForFirstConsumer".into(),
            ..StorageClass::default()
        };
        class.meta.key = Key::new("", "local");
        for (last, words) in [
            ("Pending", "5 claims, waiting for a first pod by design"),
            ("Lost", "stuck: a/data-4"),
        ] {
            let mut objects = vec![Object::StorageClass(class.clone().into())];
            for nth in 0..=MOST {
                let mut claim = Claim {
                    class: Some("local".into()),
                    phase: if nth == MOST { last } else { "Pending" }.into(),
                    ..Claim::default()
                };
                claim.meta.key = Key::new("a", &format!("data-{nth}"));
                objects.push(Object::Claim(claim.into()));
            }
            among(objects, |cx| {
                assert_eq!(examine(cx, &class), last == "Lost");
                let mut checks = cx.checks.iter();
                assert!(checks.any(|one| one.detail == words), "{:?}", cx.checks);
            });
        }
    }
}
