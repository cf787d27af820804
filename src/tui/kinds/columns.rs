//! Columns and cells that several tables share.

use crate::{
    domain::{HasMeta, Kind, Labels, ObjectRef, Owner, Quantity, Time},
    text::bytes,
    tui::table::{
        added::OWNER,
        spec::{Cell, ColumnSpec, Dependency},
    },
};

/// The workloads that own their pods through another object, such as a ReplicaSet.
const INDIRECT_OWNERS: [&str; 4] = ["Deployment", "Rollout", "CronJob", "VirtualMachine"];

/// Returns a reference to an object of the given kind.
pub(super) fn object_ref(kind: &str, object: &impl HasMeta) -> ObjectRef {
    ObjectRef::at(kind, &object.meta().key)
}

pub(super) const fn namespace<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::<T>::new("NAMESPACE", |_, object| {
        Cell::text(&**object.meta().namespace())
    })
    .between(9, 30)
}

pub(super) const fn name<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::name("NAME", |_, object| Cell::text(&**object.meta().name()))
}

pub(super) const fn age<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::since("AGE", |source, object| {
        since_cell(object.meta().created.time(), source.now)
    })
}

/// The column with the controller or the first owner, or else the workload above that.
pub(super) const fn owner<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::<T>::new(OWNER, |source, object| {
        let meta = object.meta();
        let Some(owner) = meta.controller().or_else(|| meta.owners.first()) else {
            return Cell::text("");
        };
        let reference = ObjectRef::new(&owner.kind, meta.namespace(), &owner.name);
        let found = source.inventory.object(&reference);
        let above = found.as_ref().and_then(|found| found.meta().controller());
        let workload = above.filter(|above| INDIRECT_OWNERS.contains(&&*above.kind));
        let Owner { kind, name, .. } = workload.unwrap_or(owner);
        let kind = Kind::parse(kind).map_or(&**kind, |kind| kind.short());
        Cell::text(format!("{kind}/{name}"))
    })
    .depending_on(Dependency::Inventory)
    .middle()
    .between(16, 60)
    .rank(6)
}

pub(super) const fn labels<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::<T>::new("LABELS", |_, object| {
        Cell::text(pairs(&object.meta().labels))
    })
    .between(24, 200)
    .rank(8)
}

/// Formats labels as `key=value key=value`.
pub(super) fn pairs(labels: &Labels) -> String {
    let pairs: Vec<String> = labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    pairs.join(" ")
}

/// Returns an age cell that sorts the youngest first. Its sort key does not depend on `now`.
#[allow(clippy::cast_precision_loss)] // sorting only
pub(super) fn since_cell<'a>(since: Option<Time>, now: Time) -> Cell<'a> {
    let seconds = since.map_or(f64::MAX, |since| -since.as_second() as f64);
    Cell::number(crate::text::age(since, now), seconds)
}

/// Formats a quantity in the unit that suits its resource.
pub(super) fn amount(resource: &str, amount: Quantity) -> String {
    let is_size = ["memory", "storage"]
        .iter()
        .any(|word| resource.ends_with(word));
    if is_size {
        bytes(amount.value().unsigned_abs())
    } else if resource.ends_with("cpu") {
        format!("{:.1}", amount.as_f64())
            .trim_end_matches(".0")
            .to_owned()
    } else {
        amount.to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_formatted_in_the_unit_of_their_resource() {
        let formatted = |resource, text: &str| amount(resource, text.parse().unwrap());
        assert_eq!(formatted("requests.memory", "17Gi"), "17 Gi");
        assert_eq!(formatted("requests.storage", "512Mi"), "512 Mi");
        assert_eq!(formatted("limits.cpu", "4500m"), "4.5");
        assert_eq!(formatted("requests.cpu", "8"), "8");
        assert_eq!(formatted("pods", "20"), "20");
    }
}
