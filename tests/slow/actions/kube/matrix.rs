//! Runs every action against every condition that can block it.

use std::time::{Duration, Instant};

use redbutton::{
    domain::Time,
    redbutton::{Action, DryRun, GateError, Glass, Outcome, Preflighted},
};

use super::{TIMEOUT, World, actions, cases, cases::ActionCase};

/// Returns whether the case can run in the initial state. The others need another action first.
fn is_standalone(case: &&ActionCase) -> bool {
    !matches!(case.verb, Action::Start | Action::Unpause)
}

/// Returns whether only the UID is a precondition, because the target keeps changing: a kubelet
/// constantly updates its node, and a crashing pod is updated just as often.
fn checks_only_uid(action: Action) -> bool {
    matches!(
        action,
        Action::Cordon | Action::Uncordon | Action::Drain | Action::Evict | Action::DeletePod
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn stale_missing_or_forbidden_targets_are_not_changed() {
    let world = World::open().await;
    let (admin, viewer) = (world.writer("admin").await, world.writer("viewer").await);
    for case in &cases::all(&world).await {
        let name = format!("{:?}", case.verb);
        let before = case.snapshot(&world).await;
        let target = case.target(&world).await;
        let mut old = target.clone();
        old.version = "1".into();
        let mut wrong_uid = target.clone();
        wrong_uid.uid = "00000000-0000-4000-8000-000000000000".into();
        for (scenario, writer, target) in [
            ("changed since shown", &admin, old),
            ("recreated with the same name", &admin, wrong_uid),
            ("deleted", &admin, case.missing_target(&target)),
            ("no permission", &viewer, target.clone()),
        ] {
            if scenario == "changed since shown" && checks_only_uid(case.verb) {
                continue;
            }
            let plan = actions::plan(case.verb, target);
            let outcome = world.execute(writer, plan).await;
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
    let admin = world.writer("admin").await;
    let all = cases::all(&world).await;
    for case in all.iter().filter(is_standalone) {
        let before = case.snapshot(&world).await;
        let dry_run = fresh_dry_run(&world, case).await;
        assert_eq!(dry_run, DryRun::Passed, "{:?}", case.verb);
        assert_eq!(case.snapshot(&world).await, before, "{:?}", case.verb);
    }
    world.outage("POST", "/deny?seconds=600").await;
    for case in all.iter().filter(is_standalone) {
        let before = case.snapshot(&world).await;
        let dry_run = fresh_dry_run(&world, case).await;
        assert!(
            matches!(&dry_run, DryRun::Refused(err) if err.contains("denied the request")),
            "{:?}: {dry_run:?}",
            case.verb
        );
        let plan = actions::plan(case.verb, case.target(&world).await);
        let typed = plan.typed();
        let now = Time::now();
        let mut glass = Glass::default();
        glass
            .smash("admin", "a test", now + Duration::from_secs(60))
            .unwrap();
        let confirmation =
            Preflighted::new(plan.clone(), dry_run, now).confirm(&glass, &typed, now);
        assert!(
            matches!(
                confirmation.map_err(|rejected| rejected.1),
                Err(GateError::DryRun(_))
            ),
            "{:?}",
            case.verb
        );
        // The action also fails if admission rejects it only after the dry run.
        let outcome = world.execute(&admin, plan).await;
        assert!(
            matches!(&outcome, Outcome::Failed(_)),
            "{:?}: {outcome:?}",
            case.verb
        );
        assert_eq!(case.snapshot(&world).await, before, "{:?}", case.verb);
    }
}

/// Runs a dry run on the current version of the object. Retries on a conflict, because controllers
/// can write between the read and the request.
async fn fresh_dry_run(world: &World, case: &ActionCase) -> DryRun {
    let admin = world.writer("admin").await;
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let plan = actions::plan(case.verb, case.target(world).await);
        match admin.dry_run(&plan).await {
            DryRun::Refused(err) if is_conflict(&err) && Instant::now() < deadline => {}
            dry_run => return dry_run,
        }
    }
}

fn is_conflict(err: &str) -> bool {
    [
        "modified",
        "changed since",
        "ResourceVersion in precondition",
        "ResourceVersion in the precondition",
    ]
    .iter()
    .any(|phrase| err.contains(phrase))
}

#[tokio::test(flavor = "multi_thread")]
async fn unbroken_glass_or_an_expired_window_blocks_confirmation() {
    let world = World::open().await;
    for case in &cases::all(&world).await {
        let plan = actions::plan(case.verb, case.target(&world).await);
        let typed = plan.typed();
        let now = Time::now();
        let confirm = |glass: &Glass, at: Time| {
            Preflighted::new(plan.clone(), DryRun::Passed, now)
                .confirm(glass, &typed, at)
                .map_err(|rejected| rejected.1)
        };
        let closed = confirm(&Glass::default(), now);
        assert!(
            matches!(closed, Err(GateError::Glass)),
            "{:?}: {closed:?}",
            case.verb
        );
        let mut glass = Glass::default();
        glass
            .smash("admin", "a test", now + Duration::from_secs(60))
            .unwrap();
        let late = confirm(&glass, now + Duration::from_secs(61));
        assert!(matches!(late, Err(GateError::Glass)), "{:?}", case.verb);
        let mut other_context = Glass::default();
        other_context
            .smash("other", "a test", now + Duration::from_secs(60))
            .unwrap();
        assert!(matches!(
            confirm(&other_context, now),
            Err(GateError::Glass)
        ));
        assert!(confirm(&glass, now).is_ok(), "{:?}", case.verb);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_to_a_hanging_back_end_time_out() {
    let world = World::open().await;
    let all = cases::all(&world).await;
    let mut plans = Vec::new();
    for case in &all {
        plans.push((
            case,
            case.snapshot(&world).await,
            actions::plan(case.verb, case.target(&world).await),
        ));
    }
    world.outage("POST", "/hang?seconds=600").await;
    let timeout = Duration::from_millis(300);
    for (case, _, plan) in &plans {
        let writer = world.writer("admin").await.with_timeout(timeout);
        let dry_run = writer.dry_run(plan).await;
        assert!(
            matches!(&dry_run, DryRun::Unknown(err) if err.contains("no response within")),
            "{:?}: {dry_run:?}",
            case.verb
        );
        let outcome = world.execute(&writer, plan.clone()).await;
        let is_accurate = match &outcome {
            Outcome::Unknown(_) => true,
            Outcome::Failed(err) => err.contains("nothing was done"),
            Outcome::Done(_) | Outcome::Waiting(_) | Outcome::Stopped(_) => false,
        };
        assert!(is_accurate, "{:?}: {outcome:?}", case.verb);
    }
    world.outage("DELETE", "").await;
    for (case, before, _) in &plans {
        assert_eq!(case.snapshot(&world).await, *before, "{:?}", case.verb);
    }
}

/// Executes the action on the current version of the object, retrying on a version conflict.
async fn execute_with_retry(world: &World, case: &ActionCase) -> Outcome {
    let admin = world.writer("admin").await;
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let plan = actions::plan(case.verb, case.target(world).await);
        match world.execute(&admin, plan).await {
            Outcome::Failed(err) if is_conflict(&err) && Instant::now() < deadline => {}
            outcome => return outcome,
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_action_succeeds_and_changes_the_cluster() {
    let world = World::open().await;
    for case in &cases::all(&world).await {
        case.wait_until_ready(&world).await;
        let before = case.snapshot(&world).await;
        let outcome = execute_with_retry(&world, case).await;
        assert!(
            matches!(outcome, Outcome::Done(_)),
            "{:?}: {outcome:?}",
            case.verb
        );
        wait_for_change(&world, case, &before).await;
    }
}

async fn wait_for_change(world: &World, case: &ActionCase, before: &serde_json::Value) {
    let deadline = Instant::now() + TIMEOUT;
    // Repeating an action on a node or a CronJob changes nothing the second time.
    while case.snapshot(world).await == *before {
        assert!(Instant::now() < deadline, "{:?} changed nothing", case.verb);
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_response_gives_an_unknown_outcome_with_the_current_state() {
    let world = World::open().await;
    let all = cases::all(&world).await;
    world.outage("POST", "/lost?seconds=600").await;
    for case in &all {
        case.wait_until_ready(&world).await;
        let before = case.snapshot(&world).await;
        let outcome = execute_with_retry(&world, case).await;
        assert!(
            matches!(&outcome, Outcome::Unknown(message) if message.contains("the response was lost") && message.contains("Now ")),
            "{:?}: {outcome:?}",
            case.verb
        );
        // The action took effect anyway.
        wait_for_change(&world, case, &before).await;
    }
}
