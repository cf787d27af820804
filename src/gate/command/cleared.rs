//! A typed command that has passed the gate, and which commands the gate asks about.

use super::{Classification, TypedCommand, Verdict};
use crate::gate::{
    Authorized, Executor, NotStarted, OperationPlan, Running, git::hook::CHECKED_VARIABLE,
};

/// A command that may run. Running it consumes it.
pub(crate) type ClearedCommand = Authorized<TypedCommand>;

impl ClearedCommand {
    /// The command line.
    pub(crate) fn line(&self) -> &str {
        let commands = &self.authorization().summary().commands;
        commands.first().map_or("", String::as_str)
    }

    /// Whether the command needs a shell.
    pub(crate) fn needs_shell(&self) -> bool {
        self.plan().is_none() && self.work().classification.shell
    }

    /// Whether the command may change something, and so is written to the journal.
    pub(crate) fn is_recorded(&self) -> bool {
        !self.authorization().summary().is_read_only
    }

    /// The variable that keeps the pre-push hook from asking about a checked push again.
    pub(crate) fn environment(&self) -> Option<(&'static str, String)> {
        Some((
            CHECKED_VARIABLE,
            self.work()
                .assessment
                .push()?
                .premises
                .push
                .checked_refs
                .join(" "),
        ))
    }

    /// The context for which the command was cleared.
    pub(crate) fn context(&self) -> &str {
        &self.authorization().summary().context
    }

    /// The plan that was confirmed for the command, if any.
    pub(crate) fn plan(&self) -> Option<&OperationPlan> {
        self.work().assessment.plan()
    }

    /// Does what precedes every change. The command must not start unless it succeeds.
    pub(crate) async fn begin(&self, executor: &Executor) -> Result<Running, NotStarted> {
        executor.begin(self.authorization()).await
    }
}

/// Whether a command needs a confirmation. It does not if every part is approved and no shell
/// interprets it. In the console, a change still needs the glass to be broken.
pub(crate) fn is_asked(classification: &Classification) -> bool {
    classification.verdict != Verdict::Allowed || classification.is_interpreted()
}

/// Whether a command runs without the glass in the console: it is read-only, and no shell
/// interprets it.
pub(crate) fn runs_freely(classification: &Classification) -> bool {
    classification.verdict == Verdict::Allowed && !classification.is_recorded()
}
