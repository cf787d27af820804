//! The capacity review as JSON: CPU in cores, memory and storage in bytes. What is not known is null.

use serde_json::{Map, Value, json};

use crate::{
    domain::Quantity,
    insight::capacity::{
        HostCapacity, HostShare,
        review::{CapacityReview, PERIODS, Reach, Resize, Trend},
    },
};

pub(super) fn review(review: &CapacityReview) -> Value {
    json!({
        "prometheus_days": review.prometheus_days,
        "stored_days": review.stored_days,
        "trends": review.trends.iter().map(trend).collect::<Value>(),
        "resizes": review.resizes.iter().map(resize).collect::<Value>(),
        "not_checked": Vec::from_iter(review.trend_gaps.iter().chain(&review.sizing_gaps)),
    })
}

fn trend(trend: &Trend) -> Value {
    let reading = &trend.reading;
    let changes = PERIODS.iter().zip(trend.changes).map(|(period, change)| {
        let change = change.map(|change| json!({"amount": change.amount, "days": change.days}));
        (format!("{period}d"), json!(change))
    });
    let outlook = match trend.reach {
        Reach::NoThreshold => None,
        Reach::Reached => Some("reached"),
        Reach::In(_) => Some("dated"),
        Reach::After(_) => Some("later"),
        Reach::NoTrend => Some("no_trend"),
        Reach::TooFewDays => Some("not_enough_history"),
    };
    json!({
        "id": reading.measure.to_string(),
        "now": reading.taken,
        "capacity": reading.capacity,
        "threshold": reading.capacity.map(|_| reading.threshold),
        "days": trend.days(),
        "changes": Map::from_iter(changes),
        "pace": trend.pace.map(|pace| json!({"per_day": pace.per_day, "days": pace.days})),
        "outlook": outlook,
        "reached_on": trend.date().map(|day| day.to_string()),
    })
}

fn resize(resize: &Resize) -> Value {
    json!({
        "workload": resize.workload.short(),
        "container": resize.container,
        "resource": resize.resource.as_str(),
        "field": resize.field(),
        "present": resize.present.as_f64(),
        "peak": resize.peak.as_f64(),
        "days": resize.days,
        "pods": resize.pods,
        "proposed": resize.proposed.ok().map(Quantity::as_f64),
        "command": resize.command(),
        "no_patch": resize.proposed.err(),
    })
}

pub(super) fn host(host: &HostCapacity) -> Value {
    let share =
        |share: &HostShare| json!({"total": share.total, "used": share.used, "given": share.given});
    json!({
        "installation": host.object.key.namespace,
        "name": host.object.key.name,
        "cpu": share(&host.cpu),
        "memory": share(&host.memory),
        "guests": host.guests.map(|(_, all)| all),
        "guests_running": host.guests.map(|(running, _)| running),
    })
}
