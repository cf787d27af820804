//! Troubleshooting workflows, as prompts.

use rmcp::{
    ErrorData,
    model::{GetPromptResult, JsonObject, Prompt, PromptArgument, PromptMessage, Role},
};

use crate::text::clean;

const SUBJECT: &str = "subject";

struct Workflow {
    name: &'static str,
    description: &'static str,
    example: &'static str,
    steps: &'static [&'static str],
}

const WORKFLOWS: [Workflow; 3] = [
    Workflow {
        name: "troubleshoot_pending_pvc",
        description: "Find out why a PVC is not bound",
        example: "pvc/media/config",
        steps: &[
            "Call `diagnose`, and read the provisioner's message in the events.",
            "`get` the StorageClass. Check that it exists, that its provisioner runs, and whether it waits for a first consumer.",
            "Read the `logs` of the provisioner's controller for errors of the storage backend: no connection, a rejected login, an API version that it does not support, or no space.",
            "Check with `overview` that the backend is reachable, and with `capacity` that the class and the namespace's quota have room.",
            "Fix the cause before you ask to delete and recreate the PVC.",
        ],
    },
    Workflow {
        name: "troubleshoot_crash_loop",
        description: "Find out why a container keeps restarting",
        example: "deploy/shop/web",
        steps: &[
            "Call `diagnose`, and note the exit code and the reason of the last termination.",
            "Read the `logs`, also with `previous`, because the current run may have printed nothing yet.",
            "Compare the error with the configuration in `evidence`: the memory limit, the image's architecture, the owner of the volumes, the probes, missing variables and the Services that it connects to.",
            "Check in `timeline` what changed just before the first restart.",
        ],
    },
    Workflow {
        name: "troubleshoot",
        description: "Find the cause of any object's fault, also in Argo CD, a VM or Proxmox VE",
        example: "app/shop",
        steps: &[
            "Call `diagnose`. Unless a cause is confirmed, read the `evidence`.",
            "Check in `timeline` what changed just before the fault, and with `search_journal` whether it happened before.",
            "Test your explanation with `get` and `logs`, and look for what would refute it.",
        ],
    },
];

/// The steps that end every workflow.
const LAST_STEPS: [&str; 3] = [
    "Name the object and the field to change, quote the evidence, and say what could not be read.",
    "Show me the diff from `propose_fix`. Request any change with `request_change`, and make none yourself.",
    "After the change, call `diagnose` again before you call it fixed.",
];

pub(super) fn definitions() -> Vec<Prompt> {
    let definition = |workflow: &Workflow| {
        let subject = PromptArgument::new(SUBJECT)
            .with_description(format!("The object, such as {}", workflow.example))
            .with_required(true);
        Prompt::new(
            workflow.name,
            Some(workflow.description),
            Some(vec![subject]),
        )
    };
    WORKFLOWS.iter().map(definition).collect()
}

pub(super) fn get(name: &str, arguments: &JsonObject) -> Result<GetPromptResult, ErrorData> {
    let workflow = WORKFLOWS.iter().find(|workflow| workflow.name == name);
    let workflow = workflow.ok_or_else(|| {
        let message = "unknown prompt: expected one of those that prompts/list returns";
        ErrorData::invalid_params(message, None)
    })?;
    let subject = arguments.get(SUBJECT).and_then(|subject| subject.as_str());
    let subject = subject.ok_or_else(|| {
        let message = format!(
            "`{SUBJECT}`: expected an object, such as {}",
            workflow.example
        );
        ErrorData::invalid_params(message, None)
    })?;
    let mut text = format!(
        "Troubleshoot {} with the redbutton tools.\n",
        clean(subject)
    );
    for (index, step) in workflow.steps.iter().chain(&LAST_STEPS).enumerate() {
        text += &format!("\n{}. {step}", index + 1);
    }
    let message = PromptMessage::new_text(Role::User, text);
    Ok(GetPromptResult::new(vec![message]).with_description(workflow.description))
}
