//! Decides which Application may deploy the guard, and whether a commit for it would set anything else going.

use serde_json::Value;

use crate::{
    check::rules::Syncs,
    domain::{
        App, AppResource, Key, Kind, ObjectRef, SyncStatus, Text,
        declared::manifest::object_of,
        fate::{ObjectOptions, Role, SYNC_OPTIONS},
        installation::Project,
        json::{items, name},
        label,
    },
    insight::installation::{self, home_of},
    insight::volumes::guard::{self, BINDING, GROUP, NAMES, POLICY, holder, identify, is_guard},
    inventory::Inventory,
    text::git_url::same_repository,
};

/// The reason why an Application cannot take a commit for the guard.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Unfit {
    #[error("Argo CD cannot compare it with the cluster")]
    NotCompared,
    #[error(
        "no controller of Argo CD was found in namespace {0}, so its permissions are not known"
    )]
    NoController(String),
    #[error("Argo CD's ServiceAccount {account} may not {verb} {resource}")]
    Forbidden {
        account: Key,
        verb: &'static str,
        resource: &'static str,
    },
    #[error("the permissions of Argo CD are not known: {0}")]
    NotReviewed(String),
    #[error("AppProject {0} {1}")]
    Project(Text, &'static str),
    #[error("a new commit would make Application {app} sync {object} too")]
    Pending { app: Text, object: String },
    #[error("its sync would also {verb} {object}")]
    SideEffect { verb: &'static str, object: String },
    #[error("{0} reads the same files")]
    Shared(String),
    #[error("it could not be rendered as Argo CD does")]
    NotRendered,
}

/// Returns the manifests for Git. Neither a prune nor the deletion of their Application removes them.
pub(crate) fn manifests(inventory: &Inventory) -> Vec<Value> {
    let mut manifests = guard::manifests(&inventory.keeping().exclusions);
    for manifest in &mut manifests {
        manifest["metadata"]["annotations"][SYNC_OPTIONS] = "Prune=false,Delete=false".into();
    }
    manifests
}

/// Returns the Application that has the guard, or else all of this cluster, the most suitable first.
pub(crate) fn candidates(inventory: &Inventory) -> Vec<&App> {
    if let Some(holder) = holder(inventory) {
        return vec![holder];
    }
    let apps = inventory.apps.iter().map(|app| &**app);
    let mut apps: Vec<&App> = apps
        .filter(|app| app.deploys_beside_itself() && app.meta.deleting.is_none())
        .collect();
    apps.sort_by_key(|app| {
        let has = |test: fn(&AppResource) -> bool| app.resources.iter().any(test);
        (
            !has(|resource| resource.namespace.is_empty() && resource.kind != "Namespace"),
            app.auto_sync.is_none(),
            !has(|resource| resource.kind == Kind::StorageClass.as_str()),
            !has(|resource| resource.kind == Kind::App.as_str()),
            app.meta.key.clone(),
        )
    });
    apps
}

pub(crate) fn project_of(app: &App) -> ObjectRef {
    ObjectRef::new("AppProject", home_of(app), &app.project)
}

/// Returns the ServiceAccount of the controller that syncs an Application.
pub(crate) fn controller_account(inventory: &Inventory, app: &App) -> Result<Key, Unfit> {
    let home = home_of(app);
    let account = installation::of(inventory, home).controller;
    let account = account.ok_or_else(|| Unfit::NoController(home.into()))?;
    Ok(Key::new(home, &account))
}

/// The verbs, API groups and resources that the controller needs. To create a policy, it must be able to
/// read the policy's parameters.
pub(crate) fn permissions() -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    let resources = [
        "validatingadmissionpolicies",
        "validatingadmissionpolicybindings",
    ];
    let verbs = ["create", "patch", "get", "list", "watch"];
    let own = resources
        .into_iter()
        .flat_map(move |resource| verbs.map(|verb| (verb, GROUP, resource)));
    own.chain([("get", "", "persistentvolumes")])
}

/// Checks that an AppProject lets its Applications deploy the guard.
pub(crate) fn check_project(app: &App, project: Option<&Value>) -> Result<(), Unfit> {
    let refuse = |reason| Err(Unfit::Project(app.project.clone(), reason));
    let Some((spec, project)) = project.and_then(|one| Some((&one["spec"], Project::of(one)?)))
    else {
        return refuse("could not be read");
    };
    let is_allowed = |kind| {
        let mut names = NAMES.into_iter();
        names.all(|name| project.refusing_list((GROUP, kind, name), false).is_none())
    };
    if ![POLICY, BINDING].into_iter().all(is_allowed) {
        refuse("does not allow ValidatingAdmissionPolicies and their bindings")
    } else if !items(&spec["destinationServiceAccounts"]).is_empty() {
        refuse("syncs with ServiceAccounts of its own")
    } else if !items(&spec["signatureKeys"]).is_empty() || spec["sourceIntegrity"].is_object() {
        refuse("accepts only signed commits")
    } else {
        Ok(())
    }
}

/// Checks that a commit to an Application's branch starts no sync of something that waits. Auto-sync tries
/// again at each new commit, whichever files that changes.
pub(crate) fn check_nothing_pending(inventory: &Inventory, app: &App) -> Result<(), Unfit> {
    if app.sync == SyncStatus::Unknown {
        return Err(Unfit::NotCompared);
    }
    let shares_branch = |other: &App| {
        let pairs = app
            .sources
            .iter()
            .flat_map(|own| other.sources.iter().map(move |theirs| (own, theirs)));
        let mut pairs = pairs.filter(|(own, _)| own.chart.is_empty());
        pairs.any(|(own, theirs)| {
            let [ours, their] =
                [own, theirs].map(|source| source.revision.trim_start_matches("refs/heads/"));
            let is_default = |revision| matches!(revision, "" | "HEAD");
            same_repository(&own.repo, &theirs.repo)
                && (ours == their || is_default(ours) || is_default(their))
        })
    };
    let pending = |other: &App| {
        let auto = other.auto_sync?;
        if !shares_branch(other) {
            return None;
        }
        let waiting = other.resources.iter().find(|resource| {
            resource.sync == SyncStatus::OutOfSync
                && (auto.prune || !resource.prune)
                && !is_guard(&resource.kind, &resource.name)
        })?;
        Some(Unfit::Pending {
            app: other.meta.key.name.clone(),
            object: label(&waiting.reference()),
        })
    };
    inventory
        .apps
        .iter()
        .find_map(|other| pending(other))
        .map_or(Ok(()), Err)
}

/// Checks that the syncs of a patch do nothing but apply the guard through one Application.
pub(crate) fn check_syncs(app: &App, syncs: &Syncs) -> Result<(), Unfit> {
    let mut is_rendered = false;
    for sync in syncs.all.iter().filter(|sync| sync.before != sync.after) {
        if name(&sync.app) != &**app.meta.name() || !sync.is_here {
            return Err(Unfit::Shared(name(&sync.app).into()));
        }
        is_rendered = sync.is_exact || !sync.is_automatic;
        if !sync.is_automatic {
            continue;
        }
        let side_effect = |verb, object: &ObjectRef| {
            let object = label(object);
            Err(Unfit::SideEffect { verb, object })
        };
        for manifest in sync.after.values() {
            if matches!(
                ObjectOptions::from_manifest(manifest).role,
                Role::Hook { .. }
            ) {
                return side_effect("run the hook", &object_of(manifest));
            }
        }
        let is_own = |object| {
            let manifest = sync.after.get(object).or(sync.before.get(object));
            manifest
                .map(identify)
                .is_some_and(|(kind, name)| is_guard(kind, name))
        };
        let mut fates = sync.fates.iter();
        if let Some((object, _)) =
            fates.find(|(object, fate)| fate.may_delete() && !is_own(*object))
        {
            return side_effect("delete or recreate", object);
        }
    }
    is_rendered.then_some(()).ok_or(Unfit::NotRendered)
}
