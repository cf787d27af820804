//! The compliance score of a namespace.
//!
//! The score starts at 100. Each finding removes a fraction of the remainder: 1/4 if critical, 1/10
//! if high, 1/50 if medium and 1/200 if low. A worse finding therefore always weighs more, and
//! fixing one of many findings still shows. Suppressed findings remove nothing.

use std::collections::BTreeMap;

use super::{Finding, Severity, context::PolicyContext};
use crate::domain::{Kind, Text};

const fn penalty(severity: Severity) -> f64 {
    match severity {
        Severity::Critical => 1.0 / 4.0,
        Severity::High => 1.0 / 10.0,
        Severity::Medium => 1.0 / 50.0,
        Severity::Low => 1.0 / 200.0,
    }
}

/// Returns the score of each namespace in scope.
pub(super) fn scores(cx: &PolicyContext<'_>, findings: &[Finding]) -> BTreeMap<Text, u8> {
    let namespaces = cx.inventory.namespaces_in_use().into_iter();
    let namespaces = namespaces.filter(|name| !name.is_empty() && cx.in_scope(name));
    let mut left: BTreeMap<Text, f64> = namespaces.map(|name| (name, 100.0)).collect();
    for finding in findings
        .iter()
        .filter(|finding| finding.suppressed.is_none())
    {
        let object = &finding.object;
        let namespace = if &*object.kind == Kind::Namespace.as_str() {
            &object.name
        } else {
            &object.namespace
        };
        if let Some(left) = left.get_mut(namespace) {
            *left *= 1.0 - penalty(finding.severity);
        }
    }
    #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)] // between 0 and 100
    left.into_iter()
        .map(|(name, left)| (name, left.floor() as u8))
        .collect()
}
