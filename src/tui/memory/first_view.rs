//! The view that the console starts with.

use crate::{
    gate::command::is_known_tool,
    tui::{
        app::App,
        channel::Job,
        chrome::command_bar,
        resources::{
            aliases::{self, Command},
            names,
            open::open,
        },
        table::id::TableId,
    },
};

/// The words of the command bar that open a list which is not a table.
const LISTS: [&str; 7] = [
    "ns",
    "namespace",
    "ctx",
    "context",
    "forwards",
    "pf",
    "requests",
];

/// Whether a name opens a view whatever kinds the cluster has.
pub(crate) fn is_built_in_view(name: &str) -> bool {
    let name = name.to_lowercase();
    let command = aliases::command(&name);
    TableId::named(&name).is_some()
        || aliases::table(&name).is_some()
        || command.is_some_and(|command| {
            !matches!(command, Command::Quit | Command::Help | Command::Aliases)
        })
        || LISTS.contains(&name.as_str())
}

impl App {
    /// Opens the view with this name, or else the one that is remembered. It never runs a program.
    pub(crate) fn open_first_view(&mut self, chosen: Option<&str>) {
        match chosen.map(str::to_lowercase) {
            Some(name) if is_known_tool(&name) => open(self, &name, ""),
            Some(name) => command_bar::command(self, &name),
            None => {
                let memory = self.memory.as_mut();
                let view = memory.and_then(|memory| memory.current().view.clone());
                if let Some(name) = view {
                    open(self, &name, "");
                }
            }
        }
        // `quit` is a command of the command bar, but not a view
        self.outbox.retain(|job| !matches!(job, Job::Quit));
    }

    /// Whether the inventory knows a kind with this name.
    pub(crate) fn has_kind(&self, name: &str) -> bool {
        names::is_kind(self, name)
    }
}
