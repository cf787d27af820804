//! Locates a field, and builds the patch for a proposal.

use std::cell::Cell;

use serde_json::Value;

use super::{
    Location, Patch, PatchCheck, blockers,
    compare::covers,
    derived::{self, Derived},
    diff, normalize,
    verify::{self, Intent},
};
use crate::{
    domain::{
        CompactSort, ObjectRef,
        edit::{EditOp, FieldEdit, FieldPath, Proposal},
        json::name,
    },
    gitops::{
        error::SourceError,
        kustomize::{self, RENDERERS},
        origin::Origin,
        repository::{checkouts::Checkouts, draft::Draft, git},
        source::{
            place::Place,
            rendering::{Renderer, Rendering},
            target::{Identity, Target, kind, namespace, reference, without_hash},
            write_all,
        },
    },
};

/// Returns the place that decides a field of a live object, or where the field would be added. The
/// empty path gives the object's manifest.
pub(crate) fn locate(
    checkouts: &Checkouts,
    target: &Target<'_>,
    path: &FieldPath,
) -> Result<Location, SourceError> {
    let origin = Origin::find(checkouts, target)?;
    let path = normalize::by_merge_key(path, target.live);
    let place = origin
        .source
        .place(&origin.draft, &Identity::of(target), &path)?;
    match &place.file {
        Some(file) => origin.location(file, origin.draft.line(file, &place)),
        None => in_application(target, &place.path, |application| {
            locate(checkouts, application, &place.path)
        }),
    }
}

/// Renders the manifest of a live object. Returns `None` unless the checkout is at the commit that
/// Argo CD compared, without changes to its files.
pub(crate) fn deployed_manifest(
    checkouts: &Checkouts,
    target: &Target<'_>,
) -> Result<Option<Value>, SourceError> {
    let Origin {
        draft,
        source,
        app_source,
        ..
    } = Origin::find(checkouts, target)?;
    let synced = app_source.as_ref().map_or("", |source| &source.synced);
    let is_commit = synced.len() >= 7 && synced.chars().all(|c| c.is_ascii_hexdigit());
    let compare = ["diff", "--quiet", "--no-ext-diff", synced, "--"];
    if !is_commit || git::query(draft.checkout.root(), &compare)?.is_none() {
        return Ok(None);
    }
    let rendering = source.render(&draft, &RENDERERS)?;
    // a chart that cannot be rendered has the live object in its place
    let is_rendered = source.stand_in(&draft, target).is_none();
    let object = rendering.object(&Identity::of(target))?.clone();
    Ok(is_rendered.then_some(object))
}

/// Returns the changes to a checkout that give a live object the proposal's edits.
pub(crate) fn patch(
    checkouts: &Checkouts,
    target: &Target<'_>,
    proposal: &Proposal,
) -> Result<Patch, SourceError> {
    let patch = patch_with(checkouts, target, proposal, &RENDERERS);
    let Some(reason) = blockers::of_repository(checkouts, target) else {
        return patch;
    };
    // The files of another repository explain any failure.
    let mut patch = patch.map_err(|_| SourceError::WrongCheckout(reason.clone()))?;
    patch.blockers.insert(0, reason);
    Ok(patch)
}

pub(in crate::gitops) fn patch_with(
    checkouts: &Checkouts,
    target: &Target<'_>,
    proposal: &Proposal,
    renderers: &[Renderer],
) -> Result<Patch, SourceError> {
    let new_secret = proposal
        .new_manifest
        .as_ref()
        .filter(|new| kind(new) == "Secret");
    if let Some(secret) = new_secret {
        return Err(SourceError::Secret(reference(secret)));
    }
    if &*target.object.kind == "Secret" {
        return Err(SourceError::Secret(target.object.clone()));
    }
    let mut origin = Origin::find(checkouts, target)?;
    let outcome = edit(&mut origin, target, proposal, renderers)?;
    let application_edits = std::mem::take(&mut origin.draft.application_edits);
    let in_files = (!origin.draft.changes.is_empty()).then(|| of_files(&origin, &outcome.place));
    let mut patch = match (in_files, application_edits.first()) {
        (Some(patch), None) => patch?,
        (None, None) => {
            let place = origin.draft.describe(&outcome.place);
            return Err(SourceError::AlreadyFixed { place });
        }
        (in_files, Some(first)) => {
            let field = first.path.clone();
            let of_application = in_application(target, &field, |application| {
                let proposal = Proposal {
                    object: application.object.clone(),
                    edits: application_edits,
                    new_manifest: None,
                    ..proposal.clone()
                };
                patch_with(checkouts, application, &proposal, renderers)
            })?;
            match in_files {
                Some(patch) => combine(patch?, of_application)?,
                None => of_application,
            }
        }
    };
    patch.checks.insert(0, outcome.check);
    patch.blockers.extend(outcome.drift);
    patch.notes.extend(origin.notes);
    patch.rendered = Some(outcome.rendered);
    Ok(patch)
}

/// Traces the target's Application, which overrides `field`.
fn in_application<T>(
    target: &Target<'_>,
    field: &FieldPath,
    trace: impl FnOnce(&Target<'_>) -> Result<T, SourceError>,
) -> Result<T, SourceError> {
    let live = target.application.unwrap_or(&Value::Null);
    // The Argo CD API leaves out the kind.
    let object = ObjectRef::new("Application", namespace(live), name(live));
    let application = Target {
        object: &object,
        live,
        application: target.parents.first(),
        parents: target.parents.get(1..).unwrap_or_default(),
    };
    trace(&application).map_err(|source| SourceError::InApplication {
        field: field.to_string(),
        source: Box::new(source),
    })
}

/// The result of writing a proposal to a draft.
struct CheckedEdit {
    /// The place of the first edit.
    place: Place,
    check: PatchCheck,
    drift: Vec<String>,
    rendered: Value,
}

/// Writes the proposal to the draft, and checks the result.
fn edit(
    origin: &mut Origin,
    target: &Target<'_>,
    proposal: &Proposal,
    renderers: &[Renderer],
) -> Result<CheckedEdit, SourceError> {
    let Origin {
        draft,
        source,
        notes,
        ..
    } = origin;
    let id = Identity::of(target);
    let before = verify::with_live_name(source.render(draft, renderers)?, &id);
    let object = before.object(&id)?;
    let mut edits = proposal.edits.clone();
    let mut places = Vec::new();
    let mut new_object = None;
    let is_rendered = |new: &Value| {
        let mut objects = before.objects.iter();
        objects.any(|old| {
            (kind(old), name(old)) == (kind(new), name(new))
                && ["", namespace(new)].contains(&namespace(old))
        })
    };
    if let Some(manifest) = proposal
        .new_manifest
        .as_ref()
        .filter(|new| !is_rendered(new))
    {
        places.push(source.add(draft, &id, manifest)?);
        let with_new = source.render(draft, renderers)?;
        new_object = verify::added(&before, &with_new).first().copied().cloned();
        if let Some(new) = &new_object {
            notes.extend(follow_new_object(manifest, new, &mut edits));
        }
    }
    let (edits, expected) = normalize::needed(&edits, target.live, object)?;
    if edits.is_empty() && places.is_empty() {
        let path = proposal.edits.first().map(|edit| &edit.path);
        let path = normalize::by_merge_key(path.unwrap_or(&FieldPath::default()), target.live);
        let place = draft.describe(&source.place(draft, &id, &path)?);
        return Err(SourceError::AlreadyFixed { place });
    }
    let new_count = places.len();
    places.extend(write_all(&**source, draft, &id, &edits)?);
    let place = places.swap_remove(if edits.is_empty() { 0 } else { new_count });
    let after = verify::with_live_name(source.render(draft, renderers)?, &id);
    let expected = without_hashes(expected, &after);
    let intent = Intent {
        id: &id,
        edits: &edits,
        expected: &expected,
        new_objects: new_count,
    };
    let derived = verify::compare(&before, &after, &intent);
    let derived = derived.map_err(|problem| SourceError::CheckFailed {
        place: draft.describe(&place),
        check: before.tool.clone(),
        problem,
    })?;
    let mut rendered = match new_object {
        Some(new) if edits.is_empty() => new,
        _ => after.object(&id)?.clone(),
    };
    set_namespace(&mut rendered, target, proposal)?;
    notes.extend(derived::notes(&derived));
    notes.extend(restart_note(target, &edits, &after, &derived));
    // A commit cannot remove a field that only the cluster has.
    let undeclared = proposal.edits.iter().filter(|edit| {
        let path = normalize::by_merge_key(&edit.path, target.live);
        edit.op == EditOp::Remove && path.get(object).is_none()
    });
    let drift = edits
        .iter()
        .chain(undeclared)
        .filter_map(|edit| blockers::of_drift(edit, target.live, object));
    Ok(CheckedEdit {
        place,
        drift: drift.collect(),
        rendered,
        check: check(after, &id, !edits.is_empty(), !derived.is_empty()),
    })
}

/// Says how the new data of a ConfigMap reaches the pods that no checksum restarts.
fn restart_note(
    target: &Target<'_>,
    edits: &[FieldEdit],
    after: &Rendering,
    derived: &[Derived],
) -> Option<String> {
    let data = FieldPath::of(&["data"]);
    let own = &*target.object.key.name;
    let changes_data = edits.iter().any(|edit| edit.path.0.starts_with(&data.0));
    if &*target.object.kind != "ConfigMap" || !changes_data {
        return None;
    }
    if without_hash(own).is_some() {
        let note =
            "The generated ConfigMap gets a new name, so the workloads that use it roll out.";
        return Some(note.into());
    }
    let restarts = |object: &Value| {
        derived
            .iter()
            .any(|other| other.restarts(&reference(object)))
    };
    if !after.objects.iter().any(restarts) {
        let note = "A changed ConfigMap restarts no pod: after the sync, restart those that read it only when they start.";
        return Some(note.into());
    }
    let others = after.objects.iter().filter(|object| {
        !matches!(kind(object), "Job" | "CronJob")
            && !restarts(object)
            && uses_config_map(object, own)
    });
    let others: Vec<String> = others.map(|object| reference(object).to_string()).collect();
    (!others.is_empty()).then(|| {
        format!(
            "The pods of {} use the ConfigMap too, and do not restart: after the sync, restart them if they read it only when they start.",
            others.join(" and ")
        )
    })
}

fn uses_config_map(object: &Value, wanted: &str) -> bool {
    let is_used = Cell::new(false);
    kustomize::rename_references("", &mut object.clone(), &|kind_of, reference| {
        is_used.set(is_used.get() || (kind_of, reference) == ("ConfigMap", wanted));
        None
    });
    is_used.get()
}

/// Reading the files gives generated ConfigMaps and Secrets no hash, so references have none.
fn without_hashes(mut expected: Value, rendering: &Rendering) -> Value {
    if rendering.skipped.is_some() {
        kustomize::rename_references("", &mut expected, &|kind_of, reference| {
            let plain = without_hash(reference)?;
            let mut objects = rendering.objects.iter();
            let exists = objects.any(|object| (kind(object), name(object)) == (kind_of, plain));
            exists.then(|| plain.into())
        });
    }
    expected
}

/// Makes edits refer to a new object by its rendered name, and notes how it differs from the proposal.
fn follow_new_object(proposed: &Value, new: &Value, edits: &mut [FieldEdit]) -> Vec<String> {
    let mut notes = Vec::new();
    if name(new) != name(proposed) {
        notes.push(format!(
            "The new {} is named {} when rendered.",
            kind(new),
            name(new)
        ));
    }
    if !covers("", &proposed["spec"], &new["spec"]) {
        notes.push(format!(
            "The kustomization changes the spec of the new {}, for example by adding labels to its selectors.",
            kind(new)
        ));
    }
    for FieldEdit { path, op } in edits {
        if let EditOp::Set(value) | EditOp::Append(value) = op {
            kustomize::rename_references(
                &kustomize::context(path),
                value,
                &|kind_of, reference| {
                    ((kind_of, reference) == (kind(proposed), name(proposed)))
                        .then(|| name(new).into())
                },
            );
        }
    }
    notes
}

/// Fills in the namespace, as Argo CD does from the destination.
fn set_namespace(
    rendered: &mut Value,
    target: &Target<'_>,
    proposal: &Proposal,
) -> Result<(), SourceError> {
    let new = proposal
        .new_manifest
        .as_ref()
        .filter(|new| kind(new) == kind(rendered));
    let wanted = new.map_or(&*target.object.key.namespace, namespace);
    if namespace(rendered).is_empty() && !wanted.is_empty() {
        let path = FieldPath::of(&["metadata", "namespace"]);
        let op = EditOp::Set(wanted.into());
        FieldEdit { path, op }.apply(rendered)?;
    }
    Ok(())
}

fn check(after: Rendering, id: &Identity, has_edits: bool, has_derived: bool) -> PatchCheck {
    PatchCheck {
        name: after.tool,
        ran: after.skipped.is_none(),
        detail: after.skipped.unwrap_or_else(|| {
            if has_derived {
                format!(
                    "only the intended fields of {} differ, and what follows from them",
                    id.object
                )
            } else if has_edits {
                format!("only the intended fields of {} differ", id.object)
            } else {
                "only the new object differs".into()
            }
        }),
    }
}

/// Returns the patch for the changed files of a draft.
pub(super) fn of_files(origin: &Origin, first: &Place) -> Result<Patch, SourceError> {
    let Draft {
        checkout, changes, ..
    } = &origin.draft;
    let mut files = changes.clone();
    files.compact_sort_by_key(|change| first.file.as_ref() != Some(&change.file));
    let mut notes = origin.source.notes(&origin.draft)?;
    for change in &files {
        notes.extend(diff::inspect(change)?);
    }
    let mut blockers = blockers::of_files(checkout, &files)?;
    if let Some(source) = &origin.app_source {
        blockers.extend(blockers::of_revision(checkout, source)?);
    }
    Ok(Patch {
        location: origin.location(&files[0].file, diff::first_changed_line(&files[0]))?,
        files,
        checks: Vec::new(),
        notes,
        blockers,
        failures: Vec::new(),
        rendered: None,
    })
}

/// Adds the changes to the Application's manifest to those to its source.
fn combine(mut patch: Patch, other: Patch) -> Result<Patch, SourceError> {
    let is_changed = |file: &str| patch.files.iter().any(|change| change.file == file);
    if patch.location.checkout != other.location.checkout
        || other.files.iter().any(|change| is_changed(&change.file))
    {
        let place = |at: &Location| format!("{}:{} of {}", at.file, at.line, at.repository);
        return Err(SourceError::NotEditable {
            field: "the Application".into(),
            place: place(&other.location),
            reason: format!(
                "the fix also needs a separate commit for {}",
                place(&patch.location)
            ),
        });
    }
    patch.files.extend(other.files);
    patch.checks.extend(other.checks);
    patch.notes.extend(other.notes);
    patch.blockers.extend(other.blockers);
    Ok(patch)
}
