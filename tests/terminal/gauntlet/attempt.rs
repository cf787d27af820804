//! One attempt at an action: opening its confirmation dialog and checking the outcome.

use std::time::Instant;

use serde_json::Value;

use super::Action;
use crate::{
    pty::{ESC, PATIENCE, flat, is_answerable},
    session::Session,
};

const REFUSED: &str = "the server would refuse it";

pub struct Attempt {
    pub session: Session,
    pub names: [&'static str; 2],
    action: Action,
}

impl Attempt {
    /// Prepares both objects and selects the first. The glass stays closed.
    pub fn new(action: Action, mut session: Session) -> Self {
        let (table, _, names) = action.subject.place();
        for name in names {
            action.subject.prepare(&session, name);
        }
        session.screen.row(table, names[0]);
        Self {
            session,
            names,
            action,
        }
    }

    /// Starts an attempt with the confirmation dialog open.
    pub fn asked(action: Action) -> Self {
        let mut attempt = Self::new(action, Session::open(""));
        attempt.ask();
        attempt
    }

    pub fn choose(&mut self) {
        let screen = &mut self.session.screen;
        screen.choose(self.action.entry);
        if self.action.entry.ends_with('…') {
            screen.until("the action's form", |text| {
                text.contains("space mark") || text.contains("plan the rollback")
            });
            screen.send("\r");
        }
    }

    pub fn ask(&mut self) {
        self.session.screen.break_glass("the gauntlet");
        let asks = |text: &str| is_answerable(text) || text.contains(REFUSED);
        let end = Instant::now() + PATIENCE;
        loop {
            self.choose();
            let screen = &mut self.session.screen;
            screen.until("the dialog", asks);
            // The console may not have observed the prepared state yet.
            if !screen.text().contains("it changed since it was shown") {
                return;
            }
            assert!(Instant::now() < end, "{}", screen.text());
            screen.send(ESC);
            screen.gone(REFUSED);
        }
    }

    /// Confirms, and returns the journalled outcome once the tray shows it too.
    pub fn outcome(&mut self) -> String {
        self.session.screen.proceed();
        self.recorded()
    }

    pub fn recorded(&mut self) -> String {
        const ENDS: [&str; 5] = [
            " done: ",
            " failed: ",
            " unknown: ",
            " waiting: ",
            " stopped: ",
        ];
        let file = self.session.book("journal/journal.jsonl");
        let result = || {
            let journal = std::fs::read_to_string(&file).ok()?;
            let last: Value = serde_json::from_str(journal.lines().last()?).ok()?;
            (last["kind"] == "outcome").then(|| last["result"].as_str().unwrap().to_owned())
        };
        self.session.screen.until("an outcome", |text| {
            ENDS.iter().any(|end| text.contains(end)) && result().is_some()
        });
        assert_eq!(self.session.journal().matches("\"intent\"").count(), 1);
        assert_eq!(self.session.verified().0, 0);
        let result = result().unwrap();
        println!("{}: {result}", self.action.entry);
        result
    }

    /// Asserts that the dialog shows one of `reasons`, and that confirming anyway starts nothing.
    pub fn is_refused(&mut self, words: &[&str]) {
        let screen = &mut self.session.screen;
        screen.wait(REFUSED);
        says(&flat(&screen.text()), words);
        screen.send("\ty");
        self.gives_up();
    }

    pub fn gives_up(&mut self) {
        self.session.screen.send(ESC);
        self.session.screen.wait("cancelled: nothing was done");
        assert!(!self.session.journal().contains("\"intent\""));
    }

    /// Starts or ends an outage of the server that handles the action.
    pub fn outage(&self, method: &str, kind: &str) {
        let server = self.action.subject.server();
        let server = server.map_or_else(String::new, |name| format!("&server={name}"));
        self.session
            .outage(method, &format!("{kind}?seconds=600{server}"));
    }

    pub fn seen(&self) -> Value {
        self.action.subject.seen(&self.session, self.names[0])
    }

    pub fn is_seen_done(&self, before: &Value) {
        let end = Instant::now() + PATIENCE;
        while !self.action.is_nudge() && self.seen() == *before {
            assert!(Instant::now() < end, "nothing changed: {before}");
        }
    }
}

#[track_caller]
pub fn says(text: &str, one_of: &[&str]) {
    assert!(
        one_of.iter().any(|words| text.contains(words)),
        "none of {one_of:?}: {text}"
    );
}
