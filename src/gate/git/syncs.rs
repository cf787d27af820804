//! The automatic syncs that a push causes.

use std::sync::Arc;

use futures::future::BoxFuture;

use super::{PreparedFix, hook::checked_ref, plan::subject_of, push::Push};
use crate::{
    domain::{Key, ObjectRef, Profile, Time, fate::AppSync},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan,
        model::plan::PushFacts,
        planner::{
            impact::kept::outside_the_gate,
            push::{PushPlanner, Unknowns},
        },
    },
    gitops::comparison::{AppDiff, IfUnfollowed, Revisions, Version},
    inventory::Inventory,
};

/// What the check of a push has found.
#[derive(Default)]
pub(crate) struct CheckedPush {
    pub apps: Vec<(AppDiff, AppSync)>,
    /// The Applications and ApplicationSets that may follow the branch, and were not read.
    pub unread: Vec<ObjectRef>,
    pub failures: Vec<String>,
    /// What recreating an object ends, each with whether it is a failure.
    pub immutable: Vec<(ObjectRef, String, bool)>,
    pub warnings: Vec<String>,
    pub not_checked: Vec<String>,
    /// Whether `redbutton check` calls it ●, as far as it deletes no data.
    pub is_green: bool,
}

type Check = dyn Fn(Revisions) -> BoxFuture<'static, Result<CheckedPush, String>> + Send + Sync;

/// The cluster that a push may reach. Whatever it lacks is treated as a possible loss.
#[derive(Clone)]
pub(crate) struct ClusterState {
    pub inventory: Inventory,
    pub profile: Profile,
    pub now: Time,
    pub check: Option<Arc<Check>>,
}

impl ClusterState {
    /// A cluster of which nothing was read.
    pub(crate) fn unread() -> Self {
        Self {
            inventory: Inventory::new(),
            profile: Profile::default(),
            now: Time::now(),
            check: None,
        }
    }
}

/// Plans the syncs that a push causes, which may be that of a fix.
pub(super) async fn of_push(
    push: &Push,
    fix: Option<&PreparedFix>,
    cluster: &ClusterState,
) -> OperationPlan {
    let app = fix.and_then(|fix| fix.app.as_ref());
    plan(
        std::slice::from_ref(push),
        &subject_of(push, fix),
        app,
        cluster,
    )
    .await
}

/// Checks pushes, and plans the sync of every Application that they reach. `object` is what they are
/// about, and `app` is its Application.
pub(super) async fn plan(
    pushes: &[Push],
    object: &ObjectRef,
    app: Option<&ObjectRef>,
    cluster: &ClusterState,
) -> OperationPlan {
    let mut planner = PushPlanner::new(
        &cluster.inventory,
        &cluster.profile,
        cluster.now,
        Unknowns::MayDelete,
    );
    let mut lines = Vec::new();
    let mut facts = PushFacts::default();
    let mut green = 0;
    for push in pushes {
        let Some(check) = &cluster.check else { break };
        let base = if push.base.is_empty() {
            Version::Empty
        } else {
            Version::Commit(push.base.clone())
        };
        let revisions = Revisions {
            root: push.root.clone(),
            base,
            head: Version::Commit(push.head.clone()),
            branch: push.branch.clone(),
            if_unfollowed: IfUnfollowed::Unchanged,
        };
        let checked = match check(revisions).await {
            Ok(checked) => checked,
            Err(reason) => {
                planner.add_unchecked(object.clone(), &reason);
                continue;
            }
        };
        green += usize::from(checked.is_green && checked.unread.is_empty());
        for (diff, sync) in &checked.apps {
            planner.add(diff, sync, app);
        }
        checked
            .unread
            .iter()
            .for_each(|unread| planner.add_unread(unread));
        facts
            .checked_refs
            .push(checked_ref(&push.head, &push.branch.name));
        // The notes of a fix say that its own object has to be recreated.
        let mut warnings = checked.warnings;
        for (_, text, is_failure) in checked
            .immutable
            .into_iter()
            .filter(|(other, ..)| other != object)
        {
            let list = if is_failure {
                &mut facts.failures
            } else {
                &mut warnings
            };
            list.push(text);
        }
        facts.failures.extend(checked.failures);
        lines.extend(
            warnings
                .into_iter()
                .map(|text| ImpactLine::new(ImpactLevel::Caution, text)),
        );
        lines.extend(
            checked
                .not_checked
                .into_iter()
                .map(|text| ImpactLine::new(ImpactLevel::Unknown, text)),
        );
    }
    let failures = facts.failures.iter().map(|text| {
        let mut line = ImpactLine::new(ImpactLevel::Caution, format!("it fails the check: {text}"));
        line.first_view.is_loss = true;
        line
    });
    let mut plan = planner.finish(object, app);
    if green == pushes.len() {
        plan.ask_no_more_than_the_hook();
    }
    plan.impact.splice(0..0, failures.chain(lines));
    *plan.premises.push = facts;
    plan.sort();
    plan
}

/// The data that a plain `git push` deletes, or may.
pub(crate) struct PushLosses {
    /// Each object, whether it is lost for good, and a sentence.
    pub known: Vec<(ObjectRef, bool, String)>,
    /// The Applications that were not rendered, each with the unsaved PVCs that it may delete.
    pub at_risk: Vec<(String, Vec<Key>)>,
    /// Has both.
    pub plan: OperationPlan,
}

impl PushLosses {
    pub(crate) fn plan(
        apps: &[(&AppDiff, &AppSync)],
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Self {
        let inventory = &outside_the_gate(inventory);
        let planner = || PushPlanner::new(inventory, profile, now, Unknowns::AreLeftOut);
        let with_known = || {
            let mut planner = planner();
            for (diff, sync) in apps {
                planner.add(diff, sync, None);
            }
            planner
        };
        let known = with_known().into_plan();
        let mut whole: Option<PushPlanner<'_>> = None;
        let mut at_risk = Vec::new();
        for (diff, sync) in apps {
            let mut alone = planner();
            alone.add_at_risk(diff, sync);
            let mut pvcs = alone.into_plan().unsaved_pvcs();
            pvcs.retain(|pvc| !known.unsaved_pvcs().contains(pvc));
            if !pvcs.is_empty() {
                at_risk.push((diff.name().into(), pvcs));
                whole.get_or_insert_with(with_known).add_at_risk(diff, sync);
            }
        }
        Self {
            known: known.describe_losses(inventory),
            at_risk,
            plan: whole.map_or(known, PushPlanner::into_plan),
        }
    }
}

/// Plans the deletion of objects with data, in a cluster that was not read. The guard has been
/// protecting the data of those that are `guarded`.
pub(crate) fn unchecked_losses(lost: Vec<ObjectRef>, guarded: Vec<ObjectRef>) -> OperationPlan {
    let ClusterState {
        inventory,
        profile,
        now,
        ..
    } = ClusterState::unread();
    let mut planner = PushPlanner::new(&inventory, &profile, now, Unknowns::AreLeftOut);
    for object in guarded {
        planner.add_guarded(object);
    }
    for object in lost {
        let reason = format!("Argo CD prunes or changes {object}, and the cluster was not read");
        planner.add_unchecked(object, &reason);
    }
    planner.into_plan()
}
