//! The key that runs the checks inside a container, and their result on the diagnosis screen.

use super::{keys::find_tool, launch::Launch, protocol::InspectionOutcome};
use crate::{
    domain::ObjectRef,
    gate::command::judge_inspection,
    insight::diagnosis::{
        CheckResult,
        inside::{InsideResults, Inspection, NoTarget},
    },
    tui::{
        app::{App, Screen},
        diagnosis::state::Inspected,
        keymap::action::Act,
    },
};

/// Whether the key is worth a hint on the diagnosis of an object.
pub(crate) fn can_inspect(app: &App, subject: &ObjectRef) -> bool {
    const KINDS: [&str; 6] = [
        "Pod",
        "Deployment",
        "StatefulSet",
        "DaemonSet",
        "Job",
        "Service",
    ];
    !app.glass.is_welded() && KINDS.contains(&&*subject.kind)
}

/// Plans the checks for the diagnosis on the screen, and sends their command to the gate.
pub(crate) fn inspect(app: &mut App) {
    if let Some(reason) = app.glass.seal() {
        return app.notify(reason.to_string());
    }
    let Some(Screen::Guide(guide)) = app.stack.last() else {
        return;
    };
    let Some(diagnosis) = &guide.diagnosis else {
        return app.notify("there is no diagnosis to check yet");
    };
    let subject = guide.subject.clone();
    let inspection = match Inspection::plan(&app.inventory, diagnosis) {
        Ok(inspection) => inspection,
        Err(err @ NoTarget::NoPod(_)) => return app.notify(err.to_string()),
        Err(err @ NoTarget::NotRunning { .. }) => {
            let key = app.keys.key(Act::Debug);
            return app.notify(format!("{err}: press {key} to debug it"));
        }
    };
    let with = |tool| Launch {
        classification: judge_inspection(&inspection.command(tool)),
        terminal: None,
        leftover: None,
        container: None,
        inspection: Some((subject.clone(), inspection.clone())),
        playbook: None,
    };
    find_tool(app, vec![with("oc"), with("kubectl")]);
}

/// Shows the result in the diagnoses of `subject` that are still open.
pub(super) fn on_inspected(
    app: &mut App,
    subject: &ObjectRef,
    inspection: &Inspection,
    outcome: InspectionOutcome,
) {
    let (findings, notice) = match outcome {
        InspectionOutcome::Checked(findings) => {
            let [failed, passed, unknown] =
                [CheckResult::Fail, CheckResult::Pass, CheckResult::Unknown]
                    .map(|result| findings.count(result));
            let container = &inspection.container;
            let counts = format!("{failed} failed, {passed} passed, {unknown} not checked");
            (findings, format!("checks inside {container}: {counts}"))
        }
        InspectionOutcome::NoShell => {
            let container = (
                inspection.pod.meta.key.clone(),
                inspection.container.clone(),
            );
            app.interactive.without_shell = Some(container);
            let key = app.keys.key(Act::Debug);
            let notice = format!("the image has no shell: press {key} to debug it");
            (InsideResults::not_run(&notice), notice)
        }
        InspectionOutcome::Failed(reason) => (InsideResults::not_run(&reason), reason),
    };
    let scan = app.scans.found.as_ref();
    if let Some(diagnosis) = scan.and_then(|scan| scan.own_diagnosis(subject)) {
        for screen in &mut app.stack {
            if let Screen::Guide(guide) = screen
                && guide.subject == *subject
            {
                let inspected = Inspected {
                    inspection: inspection.clone(),
                    findings: findings.clone(),
                    had_fault: diagnosis.fault,
                };
                guide.set_inspected(inspected, diagnosis.clone(), app.now);
            }
        }
    }
    app.notify(notice);
}
