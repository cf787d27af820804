//! Proposes the way back: objects return to an earlier commit, and later changes to others stay.

use serde_json::Value;

use super::{
    NoFix,
    harm::MIGRATED,
    no_fix::undecided,
    repair::{repairs, settings},
    target::set,
};
use crate::{
    domain::{
        BeforeAfter, Key, Kind, ObjectRef, Quantity, Text,
        declared::manifest::{Rendered, is_rendered_as, without_hash},
        distinct,
        edit::{EditOp, FieldPath, PatchMethod, Proposal, Revert, RevertScope},
        join_truncated,
        json::printed,
        label, short_revision,
    },
    insight::{
        commits::{BlamedCommit, GitTrace, Strength, SyncDefect, differences, references},
        revisions::{Undo, diff, stored_template},
        volumes::{
            keeping::is_kept,
            released::{former_pvc, is_displaced, released_volumes},
        },
    },
    inventory::Inventory,
};

const TEMPLATE: [&str; 2] = ["spec", "template"];
const ACCOUNT_STAYS: &str =
    "the API server restores a removed serviceAccountName from the deprecated field serviceAccount";
/// Kinds that hold no data and run nothing, so that a new one can be removed again.
const REMOVABLE: [&str; 7] = [
    "Application",
    "HorizontalPodAutoscaler",
    "Ingress",
    "LimitRange",
    "NetworkPolicy",
    "ResourceQuota",
    "Route",
];

/// Returns the way back from what Git shows, with wider and narrower ones as its fallbacks.
pub(super) fn way_back(inventory: &Inventory, trace: &GitTrace) -> Option<Result<Proposal, NoFix>> {
    let to_last_sync = trace.last_sync.as_ref().map(for_last_sync);
    let Some(commit) = &trace.commit else {
        return to_last_sync.map(Ok);
    };
    if let Some(proposal) = for_added_account(inventory, commit) {
        return Some(Ok(proposal));
    }
    let mut all = if commit.link.fields.is_empty() {
        for_build(commit).into_iter().map(Ok).collect()
    } else {
        for_objects(inventory, commit, &trace.defects)
    }
    .into_iter();
    let first = all.next()?;
    let mut possible = first
        .clone()
        .into_iter()
        .chain(all.flatten())
        .chain(to_last_sync);
    let Some(mut proposal) = possible.next() else {
        return Some(
            first.or_else(|reason| undecided(format!("{}, but {reason}", commit.sentence()))),
        );
    };
    proposal.fallbacks = possible.collect();
    Some(Ok(proposal))
}

/// Takes back a new `serviceAccountName`, which cannot just be removed.
fn for_added_account(inventory: &Inventory, commit: &BlamedCommit) -> Option<Proposal> {
    let [(object, path)] = &commit.link.fields[..] else {
        return None;
    };
    let was_absent = path.get(commit.versions.before.get(object)?).is_none();
    if !was_absent
        || path.key_names().pop() != Some("serviceAccountName")
        || !commit.also_broken.is_empty()
    {
        return None;
    }
    let resources = &inventory.apps.get(&commit.app.key)?.resources;
    let mut live = resources.iter().map(|resource| resource.reference());
    let live = live.find(|live| is_rendered_as(live, object))?;
    let summary = format!("Run {} as ServiceAccount default again", live.key.name);
    let reason = format!("{}, and {ACCOUNT_STAYS}.", commit.sentence());
    Some(Proposal {
        edits: vec![set(path.clone(), "default")],
        ..Proposal::new(live, summary, reason)
    })
}

fn with_method(revert: Revert, proposal: Proposal) -> Proposal {
    Proposal {
        method: PatchMethod::Revert(revert.into()),
        ..proposal
    }
}

fn for_files(app: &ObjectRef, commits: BeforeAfter<String>, reason: &str) -> Proposal {
    let summary = format!(
        "Return the files of {} to {}",
        app.key.name,
        short_revision(&commits.before)
    );
    let reason = format!("{reason} All later changes to these files are taken back.");
    let revert = Revert::new(app.clone(), commits, RevertScope::Files);
    with_method(revert, Proposal::new(app.clone(), summary, reason))
}

fn for_last_sync((app, commits): &(ObjectRef, BeforeAfter<String>)) -> Proposal {
    let reason = format!(
        "Argo CD synced {}, and cannot build {}.",
        short_revision(&commits.before),
        short_revision(&commits.after)
    );
    for_files(app, commits.clone(), &reason)
}

/// The commit before a broken build is built, but its sync may have failed.
fn for_build(commit: &BlamedCommit) -> Vec<Proposal> {
    let synced = commit.last_good.iter().map(|good| &good.id);
    let to = |earlier: &String, scope: RevertScope| {
        let id = short_revision(&commit.id);
        let (summary, what) = match scope {
            RevertScope::Build => (
                format!("Take back what breaks the build in {id}"),
                "The fewest files that make it build return",
            ),
            _ => (
                format!("Take back {id}, which breaks the build"),
                "What it changed returns",
            ),
        };
        let reason = format!(
            "{}. {what} to {}, and later changes to other objects stay.",
            commit.sentence(),
            short_revision(earlier)
        );
        let revert = Revert::new(
            commit.app.clone(),
            BeforeAfter::new(earlier.clone(), commit.range.after.clone()),
            scope,
        );
        with_method(revert, Proposal::new(commit.app.clone(), summary, reason))
    };
    let whole = for_files(
        &commit.app,
        commit.range.clone(),
        &format!("{}.", commit.sentence()),
    );
    [&commit.range.before]
        .into_iter()
        .chain(synced)
        .flat_map(|earlier| {
            [RevertScope::Build, RevertScope::Commit].map(|scope| to(earlier, scope))
        })
        .chain([whole])
        .collect()
}

/// Returns the ways back for some objects, the best first. An error says why one cannot work.
fn for_objects(
    inventory: &Inventory,
    commit: &BlamedCommit,
    defects: &[SyncDefect],
) -> Vec<Result<Proposal, String>> {
    let parent = (&commit.range.before, &commit.versions.before);
    let last_good = commit
        .last_good
        .as_ref()
        .map(|good| (&good.id, &good.objects));
    let whole = |objects: &mut dyn Iterator<Item = &ObjectRef>| {
        Vec::from_iter(distinct(objects).map(|object| (object.clone(), FieldPath::default())))
    };
    let linked = || {
        commit
            .link
            .fields
            .iter()
            .map(|(object, _)| object)
            .chain(&commit.also_broken)
    };
    let is_defective = |object: &&ObjectRef| {
        let mut places = defects.iter().flat_map(|defect| &defect.field);
        places.any(|(live, _)| is_rendered_as(live, object))
    };
    let broken = whole(&mut linked());
    let failing = whole(&mut linked().chain(commit.head.keys().filter(is_defective)));
    let BeforeAfter { before, after } = &commit.versions;
    // A chart may fill a Secret with other values in each build.
    let is_changed = |object: &&ObjectRef| {
        before.get(*object) != after.get(*object)
            && (object.kind != "Secret" || !after.contains_key(*object))
    };
    let changed = whole(&mut linked().chain(before.keys().chain(after.keys()).filter(is_changed)));
    let only_fields = [
        narrowest_fields(commit),
        whole(&mut commit.also_broken.iter()),
    ]
    .concat();
    let mut ways = vec![
        (parent, broken.clone()),
        (parent, only_fields.clone()),
        (parent, changed),
    ];
    match last_good {
        // The commit before it has failed too.
        Some(good) if defects.is_empty() => ways = vec![(good, broken), (good, only_fields)],
        Some(good) => ways.insert(usize::from(failing == broken), (good, failing)),
        None => {}
    }
    let mut proposals = Vec::new();
    for (at, way @ ((id, earlier), fields)) in ways.iter().enumerate() {
        if !ways[..at].contains(way) {
            let revert = Revert {
                blamed: commit.link.fields.clone(),
                ..Revert::new(
                    commit.app.clone(),
                    BeforeAfter::new((*id).clone(), commit.range.after.clone()),
                    RevertScope::Fields(fields.clone()),
                )
            };
            // The user meant something by a field that never had an effect.
            let only_added = repairs(defects).filter(|(object, _)| {
                !regains_field(object, fields, BeforeAfter::new(earlier, &commit.head))
            });
            let unknown = only_added.flat_map(|(object, repair)| settings(object, &repair.unknown));
            let proposal = describe(commit, (id, earlier), fields).dropping(unknown.collect());
            proposals.push(with_revert(
                inventory,
                proposal,
                revert,
                BeforeAfter::new(earlier, &commit.head),
            ));
        }
    }
    proposals
}

/// Returns the blamed fields. Of a list that has kept its shape, only the changed values count, so that later items stay.
fn narrowest_fields(commit: &BlamedCommit) -> Vec<(ObjectRef, FieldPath)> {
    let narrow = |(object, path): &(ObjectRef, FieldPath)| {
        let BeforeAfter {
            before: old,
            after: new,
        } = commit.versions.as_ref().map(|objects| {
            let value = objects.get(object).and_then(|manifest| path.get(manifest));
            value.map(FieldPath::leaves).unwrap_or_default()
        });
        if !old
            .iter()
            .map(|(leaf, _)| leaf)
            .eq(new.iter().map(|(leaf, _)| leaf))
        {
            return vec![(object.clone(), path.clone())];
        }
        let changed = old.iter().zip(&new).filter(|(old, new)| old != new);
        let below = |leaf: &FieldPath| FieldPath([&path.0[..], &leaf.0].concat());
        changed
            .map(|((leaf, _), _)| (object.clone(), below(leaf)))
            .collect()
    };
    commit.link.fields.iter().flat_map(narrow).collect()
}

/// Whether an object gets a field back with these, as when that field was given a wrong name.
fn regains_field(
    live: &ObjectRef,
    fields: &[(ObjectRef, FieldPath)],
    versions: BeforeAfter<&Rendered>,
) -> bool {
    let mut own = fields
        .iter()
        .filter(|(object, _)| is_rendered_as(live, object));
    own.any(|(object, path)| {
        let BeforeAfter {
            before: earlier,
            after: current,
        } = versions.map(|objects| {
            objects
                .get(object)
                .and_then(|manifest| path.get(manifest))
                .unwrap_or_default()
        });
        let edits = diff::edits(FieldPath::default(), earlier, current);
        edits.iter().any(|edit| edit.op == EditOp::Remove)
    })
}

fn describe(
    commit: &BlamedCommit,
    (id, earlier): (&str, &Rendered),
    fields: &[(ObjectRef, FieldPath)],
) -> Proposal {
    let objects: Vec<&ObjectRef> = distinct(fields.iter().map(|(object, _)| object)).collect();
    let names = join_truncated(&Vec::from_iter(objects.iter().copied().map(label)), 3);
    let lacks_all = |version: &Rendered| objects.iter().all(|object| !version.contains_key(object));
    let summary = if lacks_all(&commit.head) {
        format!("Restore {names}")
    } else if lacks_all(earlier) {
        format!("Remove {names} again")
    } else {
        format!(
            "Take back the change of {} to {names}",
            short_revision(&commit.id)
        )
    };
    let what = if fields.iter().all(|(_, path)| path.0.is_empty()) {
        names
    } else {
        "the changed fields".into()
    };
    let reason = format!(
        "{}. This returns {what} to {}. Changes to other objects stay.",
        commit.sentence(),
        short_revision(id)
    );
    let mut proposal = Proposal::new(
        objects.first().copied().unwrap_or(&commit.app).clone(),
        summary,
        reason,
    );
    for (object, _) in fields.iter().filter(|(_, path)| path.0.is_empty()) {
        if commit.versions.after.get(object) != commit.head.get(object) {
            proposal.notes.push(format!(
                "Later commits changed {} too, and that is taken back as well.",
                label(object)
            ));
        }
    }
    if commit.link.strength == Strength::Changed {
        proposal.notes.push("No error names this change. It is the last one to what fails before the first symptom.".into());
    }
    proposal
}

/// Returns a workload with the pod template of a revision, and the fields in which that differs.
pub(crate) fn earlier_workload(
    undo: &Undo,
    workload: &Value,
    revision: &Value,
) -> Result<(Value, Vec<FieldPath>), NoFix> {
    let template = declared(
        stored_template(revision).ok_or_else(|| NoFix::Unreadable(undo.revision.clone()))?,
    );
    let edits = diff::edits(
        FieldPath::of(&TEMPLATE),
        &declared(workload["spec"]["template"].clone()),
        &template,
    );
    if edits.is_empty() {
        return undecided(format!(
            "the pod template of revision {} differs at most by a restart or a checksum: if a ConfigMap or Secret is the cause, revert the commit that changed it",
            undo.number
        ));
    }
    let mut earlier = workload.clone();
    earlier["spec"]["template"] = template;
    Ok((earlier, edits.into_iter().map(|edit| edit.path).collect()))
}

/// Takes back what some commits did to a pod template, and to the generated ConfigMaps that it names.
pub(crate) fn for_undo(
    inventory: &Inventory,
    undo: &Undo,
    earlier: &Value,
    (app, commits): (ObjectRef, BeforeAfter<String>),
    versions: &BeforeAfter<Rendered>,
) -> Result<Proposal, NoFix> {
    let generated: Vec<ObjectRef> = references(earlier)
        .into_iter()
        .filter(|used| without_hash(&used.key.name).is_some())
        .collect();
    let fields = versions.before.keys().flat_map(|object| {
        differences(object, versions.as_ref())
            .into_iter()
            .map(|path| (object.clone(), path))
    });
    let fields = fields
        .filter(|(object, path)| {
            *object == undo.workload && path.key_names().starts_with(&TEMPLATE)
                || generated
                    .iter()
                    .any(|config| is_rendered_as(config, object))
        })
        .collect();
    let summary = format!(
        "Return {} to the pod template of revision {}",
        undo.workload.key.name, undo.number
    );
    let mut proposal = Proposal::new(
        undo.workload.clone(),
        summary,
        format!(
            "Revision {} came from commit {}. All other changes since then stay.",
            undo.number,
            short_revision(&commits.before)
        ),
    );
    proposal.notes.push("The data on volumes stays as it is, and so do ConfigMaps and Secrets that are not generated.".into());
    let revert = Revert::new(app, commits, RevertScope::Fields(fields));
    with_revert(inventory, proposal.chosen(), revert, versions.as_ref()).or_else(undecided)
}

/// Adds a revert and its warnings. The error says why it cannot work.
fn with_revert(
    inventory: &Inventory,
    mut proposal: Proposal,
    mut revert: Revert,
    versions: BeforeAfter<&Rendered>,
) -> Result<Proposal, String> {
    let mut changes = Vec::new();
    if let RevertScope::Fields(fields) = &revert.scope {
        for (object, field) in fields {
            let mut paths = differences(object, versions);
            paths.retain(|path| path.0.starts_with(&field.0) || field.0.starts_with(&path.0));
            changes.extend(paths.into_iter().map(|path| (object.clone(), path)));
        }
    }
    for (object, path) in &changes {
        let BeforeAfter {
            before: old,
            after: new,
        } = versions.map(|objects| path.get(objects.get(object)?));
        let name = label(object);
        let is_pvc = object.kind == Kind::Claim.as_str();
        let note = match (&path.key_names()[..], old, new) {
            ([], None, Some(added)) => {
                let is_safe = REMOVABLE.contains(&&*object.kind) && added["metadata"]["finalizers"].is_null();
                let was_not_created = inventory.api_kind(&object.kind).is_some_and(|kind| kind.namespaced) && inventory.exists(object).is_absent()
                    || inventory.lacks_kind(added["kind"].as_str().unwrap_or_default(), crate::domain::declared::manifest::group(added));
                if !is_safe && !was_not_created { return Err(format!("removing {name} again could delete data or stop a service: correct its manifest")); }
                format!("{name} is new, so it has no earlier version. To keep it, correct its manifest instead.")
            }
            ([], ..) if is_pvc => match kept_volume(inventory, &object.key)? {
                Some(pv) => {
                    revert.volumes.push((object.clone(), pv.clone()));
                    format!("{name} names PV {pv}, which has its data, and so cannot get an empty volume. After the push, `redbutton volumes rebind {}` binds them.", object.key)
                }
                None => format!("No kept volume of {name} was found, so it comes back empty. Its data needs a backup."),
            },
            ([.., "requests", "storage"], Some(old), _) if is_pvc && inventory.claims.get(&object.key).is_some_and(|pvc| printed(old).parse().is_ok_and(|size: Quantity| size < pvc.requested)) => {
                return Err(format!("{name} has grown, and cannot be shrunk"));
            }
            ([.., "serviceAccountName"], None, Some(_)) => return Err(format!("{ACCOUNT_STAYS}: set it to default")),
            ([.., "image" | "imageName" | "tag" | "targetRevision"], ..) => MIGRATED.into(),
            _ if object.kind == "ConfigMap" && inventory.object(object).is_some() => "A running pod may read a ConfigMap only when it starts. A crashing one reads it at its next restart.".into(),
            _ => continue,
        };
        if !proposal.notes.contains(&note) {
            proposal.notes.push(note);
        }
    }
    Ok(with_method(revert, proposal))
}

/// Returns the PV that has the data of a removed PVC.
fn kept_volume(inventory: &Inventory, pvc: &Key) -> Result<Option<Text>, String> {
    if let Some(reason) = inventory.why_not_read(Kind::Volume, "") {
        return Err(format!(
            "the PVs were not read ({reason}), so PVC {pvc} might come back empty"
        ));
    }
    let bound = inventory
        .claims
        .get(pvc)
        .and_then(|pvc| inventory.volumes.find("", &pvc.volume));
    if bound.is_some_and(|pv| !is_kept(pv)) {
        return Err(format!(
            "restoring the manifest does not cancel the deletion: first run `redbutton volumes keep {pvc}`"
        ));
    }
    let released = || {
        released_volumes(inventory)
            .into_iter()
            .find(|pv| former_pvc(pv) == Some(pvc) && is_kept(pv) && !is_displaced(pv))
    };
    Ok(bound.or_else(released).map(|pv| pv.meta.name().clone()))
}

/// Removes the annotations that `rollout restart` and Helm charts generate.
fn declared(mut template: Value) -> Value {
    let meta = template.get_mut("metadata").and_then(Value::as_object_mut);
    if let Some(meta) = meta
        && let Some(Value::Object(annotations)) = meta.get_mut("annotations")
    {
        annotations
            .retain(|key, _| !key.ends_with("/restartedAt") && !key.starts_with("checksum/"));
        if annotations.is_empty() {
            meta.shift_remove("annotations");
        }
    }
    template
}
