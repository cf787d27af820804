//! Fixes for policy findings, from the patches that the rules suggest.

mod caveats;
mod limits;
mod merge;
mod new_objects;
mod probes;

use super::{
    FixInput, NoFix, for_class, mounts,
    target::{Target, plain},
};
use crate::{
    domain::{
        edit::{EditOp, FieldEdit, PathStep, Proposal},
        json::text,
    },
    insight::policy::Finding,
};

/// Proposes the edits that remove a finding.
pub(crate) fn for_finding(input: &FixInput<'_>, finding: &Finding) -> Result<Proposal, NoFix> {
    let object = finding.object.object();
    if finding.id == "storage-class-not-retain" {
        return for_class(input.inventory, input.manifest, &object);
    }
    let patch = finding.fix.patch.as_deref();
    let Some(patch) = patch.and_then(|patch| crate::yaml::value(patch).ok()) else {
        return Err(without_patch(input, finding));
    };
    if text(&patch["kind"]) != &*object.kind {
        return new_objects::propose(input, finding, patch);
    }
    caveats::refuse_generated(input, &object)?;
    let target = Target::of(input, &object)?;
    match &*finding.id {
        "media-mount-not-parent" => return mounts::parent(input, &target),
        "probe-liveness-missing" => return probes::add(&target, finding, "liveness"),
        "probe-readiness-missing" => return probes::add(&target, finding, "readiness"),
        _ => {}
    }
    let edits = merge::edits(&target.manifest, &patch);
    if finding.id == "resources-missing-limits" {
        return limits::propose(input, &target, finding, edits);
    }
    caveats::refuse_guess(input, &target, finding, &edits)?;
    let label = match &finding.object.container {
        Some(container) => target.label(container),
        None => target.name().to_owned(),
    };
    let summary = summary(finding, &label, &edits);
    let mut proposal = target.propose(summary, reason(finding), edits)?;
    proposal.notes.extend(caveats::note(&target, finding));
    if finding.id == "default-service-account" {
        proposal.new_manifest = new_objects::service_account(input, &target);
    }
    Ok(proposal)
}

fn without_patch(input: &FixInput<'_>, finding: &Finding) -> NoFix {
    let object = finding.object.object();
    let step = finding.fix.summary.to_string();
    let place = match &*finding.id {
        _ if object.is_guest() || input.inventory.has_of_proxmox(&object) => {
            format!("in Proxmox VE, at {}", object.short())
        }
        _ if object.kind == "Node" => format!("on node {}", object.key.name),
        "storage-volume-not-kept" => "in the cluster".into(),
        "image-docker-hub-unauthenticated" => "in the cluster's global pull secret".into(),
        id => {
            let id = id.to_owned();
            return NoFix::NoEdit { id, step };
        }
    };
    NoFix::NotInGit { place, step }
}

/// Returns the rule's rationale, and the origin of the value where the rule does not imply it.
fn reason(finding: &Finding) -> String {
    let origin = match &*finding.id {
        "resources-missing-requests" => " The requests are those of a small workload.",
        "namespace-no-limitrange" => " The defaults are those of a small workload.",
        "image-latest-tag" => " The digest is that of the image that is running.",
        "media-app-on-slow-blade" => " The nodes are those with fast links in the profile.",
        _ => "",
    };
    format!("{}{origin}", finding.why)
}

fn summary(finding: &Finding, label: &str, edits: &[FieldEdit]) -> String {
    let action = match &*finding.id {
        "resources-missing-requests" => "Set the resource requests of",
        "runs-as-root" => "Require a non-root user for",
        "capabilities-not-dropped" => "Drop the capabilities of",
        "seccomp-missing" => "Use the default seccomp profile for",
        "host-namespace" => "Stop sharing host namespaces with",
        "node-selector-hard" => "Prefer nodes instead of requiring them for",
        "media-app-on-slow-blade" => "Prefer the nodes with fast links for",
        "media-mount-propagation" => "Propagate the FUSE mounts of",
        "media-mount-not-detached" => "Detach the FUSE mount before stopping",
        "probe-tcp-on-database" => "Query the database in the probes of",
        "image-latest-tag" => "Pin the image of",
        "image-pull-secret-per-pod" => "Remove the pull secrets of",
        "app-not-automated" => "Turn on automated sync for",
        "app-needs-server-side-apply" => "Turn on server-side apply for",
        "ingress-no-tls" => "Turn on TLS for",
        "vm-windows-too-small" => "Raise the size of",
        id => {
            return match edits {
                [
                    FieldEdit {
                        path,
                        op: EditOp::Set(value),
                    },
                ] => match path.0.last() {
                    Some(PathStep::Key(key)) => format!("Set {key} of {label} to {}", plain(value)),
                    _ => format!("Fix {id} in {label}"),
                },
                _ => format!("Fix {id} in {label}"),
            };
        }
    };
    format!("{action} {label}")
}
