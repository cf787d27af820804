//! Chooses the steps of a runbook that apply to a finding, and warns of their risks.

use super::typed;
use crate::insight::diagnosis::{
    Facts, confidence,
    engine::{context::Context, findings::Finding},
    runbook::{
        command::{comment_start, fill_command, fill_step},
        statement::Statement,
        template::fill_known,
    },
};

/// Ends the warning of a first step, if its cause is not confirmed.
const UNCONFIRMED: &str = ". Check the evidence first: the objects do not confirm this cause";

/// Returns the steps of the preferred fix, filled in with `facts`. The second list starts at the first
/// later step that can lose data, so that other advice can go before it.
pub(super) fn sentences(
    cx: &Context<'_>,
    finding: &Finding,
    steps: &[Statement],
    facts: &Facts,
) -> (Vec<String>, Vec<String>) {
    let is_confirmed = finding.confirmed && finding.confidence >= confidence::CONFIRMED;
    let mut first = Vec::new();
    let mut last = Vec::new();
    for step in steps {
        let Some((mut text, risk)) = render(cx, finding, step, facts, fill_step) else {
            continue;
        };
        if let Some(risk) = risk {
            text = format!("{}. Warning: this {risk}", text.trim_end_matches('.'));
            if first.is_empty() && !is_confirmed {
                text.push_str(UNCONFIRMED);
            }
        }
        if first.is_empty() || last.is_empty() && !step.loses_data() {
            first.push(text);
        } else {
            last.push(text);
        }
    }
    (first, last)
}

/// Whether a step of the finding's runbook applies.
pub(super) fn has_any(cx: &Context<'_>, finding: &Finding) -> bool {
    let Some(runbook) = cx.input.runbooks.get(&finding.runbook) else {
        return false;
    };
    let facts = super::render::title_facts(&cx.input, finding);
    let mut steps = runbook.fix.iter();
    steps.any(|step| render(cx, finding, step, &facts, fill_step).is_some())
        || !commands(cx, finding, &runbook.glass).is_empty()
}

/// Returns the commands that verify a fix.
pub(super) fn checks(cx: &Context<'_>, finding: &Finding, lines: &[String]) -> Vec<String> {
    let typed = lines
        .iter()
        .filter_map(|line| typed::resolve(cx, finding, line, &finding.facts));
    typed
        .filter_map(|line| fill_command(&line.template, &line.facts))
        .collect()
}

/// Returns the break-glass commands, each with its risks in a comment.
pub(super) fn commands(cx: &Context<'_>, finding: &Finding, steps: &[Statement]) -> Vec<String> {
    let command = |step| {
        let (command, risk) = render(cx, finding, step, &finding.facts, fill_command)?;
        let separator = comment_start(&command).map_or("   #", |_| ";");
        Some(match risk {
            Some(risk) => format!("{command}{separator} warning: {risk}"),
            None => command,
        })
    };
    steps.iter().filter_map(command).collect()
}

/// Fills in a step and its risks, if its premise is known to hold and all that they name is known.
fn render(
    cx: &Context<'_>,
    finding: &Finding,
    step: &Statement,
    facts: &Facts,
    fill: fn(&str, &Facts) -> Option<String>,
) -> Option<(String, Option<String>)> {
    if !cx.check_premise(&step.premise, finding)?.is_known {
        return None;
    }
    // A line break would end the comment of a command.
    let risk = fill_known(&step.risks.join(", and "), facts)?.replace(['\n', '\r'], " ");
    let line = typed::resolve(cx, finding, &step.text, facts)?;
    Some((
        fill(&line.template, &line.facts)?,
        (!risk.is_empty()).then_some(risk),
    ))
}
