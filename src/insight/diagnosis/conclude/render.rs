//! Turns a finding into a cause with a title and steps.

use super::{
    owner::is_in_manifest,
    place::object_to_change,
    steps::{checks, commands, sentences},
    title::{self, QUOTES},
};
use crate::{
    domain::{Key, ObjectRef, cidr::cidr_contains},
    insight::{
        diagnosis::{
            Cause, DiagnosisInput, Evidence, Facts, Fix, Runbook,
            engine::{
                context::Context,
                findings::{Finding, REMAINS},
                placeholders,
            },
            logs::gist::gist,
            runbook::template::fill,
        },
        incidents::{is_known_cause, says_why},
    },
    mask::Masked,
    text::shell_word,
};

/// The start of the step that a cause gets if the rules cannot say what to change.
pub(crate) const ASK: &str = "Ask a model";
/// The start of the step that names a setting which the error mentions.
pub(super) const MENTION: &str = "The error refers to";
/// Maximum length of a title, in characters. The evidence contains the full quote.
const MAX_TITLE_CHARS: usize = 280;
/// Maximum length of an error in a title.
const MAX_ERROR_CHARS: usize = 150;

pub(super) fn cause(cx: &Context<'_>, finding: &Finding) -> Cause {
    let input = &cx.input;
    let blank = Runbook::default();
    let runbook = input.runbooks.get(&finding.runbook).unwrap_or(&blank);
    Cause {
        fix: fix(cx, finding, runbook),
        why: fill(&runbook.why.text, &finding.facts),
        seen: runbook.seen.clone(),
        ..headline(input, finding)
    }
}

/// Returns a cause with its title and evidence, but without an explanation or a fix.
pub(super) fn headline(input: &DiagnosisInput<'_>, finding: &Finding) -> Cause {
    let blank = Runbook::default();
    let runbook = input.runbooks.get(&finding.runbook).unwrap_or(&blank);
    let facts = shorten_errors(qualify_container(title_facts(input, finding)));
    let title = if runbook.title.is_empty() {
        finding.cause.to_string()
    } else {
        title::fill(&runbook.title, &finding.cause, &facts)
    };
    let object = object_to_change(input.inventory, finding);
    let is_named = |name: &str| title::names(&title, &runbook.title, &facts, name);
    let mut line = one_line(&title);
    if let Some(remains) = finding.facts.get(REMAINS) {
        line = format!("{}; {remains}", line.trim_end_matches('.'));
    }
    let title = with_scope(line, &object, is_named);
    Cause {
        id: finding.cause.clone(),
        title,
        confidence: finding.confidence,
        object,
        evidence: distinct(finding.evidence.clone()),
        fix: Fix::default(),
        why: String::new(),
        runbook: runbook.id.clone(),
        seen: Vec::new(),
    }
}

/// Removes duplicate log evidence and repeated refusals. If one quote contains another, keeps the longer one at the
/// position of the first.
pub(crate) fn distinct(all: Vec<Evidence>) -> Vec<Evidence> {
    let mut out: Vec<Evidence> = Vec::with_capacity(all.len());
    for mut evidence in all {
        let line = evidence.quote.trim();
        let is_same_log = |existing: &Evidence| {
            existing.log.is_some() && evidence.log.is_some() && existing.object == evidence.object
        };
        if out.iter().any(|existing| {
            is_same_log(existing)
                && (existing.quote.contains(line) || is_repeat(&existing.quote, line))
                || refusal(existing).is_some_and(|reason| Some(reason) == refusal(&evidence))
        }) {
            continue;
        }
        let within = out
            .iter()
            .position(|existing| is_same_log(existing) && line.contains(existing.quote.trim()));
        let Some(at) = within else {
            out.push(evidence);
            continue;
        };
        let phrase = out[at]
            .telling
            .and_then(|(from, to)| out[at].quote.get(from..to));
        if let Some((from, phrase)) =
            phrase.and_then(|text| Some((evidence.quote.find(text)?, text)))
        {
            evidence.telling = Some((from, from + phrase.len()));
        }
        out[at] = evidence;
    }
    out
}

/// Returns why the API server has refused a pod. A controller gives each attempt another name.
fn refusal(evidence: &Evidence) -> Option<(&ObjectRef, &str)> {
    let (_, rest) = evidence.quote.split_once("Error creating: pods \"")?;
    let (_, reason) = rest.split_once("\" is forbidden: ")?;
    Some((&evidence.object, reason))
}

/// Whether two lines differ only in their digits, such as a timestamp.
fn is_repeat(existing: &str, line: &str) -> bool {
    let bare = |text: &str| -> String { text.chars().filter(|c| !c.is_ascii_digit()).collect() };
    existing.len() == line.len() && bare(existing) == bare(line)
}

/// Returns the placeholder values for a title. A pod is named by its workload, because the pod name
/// means nothing a day later. An address in the evidence is added with the profile network that
/// contains it.
pub(super) fn title_facts(input: &DiagnosisInput<'_>, finding: &Finding) -> Facts {
    let mut facts = finding.facts.clone();
    if let Some(workload) = finding.facts.get("workload")
        && finding.facts.get("name") == finding.facts.get("pod")
    {
        facts.insert("name".into(), workload.clone());
    }
    if &*finding.object.kind == "PersistentVolumeClaim" {
        let name = || finding.object.key.name.to_string();
        facts.entry("claim".into()).or_insert_with(name);
    }
    let mut quotes = finding
        .evidence
        .iter()
        .filter(|evidence| evidence.telling.is_some());
    if let Some(address) = quotes.find_map(|evidence| placeholders::address(&evidence.quote)) {
        let network = input
            .profile
            .networks
            .iter()
            .find(|(_, block)| cidr_contains(block, address.into()));
        if let Some((name, _)) = network {
            facts.insert("network".into(), name.clone());
        }
        facts.insert("address".into(), address.to_string());
    }
    facts
}

fn shorten_errors(mut facts: Facts) -> Facts {
    for name in QUOTES {
        if let Some(error) = facts.get_mut(name) {
            *error = gist(error, MAX_ERROR_CHARS);
        }
    }
    facts
}

/// Prefixes the container name with its workload, because many charts name every container `app` or
/// `main`.
fn qualify_container(mut facts: Facts) -> Facts {
    if let Some(workload) = facts.get("workload")
        && let Some(container) = facts.get("container")
        && !workload.contains(container)
    {
        let qualified = format!("{workload}/{container}");
        facts.insert("container".into(), qualified);
    }
    facts
}

/// Builds the fix. Its steps name the workload, as the title does, and its commands name the object
/// itself.
fn fix(cx: &Context<'_>, finding: &Finding, runbook: &Runbook) -> Fix {
    let facts = &finding.facts;
    let display_facts = shorten_errors(title_facts(&cx.input, finding));
    let (mut steps, lossy) = sentences(cx, finding, &runbook.fix, &display_facts);
    let is_specific = !steps.is_empty();
    if let Some(step) = steps.first_mut() {
        if let Some(meant) = facts.get("intended_object") {
            *step = format!("Check whether {meant}, which exists, was meant. {step}");
        } else if let Some(names) = facts.get("siblings") {
            *step = format!("{step}. The names that exist are {names}");
        }
    }
    if let Some(setting) = facts.get("mentioned") {
        // Without a cause, the setting is the best lead.
        let position = if is_known_cause(&runbook.cause) {
            steps.len()
        } else {
            0
        };
        steps.insert(position, format!("{MENTION} {setting}"));
    }
    if let Some((sibling, logged)) = facts.get("sibling").zip(facts.get("logged"))
        && !runbook.title.contains("{logged}")
    {
        steps.push(format!(
            "Check whether this explains it: {sibling} logs: {logged}"
        ));
    }
    steps.extend(facts.get("remark").cloned());
    if !is_specific || !says_why(&finding.cause, finding.confidence) {
        let ask = facts
            .get("subject")
            .map(|subject| format!("{ASK}: `redbutton diagnose {} --ask`", shell_word(subject)));
        steps.extend(ask);
    }
    steps.extend(lossy);
    let summary = steps.first().cloned().unwrap_or_default();
    let is_in_git = is_specific && is_in_manifest(runbook) && !facts.contains_key("expansion");
    let source = if is_in_git {
        facts.get("app").zip(facts.get("path"))
    } else {
        None
    };
    let (app, path) = source.unzip();
    let manual = commands(cx, finding, &runbook.glass).into_iter();
    steps.extend(manual.map(|command| format!("Break-glass: {command}")));
    let fix = Fix {
        summary,
        steps,
        verify: checks(cx, finding, &runbook.verify),
        via: runbook.via,
        app: app.cloned(),
        path: path.cloned(),
    };
    super::client::for_cluster(cx.inventory(), fix)
}

/// Collapses a title to one line of limited length.
fn one_line(title: &str) -> String {
    // A secret that is cut in two cannot be recognized.
    let title = Masked::message(title);
    let mut title = title.split_whitespace().collect::<Vec<_>>().join(" ");
    // It starts with what fails and ends with the cause, so cut the middle.
    let from = title
        .char_indices()
        .nth(MAX_TITLE_CHARS / 2)
        .map(|(at, _)| at);
    let to = title
        .char_indices()
        .nth_back(MAX_TITLE_CHARS / 2)
        .map(|(at, _)| at);
    if let Some((from, to)) = from.zip(to).filter(|(from, to)| from < to) {
        title.replace_range(from..to, "…");
    }
    title
}

/// Starts a title with the namespace of its object, or with the name of an Application, whose namespace
/// is only that of Argo CD. A title that has that name already does not get it again.
fn with_scope(title: String, object: &ObjectRef, is_named: impl Fn(&str) -> bool) -> String {
    let Key { namespace, name } = &object.key;
    if object.kind == "Application" {
        let rest = title.strip_prefix(object.short().as_str());
        return match rest.filter(|rest| rest.starts_with([':', ' '])) {
            Some(rest) => format!("{name}{rest}"),
            None if is_named(name) => title,
            None => format!("{name}: {title}"),
        };
    }
    let is_proxmox = object.is_guest() || matches!(&*object.kind, "storage" | "pve-node");
    if namespace.is_empty()
        || is_proxmox
        || title.contains(&format!("{namespace}/"))
        || is_named(namespace)
    {
        title
    } else {
        format!("{namespace}: {title}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_log_line_is_quoted_once() {
        use crate::domain::LogKey;
        use crate::insight::diagnosis::engine::signal::Signal;
        let pod = ObjectRef::new("Pod", "a", "b");
        let key = LogKey {
            namespace: "a".into(),
            pod: "b".into(),
            container: "c".into(),
            previous: false,
        };
        let line = |text: &str| Signal::line(&pod, "log:app", &key, text, None).evidence();
        let highlighted = Evidence {
            telling: Some((0, 5)),
            ..line("panic: no port")
        };
        let all = vec![
            highlighted,
            line("done"),
            line("x panic: no port\n  at a"),
            line(" done"),
        ];
        let kept = distinct(all);
        let quotes: Vec<&str> = kept.iter().map(|evidence| &*evidence.quote).collect();
        assert_eq!(quotes, ["x panic: no port\n  at a", "done"]);
        assert_eq!(kept[0].telling, Some((2, 7)));
        let again = vec![
            line("12:01 refused"),
            line("12:02 refused"),
            line("12:02 gone"),
        ];
        assert_eq!(distinct(again).len(), 2);
    }
}
