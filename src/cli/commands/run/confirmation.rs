//! The confirmation of `redbutton run`, with the same impact as the console's dialog.

use std::{
    io::{BufRead, Write},
    time::Instant,
};

use crate::{
    inventory::Inventory,
    redbutton::{
        ChangePlan, DataChanged, DryRun, ImpactLevel, ImpactLine, Refusal, Rules, Stop, Target,
        command::{Assessment, Judgement, Needs, Verdict, check_plan_again},
    },
    runtime::{
        context::Ctx,
        fix::assess_command,
        git_way,
        print::complain,
        snapshot::gather,
        writer::{DryRunError, Writer},
    },
    text::clean,
};

/// The impact of a command, as far as it is known.
pub(super) struct CommandImpact {
    assessment: Assessment,
    pub needs: Needs,
    /// Whether the assessment depends on the cluster, and that could not be read.
    is_unread: bool,
}

/// The parts of the confirmation that the journal records.
#[derive(Default)]
pub(super) struct Confirmation {
    /// The command of the plan, which may pin a revision that was not typed.
    pub command: Option<String>,
    /// Objects with their UIDs.
    pub objects: Vec<String>,
    /// Impact as it was shown.
    pub plan: Vec<String>,
    /// The typed override of the backup rule.
    pub overridden: String,
}

/// The reason why a command must not run.
#[derive(Debug, thiserror::Error)]
pub(super) enum AssessError {
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error(transparent)]
    DryRun(#[from] DryRunError),
    #[error(transparent)]
    Changed(#[from] DataChanged),
}

/// The reason why a command was not confirmed.
#[derive(Debug, thiserror::Error)]
pub(super) enum ConfirmError {
    #[error("not run")]
    Cancelled,
    #[error(
        "not run: confirmed in less than {min_seconds} s; review the impact before you confirm"
    )]
    TooFast { min_seconds: i64 },
}

/// Computes the impact. The cluster is read only for a command that has a plan or can reach data.
///
/// # Errors
/// The reason why the command must not run.
pub(super) async fn assess(
    ctx: &Ctx,
    rules: &Rules,
    judgement: &Judgement,
) -> Result<CommandImpact, AssessError> {
    let reads_cluster = Assessment::reads_cluster(judgement);
    let snapshot = if reads_cluster {
        complain!("redbutton: reading the cluster to assess the impact …");
        gather(ctx).await.ok()
    } else {
        None
    };
    let nothing = Inventory::new();
    let inventory = snapshot.as_ref().map_or(&nothing, |read| &read.inventory);
    let reader = snapshot.as_ref().and_then(|read| read.reader());
    let found = assess_command(ctx, reader, inventory, judgement, ctx.now()).await;
    if let Some(refusal @ Refusal::Elsewhere(..)) = found.refusal() {
        return Err(refusal.clone().into());
    }
    let is_final = !found.needs(judgement).confirmation && !found.depends_on_preflight(judgement);
    let reaches_data = found.data().reaches_data();
    let assessment = match (found, &snapshot) {
        (Assessment::Planned(plan), Some(snapshot)) if !is_final => {
            let mut plan = refreshed(ctx, inventory, *plan)
                .await?
                .map(|plan| rules.applied_to(plan));
            let ways = git_way::describe(ctx, snapshot.reader(), inventory, &plan.git_ways()).await;
            plan.reword_git_ways(ways);
            Assessment::Planned(Box::new(plan))
        }
        (Assessment::Planned(plan), None) if reaches_data => {
            Assessment::Planned(Box::new(plan.map(|plan| rules.applied_to(plan))))
        }
        (Assessment::Planned(_), _) => Assessment::unknown(),
        (unplanned, _) => unplanned,
    };
    Ok(CommandImpact {
        needs: assessment.needs(judgement),
        assessment,
        is_unread: reads_cluster && snapshot.is_none(),
    })
}

/// Returns the plan of an Argo CD command for the newest commit, pinned to that commit if possible.
async fn refreshed(
    ctx: &Ctx,
    inventory: &Inventory,
    mut plan: ChangePlan,
) -> Result<ChangePlan, DryRunError> {
    if !plan.verb.deploys() {
        return Ok(plan);
    }
    let writer = Writer::of(ctx, &plan, Stop::default()).await?;
    loop {
        let (checked, result) = writer.preflight(plan.plan.clone()).await;
        match (checked.rebuilt(inventory, &ctx.profile, ctx.now()), result) {
            (Some(revised), _) => plan = revised,
            (None, result @ (DryRun::Refused(_) | DryRun::Unknown(_))) => {
                return Err(DryRunError::Failed(result));
            }
            (None, _) => return Ok(plan.map(|_| checked)),
        }
    }
}

impl CommandImpact {
    /// Returns the command that will run.
    fn command(&self) -> Option<&String> {
        self.assessment.plan()?.commands.first()
    }

    /// Checks right before the command runs that it still does what was assessed.
    ///
    /// # Errors
    /// The reason why the command must not run.
    pub(super) async fn recheck(
        &self,
        ctx: &Ctx,
        judgement: &Judgement,
    ) -> Result<(), AssessError> {
        if self.needs.confirmation && Assessment::reads_cluster(judgement) {
            let read = gather(ctx).await.ok();
            let reader = read.as_ref().and_then(|read| read.reader());
            let inventory = read.map_or_else(Inventory::new, |read| read.inventory);
            let (shown, now) = (&self.assessment, ctx.now());
            match shown.plan() {
                Some(plan) => check_plan_again(plan, &inventory, &ctx.profile, now)?,
                None => {
                    shown.compare(&assess_command(ctx, reader, &inventory, judgement, now).await)?
                }
            }
        }
        if let Some(plan) = self.assessment.plan() {
            Writer::recheck(ctx, plan).await?;
        }
        Ok(())
    }

    /// Returns the text that the user must type to confirm.
    fn required_text(&self) -> String {
        match self.needs.typed.as_str() {
            "" => "yes".into(),
            typed => typed.into(),
        }
    }

    /// Returns the record of the confirmation for the journal.
    pub(super) fn into_confirmation(self) -> Confirmation {
        let targets = self
            .assessment
            .plan()
            .into_iter()
            .flat_map(|plan| &plan.targets);
        let shown = self.assessment.impact().iter();
        let overridden = if self.needs.is_override {
            &*self.needs.typed
        } else {
            ""
        };
        Confirmation {
            command: self.command().cloned(),
            objects: targets.map(Target::recorded).collect(),
            plan: shown.map(ImpactLine::recorded).collect(),
            overridden: overridden.into(),
        }
    }
}

/// Prompts on the terminal for the required text. Enter alone cancels.
pub(super) fn confirm(judgement: &Judgement, impact: &CommandImpact) -> Result<(), ConfirmError> {
    if judgement.verdict == Verdict::Destructive {
        complain!("▲ DESTRUCTIVE OPERATION DETECTED\n");
    }
    let command = impact.command().unwrap_or(&judgement.line);
    complain!("Command: {}", clean(command));
    print_impact(judgement, impact);
    let required = impact.required_text();
    let shown = Instant::now();
    eprint!("\nProceed? Type {required} to run it, anything else to cancel: ");
    let _ = std::io::stderr().flush();
    let mut answer = String::new();
    if std::io::stdin().lock().read_line(&mut answer).is_err() || answer.trim() != required {
        return Err(ConfirmError::Cancelled);
    }
    let min_seconds = impact.needs.cool_down;
    if shown.elapsed().as_secs() < min_seconds.unsigned_abs() {
        return Err(ConfirmError::TooFast { min_seconds });
    }
    Ok(())
}

/// Prints the impact.
fn print_impact(judgement: &Judgement, impact: &CommandImpact) {
    let Some(plan) = impact.assessment.plan() else {
        let tier = judgement.tier.as_str();
        complain!("Impact:  {} ({tier})", clean(&judgement.why));
        let needs_confirmation =
            |part: &&crate::redbutton::command::Part| part.verdict != Verdict::Allowed;
        for part in judgement.parts.iter().filter(needs_confirmation) {
            complain!("         {}", clean(&part.command));
        }
        print_lines(impact.assessment.impact());
        if impact.is_unread {
            complain!("Unknown: the cluster could not be read, so the impact is not known");
        } else if let Some(refusal) = impact.assessment.refusal() {
            complain!("Unknown: {}", clean(&refusal.to_string()));
        }
        return;
    };
    print_lines(&plan.impact);
    complain!(
        "Scope:   context={}, {}",
        clean(&plan.context),
        clean(&plan.scope)
    );
    complain!("Tier:    {}", plan.tier.as_str());
}

fn print_lines(lines: &[ImpactLine]) {
    for line in lines {
        complain!("{} {}", marker(line.weight), clean(&line.text));
    }
}

/// Returns the prefix of an impact line.
pub(super) const fn marker(weight: ImpactLevel) -> &'static str {
    match weight {
        ImpactLevel::Loss => "Impact:  ✖",
        ImpactLevel::Caution => "Impact:  ▲",
        ImpactLevel::Plain => "Impact:  ·",
        ImpactLevel::Unknown => "Unknown: ?",
        ImpactLevel::Git => "Git way:",
    }
}
