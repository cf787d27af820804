//! Formats names and amounts for impact lines.

use crate::domain::{Kind, Meta, Quantity, join_truncated};

/// An object's short kind and name.
pub(super) fn kind_and_name(kind: Kind, meta: &Meta) -> String {
    format!("{} {}", kind.short(), meta.key.name)
}

/// A list of names, shortened if it is long.
pub(super) fn names(items: &[String]) -> String {
    const MAX_LISTED: usize = 8;
    join_truncated(items, MAX_LISTED)
}

/// The singular or plural sentence, with the names in place of its `{}`.
pub(super) fn singular_or_plural(items: &[String], singular: &str, plural: &str) -> String {
    let sentence = if items.len() == 1 { singular } else { plural };
    sentence.replace("{}", &names(items))
}

/// An amount of CPU, to a tenth.
pub(super) fn cores(cpu: Quantity) -> String {
    let milli = cpu.milli();
    if (1..100).contains(&milli) {
        return format!("{milli}m");
    }
    format!("{}.{}", milli / 1000, milli.abs() % 1000 / 100)
}
