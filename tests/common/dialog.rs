//! Reads the confirmation dialog from a screen, without what is behind it.

use crate::common::{lines::flat, pty::Screen};

/// Ctrl+O.
const DETAILS: &str = "\u{f}";

/// Returns the rows inside its border; none if it is not open.
pub fn rows(screen: &str) -> Vec<String> {
    let lines: Vec<&str> = screen.lines().collect();
    let corner = lines.iter().enumerate().find_map(|(number, line)| {
        let (before, _) = line.split_once("ctrl-o ")?.0.rsplit_once('╰')?;
        Some((number, before.chars().count()))
    });
    let (bottom, left) = corner.unwrap_or_default();
    let inside = lines[..bottom].iter().rev().map_while(|line| {
        let row: String = line.chars().skip(left).collect();
        Some(
            row.strip_prefix("│ ")?
                .split('│')
                .next()?
                .trim_end()
                .to_owned(),
        )
    });
    let mut rows: Vec<String> = inside.collect();
    rows.reverse();
    rows
}

/// Returns its text on one line.
pub fn text(screen: &str) -> String {
    flat(&rows(screen).join(" "))
}

impl Screen {
    /// Confirms, waits until the second plan has stopped the change for this reason, and cancels.
    pub fn proceed_until_stopped(&mut self, reason: &str) {
        self.make_ready();
        self.send("y");
        self.wait_in_dialog("Nothing was sent");
        self.wait_in_dialog(reason);
        self.close("Nothing was sent");
    }

    /// Reads until the dialog has a text, which may span rows and start a sentence.
    pub fn wait_in_dialog(&mut self, expected: &str) {
        self.wait_until(expected, |screen| {
            text(screen)
                .to_lowercase()
                .contains(&expected.to_lowercase())
        });
    }

    /// Waits for the dialog, and shows its details.
    pub fn show_details(&mut self) {
        self.wait("ctrl-o ");
        if self.text().contains("ctrl-o details") {
            self.send(DETAILS);
            self.wait("ctrl-o hide");
        }
    }
}
