//! Switches off the auto-sync of an Application that would undo a rescue, and that of the parents
//! that would switch it on again.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{AppOperation, argocd::auto_sync_patch, rebind::trail::Trail, requests::path};
use crate::{
    domain::{App, AppVia, Key, Kind, Text, fate::ObjectOptions, json::text},
    gate::{
        exec::kube::session::{RequestError, Session},
        planner::argocd::qualified_name,
    },
    inventory::Inventory,
    sources::argocd::application,
    text::shell_word,
};

/// No real chain of Applications is longer. The limit ends a cycle.
const MAX_DEPTH: usize = 5;
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Returns the Applications above one that sync by themselves, the nearest first.
pub(super) fn parents(inventory: &Inventory, app: &Arc<App>) -> Vec<Arc<App>> {
    let mut chain = vec![app.clone()];
    while chain.len() <= MAX_DEPTH
        && let Some(child) = chain.last()
    {
        let managing = inventory.apps_managing(Kind::App.as_str(), &child.meta);
        let is_new =
            |candidate: &Arc<App>| chain.iter().all(|old| old.meta.key != candidate.meta.key);
        let mut managing = managing.into_iter();
        match managing.find(|candidate| candidate.auto_sync.is_some() && is_new(candidate)) {
            Some(parent) => chain.push(parent.clone()),
            None => break,
        }
    }
    chain.split_off(1)
}

/// The ApplicationSet that writes the spec of an Application.
pub(super) fn generator(app: &App) -> Option<&Text> {
    let mut owners = app.meta.owners.iter();
    let set = owners.find(|owner| owner.kind.starts_with("ApplicationSet"));
    set.map(|set| &set.name)
}

/// Pauses an Application, and those of its `parents` that would undo that. Returns the commands that
/// resume them.
pub(super) async fn pause_with_parents(
    session: &Session<'_>,
    app: &Arc<App>,
    parents: &[Arc<App>],
    trail: &mut Trail,
) -> Result<Vec<String>, RequestError> {
    let mut commands = Vec::new();
    let mut next = Some(app);
    let mut parents = parents.iter();
    while let Some(app) = next {
        let found = pause(session, app, trail).await?;
        commands.push(format!("`{}`", resume_command(app, &found)));
        next = parents
            .next()
            .filter(|parent| may_be_resumed(&found, parent));
    }
    Ok(commands)
}

pub(super) fn app_path(app: &App) -> String {
    path(Kind::App, &Key::new(app.namespace_there(), app.meta.name()))
}

/// Reads an Application. One of an Argo CD in another cluster is not found.
pub(super) async fn read(session: &Session<'_>, app: &App) -> Result<Value, RequestError> {
    let found = session.get(&app_path(app)).await?;
    let found = found
        .filter(|live| app.meta.uid.is_empty() || app.meta.uid == text(&live["metadata"]["uid"]));
    found.ok_or_else(|| RequestError::Rejected {
        code: 404,
        message: "it is not in this cluster".into(),
    })
}

fn syncs_by_itself(found: &Value) -> bool {
    application(found, AppVia::Kubernetes).auto_sync.is_some()
}

fn lacks_policy(found: &Value) -> bool {
    found["spec"]["syncPolicy"]["automated"].is_null()
}

/// Switches auto-sync off, and returns the Application as it is then.
async fn pause(session: &Session<'_>, app: &App, trail: &mut Trail) -> Result<Value, RequestError> {
    let mut found = read(session, app).await?;
    if !syncs_by_itself(&found) {
        return Ok(found);
    }
    // Before 3.1, the server drops `enabled`.
    let without_policy = json!({"spec": {"syncPolicy": {"automated": null}}});
    let patches = async {
        for mut patch in [auto_sync_patch(false), without_policy] {
            if syncs_by_itself(&found) {
                patch["metadata"]["uid"] = found["metadata"]["uid"].clone();
                found = session.patch(&app_path(app), patch).await?;
            }
        }
        Ok(found)
    };
    let state = format!("auto-sync of Argo CD app {} is off", app.meta.name());
    trail.step(state, patches).await
}

/// Whether a sync of its parent may end the pause of an Application. A client-side apply leaves a field
/// alone that Git does not set.
fn may_be_resumed(found: &Value, parent: &App) -> bool {
    let applied = text(&found["metadata"]["annotations"][LAST_APPLIED]);
    let applied: Value = serde_json::from_str(applied).unwrap_or_default();
    let own = ObjectOptions::from_manifest(found);
    let has = |name: &str| {
        let mut inherited = parent.sync_options.iter();
        own.option(name) == Some("true")
            || inherited.any(|option| **option == format!("{name}=true"))
    };
    applied.is_null()
        || !applied["spec"]["syncPolicy"]["automated"]["enabled"].is_null()
        || lacks_policy(found)
        || has("Replace")
        || has("ServerSideApply")
}

/// The command that switches auto-sync on again, with the settings that it had.
fn resume_command(app: &App, found: &Value) -> String {
    let auto = if lacks_policy(found) {
        app.auto_sync
    } else {
        None
    };
    let Some(auto) = auto else {
        return AppOperation::AutoSync(true).command(app, &[]);
    };
    let flag = |is_set, flag| if is_set { flag } else { "" };
    format!(
        "argocd app set {} --sync-policy automated{}{}",
        shell_word(&qualified_name(app)),
        flag(auto.prune, " --auto-prune"),
        flag(auto.self_heal, " --self-heal")
    )
}
