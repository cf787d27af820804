//! Silences alerts in Alertmanager for a time.

use std::time::Duration;

use super::{
    guided::Guided,
    spec::{Drift, Spec},
    step::{Call, Inputs, NewSilence, Step, Ways},
};
use crate::{
    domain::{Alert, INLINE_MASK, Matchers, ObjectRef, Text, Time, counted},
    gate::{DataAtRisk, ImpactLevel, ImpactLine, Target, Tier, model::stakes::Stakes},
    insight::alerts::{LinkedAlert, read_gap},
    inventory::{Inventory, SourceState, SourceStatus},
    text::{shell_word, shell_words},
};

/// It is in the menu of a selected alert, whatever the kind of the alert's object.
pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "alert.silence",
        title: "silence {} {value}",
        tier: Tier::Disrupt,
        kinds: &["a firing alert"],
        stakes: Stakes::in_impact("expire the silence in Alertmanager"),
        drift: Drift::None,
    },
    label: "silence",
    is_listed: |_, _| true,
    ways,
};

/// The label that is always matched, so that a silence stays within one alerting rule.
const NAME_LABEL: &str = "alertname";
const DEFAULT_DURATION: &str = "2h";
const SHORTEST: Duration = Duration::from_secs(60);
const LONGEST: Duration = Duration::from_secs(30 * 86_400);
/// Maximum number of other alerts that the impact names.
const MAX_NAMED: usize = 10;

/// A silence as the user has set it up so far.
#[derive(Clone, Debug)]
pub(crate) struct SilenceDraft {
    /// The reference that stands for the alerts of their name.
    pub subject: ObjectRef,
    /// The selected alerts.
    alerts: Vec<Alert>,
    /// The labels that all of them have, the name first.
    labels: Vec<DraftLabel>,
    /// The duration as typed, such as `90m`.
    pub duration: String,
}

/// A label that may become a matcher.
#[derive(Clone, Debug)]
pub(crate) struct DraftLabel {
    pub name: Text,
    pub value: Text,
    pub is_matched: bool,
}

/// The reason why a draft cannot be used or changed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DraftError {
    #[error("expected a duration such as 45m, 1h30m or 2d")]
    NotADuration,
    #[error("a silence lasts from 1m to 30d")]
    OutOfRange,
    #[error("a silence needs at least one matcher")]
    NoMatcher,
    #[error("the name of the alert is always matched")]
    NameIsRequired,
    #[error("this label cannot be matched: its value is masked as a secret")]
    Masked,
}

impl DraftLabel {
    /// Whether the value differs from Alertmanager's, so that it would match nothing.
    pub(crate) fn is_masked(&self) -> bool {
        self.value.contains(INLINE_MASK)
    }
}

impl SilenceDraft {
    /// Returns the narrowest silence that covers these alerts, or `None` if there are none.
    pub(crate) fn of(selected: &[&LinkedAlert]) -> Option<Self> {
        let first = selected.first()?;
        let alerts: Vec<Alert> = selected.iter().map(|one| one.alert.clone()).collect();
        let mut labels = Vec::new();
        for (name, value) in &first.alert.labels {
            let has_it = |alert: &Alert| alert.label(name) == Some(value.as_str());
            if !alerts.iter().all(has_it) {
                continue;
            }
            let mut label = DraftLabel {
                name: name.clone(),
                value: value.clone(),
                is_matched: true,
            };
            label.is_matched = !label.is_masked();
            let is_name = name.as_str() == NAME_LABEL;
            labels.insert(if is_name { 0 } else { labels.len() }, label);
        }
        let mut subject = first.reference();
        subject.key.namespace = Text::new();
        Some(Self {
            subject,
            alerts,
            labels,
            duration: DEFAULT_DURATION.into(),
        })
    }

    pub(crate) fn labels(&self) -> &[DraftLabel] {
        &self.labels
    }

    /// Adds a label to the matchers, or removes it.
    pub(crate) fn toggle(&mut self, at: usize) -> Result<(), DraftError> {
        match self.labels.get_mut(at) {
            Some(label) if label.is_masked() => return Err(DraftError::Masked),
            Some(label) if label.name.as_str() == NAME_LABEL => {
                return Err(DraftError::NameIsRequired);
            }
            Some(label) => label.is_matched = !label.is_matched,
            None => {}
        }
        Ok(())
    }

    fn matchers(&self) -> Matchers {
        let matched = self.labels.iter().filter(|label| label.is_matched);
        let pairs = matched.map(|label| (label.name.clone(), label.value.clone()));
        Matchers(pairs.collect())
    }

    /// Returns the end of the silence if it started now, rounded up to a whole minute.
    pub(crate) fn end(&self, now: Time) -> Result<Time, DraftError> {
        let duration = humantime::parse_duration(&self.duration).ok();
        let duration = duration.ok_or(DraftError::NotADuration)?;
        if self.labels.iter().all(|label| !label.is_matched) {
            return Err(DraftError::NoMatcher);
        }
        let duration = Some(duration).filter(|duration| (SHORTEST..=LONGEST).contains(duration));
        let end = duration.and_then(|duration| now.checked_add(duration).ok());
        let end = end.and_then(|end| Time::from_second((end.as_second() + 59) / 60 * 60).ok());
        end.ok_or(DraftError::OutOfRange)
    }

    /// Describes the firing alerts that it covers besides the selected ones.
    pub(crate) fn others(&self, inventory: &Inventory) -> Vec<String> {
        let is_selected = |alert: &Alert| self.alerts.iter().any(|one| one.labels == alert.labels);
        let covered = covered(&self.matchers(), inventory).into_iter();
        let others = covered.filter(|alert| !is_selected(alert));
        others.map(|alert| self.describe(alert)).collect()
    }

    /// Names an alert by the labels that set it apart from the selected ones.
    fn describe(&self, alert: &Alert) -> String {
        let mut differing = alert.labels.clone();
        differing.retain(|name, value| {
            let mut shared = self.labels.iter();
            !shared.any(|label| label.name == *name && label.value == *value)
        });
        let mut text = if differing.is_empty() {
            Matchers(alert.labels.clone()).to_string()
        } else {
            Matchers(differing).to_string()
        };
        if alert.suppressed {
            text.push_str(", which is already silenced or inhibited");
        }
        text
    }

    /// Says how many alerts it covers, given the number of [others](Self::others).
    pub(crate) fn coverage(&self, others: usize) -> String {
        let selected = match self.alerts.len() {
            1 => "this alert".to_owned(),
            count => format!("these {count} alerts"),
        };
        match others {
            0 => format!("covers {selected} and no other that is firing"),
            _ => format!(
                "covers {selected} and {}",
                counted(others, "other firing alert")
            ),
        }
    }
}

/// Returns the firing alerts that a silence covers.
fn covered<'a>(matchers: &Matchers, inventory: &'a Inventory) -> Vec<&'a Alert> {
    let firing = inventory.monitoring().alerts.iter();
    let firing = firing.flat_map(|firing| &firing.alerts);
    firing.filter(|alert| matchers.cover(alert)).collect()
}

/// Formats the end of a silence.
pub(crate) fn format_end(end: Time) -> String {
    end.strftime("%Y-%m-%d %H:%M UTC").to_string()
}

/// Returns the state of Alertmanager, or the reason why no alert can be silenced. The alerts must
/// come from it, because Prometheus changes their labels when it sends them.
pub(crate) fn alertmanager(inventory: &Inventory) -> Result<&SourceStatus, String> {
    let monitoring = inventory.monitoring();
    let Some(status) = &monitoring.alertmanager else {
        return Err("no Alertmanager is known: see [alertmanager] in the configuration".into());
    };
    match (read_gap(inventory), &monitoring.alerts) {
        (None, Some(firing)) if firing.silences_checked => Ok(status),
        (Some((_, reason)), _) => Err(format!("the alerts were not checked: {reason}")),
        (None, _) => Err("Alertmanager was not read".into()),
    }
}

/// The one way: the silence that the user has drafted.
fn ways(inputs: &Inputs<'_>, _: &ObjectRef) -> Ways {
    let draft = inputs.silence.into_iter();
    draft
        .map(|(draft, now)| step(draft, inputs.inventory, now))
        .collect()
}

fn step(draft: &SilenceDraft, inventory: &Inventory, now: Time) -> Result<Step, String> {
    let server = alertmanager(inventory)?;
    let ends = draft.end(now).map_err(|err| err.to_string())?;
    let matchers = draft.matchers();
    let command = format!(
        "amtool silence add --alertmanager.url={} --end={ends} --comment=REASON {}",
        shell_word(&server.address),
        shell_words(&matchers.expressions())
    );
    let mut shown = draft.alerts.clone();
    shown.extend(covered(&matchers, inventory).into_iter().cloned());
    Ok(Step {
        way: format!("for {}", draft.duration),
        at_risk: DataAtRisk::Nothing,
        target: Target {
            title: format!("alert {}", draft.subject.key.name),
            ..Target::new(draft.subject.clone(), matchers.to_string(), "")
        },
        command,
        impact: impact(draft, inventory, server, ends),
        call: Call::Alertmanager(NewSilence {
            server: server.address.clone(),
            matchers,
            ends,
            shown,
        }),
    })
}

fn impact(
    draft: &SilenceDraft,
    inventory: &Inventory,
    server: &SourceStatus,
    ends: Time,
) -> Vec<ImpactLine> {
    let plain = |text: String| ImpactLine::new(ImpactLevel::Plain, text);
    let caution = |text: String| ImpactLine::new(ImpactLevel::Caution, text);
    let others = draft.others(inventory);
    let coverage = format!("it {}", draft.coverage(others.len()));
    let mut lines = vec![
        caution(format!(
            "no notifications until {} for {}",
            format_end(ends),
            draft.matchers()
        ))
        .with_brief(format!(
            "you get no notifications for it until {}",
            format_end(ends)
        )),
        if others.is_empty() {
            plain(coverage)
        } else {
            caution(coverage)
        },
    ];
    let named = others.iter().take(MAX_NAMED);
    lines.extend(named.map(|other| plain(format!("it also covers {other}"))));
    if others.len() > MAX_NAMED {
        lines.push(plain(format!("and {} more", others.len() - MAX_NAMED)));
    }
    lines.push(plain(
        "it also covers matching alerts that start later".into(),
    ));
    lines.push(ImpactLine::detail(
        "its comment is your reason for breaking the glass",
    ));
    if let SourceState::Limited { why, .. } = &server.state {
        let text = format!("it may cover more alerts: {why}");
        lines.push(ImpactLine::new(ImpactLevel::Unknown, text));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::alerts::{
        Alerts,
        tests::{alert, fire},
    };

    fn draft(alerts: Vec<Alert>, selected: usize) -> (SilenceDraft, Inventory) {
        let mut inventory = Inventory::new();
        fire(&mut inventory, alerts);
        let named = Alerts::named(&inventory, "Down");
        let selected: Vec<&LinkedAlert> = named.iter().take(selected).collect();
        (SilenceDraft::of(&selected).unwrap(), inventory)
    }

    #[test]
    fn several_alerts_are_matched_by_the_labels_that_they_share() {
        let alerts = [
            "Down Zone=a pod=1",
            "Down Zone=a pod=2",
            "Down Zone=b pod=1",
        ];
        let mut alerts = Vec::from(alerts.map(alert));
        alerts.push(alert("Slow Zone=a"));
        let (mut draft, inventory) = draft(alerts, 2);
        let matchers = draft.matchers().to_string();
        assert_eq!(matchers, r#"{Zone="a", alertname="Down"}"#);
        assert!(draft.others(&inventory).is_empty());
        assert_eq!(draft.toggle(0), Err(DraftError::NameIsRequired));
        assert_eq!(draft.toggle(1), Ok(()));
        assert_eq!(draft.others(&inventory), [r#"{Zone="b", pod="1"}"#]);
    }

    #[test]
    fn a_masked_label_is_never_matched() {
        let (mut draft, _) = draft(vec![alert("Down instance=https://me:***@db")], 1);
        assert_eq!(draft.toggle(1), Err(DraftError::Masked));
        assert_eq!(draft.matchers().to_string(), r#"{alertname="Down"}"#);
    }

    #[test]
    fn the_end_is_a_whole_minute_within_thirty_days() {
        let (mut draft, _) = draft(vec![alert("Down")], 1);
        let mut end = |duration: &str| {
            draft.duration = duration.into();
            draft.end(Time::from_second(1).unwrap()).map(format_end)
        };
        assert_eq!(end("1h30m").unwrap(), "1970-01-01 01:31 UTC");
        assert_eq!(end("30d").unwrap(), "1970-01-31 00:01 UTC");
        for duration in ["0m", "59s", "31d", "99999999999w"] {
            assert_eq!(end(duration), Err(DraftError::OutOfRange), "{duration}");
        }
        for duration in ["", "2", "h"] {
            assert_eq!(end(duration), Err(DraftError::NotADuration), "{duration}");
        }
    }
}
