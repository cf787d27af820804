//! Chooses the problem to fix: the subject's fault, or else one of its policy findings.

use std::path::Path;

use crate::{
    context::Ctx,
    domain::{Kind, ObjectRef},
    fix::{FixSubject, Fixer},
    insight::{diagnosis::Runbooks, policy::Finding},
    investigation::{diagnose_with, policy::evaluate_with_repo},
    snapshot::Snapshot,
};

/// The reason why no single problem was chosen.
#[derive(Debug, thiserror::Error)]
pub(super) enum ProblemError {
    #[error("no fault and no policy finding was found for {object}{gaps}")]
    Nothing { object: String, gaps: String },
    #[error("{object} has no finding of the rule `{rule}`{gaps}")]
    NoSuchFinding {
        object: String,
        rule: String,
        gaps: String,
        findings: Vec<Finding>,
    },
    #[error("{object} has {} policy findings: choose one with --rule", findings.len())]
    Several {
        object: String,
        findings: Vec<Finding>,
    },
}

impl ProblemError {
    /// Returns the value for `--rule` and the title of each finding that can be chosen.
    pub(super) fn choices(&self) -> Vec<(String, String)> {
        let (Self::NoSuchFinding { findings, .. } | Self::Several { findings, .. }) = self else {
            return Vec::new();
        };
        let choice = |finding: &Finding| {
            let same_rule = findings.iter().filter(|other| other.id == finding.id);
            let name = match same_rule.count() {
                1 => finding.id.to_string(),
                _ => with_container(finding),
            };
            (name, finding.title.to_string())
        };
        findings.iter().map(choice).collect()
    }
}

/// Returns `ID:CONTAINER`, or the ID of a finding that is not about a container.
fn with_container(finding: &Finding) -> String {
    match &finding.object.container {
        Some(container) => format!("{}:{container}", finding.id),
        None => finding.id.to_string(),
    }
}

/// Chooses the finding of `rule`, or else the first cause, or else the only finding, or else a
/// possible cause that the diagnosis notes without a fault.
pub(super) async fn choose(
    ctx: &Ctx,
    fixer: &Fixer,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    object: &ObjectRef,
    rule: Option<&str>,
    repo: Option<&Path>,
) -> Result<FixSubject, ProblemError> {
    let mut diagnosis = match rule {
        Some(_) => None,
        None => diagnose_with(ctx, snapshot, runbooks, object, fixer).await,
    };
    if let Some(diagnosis) = diagnosis.take_if(|diagnosis| diagnosis.fault) {
        return Ok(FixSubject::Cause(diagnosis.into(), 0));
    }
    let (findings, gaps) = findings(ctx, snapshot, object, repo).await;
    let is_chosen = |finding: &&Finding| match rule {
        Some(rule) => *finding.id == *rule || with_container(finding) == rule,
        None => finding.suppressed.is_none(),
    };
    let chosen: Vec<Finding> = findings.iter().filter(is_chosen).cloned().collect();
    let object = object.short();
    match (chosen.first(), rule) {
        // Findings that `--rule` cannot tell apart are fixed one after the other.
        (Some(first), _)
            if chosen
                .iter()
                .all(|other| with_container(other) == with_container(first)) =>
        {
            Ok(FixSubject::Finding(first.clone().into()))
        }
        (Some(_), _) => Err(ProblemError::Several {
            object,
            findings: chosen,
        }),
        (None, Some(rule)) => Err(ProblemError::NoSuchFinding {
            object,
            rule: rule.into(),
            gaps,
            findings,
        }),
        (None, None) => diagnosis
            .filter(|diagnosis| !diagnosis.causes.is_empty())
            .map(|diagnosis| FixSubject::Cause(diagnosis.into(), 0))
            .ok_or(ProblemError::Nothing { object, gaps }),
    }
}

/// Returns the findings of an object or of its workload, and a remark if rules were not checked.
async fn findings(
    ctx: &Ctx,
    snapshot: &Snapshot,
    object: &ObjectRef,
    repo: Option<&Path>,
) -> (Vec<Finding>, String) {
    let inventory = &snapshot.inventory;
    let workload = inventory.workload_of(object);
    // The rules for an Application read the objects that it deploys to other namespaces.
    // A guest has no namespace.
    let namespace = Some(object.key.namespace.to_string());
    let namespace = namespace.filter(|name| {
        !name.is_empty() && *object.kind != *Kind::App.as_str() && !object.is_guest()
    });
    // The checkout of any other object need not have an Ansible inventory.
    let repo = if object.is_guest() {
        repo.map(Path::to_path_buf)
    } else {
        None
    };
    let evaluating = evaluate_with_repo(
        ctx,
        inventory.clone(),
        snapshot.reader(),
        namespace,
        repo,
        snapshot.now,
    );
    let mut evaluation = snapshot
        .wait_line()
        .during("the policy checks", evaluating)
        .await;
    evaluation
        .findings
        .retain(|finding| [object, &workload].contains(&&finding.object.object()));
    let gaps = if evaluation.not_judged.is_empty() {
        ""
    } else {
        "; some rules were not checked, and `redbutton policy` says why"
    };
    let unread = inventory.read_record().summary();
    let unread = unread.map(|summary| format!(" in what was read ({summary})"));
    (evaluation.findings, unread.unwrap_or_default() + gaps)
}
