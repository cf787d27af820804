//! Runs every action against every condition that can block it.

use std::time::{Duration, Instant};

use redbutton::internal::{
    domain::Time,
    gate::{
        DryRun, GateError, Glass, OperationPlan, Outcome,
        operation::{NodeOperation, Operation, PodOperation, VmOperation},
    },
};

use super::{KubeUser, TIMEOUT, World, actions, cases, cases::ActionCase};

/// Returns whether the case can run in the initial state. The others need another action first.
fn is_standalone(case: &&ActionCase) -> bool {
    !matches!(
        case.operation,
        Operation::Vm(VmOperation::Start) | Operation::Vm(VmOperation::Unpause)
    )
}

/// Returns whether only the UID is a precondition, because the target keeps changing: a kubelet
/// constantly updates its node, and a crashing pod is updated just as often.
fn checks_only_uid(action: Operation) -> bool {
    matches!(
        action,
        Operation::Node(NodeOperation::Cordon)
            | Operation::Node(NodeOperation::Uncordon)
            | Operation::Node(NodeOperation::Drain)
            | Operation::Pod(PodOperation::Evict)
            | Operation::Pod(PodOperation::Delete)
    )
}

/// Returns a plan whose target has changed since.
async fn outdated_plan(
    world: &World,
    admin: &KubeUser,
    case: &ActionCase,
    label: &str,
) -> OperationPlan {
    // A label is no change of an Application, so this plan has a version to compare.
    let plan = if case.operation.is_for_argocd() {
        actions::bare_plan(case.operation, case.target(world).await)
    } else {
        case.plan(world, admin).await
    };
    world.label(&case.api_path, label).await;
    plan
}

#[tokio::test(flavor = "multi_thread")]
async fn stale_missing_or_forbidden_targets_are_not_changed() {
    let world = World::open().await;
    let all = cases::all(&world).await;
    let admin = world.user("admin").await;
    let viewer = world.user("viewer").await;
    for (index, case) in all.iter().enumerate() {
        let name = format!("{:?}", case.operation);
        let before = case.snapshot(&world).await;
        let outdated = outdated_plan(&world, &admin, case, &index.to_string()).await;
        let current = case.plan(&world, &admin).await;
        let mut wrong_uid = current.clone();
        wrong_uid.targets[0].uid = "00000000-0000-4000-8000-000000000000".into();
        let missing = actions::bare_plan(case.operation, case.missing_target(&current.targets[0]));
        for (scenario, user, plan) in [
            ("changed since shown", &admin, outdated),
            ("recreated with the same name", &admin, wrong_uid),
            ("deleted", &admin, missing),
            ("no permission", &viewer, current),
        ] {
            if scenario == "changed since shown" && checks_only_uid(case.operation) {
                continue;
            }
            let outcome = user.execute(plan).await;
            assert!(
                matches!(outcome, Outcome::Failed(_)),
                "{name}, {scenario}: {outcome:?}"
            );
            assert_eq!(case.snapshot(&world).await, before, "{name}, {scenario}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dry_run_changes_nothing_and_a_refused_one_blocks_confirmation() {
    let world = World::open().await;
    let all = cases::all(&world).await;
    let admin = world.user("admin").await;
    for case in all.iter().filter(is_standalone) {
        let before = case.snapshot(&world).await;
        let dry_run = admin.dry_run(&case.plan(&world, &admin).await).await;
        assert_eq!(dry_run, DryRun::Passed, "{:?}", case.operation);
        assert_eq!(case.snapshot(&world).await, before, "{:?}", case.operation);
    }
    world.outage("POST", "/deny?seconds=600").await;
    for case in all.iter().filter(is_standalone) {
        let before = case.snapshot(&world).await;
        let (plan, dry_run) = admin.preflight(case.plan(&world, &admin).await).await;
        assert!(
            matches!(&dry_run, DryRun::Refused(err) if err.contains("denied the request")),
            "{:?}: {dry_run:?}",
            case.operation
        );
        let now = Time::now();
        let mut glass = Glass::default();
        glass
            .smash("admin", "a test", now + Duration::from_secs(60))
            .unwrap();
        let confirmation = actions::answer(plan.clone(), dry_run, &glass, now, now);
        assert!(
            matches!(confirmation, Err(GateError::DryRun(_))),
            "{:?}",
            case.operation
        );
        // The action also fails if admission rejects it only after the dry run.
        let outcome = admin.execute(plan).await;
        assert!(
            matches!(&outcome, Outcome::Failed(_)),
            "{:?}: {outcome:?}",
            case.operation
        );
        assert_eq!(case.snapshot(&world).await, before, "{:?}", case.operation);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unbroken_glass_or_an_expired_window_blocks_confirmation() {
    let world = World::open().await;
    for case in &cases::all(&world).await {
        let plan = actions::bare_plan(case.operation, case.target(&world).await);
        let now = Time::now();
        let confirm =
            |glass: &Glass, at: Time| actions::answer(plan.clone(), DryRun::Passed, glass, now, at);
        let closed = confirm(&Glass::default(), now);
        assert!(
            matches!(closed, Err(GateError::Glass)),
            "{:?}: {closed:?}",
            case.operation
        );
        let mut glass = Glass::default();
        glass
            .smash("admin", "a test", now + Duration::from_secs(60))
            .unwrap();
        let late = confirm(&glass, now + Duration::from_secs(61));
        assert!(
            matches!(late, Err(GateError::Glass)),
            "{:?}",
            case.operation
        );
        let mut other_context = Glass::default();
        other_context
            .smash("other", "a test", now + Duration::from_secs(60))
            .unwrap();
        assert!(matches!(
            confirm(&other_context, now),
            Err(GateError::Glass)
        ));
        assert!(confirm(&glass, now).is_ok(), "{:?}", case.operation);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_to_a_hanging_back_end_time_out() {
    let world = World::open().await;
    let all = cases::all(&world).await;
    let mut admin = world.user("admin").await;
    admin.writer = admin.writer.with_timeout(Duration::from_millis(300));
    let mut plans = Vec::new();
    for case in &all {
        plans.push((
            case,
            case.snapshot(&world).await,
            case.plan(&world, &admin).await,
        ));
    }
    world.outage("POST", "/hang?seconds=600").await;
    for (case, _, plan) in &plans {
        let dry_run = admin.dry_run(plan).await;
        assert!(
            matches!(&dry_run, DryRun::Unknown(err) if err.contains("no response within")),
            "{:?}: {dry_run:?}",
            case.operation
        );
        let outcome = admin.execute(plan.clone()).await;
        let is_accurate = match &outcome {
            Outcome::Unknown(_) => true,
            Outcome::Failed(err) => err.contains("nothing was done"),
            Outcome::Done(_) | Outcome::Waiting(_) | Outcome::Stopped(_) => false,
        };
        assert!(is_accurate, "{:?}: {outcome:?}", case.operation);
    }
    world.outage("DELETE", "").await;
    for (case, before, _) in &plans {
        assert_eq!(case.snapshot(&world).await, *before, "{:?}", case.operation);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_action_succeeds_and_changes_the_cluster() {
    let world = World::open().await;
    let all = cases::all(&world).await;
    let admin = world.user("admin").await;
    for case in &all {
        case.wait_until_ready(&world).await;
        let before = case.snapshot(&world).await;
        let outcome = admin.perform(case.plan(&world, &admin).await).await;
        assert!(
            matches!(outcome, Outcome::Done(_)),
            "{:?}: {outcome:?}",
            case.operation
        );
        wait_for_change(&world, case, &before).await;
    }
}

async fn wait_for_change(world: &World, case: &ActionCase, before: &serde_json::Value) {
    let deadline = Instant::now() + TIMEOUT;
    // Repeating an action on a node or a CronJob changes nothing the second time.
    while case.snapshot(world).await == *before {
        assert!(
            Instant::now() < deadline,
            "{:?} changed nothing",
            case.operation
        );
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_response_gives_an_unknown_outcome_with_the_current_state() {
    let world = World::open().await;
    let all = cases::all(&world).await;
    let admin = world.user("admin").await;
    world.outage("POST", "/lost?seconds=600").await;
    for case in &all {
        case.wait_until_ready(&world).await;
        let before = case.snapshot(&world).await;
        let outcome = admin.perform(case.plan(&world, &admin).await).await;
        assert!(
            matches!(&outcome, Outcome::Unknown(message) if message.contains("the response was lost") && message.contains("Now ")),
            "{:?}: {outcome:?}",
            case.operation
        );
        // The action took effect anyway.
        wait_for_change(&world, case, &before).await;
    }
}
