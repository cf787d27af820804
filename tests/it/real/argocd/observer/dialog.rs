//! A confirmation dialog, known only by its text on the screen.

use ratatui::buffer::Buffer;

use super::watch::Pvc;
use crate::support::pty::flat;

#[derive(Debug)]
pub struct Dialog {
    text: String,
}

impl Dialog {
    /// Reads the prompt of a subcommand.
    pub fn in_shell(screen: &str) -> Self {
        Self { text: flat(screen) }
    }

    /// Reads what is inside the frame of the console's dialog. The panes behind it name PVCs too.
    pub fn in_console(screen: &Buffer) -> Self {
        let width = usize::from(screen.area.width);
        let rows = screen.content.chunks(width);
        let rows: Vec<Vec<&str>> = rows
            .map(|row| row.iter().map(|cell| cell.symbol()).collect())
            .collect();
        let question = rows.iter().enumerate().find_map(|(number, row)| {
            let is_question = |cells: &[&str]| cells.concat() == "Proceed?";
            Some((number, row.windows(8).position(is_question)?))
        });
        let (bottom, column) = question.expect("a dialog");
        let is_frame = |cell: &&str| *cell == "│";
        let left = rows[bottom][..column].iter().rposition(is_frame).unwrap();
        let top = rows[..bottom].iter().rposition(|row| row[left] == "╭");
        let top = top.unwrap();
        let width = rows[top][left..].iter().position(|cell| *cell == "╮");
        let inside = left + 1..left + width.unwrap();
        let lines = rows[top + 1..bottom].iter();
        let lines: Vec<String> = lines.map(|row| row[inside.clone()].concat()).collect();
        Self {
            text: flat(&lines.join("\n")),
        }
    }

    /// The text that it asks the user to type.
    pub fn typed(&self) -> Option<&str> {
        let (_, rest) = self.text.rsplit_once("Type ")?;
        let ends = ["\":", " to run it", " to confirm"];
        let end = ends.into_iter().find_map(|end| rest.find(end))?;
        Some(rest[..end].trim_start_matches('"'))
    }

    pub fn asks_for_override(&self) -> bool {
        self.typed().is_some_and(|typed| {
            typed.starts_with("lose the data of") || typed.ends_with("without a backup")
        })
    }

    pub fn lists(&self, pvc: &Pvc) -> bool {
        self.has_target(pvc) || self.text.contains(&format!("PVC {pvc}"))
    }

    pub fn shows_proven_backup(&self, pvc: &Pvc) -> bool {
        if self.has_target(pvc) {
            self.text.contains("backup proven")
        } else {
            self.text.contains(&format!("PVC {pvc}: backup proven"))
        }
    }

    /// The lines about the target of a change do not repeat its name.
    fn has_target(&self, Pvc { namespace, name }: &Pvc) -> bool {
        let scope = format!("namespace={namespace}, resource=pvc/{name} ");
        self.text.contains(&scope)
    }
}
