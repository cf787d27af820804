//! Proposes the corrections of files that cannot be synced as they are.

use crate::{
    domain::{
        ObjectRef, distinct, distinct_by,
        edit::{PatchMethod, PathEdit, Proposal, Repair, SourceRepair},
        join_truncated, label,
    },
    insight::commits::SyncDefect,
};

/// Returns the repair of each object that has one.
pub(super) fn repairs(defects: &[SyncDefect]) -> impl Iterator<Item = (&ObjectRef, &Repair)> {
    let all = defects
        .iter()
        .filter_map(|defect| defect.field.as_ref().zip(defect.repair.as_ref()))
        .map(|((object, _), repair)| (object, repair));
    distinct_by(
        all.filter(|(_, repair)| !repair.is_of_app),
        |(object, _)| *object,
    )
}

/// Names the unknown fields of an object as settings.
pub(super) fn settings(object: &ObjectRef, fields: &[String]) -> Vec<String> {
    fields
        .iter()
        .map(|field| format!("setting {field} of {}", label(object)))
        .collect()
}

/// Repairs all objects for which that is plain, if the first is one of them.
pub(crate) fn for_defects(defects: &[SyncDefect]) -> Option<Proposal> {
    let first = defects.first()?;
    let (object, repair) = repairs(&defects[..1]).next()?;
    let all: Vec<_> = repairs(defects).collect();
    let summaries: Vec<&str> = distinct(all.iter().map(|(_, repair)| &*repair.summary)).collect();
    let labels = Vec::from_iter(all.iter().map(|(object, _)| label(object)));
    let summary = match summaries[..] {
        [only] => format!("{only} in {}", join_truncated(&labels, 3)),
        _ => format!("Correct {}", join_truncated(&labels, 3)),
    };
    let repaired = defects.iter().filter(|defect| defect.repair.is_some());
    let messages = Vec::from_iter(
        repaired
            .take(3)
            .map(|defect| format!("{}.", defect.message)),
    );
    let objects = all
        .iter()
        .map(|(object, repair)| ((*object).clone(), repair.edits.clone()));
    let dropped = all
        .iter()
        .flat_map(|(object, repair)| settings(object, &repair.dropped));
    let proposal = Proposal {
        edits: repair.edits.clone(),
        notes: distinct(all.iter().filter_map(|(_, repair)| repair.note))
            .map(String::from)
            .collect(),
        method: PatchMethod::Repair(Box::new(SourceRepair {
            app: first.app.clone(),
            objects: objects.collect(),
            paths: Vec::new(),
        })),
        ..Proposal::new(object.clone(), summary, messages.join(" "))
    };
    Some(proposal.dropping(dropped.collect()))
}

/// Corrects or adds paths in the kustomizations of an Application.
pub(crate) fn for_paths(app: &ObjectRef, paths: &[PathEdit], fault: &str) -> Proposal {
    let summary = match paths {
        [only] => only.summary.clone(),
        _ => format!(
            "Correct {} paths in the kustomizations of {}",
            paths.len(),
            app.key.name
        ),
    };
    Proposal {
        method: PatchMethod::Repair(Box::new(SourceRepair {
            app: app.clone(),
            objects: Vec::new(),
            paths: paths.to_vec(),
        })),
        ..Proposal::new(
            app.clone(),
            summary,
            format!("{fault}. Git has the file, but no kustomization names it."),
        )
    }
}
