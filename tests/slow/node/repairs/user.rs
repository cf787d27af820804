//! A user who knows nothing about the fault, and presses only the keys that the screen offers.

use std::time::{Duration, Instant};

use crate::{
    common::pty::{Screen, is_answerable},
    node::POLL,
};

/// The time in which a fault has to show, and the repair to end.
const PATIENCE: Duration = Duration::from_mins(8);
const REASON: &str = "repair";

pub struct User {
    pub screen: Screen,
    /// The keys that were pressed. A typed text counts with each of its letters.
    pub keys: usize,
    /// Whether to stop after a commit, without the push.
    pub only_commits: bool,
    has_pulled: bool,
}

/// Why the user has stopped.
#[derive(Debug, PartialEq, Eq)]
pub enum Stop {
    Done,
    Committed,
    /// The screen says why there is nothing to press.
    Explained,
    TimedOut,
}

/// Returns the key of the first of some labels that the last line offers.
fn offered(text: &str, labels: &[&str]) -> Option<String> {
    let hints = text.trim_end().lines().next_back()?.trim().split("  ");
    let hints = Vec::from_iter(hints.filter_map(|hint| hint.trim().split_once(' ')));
    let (key, _) = labels
        .iter()
        .find_map(|label| hints.iter().find(|(_, own)| own == label))?;
    Some(if *key == "enter" { "\r" } else { key }.into())
}

/// The labels of the steps that are left after a commit.
const STEPS: [&str; 10] = [
    "push the fix",
    "refresh the app",
    "sync the app",
    "end the old sync",
    "delete the PVC",
    "replace the Job",
    "replace the StatefulSet",
    "replace the pod",
    "run the CronJob",
    "look for another fix",
];

impl User {
    pub const fn at(screen: Screen) -> Self {
        Self {
            screen,
            keys: 0,
            only_commits: false,
            has_pulled: false,
        }
    }

    /// Goes on until `is_done`, or until nothing is left to press.
    pub fn work(&mut self, is_done: impl Fn() -> bool) -> Stop {
        let deadline = Instant::now() + PATIENCE;
        while Instant::now() < deadline {
            let text = self.screen.latest();
            let is_on_fix = text.contains("╭ Fix · ");
            let is_busy = is_on_fix
                && text
                    .lines()
                    .any(|line| line.contains("╭ Fix · ") && line.contains('◌'))
                || [
                    "waiting for server",
                    "X stops it",
                    "◌ fetching",
                    "◌ pushing",
                    "◌ checking the push",
                ]
                .iter()
                .any(|work| text.contains(work));
            if text.contains("Reason?") {
                self.keys += REASON.len() + 1;
                self.screen.send(REASON);
                self.screen
                    .press("\r", "the glass", |text| !text.contains("Reason?"));
            } else if is_answerable(&text) {
                println!("{text}");
                let typed = text
                    .split_once("Type \"")
                    .and_then(|(_, rest)| rest.split_once('"'));
                self.keys += 1 + typed.map_or(0, |(typed, _)| typed.len());
                self.screen.proceed();
            } else if is_busy || text.contains("Proceed?") {
                // It waits for the program.
            } else if is_done() {
                return Stop::Done;
            } else if self.only_commits && text.contains("only in the checkout") {
                return Stop::Committed;
            } else if let Some(key) = self.next_key(&text, is_on_fix) {
                println!("{text}\n→ {key:?}");
                self.keys += 1;
                self.screen.send(&key);
                self.until_taken(&text);
            } else if is_on_fix && (text.contains("No patch") || text.contains("Blocked")) {
                return Stop::Explained;
            }
            std::thread::sleep(POLL);
        }
        Stop::TimedOut
    }

    fn next_key(&mut self, text: &str, is_on_fix: bool) -> Option<String> {
        if !is_on_fix {
            return offered(text, &[&STEPS[..], &["fix"]].concat());
        }
        if !self.has_pulled
            && let Some(key) = offered(text, &["pull"])
        {
            self.has_pulled = true;
            return Some(key);
        }
        let commit = if self.only_commits {
            "commit"
        } else {
            "commit and push"
        };
        let choice = || text.contains("Choose     1: ").then(|| "1".into());
        offered(text, &[&STEPS[..], &[commit]].concat()).or_else(choice)
    }

    /// Waits until a key has opened a dialog or pulled, or another key is offered first.
    fn until_taken(&mut self, before: &str) {
        let first_hint = |text: &str| {
            let hints = text.trim_end().lines().next_back()?;
            Some(hints.trim().split("  ").next()?.to_owned())
        };
        let answers = ["Proceed?", "Reason?", " is up to date", "● pulled "];
        self.screen.wait_until("the effect of the key", |text| {
            answers
                .iter()
                .any(|answer| text.contains(answer) && !before.contains(answer))
                || text.contains("? keys") && first_hint(text) != first_hint(before)
        });
    }
}
