//! One attempt at an action: opening its confirmation dialog and checking the outcome.

use std::time::Instant;

use serde_json::Value;

use super::{Action, Subject};
use crate::{
    common::{
        dialog,
        lines::flat,
        pty::{ESC, REFUSED, TIMEOUT, is_answerable},
    },
    support::wait::POLL,
    terminal::session::Session,
};

pub const NOT_SENT: &str = "Nothing was sent";

pub struct Attempt {
    pub session: Session,
    pub names: [&'static str; 2],
    action: Action,
}

impl Attempt {
    /// Prepares both objects and selects the first. The glass stays closed.
    pub fn new(action: Action, mut session: Session) -> Self {
        let (table, _, names) = action.subject.location();
        for name in names {
            action.subject.prepare(&session, name);
        }
        session.screen.row(table, names[0]);
        if action.subject == Subject::Claim {
            // A change is stopped if the backups are read while its dialog is open.
            session.screen.wait("proven: Velero backup");
        }
        Self {
            session,
            names,
            action,
        }
    }

    /// Starts an attempt with the confirmation dialog open.
    pub fn with_dialog(action: Action) -> Self {
        let mut attempt = Self::new(action, Session::open(""));
        attempt.open_dialog();
        attempt
    }

    pub fn choose(&mut self) {
        let screen = &mut self.session.screen;
        screen.choose(self.action.entry);
        if self.action.entry.ends_with('…') {
            screen.wait_until("the action's form", |text| {
                text.contains("space mark") || text.contains("plan the rollback")
            });
            screen.send("\r");
        }
        if let Some(way) = self.action.way {
            // The list is skipped if it has only one way.
            let selected = format!("▶ {way}");
            screen.wait_until("the way or the next step", |text| {
                let steps = [selected.as_str(), "ctrl-o details"];
                steps.iter().any(|step| text.contains(step))
            });
            if screen.text().contains(&selected) {
                screen.send("\r");
            }
        }
    }

    pub fn open_dialog(&mut self) {
        self.session.screen.break_glass("testing");
        let is_dialog_open = |text: &str| is_answerable(text) || text.contains(REFUSED);
        let deadline = Instant::now() + TIMEOUT;
        loop {
            self.choose();
            let screen = &mut self.session.screen;
            screen.wait_until("the dialog", is_dialog_open);
            // The console may not have observed the prepared state yet.
            if !screen.text().contains("it changed since it was shown") {
                return;
            }
            assert!(Instant::now() < deadline, "{}", screen.text());
            screen.close(REFUSED);
        }
    }

    /// Confirms, and returns the journalled outcome once the tray shows it too.
    pub fn outcome(&mut self) -> String {
        self.session.screen.proceed();
        self.wait_for_outcome()
    }

    /// Confirms the dialog. Returns the outcome, or the dialog with which the second plan stopped it.
    pub fn outcome_or_refusal(&mut self) -> String {
        let journal = self.session.file_path("journal/journal.jsonl");
        let has_started =
            || std::fs::read_to_string(&journal).is_ok_and(|it| it.contains("\"intent\""));
        let screen = &mut self.session.screen;
        screen.make_ready();
        screen.send("y");
        screen.wait_until("the start or a refusal", |text| {
            has_started() || text.contains(NOT_SENT) && text.contains("ctrl-o details")
        });
        if has_started() {
            self.wait_for_outcome()
        } else {
            dialog::text(&screen.text())
        }
    }

    pub fn wait_for_outcome(&mut self) -> String {
        let file = self.session.file_path("journal/journal.jsonl");
        let result = || {
            let journal = std::fs::read_to_string(&file).ok()?;
            let last: Value = serde_json::from_str(journal.lines().last()?).ok()?;
            (last["kind"] == "outcome").then(|| last["result"].as_str().unwrap().to_owned())
        };
        self.session
            .screen
            .wait_until("an outcome", |text| has_outcome(text) && result().is_some());
        assert_eq!(self.session.journal().matches("\"intent\"").count(), 1);
        assert_eq!(self.session.verify_journal().0, 0);
        let result = result().unwrap();
        println!("{}: {result}", self.action.entry);
        result
    }

    /// Asserts that the dialog shows one of `reasons`, and that confirming anyway starts nothing.
    pub fn assert_refused(&mut self, reasons: &[&str]) {
        let screen = &mut self.session.screen;
        screen.wait(REFUSED);
        // A reason may be wrapped inside the dialog's border.
        assert_contains_any(&flat(&screen.text().replace('│', " ")), reasons);
        screen.send("\ty");
        self.cancel();
    }

    pub fn cancel(&mut self) {
        self.session.screen.send(ESC);
        self.session.screen.wait("cancelled: nothing was changed");
        assert!(!self.session.journal().contains("\"intent\""));
    }

    /// Starts or ends an outage of the server that handles the action.
    pub fn outage(&self, method: &str, kind: &str) {
        let server = self.action.subject.server();
        let server = server.map_or_else(String::new, |name| format!("&server={name}"));
        self.session
            .outage(method, &format!("{kind}?seconds=600{server}"));
    }

    pub fn state(&self) -> Value {
        self.action.subject.state(&self.session, self.names[0])
    }

    pub fn wait_for_change(&self, before: &Value) {
        let deadline = Instant::now() + TIMEOUT;
        while !self.action.is_refresh() && self.state() == *before {
            assert!(Instant::now() < deadline, "nothing changed: {before}");
            std::thread::sleep(POLL);
        }
    }
}

fn has_outcome(text: &str) -> bool {
    const OUTCOME_LABELS: [&str; 5] = [
        " done: ",
        " failed: ",
        " unknown: ",
        " waiting: ",
        " stopped: ",
    ];
    OUTCOME_LABELS.iter().any(|label| text.contains(label))
}

#[track_caller]
pub fn assert_contains_any(text: &str, expected: &[&str]) {
    assert!(
        expected.iter().any(|part| text.contains(part)),
        "none of {expected:?}: {text}"
    );
}
