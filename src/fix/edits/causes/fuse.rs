//! Corrects how a container makes and removes its FUSE mount.

use serde_json::json;

use super::failing::quoted_pods;
use crate::{
    domain::{
        edit::{FieldEdit, PathStep, Proposal},
        json::{items, text},
    },
    fix::edits::{
        FixInput, NoFix, mounts,
        no_fix::undecided,
        target::{Target, set},
        template::TemplateContainer,
    },
    insight::{
        diagnosis::Cause,
        fuse::{self, FuseMount, StopHook},
    },
    text::shell_word,
};

/// Returns the edit that one mount needs, if the spec settles it.
type Edit = fn(&FuseMount<'_>, &TemplateContainer<'_>) -> Option<FieldEdit>;

pub(super) fn propagate(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    mounts::propagation(&Target::of(input, &cause.object)?, &mounts_of(input, cause))
}

pub(super) fn detach_at_start(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let mut proposal = propose(
        input,
        cause,
        "Detach a dead mount at the start of",
        |mount, container| {
            if mount.covers_volume() {
                return None;
            }
            let directory = mount.directory()?;
            run_first(container, &fuse::detach_script(directory), fuse::detaches)
        },
    )?;
    let note = "The dead mount may keep the old pod in Terminating. Its diagnosis then gives the path to unmount on the node.";
    proposal.notes.push(note.into());
    Ok(proposal)
}

pub(super) fn detach_on_stop(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let target = Target::of(input, &cause.object)?;
    let pod = quoted_pods(input.inventory, cause).next();
    let mut edits = Vec::new();
    let mut grace = None;
    for mount in mounts_of(input, cause) {
        let container = target.container(&mount.container.name);
        if let Some(container) =
            container.filter(|container| container.spec["lifecycle"]["preStop"].is_null())
            && let Some(hook) = pod
                .as_ref()
                .and_then(|(pod, _)| StopHook::of(&pod.spec, &mount))
        {
            edits.push(set(
                container.field(&["lifecycle", "preStop"]),
                hook.handler(),
            ));
            grace = grace.max(hook.grace_seconds);
        }
    }
    let path = target.pod_field(&["terminationGracePeriodSeconds"]);
    let grace = grace.filter(|seconds| target.at(&path).as_i64() < Some(*seconds));
    edits.extend(grace.map(|seconds| set(path, seconds)));
    let action = "Detach the FUSE mounts before stopping";
    let mut proposal = propose_edits(&target, cause, action, edits)?;
    let note = "This protects later pods. To free the one that is stuck, follow the steps of its diagnosis.";
    proposal.notes.push(note.into());
    Ok(proposal)
}

pub(super) fn create_mount_point(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    propose(
        input,
        cause,
        "Create the mount point at the start of",
        |mount, container| {
            // On no volume, the path itself is probably wrong.
            let directory = mount.holder.and(mount.directory())?;
            let step = format!("mkdir -p {}", shell_word(directory));
            run_first(container, &step, |script| script.contains("mkdir "))
        },
    )
}

pub(super) fn allow_other(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let mut proposal = propose(
        input,
        cause,
        "Let other users into the rclone mounts of",
        |mount, container| {
            let variable = container.field(&["env"]).item("name", "RCLONE_ALLOW_OTHER");
            let is_needed = !mount.command.as_ref()?.has_flag("--allow-other");
            is_needed.then(|| set(variable.keys(&["value"]), "true"))
        },
    )?;
    let note = "RCLONE_ALLOW_OTHER stands for --allow-other. It exposes the remote's files to every user who can reach the volume.";
    proposal.notes.push(note.into());
    Ok(proposal)
}

/// Edits every FUSE container of the pod that needs it, because they are usually copies of each other.
fn propose(
    input: &FixInput<'_>,
    cause: &Cause,
    action: &str,
    edit: Edit,
) -> Result<Proposal, NoFix> {
    let target = Target::of(input, &cause.object)?;
    let edits: Vec<FieldEdit> = mounts_of(input, cause)
        .into_iter()
        .filter_map(|mount| edit(&mount, &target.container(&mount.container.name)?))
        .collect();
    propose_edits(&target, cause, action, edits)
}

fn propose_edits(
    target: &Target,
    cause: &Cause,
    action: &str,
    edits: Vec<FieldEdit>,
) -> Result<Proposal, NoFix> {
    if edits.is_empty() {
        return undecided(format!(
            "the template of {} does not show what to change: {}",
            target.name(),
            cause.fix.summary
        ));
    }
    target.propose(
        format!("{action} {}", target.name()),
        cause.why.clone(),
        edits,
    )
}

fn mounts_of<'a>(input: &FixInput<'a>, cause: &Cause) -> Vec<FuseMount<'a>> {
    let pod = quoted_pods(input.inventory, cause).next();
    pod.map_or_else(Vec::new, |(pod, _)| FuseMount::all(&pod.spec))
}

/// Puts a step before a container's script, unless `has_step`, or before the entrypoint of rclone's image.
fn run_first(
    container: &TemplateContainer<'_>,
    step: &str,
    has_step: fn(&str) -> bool,
) -> Option<FieldEdit> {
    let program = text(&container.spec["command"][0]);
    if program.is_empty() && container.spec["args"][0] == "mount" || program.ends_with("rclone") {
        let program = if program.is_empty() {
            "rclone"
        } else {
            program
        };
        let script = format!("{step}; exec {} \"$@\"", shell_word(program));
        let mut words = vec!["/bin/sh", "-c", &script, "sh"];
        words.extend(items(&container.spec["command"]).iter().skip(1).map(text));
        return Some(set(container.field(&["command"]), json!(words)));
    }
    let (list, index, script) = ["command", "args"].into_iter().find_map(|list| {
        let mut words = items(&container.spec[list]).iter().map(text).enumerate();
        let (index, script) = words.find(|(_, word)| word.contains("rclone "))?;
        Some((list, index, script))
    })?;
    let mut path = container.field(&[list]);
    path.0.push(PathStep::Index(index));
    let separator = if script.contains('\n') { "\n" } else { "; " };
    (!has_step(script)).then(|| set(path, format!("{step}{separator}{script}")))
}
