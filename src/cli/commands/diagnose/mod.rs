//! `redbutton diagnose`: finds the cause of one object's problem, or lists all incidents.

mod ask;
mod inside;
mod suggestion;
mod ticket;

use clap::Args;
use serde_json::json;

use crate::{
    cli::{
        namespace,
        output::{
            alerts,
            diagnosis::text,
            format::OutputFormat,
            markdown, reads,
            scope::{Scope, reference_json},
            unread_logs,
        },
        subject,
    },
    context::Ctx,
    domain::{Kind, Subject},
    fix::{FixError, FixSubject, Fixer},
    insight::{
        StageStatus,
        alerts::{Alerts, LinkedAlert},
        diagnosis::{ASK, Conclusion, Description, Diagnosis, Runbooks, gist, is_large},
        incidents::{Incident, Scan, Severity},
        repair::{RepairProgress, RepairStep},
        stage_line,
    },
    inventory::Inventory,
    investigation::{self, Depth},
    output::{
        exit::Exit,
        print::{complain, say},
    },
    snapshot::{Snapshot, gather_for_diagnosis},
    sources::{config_data::SecretAccess, proxmox::HostReads},
    stores::{journal, runbooks},
    text::shell_word,
};

/// Maximum length of the quote of an incident in the list.
const MAX_QUOTE_CHARS: usize = 200;

/// Options of `diagnose`.
#[derive(Debug, Args)]
pub(crate) struct DiagnoseArgs {
    /// Object to diagnose: pvc/NAME, pod/NAME, deploy/NAME, app/NAME, vmi/NAME, node/NAME or
    /// kind/namespace/name; if omitted, list all incidents
    subject: Option<String>,
    /// Name of the object, if the subject is only a kind, as in `pvc data`
    #[arg(value_name = "NAME")]
    object_name: Option<String>,
    /// Also run fixed read-only checks in the subject's container: listening ports, owners of
    /// paths, names and connections. This counts as a shell: it is journalled, and refused with
    /// --read-only
    #[arg(long, requires = "subject")]
    inside: bool,
    /// Also send the subject's masked evidence to the model of the configuration, and print its checked
    /// suggestion. The diagnosis and the exit code stay the same
    #[arg(long, requires = "subject")]
    ask: bool,
    /// Agree to the first question to this model, which is still printed, without being asked
    #[arg(long, requires = "ask")]
    yes: bool,
    /// Output format
    #[arg(short, long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

/// Runs the command.
pub(crate) async fn run(args: &DiagnoseArgs, ctx: &Ctx, secrets: &SecretAccess) -> Exit {
    let runbooks = match runbooks::of(ctx) {
        Ok(books) => books,
        Err(exit) => return exit,
    };
    let parse = |first| subject::parse(ctx, first, args.object_name.as_deref());
    let subject = match args.subject.as_deref().map(parse).transpose() {
        Ok(subject) => subject,
        Err(exit) => return exit,
    };
    let shown = match &subject {
        Some(subject) => HostReads::for_kind(&subject.kind),
        None if ctx.globals.namespace.is_some() => HostReads::NONE,
        None => HostReads::DISKS,
    };
    let mut snapshot = match gather_for_diagnosis(&ctx.showing(shown), secrets).await {
        Ok(snapshot) => snapshot,
        Err(exit) => return exit,
    };
    let result = match subject {
        Some(subject) => diagnose_subject(args, ctx, &mut snapshot, &runbooks, &subject).await,
        None => diagnose_all(args, ctx, &mut snapshot, &runbooks).await,
    };
    snapshot.exit(result)
}

async fn diagnose_subject(
    args: &DiagnoseArgs,
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
    subject: &Subject,
) -> Exit {
    if args.inside
        && let Err(exit) = inside::permit(ctx, snapshot)
    {
        return exit;
    }
    let object = match subject::find(ctx, snapshot, subject).await {
        Ok(object) => object,
        Err(exit) => return exit,
    };
    let fixer = Fixer::new(ctx, snapshot.reader(), None);
    let diagnosing = investigation::diagnose_with(ctx, snapshot, runbooks, &object, &fixer);
    let Some(mut diagnosis) = diagnosing.await else {
        complain!("redbutton: {object} not found");
        return Exit::Unreadable;
    };
    let is_complete =
        !args.inside || inside::inspect(ctx, snapshot, runbooks, &mut diagnosis).await;
    journal::add_history(&journal::history(ctx), &mut diagnosis, None, ctx.now());
    let inventory = &snapshot.inventory;
    let linked = Alerts::link(inventory, &[]);
    let firing = linked.as_ref().map(|all| all.about(inventory, &object));
    let alert_lines = alerts::lines(firing.as_deref().unwrap_or_default());
    match args.output {
        OutputFormat::Json => {
            let firing = firing.as_deref().map(alerts::list_json);
            let mut output = with_alerts(diagnosis_json(&diagnosis), firing);
            if let Some(commit) = diagnosis
                .trace
                .as_ref()
                .and_then(|trace| trace.commit.as_ref())
            {
                output["commit"] = commit.json();
            }
            if let Some(repair) = &diagnosis.repair {
                output["repair"] = repair_json(repair);
            }
            if args.ask {
                let asked = ask::ask(ctx, snapshot, runbooks, &object, args.yes).await;
                ask::add_json(&mut output, &asked);
            }
            print_json(output, &snapshot.inventory);
        }
        OutputFormat::Text => {
            let hint = fix_hint(&fixer, snapshot, runbooks, &diagnosis).await;
            say!(
                "{}",
                text(&diagnosis, inventory, hint.as_deref()).trim_end()
            );
            if !alert_lines.is_empty() {
                say!("\nFiring alerts\n   {}", alert_lines.join("\n   "));
            }
            reads::print_text(inventory);
            if args.ask
                && let Ok(found) = ask::ask(ctx, snapshot, runbooks, &object, args.yes).await
            {
                say!("\n{}", suggestion::text(&found));
            }
        }
        OutputFormat::Markdown => {
            say!("{}", ticket::diagnosis(&diagnosis, inventory).trim_end());
            if !alert_lines.is_empty() {
                say!(
                    "\n### Firing alerts\n{}",
                    alerts::nested_items(&alert_lines)
                );
            }
            reads::print_markdown(inventory);
            if args.ask
                && let Ok(found) = ask::ask(ctx, snapshot, runbooks, &object, args.yes).await
            {
                say!("\n{}", suggestion::section(&found).trim_end());
            }
        }
    }
    if diagnosis.fault {
        Exit::Critical
    } else if is_complete && !diagnosis.has_unknown_age(&snapshot.inventory) {
        Exit::Healthy
    } else {
        Exit::Unreadable
    }
}

/// Returns the line that points to `redbutton fix`. It promises a patch only after making that patch.
async fn fix_hint(
    fixer: &Fixer,
    snapshot: &Snapshot,
    runbooks: &Runbooks,
    diagnosis: &Conclusion,
) -> Option<String> {
    if !diagnosis.fault {
        return None;
    }
    let inventory = &snapshot.inventory;
    let command = format!("`redbutton fix {}`", shell_word(&diagnosis.subject.short()));
    let choices = |error: FixError| {
        let titles = Vec::from_iter(error.options().iter().map(|option| &*option.summary));
        (!titles.is_empty())
            .then(|| format!("{command} lets you choose: {}", titles.join("; or: ")))
    };
    let hint = async {
        let cause = FixSubject::Cause(diagnosis.clone().into(), 0);
        let proposal = fixer
            .propose(inventory, runbooks, &cause, snapshot.now)
            .await
            .ok()?;
        let summary = proposal.summary.clone();
        match fixer.prepare(inventory, proposal).await {
            Ok(fix) => Some(format!(
                "{command} prints the patch: {}",
                fix.proposal.summary
            )),
            Err(error) if error.lacks_chart() => Some(format!(
                "With --fetch, {command} can try this fix: {summary}"
            )),
            Err(error) if error.missing_checkout().is_some() || !fixer.has_checkouts() => Some(
                format!("In a clone of your repository, {command} can try this fix: {summary}"),
            ),
            Err(error) => choices(error),
        }
    };
    snapshot
        .wait_line()
        .during("the data for a fix", Box::pin(hint))
        .await
}

fn print_json(output: serde_json::Value, inventory: &Inventory) {
    say!("{:#}", reads::with_summary(output, inventory));
}

/// Adds the field `alerts` to an object, if alerts were read.
fn with_alerts(
    mut output: serde_json::Value,
    alerts: Option<serde_json::Value>,
) -> serde_json::Value {
    if let Some((fields, alerts)) = output.as_object_mut().zip(alerts) {
        fields.insert("alerts".into(), alerts);
    }
    output
}

async fn diagnose_all(
    args: &DiagnoseArgs,
    ctx: &Ctx,
    snapshot: &mut Snapshot,
    runbooks: &Runbooks,
) -> Exit {
    let only = match namespace::selected(ctx, snapshot) {
        Ok(only) => only,
        Err(exit) => return exit,
    };
    let depth = match (only.as_deref(), is_large(&snapshot.inventory)) {
        (None, true) if args.output == OutputFormat::Json => Depth::Wide(Description::Full),
        (None, true) => Depth::Wide(Description::Brief),
        (namespace, _) => Depth::Thorough { namespace },
    };
    let mut scan = investigation::scan(ctx, snapshot, runbooks, depth).await;
    let linked = Alerts::link(&snapshot.inventory, &scan.incidents);
    let linked = linked.as_ref();
    if let Some(only) = &only {
        namespace::limit(&mut scan, linked, &snapshot.inventory, only);
    }
    let found = &scan.incidents;
    let unread = snapshot.unread_if_expected(&[Kind::Pod]);
    // the text names what is in the record
    let is_named = args.output != OutputFormat::Json
        && !snapshot.inventory.read_record().unanswered.is_empty();
    if !is_named && let Some(reason) = &unread {
        complain!("redbutton: {reason}");
    }
    let alert_lines = |incident| alerts::lines(&alerts::of(linked, incident).unwrap_or_default());
    let mut scope = Scope::of(&snapshot.inventory, &scan, snapshot.now, |object| {
        let only = only.as_deref();
        only.is_none_or(|only| namespace::concerns(&snapshot.inventory, object, only))
    });
    scope
        .not_checked
        .splice(..0, unread_logs::of(snapshot, only.as_deref()));
    match args.output {
        OutputFormat::Json => {
            let log = crate::stores::incident_log::of(ctx, &snapshot.inventory);
            let incident_json = |incident| {
                let mut output = incident_json(incident, alerts::of(linked, incident));
                let found = scan.diagnoses.get(&incident.subject);
                if let Some(repair) = found.and_then(|found| found.repair.as_ref()) {
                    output["repair"] = repair_json(repair);
                }
                if let Some(snooze) = log.snooze_of(incident, &snapshot.inventory, snapshot.now) {
                    output["snoozed"] = json!({"reason": snooze.reason, "until": snooze.until});
                }
                output
            };
            let output = json!({
                "unread": unread.clone().or_else(|| scope.record.summary()),
                "incidents": found.iter().map(incident_json).collect::<Vec<_>>(),
                "diagnoses": scan.diagnoses.values().filter(|diagnosis| diagnosis.fault).map(|diagnosis| diagnosis_json(diagnosis)).collect::<Vec<_>>(),
                "checked": scope.checked,
                "not_checked": scope.not_checked,
                "notes": scope.notes,
            });
            let firing = linked.map(|all| alerts::summary_json(all, only.as_deref()));
            print_json(with_alerts(output, firing), &snapshot.inventory);
        }
        OutputFormat::Text => {
            for incident in found {
                say!("{}", incident_text(incident).trim_end());
                let found = scan.diagnoses.get(&incident.subject);
                if let Some(repair) = found.and_then(|found| found.repair.as_ref()) {
                    say!("  {}", stage_line(repair.stages()));
                    if repair.hold_up.step.is_some() || !repair.is_under_way() {
                        say!("  {}", crate::text::clean(&repair.sentence()));
                    }
                }
                for step in next_steps(&scan, incident) {
                    say!("  → {step}");
                }
                for line in alert_lines(incident) {
                    say!("  {line}");
                }
            }
            let notes = scope.note_lines();
            if let Some(first) = found.iter().find(|incident| !incident.is_alert()) {
                let subject = crate::text::clean(&first.subject.short()).into_owned();
                say!(
                    "\nFor all evidence and steps, name an object: redbutton diagnose {}",
                    shell_word(&subject)
                );
            }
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
            for line in reads::lines(&snapshot.inventory) {
                say!("{line}");
            }
        }
        OutputFormat::Markdown => {
            say!("# Incidents\n");
            for incident in found {
                let mut lines = alert_lines(incident);
                lines.extend(next_steps(&scan, incident));
                say!(
                    "{}{}",
                    ticket::incident(incident),
                    alerts::nested_items(&lines)
                );
            }
            if !found.is_empty() {
                say!("");
            }
            if !scope.notes.is_empty() {
                let notes = scope.note_lines();
                let notes: Vec<String> = notes.iter().map(|note| markdown::text(note)).collect();
                say!("## Notes\n\n- {}\n", notes.join("\n- "));
            }
            say!("{}", scope.summary(found.len()));
            for line in scope.not_checked_lines(&[]) {
                say!("\n{}", markdown::text(&line));
            }
            reads::print_markdown(&snapshot.inventory);
        }
    }
    match found.iter().map(|incident| incident.severity).max() {
        Some(Severity::Critical) => Exit::Critical,
        _ if unread.is_some() => Exit::Unreadable,
        Some(Severity::Warning) => Exit::Warnings,
        None if scope.of_unknown_age > 0 => Exit::Unreadable,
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

fn repair_json(repair: &RepairProgress) -> serde_json::Value {
    let mut stages = repair.stages().into_iter();
    let missing = stages.find(|(_, status)| *status != StageStatus::Passed);
    json!({
        "commit": repair.fix.id,
        "stage": missing.map(|(name, _)| name),
        "failed": repair.hold_up.has_failed,
        "reason": repair.hold_up.reason,
        "step": repair.hold_up.step.as_ref().map(RepairStep::describe),
    })
}

/// Converts an incident to JSON.
fn incident_json(incident: &Incident, firing: Option<Vec<&LinkedAlert>>) -> serde_json::Value {
    let blocked: Vec<_> = incident
        .holds_up
        .iter()
        .map(|blocked| json!({"kind": &*blocked.kind, "objects": blocked.objects.iter().map(reference_json).collect::<Vec<_>>()}))
        .collect();
    let output = json!({
        "id": &*incident.id,
        "severity": incident.severity,
        "title": incident.title,
        "cause": &*incident.cause,
        "confidence": incident.confidence,
        "certainty": incident.certainty(),
        "root": reference_json(&incident.root),
        "since": incident.since.map(|at| at.to_string()),
        "evidence": incident.evidence,
        "holds_up": blocked,
        "subject": reference_json(&incident.subject),
    });
    with_alerts(output, firing.as_deref().map(alerts::list_json))
}

/// Returns the first step of an incident's fix and the offer to ask a model, safe to print.
fn next_steps(scan: &Scan, incident: &Incident) -> Vec<String> {
    let diagnosis = scan.diagnoses.get(&incident.subject).into_iter();
    let mut causes = diagnosis.flat_map(|diagnosis| &diagnosis.causes);
    let cause = causes.find(|cause| cause.id == incident.cause).into_iter();
    let steps = cause.flat_map(|cause| cause.fix.steps.iter().enumerate());
    steps
        .filter(|(nth, step)| *nth == 0 || step.starts_with(ASK))
        .map(|(_, step)| crate::text::clean(step).into_owned())
        .collect()
}

fn incident_text(incident: &Incident) -> String {
    let mark = match incident.severity {
        Severity::Critical => "✖",
        Severity::Warning => "▲",
    };
    let mut out = format!(
        "{mark} {}\n  {} · {}\n",
        crate::text::clean(&incident.title),
        incident.cause_label(),
        crate::text::clean(&incident.root.short())
    );
    if !incident.evidence.is_empty() {
        out.push_str(&format!(
            "  \"{}\"\n",
            crate::text::clean(&gist(&incident.evidence, MAX_QUOTE_CHARS))
        ));
    }
    if !incident.holds_up.is_empty() {
        out.push_str(&format!(
            "  blocks {}\n",
            crate::text::clean(&incident.holds_up_words())
        ));
    }
    out.push('\n');
    out
}
