//! Reports the errors that an operator keeps logging about an object whose own status shows none.

use std::collections::BTreeMap;

use crate::{
    domain::{Key, LogKey, Object, ObjectRef},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{context::Context, findings::Finding},
            logs::digest::Entry,
            lookup::{controller_logs, operator_records},
            rules::warnings::RECENT,
        },
        health::status::{self, Status},
    },
};

/// An error that occurs less often may come from a single failed attempt.
const MIN_OCCURRENCES: usize = 3;

/// Returns whether an operator keeps failing at an object.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Object) -> bool {
    if !has_silent_status(cx, object) {
        return false;
    }
    let reference = object.reference();
    let mentions = cx.mentions(&reference.key.name);
    let mut by_log: BTreeMap<&LogKey, Vec<&Entry>> = BTreeMap::new();
    for (key, entry) in mentions.lines() {
        if entry.count >= MIN_OCCURRENCES
            && operator_records::is_about(
                &Key::new(&key.namespace, &key.pod),
                &entry.text,
                &reference,
            )
            && !controller_logs::is_past(cx, entry, &reference)
            && entry.time.is_none_or(|at| cx.is_newer_than(at, RECENT))
        {
            by_log.entry(key).or_default().push(entry);
        }
    }
    let mut errors = by_log.iter();
    let first = errors.find_map(|(key, all)| Some((key, controller_logs::first_of_attempt(all)?)));
    let Some((key, entry)) = first else {
        return false;
    };
    let signal = controller_logs::said_of(&reference, key, entry);
    let error = entry.message();
    let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
    let operator = cx.inventory().workload_of(&pod).key.name;
    cx.fail(format!("{operator} keeps failing at it"), &error);
    if cx.match_runbooks(&signal) == 0 {
        let finding = Finding::new(causes::OPERATOR_ERROR, &reference, confidence::WEAK)
            .evidence([signal.evidence()])
            .facts(&[("operator", &operator), ("error", &error)]);
        cx.report(finding);
    }
    true
}

/// Whether an object's status would not show that its operator fails.
fn has_silent_status(cx: &Context<'_>, object: &Object) -> bool {
    match object {
        Object::Custom(custom) => {
            custom.kind != "ServiceAccount"
                && matches!(
                    status::of(cx.inventory(), custom, cx.input.now),
                    Status::Unreported | Status::Progressing
                )
        }
        Object::Service(_) | Object::Ingress(_) => true,
        _ => false,
    }
}
