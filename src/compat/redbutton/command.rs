//! The released types and functions that clear a typed command, as adapters of the one gate.

use super::{Confirmed, Plan};
use crate::{
    domain::{Profile, Time},
    inventory::Inventory,
    journal::Record,
    redbutton::{
        Authorized, Change, Confirmation, DryRun, GateError, Glass, Origin, Refusal,
        command::{Assessment, Judgement, TypedCommand, plan_command},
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

impl Cleared {
    /// The command line.
    #[must_use]
    pub fn line(&self) -> &str {
        self.0.line()
    }

    /// The context for which the command was cleared.
    #[must_use]
    pub fn context(&self) -> &str {
        self.0.context()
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
        self.0.authorization().intent(user, id, at)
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

/// Plans a line that is a single known command on objects selected by name, by label or with
/// `--all`. Returns `None` for any other line.
///
/// # Errors
/// The change cannot be planned, for example because the object does not exist or is locked.
pub fn as_plan(
    judgement: &Judgement,
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<Plan, Refusal>> {
    let planned = plan_command(judgement, inventory, profile, now)?;
    planned.map(Plan::try_of).transpose()
}
