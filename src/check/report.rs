//! The result of a check, as text and as JSON.

use serde::{Serialize, Serializer};

use super::{
    account::Green,
    leaks::{self, Leak},
    summary::{AppSummary, describe},
};
use crate::{
    check::rules::{CheckKind, ObjectResult, Severity},
    config::GapSuppression,
    domain::{ObjectRef, counted, distinct, join_truncated, redacted},
    gitops::comparison::Destination,
    insight::diagnosis::serialize_reference,
    output::exit::Exit,
    text::{capitalized, clean, glob_matches},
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

pub(super) fn serialize_is_green<S: Serializer>(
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

/// Something that was not checked.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct Gap {
    pub text: String,
    /// The positions of the only Applications that it is about. With none, it is about all.
    #[serde(skip)]
    apps: Vec<usize>,
}

impl Gap {
    pub(super) const fn general(text: String) -> Self {
        Self {
            text,
            apps: Vec::new(),
        }
    }

    pub(super) fn concerns(&self, app: usize) -> bool {
        self.apps.is_empty() || self.apps.contains(&app)
    }
}

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct CheckReport {
    /// The worst first.
    pub findings: Vec<PushFinding>,
    pub(super) applications: Vec<AppSummary>,
    pub not_checked: Vec<Gap>,
    /// The gaps that the configuration accepts.
    pub suppressed: Vec<Gap>,
    /// The URL that Argo CD reads, if only a commit says that it is this repository.
    pub(super) assumed_repository: Option<String>,
    /// The suppressions that have not expired.
    #[serde(skip)]
    pub(super) suppressions: Vec<GapSuppression>,
    /// The number of changed objects whose fields only a server knows.
    #[serde(skip)]
    pub(super) untyped: usize,
    pub(super) new_policy_findings: usize,
    pub(super) branch: String,
    /// Whether no API server was asked.
    pub(super) offline: bool,
    /// The diff of the repairs that leave nothing to decide.
    pub patch: Option<String>,
    #[serde(skip)]
    pub(super) repairable: Vec<ObjectResult>,
    /// The summaries of the paths that `patch` corrects.
    #[serde(skip)]
    pub(super) corrected_paths: Vec<String>,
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

    pub(super) fn add_gap(&mut self, text: String) {
        self.add_gap_of([], text);
    }

    pub(super) fn add_gap_of(&mut self, apps: impl IntoIterator<Item = usize>, text: String) {
        self.not_checked.push(Gap {
            text: redacted(text),
            apps: apps.into_iter().collect(),
        });
    }

    /// Adds a gap in the rendering of an Application, which the configuration may have accepted.
    pub(super) fn add_standing_gap(&mut self, at: usize, name: &str, text: String) {
        let mut suppressions = self.suppressions.iter();
        match suppressions.find(|one| glob_matches(&one.application, name)) {
            Some(GapSuppression { reason, until, .. }) => self.suppressed.push(Gap {
                text: format!("{name} is not checked until {}: {reason}", until.0),
                apps: vec![at],
            }),
            None => self.add_gap_of([at], text),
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

    /// Says what the Applications do. If there are many, the green ones share a line, and so do the others.
    fn application_lines(&self) -> Vec<String> {
        if self.applications.is_empty() {
            let unchanged = self
                .green
                .filter(|_| self.suppressed.is_empty())
                .map(|green| {
                    format!(
                        "{} Nothing changes for the Applications that follow {}.",
                        green.symbol(),
                        self.branch
                    )
                });
            let accepted = self.suppressed.iter().map(|gap| format!("· {}.", gap.text));
            return unchanged.into_iter().chain(accepted).collect();
        }
        let mut apps = self.applications.clone();
        apps.sort_by_key(|app| app.green.is_some());
        let shares_line = |left: &AppSummary, right: &AppSummary| {
            self.applications.len() > MAX_APP_LINES && left.green.is_some() == right.green.is_some()
        };
        let lines = apps.chunk_by(shares_line).map(|apps| {
            let symbol = apps[0].green.map_or('·', Green::symbol);
            format!("{symbol} {}.", describe(apps, &self.applications))
        });
        lines.collect()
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
        let assumption = self
            .assumed_repository
            .iter()
            .filter(|_| self.reaches_applications());
        let mut lines: Vec<String> = assumption
            .map(|url| format!("· Argo CD reads {url}, at a commit of this checkout. If that is this repository:"))
            .chain(self.premise())
            .chain(distinct(findings))
            .collect();
        lines.extend_from_slice(&self.leak_advice);
        if self.patch.is_some() {
            let repairs = self
                .repairable
                .iter()
                .filter_map(|result| result.repair.as_ref());
            let of_objects = repairs.clone().map(|repair| &repair.summary);
            let summaries = Vec::from_iter(distinct(self.corrected_paths.iter().chain(of_objects)));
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
                .map(|gap| format!("? {}.", capitalized(&gap.text))),
        );
        if self.not_checked.len() > MAX_GAP_LINES {
            lines.push(format!(
                "? And {} more, which `redbutton check -o json` lists.",
                self.not_checked.len() - MAX_GAP_LINES
            ));
        }
        lines.extend(self.application_lines());
        let policy = (self.new_policy_findings > 0).then(|| {
            format!(
                "{}: see `redbutton policy --dump .`.",
                counted(self.new_policy_findings, "new policy finding")
            )
        });
        let offline = (self.offline
            && !self.applications.is_empty()
            && self.not_checked.is_empty())
        .then(|| match self.untyped {
            0 => "No cluster was asked.".to_owned(),
            count => format!(
                "No cluster was asked, so the schema of {} was not checked.",
                counted(count, "custom resource")
            ),
        });
        let notes: Vec<String> = offline.into_iter().chain(policy).collect();
        lines.extend((!notes.is_empty()).then(|| format!("· {}", notes.join(" "))));
        lines
            .iter()
            .map(|line| clean(line))
            .collect::<Vec<_>>()
            .join("\n")
    }
}
