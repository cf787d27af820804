//! Tells the terminal of the incidents: in its title, and with its bell and its notification.

use crate::{
    text::{clean, fit},
    tui::{app::App, overview},
};
use std::io::{self, Write};

const MAX_TEXT: usize = 200;

/// Restores the title when it is dropped.
#[derive(Default)]
pub(super) struct Announcer {
    title: String,
}

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_default()
}

/// The Linux console would print these sequences as text.
fn has_title() -> bool {
    !["", "dumb", "linux"].contains(&&*variable("TERM"))
}

/// Makes a text safe within an escape sequence, whose fields a semicolon separates.
fn field(text: &str) -> String {
    fit(&clean(text), MAX_TEXT).replace(|c: char| c == ';' || c.is_control(), ",")
}

/// Most terminals take OSC 9, and the others OSC 777. Some would show both.
fn notification(text: &str, needs_777: bool, is_in_tmux: bool) -> String {
    let start = if needs_777 {
        "777;notify;redbutton;"
    } else {
        "9;redbutton: "
    };
    let sequence = format!("\x1b]{start}{}\x1b\\", field(text));
    if is_in_tmux {
        format!("\x1bPtmux;{}\x1b\\", sequence.replace('\x1b', "\x1b\x1b"))
    } else {
        sequence
    }
}

/// A closed terminal is noticed by the next frame.
fn send(sequence: &str) {
    let mut out = io::stdout();
    out.write_all(sequence.as_bytes())
        .and_then(|()| out.flush())
        .ok();
}

/// Rings the bell and sends a notification for each announcement.
pub(super) fn ring(app: &mut App) {
    let texts = std::mem::take(&mut app.incidents.announcements);
    if texts.is_empty() || !app.announces {
        return;
    }
    let needs_777 = ["VTE_VERSION", "KONSOLE_VERSION"]
        .iter()
        .any(|name| !variable(name).is_empty())
        || variable("TERM").starts_with("rxvt");
    for text in texts {
        send("\x07");
        if has_title() {
            let text = format!("{}: {text}", app.inventory.identity.context);
            send(&notification(
                &text,
                needs_777,
                !variable("TMUX").is_empty(),
            ));
        }
    }
}

impl Announcer {
    /// Puts the incidents of the whole cluster into the title, whichever namespace is selected.
    pub(super) fn set_title(&mut self, app: &App) {
        if !app.announces {
            return;
        }
        let context = &app.inventory.identity.context;
        let title = field(&format!(
            "{context}: {} · redbutton",
            overview::summary_in(app, None)
        ));
        if title != self.title && has_title() {
            let save = if self.title.is_empty() {
                "\x1b[22;2t"
            } else {
                ""
            };
            send(&format!("{save}\x1b]2;{title}\x1b\\"));
            self.title = title;
        }
    }
}

impl Drop for Announcer {
    fn drop(&mut self) {
        // The title is cleared first, for a terminal that has not saved the earlier one.
        if !self.title.is_empty() {
            send("\x1b]2;\x1b\\\x1b[23;2t");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_text_cannot_end_the_sequence() {
        let sent = notification("a\x1b\\\x07\u{9c};b", false, false);
        let inner = sent
            .strip_prefix("\x1b]9;")
            .unwrap()
            .strip_suffix("\x1b\\")
            .unwrap();
        assert!(
            !inner.contains(|c: char| c == ';' || c.is_control()),
            "{inner:?}"
        );
        assert_eq!(
            notification("a", true, true),
            "\x1bPtmux;\x1b\x1b]777;notify;redbutton;a\x1b\x1b\\\x1b\\"
        );
    }
}
