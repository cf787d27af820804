//! What each Application does with a change, from the fates of its objects.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{account::Green, builds, report::serialize_is_green};
use crate::{
    check::rules::Syncs,
    domain::{
        Side, counted,
        declared::manifest::{hook, kind},
        fate::{Fate, LeftBecause, Recreation},
        join_truncated,
        json::name,
        label,
    },
    gitops::comparison::{Presence, RepoDiff},
};

/// What one Application does with the change.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct AppSummary {
    pub name: String,
    pub created: Vec<String>,
    pub changed: Vec<String>,
    pub rolled_out: Vec<String>,
    /// The objects that leave Git, and are deleted or left to prune.
    pub removed: Vec<String>,
    pub deleted: Vec<String>,
    /// Those of `deleted` that their generator has given a successor.
    #[serde(skip)]
    pub regenerated: Vec<String>,
    pub recreated: Vec<String>,
    pub left_to_prune: Vec<String>,
    /// The objects that leave Git, and that no sync deletes.
    pub left: Vec<String>,
    /// Whether the Application itself is deleted.
    pub is_deleted: bool,
    pub auto_sync: bool,
    pub prune: bool,
    /// Whether every fate in the push is known.
    pub complete: bool,
    #[serde(serialize_with = "serialize_is_green")]
    pub green: Option<Green>,
    /// Its position in the comparison.
    #[serde(skip)]
    pub index: usize,
}

pub(super) fn summaries(diff: &RepoDiff, syncs: &Syncs) -> Vec<AppSummary> {
    let mut all = BTreeMap::new();
    let namespaces = syncs
        .objects()
        .filter(|change| change.fate().is_deletion() && kind(change.before) == "Namespace");
    let deleted_namespaces: Vec<&str> = namespaces.map(|change| name(change.before)).collect();
    for change in syncs.objects() {
        let app = &diff.apps[change.index];
        let sync = change.sync;
        let object = change.object();
        let list: fn(&mut AppSummary) -> &mut Vec<String> = match change.fate() {
            Fate::Pruned | Fate::Cascaded => |summary| &mut summary.deleted,
            Fate::Recreated(Recreation::Replaced) => |summary| &mut summary.recreated,
            // A Job that is a hook runs again, which is what it is for.
            Fate::Recreated(Recreation::Hook)
                if kind(change.after) == "PersistentVolumeClaim"
                    || hook(change.before).is_empty() =>
            {
                |summary| &mut summary.recreated
            }
            Fate::Left(_)
                if !change.before.is_null()
                    && !sync.absent.contains(&object)
                    && deleted_namespaces.contains(&&*object.key.namespace) =>
            {
                |summary| &mut summary.deleted
            }
            Fate::Left(LeftBecause::NoPruning) | Fate::AwaitingConfirmation(_) => {
                |summary| &mut summary.left_to_prune
            }
            Fate::Left(
                LeftBecause::OwnOption | LeftBecause::ApplicationOption | LeftBecause::NoCascade,
            ) => |summary| &mut summary.left,
            Fate::Left(LeftBecause::Absent | LeftBecause::NotCompared | LeftBecause::Unchanged) => {
                continue;
            }
            Fate::Applied | Fate::Recreated(_) | Fate::Unknown => {
                let is_new = sync.absent.contains(&object)
                    || change.before.is_null()
                        && !sync.adopted.contains_key(&object)
                        && app.build(Side::Before).is_some();
                let is_workload = matches!(
                    kind(change.after),
                    "Deployment" | "StatefulSet" | "DaemonSet"
                );
                if change.after.is_null() || change.before == change.after && !is_new {
                    continue;
                } else if is_new {
                    |summary| &mut summary.created
                } else if is_workload
                    && !change.before.is_null()
                    && change.before["spec"]["template"] != change.after["spec"]["template"]
                {
                    |summary| &mut summary.rolled_out
                } else {
                    |summary| &mut summary.changed
                }
            }
        };
        let summary = all.entry(change.index).or_insert_with(|| AppSummary {
            name: app.name().into(),
            auto_sync: app.is_automatic(),
            prune: sync.prunes,
            is_deleted: app.is_deleted,
            complete: sync.is_exact,
            index: change.index,
            ..AppSummary::default()
        });
        list(summary).push(label(&object));
        if change.fate() == Fate::Pruned && change.is_regenerated() {
            summary.regenerated.push(label(&object));
        }
        if change.after.is_null() && !summary.left.contains(&label(&object)) {
            summary.removed.push(label(&object));
        }
    }
    // What an Application deploys may be unknown, so the line of the one that changes it must not call that harmless.
    let has_unknown = diff.apps.iter().zip(&syncs.all).any(|(app, sync)| {
        app.builds.is_some()
            && app.presence != Presence::Directory
            && !app.cannot_sync()
            && !builds::is_known(app, sync)
    });
    if has_unknown {
        all.values_mut()
            .for_each(|summary| summary.complete = false);
    }
    all.into_values().collect()
}

/// Lists objects of several Applications. A name that repeats gets its Application.
fn distinct_names(apps: &[AppSummary], list: fn(&AppSummary) -> &[String]) -> Vec<String> {
    let mut counts = BTreeMap::<&String, usize>::new();
    for object in apps.iter().flat_map(list) {
        *counts.entry(object).or_default() += 1;
    }
    let mut names = Vec::new();
    for app in apps {
        for object in list(app) {
            names.push(if apps.len() > 1 && counts[object] > 1 {
                format!("{object} of {}", app.name)
            } else {
                object.clone()
            });
        }
    }
    names
}

/// Describes some of the Applications of a push.
pub(super) fn describe(apps: &[AppSummary], whole_push: &[AppSummary]) -> String {
    let without_regenerated = |apps: &[AppSummary]| {
        let mut apps = apps.to_vec();
        for app in &mut apps {
            app.deleted.retain(|old| !app.regenerated.contains(old));
        }
        apps
    };
    let apps = &without_regenerated(apps);
    let whole_push = without_regenerated(whole_push);
    let all = |list: fn(&AppSummary) -> &[String]| {
        Vec::from_iter(apps.iter().flat_map(list).map(String::as_str))
    };
    let clause = |objects: Vec<&str>, noun: &str, [one, many]: [&str; 2]| match objects[..] {
        [] => None,
        [only] => Some(format!("{only} {one}")),
        _ => Some(format!("{} {many}", counted(objects.len(), noun))),
    };
    let deleted = distinct_names(apps, |app| &app.deleted);
    let going: Vec<String> = apps
        .iter()
        .filter(|app| app.is_deleted)
        .map(|app| app.name.clone())
        .collect();
    let recreated = distinct_names(apps, |app| &app.recreated);
    let is_harmless = apps.iter().all(|app| app.complete)
        && whole_push
            .iter()
            .all(|app| app.deleted.is_empty() && app.recreated.is_empty() && !app.is_deleted);
    let clauses = [
        clause(all(|app| &app.created), "object", ["is new", "are new"]),
        clause(all(|app| &app.changed), "object", ["changes", "change"]),
        clause(
            all(|app| &app.rolled_out),
            "workload",
            ["rolls out", "roll out"],
        ),
        clause(
            all(|app| &app.left_to_prune),
            "object",
            ["is left to prune", "are left to prune"],
        ),
        clause(all(|app| &app.left), "object", ["stays", "stay"]),
        clause(
            all(|app| &app.regenerated),
            "generated object",
            ["is replaced", "are replaced"],
        ),
        (!recreated.is_empty()).then(|| {
            format!(
                "Argo CD deletes and recreates {}",
                join_truncated(&recreated, 4)
            )
        }),
        (!deleted.is_empty()).then(|| format!("Argo CD deletes {}", join_truncated(&deleted, 4))),
        match &going[..] {
            [] => None,
            [only] => Some(format!("Application {only} goes")),
            several => Some(format!("Applications {} go", join_truncated(several, 4))),
        },
        (is_harmless && all(|app| &app.regenerated).is_empty()).then(|| "nothing is pruned".into()),
    ];
    let manual = if apps.iter().any(|app| app.auto_sync) {
        ""
    } else {
        ", at a manual sync"
    };
    format!(
        "{}{manual}: {}",
        join_truncated(&Vec::from_iter(apps.iter().map(|app| &*app.name)), 4),
        clauses.into_iter().flatten().collect::<Vec<_>>().join(", ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_with_the_same_name_are_told_apart() {
        let app = |name: &str, deleted: &[&str]| AppSummary {
            name: name.into(),
            deleted: deleted.iter().map(ToString::to_string).collect(),
            auto_sync: true,
            complete: true,
            ..AppSummary::default()
        };
        let apps = [
            app("a", &["PVC data", "Service web"]),
            app("b", &["PVC data"]),
        ];
        assert_eq!(
            describe(&apps, &apps),
            "a, b: Argo CD deletes PVC data of a, Service web, PVC data of b"
        );
    }
}
