//! The labels and annotations that alerting rules use by convention.

use serde::Serialize;

use super::words::Words;
use crate::{domain::Alert, insight::Level};

/// Alerts that fire to show that alerting works, or to inhibit others.
const ALWAYS_FIRING: [&str; 3] = ["Watchdog", "DeadMansSwitch", "InfoInhibitor"];

/// The severity of an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum AlertSeverity {
    Info,
    Warning,
    Critical,
}

impl AlertSeverity {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Info => "info",
            Self::Warning => "warning",
            Self::Critical => "critical",
        }
    }

    pub(crate) const fn level(self) -> Level {
        match self {
            Self::Info => Level::Off,
            Self::Warning => Level::Warning,
            Self::Critical => Level::Critical,
        }
    }
}

impl Alert {
    /// Returns the severity, or `None` if the alert reports no problem. A missing or unusual
    /// severity counts as a warning.
    pub(crate) fn severity(&self) -> Option<AlertSeverity> {
        let label = Words::of(self.label("severity").unwrap_or_default());
        if ALWAYS_FIRING.contains(&self.name()) || label.any("none") {
            None
        } else if label.any("crit* page fatal emergency error") {
            Some(AlertSeverity::Critical)
        } else if label.any("info* notice debug") {
            Some(AlertSeverity::Info)
        } else {
            Some(AlertSeverity::Warning)
        }
    }

    /// Returns the short text, which is often the same for all alerts of a rule.
    pub(crate) fn summary(&self) -> Option<&str> {
        self.annotation(&["summary", "message", "description"])
    }

    /// Returns the most specific text.
    pub(crate) fn description(&self) -> Option<&str> {
        self.annotation(&["description", "message", "summary"])
    }

    /// Returns the address of the runbook, if it is a web address.
    pub(crate) fn runbook_url(&self) -> Option<&str> {
        self.annotation(&["runbook_url", "runbook"]).filter(|url| {
            let is_web = url.starts_with("https://") || url.starts_with("http://");
            is_web && !url.contains(|c: char| c.is_whitespace() || c.is_control())
        })
    }

    /// Returns a label of the measured object. Prometheus renames it to `exported_NAME` if the
    /// scrape target has a label of the same name.
    pub(super) fn subject_label(&self, name: &str) -> Option<&str> {
        self.label(&format!("exported_{name}"))
            .or_else(|| self.label(name))
    }

    fn annotation(&self, names: &[&str]) -> Option<&str> {
        let values = names.iter().filter_map(|name| self.annotations.get(*name));
        values
            .map(|value| value.trim())
            .find(|value| !value.is_empty())
    }
}
