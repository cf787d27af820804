//! The automatic syncs that a push causes.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

use serde_json::Value;
use tokio::task::spawn_blocking;

use super::{GitChangeError, PreparedFix, generators, push::Push};
use crate::{
    domain::{App, Key, ObjectRef, Profile, Time},
    gitops::{ManifestDiff, Revisions},
    inventory::Inventory,
    redbutton::{
        OperationPlan,
        planner::{impact::reach::app_set_of, push::PushPlanner},
    },
};

/// The cluster that a push may reach. Whatever it lacks is treated as a possible loss.
#[derive(Clone)]
pub(crate) struct ClusterState {
    pub inventory: Inventory,
    pub profile: Profile,
    /// The manifests of the Applications with auto-sync.
    pub applications: BTreeMap<Key, Value>,
    /// The manifests of the ApplicationSets that [`Self::app_sets`] lists.
    pub sets: BTreeMap<Key, Value>,
    /// The directory of the Helm charts that were pulled.
    pub chart_cache: Option<PathBuf>,
    pub now: Time,
}

impl ClusterState {
    /// A cluster of which nothing was read.
    pub(crate) fn unread() -> Self {
        Self {
            inventory: Inventory::new(),
            profile: Profile::default(),
            applications: BTreeMap::new(),
            sets: BTreeMap::new(),
            chart_cache: None,
            now: Time::now(),
        }
    }

    /// The ApplicationSets that generate Applications.
    pub(crate) fn app_sets(inventory: &Inventory) -> BTreeSet<ObjectRef> {
        let apps = inventory.apps.iter();
        apps.filter_map(|app| app_set_of(app)).collect()
    }
}

/// Plans the syncs that the push of a fix causes.
pub(super) async fn of_fix(
    push: &Push,
    fix: &PreparedFix,
    cluster: &ClusterState,
) -> Result<OperationPlan, GitChangeError> {
    let pushes = std::slice::from_ref(push);
    plan(pushes, &fix.proposal.object, fix.app.as_ref(), cluster).await
}

/// Plans the sync of every Application that follows a pushed branch. `object` is what the push is
/// about, and `app` is its Application.
pub(super) async fn plan(
    pushes: &[Push],
    object: &ObjectRef,
    app: Option<&ObjectRef>,
    cluster: &ClusterState,
) -> Result<OperationPlan, GitChangeError> {
    let (pushes, cluster) = (pushes.to_vec(), cluster.clone());
    let (object, app) = (object.clone(), app.cloned());
    // rendering blocks on Git, kustomize and Helm
    let task = spawn_blocking(move || {
        let mut planner = PushPlanner::new(&cluster.inventory, &cluster.profile, cluster.now);
        for push in &pushes {
            add_syncs(&mut planner, push, app.as_ref(), &cluster);
            add_app_sets(&mut planner, push, &cluster);
        }
        planner.finish(&object, app.as_ref())
    });
    Ok(task.await?)
}

fn add_syncs(
    planner: &mut PushPlanner<'_>,
    push: &Push,
    fixed: Option<&ObjectRef>,
    cluster: &ClusterState,
) {
    let charts = cluster.chart_cache.clone();
    let mut revisions = Revisions::new(&push.root, &push.branch, &push.head, charts);
    let follows = |app: &App| {
        let mut sources = app.sources.iter();
        sources.any(|source| push.branch.is_followed_by(&source.repo, &source.revision))
    };
    for app in cluster.inventory.apps.iter().filter(|app| follows(app)) {
        if app.auto_sync.is_some() {
            let diff = match cluster.applications.get(&app.meta.key) {
                Some(application) => revisions.diff(application),
                None => ManifestDiff::Unknown("the Application could not be read".into()),
            };
            planner.add_automatic(app, &diff);
        } else if fixed == Some(&app.reference()) {
            planner.add_manual(app);
        }
    }
}

/// An ApplicationSet acts on a push whether or not its Applications have auto-sync.
fn add_app_sets(planner: &mut PushPlanner<'_>, push: &Push, cluster: &ClusterState) {
    for set in ClusterState::app_sets(&cluster.inventory) {
        let reason = match cluster.sets.get(&set.key) {
            None => "its generators could not be read",
            Some(read) if generators::may_change(push, &read["spec"]["generators"]) => {
                "the push may change what its generators find"
            }
            Some(_) => continue,
        };
        planner.add_app_set(set, reason);
    }
}
