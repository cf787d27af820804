//! The confirmation of `redbutton run`, with the same impact as the console's dialog.

use std::{
    io::{BufRead, Write},
    time::Instant,
};

use crate::{
    cli::{Ctx, console::writer::Writer, gather::gather},
    domain::Kind,
    inventory::Inventory,
    redbutton::{
        DryRun, Fact, Plan, Refusal, Rules, Stop, Target, Weight,
        command::{
            Judgement, UNCHECKED_DATA, Verdict, as_plan, may_delete_unlisted_pvcs, overridden,
            scales_stateful_set, typed_for,
        },
    },
    tui::clean,
};

/// The impact of a command, as far as it is known.
pub(super) struct Damage {
    /// The command's plan.
    plan: Option<Plan>,
    /// The reason why there is no plan.
    aside: String,
}

/// The parts of the confirmation that the journal records.
#[derive(Default)]
pub(super) struct Answer {
    /// The command of the plan, which may pin a revision that was not typed.
    pub command: Option<String>,
    /// Objects with their UIDs.
    pub objects: Vec<String>,
    /// Impact as it was shown.
    pub plan: Vec<String>,
    /// The typed override of the backup rule.
    pub overridden: String,
}

/// Computes the impact. The cluster is read only for a command that has a plan.
///
/// # Errors
/// The reason why the command must not run.
pub(super) async fn of(ctx: &Ctx, rules: &Rules, judgement: &Judgement) -> Result<Damage, String> {
    let unknown = |aside: &str| Damage {
        plan: None,
        aside: aside.into(),
    };
    let known = |inventory: &Inventory| as_plan(judgement, inventory, &ctx.profile, ctx.now());
    let Some(unread) = known(&Inventory::new()) else {
        return Ok(unknown(if may_delete_unlisted_pvcs(judgement) {
            UNCHECKED_DATA
        } else {
            ""
        }));
    };
    complain!("redbutton: reading the cluster to assess the impact …");
    let Ok(scene) = gather(ctx).await else {
        let plan = unread
            .ok()
            .filter(Plan::deletes_data)
            .map(|plan| rules.applied_to(plan));
        return Ok(Damage {
            plan,
            ..unknown("the cluster could not be read, so the impact is not known")
        });
    };
    Ok(match known(&scene.inventory) {
        Some(Ok(plan)) => Damage {
            plan: Some(rules.applied_to(refreshed(ctx, &scene.inventory, plan).await?)),
            aside: String::new(),
        },
        Some(Err(why @ Refusal::Elsewhere(..))) => return Err(why.to_string()),
        Some(Err(why)) => unknown(&why.to_string()),
        None => unknown("the impact of this command is not assessed"),
    })
}

/// Returns the plan of an Argo CD command for the newest commit, pinned to that commit if possible.
async fn refreshed(ctx: &Ctx, inventory: &Inventory, mut plan: Plan) -> Result<Plan, String> {
    if !plan.verb.deploys() {
        return Ok(plan);
    }
    let writer = Writer::of(ctx, &plan, Stop::default()).await?;
    loop {
        let (checked, result) = writer.preflight(plan).await;
        match (checked.revised(inventory, &ctx.profile, ctx.now()), result) {
            (Some(revised), _) => plan = revised,
            (None, result @ (DryRun::Refused(_) | DryRun::Unknown(_))) => {
                return Err(result.words());
            }
            (None, _) => return Ok(checked),
        }
    }
}

impl Damage {
    /// Returns the command that will run.
    fn command(&self) -> Option<&String> {
        self.plan.as_ref()?.commands.first()
    }

    /// Checks after the confirmation that the command still does what was shown.
    ///
    /// # Errors
    /// The reason why the command must not run.
    pub(super) async fn recheck(&self, ctx: &Ctx) -> Result<(), String> {
        match &self.plan {
            Some(plan) => Writer::recheck(ctx, plan).await,
            None => Ok(()),
        }
    }

    /// Returns the text that the user must type to confirm.
    fn wanted(&self, judgement: &Judgement) -> String {
        let of_plan = self.plan.as_ref().map(Plan::typed).unwrap_or_default();
        let words = [of_plan, typed_for(judgement)];
        let mut words = words.into_iter().filter(|one| !one.is_empty());
        words.next().unwrap_or_else(|| "yes".into())
    }

    /// Returns the record of the confirmation for the journal.
    pub(super) fn answered(self, judgement: &Judgement, typed: &str) -> Answer {
        let Some(plan) = &self.plan else {
            return Answer {
                overridden: overridden(judgement),
                ..Answer::default()
            };
        };
        Answer {
            command: self.command().cloned(),
            objects: plan.targets.iter().map(Target::recorded).collect(),
            plan: plan.impact.iter().map(Fact::recorded).collect(),
            overridden: plan.overridden(typed),
        }
    }
}

/// Prompts on the terminal and returns the typed text. Enter alone cancels.
///
/// # Errors
/// The reason why the command must not run, worded to follow "not run". Empty if the user
/// cancelled.
pub(super) fn confirm(judgement: &Judgement, damage: &Damage) -> Result<String, String> {
    if judgement.verdict == Verdict::Destructive {
        complain!("▲ DESTRUCTIVE OPERATION DETECTED\n");
    }
    let command = damage.command().unwrap_or(&judgement.line);
    complain!("Command: {}", clean(command));
    tell(judgement, damage);
    let wanted = damage.wanted(judgement);
    let shown = Instant::now();
    eprint!("\nProceed? Type {wanted} to run it, anything else to cancel: ");
    let _ = std::io::stderr().flush();
    let mut answer = String::new();
    if std::io::stdin().lock().read_line(&mut answer).is_err() || answer.trim() != wanted {
        return Err(String::new());
    }
    let least = damage.plan.as_ref().map_or(0, Plan::cool_down);
    if shown.elapsed().as_secs() < least.unsigned_abs() {
        return Err(format!(
            ": confirmed in less than {least} s; review the impact before you confirm"
        ));
    }
    Ok(wanted)
}

/// Prints the impact.
fn tell(judgement: &Judgement, damage: &Damage) {
    let Some(plan) = &damage.plan else {
        let tier = judgement.tier.as_str();
        complain!("Impact:  {} ({tier})", clean(&judgement.why));
        let asked = |part: &&crate::redbutton::command::Part| part.verdict != Verdict::Allowed;
        for part in judgement.parts.iter().filter(asked) {
            complain!("         {}", clean(&part.command));
        }
        if !damage.aside.is_empty() {
            complain!("Unknown: {}", clean(&damage.aside));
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
pub(super) const fn marker(weight: Weight) -> &'static str {
    match weight {
        Weight::Loss => "Impact:  ✖",
        Weight::Caution => "Impact:  ▲",
        Weight::Plain => "Impact:  ·",
        Weight::Unknown => "Unknown: ?",
        Weight::Git => "Git way:",
    }
}

/// Whether a command scales a StatefulSet down and so deletes PVCs. An approval does not cover that.
pub(super) async fn scale_deletes_data(ctx: &Ctx, judgement: &Judgement) -> bool {
    if !scales_stateful_set(judgement) {
        return false;
    }
    let Ok(scene) = gather(ctx).await else {
        return true;
    };
    match as_plan(judgement, &scene.inventory, &ctx.profile, scene.now) {
        Some(Ok(plan)) => plan.deletes_data(),
        _ => !scene.inventory.is_listed(Kind::StatefulSet.as_str()),
    }
}
