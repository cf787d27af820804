//! Reads the firing alerts from Alertmanager, from Prometheus, or from Prometheus's saved rules.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{
    client::Client,
    error::MonitoringError,
    prometheus::{self, DataGap, Envelope, Partial},
};
use crate::{
    domain::{Alert, CompactSort, Text, Time},
    inventory::FiringAlerts,
    mask::{Masked, mask_text},
};

/// Maximum number of alerts that are kept.
const MAX_ALERTS: usize = 2000;
/// Maximum number of bytes of an annotation.
const MAX_ANNOTATION: usize = 2000;

/// An alert in Alertmanager's API v2.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ManagedAlert {
    labels: BTreeMap<Text, Text>,
    annotations: Option<BTreeMap<Text, String>>,
    starts_at: Option<Time>,
    status: ManagedStatus,
}

/// Its `state` is not used: that is also `suppressed` while a time interval mutes notifications.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ManagedStatus {
    silenced_by: Option<Vec<String>>,
    inhibited_by: Option<Vec<String>>,
}

/// An alert in Prometheus's API.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct RuleAlert {
    labels: BTreeMap<Text, Text>,
    annotations: Option<BTreeMap<Text, String>>,
    active_at: Option<Time>,
    state: String,
}

/// The alerts of a server or of one rule.
#[derive(Deserialize)]
struct RuleAlerts {
    #[serde(alias = "Alerts")]
    alerts: Option<Vec<RuleAlert>>,
}

impl From<ManagedAlert> for Alert {
    fn from(alert: ManagedAlert) -> Self {
        let suppressors = [alert.status.silenced_by, alert.status.inhibited_by];
        Self {
            labels: labels(alert.labels),
            annotations: annotations(alert.annotations),
            since: alert.starts_at,
            suppressed: suppressors.iter().flatten().any(|ids| !ids.is_empty()),
        }
    }
}

impl RuleAlerts {
    fn firing(self) -> impl Iterator<Item = Alert> {
        let alerts = self.alerts.into_iter().flatten();
        let firing = alerts.filter(|alert| alert.state.eq_ignore_ascii_case("firing"));
        firing.map(|alert| Alert {
            labels: labels(alert.labels),
            annotations: annotations(alert.annotations),
            since: alert.active_at,
            suppressed: false,
        })
    }
}

/// Masks labels: the `instance` of a probe is a URL, which may have a password.
pub(super) fn labels(mut all: BTreeMap<Text, Text>) -> BTreeMap<Text, Text> {
    for value in all.values_mut() {
        if let Some(masked) = Masked::message(value).changed(value) {
            *value = masked.into();
        }
    }
    all
}

/// Masks and shortens annotations, which templates fill with anything.
fn annotations(all: Option<BTreeMap<Text, String>>) -> BTreeMap<Text, Text> {
    let shorten = |(name, text): (Text, String)| {
        let text = mask_text(&text);
        let mut ends = (0..=MAX_ANNOTATION.min(text.len())).rev();
        let kept = ends.find_map(|end| text.get(..end)).unwrap_or_default();
        (name, Text::from(kept))
    };
    all.into_iter().flatten().map(shorten).collect()
}

/// Sorts the alerts, so that an unchanged set compares equal, and keeps the most important ones.
fn bounded(mut alerts: Vec<Alert>, silences_checked: bool) -> Partial<FiringAlerts> {
    let rank = |alert: &Alert| {
        let severity = alert.label("severity");
        let is_not = |name| severity != Some(name);
        (alert.suppressed, is_not("critical"), is_not("warning"))
    };
    alerts
        .compact_sort_by(|a, b| (rank(a), &a.labels, a.since).cmp(&(rank(b), &b.labels, b.since)));
    alerts.dedup_by(|a, b| a.labels == b.labels);
    let gap = (alerts.len() > MAX_ALERTS)
        .then(|| format!("only {MAX_ALERTS} of {} alerts are read", alerts.len()));
    alerts.truncate(MAX_ALERTS);
    alerts.shrink_to_fit();
    Partial {
        data: FiringAlerts {
            alerts,
            silences_checked,
        },
        gaps: gap.into_iter().map(DataGap::in_response).collect(),
    }
}

/// Reads Alertmanager's alerts, including the silenced and inhibited ones.
pub(super) async fn of_alertmanager(
    client: Client,
) -> Result<Partial<FiringAlerts>, MonitoringError> {
    let alerts: Vec<ManagedAlert> = client.get("/api/v2/alerts", &[]).await?;
    Ok(bounded(alerts.into_iter().map(Into::into).collect(), true))
}

/// Reads Prometheus's firing alerts.
pub(super) async fn of_prometheus(
    client: Client,
) -> Result<Partial<FiringAlerts>, MonitoringError> {
    let found: Partial<RuleAlerts> = prometheus::get(&client, "/api/v1/alerts", &[]).await?;
    let mut alerts = bounded(found.data.firing().collect(), false);
    alerts.gaps.extend(found.gaps);
    Ok(alerts)
}

/// Returns the firing alerts in a response of `/api/v1/rules`, which must-gather saves; `None` for
/// any other text.
pub(in crate::sources) fn alerts_of_rules(text: &str) -> Option<FiringAlerts> {
    #[derive(Deserialize)]
    struct Groups {
        groups: Vec<Group>,
    }
    #[derive(Deserialize)]
    struct Group {
        rules: Vec<RuleAlerts>,
    }
    let Envelope::<Groups> { data, .. } = serde_json::from_str(text).ok()?;
    let rules = data.groups.into_iter().flat_map(|group| group.rules);
    Some(bounded(rules.flat_map(RuleAlerts::firing).collect(), false).data)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn silenced_and_inhibited_alerts_are_suppressed_but_muted_ones_are_not() {
        for (status, suppressed) in [
            (json!({"state": "active", "silencedBy": []}), false),
            (json!({"state": "suppressed", "silencedBy": ["1"]}), true),
            (json!({"state": "suppressed", "inhibitedBy": ["1"]}), true),
            (json!({"state": "suppressed", "mutedBy": ["night"]}), false),
        ] {
            let wire = json!({"labels": {}, "annotations": null, "status": status});
            let alert = Alert::from(serde_json::from_value::<ManagedAlert>(wire).unwrap());
            assert_eq!(alert.suppressed, suppressed, "{status}");
        }
    }

    #[test]
    fn saved_rules_give_each_firing_alert_once_with_masked_annotations() {
        let alert = |name: &str, state: &str| {
            let annotations =
                json!({"summary": "postgres://app:madeup@db is down", "long": "ä".repeat(5000)});
            json!({"labels": {"alertname": name}, "annotations": annotations, "state": state, "activeAt": "2026-01-02T03:04:05.5Z"})
        };
        let alerts = [("B", "firing"), ("A", "pending"), ("B", "firing")];
        let alerts = alerts.map(|(name, state)| alert(name, state));
        let rules = json!([{"type": "recording"}, {"type": "alerting", "alerts": alerts}]);
        let text = json!({"status": "success", "data": {"groups": [{"rules": rules}]}});
        let found = alerts_of_rules(&text.to_string()).unwrap();
        assert!(!found.silences_checked);
        let [alert] = found.alerts.as_slice() else {
            panic!("{found:?}");
        };
        assert_eq!(alert.name(), "B");
        assert_eq!(
            alert.annotations["summary"],
            "postgres://app:***@db is down"
        );
        assert_eq!(alert.annotations["long"].len(), MAX_ANNOTATION);
        assert_eq!(alerts_of_rules(r#"{"data":{"activeTargets":[]}}"#), None);
    }

    #[test]
    fn of_too_many_alerts_the_critical_ones_are_kept_and_the_loss_is_named() {
        let alert = |nth: usize| {
            let severity = if nth == MAX_ALERTS {
                "critical"
            } else {
                "info"
            };
            let labels = [("pod", format!("{nth:05}")), ("severity", severity.into())];
            Alert {
                labels: labels
                    .map(|(name, value)| (name.into(), value.into()))
                    .into(),
                ..Alert::default()
            }
        };
        let found = bounded((0..=MAX_ALERTS).map(alert).collect(), true);
        assert_eq!(found.data.alerts[0].label("severity"), Some("critical"));
        assert_eq!(found.data.alerts.len(), MAX_ALERTS);
        let gap = DataGap::in_response("only 2000 of 2001 alerts are read".into());
        assert_eq!(found.gaps, [gap]);
    }
}
