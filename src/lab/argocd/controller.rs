//! The simulated Argo CD application controller. It compares applications with Git, runs requested
//! operations, and performs auto-sync and self-heal. As with the real controller, each step is one
//! event in the stream.

use std::{borrow::Cow, collections::BTreeSet};

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    application::kind,
    apply, deletion, events,
    git::{app_key, differs_from, is_scripted},
    retry,
};
use crate::lab::{
    kube::kinds::of_kind,
    objects::{stamp, text},
    sim::apps,
    world::{
        ObjectKey, StoredObject, World,
        git_store::{Commit, at as entry_at},
    },
};

/// Number of history entries that the controller keeps.
const HISTORY_LIMIT: usize = 10;
/// The annotation that requests a refresh; the controller removes it afterwards.
const REFRESH: &str = "argocd.argoproj.io/refresh";

/// Runs one step of the controller.
pub(crate) fn tick(world: &World, now: Timestamp) {
    for app in due(world) {
        if deletion::is_requested(&app) {
            deletion::step(world, &app, now);
            continue;
        }
        if app["metadata"]["annotations"][REFRESH].is_string() {
            refresh(world, &app, now);
            continue;
        }
        // An application without commits was imported as it is and stays unchanged.
        if world.git.commit(&app_key(&app), None).is_none() {
            continue;
        }
        if app["operation"].is_object() {
            operate(world, &app, now);
        } else {
            compare(world, &app, now);
            auto_sync(world, &app_key(&app), now);
        }
    }
}

/// Fetches the head of the branch and compares with it. Auto-sync acts on the result at once.
pub(crate) fn refresh(world: &World, app: &Value, now: Timestamp) {
    let place = app_key(app);
    world.git.fetch(&place);
    let is_idle = !app["operation"].is_object() && !deletion::is_requested(app);
    if is_idle && world.git.commit(&place, None).is_some() {
        compare(world, app, now);
        auto_sync(world, &place, now);
    }
    edit(world, &place, |stored| {
        stored["status"]["reconciledAt"] = json!(stamp(now));
        let annotations = stored.pointer_mut("/metadata/annotations");
        if let Some(annotations) = annotations.and_then(Value::as_object_mut) {
            annotations.shift_remove(REFRESH);
        }
    });
}

/// Returns the applications that may need work: their resources changed, an operation is requested,
/// or self-heal is pending. The others are skipped because there can be thousands.
fn due(world: &World) -> Vec<Value> {
    let Some(kind) = kind() else {
        return Vec::new();
    };
    let seen = world.git.replace_seen_version(world.version());
    let touched: Option<BTreeSet<ObjectKey>> = world.touched_since(seen);
    let drifting = world.git.drifting();
    let namespaces: Option<BTreeSet<&str>> = touched.as_ref().map(|all| {
        all.iter()
            .map(|(namespace, _)| namespace.as_str())
            .collect()
    });
    world.scan(kind, |all| {
        all.map(StoredObject::value)
            .filter(|app| {
                let key = app_key(app);
                let Some((touched, namespaces)) = touched.as_ref().zip(namespaces.as_ref()) else {
                    return true;
                };
                app["operation"].is_object()
                    || deletion::is_requested(app)
                    || touched.contains(&key)
                    || drifting.contains(&key)
                    || namespaces.contains(text(app, "/spec/destination/namespace"))
            })
            .map(Cow::into_owned)
            .collect()
    })
}

fn edit(world: &World, (namespace, name): &ObjectKey, change: impl FnOnce(&mut Value)) {
    world.edit("Application", namespace, name, change);
}

/// Updates the application's status.
fn compare(world: &World, app: &Value, now: Timestamp) {
    let place = app_key(app);
    let mut status = match world.fault(app).as_deref() {
        Some("crd-too-long") => apps::too_long(world, app),
        Some("self-heal-fight") => apps::fight(world, app),
        _ => comparison_status(world, app, &place),
    };
    if let Some(commit) = world.git.commit(&place, None) {
        status["sync"]["revision"] = json!(commit.revision);
    }
    if has_auto_sync(app)
        && let Some(condition) = retry::given_up(app, &status["sync"])
    {
        status["conditions"] = json!([condition]);
    }
    if let Some(error) = world.git.render_error(&place) {
        let message = format!(
            "Failed to load target state: failed to generate manifest for source 1 of 1: {error}"
        );
        status["sync"]["status"] = json!("Unknown");
        // Argo CD records the branch in place of a commit that it cannot render.
        status["sync"]["revision"] = app["spec"]["source"]["targetRevision"].clone();
        status["conditions"] = json!([{"type": "ComparisonError", "message": message}]);
    }
    let changed = status["health"]["status"] != app["status"]["health"]["status"];
    edit(world, &place, |stored| {
        let before = stored["status"].clone();
        let ran_in_lab = started_in_lab(world, &stored["status"]["operationState"]);
        for (field, value) in status.as_object().into_iter().flatten() {
            // Keep the last operation that really ran until the next one replaces it.
            if field != "operationState" || !ran_in_lab {
                stored["status"][field] = value.clone();
            }
        }
        if !status["conditions"].is_array()
            && let Some(fields) = stored["status"].as_object_mut()
        {
            fields.shift_remove("conditions");
        }
        stored["status"]["health"]["lastTransitionTime"] = if changed {
            json!(stamp(now))
        } else {
            app["status"]["health"]["lastTransitionTime"].clone()
        };
        let finished = text(&stored["status"], "/operationState/finishedAt").to_owned();
        let is_stale = *text(&stored["status"], "/reconciledAt") < *finished;
        if is_stale || stored["status"] != before {
            stored["status"]["reconciledAt"] = json!(stamp(now));
        }
    });
}

/// Returns whether an operation started while the lab was running. Earlier ones are part of the
/// scenario.
fn started_in_lab(world: &World, state: &Value) -> bool {
    let started = text(state, "/startedAt").parse::<Timestamp>();
    // Timestamps have a resolution of one second.
    started.is_ok_and(|started| started.as_second() >= world.began.as_second())
}

/// Returns the status that results from comparing the application with its branch.
fn comparison_status(world: &World, app: &Value, place: &ObjectKey) -> Value {
    let Some(commit) = world.git.commit(place, None) else {
        return json!({});
    };
    let mut resources = Vec::new();
    let mut missing = false;
    for item in commit.items.iter() {
        let (kind, namespace, name) = item.key();
        let mut entry = item.entry.clone();
        let differs = differs_from(world, item);
        missing |= differs && world.find(kind, namespace, name).is_none();
        entry["status"] = json!(if differs { "OutOfSync" } else { "Synced" });
        resources.push(entry);
    }
    resources.extend(left_over(world, app, &commit));
    let synced = resources
        .iter()
        .all(|resource| resource["status"] == "Synced");
    let health = if missing {
        "Missing"
    } else {
        apps::health(world, &resources)
    };
    let sync_status = if synced { "Synced" } else { "OutOfSync" };
    let mut out = json!({"resources": resources, "health": {"status": health}, "sync": {"status": sync_status, "comparedTo": {"source": app["spec"]["source"], "destination": app["spec"]["destination"]}}});
    out["operationState"] = apps::past_operation(world);
    out
}

/// Returns the application's resources that are no longer in Git, and those of kinds that the lab
/// does not simulate.
fn left_over(world: &World, app: &Value, commit: &Commit) -> Vec<Value> {
    let named: BTreeSet<_> = commit.items.iter().map(|item| item.key()).collect();
    app["status"]["resources"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|entry| {
            let (kind, namespace, name) = entry_at(entry);
            let exists = of_kind(kind).is_none() || world.find(kind, namespace, name).is_some();
            !named.contains(&(kind, namespace, name)) && exists
        })
        .map(|entry| {
            let mut entry = entry.clone();
            let (kind, ..) = entry_at(&entry);
            if of_kind(kind).is_some() {
                entry["status"] = json!("OutOfSync");
                entry["requiresPruning"] = json!(true);
            } else {
                entry["status"] = json!("Synced");
            }
            entry
        })
        .collect()
}

/// Runs auto-sync: at once for a new commit, and after the self-heal delay for drift.
fn auto_sync(world: &World, place: &ObjectKey, now: Timestamp) {
    let (namespace, name) = place;
    let Some(app) = world.find("Application", namespace, name) else {
        return;
    };
    let auto = &app["spec"]["syncPolicy"]["automated"];
    let on = has_auto_sync(&app) && !is_scripted(world, &app);
    let differs = app["status"]["sync"]["status"] == "OutOfSync";
    // A closed sync window blocks auto-sync silently.
    let denied = world.git.window(text(&app, "/spec/project")).is_some();
    if !on || !differs || denied || app["operation"].is_object() {
        world.git.drift(place, false, now);
        return;
    }
    let revision = text(&app, "/status/sync/revision").to_owned();
    let last = app["status"]["history"]
        .as_array()
        .and_then(|all| all.last())
        .map_or("", |past| text(past, "/revision"));
    let tried = &app["status"]["operationState"];
    let failed = tried["phase"] == "Failed" && tried["operation"]["sync"]["revision"] == *revision;
    // A dry run counts as an attempt to sync that commit.
    let last_sync = &tried["operation"]["sync"];
    let was_dry_run = last_sync["dryRun"] == true && last_sync["revision"] == *revision;
    if last != revision && !failed && !was_dry_run {
        let mut sync = json!({"revision": revision});
        if auto["prune"] == true {
            sync["prune"] = json!(true);
        }
        return start_automated_sync(world, &app, sync, now);
    }
    let heals = auto["selfHeal"] == true && !failed;
    if !world.git.drift(place, heals, now) {
        return;
    }
    world.git.drift(place, false, now);
    let differing: Vec<Value> = app["status"]["resources"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|resource| resource["status"] == "OutOfSync" && resource["requiresPruning"] != true)
        .map(apply::resource_ref)
        .collect();
    if differing.is_empty() {
        return;
    }
    let before = tried["operation"]["sync"]["autoHealAttemptsCount"]
        .as_i64()
        .unwrap_or(0);
    let sync =
        json!({"revision": revision, "resources": differing, "autoHealAttemptsCount": before + 1});
    start_automated_sync(world, &app, sync, now);
}

/// Starts an automated sync to the head of the branch, if the application has auto-sync.
pub(crate) fn sync_head(world: &World, app: &Value, now: Timestamp) {
    if has_auto_sync(app)
        && let Some(head) = world.git.head(&app_key(app))
    {
        start_automated_sync(world, app, json!({"revision": head.revision}), now);
    }
}

fn has_auto_sync(app: &Value) -> bool {
    let auto = &app["spec"]["syncPolicy"]["automated"];
    auto.is_object() && auto["enabled"] != false
}

fn start_automated_sync(world: &World, app: &Value, sync: Value, now: Timestamp) {
    events::started_automatically(world, app, text(&sync, "/revision"), now);
    edit(world, &app_key(app), |stored| {
        stored["operation"] =
            json!({"sync": sync, "initiatedBy": {"automated": true}, "retry": retry::policy(app)});
        if let Some(status) = stored["status"].as_object_mut() {
            status.shift_remove("operationState");
        }
    });
}

/// Advances the requested operation: starts it, runs it or terminates it.
fn operate(world: &World, app: &Value, now: Timestamp) {
    let place = app_key(app);
    let operation = &app["operation"];
    let state = &app["status"]["operationState"];
    let phase = text(state, "/phase");
    let started = state["operation"] == *operation && matches!(phase, "Running" | "Terminating");
    if !started {
        let begun = json!({"operation": operation, "phase": "Running", "startedAt": stamp(now)});
        return edit(world, &place, |stored| {
            // Another operation may have been requested in the meantime.
            if stored["operation"] == *operation {
                stored["status"]["operationState"] = begun;
            }
        });
    }
    if phase == "Terminating" {
        let outcome = apply::SyncOutcome::failed("Operation terminated");
        return finish(world, &place, operation, &outcome, now);
    }
    if let Some(reason) = wait_reason(world, app) {
        return edit(world, &place, |stored| {
            stored["status"]["operationState"]["message"] = json!(reason);
        });
    }
    if !retry::is_due(state, now) {
        return;
    }
    let mut outcome = apply::sync(world, app, operation, now);
    if let Some(waiting) = retry::next(state, &mut outcome, now) {
        return edit(world, &place, |stored| {
            let state = &mut stored["status"]["operationState"];
            if state["phase"] == "Running" {
                *state = waiting;
            }
        });
    }
    finish(world, &place, operation, &outcome, now);
}

/// Returns the reason why an operation cannot proceed, if any.
fn wait_reason(world: &World, app: &Value) -> Option<&'static str> {
    let is_manual = app["operation"]["initiatedBy"]["username"].is_string();
    if is_manual && world.git.window(text(app, "/spec/project")) == Some(false) {
        return Some("Sync operation blocked by sync window");
    }
    let whole = app["operation"]["sync"]["resources"].is_null()
        && app["operation"]["sync"]["dryRun"] != true;
    (whole && world.git.is_hook_stuck(text(app, "/metadata/name")))
        .then_some("waiting for completion of hook batch/Job/long-migrate")
}

/// Removes the operation and records its outcome in one event. The comparison follows later.
fn finish(
    world: &World,
    place: &ObjectKey,
    operation: &Value,
    outcome: &apply::SyncOutcome,
    now: Timestamp,
) {
    let sync = &operation["sync"];
    // After a manual sync, the application is compared with the head of the branch.
    if operation["initiatedBy"]["automated"] != true && sync["dryRun"] != true {
        world.git.fetch(place);
    }
    let revision = sync["revision"].as_str().map(str::to_owned);
    let revision = revision.or_else(|| Some(world.git.head(place)?.revision));
    edit(world, place, |stored| {
        if let Some(fields) = stored.as_object_mut() {
            fields.shift_remove("operation");
        }
        let started = stored["status"]["operationState"]["startedAt"].clone();
        let state = &mut stored["status"]["operationState"];
        state["phase"] = json!(outcome.phase);
        state["message"] = json!(outcome.message);
        state["finishedAt"] = json!(stamp(now));
        state["syncResult"] =
            json!({"resources": outcome.results, "revision": revision, "source": sync["source"]});
        let whole = sync["resources"].is_null() && sync["dryRun"] != true;
        if outcome.phase != "Succeeded" || !whole {
            return;
        }
        let source = if sync["source"].is_object() {
            sync["source"].clone()
        } else {
            stored["spec"]["source"].clone()
        };
        if !stored["status"]["history"].is_array() {
            stored["status"]["history"] = json!([]);
        }
        if let Some(history) = stored["status"]["history"].as_array_mut() {
            let last = history
                .iter()
                .filter_map(|entry| entry["id"].as_i64())
                .max();
            let id = last.map_or(0, |last| last + 1);
            history.push(json!({"revision": revision, "deployedAt": stamp(now), "id": id, "source": source, "deployStartedAt": started, "initiatedBy": operation["initiatedBy"]}));
            let extra = history.len().saturating_sub(HISTORY_LIMIT);
            history.drain(..extra);
        }
    });
    let (namespace, name) = place;
    if let Some(app) = world.find("Application", namespace, name) {
        events::ended(world, &app, operation, now);
    }
}
