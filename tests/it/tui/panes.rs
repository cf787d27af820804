//! Renders every pane at three sizes, with and without colours, and checks that content never
//! overflows a frame.

use crate::common::{
    dump::{dump, now},
    lines, render, screen,
};
use lines::text;
use proptest::prelude::*;
use redbutton::internal::{
    config::profile,
    domain::{Object, Pod, Time},
    insight::policy::{Evaluation, Extras, Question, judge},
    inventory::{ObjectChange, SourceId, SourceState, SourceStatus, Update},
    tui::{Event, Job},
};
use render::drawn;
use screen::{app, app_in, frame, key, press, theme, update};

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 40), (200, 50)];

const SCREENS: [(&str, &str); 16] = [
    ("overview", ""),
    ("blades", "1"),
    ("incidents", "2"),
    ("storage", "3"),
    ("apps", "4"),
    ("machines", "5"),
    ("proxmox", "6"),
    ("guide", "<enter>"),
    ("detail", ":pods<enter>/prometheus-0<enter><enter>"),
    ("nodes", ":nodes<enter>"),
    ("pods", ":pods<enter>"),
    ("events", ":events<enter>"),
    ("volumes", ":pv<enter>"),
    ("deployments-alone", ":deployments<enter>v"),
    ("filtered", ":pods<enter>/arr<enter>"),
    ("help", "?"),
];

#[test]
fn every_pane_at_three_sizes() {
    for (name, keys) in SCREENS {
        for (width, height) in SIZES {
            let mut app = app(true);
            press(&mut app, keys);
            let shown = drawn(&mut app, width, height);
            assert_eq!(shown.lines().count(), usize::from(height), "{name}");
            insta::assert_snapshot!(format!("{name}-{width}x{height}"), shown);
        }
    }
}

fn findings() -> Evaluation {
    judge(&Question {
        inventory: &dump().inventory,
        extras: &Extras::default(),
        profile: &profile("seed-lab").unwrap(),
        suppressions: &[],
        namespace: None,
        now: now(),
    })
}

#[test]
fn a_rule_is_one_row_that_opens_its_findings() {
    let mut found = findings();
    let count = |id: &str| found.findings.iter().filter(|it| it.id == id).count();
    let counts = found
        .findings
        .iter()
        .map(|it| (count(&it.id), it.id.clone()));
    let (count, rule) = counts.max().unwrap();
    found.findings.retain(|it| it.id == rule);
    let mut app = app(true);
    press(&mut app, "P");
    update(&mut app, Event::PolicyChecked(Box::new(found), None));
    let rules = drawn(&mut app, 120, 24);
    let rows = rules
        .lines()
        .filter(|line| line.starts_with('│') && !line.starts_with("│ "));
    assert_eq!(rows.count(), 1, "{rules}");
    // No key acts on one of the objects in place of the group.
    press(&mut app, "x");
    assert!(!drawn(&mut app, 120, 24).contains("esc cancel"));
    press(&mut app, "<enter>");
    let listed = drawn(&mut app, 120, 24);
    assert!(
        listed.contains(&format!("policy · {count} · of rule/{rule}")),
        "{listed}"
    );
    press(&mut app, "<esc>");
    assert!(drawn(&mut app, 120, 24).contains(&format!("policy · {count} findings")));
}

#[test]
fn policy_findings_have_a_table_and_a_detail_page_with_a_patch() {
    let found = findings();
    for (name, keys) in [("policy", ""), ("finding", "/homer<enter><enter>")] {
        for (width, height) in SIZES {
            let mut app = app(true);
            press(&mut app, "P");
            assert!(drawn(&mut app, width, height).contains("◌ Running the policy checks"));
            update(
                &mut app,
                Event::PolicyChecked(Box::new(found.clone()), None),
            );
            press(&mut app, keys);
            let shown = drawn(&mut app, width, height);
            insta::assert_snapshot!(format!("{name}-{width}x{height}"), shown);
            if name == "policy" {
                continue;
            }
            let copied = key(&mut app, crossterm::event::KeyCode::Char('Y'));
            let has_patch = |job: &Job| matches!(job, Job::Copy(text) if text.contains("kind: "));
            assert!(copied.iter().any(has_patch));
        }
    }
}

#[test]
fn without_colours_the_text_is_the_same_and_nothing_is_coloured() {
    for (name, keys) in SCREENS {
        let mut plain = app(false);
        press(&mut plain, keys);
        let buffer = frame(&mut plain, 120, 40);
        let mut coloured = app(true);
        press(&mut coloured, keys);
        assert_eq!(text(&buffer), drawn(&mut coloured, 120, 40), "{name}");
        let bare = buffer.content.iter().all(|cell| {
            cell.fg == ratatui::style::Color::Reset && cell.bg == ratatui::style::Color::Reset
        });
        assert!(bare, "{name} has colours");
    }
}

#[test]
fn selection_is_readable_with_any_terminal_colours() {
    for name in ["either", "high-contrast"] {
        let colours = theme(name);
        for keys in [
            "",
            "2",
            ":pods<enter>",
            ":pods<enter>N",
            ":pods<enter><enter>",
        ] {
            let mut app = app_in(colours.clone());
            press(&mut app, keys);
            let buffer = frame(&mut app, 120, 40);
            let is_selected = |cell: &&ratatui::buffer::Cell| cell.bg == colours.selection;
            let mut chosen = buffer.content.iter().filter(is_selected).peekable();
            assert!(
                chosen.peek().is_some(),
                "{name} {keys}: nothing is selected"
            );
            for cell in chosen {
                let white = cell.symbol() == " " || cell.fg == ratatui::style::Color::White;
                assert!(white, "{name} {keys}: `{}` in {}", cell.symbol(), cell.fg);
            }
        }
    }
}

#[test]
fn stale_data_banner_appears_above_every_view() {
    for (width, height) in SIZES {
        for keys in ["", ":pods<enter>", ":pods<enter><enter>"] {
            let mut app = app(true);
            press(&mut app, keys);
            let before = drawn(&mut app, width, height);
            let heard = Some(Time::UNIX_EPOCH);
            let state = SourceState::Stale {
                since: Time::UNIX_EPOCH,
                why: "server error (500): etcdserver: request timed out".into(),
                retry: None,
            };
            let status = SourceStatus {
                state,
                heard,
                ..SourceStatus::default()
            };
            let lost = Update::Source(SourceId::Kube, status);
            update(&mut app, Event::Update(Box::new(lost)));
            let shown = drawn(&mut app, width, height);
            let above = shown.lines().nth(2).unwrap();
            assert!(above.contains("k8s (data from"), "{shown}");
            assert!(above.contains("server error (500)"), "{shown}");
            // The key hints remain visible.
            assert_eq!(shown.lines().last(), before.lines().last(), "{shown}");
        }
    }
}

#[test]
fn cluster_connection_error_is_shown_when_other_sources_have_rows() {
    for (width, height) in SIZES {
        let mut app = app(true);
        let status_of = |state, heard| SourceStatus {
            state,
            heard,
            ..SourceStatus::default()
        };
        let now = Time::UNIX_EPOCH;
        let refused = SourceState::Refused {
            why: "credentials rejected (401)".into(),
            advice: "log in again".into(),
        };
        for (source, status) in [
            (SourceId::Kube, status_of(refused, None)),
            (
                SourceId::Argo("gitops".into()),
                status_of(SourceState::Live(now), Some(now)),
            ),
        ] {
            update(
                &mut app,
                Event::Update(Box::new(Update::Source(source, status))),
            );
        }
        let shown = drawn(&mut app, width, height);
        let above = shown.lines().nth(2).unwrap();
        assert!(above.contains("credentials rejected"), "{shown}");
    }
}

fn hostile() -> impl Strategy<Value = String> {
    let pieces = prop::sample::select(vec![
        "\u{1b}[2J",
        "\u{1b}]0;x\u{7}",
        "\0",
        "\u{202e}",
        "漢字",
        "é\u{301}",
        "\r\n",
        "\t",
        "a",
        "👩‍👩‍👧",
        "\u{9b}31m",
        "﷽",
    ]);
    prop_oneof![
        prop::collection::vec(pieces, 0..40).prop_map(|list| list.concat()),
        Just("x".repeat(10_000)),
        ".{0,60}"
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn hostile_names_and_messages_break_nothing(name in hostile(), message in hostile(), width in 20_u16..210, height in 5_u16..45) {
        let mut app = app(true);
        let mut pod = Pod::default();
        pod.meta.key = redbutton::internal::domain::Key::new(&name, &name);
        pod.phase = "Pending".into();
        pod.message = message.as_str().into();
        pod.reason = message.as_str().into();
        update(&mut app, Event::Update(Box::new(Update::Changes(vec![ObjectChange::Put(Object::Pod(pod.into()))]))));
        for keys in ["", ":pods<enter>", "<enter>", "<esc><esc>d"] {
            press(&mut app, keys);
            let buffer = frame(&mut app, width, height);
            for cell in &buffer.content {
                let bad = cell.symbol().chars().any(|c| c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'));
                prop_assert!(!bad, "{:?}", cell.symbol());
            }
            // Table content stays within the border.
            if keys == ":pods<enter>" && width >= 40 && height >= 10 {
                for y in 2..height - 1 {
                    let last = buffer[(width - 1, y)].symbol();
                    prop_assert!(["│", "╮", "╯"].contains(&last), "{last:?}\n{}", text(&buffer));
                }
            }
        }
    }
}

#[test]
fn sync_and_rollback_forms_fit_every_size() {
    for (width, height) in SIZES {
        let mut app = app(false);
        press(&mut app, ":apps<enter>/homer<enter>x<down><down><enter>");
        let form = drawn(&mut app, width, height);
        for expected in [
            "sync app/openshift-gitops/homer",
            "d [ ] dry run",
            "OutOfSync",
            "disrupt",
        ] {
            assert!(form.contains(expected), "{expected}: {form}");
        }
        press(&mut app, "pa");
        let form = drawn(&mut app, width, height);
        for expected in [
            "p [x] prune",
            "only the 1 marked",
            "[x] Deployment homer/homer",
            "destroy",
        ] {
            assert!(form.contains(expected), "{expected}: {form}");
        }
        press(&mut app, "<esc>x<down><down><down><down><enter>");
        let list = drawn(&mut app, width, height);
        for expected in [
            "roll back app/openshift-gitops/homer",
            "current, 3f2c1ab by",
            "p pauses it first",
            "3f2c1ab",
        ] {
            assert!(list.contains(expected), "{expected}: {list}");
        }
    }
}

#[test]
fn incident_pane_and_table_agree_and_a_key_toggles_symptoms() {
    let mut app = app(true);
    let pane = drawn(&mut app, 200, 50);
    let counts = pane.split("Incidents · ").nth(1).unwrap();
    let counts = counts.split(" ─").next().unwrap();
    press(&mut app, "2");
    let table = drawn(&mut app, 200, 50);
    assert!(table.contains(counts), "no `{counts}` in {table}");
    assert!(table.contains("oom-killed"), "{table}");
    press(&mut app, "<enter>");
    assert!(drawn(&mut app, 200, 50).contains("Checks"));
    press(&mut app, "<esc>2");
    let symptoms = drawn(&mut app, 200, 50);
    assert!(symptoms.contains("symptoms · 22"), "{symptoms}");
    press(&mut app, "2");
    assert!(drawn(&mut app, 200, 50).contains(counts));
}

#[test]
fn stopped_vm_is_not_shown_as_healthy() {
    let mut app = app(true);
    let mut vm = redbutton::internal::domain::Vm::default();
    vm.meta.key = redbutton::internal::domain::Key::new("vms", "asleep");
    vm.status = "Stopped".into();
    let put = ObjectChange::Put(Object::Vm(vm.into()));
    update(
        &mut app,
        Event::Update(Box::new(Update::Changes(vec![put]))),
    );
    for keys in ["", ":vms<enter>"] {
        press(&mut app, keys);
        let shown = drawn(&mut app, 120, 40);
        let line = shown.lines().find(|line| line.contains("asleep")).unwrap();
        assert!(line.contains('○') && !line.contains('●'), "{line}");
    }
}

#[test]
fn state_is_displayed_consistently_across_views() {
    let mut app = app(true);
    let mut claim = redbutton::internal::domain::Claim::default();
    claim.meta.key = redbutton::internal::domain::Key::new("media", "on-its-way-out");
    claim.meta.deleting = "2026-11-24T03:00:00Z".parse::<Time>().unwrap().into();
    claim.phase = "Bound".into();
    claim.class = Some("truenas-nfs".into());
    let put = ObjectChange::Put(Object::Claim(claim.into()));
    update(
        &mut app,
        Event::Update(Box::new(Update::Changes(vec![put]))),
    );
    for keys in [
        "",
        ":pvc<enter>/on-its<enter>",
        "<enter>",
        ":sc<enter>/truenas-nfs<enter><enter>",
    ] {
        press(&mut app, keys);
        let shown = drawn(&mut app, 200, 50);
        assert!(shown.contains("Terminating"), "{keys}: {shown}");
    }
    press(&mut app, ":pvc<enter>/overseerr<enter><enter>");
    let shown = drawn(&mut app, 120, 40);
    let pod = shown
        .lines()
        .find(|line| line.contains("pod/media/overseerr"))
        .unwrap();
    assert!(pod.contains("▲ Pending"), "{pod}");
}
