//! `diagnose --inside`: adds the results of checks inside the container to a diagnosis.

use crate::{
    changes::cleared::inside::{InsideError, run},
    cli::confirm,
    context::{Ctx, subprocess},
    gate::{
        DryRun,
        command::{Assessment, TypedCommand, judge_inspection},
    },
    insight::diagnosis::{
        Diagnosis, DiagnosisInput, Runbooks,
        inside::{self, InsideResults, Inspection, NoTarget},
    },
    output::{exit::Exit, print::complain, terminal::user},
    snapshot::Snapshot,
    text::{clean, shell_words},
};

/// The reason in the journal.
const REASON: &str = "redbutton diagnose --inside";

/// Refuses the checks wherever a shell is refused.
///
/// # Errors
/// The exit code, after the reason was printed.
pub(super) fn permit(ctx: &Ctx, snapshot: &Snapshot) -> Result<(), Exit> {
    match ctx.read_only(&snapshot.inventory.identity.context) {
        Some(reason) => {
            complain!("redbutton: --inside starts a shell in a container; {reason}");
            Err(Exit::Critical)
        }
        None => Ok(()),
    }
}

/// Runs the checks and applies their findings. Returns whether they could be run; if not, the
/// diagnosis says why.
pub(super) async fn inspect(
    ctx: &Ctx,
    snapshot: &Snapshot,
    runbooks: &Runbooks,
    diagnosis: &mut Diagnosis,
) -> bool {
    let result = findings(ctx, snapshot, runbooks, diagnosis).await;
    match &result {
        Ok(findings) => findings.apply(diagnosis),
        Err(reason) => {
            complain!("redbutton: --inside: {}", clean(reason));
            InsideResults::not_run(reason).apply(diagnosis);
        }
    }
    result.is_ok()
}

/// Returns the findings, or what to tell the user.
async fn findings(
    ctx: &Ctx,
    snapshot: &Snapshot,
    runbooks: &Runbooks,
    diagnosis: &Diagnosis,
) -> Result<InsideResults, String> {
    let inventory = &snapshot.inventory;
    let inspection = Inspection::plan(inventory, diagnosis).map_err(|err| match err {
        NoTarget::NoPod(_) => format!("{err}: name a pod, a workload or a Service"),
        NoTarget::NotRunning { .. } => {
            format!("{err}: try again while it runs, or debug a copy of it from the console")
        }
    })?;
    let mut tools = ["oc", "kubectl"].into_iter();
    let tool = tools.find(|tool| subprocess::is_installed(tool));
    let tool = tool.ok_or("neither oc nor kubectl is installed (not found in PATH)")?;
    let command = TypedCommand {
        classification: judge_inspection(&inspection.command(tool)),
        assessment: Assessment::unknown(),
    };
    let change = command.into_change(&inventory.identity.context, None, DryRun::None);
    let authorized = confirm::ask(change, REASON, true).map_err(|err| err.to_string())?;
    let report = run(authorized, &user(), ctx)
        .await
        .map_err(|err| match err {
            InsideError::NoShell => format!("{err}: bring one with `{}`", debug(&inspection)),
            _ => err.to_string(),
        })?;
    let input = DiagnosisInput {
        inventory,
        logs: &snapshot.logs,
        runbooks,
        profile: &ctx.profile,
        now: snapshot.now,
    };
    Ok(inside::assess(&input, &inspection, &report))
}

/// Returns the command that adds a container with a shell to the pod.
fn debug(inspection: &Inspection) -> String {
    let key = &inspection.pod.meta.key;
    let pod = format!("pod/{}", key.name);
    let target = format!("--target={}", inspection.container);
    let place = ["kubectl", "debug", "-it", "-n", &key.namespace, &pod];
    shell_words(&[&place[..], &[&target, "--image=busybox"]].concat())
}
