//! Confirmation: the only way from a [`Change`] to an [`Authorized`] one, and the only check of the
//! glass. This must stay a leaf module, because child modules see private fields.

use super::{
    change::{Change, Work},
    given_up,
    summary::{Route, Summary},
};
use crate::{
    domain::Time,
    gate::{DryRun, Glass, ImpactLine, OperationPlan, Tier, command::TypedCommand, git::GitPlan},
    journal::{EntryKind, Record},
};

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

/// Where a change is confirmed.
#[derive(Clone, Copy)]
pub enum Origin<'a> {
    /// The console, with its glass.
    Console(&'a Glass),
    /// A subcommand, which has no glass. It gives this reason to the journal.
    Subcommand(&'a str),
}

/// The user's answer to a change.
#[derive(Clone, Copy)]
pub struct Confirmation<'a> {
    /// Where it is given.
    pub origin: Origin<'a>,
    /// The text that was typed.
    pub typed: &'a str,
    /// The time since which the change has been shown.
    pub shown: Time,
    /// The time of the answer.
    pub now: Time,
}

impl<'a> Confirmation<'a> {
    /// The answer to a change that is not shown: nothing was typed, and no time has passed.
    pub(crate) const fn at_once(origin: Origin<'a>, now: Time) -> Self {
        Self {
            origin,
            typed: "",
            shown: now,
            now,
        }
    }
}

/// The evidence that a change was confirmed.
#[derive(Debug)]
pub(crate) struct Authorization {
    summary: Summary,
    reason: String,
    /// Whether the user gave that reason, for breaking the glass.
    is_reason_stated: bool,
    overridden: String,
    at: Time,
}

/// A confirmed change with its work. A writer takes one by value:
///
/// ```no_run
/// # use redbutton::internal::gate::*;
/// async fn once(w: Writer<'_>, e: &Executor, p: &dyn Planner, change: Authorized<OperationPlan>) {
///     w.execute(change, e, p, &|_| {}).await.ok();
/// }
/// ```
///
/// It can be used only once,
///
/// ```compile_fail,E0382
/// # use redbutton::internal::gate::*;
/// async fn twice(w: Writer<'_>, e: &Executor, p: &dyn Planner, change: Authorized<OperationPlan>) {
///     w.execute(change, e, p, &|_| {}).await.ok();
///     w.execute(change, e, p, &|_| {}).await.ok();
/// }
/// ```
///
/// a change that has only had its dry run is not enough,
///
/// ```compile_fail,E0308
/// # use redbutton::internal::gate::*;
/// async fn unconfirmed(w: Writer<'_>, e: &Executor, p: &dyn Planner, change: Change<OperationPlan>) {
///     w.execute(change, e, p, &|_| {}).await.ok();
/// }
/// ```
///
/// and only this module can create one:
///
/// ```compile_fail,E0451
/// # use redbutton::internal::gate::*;
/// fn forge(work: OperationPlan) -> Authorized<OperationPlan> {
///     Authorized { authorization: std::process::abort(), work }
/// }
/// ```
#[derive(Debug)]
pub struct Authorized<W = Work> {
    authorization: Authorization,
    work: W,
}

/// An [`Authorized`] change by the kind of its work.
pub(crate) enum AuthorizedWork {
    Operation(Box<Authorized<OperationPlan>>),
    Command(Box<Authorized<TypedCommand>>),
    Git(Box<Authorized<GitPlan>>),
}

impl<W> Change<W> {
    /// Whether the glass keeps it from being confirmed.
    pub(crate) fn is_behind(&self, glass: &Glass, now: Time) -> bool {
        glass.is_welded() && !self.summary().is_read_only
            || self.needs().glass && !self.is_open(glass, now)
    }

    /// Whether the console runs it without a dialog. For a command that reaches a server, the open glass stands for that.
    pub(crate) fn runs_unasked(&self, glass: &Glass, now: Time) -> bool {
        let summary = self.summary();
        let is_local = summary.is_read_only || summary.route == Route::Checkout;
        let is_nudge = summary.route == Route::Request && summary.tier <= Tier::Nudge;
        !self.needs().confirmation
            && !self.is_behind(glass, now)
            && (is_local || is_nudge || self.is_open(glass, now))
    }

    fn is_open(&self, glass: &Glass, now: Time) -> bool {
        glass.open_for(&self.summary().context, now).is_some()
    }

    /// Returns the user's reason that the journal records with it in the console. It may be empty.
    pub(crate) fn stated_reason<'g>(&self, glass: &'g Glass, now: Time) -> &'g str {
        let summary = self.summary();
        // The glass was not broken for a commit or an ordinary push.
        let is_in_git = matches!(summary.route, Route::Checkout | Route::Push);
        if summary.is_read_only || is_in_git && summary.tier < Tier::Destroy {
            return "";
        }
        glass.reason_for(&summary.context, now)
    }

    /// Returns the reason why an answer does not confirm it, if any.
    pub(crate) fn objection(&self, answer: Confirmation<'_>) -> Option<GateError> {
        if matches!(answer.origin, Origin::Console(glass) if self.is_behind(glass, answer.now)) {
            return Some(GateError::Glass);
        }
        if let DryRun::Refused(message) = &self.summary().dry_run {
            return Some(GateError::DryRun(message.clone()));
        }
        let needs = Some(self.needs()).filter(|needs| needs.confirmation)?;
        let cooling = needs.cool_down - answer.now.duration_since(answer.shown).as_secs();
        if cooling > 0 {
            return Some(GateError::CoolDown(cooling));
        }
        (answer.typed != needs.typed).then(|| GateError::Typed(needs.typed.clone()))
    }

    /// Confirms it, or returns it with the objection.
    pub fn confirm(
        self,
        answer: Confirmation<'_>,
    ) -> Result<Authorized<W>, Box<(Self, GateError)>> {
        if let Some(err) = self.objection(answer) {
            return Err(Box::new((self, err)));
        }
        let given = match answer.origin {
            Origin::Console(glass) => self.stated_reason(glass, answer.now),
            Origin::Subcommand(reason) => reason,
        };
        let (summary, needs, work) = self.into_parts();
        let reason = Some(given).filter(|given| !given.is_empty());
        let authorization = Authorization {
            reason: reason.unwrap_or(&summary.purpose).into(),
            is_reason_stated: reason.is_some() && matches!(answer.origin, Origin::Console(_)),
            overridden: if needs.is_override {
                needs.typed
            } else {
                String::new()
            },
            summary,
            at: answer.now,
        };
        Ok(Authorized {
            authorization,
            work,
        })
    }
}

impl Authorization {
    pub(crate) const fn summary(&self) -> &Summary {
        &self.summary
    }

    /// The reason for the change, usually that for breaking the glass.
    pub(crate) fn reason(&self) -> &str {
        &self.reason
    }

    /// The reason in the user's own words, if there is one.
    pub(in crate::gate) fn stated_reason(&self) -> Option<&str> {
        self.is_reason_stated.then_some(self.reason.as_str())
    }

    /// The time of the confirmation.
    pub(crate) const fn at(&self) -> Time {
        self.at
    }

    /// The record that is written before the change is made.
    pub(crate) fn intent(&self, user: &str, id: &str, at: Time) -> Record {
        let summary = &self.summary;
        let impact = summary.impact.iter().map(ImpactLine::recorded);
        let namespace = summary.namespace.iter();
        let namespace = namespace.map(|name| format!("default namespace: {name}"));
        Record {
            who: user.into(),
            context: summary.context.clone(),
            reason: self.reason.clone(),
            command: summary.commands.join("; "),
            objects: summary.recorded_objects.clone(),
            plan: summary
                .fields
                .iter()
                .cloned()
                .chain(impact)
                .chain(given_up::lines(summary))
                .chain(namespace)
                .collect(),
            dry_run: summary.checks.clone(),
            overridden: self.overridden.clone(),
            ..Record::new(EntryKind::Intent, id, &at.to_string())
        }
    }
}

impl<W> Authorized<W> {
    pub(crate) const fn authorization(&self) -> &Authorization {
        &self.authorization
    }

    /// The work that was confirmed.
    pub const fn work(&self) -> &W {
        &self.work
    }

    pub(in crate::gate) fn into_parts(self) -> (Authorization, W) {
        (self.authorization, self.work)
    }
}

impl Authorized {
    pub(crate) fn by_kind(self) -> AuthorizedWork {
        fn of<W>(authorization: Authorization, work: W) -> Box<Authorized<W>> {
            Box::new(Authorized {
                authorization,
                work,
            })
        }
        match self.work {
            Work::Operation(plan) => AuthorizedWork::Operation(of(self.authorization, *plan)),
            Work::Command(command) => AuthorizedWork::Command(of(self.authorization, *command)),
            Work::Git(plan) => AuthorizedWork::Git(of(self.authorization, *plan)),
        }
    }
}

impl From<Authorized<OperationPlan>> for Authorized<TypedCommand> {
    /// The plan's own command runs in place of its requests.
    fn from(action: Authorized<OperationPlan>) -> Self {
        Self {
            authorization: action.authorization,
            work: TypedCommand::of_plan(action.work),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::ObjectRef,
        gate::{
            DataAtRisk, Target,
            operation::{Operation, StorageOperation},
        },
    };

    fn at(second: i64) -> Time {
        Time::from_second(second).unwrap()
    }

    fn pvc_plan(tier: Tier, unsaved: DataAtRisk) -> OperationPlan {
        let pvc = ObjectRef::new("PersistentVolumeClaim", "media", "plex");
        let delete = Operation::Storage(StorageOperation::DeletePvc);
        let mut plan = OperationPlan::new(delete, "lab".into());
        plan.targets = vec![Target::new(pvc, "u", "1")];
        plan.tier = tier;
        plan.unsaved = unsaved;
        plan
    }

    fn open() -> Glass {
        let mut glass = Glass::default();
        glass.smash("lab", "why", at(100)).unwrap();
        glass
    }

    fn confirm_error(
        plan: OperationPlan,
        dry: DryRun,
        glass: &Glass,
        typed: &str,
        now: Time,
    ) -> Option<GateError> {
        let answer = Confirmation {
            origin: Origin::Console(glass),
            typed,
            shown: at(0),
            now,
        };
        let (_, err) = *plan.into_change(dry).confirm(answer).err()?;
        Some(err)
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
