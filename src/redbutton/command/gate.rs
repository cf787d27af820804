//! The released types and functions that clear a typed command, as adapters of the one gate.

use super::{Assessment, Judgement, TypedCommand, Verdict};
use crate::{
    domain::Time,
    journal::Record,
    redbutton::{
        Authorized, Change, Confirmation, Confirmed, DryRun, Executor, GateError, Glass,
        NotStarted, Origin, Plan, Running, gate::confirm::Authorization,
    },
};

/// A command that is cleared to run. Only [`clear`] and a confirmed plan create one, and running it
/// consumes it.
#[derive(Debug)]
pub struct Cleared(Authorized<TypedCommand>);

impl From<Authorized<TypedCommand>> for Cleared {
    fn from(authorized: Authorized<TypedCommand>) -> Self {
        Self(authorized)
    }
}

impl From<Confirmed> for Cleared {
    /// Consumes a confirmed plan and clears its command.
    fn from(confirmed: Confirmed) -> Self {
        Self(confirmed.authorized.into())
    }
}

impl Authorized<TypedCommand> {
    /// The command line.
    pub(crate) fn line(&self) -> &str {
        let commands = &self.authorization().summary().commands;
        commands.first().map_or("", String::as_str)
    }

    /// Whether the command needs a shell.
    pub(crate) fn needs_shell(&self) -> bool {
        self.work().assessment.plan().is_none() && self.work().judgement.shell
    }

    /// Whether the command may change something, and so is written to the journal.
    pub(crate) fn is_recorded(&self) -> bool {
        !self.authorization().summary().is_read_only
    }
}

impl Cleared {
    pub(crate) const fn authorization(&self) -> &Authorization {
        self.0.authorization()
    }

    /// The command line.
    #[must_use]
    pub fn line(&self) -> &str {
        self.0.line()
    }

    /// The context for which the command was cleared.
    #[must_use]
    pub fn context(&self) -> &str {
        &self.authorization().summary().context
    }

    /// The plan that was confirmed for the command, if any.
    pub(crate) fn plan(&self) -> Option<&Plan> {
        self.0.work().assessment.plan().map(|plan| &plan.plan)
    }

    /// Whether the command needs a shell.
    #[must_use]
    pub fn needs_shell(&self) -> bool {
        self.0.needs_shell()
    }

    /// Whether the command may change something, and so is written to the journal.
    #[must_use]
    pub fn is_recorded(&self) -> bool {
        self.0.is_recorded()
    }

    /// The journal record that is written before the command runs.
    #[must_use]
    pub fn intent(&self, user: &str, id: &str, at: Time) -> Record {
        self.authorization().intent(user, id, at)
    }

    /// Does what precedes every change. The command must not start unless it succeeds.
    pub(crate) async fn begin(&self, executor: &Executor) -> Result<Running, NotStarted> {
        executor.begin(self.authorization()).await
    }
}

/// The change of a command for which no cluster was read.
fn change(judgement: &Judgement, context: &str) -> Change<TypedCommand> {
    let command = TypedCommand {
        judgement: judgement.clone(),
        assessment: Assessment::without_cluster(judgement),
    };
    command.into_change(context, None, DryRun::None)
}

const fn answer<'a>(glass: &'a Glass, typed: &'a str, now: Time) -> Confirmation<'a> {
    Confirmation {
        typed,
        ..Confirmation::at_once(Origin::Console(glass), now)
    }
}

/// Returns the text to type to confirm a command; empty if none is needed.
#[must_use]
pub fn typed_for(judgement: &Judgement) -> String {
    change(judgement, "").needs().typed.clone()
}

/// Whether a command needs a confirmation. It does not if every part is approved and no shell
/// interprets it. In the console, a change still needs the glass to be broken.
#[must_use]
pub fn is_asked(judgement: &Judgement) -> bool {
    judgement.verdict != Verdict::Allowed || judgement.is_interpreted()
}

/// Whether a command runs without the glass in the console: it is read-only, and no shell
/// interprets it.
#[must_use]
pub fn runs_freely(judgement: &Judgement) -> bool {
    judgement.verdict == Verdict::Allowed && !judgement.is_recorded()
}

/// Returns the reason why the gate would refuse a command now, if any.
#[must_use]
pub fn objection(
    judgement: &Judgement,
    glass: &Glass,
    context: &str,
    typed: &str,
    now: Time,
) -> Option<GateError> {
    change(judgement, context).objection(answer(glass, typed, now))
}

/// Clears a command to run: immediately if it is read-only, otherwise if the glass is open for the
/// context and the confirmation text was typed.
///
/// # Errors
/// Returns the reason if the gate refuses the command.
pub fn clear(
    judgement: &Judgement,
    glass: &Glass,
    context: &str,
    typed: &str,
    now: Time,
) -> Result<Cleared, GateError> {
    let confirmed = change(judgement, context).confirm(answer(glass, typed, now));
    confirmed.map(Cleared).map_err(|refused| refused.1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{journal::Registry, redbutton::command::judge_line};

    #[test]
    fn only_read_only_commands_run_without_the_glass() {
        let now = Time::from_second(10).unwrap();
        let registry = Registry::bundled("seed-lab");
        let try_line = |line: &str, glass: &Glass, typed: &str| {
            clear(&judge_line(line, &registry), glass, "lab", typed, now).map(|_| ())
        };
        let closed = Glass::default();
        let mut open = Glass::default();
        open.smash("lab", "why", Time::from_second(60).unwrap())
            .unwrap();
        assert_eq!(try_line("oc get pods", &closed, ""), Ok(()));
        assert_eq!(
            try_line("oc scale deploy/x --replicas=1", &closed, ""),
            Err(GateError::Glass)
        );
        assert_eq!(try_line("oc get pods | wc -l", &closed, ""), Ok(()));
        assert_eq!(
            try_line("oc get pods -n $(cat name) | wc -l", &closed, ""),
            Err(GateError::Glass)
        );
        assert_eq!(
            try_line("oc delete pod x", &open, ""),
            Err(GateError::Typed("delete".into()))
        );
        assert_eq!(try_line("oc delete pod x", &open, "delete"), Ok(()));
    }
}
