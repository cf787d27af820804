//! Confirmation: the only way from a plan to a [`Confirmed`]. Each step consumes the one before it.

use super::needs::Needs;
use crate::{
    domain::Time,
    redbutton::{DryRun, Glass, Plan, Tier},
};

/// A plan with its dry run, and the time since which it has been shown.
#[derive(Debug)]
pub struct Preflighted {
    plan: Plan,
    dry_run: DryRun,
    shown_at: Time,
}

/// A confirmed plan. Only this module creates one, and executing it consumes it.
#[derive(Debug)]
pub struct Confirmed {
    plan: Plan,
    dry_run: DryRun,
    reason: String,
    overridden: String,
    at: Time,
}

/// The reason why a plan cannot be confirmed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GateError {
    /// The glass is closed.
    #[error("the glass is closed: break it first")]
    Glass,
    /// The dry run was refused.
    #[error("the server would refuse it: {0}")]
    DryRun(String),
    /// The typed text is wrong.
    #[error("type `{0}` to confirm")]
    Typed(String),
    /// The cool-down has not ended.
    #[error("wait {0} s more")]
    CoolDown(i64),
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

    /// See [`Plan::reword_git_ways`].
    pub(crate) fn reword_git_ways(&mut self, texts: Vec<String>) {
        self.plan.reword_git_ways(texts);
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
        match self.objection(glass, typed, now) {
            Some(err) => Err(Box::new((self, err))),
            None => Ok(Confirmed {
                reason: glass.reason_for(&self.plan.context, now).to_owned(),
                overridden: self.plan.overridden(typed),
                plan: self.plan,
                dry_run: self.dry_run,
                at: now,
            }),
        }
    }

    /// Returns the reason why the plan could not be confirmed now, if any.
    #[must_use]
    pub fn objection(&self, glass: &Glass, typed: &str, now: Time) -> Option<GateError> {
        let nudge = self.plan.tier <= Tier::Nudge && !glass.is_welded();
        if !nudge && glass.open_for(&self.plan.context, now).is_none() {
            return Some(GateError::Glass);
        }
        if let DryRun::Refused(message) = &self.dry_run {
            return Some(GateError::DryRun(message.clone()));
        }
        Needs::of(&self.plan.clone().into(), false, String::new()).objection(
            typed,
            self.shown_at,
            now,
        )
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
        &self.dry_run
    }

    /// The reason given for breaking the glass.
    #[must_use]
    pub fn reason(&self) -> &str {
        &self.reason
    }

    /// The typed override of the backup rule. Empty where none was needed.
    #[must_use]
    pub fn overridden(&self) -> &str {
        &self.overridden
    }

    /// The time of the confirmation.
    #[must_use]
    pub const fn at(&self) -> Time {
        self.at
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::ObjectRef,
        redbutton::{Action, DataAtRisk, Target},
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
