//! The fix screen, driven by keys and by replies.

use std::{collections::BTreeMap, path::Path, time::Duration};

use crossterm::event::KeyCode;
use ratatui::{Terminal, backend::TestBackend};

use super::protocol::{FixJob, FixReply, FixRequest, FixResult};
use crate::{
    domain::{
        Freshness, Kind, ObjectRef, Profile, Time,
        edit::{EditOp, FieldEdit, FieldPath, Proposal},
    },
    gate::{
        Glass, Outcome, Rules,
        git::{GitOutcome, PreparedFix},
    },
    gitops::{FileChange, Location, Patch, PatchCheck},
    insight::{
        diagnosis::{Cause, Diagnosis},
        incidents::{Incident, Scan, Severity},
    },
    inventory::Update,
    tui::{
        App, Background, Keymap, StartMode, Theme,
        app::Screen,
        channel::{Event, Job},
        diagnosis::state::Guide,
        masked_view,
        update::{apply, on_event},
    },
};

const COMMIT: &str = "3f2c1abd90e1f4a6b8d0c2e4f6a8b0d2c4e6f8a0";
const TITLE: &str = "sonarr is killed at its memory limit of 512Mi";
const MANIFEST: &str = "kind: Deployment
spec:
  template:
    spec:
      containers:
        - name: app
          resources:
            limits:
              memory: 512Mi # measured in May
";

fn deployment() -> ObjectRef {
    ObjectRef::new("Deployment", "media", "sonarr")
}

fn diagnosis() -> Diagnosis {
    Diagnosis {
        subject: deployment(),
        state: "0/1 ready".into(),
        fault: true,
        on_its_way: false,
        causes: vec![Cause {
            id: "oom-killed".into(),
            title: TITLE.into(),
            confidence: 0.9,
            object: deployment(),
            evidence: Vec::new(),
            fix: Default::default(),
            why: String::new(),
            runbook: "oom-killed".into(),
            seen: Vec::new(),
        }],
        checks: Vec::new(),
        wanted: Vec::new(),
    }
}

fn prepared() -> PreparedFix {
    let file = "apps/sonarr/base/deployment.yaml";
    let check = |name: &str, ran, detail: &str| PatchCheck {
        name: name.into(),
        ran,
        detail: detail.into(),
    };
    let container = FieldPath::of(&["spec", "template", "spec", "containers"]).item("name", "app");
    PreparedFix {
        is_edited: false,
        message: None,
        proposal: Proposal {
            object: deployment(),
            summary: "Raise the memory limit of sonarr to 1Gi".into(),
            reason: "It was killed 12 times at 512Mi, and 1Gi is the next size of the profile."
                .into(),
            edits: vec![FieldEdit {
                path: container.keys(&["resources", "limits", "memory"]),
                op: EditOp::Set("1Gi".into()),
            }],
            new_manifest: None,
            notes: Vec::new(),
            method: crate::domain::edit::PatchMethod::Trace,
            ends: None,
            alternative: None,
            explains_recreation: false,
            fallbacks: Vec::new(),
            drops: Vec::new(),
            risks: Vec::new(),
            is_guess: false,
            is_chosen: false,
        },
        patch: Patch {
            location: Location {
                repository: "https://git.example/lab.git".into(),
                revision: "main".into(),
                checkout: "/home/me/lab".into(),
                file: file.into(),
                line: 9,
            },
            files: vec![FileChange {
                file: file.into(),
                before: Some(MANIFEST.into()),
                after: MANIFEST.replace("512Mi", "1Gi"),
            }],
            checks: vec![
                check("kustomize build", true, "only the limit differs"),
                check("server-side dry run", false, "no permission"),
            ],
            notes: vec!["apps/sonarr/overlays/test uses this base too".into()],
            blockers: Vec::new(),
            failures: Vec::new(),
            rendered: None,
        },
        app: Some(ObjectRef::new("Application", "argocd", "media")),
    }
}

fn scanned(app: &mut App, is_broken: bool) {
    let incident = Incident {
        id: "oom".into(),
        severity: Severity::Critical,
        title: TITLE.into(),
        root: deployment(),
        cause: "oom-killed".into(),
        confidence: 0.9,
        since: None,
        evidence: String::new(),
        holds_up: Vec::new(),
        subject: deployment(),
    };
    let scan = Scan {
        incidents: Vec::from_iter(is_broken.then_some(incident)),
        ..Scan::default()
    };
    apply(app, Event::Scanned(Box::new(scan), Duration::ZERO));
}

fn press(app: &mut App, code: KeyCode) {
    apply(app, Event::Key(code.into()));
}

fn type_in(app: &mut App, text: &str) {
    text.chars().for_each(|c| press(app, KeyCode::Char(c)));
}

fn tick(app: &mut App, second: i64) {
    apply(app, Event::Tick(Time::from_second(second).unwrap()));
    // `scanned` supplies the results of scans
    app.outbox.retain(|job| !matches!(job, Job::Scan { .. }));
}

/// Takes the only request.
fn request(app: &mut App) -> FixRequest {
    match (app.outbox.pop(), app.outbox.is_empty()) {
        (Some(Job::Fix(request)), true) => request,
        _ => panic!("expected one request"),
    }
}

fn reply(app: &mut App, id: u64, result: Result<FixResult, String>) {
    on_event(app, Event::Fix(FixReply { id, result }));
}

/// Opens the fix for a cause, and answers with `result`.
fn opened(result: Result<PreparedFix, &str>) -> (App, u64) {
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let keys = Keymap::new(&BTreeMap::new()).unwrap();
    let mut app = App::new(
        Profile::default(),
        theme,
        keys,
        StartMode::Live,
        Time::UNIX_EPOCH,
    )
    .with_glass(Glass::default(), 15)
    .with_rules(Rules::default(), true);
    scanned(&mut app, true);
    let mut guide = Guide::new(deployment());
    guide.set_diagnosis(diagnosis().into(), app.now);
    app.stack.push(Screen::Guide(Box::new(guide)));
    type_in(&mut app, "f");
    let id = request(&mut app).id;
    let result = result.map(|fix| FixResult::Prepared(Box::new(fix)));
    reply(&mut app, id, result.map_err(String::from));
    (app, id)
}

/// Returns the screen below the header.
fn screen(app: &mut App, width: u16, height: u16) -> String {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
    let rows = terminal.backend().buffer().content.chunks(width.into());
    let rows = rows.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>());
    let rows: Vec<String> = rows.skip(2).map(|row| row.trim_end().into()).collect();
    rows.join("\n")
}

#[track_caller]
fn assert_shows(app: &mut App, text: &str) {
    let screen = screen(app, 140, 40);
    assert!(screen.contains(text), "no `{text}` in\n{screen}");
}

fn done(text: &str) -> Result<FixResult, String> {
    Ok(FixResult::Executed(Ok(GitOutcome {
        outcome: Outcome::Done(text.into()),
        commit: Some(COMMIT.into()),
    })))
}

/// Opens the dialog for the commit.
async fn ask_to_commit(app: &mut App) {
    type_in(app, "c");
    let FixRequest {
        id,
        job: FixJob::Plan(gate, change, fix, ..),
    } = request(app)
    else {
        panic!("no commit was planned");
    };
    let cluster = crate::gate::git::ClusterState::unread();
    let plan = gate.plan(change, &fix, &cluster).await.unwrap();
    reply(app, id, Ok(FixResult::Planned(Box::new(plan))));
}

async fn commit(app: &mut App) {
    ask_to_commit(app).await;
    apply(app, Event::Quiet);
    type_in(app, "y");
    let id = request(app).id;
    reply(app, id, done("committed 3f2c1ab on main"));
}

#[test]
fn patch_at_three_sizes() {
    let (mut app, _) = opened(Ok(prepared()));
    for (width, height) in [(80, 24), (120, 40), (200, 50)] {
        let name = format!("patch-{width}x{height}");
        insta::assert_snapshot!(name, screen(&mut app, width, height));
    }
}

#[test]
fn without_a_patch_the_reason_is_shown_and_no_key_acts() {
    let (mut app, _) = opened(Err("the fix is on the NAS, not in Git"));
    assert_shows(&mut app, "No patch   the fix is on the NAS, not in Git");
    type_in(&mut app, "vecprs");
    assert!(app.outbox.is_empty() && app.modal.is_none());
}

#[test]
fn blocked_patch_is_not_committed() {
    let mut fix = prepared();
    fix.patch.blockers.push("uncommitted changes".into());
    let (mut app, _) = opened(Ok(fix));
    type_in(&mut app, "cp");
    assert!(app.outbox.is_empty());
    assert_shows(&mut app, "Blocked    ✖ uncommitted changes");
}

#[test]
fn only_a_valid_value_is_prepared() {
    let (mut app, _) = opened(Ok(prepared()));
    type_in(&mut app, "vx");
    press(&mut app, KeyCode::Enter);
    assert!(app.outbox.is_empty() && app.notice.is_some());
    (0..4).for_each(|_| press(&mut app, KeyCode::Backspace));
    type_in(&mut app, "2Gi");
    press(&mut app, KeyCode::Enter);
    let FixJob::Prepare(_, proposal) = request(&mut app).job else {
        panic!("nothing was prepared");
    };
    assert_eq!(proposal.value().as_deref(), Some("2Gi"));
}

#[tokio::test]
async fn neither_enter_nor_a_key_typed_ahead_confirms() {
    let (mut app, _) = opened(Ok(prepared()));
    ask_to_commit(&mut app).await;
    type_in(&mut app, "y");
    apply(&mut app, Event::Quiet);
    press(&mut app, KeyCode::Tab);
    apply(&mut app, Event::Quiet);
    press(&mut app, KeyCode::Enter);
    assert!(app.outbox.is_empty());
    insta::assert_snapshot!("commit-80x24", screen(&mut app, 80, 24));
}

#[tokio::test]
async fn committed_fix_is_resumed_and_nothing_is_claimed_before_it_is_seen() {
    let (mut app, id) = opened(Ok(prepared()));
    commit(&mut app).await;
    press(&mut app, KeyCode::Esc);
    tick(&mut app, 1);
    assert!(matches!(request(&mut app).job, FixJob::Locate(..)));
    type_in(&mut app, "f");
    assert!(app.outbox.is_empty());
    assert_shows(&mut app, "the commit is only in the checkout");
    app.fixes.get_mut(&id).unwrap().busy = Some(super::state::Work::Pushing);
    reply(&mut app, id, done("pushed 3f2c1ab to origin/main"));
    assert_shows(&mut app, "Argo CD app media cannot be read");
    scanned(&mut app, false);
    tick(&mut app, 2);
    assert_shows(&mut app, "Works      · not yet");
    // What is not read is not resolved.
    tick(&mut app, 20);
    assert_shows(&mut app, "Works      · not yet");
    for kind in Kind::ALL.iter().filter(|kind| **kind != Kind::App) {
        app.inventory
            .apply(Update::Freshness(*kind, Freshness::Live(app.now)));
    }
    tick(&mut app, 40);
    tick(&mut app, 41);
    assert_shows(&mut app, "Works      ● the incident is resolved");
    type_in(&mut app, "W");
    assert_shows(&mut app, "sync not seen");
}
