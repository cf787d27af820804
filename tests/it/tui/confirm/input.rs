//! Messages around a confirmation: in the action menu, the break-glass prompt, the dialog and
//! afterwards.

use std::time::Duration;

use crossterm::event::KeyCode;
use redbutton::internal::{
    domain::{DisruptionBudget, Key, Object},
    gate::{DryRun, Outcome, Rules},
    inventory::{Identity, ObjectChange, Update},
    tui::{App, Event, Job},
};

use super::{
    HOMER, NODE, PVC, SIZES, add_pods, app_with_closed_glass, armed, control, drawn, executes, key,
    now, open_dialog, press, update,
};

/// Restarts a Deployment and returns the id of the change.
fn restart(app: &mut App) -> u64 {
    open_dialog(app, HOMER, 0, DryRun::Passed);
    update(app, Event::Quiet);
    key(app, KeyCode::Tab);
    update(app, Event::Quiet);
    let jobs = key(app, KeyCode::Char('y'));
    let [Job::Execute { id, .. }] = jobs[..] else {
        panic!("expected only an Execute job");
    };
    id
}

#[test]
fn enter_breaks_the_glass_with_a_reason_but_a_pasted_newline_does_not() {
    let mut app = app_with_closed_glass(Rules::default());
    let open = |app: &mut App| drawn(app, 120, 40).contains("GLASS OPEN");
    press(&mut app, "B");
    update(&mut app, Event::Quiet);
    key(&mut app, KeyCode::Enter);
    assert!(drawn(&mut app, 120, 40).contains("enter a reason"));
    // An unbracketed paste arrives as keys with no pause between them.
    press(&mut app, "first<enter>second<enter>");
    let shown = drawn(&mut app, 120, 40);
    assert!(
        shown.contains("│ second") && !shown.contains("enter a reason"),
        "{shown}"
    );
    assert!(!open(&mut app));
    control(&mut app, 'j');
    press(&mut app, "third");
    update(&mut app, Event::Quiet);
    let jobs = key(&mut app, KeyCode::Enter);
    assert!(open(&mut app));
    let reason = jobs.iter().find_map(|job| match job {
        Job::Record(record) => Some(record.reason.as_str()),
        _ => None,
    });
    assert_eq!(reason, Some("first second  third"));
}

#[test]
fn dialog_hint_tracks_the_next_required_step() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, NODE, 1, DryRun::Passed);
    update(&mut app, Event::Quiet);
    let assert_shows = |app: &mut App, expected: &str| {
        let shown = drawn(app, 120, 40);
        assert!(shown.contains(expected), "{expected}\n{shown}");
    };
    assert_shows(&mut app, "type it to confirm");
    press(&mut app, "wow-ocp");
    update(&mut app, Event::Quiet);
    assert!(!executes(&key(&mut app, KeyCode::Enter)));
    assert_shows(&mut app, "not confirmed · type it to confirm");
    control(&mut app, 'u');
    press(&mut app, "wow-ocp-node2");
    update(&mut app, Event::Quiet);
    assert_shows(&mut app, "press enter to confirm");
    key(&mut app, KeyCode::Tab);
    update(&mut app, Event::Quiet);
    assert_shows(&mut app, "press y to confirm");
    update(&mut app, Event::Tick(now() + Duration::from_secs(16 * 60)));
    assert_shows(&mut app, "Reason?");
}

#[test]
fn confirming_too_early_shows_a_countdown() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, PVC, 2, DryRun::Passed);
    update(&mut app, Event::Quiet);
    key(&mut app, KeyCode::Tab);
    update(&mut app, Event::Quiet);
    assert!(!executes(&key(&mut app, KeyCode::Char('y'))));
    assert!(drawn(&mut app, 120, 40).contains("confirm in 5 s"));
    update(&mut app, Event::Tick(now() + Duration::from_secs(2)));
    assert!(drawn(&mut app, 120, 40).contains("confirm in 3 s"));
    update(&mut app, Event::Tick(now() + Duration::from_secs(8)));
    let shown = drawn(&mut app, 120, 40);
    assert!(!shown.contains("confirm in"), "{shown}");
}

#[test]
fn dialog_shows_its_key_hints_below_and_the_glass_state_above() {
    for (width, height) in SIZES {
        let mut app = armed(Rules::default());
        add_pods(&mut app, 30);
        open_dialog(&mut app, NODE, 1, DryRun::Passed);
        let shown = drawn(&mut app, width, height);
        assert!(shown.contains("GLASS OPEN 15:00"), "{shown}");
        assert!(
            shown.contains("╰ enter proceed   ctrl-o details   esc cancel"),
            "{shown}"
        );
    }
}

#[test]
fn menu_lists_the_safest_action_first_and_shows_the_effective_tier() {
    let mut app = armed(Rules::default());
    press(&mut app, PVC);
    press(&mut app, "x");
    let shown = drawn(&mut app, 120, 40);
    assert!(shown.contains("▶ expand to 125 Gi"), "{shown}");
    let is_destructive = |shown: &str| {
        let line = shown.lines().find(|line| line.contains("delete the PVC"));
        line.unwrap().contains('✖')
    };
    assert!(is_destructive(&shown), "{shown}");
    // Every pod action removes the pod, so none is preselected.
    press(&mut app, "<esc>:pods<enter>/sonarr<enter>x");
    assert!(!drawn(&mut app, 120, 40).contains('▶'));
    assert!(key(&mut app, KeyCode::Enter).is_empty());
    press(&mut app, "<down>");
    assert!(drawn(&mut app, 120, 40).contains("▶ evict the pod"));
}

#[test]
fn batch_removing_all_ready_pods_names_the_affected_workload() {
    let mut app = armed(Rules::default());
    let mut budget = DisruptionBudget {
        allowed: 1,
        ..DisruptionBudget::default()
    };
    budget.meta.key = Key::new("nautobot", "keeps-one");
    budget.selector.present = true;
    let change = ObjectChange::Put(Object::DisruptionBudget(budget.into()));
    update(
        &mut app,
        Event::Update(Box::new(Update::Changes(vec![change]))),
    );
    press(&mut app, ":pods<enter>/nautobot-nsplx<enter>mm");
    let plan = open_dialog(&mut app, "", 2, DryRun::Passed);
    assert_eq!(plan.targets.len(), 2, "{:?}", plan.targets);
    for expected in [
        "no ready pod of nautobot-nsplx is left: no pod serves requests until new ones are up",
        "PDB keeps-one allows 1 of these 2 pods to be evicted at a time; a delete ignores it",
        "they are done one at a time: the first failure stops the rest",
    ] {
        let mut impact_lines = plan.impact.iter();
        let is_listed = impact_lines.any(|line| line.text == expected);
        assert!(is_listed, "{expected}: {:?}", plan.impact);
    }
    // Evictions respect the PDB, which keeps one pod running.
    press(&mut app, "<esc>");
    let plan = open_dialog(&mut app, "", 1, DryRun::Passed);
    let texts: Vec<&str> = plan.impact.iter().map(|line| &*line.text).collect();
    let waits = "PDB keeps-one allows 1 of these 2 pods to be evicted at a time: the others wait until new ones are ready";
    assert!(texts.contains(&waits), "{texts:?}");
    assert!(
        !texts
            .iter()
            .any(|text| text.contains("no pod serves requests"))
    );
}

#[test]
fn esc_on_the_overview_dismisses_finished_changes() {
    let mut app = armed(Rules::default());
    let id = restart(&mut app);
    let outcome = Outcome::Unknown("nobody knows".into());
    update(&mut app, Event::Outcome(id, Ok(outcome)));
    // Close the filter, then the table.
    press(&mut app, "<esc><esc>");
    assert!(drawn(&mut app, 120, 40).contains("nobody knows"));
    press(&mut app, "<esc>");
    assert!(!drawn(&mut app, 120, 40).contains("nobody knows"));
}

#[test]
fn running_change_stays_visible() {
    for running in 0..3 {
        let mut app = armed(Rules::default());
        let all = [restart(&mut app), restart(&mut app), restart(&mut app)];
        for id in all.into_iter().filter(|id| *id != all[running]) {
            let message = "the server did not take it; ".repeat(12);
            update(&mut app, Event::Outcome(id, Err(message)));
        }
        let shown = drawn(&mut app, 80, 24);
        assert!(shown.contains("X stops it"), "{shown}");
        // Each of the other changes shows at least its first line.
        assert!(shown.contains("✖ the server"), "{shown}");
    }
}

#[test]
fn stop_key_stops_only_the_change_that_shows_the_hint() {
    let mut app = armed(Rules::default());
    let older = restart(&mut app);
    let newest = restart(&mut app);
    let stops =
        |jobs: &[Job], id| matches!(jobs, [Job::StopChange(stopped_id)] if *stopped_id == id);
    assert!(stops(&key(&mut app, KeyCode::Char('X')), newest));
    assert!(key(&mut app, KeyCode::Char('X')).is_empty());
    let shown = drawn(&mut app, 120, 40);
    assert!(shown.contains("stopping"), "{shown}");
    assert!(!shown.contains("X stops it"), "{shown}");
    let stopped = Outcome::Stopped("as you wished".into());
    update(&mut app, Event::Outcome(newest, Ok(stopped)));
    assert!(drawn(&mut app, 120, 40).contains("X stops it"));
    assert!(stops(&key(&mut app, KeyCode::Char('X')), older));
}

#[test]
fn note_text_is_inserted_at_the_cursor() {
    let mut app = armed(Rules::default()).with_rules(Rules::default(), true);
    let id = restart(&mut app);
    let done = Outcome::Done("it runs".into());
    update(&mut app, Event::Outcome(id, Ok(done)));
    press(&mut app, "W");
    assert!(drawn(&mut app, 120, 40).contains("it runs▏"));
    key(&mut app, KeyCode::Home);
    press(&mut app, "Twice: ");
    let shown = drawn(&mut app, 120, 40);
    assert!(shown.contains("Twice: ▏Restart"), "{shown}");
}

#[test]
fn dialog_that_opens_asynchronously_is_not_covered_by_overlays() {
    let dialog_after = |keys: &str| {
        let mut app = armed(Rules::default());
        press(&mut app, ":helm upgrade plex ./plex");
        let [Job::FindTool(line)] = &key(&mut app, KeyCode::Enter)[..] else {
            panic!("expected a FindTool job");
        };
        press(&mut app, keys);
        update(&mut app, Event::ToolFound(line.clone()));
        drawn(&mut app, 120, 40)
    };
    let expected = dialog_after("");
    assert!(expected.contains("Proceed?"), "{expected}");
    for keys in ["?", "N", ":del"] {
        assert_eq!(dialog_after(keys), expected, "{keys}");
    }
}

#[test]
fn reason_prompt_is_not_truncated_by_a_long_context_name() {
    let mut app = app_with_closed_glass(Rules::default());
    let identity = Identity {
        context: "default/api-ocp-example-com:6443/kube:admin".into(),
        ..Identity::default()
    };
    update(
        &mut app,
        Event::Update(Box::new(Update::Identity(identity))),
    );
    press(&mut app, "B");
    let shown = drawn(&mut app, 80, 24);
    assert!(shown.contains("Reason?"), "{shown}");
}

#[test]
fn reason_can_be_pasted_but_confirmation_cannot() {
    let mut app = app_with_closed_glass(Rules::default());
    press(&mut app, "B");
    update(
        &mut app,
        Event::Paste("INC-4711: the claim\nis stuck".into()),
    );
    let shown = drawn(&mut app, 120, 40);
    assert!(shown.contains("│ INC-4711: the claim"), "{shown}");
    assert!(!shown.contains("GLASS OPEN"), "{shown}");
    control(&mut app, 's');
    open_dialog(&mut app, PVC, 2, DryRun::Passed);
    update(
        &mut app,
        Event::Paste("lose the data of plex-config".into()),
    );
    let shown = drawn(&mut app, 80, 24);
    assert!(shown.contains("cannot paste here"), "{shown}");
    // The message covers neither the key hints nor the prompt.
    assert!(shown.contains("enter proceed"), "{shown}");
    assert!(shown.contains("Proceed?"), "{shown}");
}

#[test]
fn the_dialog_itself_asks_for_the_reason_and_that_does_not_confirm_it() {
    let mut app = app_with_closed_glass(Rules::default());
    open_dialog(&mut app, NODE, 0, DryRun::Passed);
    // The second time, the glass has expired.
    for minutes in [0, 16] {
        update(
            &mut app,
            Event::Tick(now() + Duration::from_secs(minutes * 60)),
        );
        let shown = drawn(&mut app, 80, 24);
        assert!(
            shown.contains("Cordon node") && shown.contains("Reason? ▏"),
            "{shown}"
        );
        press(&mut app, "y");
        update(&mut app, Event::Quiet);
        let jobs = key(&mut app, KeyCode::Enter);
        assert!(matches!(&jobs[..], [Job::Record(record)] if record.reason == "y"));
        assert!(!executes(&key(&mut app, KeyCode::Char('y'))));
    }
    update(&mut app, Event::Quiet);
    assert!(executes(&key(&mut app, KeyCode::Char('y'))));
}

#[test]
fn a_matching_text_is_confirmed_with_enter_or_with_tab_and_y() {
    let raised = [("workload.restart".to_owned(), "catastrophe".to_owned())].into();
    for (keys, answer, confirms) in [
        ("homer", KeyCode::Enter, true),
        ("homer<tab>", KeyCode::Char('y'), true),
        ("homer 1", KeyCode::Enter, false),
        ("homer 2", KeyCode::Enter, false),
        ("", KeyCode::Enter, false),
    ] {
        let mut app = armed(Rules::new(&raised, 3).unwrap());
        open_dialog(&mut app, HOMER, 2, DryRun::Passed);
        update(&mut app, Event::Tick(now() + Duration::from_secs(3)));
        update(&mut app, Event::Quiet);
        press(&mut app, keys);
        assert!(!executes(&key(&mut app, answer)), "{keys}: as in a paste");
        update(&mut app, Event::Quiet);
        assert_eq!(executes(&key(&mut app, answer)), confirms, "{keys}");
    }
}

#[test]
fn rejected_dry_run_offers_no_confirmation() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, PVC, 2, DryRun::Refused("no".into()));
    update(&mut app, Event::Quiet);
    let shown = drawn(&mut app, 120, 40);
    for offered in ["Type \"", "Proceed?", "press y"] {
        assert!(!shown.contains(offered), "{offered}: {shown}");
    }
    key(&mut app, KeyCode::Tab);
    update(&mut app, Event::Quiet);
    key(&mut app, KeyCode::Enter);
    assert!(drawn(&mut app, 120, 40).contains("cancelled: nothing was changed"));
}

#[test]
fn long_confirmation_text_is_fully_visible() {
    let raised = [("workload.restart".to_owned(), "catastrophe".to_owned())];
    let mut app = armed(Rules::new(&raised.into(), 30).unwrap());
    let name = "a-deployment-with-a-name-that-is-as-long-as-names-of-charts-are";
    let homer = crate::common::dump::dump().inventory.deployments;
    let homer = homer
        .iter()
        .find(|deployment| &**deployment.meta.name() == "homer");
    let mut long = (**homer.unwrap()).clone();
    long.meta.key = Key::new("homer", name);
    let change = ObjectChange::Put(Object::Workload(long.into()));
    update(
        &mut app,
        Event::Update(Box::new(Update::Changes(vec![change]))),
    );
    let row = format!(":deploy<enter>/{name}<enter>");
    let plan = open_dialog(&mut app, &row, 2, DryRun::Passed);
    update(&mut app, Event::Quiet);
    press(&mut app, &plan.needs().typed);
    let shown = drawn(&mut app, 80, 24);
    assert!(
        shown.contains(&format!("{}▏", plan.needs().typed)),
        "{shown}"
    );
}

#[test]
fn unbracketed_paste_does_not_get_past_the_dialog() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, PVC, 2, DryRun::Passed);
    update(&mut app, Event::Quiet);
    press(&mut app, "first<enter>:nodes<enter>");
    assert!(drawn(&mut app, 120, 40).contains("Proceed?"));
    update(&mut app, Event::Quiet);
    key(&mut app, KeyCode::Esc);
    assert!(drawn(&mut app, 120, 40).contains("cancelled: nothing was changed"));
}

#[test]
fn an_ignored_key_gets_a_reason() {
    let mut app = armed(Rules::default());
    open_dialog(&mut app, HOMER, 0, DryRun::Passed);
    for (keys, reason) in [
        ("y", "keys typed ahead were ignored"),
        ("z", "that key does nothing here"),
        ("<tab>y", "ignored: pressed too fast"),
    ] {
        press(&mut app, keys);
        update(&mut app, Event::Quiet);
        let shown = drawn(&mut app, 80, 24);
        assert!(shown.contains(reason), "{keys}: {shown}");
    }
}
