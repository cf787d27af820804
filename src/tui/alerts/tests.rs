//! The screens that show alerts, driven by keys.

use std::{path::Path, time::Duration};

use crossterm::event::KeyCode;
use ratatui::{Terminal, backend::TestBackend};

use crate::{
    domain::{Alert, LogBook, Profile, Time},
    insight::{
        alerts::tests::{alert, fire},
        diagnosis::{DiagnosisInput, Runbooks, bundled_runbooks},
        incidents::survey,
    },
    inventory::{FiringAlerts, MonitoringUpdate, SourceState, SourceStatus},
    sources::dump,
    tui::{App, Background, Event, Job, Keymap, StartMode, Theme, apply, masked_view},
};

const RUNBOOK: &str = "https://runbooks.example/api";

fn alerts(now: Time) -> Vec<Alert> {
    let annotated = |text: &str, summary: &str| {
        let mut alert = alert(text);
        alert.annotations.insert("summary".into(), summary.into());
        alert.since = Some(now - Duration::from_secs(600));
        alert
    };
    let mut api = annotated("ApiBudgetBurn severity=critical", "Errors\u{1b}[2J rise.");
    api.annotations.insert("runbook_url".into(), RUNBOOK.into());
    let worker = "namespace=nautobot deployment=nautobot-worker severity=warning";
    vec![
        api,
        annotated(
            &format!("KubeDeploymentReplicasMismatch {worker}"),
            "Replicas are missing.",
        ),
        annotated(&format!("CertificateExpiring {worker}"), "It expires soon."),
        annotated("UpdateAvailable severity=info", "An update is available."),
        annotated("Watchdog severity=none", "Always firing."),
        Alert {
            suppressed: true,
            ..alert("Muted")
        },
    ]
}

/// Returns the console on the dump of the lab, without alerts.
fn app() -> App {
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/dump");
    let dump = dump::read(&fixture).unwrap();
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let keys = Keymap::new(&Default::default()).unwrap();
    App::new(Profile::default(), theme, keys, StartMode::Dump, dump.now)
        .with_inventory(dump.inventory)
}

fn scan(app: &mut App) {
    let scan = survey(&DiagnosisInput {
        inventory: &app.inventory,
        logs: &LogBook::new(),
        runbooks: &Runbooks::new(bundled_runbooks().unwrap()),
        profile: &app.profile,
        now: app.now,
    });
    apply(app, Event::Scanned(Box::new(scan), Duration::ZERO));
}

fn app_with_alerts() -> App {
    let mut app = app();
    fire(&mut app.inventory, alerts(app.now));
    scan(&mut app);
    app
}

/// Presses keys; a line break is Enter. Returns the jobs of the last one.
fn press(app: &mut App, keys: &str) -> Vec<Job> {
    for key in keys.chars() {
        let code = match key {
            '\n' => KeyCode::Enter,
            '\u{1b}' => KeyCode::Esc,
            key => KeyCode::Char(key),
        };
        app.outbox.clear();
        apply(app, Event::Key(code.into()));
        app.derive();
    }
    std::mem::take(&mut app.outbox)
}

/// Draws the screen, without its header and footer.
fn drawn(app: &mut App, width: u16, height: u16) -> String {
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
    let rows = terminal.backend().buffer().content.chunks(width.into());
    let rows = rows.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>());
    let rows = rows.skip_while(|row| !row.starts_with('╭'));
    let rows: Vec<String> = rows
        .filter(|row| row.starts_with(['╭', '│', '╰']))
        .collect();
    rows.join("\n")
}

#[test]
fn table_lists_each_alert_with_its_incident() {
    let mut app = app_with_alerts();
    press(&mut app, ":alerts\n");
    insta::assert_snapshot!(drawn(&mut app, 120, 14));
}

#[test]
fn diagnosis_tells_its_symptoms_from_other_alerts() {
    let mut app = app_with_alerts();
    press(&mut app, ":alerts\n/Replicas\nd");
    let screen = drawn(&mut app, 160, 50);
    for expected in ["Alerts · 1", "Other alerts about it · 1"] {
        assert!(screen.contains(expected), "{expected}: {screen}");
    }
    // The text of a symptom restates the cause, so it waits for the pane's focus.
    assert!(!screen.contains("Replicas are missing."), "{screen}");
    apply(&mut app, Event::Key(KeyCode::Tab.into()));
    assert!(drawn(&mut app, 160, 50).contains("Replicas are missing."));
}

#[test]
fn an_alert_without_an_object_has_a_screen_and_keys_of_its_own() {
    let mut app = app_with_alerts();
    press(&mut app, ":incidents\n/ApiBudgetBurn\n\n");
    insta::assert_snapshot!(drawn(&mut app, 80, 16));
    assert!(matches!(&press(&mut app, "c")[..], [Job::Copy(url)] if url == RUNBOOK));
    press(&mut app, "f");
    assert!(app.notice.as_ref().unwrap().0.ends_with(RUNBOOK));
    assert!(press(&mut app, "y").is_empty());
    assert!(drawn(&mut app, 80, 24).contains("alertname: ApiBudgetBurn"));
    press(&mut app, "\u{1b}\n");
    assert!(drawn(&mut app, 80, 24).contains("Labels"));
    fire(&mut app.inventory, Vec::new());
    press(&mut app, "\u{1b}");
    assert!(drawn(&mut app, 80, 24).contains("has stopped firing"));
}

#[test]
fn only_changed_alerts_make_a_scan_due() {
    let mut app = app();
    let mut tick = |alerts: Vec<Alert>| {
        fire(&mut app.inventory, alerts);
        let now = app.now;
        app.outbox.clear();
        apply(&mut app, Event::Tick(now));
        let jobs = std::mem::take(&mut app.outbox);
        apply(&mut app, Event::Scanned(Box::default(), Duration::ZERO));
        jobs.iter().any(|job| matches!(job, Job::Scan { .. }))
    };
    assert!(tick(Vec::new()));
    assert!(tick(vec![alert("A")]));
    assert!(!tick(vec![alert("A")]));
}

#[test]
fn an_empty_table_says_what_was_not_checked() {
    let mut app = app();
    press(&mut app, ":alerts\n");
    let mut shows = |update: Option<MonitoringUpdate>, expected: &str| {
        if let Some(update) = update {
            app.inventory.apply_monitoring(update);
        }
        app.derive();
        let screen = drawn(&mut app, 120, 24);
        assert!(screen.contains(expected), "{expected}: {screen}");
    };
    shows(None, "Not checked: this dump has no alerts");
    let down = SourceStatus {
        state: SourceState::Unreachable {
            why: "timed out".into(),
            retry: None,
        },
        ..SourceStatus::default()
    };
    let down = MonitoringUpdate::Alertmanager(down);
    shows(Some(down), "Not checked: Alertmanager: timed out");
    let of_prometheus = MonitoringUpdate::Alerts(FiringAlerts::default());
    shows(Some(of_prometheus), "? silences not checked");
}
