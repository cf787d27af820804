//! Makes a step of the remedy that a program states for its error, and doubts a runbook that ignores it.

use super::{ASK, owner::label};
use crate::{
    domain::ObjectRef,
    insight::{
        diagnosis::{
            Cause, Facts, Runbook, causes, confidence,
            engine::{context::Context, findings::Finding},
            logs::fatal::remedy::risk,
            runbook::{statement::LOSES, template::fill},
        },
        incidents::says_why,
    },
};

/// Causes that agree with a remedy that names any setting.
const ANY_SETTING: [&str; 2] = [causes::APP_CONFIG_ERROR, causes::MISSING_ENV];

/// Returns the pod that has logged the error of a finding, and the remedy that it states.
fn stated<'f>(cx: &Context<'_>, finding: &'f Finding) -> Option<(&'f ObjectRef, String)> {
    finding.evidence.iter().find_map(|item| {
        let log = item.log.as_ref()?;
        let block = &cx.digest(log)?.block;
        let remedy = block.has_error(&item.quote).then(|| block.remedy())??;
        Some((&item.object, remedy))
    })
}

/// Makes a cause at most possible if the objects do not confirm it, and its runbook has none of the
/// settings or commands that the program asks for.
pub(super) fn weigh(cx: &Context<'_>, finding: &mut Finding) {
    if finding.confirmed
        || finding.symptom
        || finding.confidence < confidence::LIKELY
        || ANY_SETTING.contains(&&*finding.cause)
    {
        return;
    }
    let runbook = cx.input.runbooks.get(&finding.runbook);
    if let Some((runbook, (_, remedy))) = runbook.zip(stated(cx, finding))
        && ignores(runbook, &finding.facts, &remedy)
    {
        finding.confidence = confidence::POSSIBLE;
    }
}

fn ignores(runbook: &Runbook, facts: &Facts, remedy: &str) -> bool {
    let steps = runbook.fix.iter().chain([&runbook.why]);
    let said: String = steps.map(|step| fill(&step.text, facts)).collect();
    let said = said.to_lowercase();
    let terms = terms(remedy);
    !terms.is_empty() && !terms.iter().any(|term| said.contains(term))
}

/// Returns the variables, options, keys, commands and modes in a sentence, in lower case.
fn terms(sentence: &str) -> Vec<String> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || "_-./`".contains(c);
    let words = sentence.split(|c| !is_part(c));
    let terms = words.filter(|word| {
        let is_mode = word.len() == 4 && word.starts_with('0');
        let is_name = word.contains('_') || word.starts_with("--") || word.starts_with('`');
        is_mode || is_name && !word.contains('/')
    });
    let terms = terms.map(|word| word.trim_matches(['`', '-', '.']).to_lowercase());
    terms.filter(|term| !term.is_empty()).collect()
}

/// Adds the remedy to the steps, unless those of a confirmed cause have it. It comes first for a cause
/// that is less than likely, and last if it is risky.
pub(super) fn add_step(cx: &Context<'_>, finding: &Finding, cause: &mut Cause) {
    let Some((pod, remedy)) = stated(cx, finding) else {
        return;
    };
    let steps = &mut cause.fix.steps;
    let is_covered = |term: &String| steps.iter().any(|step| step.to_lowercase().contains(term));
    if cause.confidence >= confidence::CONFIRMED && terms(&remedy).iter().any(is_covered) {
        return;
    }
    let is_own = |step: &&String| !step.starts_with(ASK) && !step.starts_with("Break-glass: ");
    let ObjectRef { kind, key } = cx.inventory().workload_of(pod);
    let workload = label(&kind, &key.name);
    let step = format!("Follow the advice in the log of {workload}: \"{remedy}\"");
    if let Some(risk) = risk(&remedy) {
        let is_asking = !says_why(&cause.id, cause.confidence);
        let last = steps.iter().take_while(is_own).count() + usize::from(is_asking);
        steps.insert(
            last.min(steps.len()),
            format!("{step}. Warning: this {risk}"),
        );
    } else {
        let is_likely =
            says_why(&cause.id, cause.confidence) && cause.confidence >= confidence::LIKELY;
        let own = steps.iter().take_while(is_own);
        let safe = own.take_while(|step| !step.contains(LOSES)).count();
        steps.insert(safe.min(usize::from(is_likely)), step);
    }
    cause.fix.summary.clone_from(&steps[0]);
}
