//! Gives a container with an arbitrary UID a home directory that it can write to.

use serde_json::json;

use super::failing::Failing;
use crate::{
    domain::edit::Proposal,
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{append, set},
    },
    insight::diagnosis::Cause,
};

const HOME: &str = "/tmp";

pub(super) fn writable(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let failing = Failing::of(input, cause)?;
    let target = &failing.target;
    let container = failing.declared()?;
    let label = failing.label();
    let variable = container.field(&["env"]).item("name", "HOME");
    if target.at(&variable).get("valueFrom").is_some() {
        return undecided(format!(
            "HOME of {label} comes from valueFrom: set it to a writable directory there"
        ));
    }
    let mut edits = vec![set(variable.keys(&["value"]), HOME)];
    let mut reason = format!(
        "{label} runs as a user that has no writable home directory in the image. Every user can write to {HOME}."
    );
    let is_mounted = container
        .mounts()
        .iter()
        .any(|mount| mount["mountPath"] == HOME);
    if container.spec["securityContext"]["readOnlyRootFilesystem"] == true && !is_mounted {
        let name = target.unused_volume_name("tmp");
        let mount = json!({"name": name, "mountPath": HOME});
        edits.push(append(container.field(&["volumeMounts"]), mount));
        let volume = json!({"name": name, "emptyDir": {}});
        edits.push(append(target.pod_field(&["volumes"]), volume));
        reason.push_str(" The root file system is read-only, so an emptyDir is mounted there.");
    }
    let mut proposal = target.propose(format!("Set HOME of {label} to {HOME}"), reason, edits)?;
    let note = format!("Files in {HOME} are lost when the pod is replaced.");
    proposal.notes.push(note);
    Ok(proposal)
}
