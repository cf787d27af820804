//! What explains the failure of a workload's pods also explains that the workload is down.

use crate::{
    domain::{Object, ObjectRef},
    insight::diagnosis::{
        cause_groups, confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark},
        },
    },
};

/// Links each finding that a component is down to the causes that show on its pods.
pub(super) fn explain(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    let is_down = |found: &Finding| cause_groups::DOWN.contains(&&*found.cause);
    let workload_of = |object: &ObjectRef| {
        let workload = inventory.workload_of(object);
        matches!(inventory.object(&workload), Some(Object::Workload(_))).then_some(workload)
    };
    let down = cx.findings.iter().filter(|found| is_down(found));
    let components: Vec<ObjectRef> = down
        .filter_map(|found| workload_of(&found.object))
        .collect();
    for component in &components {
        let is_part = |object: &ObjectRef| inventory.workload_of(object) == *component;
        let shows_on_it = |found: &Finding| {
            let site = found.evidence.first();
            is_part(&found.object) || site.is_some_and(|site| is_part(&site.object))
        };
        cx.explain_by(
            |found| is_down(found) && is_part(&found.object),
            shows_on_it,
            Mark::START,
            confidence::LIKELY,
        );
    }
}
