//! Turns on server-side apply for an Application.

use crate::{
    domain::{
        ObjectRef,
        edit::{FieldPath, PathStep, Proposal},
        json::{items, text},
    },
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{Target, append, set},
    },
    insight::diagnosis::{Cause, Diagnosis},
};

const OPTION: &str = "ServerSideApply=true";

/// Returns the Application that a cause is about.
pub(super) fn application(diagnosis: &Diagnosis, cause: &Cause) -> Option<ObjectRef> {
    let quoted = cause.evidence.iter().map(|evidence| &evidence.object);
    let mut objects = [&cause.object]
        .into_iter()
        .chain(quoted)
        .chain([&diagnosis.subject]);
    objects.find(|object| object.kind == "Application").cloned()
}

pub(super) fn server_side_apply(
    input: &FixInput<'_>,
    diagnosis: &Diagnosis,
    cause: &Cause,
) -> Result<Proposal, NoFix> {
    let Some(app) = application(diagnosis, cause) else {
        return undecided(
            "no Application is known to apply this manifest: apply it with --server-side",
        );
    };
    let target = Target::of(input, &app)?;
    let mut path = FieldPath::of(&["spec", "syncPolicy", "syncOptions"]);
    let mut options = items(target.at(&path)).iter();
    let edit = match options.position(|option| text(option).starts_with("ServerSideApply=")) {
        Some(index) => {
            path.0.push(PathStep::Index(index));
            set(path, OPTION)
        }
        None => append(path, OPTION),
    };
    let summary = format!("Sync Application {} with {OPTION}", target.name());
    let reason = "Client-side apply copies each manifest into an annotation, which is limited to 256 KiB. Server-side apply does not.";
    let mut proposal = target.propose(summary, reason.into(), vec![edit])?;
    let note = "Argo CD does not retry a failed sync of the same revision: sync the Application once it has the option.";
    proposal.notes.push(note.into());
    Ok(proposal)
}
