//! Tests Proxmox VE guests in the lab: the data that each set of privileges can read, the actions
//! on guests, and the conditions that block them.

use crate::support::{
    actions::{Operator, confirm},
    proxmox::{follow, is_loaded, settings},
};
mod failures;
mod fixed_rows;
mod ha;
mod privileges;
mod snapshots;
mod states;
mod tasks;
mod volumes;

use std::{sync::Arc, time::Duration};

use redbutton::internal::{
    domain::{Guest, ObjectRef, Profile, Time},
    gate::{
        DryRun, OperationPlan, Outcome, PveWriter, Refusal, Writer,
        command::{judge_line, plan_command},
        operation::{GuestOperation, Operation},
        plan_operation,
    },
    inventory::{Inventory, SourceState},
    journal::{Journal, Registry},
    lab::{self, PveAccount},
    sources::{
        RequestTimeout,
        proxmox::{self, Credentials, ProxmoxSettings},
    },
};
use tokio::sync::mpsc;

/// Long enough for any task of the lab; a hang fails the test.
const TIMEOUT: Duration = Duration::from_secs(180);

async fn lab() -> lab::Running {
    crate::common::scenario::start(&lab::Options {
        // These tests do not use the Kubernetes cluster.
        scale: Some("nodes=1,pods=0,apps=0".parse().unwrap()),
        ..lab::Options::default()
    })
    .await
    .unwrap()
}

/// Polls the source until the inventory satisfies `condition`, and lacks no details of what it has.
async fn read_until(
    settings: &ProxmoxSettings,
    condition: impl Fn(&Inventory) -> bool,
) -> Inventory {
    let (tx, mut rx) = mpsc::channel(64);
    let changed = tokio::sync::watch::Sender::new(()).subscribe();
    let task = tokio::spawn(follow(settings.clone(), changed, tx));
    let mut inventory = Inventory::new();
    let reading = async {
        while let Some(update) = rx.recv().await {
            inventory.apply(update);
            let lacks_details = !inventory.proxmox.is_empty() && !is_loaded(&inventory);
            if !lacks_details && condition(&inventory) {
                break;
            }
        }
    };
    tokio::time::timeout(TIMEOUT, reading).await.unwrap();
    task.abort();
    inventory
}

async fn read_once(settings: &ProxmoxSettings) -> Inventory {
    read_until(settings, is_loaded).await
}

/// Returns the reason why the source is limited.
fn limited_reason(inventory: &Inventory) -> String {
    match &inventory.sources.values().next().unwrap().state {
        SourceState::Limited { why: reason, .. } => reason.to_string(),
        other => panic!("{other:?}"),
    }
}

fn container(id: u32) -> ObjectRef {
    ObjectRef::new("lxc", "prox", &id.to_string())
}

fn guest(inventory: &Inventory, id: u32) -> &Guest {
    let state = inventory.proxmox.values().next().unwrap();
    state.guests.iter().find(|guest| guest.id == id).unwrap()
}

fn planned(
    inventory: &Inventory,
    action: Operation,
    object: ObjectRef,
) -> Result<OperationPlan, Refusal> {
    let profile = Profile::default();
    plan_operation(inventory, &profile, action, &[object], Time::now())
}

/// Returns the plan of a typed command.
fn typed(inventory: &Inventory, line: &str) -> OperationPlan {
    let classification = judge_line(line, &Registry::default());
    let plan = plan_command(&classification, inventory, &Profile::default(), Time::now());
    plan.unwrap().unwrap()
}

/// Returns the plan as its dialog shows it, and its dry run.
async fn preflight(writer: &PveWriter, plan: OperationPlan) -> (OperationPlan, DryRun) {
    let folder = tempfile::tempdir().unwrap();
    let operator = Operator::without_cluster(folder.path());
    operator.preflight(Writer::Proxmox(writer), plan).await
}

async fn dry_run_of(writer: &PveWriter, plan: &OperationPlan) -> DryRun {
    let (_, dry_run) = preflight(writer, plan.clone()).await;
    dry_run
}

/// Confirms the plan as a user would, and executes it.
async fn confirm_and_execute(writer: &PveWriter, plan: OperationPlan) -> Outcome {
    let folder = tempfile::tempdir().unwrap();
    let operator = Operator::without_cluster(folder.path());
    let authorized = confirm(plan, DryRun::None);
    let executed = operator
        .execute(Writer::Proxmox(writer), authorized, &|_| {})
        .await;
    let journal = Journal::in_folder(folder.path());
    let text = std::fs::read_to_string(journal.path()).unwrap();
    assert_eq!(text.lines().count(), 2, "intent and outcome: {text}");
    executed.outcome
}

fn expect_done(outcome: Outcome) -> String {
    match outcome {
        Outcome::Done(message) => message,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn everything_that_the_token_may_see_is_read() {
    let lab = lab().await;
    let inventory = read_once(&settings(&lab, PveAccount::Console)).await;
    let proxy = guest(&inventory, 210);
    assert_eq!(
        proxy.addresses.as_deref().unwrap(),
        [redbutton::internal::domain::Text::from("172.16.100.10")]
    );
    assert_eq!(proxy.snapshots.as_ref().unwrap().len(), 1);
    assert!(proxy.config.iter().any(|(name, _)| &**name == "rootfs"));
    // Backups: a guest with one from last night, a guest with an old one, and a guest with none.
    assert!(matches!(proxy.last_backup, Some(Some(_))));
    let old = guest(&inventory, 213).last_backup.unwrap().unwrap();
    assert!(Time::now().duration_since(old).as_hours() > 8 * 24);
    assert_eq!(guest(&inventory, 214).last_backup, Some(None));
    // A VM's addresses come from its guest agent.
    assert!(guest(&inventory, 215).addresses.is_some());
    let state = inventory.proxmox.values().next().unwrap();
    assert!(state.missing.is_empty(), "{:?}", state.missing);
    assert_eq!(&*state.nodes[0].version, "9.1.2");
}

#[tokio::test]
async fn backups_are_unknown_without_the_privilege_to_see_them() {
    let lab = lab().await;
    let inventory = read_once(&settings(&lab, PveAccount::Auditor)).await;
    let state = inventory.proxmox.values().next().unwrap();
    assert_eq!(state.guests.len(), 12);
    assert!(state.guests.iter().all(|guest| guest.last_backup.is_none()));
    assert_eq!(&*state.missing[0].privilege, "Datastore.Allocate");
}

#[tokio::test]
async fn a_token_limited_to_some_guests_shows_them_and_warns_of_more() {
    let lab = lab().await;
    let inventory = read_once(&settings(&lab, PveAccount::Narrow)).await;
    let state = inventory.proxmox.values().next().unwrap();
    let ids: Vec<u32> = state.guests.iter().map(|guest| guest.id).collect();
    assert_eq!(ids, [210, 211, 212, 213, 215, 216]);
    let reason = limited_reason(&inventory);
    assert!(
        reason.contains("no VM.Audit on /vms: only 6 guests are shown, 6 of them through a per-guest permission; there may be more"),
        "{reason}"
    );
}

#[tokio::test]
async fn a_wrong_token_is_reported() {
    let lab = lab().await;
    let mut settings = settings(&lab, PveAccount::Console);
    settings.credentials = Credentials::Token {
        id: PveAccount::Console.token_id().into(),
        secret: "another".to_owned().into(),
    };
    let inventory = read_until(&settings, |inventory| !inventory.sources.is_empty()).await;
    let status = inventory.sources.values().next().unwrap();
    match &status.state {
        SourceState::Refused {
            why: reason,
            advice,
        } => {
            assert!(reason.starts_with("401"), "{reason}");
            assert!(advice.contains("token"), "{advice}");
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_guest_is_shut_down_and_started_and_the_list_is_up_to_date() {
    let lab = lab().await;
    let settings = settings(&lab, PveAccount::Console);
    let writer = PveWriter::connect(&settings).unwrap();
    let before = read_once(&settings).await;
    let shutdown = planned(
        &before,
        Operation::Guest(GuestOperation::Shutdown),
        container(210),
    )
    .unwrap();
    assert_eq!(dry_run_of(&writer, &shutdown).await, DryRun::None);
    assert_eq!(shutdown.commands, ["pct shutdown 210   # on wow-prox1"]);
    assert!(
        expect_done(confirm_and_execute(&writer, shutdown.clone()).await).ends_with("is stopped")
    );
    // The same plan fails now, because the guest's state has changed since it was shown.
    match confirm_and_execute(&writer, shutdown.clone()).await {
        Outcome::Failed(err) => assert!(err.contains("it was running, now it is stopped"), "{err}"),
        other => panic!("{other:?}"),
    }
    assert!(matches!(
        dry_run_of(&writer, &shutdown).await,
        DryRun::Refused(_)
    ));
    let after = read_until(&settings, is_loaded).await;
    assert_eq!(&*guest(&after, 210).status, "stopped");
    assert!(
        planned(
            &after,
            Operation::Guest(GuestOperation::Shutdown),
            container(210)
        )
        .is_err()
    );
    let start = planned(
        &after,
        Operation::Guest(GuestOperation::Start),
        container(210),
    )
    .unwrap();
    assert!(expect_done(confirm_and_execute(&writer, start).await).ends_with("is running"));
}

#[tokio::test]
async fn password_login_can_change_guests_and_renews_a_rejected_ticket() {
    let lab = lab().await;
    let (user, password) = lab.pve_login();
    let by_user = |password: &str| ProxmoxSettings {
        credentials: Credentials::Password {
            username: user.into(),
            password: password.to_owned().into(),
        },
        ..settings(&lab, PveAccount::Console)
    };
    let settings = by_user(password);
    let before = read_once(&settings).await;
    let stop = planned(
        &before,
        Operation::Guest(GuestOperation::Stop),
        container(210),
    )
    .unwrap();
    let writer = PveWriter::connect(&settings).unwrap();
    assert_eq!(dry_run_of(&writer, &stop).await, DryRun::None);
    // The host's key is rotated between the dry run and the confirmation.
    lab.void_pve_tickets();
    assert!(expect_done(confirm_and_execute(&writer, stop).await).ends_with("is stopped"));
    let after = read_once(&settings).await;
    let task = &after.proxmox.values().next().unwrap().tasks[0];
    assert_eq!((&*task.kind, &*task.user), ("vzstop", user));

    let start = planned(
        &after,
        Operation::Guest(GuestOperation::Start),
        container(210),
    )
    .unwrap();
    let bad_login = PveWriter::connect(&by_user("wrong")).unwrap();
    match confirm_and_execute(&bad_login, start).await {
        Outcome::Failed(err) => {
            assert!(
                err.contains("the login failed: authentication failure (401)"),
                "{err}"
            );
            assert!(
                err.contains("nothing was done") && !err.contains("wrong"),
                "{err}"
            );
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_snapshot_is_taken_restored_and_deleted() {
    let lab = lab().await;
    let settings = settings(&lab, PveAccount::Console);
    let writer = PveWriter::connect(&settings).unwrap();
    let before = read_once(&settings).await;
    let take = planned(
        &before,
        Operation::Guest(GuestOperation::TakeSnapshot(0)),
        container(212),
    )
    .unwrap();
    let message = expect_done(confirm_and_execute(&writer, take).await);
    assert!(
        message.contains(" of 212 ") && message.ends_with(" was taken"),
        "{message}"
    );
    let taken = read_once(&settings).await;
    let snapshots = guest(&taken, 212).snapshots.clone().unwrap();
    assert_eq!(snapshots.len(), 2);
    assert!(
        snapshots[0].name.starts_with("redbutton-"),
        "{}",
        snapshots[0].name
    );
    let second = snapshots[0].at.unwrap().as_second();

    let restore = planned(
        &taken,
        Operation::Guest(GuestOperation::Rollback(second)),
        container(212),
    )
    .unwrap();
    assert!(
        restore.impact[0].text.contains("is lost"),
        "{:?}",
        restore.impact
    );
    assert!(
        restore.commands[0].contains(" --start 1 "),
        "{:?}",
        restore.commands
    );
    assert_eq!(restore.needs().typed, *guest(&taken, 212).name);
    assert_eq!(dry_run_of(&writer, &restore).await, DryRun::None);
    // The guest was running, so it is started again.
    assert!(
        expect_done(confirm_and_execute(&writer, restore.clone()).await).ends_with("is running")
    );

    let delete = planned(
        &taken,
        Operation::Guest(GuestOperation::DeleteSnapshot(second)),
        container(212),
    )
    .unwrap();
    let message = expect_done(confirm_and_execute(&writer, delete.clone()).await);
    assert!(
        message.contains(" of 212 ") && message.ends_with(" was deleted"),
        "{message}"
    );
    assert_eq!(
        guest(&read_once(&settings).await, 212)
            .snapshots
            .as_ref()
            .unwrap()
            .len(),
        1
    );
    for stale_plan in [restore, delete] {
        match dry_run_of(&writer, &stale_plan).await {
            DryRun::Refused(err) => assert!(err.contains("the snapshot no longer exists"), "{err}"),
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
async fn actions_on_a_locked_guest_are_refused() {
    let lab = lab().await;
    let settings = settings(&lab, PveAccount::Console);
    let inventory = read_once(&settings).await;
    let vm = ObjectRef::new("qemu", "prox", "216");
    match planned(
        &inventory,
        Operation::Guest(GuestOperation::Shutdown),
        vm.clone(),
    ) {
        Err(Refusal::Locked(_, lock)) => assert_eq!(lock, "backup"),
        other => panic!("{other:?}"),
    }
    // A lock that was taken after the plan was shown is detected before the request.
    let mut unlocked = inventory.clone();
    let mut state =
        redbutton::internal::domain::PveState::clone(unlocked.proxmox.values().next().unwrap());
    for guest in &mut state.guests {
        guest.lock = "".into();
    }
    unlocked.apply(redbutton::internal::inventory::Update::Proxmox(
        "prox".into(),
        Arc::new(state),
    ));
    let shutdown = planned(&unlocked, Operation::Guest(GuestOperation::Shutdown), vm).unwrap();
    let writer = PveWriter::connect(&settings).unwrap();
    match confirm_and_execute(&writer, shutdown).await {
        Outcome::Failed(err) => assert!(err.contains("locked (backup)"), "{err}"),
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_missing_privilege_is_reported_by_the_dry_run_and_by_the_server() {
    let lab = lab().await;
    let settings = settings(&lab, PveAccount::Auditor);
    let inventory = read_once(&settings).await;
    let writer = PveWriter::connect(&settings).unwrap();
    let stop = planned(
        &inventory,
        Operation::Guest(GuestOperation::Stop),
        container(210),
    )
    .unwrap();
    assert_eq!(
        dry_run_of(&writer, &stop).await,
        DryRun::Refused("the token lacks VM.PowerMgmt on /vms/210".into())
    );
    match confirm_and_execute(&writer, stop).await {
        Outcome::Failed(err) => assert!(
            err.contains("Permission check failed (/vms/210, VM.PowerMgmt)"),
            "{err}"
        ),
        other => panic!("{other:?}"),
    }
    let after = read_once(&settings).await;
    assert_eq!(&*guest(&after, 210).status, "running");
}

#[tokio::test]
async fn destroying_a_guest_is_always_refused() {
    let lab = lab().await;
    let inventory = read_once(&settings(&lab, PveAccount::Console)).await;
    let seed_lab = redbutton::internal::config::profile("seed-lab").unwrap();
    for (profile, hint) in [(Profile::default(), "on its host"), (seed_lab, "--check")] {
        let object = container(210);
        match plan_operation(
            &inventory,
            &profile,
            Operation::Guest(GuestOperation::Destroy),
            &[object],
            Time::now(),
        ) {
            Err(refusal @ Refusal::Elsewhere(..)) => {
                assert!(refusal.to_string().contains(hint), "{refusal}")
            }
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
async fn a_task_log_is_read_to_the_last_line() {
    let lab = lab().await;
    let settings = settings(&lab, PveAccount::Console);
    let inventory = read_once(&settings).await;
    let state = inventory.proxmox.values().next().unwrap();
    let failed = state.tasks.iter().find(|task| task.failed()).unwrap();
    let mut log = String::new();
    proxmox::task_log(&settings, RequestTimeout::default(), &failed.upid, |part| {
        log.push_str(&part);
        std::future::ready(true)
    })
    .await
    .unwrap();
    assert!(log.contains("ERROR: Backup of VM 213 failed"), "{log}");
    assert_eq!(log.lines().last(), Some("TASK ERROR: job errors"));
}
