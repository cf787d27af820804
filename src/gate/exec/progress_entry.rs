//! The entry that a finished change gets in PROGRESS.md, if the user has chosen that.

use crate::{
    domain::Time,
    gate::{
        Route, Summary, Tier,
        authorization::confirm::Authorization,
        command::{TerminalUse, terminal_use},
    },
    journal::{AutoProgress, NotAppended},
};

/// An entry that waits for the result of its change.
pub(super) struct ProgressEntry {
    log: AutoProgress,
    task: String,
    reason: Option<String>,
}

impl ProgressEntry {
    /// Returns `None` for a change that gets no entry.
    pub(super) fn of(log: &AutoProgress, authorization: &Authorization) -> Option<Self> {
        let change = authorization.summary();
        is_worth_an_entry(change).then(|| Self {
            log: log.clone(),
            task: task(change),
            reason: authorization.stated_reason().map(str::to_owned),
        })
    }

    /// Appends it, with the state that the change has reached.
    pub(super) fn append(self, state: &str) -> Result<(), NotAppended> {
        let date = Time::now().strftime("%Y-%m-%d").to_string();
        let description = match self.reason {
            Some(reason) => format!("{reason}; {state}"),
            None => state.to_owned(),
        };
        self.log.append(&date, &self.task, &description)
    }
}

/// A fix gets its entry with its push. Nothing is known of what was done in a shell.
fn is_worth_an_entry(change: &Summary) -> bool {
    let is_shell = |line: &String| terminal_use(line) == Some(TerminalUse::Shell);
    match change.route {
        Route::Checkout | Route::Reveal => false,
        Route::Push => true,
        Route::Request => change.tier > Tier::Nudge,
        Route::Command => {
            change.tier > Tier::Nudge && !change.is_check && !change.commands.iter().any(is_shell)
        }
    }
}

fn task(change: &Summary) -> String {
    if change.name == Summary::COMMAND {
        return format!("Run: {}", change.commands.join("; "));
    }
    let task = Some(&change.purpose).filter(|purpose| !purpose.is_empty());
    // the first ` - ` of an entry ends its task
    task.unwrap_or(&change.title).replace(" - ", ": ")
}
