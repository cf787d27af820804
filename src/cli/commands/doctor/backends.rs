//! Checks whether each backend is reachable, and suggests fixes.

use crate::{
    cli::checklist::{Checklist, TIMED_OUT, unless_timed_out},
    context::Ctx,
    domain::{ProbeOutcome, PveState, Time, counted},
    inventory::{Inventory, SourceId, SourceState},
    output::exit::Exit,
};

/// Checks each watched source and each probed endpoint.
pub(super) fn check(ctx: &Ctx, inventory: &Inventory, checklist: &mut Checklist) {
    let identity = &inventory.identity;
    let cluster = inventory.sources.get(&SourceId::Kube);
    let is_refused =
        cluster.is_some_and(|status| matches!(status.state, SourceState::Refused { .. }));
    if !identity.kubernetes.is_empty() && !is_refused {
        let user = if identity.user.is_empty() {
            "an unknown user"
        } else {
            &identity.user
        };
        checklist.pass(&format!(
            "context {} as {user} (Kubernetes {})",
            identity.context, identity.kubernetes
        ));
    }
    for (id, status) in inventory.sources.iter() {
        let name = source_name(id);
        let proxmox = match id {
            SourceId::Proxmox(name) => inventory.proxmox.get(name),
            _ => None,
        };
        match (&status.state, proxmox) {
            // they are read with the same login
            _ if is_refused && matches!(id, SourceId::Metrics | SourceId::Kubelets) => {}
            _ if *id == SourceId::Metrics && ctx.config.kube.no_metrics => {
                checklist.note("usage is not read: no-metrics is set");
            }
            (SourceState::Limited { .. }, Some(proxmox)) => {
                check_proxmox_gaps(inventory, &name, proxmox, checklist)
            }
            (SourceState::Limited { why: reason, .. }, None) if *id == SourceId::Dump => {
                checklist.fail(Exit::Unreadable, reason, "save the files named above again");
            }
            _ => check_source(
                inventory,
                id,
                &name,
                &status.state,
                &status.version,
                checklist,
            ),
        }
    }
    if !inventory.is_dump() {
        note_unconfigured(ctx, inventory, checklist);
    }
    for probe in inventory.probes.iter() {
        let endpoint = format!("{} ({})", probe.name, probe.target);
        let down = |reason: &str| format!("{endpoint}: {reason}");
        let (problem, advice) = match probe.last().map(|result| &result.outcome) {
            Some(ProbeOutcome::Open(took)) => {
                checklist.pass(&format!("{endpoint} responds in {took:.1} ms"));
                certificate(&endpoint, probe.certificate_until, ctx.now(), checklist);
                continue;
            }
            None => {
                checklist.note(&down("not probed yet"));
                continue;
            }
            Some(ProbeOutcome::Refused) => (
                down("connection refused: the host is up, but nothing listens on the port"),
                "start the service, or correct the port in [[probe]]",
            ),
            Some(ProbeOutcome::TimedOut) => {
                (down("timed out"), "`timeout` in [[probe]] allows more time")
            }
            Some(ProbeOutcome::NoName(reason)) => (
                down(reason),
                "correct its name in [[probe]], or check the DNS servers of this computer",
            ),
            Some(ProbeOutcome::Failed(reason)) => (
                down(reason),
                "check that the host is up and that no firewall or missing route blocks it",
            ),
        };
        checklist.warn(&problem, advice);
    }
}

/// Names the optional backends that are not connected.
fn note_unconfigured(ctx: &Ctx, inventory: &Inventory, checklist: &Checklist) {
    if ctx.config.argocd.is_empty() && !inventory.apps.is_empty() {
        checklist
            .note("Argo CD is read through Kubernetes only; `redbutton init` connects its API");
    }
    if ctx.config.proxmox.is_empty() {
        checklist.note("no Proxmox VE is configured; `redbutton init` connects one");
    }
}

pub(super) fn source_name(id: &SourceId) -> String {
    match id {
        SourceId::Argo(name) => format!("Argo CD {name}"),
        SourceId::Proxmox(name) => format!("Proxmox VE {name}"),
        SourceId::Kube => "Kubernetes".to_owned(),
        other => other.word().to_owned(),
    }
}

/// Reports the data that a reachable Proxmox VE does not return, with a fix for each gap.
fn check_proxmox_gaps(
    inventory: &Inventory,
    name: &str,
    state: &PveState,
    checklist: &mut Checklist,
) {
    for missing in &state.missing {
        let finding = format!(
            "{name}: no {} on {}: {}",
            missing.privilege, missing.path, missing.hides
        );
        let mut advice = missing.grant();
        if missing.privilege.ends_with(".Audit") {
            advice += &format!(
                "; an ACL on {} replaces that role, so add PVEAuditor there too if it has one",
                missing.path
            );
        }
        checklist.warn(&finding, &advice);
    }
    for gap in &state.gaps {
        let advice = "check the named host; this is not caused by a missing privilege";
        checklist.warn(
            &format!("{name}: {gap}"),
            unless_timed_out(inventory, &gap.to_string(), advice),
        );
    }
}

/// Number of days before a certificate expires at which the warning starts.
const EXPIRY_WARNING_DAYS: i64 = 21;

/// Reports when an endpoint's certificate expires, if the probe checks it.
fn certificate(endpoint: &str, until: Option<Time>, now: Time, checklist: &mut Checklist) {
    let Some(until) = until else { return };
    let days = until.duration_since(now).as_hours() / 24;
    let date = until.strftime("%Y-%m-%d");
    if until < now {
        let finding = format!("{endpoint}: its certificate expired on {date}");
        checklist.fail(Exit::Warnings, &finding, "renew it");
    } else if days < EXPIRY_WARNING_DAYS {
        let finding = format!(
            "{endpoint}: its certificate expires in {}, on {date}",
            counted(days, "day")
        );
        checklist.warn(&finding, "renew it before then");
    } else {
        checklist.pass(&format!(
            "{endpoint}: its certificate is valid until {date}"
        ));
    }
}

fn check_source(
    inventory: &Inventory,
    id: &SourceId,
    name: &str,
    state: &SourceState,
    version: &str,
    checklist: &mut Checklist,
) {
    let exit = if *id == SourceId::Kube {
        Exit::Unreadable
    } else {
        Exit::Warnings
    };
    match state {
        SourceState::Live(_) => checklist.pass(format!("{name} {version}").trim_end()),
        SourceState::Connecting => {
            checklist.fail(exit, &format!("{name}: no response yet"), TIMED_OUT)
        }
        SourceState::Stale { why: reason, .. } | SourceState::Unreachable { why: reason, .. } => {
            checklist.fail(
                exit,
                &format!("{name}: {reason}"),
                unless_timed_out(inventory, reason, advice(id)),
            );
        }
        SourceState::Refused {
            why: reason,
            advice,
        } => {
            checklist.fail(exit, &format!("{name}: {reason}"), advice);
        }
        SourceState::Limited { why: reason, .. } => checklist.warn(
            &format!("{name}: responds, but {reason}"),
            unless_timed_out(inventory, reason, "all other data is shown"),
        ),
    }
}

const fn advice(id: &SourceId) -> &'static str {
    match id {
        SourceId::Kube => {
            "check the context's server address and the network: kubectl get --raw /readyz"
        }
        SourceId::Metrics => {
            "without metrics.k8s.io only requests are shown, not usage; install the metrics server, or set no-metrics = true"
        }
        SourceId::Kubelets => {
            "volume usage comes from the kubelets, through the API server: try again, or set no-kubelet-stats = true"
        }
        SourceId::Argo(_) => {
            "check the url in [[argocd]], and that its certificate is trusted or pinned"
        }
        SourceId::Proxmox(_) => {
            "check the url in [[proxmox]], and that its certificate is trusted or pinned"
        }
        SourceId::Probes | SourceId::Dump => "",
    }
}
