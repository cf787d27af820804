//! A user who starts a change in the real program and confirms whatever it asks.

use serde_json::Value;

use super::stage::Stage;
use crate::{
    common::{
        lines::flat,
        pty::{Screen, is_answerable, program},
    },
    node::eventually,
};

const CHANGED: &str = "changed since it was shown";

#[derive(Clone, Copy)]
pub struct User<'a>(pub &'a Stage<'a>);

impl User<'_> {
    /// Starts the program in a terminal that is high enough for a whole dialog.
    pub fn start(self, arguments: &[&str]) -> Screen {
        let node = self.0.node;
        let mut screen =
            Screen::spawn(program(arguments, node.home.path(), Some(&node.kubeconfig)));
        screen.resize(60, 200);
        screen
    }

    /// Runs a subcommand and answers its question, if it has one. Returns its exit code and output.
    pub fn attempt(self, arguments: &[&str]) -> (u32, String) {
        self.start(arguments).answer_and_end()
    }

    /// Like [`Self::attempt`], for a subcommand that must succeed.
    #[track_caller]
    pub fn shell(self, arguments: &[&str]) -> String {
        let (code, output) = self.attempt(arguments);
        assert_eq!(code, 0, "{arguments:?}: {output}");
        output
    }

    /// Runs `init`, and presses enter at every question. Returns its output.
    pub fn init_with_defaults(self) -> String {
        let mut screen = self.start(&["init"]);
        let mut answered = String::new();
        eventually(|| {
            let text = screen.latest();
            if text.trim_end().ends_with("]:") && text != answered {
                screen.send("\r");
                answered.clone_from(&text);
            }
            screen.child.try_wait().unwrap().map(drop).ok_or(text)
        });
        let (code, printed) = screen.end();
        assert_eq!(code, 0, "{printed}");
        printed
    }

    /// Opens a console on one row, starts a change with `keys`, and stays until it has ended.
    pub fn console(self, namespace: &str, table: &str, row: &str, keys: impl Fn(&mut Screen)) {
        let mut screen = self.start(&["overview", "-n", namespace]);
        screen.wait("nodes ready");
        screen.break_glass("a test");
        screen.row(table, row);
        let before = self.outcomes().len();
        keys(&mut screen);
        eventually(|| match self.outcomes().get(before) {
            Some(_) => Ok(()),
            None => Err(answer(&mut screen)),
        });
    }

    /// The outcomes of the user's changes, without those of the keeping that precedes them.
    fn outcomes(self) -> Vec<Value> {
        let mut outcomes = self.0.node.journal("outcome");
        outcomes.retain(|outcome| outcome["command"] != "redbutton volumes keep");
        outcomes
    }
}

/// Confirms the dialog, if one is open. Returns the screen.
fn answer(screen: &mut Screen) -> String {
    let text = screen.latest();
    if is_answerable(&text) {
        screen.make_ready();
        screen.send("y");
        screen.wait_until("the end of the dialog", |text| {
            !text.contains("Proceed?") || flat(text).contains(CHANGED)
        });
    }
    text
}
