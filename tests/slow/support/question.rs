//! Answers the question of a subcommand as a user who agrees.

use std::time::{Duration, Instant};

use super::wait::POLL;
use crate::common::{
    lines::flat,
    pty::{Screen, TIMEOUT},
};

/// The shortest cool-down that the configuration accepts.
pub const COOL_DOWN_SECONDS: u64 = 3;
/// The end of a subcommand's question.
const QUESTION: &str = "anything else to cancel";
/// The words of a question that has a cool-down.
const COOLS_DOWN: &str = "it cannot be confirmed for";

impl Screen {
    /// Waits until the subcommand asks or ends. Returns its output if it asks.
    pub fn question(&mut self) -> Option<String> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let text = flat(&self.latest());
            match self.child.try_wait().unwrap() {
                Some(_) => break None,
                None if text.contains(QUESTION) => break Some(text),
                None => assert!(
                    Instant::now() < deadline,
                    "it neither asks nor ends: {text}"
                ),
            }
            std::thread::sleep(POLL);
        }
    }

    /// Asks for the details and answers the question, if there is one. Returns the exit code and the output.
    pub fn answer_and_end(&mut self) -> (u32, String) {
        if let Some(question) = self.question() {
            // A subcommand rejects an answer during the cool-down, and does not show its end.
            if question.contains(COOLS_DOWN) {
                std::thread::sleep(Duration::from_secs(COOL_DOWN_SECONDS));
            }
            let (_, rest) = question.rsplit_once("Type ").unwrap();
            let (typed, _) = rest.split_once(&format!(", {QUESTION}")).unwrap();
            let (typed, _) = typed.rsplit_once(" to ").unwrap();
            self.send(&format!("?\r{typed}\r"));
        }
        let (code, output) = self.end();
        (code, flat(&output))
    }
}
