//! Walks an Application's commits from the newest, until one is tied to a failure.

use crate::{
    domain::{
        ObjectRef, Time,
        declared::manifest::{Rendered, is_rendered_as},
        short_revision,
    },
    gitops::{
        SourceError,
        comparison::{AppHistory, LoggedCommit, Version},
    },
    insight::commits::{BlamedCommit, Failure, Link, Strength, SyncDefect, differences},
    inventory::Inventory,
};

/// The number of commits from long before a failure that are read, unless an object is missed.
const MAX_OLD_COMMITS: usize = 3;

pub(super) enum Wanted {
    Defect(Box<SyncDefect>),
    Failure(Box<Failure>, Box<Inventory>),
}

/// Returns the commit to blame, if there is one. The inner error says why none of several is.
pub(super) fn search(
    history: &mut AppHistory,
    app: &ObjectRef,
    commits: &[LoggedCommit],
    wanted: &Wanted,
) -> Result<Result<Option<BlamedCommit>, String>, SourceError> {
    let head = history
        .objects_at(&history.head.clone())?
        .unwrap_or_default();
    let (mut linked, mut old) = (Vec::new(), 0);
    for commit in commits {
        let deployed = history.deployed_at(commit);
        let (is_old, may_miss) = match wanted {
            Wanted::Failure(failure, _) => (
                failure.began_long_after(deployed),
                failure.may_miss_something(&head),
            ),
            Wanted::Defect(_) => (false, false),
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
    let range = [commit.parent.clone(), commit.id.clone()];
    let mut versions = [
        history.objects_at(&range[0])?,
        history.objects_at(&range[1])?,
    ]
    .map(Option::unwrap_or_default);
    versions.iter_mut().for_each(|objects| {
        objects.retain(|object, _| link.fields.iter().any(|(own, _)| own == object))
    });
    let place = match (wanted, link.fields.first()) {
        (Wanted::Defect(defect), _) => defect.place.clone(),
        (_, Some((object, path))) => history
            .compare(
                Version::Commit(range[0].clone()),
                Version::Commit(range[1].clone()),
            )?
            .locate(0, object, path),
        (_, None) => None,
    };
    Ok(Ok(Some(BlamedCommit {
        app: app.clone(),
        id: named.id,
        subject: named.subject,
        at: named.at,
        range,
        link: link.clone(),
        versions,
        place,
    })))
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
        (Wanted::Defect(defect), after) if defect.field.is_none() => {
            let [old, new] = [
                history.build_at(&commit.parent)?,
                history.build_at(&commit.id)?,
            ]
            .map(|built| built.as_ref().as_ref().map_or(0, |build| build.needs.len()));
            (after.is_none() || new > old).then(|| proven(Vec::new()))
        }
        (_, None) => None,
        (Wanted::Defect(defect), Some(after)) => defect.field.as_ref().and_then(|(live, field)| {
            let (object, manifest) = after
                .iter()
                .find(|(object, _)| is_rendered_as(live, object))?;
            let changed = differences(object, [&before, &after])
                .into_iter()
                .filter(|path| path.overlaps(field, manifest));
            Some(proven(changed.map(|path| (object.clone(), path)).collect()))
                .filter(|link| !link.fields.is_empty())
        }),
        (Wanted::Failure(failure, inventory), Some(after)) => failure
            .removal(inventory, [&before, &after], head)
            .or_else(|| failure.change([&before, &after], head, deployed)),
    })
}
