//! A typed command as a change for the gate.

use super::{
    Assessment, Classification, Verdict,
    catalog::{self, invocation::Call},
    is_asked, judge_line,
    lexer::Word,
    runs_freely,
};
use crate::{
    domain::counted,
    gate::{
        Change, DryRun, ImpactLevel, ImpactLine, OperationPlan, Route, Tier,
        authorization::summary::Summary,
        command::{TerminalUse, terminal_use},
        git::{TypedPush, only_changes_checkout},
        model::{prediction::Prediction, stakes::Stakes},
    },
    journal::Registry,
};

/// A command line, and what is known about its effect.
#[derive(Clone, Debug)]
pub struct TypedCommand {
    pub classification: Classification,
    pub(crate) assessment: Assessment,
}

impl TypedCommand {
    /// The command of a plan.
    pub(in crate::gate) fn of_plan(plan: OperationPlan) -> Self {
        let line = plan.commands.first().map_or("", String::as_str);
        Self {
            classification: judge_line(line, &Registry::default()),
            assessment: Assessment::Planned(Box::new(plan)),
        }
    }

    /// Whether it is a push whose effect Git can tell.
    pub(crate) fn is_push(classification: &Classification) -> bool {
        !classification.shell && TypedPush::parse(&classification.line).is_some()
    }

    /// Describes it for the gate. `namespace` replaces the context's own.
    pub(crate) fn into_change(
        self,
        context: &str,
        namespace: Option<&str>,
        dry_run: DryRun,
    ) -> Change<Self> {
        let classification = &self.classification;
        let has_failed = matches!(dry_run, DryRun::Refused(_) | DryRun::Unknown(_));
        let effect = match self.assessment.plan() {
            Some(plan) => Summary::of_plan(plan, dry_run),
            None => self.without_plan(),
        };
        let mut results = self.assessment.effect().predictions().iter();
        let stays_down =
            results.any(|predicted| matches!(predicted.result, Prediction::StaysDown(_)));
        let summary = Summary {
            context: context.into(),
            namespace: namespace.map(str::to_owned),
            is_read_only: runs_freely(classification),
            is_approved: !is_asked(classification)
                && !has_failed
                && !stays_down
                && !self.assessment.harms_guest()
                && effect.differences.is_empty(),
            is_uncertain: self.assessment.is_uncertain(is_asked(classification)),
            is_typed: true,
            word: match self.typed_for_parts() {
                Some(texts) => texts,
                None if effect.is_routine => String::new(),
                None => destructive_word(classification),
            },
            ..effect
        };
        Change::new(summary, self)
    }

    /// The texts that the commands of a line need typed by themselves, if there are any.
    fn typed_for_parts(&self) -> Option<String> {
        let mut texts: Vec<String> = self
            .assessment
            .parts()
            .iter()
            .map(|part| part.needs().typed)
            .collect();
        texts.retain(|text| !text.is_empty());
        texts.dedup();
        (!texts.is_empty()).then(|| texts.join(" "))
    }

    fn without_plan(&self) -> Summary {
        let classification = &self.classification;
        let assessment = &self.assessment;
        let effect = assessment.effect();
        let volumes = assessment.data();
        let is_mild = classification.verdict != Verdict::Destructive;
        let (route, tier) = match assessment.push() {
            Some(syncs) if is_mild && syncs.deletes_nothing() => (Route::Push, classification.tier),
            Some(syncs) => (Route::Command, classification.tier.max(syncs.tier)),
            None if is_mild
                && !classification.shell
                && only_changes_checkout(&classification.line) =>
            {
                (Route::Checkout, Tier::Nudge)
            }
            None => (Route::Command, classification.tier),
        };
        let parts = || assessment.parts().iter();
        // the tier of a push has counted them
        let predictions = if route == Route::Push {
            &[]
        } else {
            effect.predictions()
        };
        let predicted = predictions.iter().map(|predicted| predicted.result.tier());
        let of_data = volumes.needs_override().then_some(Tier::Destroy);
        let tier = parts()
            .map(|part| part.tier)
            .chain(predicted)
            .chain(of_data)
            .fold(tier, Tier::max);
        let emptied = effect
            .predictions()
            .iter()
            .filter(|predicted| predicted.result == Prediction::LosesFiles)
            .count();
        let title = match volumes.pvcs().count() {
            0 if assessment.push().is_some() => "Push to Git".into(),
            0 if route == Route::Checkout => "Change the checkout".into(),
            0 if volumes.needs_override() => "Run a command that can delete data".into(),
            0 if terminal_use(&classification.line) == Some(TerminalUse::Shell) => {
                "Open a shell".into()
            }
            0 => "Run a command as typed".into(),
            pvcs if assessment.push().is_some() => {
                format!("Push to Git, which can delete {}", counted(pvcs, "PVC"))
            }
            pvcs if pvcs == emptied => {
                format!(
                    "Run a command that can destroy files of {}",
                    counted(pvcs, "PVC")
                )
            }
            pvcs => format!("Run a command that can delete {}", counted(pvcs, "PVC")),
        };
        let mut impact = verdict_lines(classification);
        // no approval covers this
        if classification.verdict == Verdict::Allowed
            && (volumes.reaches_data() || effect.has_loss() || effect.fails_check())
        {
            impact.clear();
        }
        impact.extend(effect.impact.iter().cloned());
        let unknown = match assessment.refusal() {
            Some(refusal) => Some(refusal.to_string()),
            None if classification.verdict == Verdict::Allowed || !effect.impact.is_empty() => None,
            None => Some("what it changes or deletes: the command runs as typed".into()),
        };
        impact.extend(unknown.map(|text| ImpactLine::new(ImpactLevel::Unknown, text)));
        Summary {
            title,
            commands: vec![classification.line.clone()],
            targets: effect.targets.clone(),
            undo: assessment.push().and_then(OperationPlan::undo),
            takes_yes: is_mild && assessment.push().is_some_and(OperationPlan::takes_yes),
            is_routine: is_mild && !volumes.reaches_data() && copies_out_of_pod(classification),
            differences: effect.differences.clone(),
            impact,
            volumes,
            stakes: match assessment.push() {
                Some(_) if is_mild => Stakes::PUSH,
                _ => Stakes::UNKNOWN,
            },
            cool_down_seconds: parts()
                .map(|part| part.needs().cool_down)
                .chain(assessment.push().map(|syncs| syncs.cool_down_seconds))
                .max()
                .unwrap_or(0),
            ..Summary::new(Summary::COMMAND, route, tier, "")
        }
    }
}

/// Whether a line does nothing but copy files from a pod to this machine.
fn copies_out_of_pod(classification: &Classification) -> bool {
    let words = shlex::split(&classification.line).unwrap_or_default();
    let words = Vec::from_iter(words.iter().map(|word| Word::plain(word)));
    let Some((name, arguments)) = words.split_first() else {
        return false;
    };
    let name = &*name.text;
    let (true, Some(tool)) = (catalog::is_kubectl(name), catalog::find_tool(name)) else {
        return false;
    };
    let call = Call::parse(tool, name, arguments);
    !classification.shell
        && matches!(call.words[..], ["cp", source, destination] if source.contains(':') && !destination.contains(':'))
}

/// The verb or flag that makes a command destructive; empty for any other.
fn destructive_word(classification: &Classification) -> String {
    if classification.verdict != Verdict::Destructive {
        return String::new();
    }
    let word = classification.matched.rsplit(' ').next();
    word.unwrap_or_default().to_owned()
}

/// Explains why each part of the line needs confirmation, and names the part if there are several.
fn verdict_lines(classification: &Classification) -> Vec<ImpactLine> {
    let parts = &classification.parts;
    let risky = parts.iter().filter(|part| part.verdict != Verdict::Allowed);
    let mut lines: Vec<ImpactLine> = risky
        .map(|part| {
            let level = match part.verdict {
                Verdict::Destructive => ImpactLevel::Loss,
                _ => ImpactLevel::Caution,
            };
            match parts.len() {
                1 => ImpactLine::new(level, &part.why),
                _ => ImpactLine::new(level, format!("{}: {}", part.command, part.why)),
            }
        })
        .collect();
    if lines.is_empty() {
        let approved = parts.iter().filter(|part| part.tier > Tier::Observe);
        lines.extend(approved.map(|part| ImpactLine::new(ImpactLevel::Plain, &part.why)));
    }
    if lines.is_empty() && classification.is_interpreted() {
        let text = "it is read-only, but a shell parses and runs it";
        lines.push(ImpactLine::new(ImpactLevel::Plain, text));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Profile, Time},
        gate::{Authorized, Confirmation, GateError, Glass, Origin},
        inventory::Inventory,
    };

    /// Answers the dialog of a command in the context `lab`.
    fn confirm(
        command: TypedCommand,
        glass: &Glass,
        typed: &str,
        now: Time,
    ) -> Result<Authorized<TypedCommand>, GateError> {
        let answer = Confirmation {
            typed,
            ..Confirmation::at_once(Origin::Console(glass), now)
        };
        let change = command.into_change("lab", None, DryRun::None);
        change.confirm(answer).map_err(|refused| {
            let (_, err) = *refused;
            err
        })
    }

    #[test]
    fn the_override_of_a_command_without_a_plan_is_typed_and_journalled() {
        let now = Time::UNIX_EPOCH;
        let classification = judge_line("helm uninstall plex", &Registry::default());
        let command = TypedCommand {
            assessment: Assessment::of(
                &classification,
                &Inventory::new(),
                &Profile::default(),
                now,
            ),
            classification,
        };
        let mut glass = Glass::default();
        glass.smash("lab", "a test", Time::MAX).unwrap();
        assert!(confirm(command.clone(), &glass, "uninstall", now).is_err());
        let authorized = confirm(command, &glass, "delete without a backup", now).unwrap();
        assert_eq!(
            authorized.authorization().intent("me", "1", now).overridden,
            "delete without a backup"
        );
    }

    #[test]
    fn only_read_only_commands_run_without_the_glass() {
        let now = Time::from_second(10).unwrap();
        let registry = Registry::bundled("seed-lab");
        let try_line = |line: &str, glass: &Glass, typed: &str| {
            let command = TypedCommand {
                classification: judge_line(line, &registry),
                assessment: Assessment::unknown(),
            };
            confirm(command, glass, typed, now).map(drop)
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
