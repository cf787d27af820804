//! Tables: filtering, sorting, namespace selection, the details panel and the command bar.

use crate::common::{dump::now, render, screen};
mod arguments;
mod columns;
mod contexts;
mod pods;
mod sticky;

use std::collections::BTreeSet;

use crossterm::event::KeyCode;
use redbutton::internal::{
    domain::{Freshness, Key, Kind, Object, ObjectRef, Pod, PveNode, PveState, Time},
    insight::timeline::{ChangeKind, TimedChange},
    inventory::{ObjectChange, SourceId, SourceState, SourceStatus, Update},
    journal::{EntryKind, Record, Registry},
    tui::{App, ContextSwitch, Event, Job, Keymap, StartMode},
};
use render::drawn;
use screen::{app, key, press, theme, update};

fn shown(app: &mut App) -> String {
    drawn(app, 120, 30)
}

#[track_caller]
fn assert_shows(app: &mut App, expected: &[&str]) {
    let shown = shown(app);
    for text in expected {
        assert!(shown.contains(text), "no `{text}` in\n{shown}");
    }
}

#[test]
fn filter_shows_the_match_count() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>");
    let all = shown(&mut app);
    let all = all.split("pods · ").nth(1).unwrap();
    let all = all.split(' ').next().unwrap();
    press(&mut app, "/prometheus");
    assert_shows(&mut app, &[&format!("pods · 1 of {all} · /prometheus")]);
    press(&mut app, "<enter>/");
    press(&mut app, "-nothing");
    assert_shows(
        &mut app,
        &[&format!(
            "None of {all} rows match the filter. Press esc to clear it."
        )],
    );
    press(&mut app, "<esc>");
    assert_shows(&mut app, &[&format!("pods · {all} ")]);
}

#[test]
fn a_namespace_is_chosen_from_a_list_with_counts() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>N");
    assert_shows(&mut app, &["all namespaces", "media", "pods"]);
    press(&mut app, "monit<enter>");
    assert_shows(&mut app, &["only monitoring", "prometheus-0"]);
    let table = shown(&mut app);
    assert!(
        !table.contains("NAMESPACE"),
        "a single namespace needs no NAMESPACE column: {table}"
    );
    press(&mut app, "N<enter>");
    assert_shows(&mut app, &["NAMESPACE", "all namespaces"]);
}

#[test]
fn table_sorts_by_any_column_and_shows_the_order() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>orestarts<enter>");
    assert_shows(&mut app, &["by RESTARTS ↓", "↓RESTARTS"]);
    press(&mut app, "S");
    assert_shows(&mut app, &["by RESTARTS ↑"]);
    press(&mut app, "s");
    let next = shown(&mut app);
    assert!(next.contains(" · by "), "{next}");
    // Each table remembers its sort order.
    press(&mut app, "<esc>:pods<enter>");
    assert_eq!(shown(&mut app), next);
    press(&mut app, "odefault<enter>");
    assert!(!shown(&mut app).contains(" · by "));
}

#[test]
fn details_appear_beside_the_table_and_follow_the_cursor() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/prometheus-0");
    for (width, height) in [(200, 50), (120, 40)] {
        let wide = drawn(&mut app, width, height);
        assert!(wide.contains("Pod monitoring/prometheus-0"), "{wide}");
    }
    let narrow = drawn(&mut app, 80, 24);
    assert!(!narrow.contains("Pod monitoring/prometheus-0"), "{narrow}");
    press(&mut app, "<enter>v");
    let without = drawn(&mut app, 240, 50);
    assert!(
        !without.contains("Pod monitoring/prometheus-0"),
        "{without}"
    );
    for column in ["IMAGE", "OWNER", "NODE", "IP"] {
        assert!(without.contains(column), "no {column} in {without}");
    }
}

#[test]
fn the_command_bar_completes_and_remembers() {
    let mut app = app(false);
    press(&mut app, ":de<up>");
    assert_shows(&mut app, &[":de▏", "deployments"]);
    press(&mut app, "<tab><enter>");
    assert_shows(&mut app, &["deployments · "]);
    press(&mut app, "<esc>:ns mon<tab>");
    assert_shows(&mut app, &[":ns monitoring"]);
    press(&mut app, "<esc>:<up>");
    assert_shows(&mut app, &[":deployments"]);
    press(&mut app, "<down><up><enter>");
    assert_shows(&mut app, &["deployments · "]);
    press(&mut app, ":pods<up><down>");
    assert_shows(&mut app, &[":pods▏"]);
}

#[test]
fn mouse_wheel_does_not_scroll_behind_an_overlay() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>");
    let before = shown(&mut app);
    for overlay in ["?", "N", "x"] {
        press(&mut app, overlay);
        update(&mut app, Event::Scroll(3));
        press(&mut app, "<esc>");
        assert_eq!(shown(&mut app), before, "{overlay}");
    }
}

#[test]
fn without_a_kubeconfig_there_is_no_context_to_choose() {
    let mut app = app(false);
    press(&mut app, ":ctx<enter>");
    assert_shows(&mut app, &["no kubeconfig contexts"]);
}

#[test]
fn a_context_is_chosen_from_the_list() {
    let mut app = app(false).with_contexts(vec!["lab".into(), "work".into()]);
    press(&mut app, ":ctx<enter>wo");
    assert_shows(&mut app, &["Context", "work", "1 of 2"]);
    let jobs = key(&mut app, KeyCode::Enter);
    assert!(matches!(&jobs[..], [Job::SwitchContext(name)] if name == "work"));
}

#[test]
fn click_selects_a_row_or_sorts_by_a_column_header() {
    let mut app = app(false);
    press(&mut app, ":namespaces<enter>");
    let table = drawn(&mut app, 80, 24);
    let head = table
        .lines()
        .position(|line| line.contains("PVCS"))
        .unwrap();
    let line = table.lines().nth(head).unwrap();
    let column = line.chars().take_while(|c| *c != 'C').count();
    let click = |app: &mut App, x: usize, y: usize| {
        let x = u16::try_from(x).unwrap();
        let y = u16::try_from(y).unwrap();
        update(app, Event::Click(x, y));
        app.derive();
    };
    click(&mut app, column + 1, head);
    let sorted = drawn(&mut app, 80, 24);
    assert!(sorted.contains("by PVCS ↓"), "{sorted}");
    // The first click selects the third row, and the second opens it.
    let third = sorted.lines().nth(head + 3).unwrap().to_owned();
    let name = third.split_whitespace().nth(1).unwrap().to_owned();
    click(&mut app, 10, head + 3);
    click(&mut app, 10, head + 3);
    let opened = drawn(&mut app, 80, 24);
    assert!(opened.contains(&format!("only {name}")), "{name}: {opened}");
}

#[test]
fn click_focuses_a_pane() {
    let mut app = app(false);
    let overview = shown(&mut app);
    let (y, line) = overview
        .lines()
        .enumerate()
        .find(|(_, line)| line.contains("[5] VMs"))
        .unwrap();
    let x = line.split("[5] VMs").next().unwrap().chars().count();
    update(
        &mut app,
        Event::Click(u16::try_from(x).unwrap(), u16::try_from(y).unwrap()),
    );
    press(&mut app, "/");
    assert_shows(&mut app, &["VMs · "]);
}

#[test]
fn loading_list_shows_progress() {
    let mut app = app(false);
    let loading = Update::Freshness(Kind::Claim, Freshness::Loading(300, Some(1000)));
    update(&mut app, Event::Update(Box::new(loading)));
    press(&mut app, ":pvc<enter>");
    assert_shows(&mut app, &["◌ 300 of 1000 ■■■·······"]);
}

#[test]
fn text_search_counts_matches_and_moves_in_both_directions() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/prometheus-0<enter>y");
    let about = ObjectRef::new("Pod", "monitoring", "prometheus-0");
    let yaml = "kind: Pod\nname: a\nspec:\n  name: b\n  other: c\n  name: d\n";
    update(&mut app, Event::Yaml(about, Ok(yaml.into())));
    press(&mut app, "/name<enter>");
    assert_shows(&mut app, &["match 1 of 3"]);
    press(&mut app, "n");
    assert_shows(&mut app, &["match 2 of 3"]);
    press(&mut app, "NN");
    assert_shows(&mut app, &["match 3 of 3"]);
}

#[test]
fn yaml_loads_while_another_screen_is_on_top() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>/prometheus-0<enter>y:pvc<enter>");
    let about = ObjectRef::new("Pod", "monitoring", "prometheus-0");
    update(&mut app, Event::Yaml(about, Ok("kind: Pod\n".into())));
    press(&mut app, "<esc>");
    assert_shows(&mut app, &["YAML · ", "kind: Pod"]);
}

#[test]
fn quitting_from_help_is_blocked_while_a_command_runs() {
    let mut app = app(false);
    press(&mut app, ":!oc get pods<enter>?");
    let quit = || Event::Key(crossterm::event::KeyCode::Char('q').into());
    let jobs = update(&mut app, quit());
    assert!(jobs.is_empty());
    assert_shows(&mut app, &["a command is still running"]);
    update(&mut app, Event::LogEnd(1, None));
    let jobs = update(&mut app, quit());
    assert!(matches!(jobs[..], [Job::Quit]));
}

#[test]
fn filter_prefers_substring_matches_to_fuzzy_matches() {
    let mut app = app(false);
    press(&mut app, ":pvc<enter>/prometheus-0<enter>");
    assert_shows(&mut app, &["PVCs · 1 of", "prometheus-data"]);
    // Letters scattered across a row do not make it a match.
    press(&mut app, ":applications<enter>/nfs<enter>");
    assert_shows(&mut app, &["None of 8 rows match the filter"]);
    press(&mut app, ":pods<enter>/prmthus<enter>");
    assert_shows(&mut app, &["only similar to /prmthus", "prometheus-0"]);
    press(&mut app, "<esc>/keycloak<enter>");
    let table = shown(&mut app);
    assert!(!table.contains("similar"), "{table}");
    assert!(!table.contains("sonarr"), "{table}");
}

#[test]
fn filter_selects_the_best_match() {
    let mut app = app(false);
    press(&mut app, ":pvc<enter>/media<enter>");
    // A PVC that matches only by namespace comes after those that match by name.
    let table = shown(&mut app);
    let position = |name: &str| table.find(name).unwrap();
    assert!(
        position("nautobot-media") < position("media-library"),
        "{table}"
    );
    assert!(
        position("media-library") < position("overseerr-config"),
        "{table}"
    );
    press(&mut app, "Y");
    assert_shows(&mut app, &["copied nautobot/nautobot-media"]);
    press(&mut app, "<esc>Y");
    assert_shows(&mut app, &["PVCs · 15", "copied nautobot/nautobot-media"]);
}

#[test]
fn sorting_shows_the_sort_column_and_scrolls_to_the_top() {
    for (width, height) in [(80, 24), (120, 40)] {
        let mut app = app(false);
        press(&mut app, ":pods<enter>");
        for _ in 0..30 {
            press(&mut app, "<down>");
        }
        press(&mut app, "omem<enter>");
        let table = drawn(&mut app, width, height);
        assert!(table.contains("↓MEM"), "{table}");
        press(&mut app, "oname<enter>oname<enter>");
        let table = drawn(&mut app, width, height);
        press(&mut app, "<up>");
        assert_eq!(
            table,
            drawn(&mut app, width, height),
            "the cursor should already be at the top"
        );
    }
}

#[test]
fn columns_are_stable_while_scrolling_and_filtering() {
    let mut app = app(false);
    for view in ["pods", "events", "deployments"] {
        for (width, height) in [(80, 14), (120, 20), (200, 20)] {
            press(&mut app, &format!(":{view}<enter>"));
            let headers = |app: &mut App| {
                let table = drawn(app, width, height);
                table.lines().nth(3).unwrap().to_owned()
            };
            let before = headers(&mut app);
            for _ in 0..5 {
                press(&mut app, "<down><down><down><down><down><down><down>");
                assert_eq!(headers(&mut app), before, "{view}");
            }
            press(&mut app, "/a<enter>");
            assert_eq!(headers(&mut app), before, "{view}");
        }
    }
}

#[test]
fn unknown_namespace_is_rejected() {
    let mut app = app(false);
    press(&mut app, ":pods<enter>:ns nosuch<enter>");
    assert_shows(&mut app, &["namespace nosuch not found", "NAMESPACE"]);
    press(&mut app, ":ns media<enter>");
    assert_shows(&mut app, &["only media"]);
}

#[test]
fn footer_hints_only_at_keys_that_work() {
    let views = [
        "blades",
        "hosts",
        "incidents",
        "symptoms",
        "timeline",
        "pods",
        "pvc",
        "volumes",
        "classes",
        "applications",
        "vms",
        "guests",
        "tasks",
        "pvestorages",
        "deployments",
        "jobs",
        "cronjobs",
        "events",
        "namespaces",
        "services",
        "ingresses",
        "budgets",
        "quotas",
        "networkpolicies",
        "probes",
        "backups",
    ];
    let keys = [("x actions", "x"), ("y yaml", "y"), ("L logs", "L")];
    let mut seen_hints = BTreeSet::new();
    let mut app = app(true);
    for view in views {
        press(&mut app, &format!(":{view}<enter>"));
        let footer = drawn(&mut app, 200, 50);
        let footer = footer.lines().last().unwrap().to_owned();
        for (hint, key) in keys.iter().filter(|(hint, _)| footer.contains(hint)) {
            seen_hints.insert(hint);
            press(&mut app, key);
            let after = drawn(&mut app, 200, 50);
            // A message that the container never started is a valid result.
            let refused = [
                "no actions are available",
                "there is no",
                "this item has no log",
            ];
            let refused = refused.iter().any(|text| after.contains(text));
            assert!(!refused, "{view}: {hint}: {after}");
            press(&mut app, "<esc>");
        }
        let narrow = drawn(&mut app, 80, 24);
        let footer = narrow.lines().last().unwrap();
        assert!(!footer.contains("details"), "{view}: {footer}");
    }
    assert_eq!(
        seen_hints.len(),
        keys.len(),
        "only these hints appeared: {seen_hints:?}"
    );
}

#[test]
fn timeline_action_opens_its_journal_record() {
    let mut app = app(false);
    press(&mut app, ":timeline<enter>");
    let at = "2026-01-02T03:04:05Z".parse().unwrap();
    let action = TimedChange {
        at,
        kind: ChangeKind::Action,
        object: ObjectRef::new("Deployment", "media", "sonarr"),
        what: "oc scale deploy/sonarr --replicas=0 by sigtom (too loud): done".into(),
    };
    update(&mut app, Event::Actions(vec![action]));
    press(&mut app, "/change:action<enter>");
    let jobs = key(&mut app, KeyCode::Enter);
    let [Job::ReadJournal { about, of }] = &jobs[..] else {
        panic!("expected only a ReadJournal job");
    };
    assert_eq!(*of, Some(at));
    let record = "change      2026-01-02\nwhy         too loud\n";
    update(&mut app, Event::Yaml(about.clone(), Ok(record.into())));
    assert_shows(&mut app, &["journal · 2026-01-02 03:04:05", "too loud"]);
    let save = crossterm::event::KeyEvent::new(
        crossterm::event::KeyCode::Char('s'),
        crossterm::event::KeyModifiers::CONTROL,
    );
    let jobs = update(&mut app, Event::Key(save));
    assert!(matches!(&jobs[..], [Job::Save(name, _)] if name == "journal.txt"));
    press(&mut app, "<esc>:journal");
    let jobs = key(&mut app, KeyCode::Enter);
    assert!(matches!(&jobs[..], [Job::ReadJournal { of: None, .. }]));
}
