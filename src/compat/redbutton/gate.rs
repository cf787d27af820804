//! The released types of a plan's confirmation, as adapters of the one gate.
//!
//! Every change passes one private gate. Its released form is [`Plan`] → [`Preflighted`] →
//! [`Confirmed`] → `Outcome`: each step consumes the one before, and only the gate makes a
//! [`Confirmed`]. `KubeWriter` takes one by value, so a write without a confirmation does not compile.
//!
//! A confirmation is consumed by what it allows:
//!
//! ```no_run
//! # use redbutton::{journal::Journal, redbutton::{Confirmed, KubeWriter}};
//! async fn once(writer: KubeWriter, journal: Journal, confirmed: Confirmed) {
//!     writer.execute(confirmed, &journal, "me", &|_| {}).await.ok();
//! }
//! ```
//!
//! so it can be used only once,
//!
//! ```compile_fail,E0382
//! # use redbutton::{journal::Journal, redbutton::{Confirmed, KubeWriter}};
//! async fn twice(writer: KubeWriter, journal: Journal, confirmed: Confirmed) {
//!     writer.execute(confirmed, &journal, "me", &|_| {}).await.ok();
//!     writer.execute(confirmed, &journal, "me", &|_| {}).await.ok();
//! }
//! ```
//!
//! a plan that was only dry-run is not enough,
//!
//! ```compile_fail,E0308
//! # use redbutton::{journal::Journal, redbutton::{Preflighted, KubeWriter}};
//! async fn unconfirmed(writer: KubeWriter, journal: Journal, preflighted: Preflighted) {
//!     writer.execute(preflighted, &journal, "me", &|_| {}).await.ok();
//! }
//! ```
//!
//! and no other code can create one:
//!
//! ```compile_fail,E0451
//! # use redbutton::redbutton::Confirmed;
//! fn forge() -> Confirmed {
//!     Confirmed { plan: std::process::abort(), authorized: std::process::abort() }
//! }
//! ```

use super::Plan;
use crate::{
    domain::Time,
    redbutton::{
        Authorized, Change, Confirmation, DryRun, GateError, Glass, OperationPlan, Origin,
    },
};

/// A plan with its dry run, and the time since which it has been shown.
#[derive(Debug)]
pub struct Preflighted {
    plan: Plan,
    dry_run: DryRun,
    shown_at: Time,
}

/// A confirmed plan. Only the gate creates one, and executing it consumes it.
#[derive(Debug)]
pub struct Confirmed {
    plan: Plan,
    pub(in crate::compat) authorized: Authorized<OperationPlan>,
}

impl Preflighted {
    /// A plan with its dry run, shown from `shown` on.
    #[must_use]
    pub const fn new(plan: Plan, dry_run: DryRun, shown: Time) -> Self {
        Self {
            plan,
            dry_run,
            shown_at: shown,
        }
    }

    /// The plan.
    #[must_use]
    pub const fn plan(&self) -> &Plan {
        &self.plan
    }

    /// The result of the dry run.
    #[must_use]
    pub const fn dry_run(&self) -> &DryRun {
        &self.dry_run
    }

    /// Confirms the plan if the glass is open for its context, the dry run was not refused, the
    /// typed text is right and the cool-down has ended.
    ///
    /// # Errors
    /// Returns the unconfirmed plan together with the reason.
    pub fn confirm(
        self,
        glass: &Glass,
        typed: &str,
        now: Time,
    ) -> Result<Confirmed, Box<(Self, GateError)>> {
        match self.change().confirm(self.answer(glass, typed, now)) {
            Ok(authorized) => Ok(Confirmed {
                plan: self.plan,
                authorized,
            }),
            Err(refused) => Err(Box::new((self, refused.1))),
        }
    }

    /// Returns the reason why the plan could not be confirmed now, if any.
    #[must_use]
    pub fn objection(&self, glass: &Glass, typed: &str, now: Time) -> Option<GateError> {
        self.change().objection(self.answer(glass, typed, now))
    }

    fn change(&self) -> Change<OperationPlan> {
        self.plan.to_operation().into_change(self.dry_run.clone())
    }

    const fn answer<'a>(&self, glass: &'a Glass, typed: &'a str, now: Time) -> Confirmation<'a> {
        Confirmation {
            origin: Origin::Console(glass),
            typed,
            shown: self.shown_at,
            now,
        }
    }
}

impl Confirmed {
    /// The plan.
    #[must_use]
    pub const fn plan(&self) -> &Plan {
        &self.plan
    }

    /// The result of the dry run.
    #[must_use]
    pub const fn dry_run(&self) -> &DryRun {
        &self.authorized.authorization().summary().dry_run
    }

    /// The reason given for breaking the glass.
    #[must_use]
    pub fn reason(&self) -> &str {
        self.authorized.authorization().reason()
    }

    /// The typed override of the backup rule. Empty where none was needed.
    #[must_use]
    pub fn overridden(&self) -> &str {
        self.authorized.authorization().overridden()
    }

    /// The time of the confirmation.
    #[must_use]
    pub const fn at(&self) -> Time {
        self.authorized.authorization().at()
    }
}
