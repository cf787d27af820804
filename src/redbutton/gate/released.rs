//! The released types of a plan's confirmation, as adapters of the one gate.

use super::{
    change::Change,
    confirm::{Authorized, Confirmation, GateError, Origin},
    needs::Needs,
};
use crate::{
    domain::Time,
    redbutton::{ChangePlan, DryRun, Glass, Plan},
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
    pub(in crate::redbutton) authorized: Authorized<ChangePlan>,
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
            Ok(authorized) => Ok(authorized.into()),
            Err(refused) => Err(Box::new((self, refused.1))),
        }
    }

    /// Returns the reason why the plan could not be confirmed now, if any.
    #[must_use]
    pub fn objection(&self, glass: &Glass, typed: &str, now: Time) -> Option<GateError> {
        self.change().objection(self.answer(glass, typed, now))
    }

    fn change(&self) -> Change<ChangePlan> {
        Change::of_action(self.plan.clone().into(), self.dry_run.clone())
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

impl From<Authorized<ChangePlan>> for Confirmed {
    fn from(authorized: Authorized<ChangePlan>) -> Self {
        Self { authorized }
    }
}

impl Confirmed {
    /// The plan.
    #[must_use]
    pub const fn plan(&self) -> &Plan {
        &self.authorized.work().plan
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

impl Plan {
    fn needs(&self) -> Needs {
        let change = Change::of_action(self.clone().into(), DryRun::None);
        change.needs().clone()
    }

    /// Returns the text to type to confirm the plan. Empty if nothing has to be typed.
    #[must_use]
    pub fn typed(&self) -> String {
        self.needs().typed
    }

    /// The typed text if it overrode the backup rule, for the journal. Otherwise empty.
    #[must_use]
    pub fn overridden(&self, typed: &str) -> String {
        if self.needs().is_override {
            typed.to_owned()
        } else {
            String::new()
        }
    }

    /// A hint on what to type. Empty where the text explains itself.
    #[must_use]
    pub fn typed_means(&self) -> &'static str {
        self.needs().typed_hint
    }

    /// Seconds to wait before it can be confirmed.
    #[must_use]
    pub fn cool_down(&self) -> i64 {
        self.needs().cool_down
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::ObjectRef,
        redbutton::{Action, DataAtRisk, Target, Tier},
    };

    fn at(second: i64) -> Time {
        Time::from_second(second).unwrap()
    }

    fn pvc_plan(tier: Tier, unsaved: DataAtRisk) -> Plan {
        Plan {
            targets: vec![Target::new(
                ObjectRef::new("PersistentVolumeClaim", "media", "plex"),
                "u",
                "1",
            )],
            tier,
            unsaved,
            ..Plan::new(Action::DeleteClaim, "lab".into())
        }
    }

    fn open() -> Glass {
        let mut glass = Glass::default();
        glass.smash("lab", "why", at(100)).unwrap();
        glass
    }

    fn confirm_error(
        plan: Plan,
        dry: DryRun,
        glass: &Glass,
        typed: &str,
        now: Time,
    ) -> Option<GateError> {
        Preflighted::new(plan, dry, at(0))
            .confirm(glass, typed, now)
            .err()
            .map(|pair| pair.1)
    }

    #[test]
    fn confirmation_needs_the_glass_the_dry_run_and_the_typed_text() {
        let plan = || pvc_plan(Tier::Destroy, DataAtRisk::Nothing);
        assert_eq!(
            confirm_error(plan(), DryRun::Passed, &open(), "plex", at(1)),
            None
        );
        assert_eq!(
            confirm_error(plan(), DryRun::Passed, &Glass::default(), "plex", at(1)),
            Some(GateError::Glass)
        );
        assert_eq!(
            confirm_error(plan(), DryRun::Passed, &open(), "plex", at(100)),
            Some(GateError::Glass)
        );
        assert_eq!(
            confirm_error(plan(), DryRun::Passed, &open(), "ple", at(1)),
            Some(GateError::Typed("plex".into()))
        );
        assert_eq!(
            confirm_error(plan(), DryRun::Passed, &open(), "", at(1)),
            Some(GateError::Typed("plex".into()))
        );
        assert!(matches!(
            confirm_error(plan(), DryRun::Refused("no".into()), &open(), "plex", at(1)),
            Some(GateError::DryRun(_))
        ));
    }

    #[test]
    fn a_missing_backup_needs_the_override_and_a_cool_down() {
        let plan = || pvc_plan(Tier::Catastrophe, DataAtRisk::Lost);
        assert_eq!(
            confirm_error(plan(), DryRun::Passed, &open(), "plex", at(9)),
            Some(GateError::Typed("lose the data of plex".into()))
        );
        assert_eq!(
            confirm_error(
                plan(),
                DryRun::Passed,
                &open(),
                "lose the data of plex",
                at(3)
            ),
            Some(GateError::CoolDown(2))
        );
        assert_eq!(
            confirm_error(
                plan(),
                DryRun::Passed,
                &open(),
                "lose the data of plex",
                at(9)
            ),
            None
        );
    }
}
