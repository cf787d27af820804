//! `redbutton actions`: lists the tiers, and the actions with their tiers and kinds.

use crate::{
    cli::output::listing::{entry, paragraph},
    context::Ctx,
    domain::CompactSort,
    gate::{NamedAction, Tier, named_actions},
    output::{exit::Exit, print::say},
    text::width,
};

const INTRODUCTION: &str = "In the console, `x` lists the actions for an object. The tier of an action is its risk, and decides how you confirm it.";

const RAISING: &str = "These are the lowest tiers. A dialog raises the tier by what the change would do: scaling to 0 or a sync that prunes is destroy, and deleting a namespace, a CRD, a node or the data of a volume is a catastrophe. You can raise a tier, but never lower it, under [tiers] in the configuration, as in \"workload.restart\" = \"destroy\".";

/// Runs the command.
pub(crate) fn run(ctx: &Ctx) -> Result<Exit, Exit> {
    let rules = ctx.rules()?;
    let tiers = Tier::ALL.map(|tier| entry(&format!("  {:13}", tier.as_str()), meaning(tier)));
    say!("{}\n{}", paragraph(INTRODUCTION), tiers.concat());

    let mut actions: Vec<NamedAction> = named_actions().collect();
    actions.compact_sort_by_key(|action| action.name);
    let longest = actions.iter().map(|action| width(action.name)).max();
    let column = longest.unwrap_or(0) + 2;
    let row =
        |name: &str, tier: &str, kinds: &str| entry(&format!("{name:column$}{tier:13}"), kinds);
    let mut table = row("NAME", "TIER", "KINDS");
    for action in &actions {
        let tier = rules.tier_of(action.name, action.built_in_tier);
        let mut kinds = action.kinds.join(", ");
        if tier != action.built_in_tier {
            kinds += &format!(" (raised from {})", action.built_in_tier.as_str());
        }
        table += &row(action.name, tier.as_str(), &kinds);
    }
    say!("{table}\n{}", paragraph(RAISING).trim_end());
    Ok(Exit::Healthy)
}

const fn meaning(tier: Tier) -> &'static str {
    match tier {
        Tier::Observe => "Changes nothing. No question.",
        Tier::Nudge => "Has a low risk. Press y.",
        Tier::Disrupt => "May interrupt a service. Press y.",
        Tier::Destroy => "Deletes or stops something. Type its name.",
        Tier::Catastrophe => {
            "Deletes data or many objects. Type the name, and the count if there are several, after a cool-down."
        }
    }
}
