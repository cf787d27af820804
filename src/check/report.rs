//! The result of a check, as text and as JSON.

use serde::{Serialize, Serializer};

use super::{
    account::Green,
    leaks::{self, Leak},
    summary::{AppSummary, describe},
};
use crate::{
    check::rules::{CheckKind, ObjectResult, Severity},
    domain::{ObjectRef, counted, distinct, join_truncated, redacted},
    gitops::comparison::Destination,
    insight::diagnosis::serialize_reference,
    output::exit::Exit,
    text::{capitalized, clean},
};

/// With more Applications, they share one line.
const MAX_APP_LINES: usize = 2;
const MAX_GAP_LINES: usize = 5;
const MAX_LEAKS: usize = 50;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct PushFinding {
    pub severity: Severity,
    pub message: String,
    #[serde(serialize_with = "serialize_reference")]
    pub object: ObjectRef,
    pub file: Option<String>,
    pub line: Option<usize>,
    #[serde(rename = "loses_data", serialize_with = "serialize_is_loss")]
    pub check: CheckKind,
}

fn serialize_is_loss<S: Serializer>(check: &CheckKind, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(*check == CheckKind::Data)
}

fn serialize_is_green<S: Serializer>(
    green: &Option<Green>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(green.is_some())
}

impl PushFinding {
    /// Whether something is certain to fail. A loss of data may be meant, and is for the gate to ask about.
    pub(crate) fn is_failure(&self) -> bool {
        self.severity == Severity::Critical && self.check != CheckKind::Data
    }

    pub(crate) fn place(&self) -> Option<String> {
        self.file
            .as_ref()
            .zip(self.line)
            .map(|(file, line)| format!("{file}:{line}"))
    }
}

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct CheckReport {
    /// The worst first.
    pub findings: Vec<PushFinding>,
    pub(super) applications: Vec<AppSummary>,
    pub not_checked: Vec<String>,
    pub(super) new_policy_findings: usize,
    pub(super) branch: String,
    /// Whether no API server was asked.
    pub(super) offline: bool,
    /// The diff of the repairs that leave nothing to decide.
    pub patch: Option<String>,
    #[serde(skip)]
    pub(super) repairable: Vec<ObjectResult>,
    /// What to do about the secrets that it has found.
    #[serde(skip)]
    pub(super) leak_advice: Vec<String>,
    #[serde(skip)]
    pub destination: Destination,
    /// Whether a fault of an earlier commit remains.
    #[serde(skip)]
    pub still_fails: bool,
    /// Whether the cluster should have been read, and was not.
    #[serde(skip)]
    pub lacks_cluster: bool,
    /// Whether the cluster was not read, and the guard held when it last was.
    #[serde(skip)]
    pub guard_held: bool,
    /// Whether the check is incomplete, and the change could reach a PVC.
    #[serde(skip)]
    pub could_reach_unchecked_pvcs: bool,
    #[serde(serialize_with = "serialize_is_green")]
    pub(super) green: Option<Green>,
}

impl CheckReport {
    pub(super) fn add(
        &mut self,
        (check, severity): (CheckKind, Severity),
        object: ObjectRef,
        place: Option<(String, usize)>,
        message: &str,
    ) {
        let (file, line) = place.unzip();
        let finding = PushFinding {
            severity,
            message: redacted(message),
            object,
            file,
            line,
            check,
        };
        if !self.findings.contains(&finding) {
            let rank = |finding: &PushFinding| {
                (
                    finding.severity,
                    finding.check == CheckKind::Rendering,
                    finding.check == CheckKind::Data,
                )
            };
            let at = self
                .findings
                .partition_point(|other| rank(other) >= rank(&finding));
            self.findings.insert(at, finding);
        }
    }

    /// Returns the report of a push that is checked no further, because it has these secrets.
    pub(crate) fn of_leaks(leaks: &[Leak]) -> Self {
        let mut report = Self::default();
        report.add_leaks(leaks);
        report
    }

    pub(super) fn add_leaks(&mut self, leaks: &[Leak]) {
        let mut messages: Vec<String> = leaks.iter().take(MAX_LEAKS).map(Leak::describe).collect();
        if let Some(last) = messages.last_mut()
            && leaks.len() > MAX_LEAKS
        {
            *last += &format!(". {} more are not listed", leaks.len() - MAX_LEAKS);
        }
        for (leak, message) in leaks.iter().zip(messages) {
            self.add(
                (CheckKind::Sealing, Severity::Critical),
                ObjectRef::new("File", "", &leak.file),
                Some((leak.file.clone(), leak.secret.line)),
                &message,
            );
        }
        self.leak_advice = leaks::advice(leaks);
    }

    /// Says in one line what the Applications do.
    pub(crate) fn changes(&self) -> String {
        if self.applications.is_empty() {
            "no object changes".into()
        } else {
            describe(&self.applications, &self.applications)
        }
    }

    pub(crate) fn exit(&self) -> Exit {
        match self.findings.first().map(|worst| worst.severity) {
            Some(Severity::Critical) => Exit::Critical,
            _ if !self.not_checked.is_empty() => Exit::Unreadable,
            Some(Severity::Warning) => Exit::Warnings,
            _ => Exit::Healthy,
        }
    }

    /// Says when the findings hold, if the push itself deploys nothing.
    fn premise(&self) -> Option<String> {
        let pushed = match &self.destination {
            Destination::Followed | Destination::Unfollowed { .. } => return None,
            Destination::Merged { branch } if branch.is_empty() => "this commit".into(),
            Destination::Merged { branch } => branch.clone(),
            Destination::Fork { remote } => format!("this remote, but {remote}"),
        };
        Some(format!(
            "· Argo CD does not follow {pushed}. Once merged into {}:",
            self.branch
        ))
    }

    /// Whether the change reaches an Application, or may.
    pub(crate) fn reaches_applications(&self) -> bool {
        !self.applications.is_empty() || !self.findings.is_empty() || self.not_checked.len() > 1
    }

    pub(crate) fn text(&self) -> String {
        let findings = self.findings.iter().map(|finding| {
            let symbol = match finding.severity {
                Severity::Critical => '✖',
                Severity::Warning => '▲',
                Severity::Note => '·',
            };
            format!(
                "{symbol} {}{}.",
                finding
                    .place()
                    .map(|place| place + ": ")
                    .unwrap_or_default(),
                finding.message.trim_end_matches('.')
            )
        });
        let mut lines: Vec<String> = self
            .premise()
            .into_iter()
            .chain(distinct(findings))
            .collect();
        lines.extend_from_slice(&self.leak_advice);
        if self.patch.is_some() {
            let repairs = self
                .repairable
                .iter()
                .filter_map(|result| result.repair.as_ref());
            let summaries: Vec<&str> =
                distinct(repairs.clone().map(|repair| &*repair.summary)).collect();
            lines.push(format!(
                "→ {}: redbutton check --patch | git apply",
                join_truncated(&summaries, 3)
            ));
            lines.extend(
                distinct(repairs.filter_map(|repair| repair.note)).map(|note| format!("  {note}")),
            );
        }
        lines.extend(
            self.not_checked
                .iter()
                .take(MAX_GAP_LINES)
                .map(|gap| format!("? {}.", capitalized(gap))),
        );
        if self.not_checked.len() > MAX_GAP_LINES {
            lines.push(format!(
                "? And {} more, which `redbutton check -o json` lists.",
                self.not_checked.len() - MAX_GAP_LINES
            ));
        }
        let symbol = self.green.map_or('·', Green::symbol);
        let per_line = if self.applications.len() > MAX_APP_LINES {
            usize::MAX
        } else {
            1
        };
        lines.extend(
            self.applications
                .chunks(per_line)
                .map(|apps| format!("{symbol} {}.", describe(apps, &self.applications))),
        );
        if self.green.is_some() && self.applications.is_empty() {
            lines.push(format!(
                "{symbol} Nothing changes for the Applications that follow {}.",
                self.branch
            ));
        }
        let policy = (self.new_policy_findings > 0).then(|| {
            format!(
                "{}: see `redbutton policy --dump .`.",
                counted(self.new_policy_findings, "new policy finding")
            )
        });
        let offline =
            (self.offline && !self.applications.is_empty() && self.not_checked.is_empty())
                .then(|| "No cluster was asked.".to_owned());
        let notes: Vec<String> = offline.into_iter().chain(policy).collect();
        lines.extend((!notes.is_empty()).then(|| format!("· {}", notes.join(" "))));
        lines
            .iter()
            .map(|line| clean(line))
            .collect::<Vec<_>>()
            .join("\n")
    }
}
