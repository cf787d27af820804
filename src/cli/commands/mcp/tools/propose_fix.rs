//! The tool `propose_fix`.

use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    Call, ReadTool, ToolError,
    diagnosis::{cause_ids, diagnose},
};
use crate::{
    domain::{
        ObjectRef,
        edit::{EditOp, FieldEdit, FieldValue, Proposal},
    },
    fix::{FixError, FixSubject, Fixer},
    gate::git::PreparedFix,
};

const GIVE_VALUES: &str =
    "If the fix is a field of a manifest, read that with `get` and pass the field in `values`.";

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ProposeFix {
    /// The object to fix, as kind/namespace/name or kind/name.
    subject: String,
    /// The namespace to look in.
    namespace: Option<String>,
    /// The ID of a cause from `diagnose`. The default is the likeliest cause.
    cause: Option<String>,
    /// Your own values for fields of the subject, in place of the fix for a cause.
    #[serde(default)]
    values: Vec<FieldValue>,
}

impl ReadTool for ProposeFix {
    const NAME: &'static str = "propose_fix";
    const DESCRIPTION: &'static str = "Return a diff for the user's Git checkout that fixes a \
        diagnosed cause or sets given fields. It is traced through Argo CD, kustomize or Helm to the \
        file that wins, rendered, and dry-run on the API server where that is allowed. Nothing is \
        changed.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        call.prefer(self.namespace);
        let object = call.find(&self.subject).await?;
        let fixer = Fixer::new(&call.ctx, call.snapshot.reader(), call.shared.repo.clone());
        let proposal = match (self.cause.as_deref(), &self.values[..]) {
            (cause, []) => for_cause(call, &fixer, &object, cause).await?,
            (None, values) => {
                let inventory = &call.snapshot.inventory;
                let reason = "The values were given.";
                let proposal = fixer.propose_values(inventory, &object, values, reason);
                let advice = "Compare the paths and values with the manifest that `get` returns.";
                proposal.await.map_err(|err| ToolError::new(err, advice))?
            }
            (Some(_), _) => {
                return Err(ToolError::arguments(
                    "expected `cause` or `values`, not both",
                ));
            }
        };
        let text = describe(&proposal);
        match fixer.prepare(&call.snapshot.inventory, proposal).await {
            Ok(fix) => Ok(format!("{}\n{}", describe(&fix.proposal), patch(&fix))),
            Err(err) if !err.options().is_empty() => {
                let titles = Vec::from_iter(err.options().iter().map(|option| &*option.summary));
                let reason = format!("no diff: {err}: {}", titles.join("; or: "));
                Err(ToolError::new(
                    reason,
                    "Tell the user, who can pick one with `redbutton fix --choice`.",
                ))
            }
            Err(err) => {
                let advice = match err {
                    FixError::Source(_) => "Tell the user the edit and why it has no diff.",
                    _ => "Correct the values, or tell the user why this fix is not possible.",
                };
                Err(ToolError::new(format!("no diff: {err}\n{text}"), advice))
            }
        }
    }
}

async fn for_cause(
    call: &mut Call<'_>,
    fixer: &Fixer,
    object: &ObjectRef,
    id: Option<&str>,
) -> Result<Proposal, ToolError> {
    let diagnosis = diagnose(call, object).await?;
    if !diagnosis.fault {
        let reason = match call.snapshot.inventory.read_record().summary() {
            Some(gap) => format!("{} was not checked in full: {gap}", object.short()),
            None => format!("no fault was found for {}", object.short()),
        };
        return Err(ToolError::new(reason, GIVE_VALUES));
    }
    let mut causes = diagnosis.causes.iter();
    let Some(index) = causes.position(|cause| id.is_none_or(|id| *cause.id == *id)) else {
        let reason = format!(
            "the causes of {} are: {}",
            object.short(),
            cause_ids(&diagnosis)
        );
        return Err(ToolError::new(
            reason,
            "Name one of them as `cause`, or leave it out.",
        ));
    };
    let cause = FixSubject::Cause(diagnosis.into(), index);
    let runbooks = call.runbooks().await;
    let snapshot = &call.snapshot;
    let proposal = fixer.propose(&snapshot.inventory, &runbooks, &cause, snapshot.now);
    proposal
        .await
        .map_err(|err| ToolError::new(err, GIVE_VALUES))
}

/// Describes a proposal by the fields that it changes. Only a diff is checked for secret values.
fn describe(proposal: &Proposal) -> String {
    let edit = |FieldEdit { path, op }: &FieldEdit| match op {
        EditOp::Set(_) => format!("Sets: {path}"),
        EditOp::Append(_) => format!("Appends to: {path}"),
        EditOp::Replace { .. } => format!("Replaces text in: {path}"),
        EditOp::Remove => format!("Removes: {path}"),
    };
    let mut lines = vec![
        format!("Fix: {}", proposal.summary),
        format!("Why: {}", proposal.reason),
        format!("Object: {}", proposal.object.short()),
    ];
    lines.extend(proposal.edits.iter().map(edit));
    lines.extend(proposal.notes.iter().map(|note| format!("Note: {note}")));
    lines.join("\n")
}

fn patch(PreparedFix { patch, app, .. }: &PreparedFix) -> String {
    let place = &patch.location;
    let checkout = place.checkout.display();
    let mut lines = vec![format!("File: {}:{} in {checkout}", place.file, place.line)];
    lines.extend(
        app.as_ref()
            .map(|app| format!("Deployed by: {}", app.short())),
    );
    for check in &patch.checks {
        let label = if check.ran { "Passed" } else { "Not run" };
        lines.push(format!("{label}: {}: {}", check.name, check.detail));
    }
    lines.extend(patch.notes.iter().map(|note| format!("Note: {note}")));
    lines.extend(patch.blockers.iter().map(|text| format!("Blocked: {text}")));
    format!("{}\n\n{}", lines.join("\n"), patch.diff())
}
