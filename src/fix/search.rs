//! Walks an Application's commits from the newest, until one is tied to a failure.

use super::changed_line::Clues;
use crate::{
    domain::{
        BeforeAfter, ObjectRef, Time,
        declared::manifest::{Rendered, is_rendered_as},
        edit::FieldPath,
        short_revision,
    },
    gitops::{
        SourceError,
        comparison::{AppHistory, LoggedCommit, Version},
    },
    insight::commits::{
        BlamedCommit, EarlierCommit, Failure, Link, Strength, SyncDefect, differences,
    },
    inventory::Inventory,
};

/// The number of commits from long before a failure that are read, unless an object is missed.
const MAX_OLD_COMMITS: usize = 3;
/// Seconds by which an Application may sync a commit before its parent does.
const PARENT_DELAY: i64 = 60;

pub(super) enum Wanted {
    /// What the sync fails on. The first decides the commit.
    Defects(Vec<SyncDefect>),
    /// The source of a child Application that does not build, and its last sync.
    Source(ObjectRef, Option<Time>),
    Failure(Box<Failure>, Box<Inventory>),
}

impl Wanted {
    /// The commit that broke a build, where the newest one builds again.
    pub(super) const BUILD: Self = Self::Defects(Vec::new());
}

/// Returns the commit to blame, if there is one. `base` is what Git had at the first symptom. The inner error
/// says why none of several is to blame.
pub(super) fn search(
    history: &mut AppHistory,
    app: &ObjectRef,
    commits: &[LoggedCommit],
    base: &str,
    wanted: &Wanted,
) -> Result<Result<Option<BlamedCommit>, String>, SourceError> {
    if commits.is_empty() {
        return Ok(Ok(None));
    }
    let head = history.objects_at(base)?.unwrap_or_default();
    let mut linked = Vec::new();
    let mut old = 0;
    for commit in commits {
        let deployed = history.deployed_at(commit);
        let (is_old, may_miss) = match wanted {
            Wanted::Failure(failure, _) => (
                failure.began_long_after(deployed),
                failure.may_miss_something(&head),
            ),
            Wanted::Defects(_) | Wanted::Source(..) => (false, false),
        };
        old += usize::from(is_old && !may_miss);
        if old > MAX_OLD_COMMITS {
            break;
        }
        let Some(link) = link_of(history, commit, wanted, &head, deployed)? else {
            continue;
        };
        // Everything that fails was added once. That must not outrank a later change to it.
        let only_adds = link.strength == Strength::Named
            && link.fields.iter().all(|(_, path)| path.0.is_empty());
        if only_adds && !linked.is_empty() {
            break;
        }
        let is_settled =
            link.strength == Strength::Proven || link.strength == Strength::Named && !may_miss;
        linked.push((commit, link, deployed));
        if is_settled {
            break;
        }
    }
    let Some((commit, link, deployed)) =
        linked.iter().rev().max_by_key(|(_, link, _)| link.strength)
    else {
        return Ok(Ok(None));
    };
    let rivals: Vec<String> = linked
        .iter()
        .filter(|(.., at)| at == deployed)
        .map(|(commit, ..)| short_revision(&commit.id))
        .collect();
    if link.strength == Strength::Changed && rivals.len() > 1 {
        return Ok(Err(format!(
            "the commits {} changed it in the same sync, and no error tells them apart",
            rivals.join(", ")
        )));
    }
    let mut named = (*commit).clone();
    for merged in history.merged_by(commit)? {
        if link_of(history, &merged, wanted, &head, *deployed)?
            .is_some_and(|own| own.strength == link.strength)
        {
            named = merged;
            break;
        }
    }
    let range = BeforeAfter::new(commit.parent.clone(), commit.id.clone());
    let versions = history.objects_in(&range)?;
    let mut blamed = BlamedCommit {
        app: app.clone(),
        id: named.id,
        subject: named.subject,
        at: named.at,
        deployed: *deployed,
        place: place_of(history, wanted, link, &range, &versions)?,
        last_good: last_good(history, wanted, link, commit)?,
        also_broken: Vec::new(),
        range,
        link: link.clone(),
        versions,
        head: history
            .objects_at(&history.head.clone())?
            .unwrap_or_default(),
    };
    blamed.forget_unchanged();
    Ok(Ok(Some(blamed)))
}

/// Returns the file that a commit changed, and the line.
fn place_of(
    history: &AppHistory,
    wanted: &Wanted,
    link: &Link,
    range: &BeforeAfter<String>,
    versions: &BeforeAfter<Rendered>,
) -> Result<Option<(String, usize)>, SourceError> {
    let field = link.fields.first();
    let rendered = match (wanted, field) {
        (Wanted::Defects(defects), _) => defects.first().and_then(|defect| defect.place.clone()),
        (_, Some((object, path))) => {
            let BeforeAfter { before, after } = range.clone().map(Version::Commit);
            history.compare(before, after)?.locate(0, object, path)
        }
        (_, None) => None,
    };
    let clues = field.map(|(object, path)| Clues::of(versions, object, path));
    let changes = history.changes(range)?;
    Ok(clues.unwrap_or_default().place(&changes, rendered))
}

/// Returns the last commit that is known to have worked, if that is older than the one before the blamed commit.
fn last_good(
    history: &mut AppHistory,
    wanted: &Wanted,
    link: &Link,
    blamed: &LoggedCommit,
) -> Result<Option<EarlierCommit>, SourceError> {
    let id = match wanted {
        Wanted::Defects(_) if history.is_unsynced(blamed) => history.last_synced(),
        Wanted::Defects(_) | Wanted::Source(..) => None,
        Wanted::Failure(failure, _) => match failure.serving(link) {
            Some((manifest, fields)) => history.last_with(manifest, &fields)?,
            None => None,
        },
    };
    let Some(id) = id.filter(|id| *id != blamed.parent) else {
        return Ok(None);
    };
    let objects = history.objects_at(&id).ok().flatten();
    Ok(objects.map(|objects| EarlierCommit { id, objects }))
}

fn link_of(
    history: &mut AppHistory,
    commit: &LoggedCommit,
    wanted: &Wanted,
    head: &Rendered,
    deployed: Time,
) -> Result<Option<Link>, SourceError> {
    let proven = |fields| Link {
        strength: Strength::Proven,
        fields,
    };
    let (Some(before), after) = (
        history.objects_at(&commit.parent)?,
        history.objects_at(&commit.id)?,
    ) else {
        return Ok(None);
    };
    Ok(match (wanted, after) {
        (Wanted::Defects(defects), after)
            if defects.iter().all(|defect| defect.field.is_none()) =>
        {
            let options = BeforeAfter::new(
                history.build_at(&commit.parent)?,
                history.build_at(&commit.id)?,
            )
            .map(|built| built.as_ref().as_ref().map_or(0, |build| build.needs.len()));
            (after.is_none() || options.after > options.before).then(|| proven(Vec::new()))
        }
        (_, None) => None,
        (Wanted::Defects(defects), Some(after)) => {
            let fields: Vec<_> = defects
                .iter()
                .map(|defect| changed_by(defect, BeforeAfter::new(&before, &after)))
                .collect();
            let has_first = fields.first().is_some_and(|first| !first.is_empty());
            has_first.then(|| proven(fields.concat()))
        }
        (Wanted::Source(child, synced), Some(after)) => {
            let mut paths = differences(child, BeforeAfter::new(&before, &after));
            paths.retain(|path| matches!(path.key_names()[..], ["spec", "source" | "sources", ..]));
            let has_worked =
                synced.is_some_and(|at| at.duration_since(deployed).as_secs() > PARENT_DELAY);
            let fields = paths.iter().map(|path| (child.clone(), path.clone()));
            (!paths.is_empty() && !has_worked).then(|| Link {
                strength: Strength::Named,
                fields: fields.collect(),
            })
        }
        (Wanted::Failure(failure, inventory), Some(after)) => failure
            .removal(inventory, BeforeAfter::new(&before, &after), head)
            .or_else(|| failure.change(BeforeAfter::new(&before, &after), head, deployed)),
    })
}

/// Returns the fields in which two versions differ at the place of a defect.
fn changed_by(
    defect: &SyncDefect,
    versions: BeforeAfter<&Rendered>,
) -> Vec<(ObjectRef, FieldPath)> {
    let Some((live, field)) = &defect.field else {
        return Vec::new();
    };
    let objects = versions
        .after
        .iter()
        .filter(|(object, _)| is_rendered_as(live, object));
    let changed = objects.flat_map(|(object, manifest)| {
        let paths = differences(object, versions).into_iter();
        paths
            .filter(|path| path.overlaps(field, manifest))
            .map(|path| (object.clone(), path))
    });
    changed.collect()
}
