//! `redbutton diagnose`: finds the cause of one object's problem, or lists all incidents.

use clap::Args;
use serde_json::json;

use super::runbooks;
use crate::{
    cli::{
        Ctx, Exit, Scene, gather,
        output::format::Form,
        scope::{Scope, reference_json},
        subject,
    },
    domain::{Kind, LogKey, ObjectRef, Subject},
    insight::{
        diagnosis::{Case, CheckResult, Diagnosis, Runbooks, diagnose},
        incidents::{self, Incident, Severity, Survey},
    },
};

/// Options of `diagnose`.
#[derive(Debug, Args)]
pub struct DiagnoseArgs {
    /// Object to diagnose: pvc/NAME, pod/NAME, deploy/NAME, app/NAME, vmi/NAME, node/NAME or
    /// kind/namespace/name; if omitted, list all incidents
    subject: Option<String>,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = Form::Text)]
    output: Form,
}

/// Maximum number of diagnosis rounds. One log may point to another, which the next round reads.
const ROUNDS: usize = 3;
/// Maximum pieces of evidence per cause in Markdown.
const MAX_EVIDENCE: usize = 8;

/// Runs the command.
pub async fn run(args: &DiagnoseArgs, ctx: &Ctx) -> Exit {
    let books = match runbooks::of(ctx) {
        Ok(books) => books,
        Err(exit) => return exit,
    };
    let subject = match args.subject.as_deref().map(Subject::as_typed).transpose() {
        Ok(subject) => subject,
        Err(why) => {
            complain!("redbutton: {why}");
            return Exit::Usage;
        }
    };
    let mut scene = match gather(ctx).await {
        Ok(scene) => scene,
        Err(exit) => return exit,
    };
    match subject {
        Some(subject) => one(args, ctx, &mut scene, &books, &subject).await,
        None => everything(args, ctx, &mut scene, &books).await,
    }
}

fn case<'a>(ctx: &'a Ctx, scene: &'a Scene, books: &'a Runbooks) -> Case<'a> {
    Case {
        inventory: &scene.inventory,
        logs: &scene.logs,
        runbooks: books,
        profile: &ctx.profile,
        now: scene.now,
    }
}

async fn one(
    args: &DiagnoseArgs,
    ctx: &Ctx,
    scene: &mut Scene,
    books: &Runbooks,
    subject: &Subject,
) -> Exit {
    let object = match subject::find(ctx, scene, subject).await {
        Ok(object) => object,
        Err(exit) => return exit,
    };
    let Some(mut answer) = diagnosed(ctx, scene, books, &object).await else {
        complain!("redbutton: {object} not found");
        return Exit::Unreadable;
    };
    super::journal::remember(&super::journal::past(ctx), &mut answer, None, ctx.now());
    match args.output {
        Form::Json => print_json(&diagnosis_json(&answer)),
        Form::Text => say!("{}", text(&answer).trim_end()),
        Form::Markdown => say!("{}", markdown(&answer).trim_end()),
    }
    if answer.fault {
        Exit::Critical
    } else {
        Exit::Healthy
    }
}

/// Diagnoses one object, fetching the logs that the diagnosis requests.
async fn diagnosed(
    ctx: &Ctx,
    scene: &mut Scene,
    books: &Runbooks,
    object: &ObjectRef,
) -> Option<Diagnosis> {
    let mut answer = diagnose(&case(ctx, scene, books), object)?;
    for _ in 1..ROUNDS {
        if !scene.fetch_logs(&answer.wanted).await {
            break;
        }
        answer = diagnose(&case(ctx, scene, books), object)?;
    }
    Some(answer)
}

fn print_json(value: &impl serde::Serialize) {
    match serde_json::to_string_pretty(value) {
        Ok(text) => say!("{text}"),
        Err(why) => complain!("redbutton: {why}"),
    }
}

/// Scans the cluster for incidents, fetching the logs that the scan requests.
pub async fn surveyed(ctx: &Ctx, scene: &mut Scene, books: &Runbooks) -> Survey {
    let mut cache = incidents::Cache::default();
    let mut survey = cache.survey(&case(ctx, scene, books), &[]);
    for _ in 1..ROUNDS {
        let wanted: Vec<LogKey> = survey.wanted();
        if !scene.fetch_logs(&wanted).await {
            break;
        }
        survey = cache.survey(&case(ctx, scene, books), &[]);
    }
    survey
}

async fn everything(args: &DiagnoseArgs, ctx: &Ctx, scene: &mut Scene, books: &Runbooks) -> Exit {
    let survey = surveyed(ctx, scene, books).await;
    let found = &survey.incidents;
    let unread = scene.unread(&[Kind::Pod]);
    if let Some(why) = &unread {
        complain!("redbutton: {why}");
    }
    let scope = Scope::of(&scene.inventory, &survey, scene.now, |_| true);
    match args.output {
        Form::Json => print_json(&json!({
            "unread": unread,
            "incidents": found.iter().map(incident_json).collect::<Vec<_>>(),
            "diagnoses": survey.diagnoses.values().filter(|one| one.fault).map(diagnosis_json).collect::<Vec<_>>(),
            "checked": scope.checked,
            "not_checked": scope.not_checked,
            "notes": scope.notes,
        })),
        Form::Text => {
            for one in found {
                say!("{}", incident_text(one).trim_end());
            }
            let notes = scope.note_lines();
            if !found.is_empty() {
                say!("");
            }
            for line in &notes {
                say!("Note: {line}");
            }
            if !notes.is_empty() {
                say!("");
            }
            say!("{}", scope.summary(found.len()));
            for line in scope.not_checked_lines(&[]) {
                say!("{line}");
            }
        }
        Form::Markdown => {
            say!("# Incidents\n");
            for one in found {
                say!(
                    "- **{}** ({})\n  - `{}`",
                    crate::tui::clean(&one.title),
                    one.cause_label(),
                    crate::tui::clean(&one.evidence)
                );
                if !one.holds_up.is_empty() {
                    say!("  - blocks {}", one.holds_up_words());
                }
            }
            if !found.is_empty() {
                say!("");
            }
            if !scope.notes.is_empty() {
                say!("## Notes\n\n- {}\n", scope.note_lines().join("\n- "));
            }
            say!("{}", scope.summary(found.len()));
            for line in scope.not_checked_lines(&[]) {
                say!("\n{line}");
            }
        }
    }
    match found.iter().map(|one| one.severity).max() {
        Some(Severity::Critical) => Exit::Critical,
        _ if unread.is_some() => Exit::Unreadable,
        Some(Severity::Warning) => Exit::Warnings,
        None => Exit::Healthy,
    }
}

/// Converts a diagnosis to JSON, adding each cause's certainty next to its confidence.
fn diagnosis_json(diagnosis: &Diagnosis) -> serde_json::Value {
    let mut value = json!(diagnosis);
    let causes = value
        .get_mut("causes")
        .and_then(serde_json::Value::as_array_mut);
    for (fields, cause) in causes.into_iter().flatten().zip(&diagnosis.causes) {
        if let Some(fields) = fields.as_object_mut() {
            fields.insert("certainty".into(), cause.certainty().into());
        }
    }
    value
}

/// Converts an incident to JSON.
pub fn incident_json(one: &Incident) -> serde_json::Value {
    let held: Vec<_> = one
        .holds_up
        .iter()
        .map(|held| json!({"kind": &*held.kind, "objects": held.objects.iter().map(reference_json).collect::<Vec<_>>()}))
        .collect();
    json!({
        "id": &*one.id,
        "severity": one.severity,
        "title": one.title,
        "cause": &*one.cause,
        "confidence": one.confidence,
        "certainty": one.certainty(),
        "root": reference_json(&one.root),
        "since": one.since.map(|at| at.to_string()),
        "evidence": one.evidence,
        "holds_up": held,
        "subject": reference_json(&one.subject),
    })
}

fn incident_text(one: &Incident) -> String {
    let mark = match one.severity {
        Severity::Critical => "✖",
        Severity::Warning => "▲",
    };
    let mut out = format!(
        "{mark} {}\n  {} · {}\n",
        crate::tui::clean(&one.title),
        one.cause_label(),
        one.root.short()
    );
    if !one.evidence.is_empty() {
        out.push_str(&format!("  \"{}\"\n", crate::tui::clean(&one.evidence)));
    }
    if !one.holds_up.is_empty() {
        out.push_str(&format!("  blocks {}\n", one.holds_up_words()));
    }
    out.push('\n');
    out
}

fn mark(result: CheckResult) -> &'static str {
    match result {
        CheckResult::Pass => "✔",
        CheckResult::Fail => "✖",
        CheckResult::Unknown => "?",
        CheckResult::Skipped => "-",
    }
}

/// Returns the prefix of a cause: its rank, or `Note:` if there is no fault.
fn prefix(answer: &Diagnosis, nth: usize) -> String {
    if answer.fault {
        format!("{}.", nth + 1)
    } else {
        "Note:".into()
    }
}

/// Formats a diagnosis as plain text.
fn text(answer: &Diagnosis) -> String {
    let clean = crate::tui::clean;
    let mut out = format!("{}  {}\n", answer.subject.short(), clean(&answer.state));
    if let Some(verdict) = answer.verdict() {
        out.push_str(&format!("{verdict}\n"));
    }
    for (nth, cause) in answer.causes.iter().enumerate() {
        out.push_str(&format!(
            "\n{} {}  ({})\n",
            prefix(answer, nth),
            clean(&cause.title),
            cause.label()
        ));
        out.push_str(&format!("   fix at {}\n", cause.object.short()));
        for one in cause.evidence.iter().take(if nth == 0 { 6 } else { 2 }) {
            out.push_str(&format!(
                "   │ {}{}: \"{}\"\n",
                one.side(),
                clean(&one.reference),
                clean(&one.quote)
            ));
        }
        if nth == 0 {
            out.push_str(&format!("   why: {}\n", clean(&cause.why)));
            for step in &cause.fix.steps {
                out.push_str(&format!("   → {}\n", clean(step)));
            }
            for line in &cause.fix.verify {
                out.push_str(&format!("   $ {}\n", clean(line)));
            }
            for line in &cause.seen {
                out.push_str(&format!("   seen before: {}\n", clean(line)));
            }
        }
    }
    if !answer.checks.is_empty() {
        out.push_str("\nChecks\n");
        for check in &answer.checks {
            out.push_str(&format!(
                "   {} {}  {}\n",
                mark(check.result),
                clean(&check.title),
                clean(&check.detail)
            ));
        }
    }
    out
}

/// Formats a diagnosis as Markdown.
fn markdown(answer: &Diagnosis) -> String {
    let clean = |text: &str| crate::tui::clean(text).replace('`', "'");
    let mut out = format!(
        "## {}\n\nState: {}\n",
        answer.subject.short(),
        clean(&answer.state)
    );
    if let Some(verdict) = answer.verdict() {
        out.push_str(&format!("\n{verdict}\n"));
    }
    for (nth, cause) in answer.causes.iter().enumerate() {
        out.push_str(&format!(
            "\n### {} {} ({})\n\nFix at `{}`\n\n",
            prefix(answer, nth),
            clean(&cause.title),
            cause.label(),
            cause.object.short()
        ));
        for one in cause.evidence.iter().take(MAX_EVIDENCE) {
            out.push_str(&format!(
                "- {}{}: `{}`\n",
                one.side(),
                clean(&one.reference),
                clean(&one.quote)
            ));
        }
        out.push_str(&format!("\n{}\n\n", clean(&cause.why)));
        for (nth, step) in cause.fix.steps.iter().enumerate() {
            out.push_str(&format!("{}. {}\n", nth + 1, clean(step)));
        }
        if !cause.fix.verify.is_empty() {
            out.push_str("\nVerify:\n\n```\n");
            for line in &cause.fix.verify {
                out.push_str(line);
                out.push('\n');
            }
            out.push_str("```\n");
        }
        for line in &cause.seen {
            out.push_str(&format!("\nSeen before: {}\n", clean(line)));
        }
    }
    if !answer.checks.is_empty() {
        out.push_str("\n| check | result | |\n|---|---|---|\n");
    }
    for check in &answer.checks {
        out.push_str(&format!(
            "| {} | {} | {} |\n",
            clean(&check.title).replace('|', "\\|"),
            mark(check.result),
            clean(&check.detail).replace('|', "\\|")
        ));
    }
    out
}
