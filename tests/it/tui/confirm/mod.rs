//! The confirmation dialog: its layout at three sizes and with long content, and the keys that
//! confirm it.

use crate::common::{dump::now, render, screen};
mod input;
mod opening;

use std::{collections::BTreeMap, time::Duration};

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use redbutton::internal::{
    domain::{Custom, Freshness, Key, Kind, Object, Pod},
    gate::{DryRun, Glass, OperationPlan, Rules},
    inventory::{Identity, ObjectChange, Update},
    tui::{App, Event, Job},
};
use render::drawn;
use screen::{key, press, update};
use serde_json::{Value, json};

/// Returns an app on OpenShift with the glass closed.
fn app_with_closed_glass(rules: Rules) -> App {
    let mut app = screen::app(true)
        .with_glass(Glass::default(), 15)
        .with_rules(rules, false);
    let openshift = Identity {
        context: "dump".into(),
        openshift: "4.20.6".into(),
        ..Identity::default()
    };
    update(
        &mut app,
        Event::Update(Box::new(Update::Identity(openshift))),
    );
    app
}

/// Returns an app on OpenShift with the glass just broken.
fn armed(rules: Rules) -> App {
    let mut app = app_with_closed_glass(rules);
    press(&mut app, "Bto look at it");
    update(
        &mut app,
        Event::Key(KeyEvent::new(KeyCode::Char('s'), KeyModifiers::CONTROL)),
    );
    app
}

/// Selects a row, picks the action menu entry at index `down` and opens the confirmation dialog
/// with the given dry-run result.
fn open_dialog(app: &mut App, row: &str, down: usize, dry_run: DryRun) -> OperationPlan {
    press(app, row);
    press(app, "x");
    press(app, &"<down>".repeat(down));
    let (id, plan) = requested_dry_run(key(app, KeyCode::Enter));
    update(app, Event::DryRunEnded(id, plan.clone(), dry_run));
    *plan
}

/// Returns the ID and the plan of the dry run among `jobs`.
fn requested_dry_run(jobs: Vec<Job>) -> (u64, Box<OperationPlan>) {
    let requested = jobs.into_iter().find_map(|job| match job {
        Job::DryRun(id, plan, ..) => Some((id, plan)),
        _ => None,
    });
    requested.expect("a plan should be sent for a dry run")
}

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 40), (200, 50)];
const PVC: &str = ":pvc<enter>/plex-config<enter>";
const NODE: &str = ":nodes<enter>/node2<enter>";
const HOMER: &str = ":deploy<enter>/homer<enter>";

#[test]
fn dialog_at_three_sizes() {
    for (name, row, down) in [("claim", PVC, 2), ("drain", NODE, 1), ("restart", HOMER, 0)] {
        for (width, height) in SIZES {
            let mut app = armed(Rules::default());
            open_dialog(&mut app, row, down, DryRun::Passed);
            update(&mut app, Event::Quiet);
            insta::assert_snapshot!(
                format!("{name}-{width}x{height}"),
                drawn(&mut app, width, height)
            );
        }
    }
}

/// Adds `count` pods to the node.
fn add_pods(app: &mut App, count: usize) {
    for nth in 0..count {
        let mut pod = Pod {
            node: Some("wow-ocp-node2".into()),
            phase: "Running".into(),
            ..Pod::default()
        };
        pod.meta.key = Key::new("crowd", &format!("pod-{nth:02}"));
        pod.meta.uid = format!("crowd-{nth}").into();
        pod.meta.resource_version = "1".into();
        let change = ObjectChange::Put(Object::Pod(pod.into()));
        update(app, Event::Update(Box::new(Update::Changes(vec![change]))));
    }
}

#[test]
fn thirty_affected_objects_scroll_while_the_question_stays_visible() {
    let mut app = armed(Rules::default());
    add_pods(&mut app, 30);
    open_dialog(&mut app, NODE, 1, DryRun::Passed);
    update(&mut app, Event::Quiet);
    control(&mut app, 'o');
    let mut seen = String::new();
    let top = drawn(&mut app, 80, 24);
    assert!(top.contains("more lines below: ↓"), "{top}");
    for _ in 0..120 {
        let shown = drawn(&mut app, 80, 24);
        for always in [
            "DESTRUCTIVE OPERATION DETECTED",
            " dump ╮",
            "Proceed?",
            "esc cancel",
        ] {
            assert!(shown.contains(always), "{always}\n{shown}");
        }
        seen.push_str(&shown);
        update(&mut app, Event::Quiet);
        key(&mut app, KeyCode::Down);
    }
    for nth in 0..30 {
        let name = format!("crowd/pod-{nth:02}");
        assert!(seen.contains(&name), "{name}\n{seen}");
    }
    assert!(drawn(&mut app, 80, 24).contains("lines above: ↑"));
    // Scrolling stops at the bottom, so a single Up moves the view again.
    let last = drawn(&mut app, 80, 24);
    key(&mut app, KeyCode::Up);
    assert_ne!(drawn(&mut app, 80, 24), last);
    key(&mut app, KeyCode::Home);
    assert!(drawn(&mut app, 80, 24).contains("more lines below: ↓"));
}

#[test]
fn batch_of_thirty_is_summarized() {
    for (width, height) in SIZES {
        let mut app = armed(Rules::default());
        add_pods(&mut app, 30);
        press(&mut app, ":pods<enter>/crowd<enter>");
        press(&mut app, &"m".repeat(30));
        open_dialog(&mut app, "", 2, DryRun::Passed);
        update(&mut app, Event::Quiet);
        insta::assert_snapshot!(
            format!("batch-{width}x{height}"),
            drawn(&mut app, width, height)
        );
    }
}

/// Adds a custom resource, which is stored as JSON, to the inventory.
fn put(app: &mut App, kind: &str, (namespace, name): (&str, &str), body: Value) {
    let mut custom = Custom {
        api_version: "velero.io/v1".into(),
        kind: kind.into(),
        body,
        ..Custom::default()
    };
    custom.meta.key = Key::new(namespace, name);
    let change = ObjectChange::Put(Object::Custom(custom.into()));
    update(app, Event::Update(Box::new(Update::Changes(vec![change]))));
}

#[test]
fn the_offer_to_back_up_follows_what_is_read_while_the_dialog_is_open() {
    let set_snapshots = |app: &mut App, freshness: Freshness| {
        let change = Update::Freshness(Kind::VolumeSnapshot, freshness);
        update(app, Event::Update(Box::new(change)));
        update(app, Event::Tick(now()));
    };
    let offers_backup = |app: &mut App| drawn(app, 120, 40).contains("ctrl-n to back up now");
    let mut app = armed(Rules::default());
    set_snapshots(&mut app, Freshness::Waiting);
    open_dialog(&mut app, PVC, 2, DryRun::Passed);
    assert!(!offers_backup(&mut app));

    let class = json!({"driver": "topolvm.io", "deletionPolicy": "Delete"});
    put(&mut app, "VolumeSnapshotClass", ("", "thin"), class);
    set_snapshots(&mut app, Freshness::Live(now()));
    assert!(offers_backup(&mut app));

    set_snapshots(&mut app, Freshness::NotInstalled);
    assert!(!offers_backup(&mut app));

    set_snapshots(&mut app, Freshness::Live(now()));
    control(&mut app, 'n');
    let shown = drawn(&mut app, 120, 40);
    assert!(shown.contains("▶ VolumeSnapshot"), "{shown}");
}

#[test]
fn dialog_names_autoscalers_of_the_workload() {
    let target = json!({"kind": "Deployment", "name": "homer"});
    let dialog_with = |kind: &str, spec: Value, down: usize| {
        let mut app = armed(Rules::default());
        put(&mut app, kind, ("homer", "scaler"), json!({"spec": spec}));
        open_dialog(&mut app, HOMER, down, DryRun::Passed);
        control(&mut app, 'o');
        crate::common::dialog::text(&drawn(&mut app, 200, 50))
    };
    let hpa = json!({"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 6});
    let keda = json!({"scaleTargetRef": {"name": "homer"}, "maxReplicaCount": 9});
    let vpa = json!({"targetRef": target});
    for (kind, spec, down, expected) in [
        (
            "HorizontalPodAutoscaler",
            &hpa,
            1,
            "hpa/scaler keeps it at 2 to 6 pods and resets",
        ),
        (
            "HorizontalPodAutoscaler",
            &hpa,
            2,
            "2 to 6 pods, and is inactive until",
        ),
        (
            "HorizontalPodAutoscaler",
            &hpa,
            0,
            "hpa/scaler keeps it at 2 to 6 pods",
        ),
        (
            "ScaledObject",
            &keda,
            2,
            "0 to 9 pods, and starts it again when a trigger fires",
        ),
        (
            "VerticalPodAutoscaler",
            &vpa,
            0,
            "vpa/scaler sets the requests of new pods",
        ),
    ] {
        let shown = dialog_with(kind, spec.clone(), down);
        assert!(shown.contains(expected), "{kind}: {expected}\n{shown}");
    }
}

#[test]
fn backup_without_volume_data_does_not_count() {
    let mut app = armed(Rules::default());
    let at = "2026-11-23T01:28:21Z";
    let status = json!({"phase": "Completed", "startTimestamp": at, "completionTimestamp": at});
    let spec = json!({"includedNamespaces": ["media"], "defaultVolumesToFsBackup": false});
    let backup = ("openshift-adp", "nightly-media");
    put(
        &mut app,
        "Backup",
        backup,
        json!({"spec": spec, "status": status}),
    );
    let plan = open_dialog(&mut app, PVC, 2, DryRun::Passed);
    assert_eq!(plan.needs().typed, "lose the data of plex-config");
    let mut impact_lines = plan.impact.iter();
    let is_listed = impact_lines.any(|line| line.text.contains("has only the manifest"));
    assert!(is_listed, "{:?}", plan.impact);
}

#[test]
fn replica_count_is_editable_in_the_menu() {
    let mut app = armed(Rules::default());
    press(&mut app, HOMER);
    press(&mut app, "x<down>");
    assert!(drawn(&mut app, 120, 40).contains("▶ scale to 2"));
    press(&mut app, "<right>");
    assert!(drawn(&mut app, 120, 40).contains("▶ scale to 3"));
    press(&mut app, "12");
    assert!(drawn(&mut app, 120, 40).contains("▶ scale to 12"));
    let (_, plan) = requested_dry_run(key(&mut app, KeyCode::Enter));
    let commands = plan.commands;
    assert!(commands[0].ends_with("--replicas=12"), "{commands:?}");
}

fn control(app: &mut App, letter: char) -> Vec<Job> {
    let key = KeyEvent::new(KeyCode::Char(letter), KeyModifiers::CONTROL);
    update(app, Event::Key(key))
}

fn executes(jobs: &[Job]) -> bool {
    jobs.iter().any(|job| matches!(job, Job::Execute { .. }))
}

#[test]
fn only_a_deliberate_key_press_confirms() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, HOMER, 0, DryRun::Passed);
    // Keys typed before the dialog accepts input.
    for code in [KeyCode::Tab, KeyCode::Char('y')] {
        assert!(!executes(&key(&mut app, code)));
    }
    update(&mut app, Event::Quiet);
    // A burst of keys, as from an unbracketed paste, and then a key held down.
    for _ in 0..1000 {
        assert!(!executes(&key(&mut app, KeyCode::Tab)));
        assert!(!executes(&key(&mut app, KeyCode::Char('y'))));
    }
    key(&mut app, KeyCode::Tab);
    for _ in 0..1000 {
        assert!(!executes(&key(&mut app, KeyCode::Char('y'))));
    }
    update(&mut app, Event::Paste("y".repeat(10_000)));
    assert!(!executes(&key(&mut app, KeyCode::Enter)));
    update(&mut app, Event::Quiet);
    assert!(!executes(&key(&mut app, KeyCode::Enter)));
    update(&mut app, Event::Quiet);
    assert!(executes(&key(&mut app, KeyCode::Char('y'))));
}

#[test]
fn y_alone_confirms_where_no_text_is_typed() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, HOMER, 0, DryRun::Passed);
    update(&mut app, Event::Quiet);
    assert!(drawn(&mut app, 80, 24).contains("press y to confirm"));
    assert!(executes(&key(&mut app, KeyCode::Char('y'))));
}

#[test]
fn a_long_command_is_confirmed_only_after_all_of_it_was_on_screen() {
    let mut app = armed(Rules::default());
    let settings: Vec<String> = (0..200).map(|nth| format!("--set k{nth:03}=v")).collect();
    let line = format!("helm upgrade plex ./plex {}", settings.join(" "));
    type_command(&mut app, &line);
    update(&mut app, Event::Quiet);
    let mut seen = drawn(&mut app, 80, 24);
    let mut pages = 1;
    while drawn(&mut app, 80, 24).contains("still to read") {
        update(&mut app, Event::Quiet);
        assert!(!runs(&key(&mut app, KeyCode::Char('y'))), "{seen}");
        // End skips no line that must be read.
        key(&mut app, KeyCode::End);
        seen.push_str(&drawn(&mut app, 80, 24));
        pages += 1;
    }
    assert!(pages > 2, "{seen}");
    for nth in 0..200 {
        assert!(seen.contains(&format!("k{nth:03}=v")), "{nth}\n{seen}");
    }
    key(&mut app, KeyCode::Home);
    drawn(&mut app, 80, 24);
    update(&mut app, Event::Quiet);
    assert!(runs(&key(&mut app, KeyCode::Char('y'))));
}

#[test]
fn staging_and_committing_need_no_glass_but_a_push_of_unknown_effect_does() {
    let reaches_prompt = |line: &str| {
        let mut app = app_with_closed_glass(Rules::default());
        type_command(&mut app, line);
        drawn(&mut app, 120, 40).contains("Reason?")
    };
    for line in ["git -C lab add apps", "git commit -m fix"] {
        assert!(!reaches_prompt(line), "{line}");
    }
    for line in [
        "git commit -m fix && git push",
        "git -c core.editor=x commit",
        "git reset --hard",
    ] {
        assert!(reaches_prompt(line), "{line}");
    }
}

#[test]
fn nothing_is_executed_if_the_glass_expires_during_the_dialog() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, NODE, 0, DryRun::Passed);
    update(&mut app, Event::Tick(now() + Duration::from_secs(16 * 60)));
    update(&mut app, Event::Quiet);
    key(&mut app, KeyCode::Tab);
    update(&mut app, Event::Quiet);
    assert!(!executes(&key(&mut app, KeyCode::Char('y'))));
    let shown = drawn(&mut app, 120, 40);
    assert!(shown.contains("Reason?"), "{shown}");
}

#[test]
fn raised_tier_requires_stronger_confirmation() {
    let raised = BTreeMap::from([("workload.restart".to_owned(), "catastrophe".to_owned())]);
    let mut app = armed(Rules::new(&raised, 30).unwrap());
    // Restart is now listed after the lower-tier actions.
    open_dialog(&mut app, HOMER, 2, DryRun::Passed);
    update(&mut app, Event::Quiet);
    let shown = drawn(&mut app, 120, 40);
    for expected in [
        "raises workload.restart to the tier catastrophe",
        "Type \"homer\"",
        "confirm in 30 s",
    ] {
        assert!(shown.contains(expected), "{expected}\n{shown}");
    }
}

fn runs(jobs: &[Job]) -> bool {
    let is_run = |job: &Job| matches!(job, Job::Run { .. });
    jobs.iter().any(is_run)
}

/// Types a command and passes the dry run of the resulting plan.
fn type_command(app: &mut App, line: &str) {
    press(app, ":");
    press(app, line);
    let mut jobs = key(app, KeyCode::Enter);
    while let Some(job) = jobs.pop() {
        jobs.extend(match job {
            Job::FindTool(line) => update(app, Event::ToolFound(line)),
            Job::DryRun(id, plan, ..) => update(app, Event::DryRunEnded(id, plan, DryRun::Passed)),
            _ => Vec::new(),
        });
    }
}

#[test]
fn typed_command_shows_the_same_impact_as_the_built_in_action() {
    let mut app = armed(Rules::default());
    type_command(&mut app, "oc delete pvc plex-config -n media");
    update(&mut app, Event::Quiet);
    for (width, height) in SIZES {
        insta::assert_snapshot!(
            format!("typed-claim-{width}x{height}"),
            drawn(&mut app, width, height)
        );
    }
    // Typing the verb is not enough: the confirmation must name the data that is lost.
    press(&mut app, "delete");
    key(&mut app, KeyCode::Tab);
    update(&mut app, Event::Tick(now() + Duration::from_secs(60)));
    update(&mut app, Event::Quiet);
    assert!(!runs(&key(&mut app, KeyCode::Char('y'))));
    assert!(drawn(&mut app, 120, 40).contains("not confirmed"));
}

#[test]
fn typed_command_needs_deliberate_confirmation_and_can_be_remembered() {
    let mut app = armed(Rules::default());
    type_command(&mut app, "helm upgrade plex ./plex");
    update(&mut app, Event::Quiet);
    press(&mut app, "a");
    for (width, height) in SIZES {
        insta::assert_snapshot!(
            format!("typed-{width}x{height}"),
            drawn(&mut app, width, height)
        );
    }
    for _ in 0..1000 {
        assert!(!runs(&key(&mut app, KeyCode::Tab)));
        assert!(!runs(&key(&mut app, KeyCode::Char('y'))));
    }
    key(&mut app, KeyCode::Tab);
    update(&mut app, Event::Quiet);
    let jobs = key(&mut app, KeyCode::Char('y'));
    assert!(runs(&jobs));
    let learnt = jobs.iter().find_map(|job| match job {
        Job::Learn { pattern, .. } => Some(pattern.as_str()),
        _ => None,
    });
    assert_eq!(learnt, Some("helm upgrade *"));
    // From now on the command runs without confirmation.
    press(&mut app, ":helm upgrade plex ./plex");
    let [Job::FindTool(line)] = &key(&mut app, KeyCode::Enter)[..] else {
        panic!("expected a FindTool job");
    };
    assert!(runs(&update(&mut app, Event::ToolFound(line.clone()))));
}

#[test]
fn command_keeps_running_and_keeps_its_output_until_its_screen_is_closed() {
    let mut app = armed(Rules::default());
    press(&mut app, ":oc get pods -A");
    let jobs = key(&mut app, KeyCode::Enter);
    let [Job::Run { id: command, .. }] = jobs[..] else {
        panic!("expected only a Run job");
    };
    press(&mut app, ":pods<enter>/homer<enter>");
    let jobs = key(&mut app, KeyCode::Char('L'));
    let [Job::Log(request)] = &jobs[..] else {
        panic!("expected only a Log job");
    };
    let log = request.id;
    update(
        &mut app,
        Event::LogPart(command, "nothing is lost\n".into()),
    );
    // The program does not quit while a command is running.
    assert!(key(&mut app, KeyCode::Char('q')).is_empty());
    let stops = |jobs: &[Job], id| matches!(jobs, [Job::StopLog(stopped)] if *stopped == id);
    assert!(stops(&key(&mut app, KeyCode::Esc), log));
    // Switching panes replaces the table, not the command's screen.
    let jobs = key(&mut app, KeyCode::Char('1'));
    assert!(matches!(jobs[..], [Job::Capacity(..)]));
    assert!(key(&mut app, KeyCode::Esc).is_empty());
    let seen = drawn(&mut app, 80, 24);
    assert!(seen.contains("nothing is lost"), "{seen}");
    assert!(stops(&key(&mut app, KeyCode::Esc), command));
    assert!(matches!(key(&mut app, KeyCode::Char('q'))[..], [Job::Quit]));
}

#[test]
fn a_typo_in_the_typed_text_is_corrected_in_place() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, PVC, 2, DryRun::Passed);
    update(&mut app, Event::Quiet);
    press(&mut app, "lex-confg");
    key(&mut app, KeyCode::Left);
    press(&mut app, "i");
    control(&mut app, 'a');
    press(&mut app, "p");
    let shown = drawn(&mut app, 120, 40);
    assert!(shown.contains("p▏lex-config"), "{shown}");
}
