//! The confirmation of `redbutton run`, with the same impact as the console's dialog.

use std::{
    io::{BufRead, Write},
    time::Instant,
};

use crate::{
    domain::Kind,
    inventory::Inventory,
    redbutton::{
        DryRun, ImpactLevel, ImpactLine, Plan, Refusal, Rules, Stop, Target,
        command::{
            Judgement, UNCHECKED_DATA, Verdict, as_plan, may_delete_unlisted_pvcs, overridden,
            scales_stateful_set, typed_for,
        },
    },
    runtime::{
        context::Ctx,
        git_way,
        print::complain,
        snapshot::gather,
        writer::{DryRunError, Writer},
    },
    text::clean,
};

/// The impact of a command, as far as it is known.
pub(super) struct CommandImpact {
    /// The command's plan.
    plan: Option<Plan>,
    /// The reason why there is no plan.
    no_plan_reason: String,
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

/// The reason why a command must not be offered for confirmation.
#[derive(Debug, thiserror::Error)]
pub(super) enum AssessError {
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error(transparent)]
    DryRun(#[from] DryRunError),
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

/// Computes the impact. The cluster is read only for a command that has a plan.
///
/// # Errors
/// The reason why the command must not run.
pub(super) async fn assess(
    ctx: &Ctx,
    rules: &Rules,
    judgement: &Judgement,
) -> Result<CommandImpact, AssessError> {
    let unknown = |reason: &str| CommandImpact {
        plan: None,
        no_plan_reason: reason.into(),
    };
    let plan_for = |inventory: &Inventory| as_plan(judgement, inventory, &ctx.profile, ctx.now());
    let Some(unread) = plan_for(&Inventory::new()) else {
        return Ok(unknown(if may_delete_unlisted_pvcs(judgement) {
            UNCHECKED_DATA
        } else {
            ""
        }));
    };
    complain!("redbutton: reading the cluster to assess the impact …");
    let Ok(snapshot) = gather(ctx).await else {
        let plan = unread
            .ok()
            .filter(Plan::deletes_data)
            .map(|plan| rules.applied_to(plan));
        return Ok(CommandImpact {
            plan,
            ..unknown("the cluster could not be read, so the impact is not known")
        });
    };
    Ok(match plan_for(&snapshot.inventory) {
        Some(Ok(plan)) => {
            let inventory = &snapshot.inventory;
            let mut plan = rules.applied_to(refreshed(ctx, inventory, plan).await?);
            let ways = git_way::describe(ctx, snapshot.reader(), inventory, &plan.git_ways()).await;
            plan.reword_git_ways(ways);
            CommandImpact {
                plan: Some(plan),
                no_plan_reason: String::new(),
            }
        }
        Some(Err(refusal @ Refusal::Elsewhere(..))) => return Err(refusal.into()),
        Some(Err(refusal)) => unknown(&refusal.to_string()),
        None => unknown("the impact of this command is not assessed"),
    })
}

/// Returns the plan of an Argo CD command for the newest commit, pinned to that commit if possible.
async fn refreshed(ctx: &Ctx, inventory: &Inventory, mut plan: Plan) -> Result<Plan, DryRunError> {
    if !plan.verb.deploys() {
        return Ok(plan);
    }
    let writer = Writer::of(ctx, &plan, Stop::default()).await?;
    loop {
        let (checked, result) = writer.preflight(plan).await;
        match (checked.revised(inventory, &ctx.profile, ctx.now()), result) {
            (Some(revised), _) => plan = revised,
            (None, result @ (DryRun::Refused(_) | DryRun::Unknown(_))) => {
                return Err(DryRunError::Failed(result));
            }
            (None, _) => return Ok(checked),
        }
    }
}

impl CommandImpact {
    /// Returns the command that will run.
    fn command(&self) -> Option<&String> {
        self.plan.as_ref()?.commands.first()
    }

    /// Checks after the confirmation that the command still does what was shown.
    ///
    /// # Errors
    /// The reason why the command must not run.
    pub(super) async fn recheck(&self, ctx: &Ctx) -> Result<(), DryRunError> {
        match &self.plan {
            Some(plan) => Writer::recheck(ctx, plan).await,
            None => Ok(()),
        }
    }

    /// Returns the text that the user must type to confirm.
    fn required_text(&self, judgement: &Judgement) -> String {
        let of_plan = self.plan.as_ref().map(Plan::typed).unwrap_or_default();
        let candidates = [of_plan, typed_for(judgement)];
        let mut candidates = candidates.into_iter().filter(|text| !text.is_empty());
        candidates.next().unwrap_or_else(|| "yes".into())
    }

    /// Returns the record of the confirmation for the journal.
    pub(super) fn into_confirmation(self, judgement: &Judgement, typed: &str) -> Confirmation {
        let Some(plan) = &self.plan else {
            return Confirmation {
                overridden: overridden(judgement),
                ..Confirmation::default()
            };
        };
        Confirmation {
            command: self.command().cloned(),
            objects: plan.targets.iter().map(Target::recorded).collect(),
            plan: plan.impact.iter().map(ImpactLine::recorded).collect(),
            overridden: plan.overridden(typed),
        }
    }
}

/// Prompts on the terminal and returns the typed text. Enter alone cancels.
pub(super) fn confirm(
    judgement: &Judgement,
    impact: &CommandImpact,
) -> Result<String, ConfirmError> {
    if judgement.verdict == Verdict::Destructive {
        complain!("▲ DESTRUCTIVE OPERATION DETECTED\n");
    }
    let command = impact.command().unwrap_or(&judgement.line);
    complain!("Command: {}", clean(command));
    print_impact(judgement, impact);
    let required = impact.required_text(judgement);
    let shown = Instant::now();
    eprint!("\nProceed? Type {required} to run it, anything else to cancel: ");
    let _ = std::io::stderr().flush();
    let mut answer = String::new();
    if std::io::stdin().lock().read_line(&mut answer).is_err() || answer.trim() != required {
        return Err(ConfirmError::Cancelled);
    }
    let min_seconds = impact.plan.as_ref().map_or(0, Plan::cool_down);
    if shown.elapsed().as_secs() < min_seconds.unsigned_abs() {
        return Err(ConfirmError::TooFast { min_seconds });
    }
    Ok(required)
}

/// Prints the impact.
fn print_impact(judgement: &Judgement, impact: &CommandImpact) {
    let Some(plan) = &impact.plan else {
        let tier = judgement.tier.as_str();
        complain!("Impact:  {} ({tier})", clean(&judgement.why));
        let needs_confirmation =
            |part: &&crate::redbutton::command::Part| part.verdict != Verdict::Allowed;
        for part in judgement.parts.iter().filter(needs_confirmation) {
            complain!("         {}", clean(&part.command));
        }
        if !impact.no_plan_reason.is_empty() {
            complain!("Unknown: {}", clean(&impact.no_plan_reason));
        }
        return;
    };
    for fact in &plan.impact {
        complain!("{} {}", marker(fact.weight), clean(&fact.text));
    }
    complain!(
        "Scope:   context={}, {}",
        clean(&plan.context),
        clean(&plan.scope)
    );
    complain!("Tier:    {}", plan.tier.as_str());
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

/// Whether a command scales a StatefulSet down and so deletes PVCs. An approval does not cover that.
pub(super) async fn scale_deletes_data(ctx: &Ctx, judgement: &Judgement) -> bool {
    if !scales_stateful_set(judgement) {
        return false;
    }
    let Ok(snapshot) = gather(ctx).await else {
        return true;
    };
    match as_plan(judgement, &snapshot.inventory, &ctx.profile, snapshot.now) {
        Some(Ok(plan)) => plan.deletes_data(),
        _ => !snapshot.inventory.is_listed(Kind::StatefulSet.as_str()),
    }
}
