//! The rule for PVCs and Proxmox VE storages that will soon be full.

use crate::{
    domain::{ObjectRef, Outlook, Store, bytes},
    insight::{
        Level,
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        },
        trends,
    },
};

/// Reports a PVC or storage that is full or will be within days. Returns whether it is.
pub(crate) fn examine(cx: &mut Context<'_>, store: &Store, object: &ObjectRef) -> bool {
    let forecast = trends::forecast(cx.inventory(), store, cx.input.now);
    let Some(forecast) = forecast.filter(|forecast| forecast.urgency() > Level::Ok) else {
        return false;
    };
    let summary = forecast.summary();
    let growth = forecast.growth;
    cx.fail(
        format!("{store} is running out of space"),
        forecast.describe(),
    );
    let (cause, confidence) = match (store, growth.outlook) {
        (Store::Claim(_), Outlook::Full) => (causes::DISK_FULL, confidence::CONFIRMED),
        (Store::Claim(_), _) => (causes::VOLUME_FILLING_UP, confidence::STRONG),
        (Store::Pool(..), _) => (causes::PVE_STORAGE_FILLING_UP, confidence::STRONG),
    };
    let used = bytes(growth.used);
    let capacity = bytes(growth.capacity);
    let age = forecast.age_remark();
    let text = format!("{used} of {capacity} used{age}: {}", forecast.describe());
    let facts = [("store", &*store.to_string()), ("forecast", &*summary)];
    let usage = field(object, "usage history", text);
    // A forecast is not a measurement.
    let values = if cause == causes::DISK_FULL {
        Comparison::exceeds(&usage, forecast.urgency(), Level::Ok)
    } else {
        None
    };
    let finding = Finding::new(cause, object, confidence)
        .evidence([usage])
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}
