//! Puts each claim of an answer through its check. Nothing is run or written.

use crate::{
    assistant::{
        collect::{self, PieceError},
        evidence::EvidenceBundle,
        suggestion::{
            Answer, AnsweredEdit, Command, Edit, EditStatus, NamedObject, ObjectStatus, Risk,
            SuggestedStep, Suggestion, check_quote, find_object,
        },
    },
    context::Ctx,
    domain::{ObjectRef, distinct, edit::FieldValue},
    fix::{FixError, Fixer, edits::NoFix},
    gate::{
        command::{Verdict, judge_line, runs_freely},
        git::PreparedFix,
    },
    gitops::SourceError,
    journal::Registry,
    snapshot::Snapshot,
    stores::approvals,
    text::clean,
};

/// Checks an answer against the evidence that the model was given, and against the cluster.
pub(super) async fn suggestion(
    ctx: &Ctx,
    snapshot: &Snapshot,
    model: &str,
    answer: Answer,
    evidence: &EvidenceBundle,
    notes: Vec<String>,
) -> Suggestion {
    let subject = evidence.subject.clone();
    let quotes = answer.quotes.iter();
    let quotes = quotes.map(|quote| check_quote(evidence, &quote.id, &quote.text));
    let quotes = quotes.collect();
    let registry = approvals::approved(ctx).ok();
    let steps = answer.steps.into_iter().filter_map(|answered| {
        let (text, line) = answered.into_parts();
        step(&text, &line, registry.as_ref())
    });
    let steps = steps.collect();
    let cause = answer.cause.trim().to_owned();
    let reason = format!("Suggested by a model ({model}): {}", clean(&cause));
    let mut edits = Vec::new();
    for (object, values) in by_object(snapshot, &subject, answer.edits) {
        edits.push(edit(ctx, snapshot, object, &values, &reason).await);
    }
    Suggestion {
        object: object(ctx, snapshot, &subject, &answer.object).await,
        subject,
        model: model.into(),
        cause,
        explanation: answer.explanation.trim().into(),
        quotes,
        steps,
        edits,
        notes,
    }
}

/// Finds an object in the inventory, or else reads it, because not every kind is listed.
async fn object(ctx: &Ctx, snapshot: &Snapshot, subject: &ObjectRef, name: &str) -> NamedObject {
    let mut named = find_object(&snapshot.inventory, subject, name);
    if let Some(object) = &named.reference
        && matches!(named.status, ObjectStatus::NotChecked { .. })
    {
        match collect::manifest(ctx, snapshot, object).await {
            Ok(_) => named.status = ObjectStatus::Exists,
            Err(PieceError::Absent(_)) if snapshot.is_live() => named.status = ObjectStatus::Absent,
            Err(_) => {}
        }
    }
    named
}

fn step(text: &str, line: &str, registry: Option<&Registry>) -> Option<SuggestedStep> {
    // What is classified is what the user sees.
    let lines: Vec<_> = line.trim().lines().map(clean).collect();
    let command = (!lines.is_empty()).then(|| command(lines.join("\n"), registry));
    let text = text.trim().to_owned();
    (command.is_some() || !text.is_empty()).then_some(SuggestedStep { text, command })
}

/// If the user's list cannot be read, no command counts as harmless, because a `?` line may cover it.
fn command(line: String, registry: Option<&Registry>) -> Command {
    let classification = judge_line(&line, registry.unwrap_or(&Registry::default()));
    let risk = match classification.verdict {
        Verdict::Destructive => Risk::Destructive,
        _ if registry.is_some() && runs_freely(&classification) => Risk::ReadOnly,
        _ => Risk::Change,
    };
    let reason = match (risk, classification.verdict) {
        (Risk::Change, Verdict::Allowed) if registry.is_none() => {
            "the list of approved commands cannot be read".into()
        }
        (Risk::Change, Verdict::Allowed) if classification.is_interpreted() => {
            "a shell expands it".into()
        }
        _ => classification.why,
    };
    Command { line, risk, reason }
}

/// Groups the edits, so that those of one object are checked together.
fn by_object(
    snapshot: &Snapshot,
    subject: &ObjectRef,
    edits: Vec<AnsweredEdit>,
) -> Vec<(NamedObject, Vec<FieldValue>)> {
    let mut groups: Vec<(NamedObject, Vec<FieldValue>)> = Vec::new();
    for AnsweredEdit {
        object,
        path,
        line,
        value,
    } in edits
    {
        let object = find_object(&snapshot.inventory, subject, &object);
        let line = Some(line).filter(|line| !line.trim().is_empty());
        let value = FieldValue { path, line, value };
        match groups.iter_mut().find(|(other, _)| *other == object) {
            Some((_, values)) => values.push(value),
            None => groups.push((object, vec![value])),
        }
    }
    groups
}

async fn edit(
    ctx: &Ctx,
    snapshot: &Snapshot,
    named: NamedObject,
    values: &[FieldValue],
    reason: &str,
) -> Edit {
    let describe = |FieldValue { path, line, value }: &FieldValue| match (line, value.is_null()) {
        (None, true) => format!("remove {path}"),
        (None, false) => format!("set {path} to {value}"),
        (Some(line), true) => format!("in {path}, remove the line {:?}", line.trim()),
        (Some(line), false) => {
            format!("in {path}, replace the line {:?} with {value}", line.trim())
        }
    };
    let unchecked = Edit {
        object: named.name.clone(),
        changes: values.iter().map(describe).collect(),
        proposal: None,
        status: EditStatus::Rejected {
            reason: named.status.label(),
        },
    };
    if named.status == ObjectStatus::Absent {
        return unchecked;
    }
    let Some(object) = named.reference else {
        return unchecked;
    };
    let fixer = Fixer::new(ctx, snapshot.reader(), None);
    let inventory = &snapshot.inventory;
    let proposal = match fixer
        .propose_values(inventory, &object, values, reason)
        .await
    {
        Ok(proposal) => proposal,
        Err(err) => {
            let status = failed(&err);
            return Edit {
                status,
                ..unchecked
            };
        }
    };
    let prepared = fixer.prepare(inventory, proposal.clone()).await;
    let status = prepared.map_or_else(|err| failed(&err), |fix| passed(&fix));
    Edit {
        object: proposal.object.short(),
        proposal: (!matches!(status, EditStatus::Rejected { .. })).then_some(proposal),
        status,
        ..unchecked
    }
}

fn passed(
    PreparedFix {
        proposal, patch, ..
    }: &PreparedFix,
) -> EditStatus {
    let checks = patch.checks.iter().map(|check| {
        let label = if check.ran { "Passed" } else { "Not run" };
        format!("{label}: {}: {}", check.name, check.detail)
    });
    let notes = proposal.notes.iter().chain(&patch.notes);
    let notes = notes.map(|note| format!("Note: {note}"));
    let blockers = patch.blockers.iter().map(|why| format!("Blocked: {why}"));
    let not_run = patch.checks.iter().filter(|check| !check.ran);
    EditStatus::Passed {
        diff: patch.diff(),
        checks: checks.chain(notes).chain(blockers).collect(),
        not_run: distinct(not_run.map(|check| check.name.clone())).collect(),
    }
}

/// Tells an edit that a check rejects from one whose checks lack an input.
fn failed(err: &FixError) -> EditStatus {
    let lacks_input = match err {
        FixError::Source(source) => matches!(
            **source,
            SourceError::Git(_)
                | SourceError::NoCheckout { .. }
                | SourceError::NothingToSearch(_)
                | SourceError::ConfiguredCheckout { .. }
                | SourceError::NotFound { .. }
                | SourceError::Unrendered { .. }
                | SourceError::Read { .. }
                | SourceError::Copy(_)
        ),
        FixError::NoFix(NoFix::Unreadable(_))
        | FixError::NoManifest(_)
        | FixError::Unreadable { .. }
        | FixError::Dump(_)
        | FixError::Task(_) => true,
        _ => false,
    };
    let reason = err.to_string();
    if lacks_input {
        EditStatus::NotChecked { reason }
    } else {
        EditStatus::Rejected { reason }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_command_is_harmless_without_the_approved_list() {
        let neutral = Registry::bundled("neutral");
        let risk = |registry| command("oc get pods".into(), registry).risk;
        assert!(matches!(risk(Some(&neutral)), Risk::ReadOnly));
        assert!(matches!(risk(None), Risk::Change));
    }
}
