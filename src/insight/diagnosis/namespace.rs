//! Namespaces that do not go away.

use std::sync::Arc;

use super::{
    Inquiry,
    sign::{Sign, field},
};
use crate::domain::{Namespace, Truth};

/// Emptying a namespace takes a while, seconds.
const DELETION_GRACE: i64 = 90;

/// Looks into a namespace. Says whether it is in trouble.
pub(super) fn examine(look: &mut Inquiry<'_>, namespace: &Arc<Namespace>) -> bool {
    let terminating = namespace
        .meta
        .deleting
        .time()
        .is_some_and(|since| look.age(since) >= DELETION_GRACE);
    look.check(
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
            Sign::field(
                &object,
                format!("condition:{}", one.kind),
                &format!("status.conditions[{}]", one.kind),
                format!("{}: {}", one.reason, one.message),
            )
            .evidence()
        })
        .collect();
    evidence.push(field(&object, "status.phase", "Terminating"));
    look.find("namespace-terminating", &object, 0.93, evidence, &[]);
    true
}
