//! The console plans a change again when it is confirmed, and no approval skips the backup rule.

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use redbutton::internal::{
    domain::{Key, Kind, Object, Time},
    gate::{DryRun, Glass},
    inventory::{ObjectChange, Update},
    journal::Registry,
    sources::dump,
    tui::{App, Event, Job},
};
use serde_json::{Value, json};

use super::{
    claim, cluster,
    explain::Objects,
    reach::{application, snapshot, volume},
};
use crate::common::{
    dump::now,
    render::drawn,
    screen::{self, key, press, update},
};

/// A console on these objects, with the glass broken.
pub(super) fn console(objects: &Objects, approved: &str) -> App {
    let read = dump::read(objects.write().path()).unwrap();
    let mut glass = Glass::default();
    glass
        .smash(&read.inventory.identity.context, "a test", Time::MAX)
        .unwrap();
    let app = screen::app_on(read, screen::theme("dark"));
    app.with_glass(glass, 15)
        .with_registry(Registry::parse(approved))
}

fn with(more: Value) -> Objects {
    let mut objects = volume();
    objects.0.push(more);
    objects
}

fn saved() -> Objects {
    with(snapshot("copy", &now().to_string()))
}

/// Finds every tool and passes every dry run. Returns whether anything is sent or run.
fn sends(app: &mut App, mut jobs: Vec<Job>) -> bool {
    while let Some(job) = jobs.pop() {
        jobs.extend(match job {
            Job::Run { .. } | Job::Execute { .. } => return true,
            Job::FindTool(line) => update(app, Event::ToolFound(line)),
            Job::DryRun(id, plan, ..) => update(app, Event::DryRunEnded(id, plan, DryRun::Passed)),
            _ => Vec::new(),
        });
    }
    false
}

pub(super) fn type_command(app: &mut App, line: &str) -> bool {
    press(app, &format!(":{line}"));
    let jobs = key(app, KeyCode::Enter);
    sends(app, jobs)
}

fn delete_first_pvc(app: &mut App) {
    press(app, ":pvc<enter>");
    let ctrl_d = KeyEvent::new(KeyCode::Char('d'), KeyModifiers::CONTROL);
    let jobs = update(app, Event::Key(ctrl_d));
    assert!(!sends(app, jobs));
}

pub(super) fn confirm(app: &mut App, text: &str) -> bool {
    update(app, Event::Tick(now() + Duration::from_secs(90)));
    update(app, Event::Quiet);
    press(app, text);
    key(app, KeyCode::Tab);
    update(app, Event::Quiet);
    let jobs = key(app, KeyCode::Char('y'));
    sends(app, jobs)
}

fn change(app: &mut App, change: ObjectChange) {
    update(app, Event::Update(Box::new(Update::Changes(vec![change]))));
}

fn delete_snapshot(app: &mut App) {
    change(
        app,
        ObjectChange::Gone(Kind::VolumeSnapshot, Key::new("db", "copy")),
    );
}

fn assert_shows(app: &mut App, text: &str) {
    let shown = drawn(app, 160, 50);
    assert!(
        crate::common::dialog::text(&shown).contains(text),
        "{shown}"
    );
}

#[test]
fn nothing_is_sent_if_the_backup_is_deleted_during_the_dialog() {
    let mut app = console(&saved(), "");
    delete_first_pvc(&mut app);
    assert!(confirm(&mut app, "data"), "{}", drawn(&mut app, 160, 50));

    let mut app = console(&saved(), "");
    delete_first_pvc(&mut app);
    delete_snapshot(&mut app);
    assert!(!confirm(&mut app, "data"));
    assert_shows(&mut app, "the backup of PVC db/data was proven");
    assert!(!confirm(&mut app, "data"));
}

#[test]
fn nothing_runs_if_a_command_reaches_a_pvc_that_was_not_shown() {
    for (command, text) in [
        ("kubectl delete ns db", "lose the data of db"),
        ("kubectl delete pvc --all -n db", "lose the data of data"),
        (
            "helm upgrade x ./chart -n db --take-ownership",
            "delete without a backup",
        ),
    ] {
        let mut app = console(&volume(), "");
        assert!(!type_command(&mut app, command));
        assert!(confirm(&mut app, text), "{}", drawn(&mut app, 160, 50));

        let mut app = console(&volume(), "");
        type_command(&mut app, command);
        let later = cluster(claim("later").into());
        let pvc = later.claims.find("db", "later").unwrap().clone();
        change(&mut app, ObjectChange::Put(Object::Claim(pvc)));
        assert!(!confirm(&mut app, text), "{command}");
        assert_shows(&mut app, "PVC db/later was not shown");
    }
}

#[test]
fn an_approved_command_runs_at_once_only_if_it_reaches_no_data() {
    let approved = "argocd app set *\nargocd app sync *\nhelm upgrade *";
    let pruned = with(application(&json!({}), false));
    let runs = |objects: &Objects, line: &str| type_command(&mut console(objects, approved), line);
    assert!(runs(
        &pruned,
        "argocd app set demo --revision-history-limit 5"
    ));
    assert!(runs(&pruned, "argocd app sync demo"));
    assert!(runs(&pruned, "helm upgrade x ./chart -n web"));
    assert!(!runs(
        &pruned,
        "argocd app set demo --sync-policy automated --auto-prune"
    ));
    assert!(!runs(
        &saved(),
        "helm upgrade x ./chart -n db --take-ownership"
    ));
    let options = json!({"argocd.argoproj.io/sync-options": "Force=true,Replace=true"});
    let recreated = with(application(&json!({}), true)).patch(
        "PersistentVolumeClaim",
        json!({"metadata": {"annotations": options}}),
    );
    assert!(!runs(&recreated, "argocd app sync demo --async"));
}

#[test]
fn a_command_that_reaches_data_needs_the_override_and_cannot_be_approved() {
    let mut app = console(&volume(), "");
    type_command(&mut app, "helm upgrade x ./chart -n db --take-ownership");
    assert_shows(&mut app, "can delete 1 PVC: db/data");
    assert!(!drawn(&mut app, 160, 50).contains("from now on"));
    assert!(!confirm(&mut app, ""));
}

#[test]
fn a_shell_line_needs_the_text_that_its_commands_need() {
    let spec = json!({"spec": {"replicas": 2}});
    let objects = volume().add("apps/v1", "Deployment", "db/api", spec);
    let line = "kubectl annotate deploy/api -n db a=b; kubectl scale deploy/api -n db --replicas=0";
    for (text, is_confirmed) in [("", false), ("api", true)] {
        let mut app = console(&objects, "");
        assert!(!type_command(&mut app, line));
        assert_shows(&mut app, "deploy/db/api: ");
        assert_eq!(confirm(&mut app, text), is_confirmed, "{text}");
    }
}

#[test]
fn a_change_of_unknown_effect_is_not_offered_for_approval_while_a_volume_is_not_kept() {
    let line = "kubectl annotate app demo -n argocd argocd.argoproj.io/deletion-approved=now";
    for (policy, is_offered) in [("Delete", false), ("Retain", true)] {
        let spec = json!({"spec": {"persistentVolumeReclaimPolicy": policy}});
        let mut app = console(&volume().patch("PersistentVolume", spec), "");
        assert!(!type_command(&mut app, line));
        assert_shows(&mut app, "It is not known whether it deletes volumes");
        let shown = drawn(&mut app, 160, 50);
        assert_eq!(shown.contains("from now on"), is_offered, "{shown}");
    }
}
