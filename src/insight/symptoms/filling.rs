//! PVCs and pools that will soon be full.

use super::{Symptom, types::symptom};
use crate::{
    domain::{Outlook, PoolKey, Store, Time},
    insight::{Level, trends},
    inventory::Inventory,
};

/// Adds the forecast to the symptom of something that is over its threshold, or else a symptom.
pub(super) fn all(inventory: &Inventory, now: Time, found: &mut Vec<Symptom>) {
    let forecasts = trends::forecasts(inventory, now).into_iter();
    for forecast in forecasts.take_while(|forecast| forecast.urgency() > Level::Ok) {
        let object = forecast.object(inventory);
        let is_fill =
            |other: &&mut Symptom| other.object == object && other.what.contains("% full");
        if let Some(existing) = found.iter_mut().find(is_fill) {
            existing.why = forecast.describe();
            continue;
        }
        let summary = forecast.summary();
        let (level, what) = match (&forecast.store, forecast.growth.outlook) {
            (Store::Claim(_), Outlook::Full) => (Level::Critical, summary),
            (Store::Pool(_, PoolKey::Lvm { device_class, .. }), _) => {
                (Level::Warning, format!("LVM pool {device_class} {summary}"))
            }
            _ => (Level::Warning, summary),
        };
        found.push(Symptom {
            why: forecast.describe(),
            ..symptom(level, object, what)
        });
    }
}
