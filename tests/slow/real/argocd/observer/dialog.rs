//! A confirmation dialog, known only by its text on the screen.

use super::watch::Pvc;
use crate::common::{dialog, lines::flat};

#[derive(Debug)]
pub struct Dialog {
    pub text: String,
}

impl Dialog {
    /// Reads the prompt of a subcommand.
    pub fn in_shell(screen: &str) -> Self {
        Self { text: flat(screen) }
    }

    /// Reads what is inside the frame of the console's dialog. The panes behind it name PVCs too.
    pub fn in_console(screen: &str) -> Self {
        Self {
            text: dialog::text(screen),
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
        self.has_target(pvc)
            || self.text.contains(&format!("PVC {pvc}"))
            || self.has_in_list("these PVCs is deleted", pvc)
    }

    /// Whether the list after an introduction has a PVC, with or without its namespace.
    fn has_in_list(&self, introduction: &str, pvc: &Pvc) -> bool {
        let lists = self
            .text
            .split(introduction)
            .skip(1)
            .filter_map(|rest| rest.split_once(": ")?.1.split(". ").next());
        lists
            .flat_map(|list| list.split([' ', ',']))
            .any(|item| item == pvc.name || item == pvc.to_string())
    }

    pub fn shows_proven_backup(&self, pvc: &Pvc) -> bool {
        if self.has_target(pvc) {
            self.text.contains("It has a backup from")
        } else {
            self.text.contains(&format!("PVC {pvc} has a backup from"))
                || self.has_in_list("have a backup from", pvc)
        }
    }

    /// The lines about the target of a change do not repeat its name.
    fn has_target(&self, Pvc { namespace, name }: &Pvc) -> bool {
        self.text
            .contains(&format!("Delete PVC {namespace}/{name} "))
    }
}
