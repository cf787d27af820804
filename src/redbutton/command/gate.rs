//! The gate for typed commands.

use super::{Assessment, Judgement, Verdict, to_plan::unplanned};
use crate::{
    domain::Time,
    journal::{EntryKind, Record},
    redbutton::{
        Confirmed, GateError, Glass, ImpactLine, Plan, Tier, exec::audit, gate::needs::OVERRIDE,
    },
};

/// A command that is cleared to run. Only [`clear`] and a confirmed plan create one, and running it
/// consumes it.
#[derive(Debug)]
pub struct Cleared(
    AllowedBy,
    /// The namespace that replaces the context's own.
    Option<String>,
);

/// The gate that allowed a command.
#[derive(Debug)]
enum AllowedBy {
    /// The gate for typed commands, with the context and the reason.
    Glass {
        judgement: Box<Judgement>,
        context: String,
        reason: String,
        /// The data within its reach, as it was shown.
        impact: Vec<String>,
        /// The typed override of the backup rule; empty if none was needed.
        overridden: String,
    },
    /// The gate for plans.
    Plan(Box<Confirmed>),
}

impl From<Confirmed> for Cleared {
    /// Consumes a confirmed plan and clears its command.
    fn from(confirmed: Confirmed) -> Self {
        Self(AllowedBy::Plan(Box::new(confirmed)), None)
    }
}

impl Cleared {
    /// Sets the namespace that the command uses where it names none.
    pub(crate) fn in_namespace(self, namespace: Option<String>) -> Self {
        Self(self.0, namespace)
    }

    /// See [`Self::in_namespace`]. `None` is the namespace of the context.
    pub(crate) fn namespace(&self) -> Option<&str> {
        self.1.as_deref()
    }

    /// The command line.
    #[must_use]
    pub fn line(&self) -> &str {
        match &self.0 {
            AllowedBy::Glass { judgement, .. } => &judgement.line,
            AllowedBy::Plan(confirmed) => {
                confirmed.plan().commands.first().map_or("", String::as_str)
            }
        }
    }

    /// The context for which the command was cleared.
    #[must_use]
    pub fn context(&self) -> &str {
        match &self.0 {
            AllowedBy::Glass { context, .. } => context,
            AllowedBy::Plan(confirmed) => &confirmed.plan().context,
        }
    }

    /// The plan that was confirmed for the command, if any.
    pub(crate) fn plan(&self) -> Option<&Plan> {
        match &self.0 {
            AllowedBy::Glass { .. } => None,
            AllowedBy::Plan(confirmed) => Some(confirmed.plan()),
        }
    }

    /// Whether the command needs a shell.
    #[must_use]
    pub fn needs_shell(&self) -> bool {
        matches!(&self.0, AllowedBy::Glass { judgement, .. } if judgement.shell)
    }

    /// Whether the command may change something, and so is written to the journal.
    #[must_use]
    pub fn is_recorded(&self) -> bool {
        match &self.0 {
            AllowedBy::Glass { judgement, .. } => judgement.is_recorded(),
            AllowedBy::Plan(_) => true,
        }
    }

    /// The command's risk tier.
    pub(crate) fn tier(&self) -> Tier {
        match &self.0 {
            AllowedBy::Glass { judgement, .. } => judgement.tier,
            AllowedBy::Plan(confirmed) => confirmed.plan().tier,
        }
    }

    /// Why the glass was broken; empty if the command did not need it.
    pub(crate) fn reason(&self) -> &str {
        match &self.0 {
            AllowedBy::Glass { reason, .. } => reason,
            AllowedBy::Plan(confirmed) => confirmed.reason(),
        }
    }

    /// The journal record that is written before the command runs.
    #[must_use]
    pub fn intent(&self, user: &str, id: &str, at: Time) -> Record {
        match &self.0 {
            AllowedBy::Plan(confirmed) => audit::intent(confirmed, user, id),
            AllowedBy::Glass {
                context,
                reason,
                impact,
                overridden,
                ..
            } => Record {
                who: user.into(),
                context: context.clone(),
                reason: reason.clone(),
                command: self.line().into(),
                plan: impact
                    .iter()
                    .cloned()
                    .chain(
                        self.namespace()
                            .map(|it| format!("default namespace: {it}")),
                    )
                    .collect(),
                overridden: overridden.clone(),
                ..Record::new(EntryKind::Intent, id, &at.to_string())
            },
        }
    }
}

/// Returns the text to type to confirm a command; empty if none is needed.
#[must_use]
pub fn typed_for(judgement: &Judgement) -> String {
    if unplanned::may_delete_unlisted_pvcs(judgement) {
        OVERRIDE.to_owned()
    } else if judgement.verdict == Verdict::Destructive {
        judgement
            .matched
            .rsplit(' ')
            .next()
            .unwrap_or_default()
            .to_owned()
    } else {
        String::new()
    }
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
    objection_to_text(
        judgement,
        glass,
        context,
        (typed, &typed_for(judgement)),
        now,
    )
}

/// Like [`objection`], given the text that was typed and the text that is needed.
pub(crate) fn objection_to_text(
    judgement: &Judgement,
    glass: &Glass,
    context: &str,
    (typed, wanted): (&str, &str),
    now: Time,
) -> Option<GateError> {
    if runs_freely(judgement) {
        return None;
    }
    if glass.open_for(context, now).is_none() {
        return Some(GateError::Glass);
    }
    (typed != wanted).then(|| GateError::Typed(wanted.into()))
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
    if let Some(err) = objection(judgement, glass, context, typed, now) {
        return Err(err);
    }
    let is_override = unplanned::may_delete_unlisted_pvcs(judgement);
    let overridden = if is_override { typed } else { "" };
    Ok(cleared(judgement, glass, context, &[], overridden))
}

/// Like [`clear`], with the backup rule for the data that the command was found to reach.
pub(crate) fn clear_assessed(
    judgement: &Judgement,
    assessment: &Assessment,
    glass: &Glass,
    context: &str,
    typed: &str,
    now: Time,
) -> Result<Cleared, GateError> {
    let needs = assessment.needs(judgement);
    let wanted = if needs.confirmation {
        &*needs.typed
    } else {
        ""
    };
    if let Some(err) = objection_to_text(judgement, glass, context, (typed, wanted), now) {
        return Err(err);
    }
    let overridden = if needs.is_override { typed } else { "" };
    let shown = if needs.confirmation {
        assessment.impact()
    } else {
        &[]
    };
    Ok(cleared(judgement, glass, context, shown, overridden))
}

fn cleared(
    judgement: &Judgement,
    glass: &Glass,
    context: &str,
    impact: &[ImpactLine],
    overridden: &str,
) -> Cleared {
    let reason = if runs_freely(judgement) {
        ""
    } else {
        glass.reason()
    };
    Cleared(
        AllowedBy::Glass {
            judgement: Box::new(judgement.clone()),
            context: context.into(),
            reason: reason.into(),
            impact: impact.iter().map(ImpactLine::recorded).collect(),
            overridden: overridden.into(),
        },
        None,
    )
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
