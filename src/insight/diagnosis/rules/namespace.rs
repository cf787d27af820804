//! Namespaces that do not go away.

use std::sync::Arc;

use crate::{
    domain::{Namespace, Truth},
    insight::diagnosis::engine::{
        context::Context,
        signal::{Signal, field},
    },
};

/// Emptying a namespace takes a while, seconds.
const DELETION_GRACE: i64 = 90;

/// Looks into a namespace. Says whether it is in trouble.
pub(crate) fn examine(cx: &mut Context<'_>, namespace: &Arc<Namespace>) -> bool {
    let terminating = namespace
        .meta
        .deleting
        .time()
        .is_some_and(|since| cx.age(since) >= DELETION_GRACE);
    cx.check(
        format!("namespace {} stays", namespace.meta.key.name),
        !terminating,
        "",
    );
    if !terminating {
        return false;
    }
    let object = namespace.reference();
    let mut evidence: Vec<_> = namespace
        .conditions
        .iter()
        .filter(|one| one.status == Truth::True)
        .map(|one| {
            Signal::field(
                &object,
                format!("condition:{}", one.kind),
                &format!("status.conditions[{}]", one.kind),
                format!("{}: {}", one.reason, one.message),
            )
            .evidence()
        })
        .collect();
    evidence.push(field(&object, "status.phase", "Terminating"));
    cx.report("namespace-terminating", &object, 0.93, evidence, &[]);
    true
}
