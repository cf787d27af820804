//! Checks whether each backend is reachable, and suggests fixes.

use super::checklist::Sheet;
use crate::{
    cli::Exit,
    domain::{ProbeOutcome, PveState, Time},
    inventory::{Inventory, SourceId, SourceState},
};

/// Checks each watched source and each probed endpoint.
pub(super) fn look(inventory: &Inventory, now: Time, sheet: &mut Sheet) {
    let identity = &inventory.identity;
    if !identity.kubernetes.is_empty() {
        let user = if identity.user.is_empty() {
            "an unknown user"
        } else {
            &identity.user
        };
        sheet.good(&format!(
            "context {} as {user} (Kubernetes {})",
            identity.context, identity.kubernetes
        ));
    }
    for (id, status) in inventory.sources.iter() {
        let name = match id {
            SourceId::Argo(name) => format!("Argo CD {name}"),
            SourceId::Proxmox(name) => format!("Proxmox {name}"),
            SourceId::Kube => "Kubernetes".to_owned(),
            other => other.word().to_owned(),
        };
        let told = match id {
            SourceId::Proxmox(name) => inventory.proxmox.get(name),
            _ => None,
        };
        match (&status.state, told) {
            (SourceState::Limited { .. }, Some(told)) => limits(&name, told, sheet),
            _ => one(id, &name, &status.state, &status.version, sheet),
        }
    }
    for probe in inventory.probes.iter() {
        let place = format!("{} ({})", probe.name, probe.target);
        let down = |why: &str| format!("{place}: {why}");
        let way = "check that the host is up and that no firewall or missing route blocks it";
        let (silent, advice) = match probe.last().map(|result| &result.outcome) {
            Some(ProbeOutcome::Open(took)) => {
                sheet.good(&format!("{place} responds in {took:.1} ms"));
                certificate(&place, probe.certificate_until, now, sheet);
                continue;
            }
            None => {
                sheet.note(&down("not probed yet"));
                continue;
            }
            Some(ProbeOutcome::Refused) => (
                down("connection refused: the host is up, but nothing listens on the port"),
                "start the service, or correct the port in [[probe]]",
            ),
            Some(ProbeOutcome::TimedOut) => (down("timed out"), way),
            Some(ProbeOutcome::NoName(why)) => (
                down(why),
                "correct its name in [[probe]], or check the DNS servers of this computer",
            ),
            Some(ProbeOutcome::Failed(why)) => (down(why), way),
        };
        sheet.poor(&silent, advice);
    }
}

/// Reports the data that a reachable Proxmox VE does not return, with a fix for each gap.
fn limits(name: &str, told: &PveState, sheet: &mut Sheet) {
    for right in &told.missing {
        let what = format!(
            "{name}: no {} on {}: {}",
            right.privilege, right.path, right.hides
        );
        sheet.poor(&what, &right.grant());
    }
    for gap in &told.gaps {
        sheet.poor(
            &format!("{name}: {gap}"),
            "check the named host; this is not caused by a missing privilege",
        );
    }
}

/// Number of days before a certificate expires at which the warning starts.
const SOON: i64 = 21;

/// Reports when an endpoint's certificate expires, if the probe checks it.
fn certificate(place: &str, until: Option<Time>, now: Time, sheet: &mut Sheet) {
    let Some(until) = until else { return };
    let days = until.duration_since(now).as_hours() / 24;
    let date = until.strftime("%Y-%m-%d");
    if until < now {
        let what = format!("{place}: its certificate expired on {date}");
        sheet.bad(Exit::Warnings, &what, "renew it");
    } else if days < SOON {
        let what = format!("{place}: its certificate expires in {days} days, on {date}");
        sheet.poor(&what, "renew it before then");
    } else {
        sheet.good(&format!("{place}: its certificate is valid until {date}"));
    }
}

fn one(id: &SourceId, name: &str, state: &SourceState, version: &str, sheet: &mut Sheet) {
    let exit = if *id == SourceId::Kube {
        Exit::Unreadable
    } else {
        Exit::Warnings
    };
    match state {
        SourceState::Live(_) => sheet.good(format!("{name} {version}").trim_end()),
        SourceState::Connecting => sheet.bad(
            exit,
            &format!("{name}: no response yet"),
            "try again; if this persists, check the address and the network",
        ),
        SourceState::Stale { why, .. } | SourceState::Unreachable { why, .. } => {
            sheet.bad(exit, &format!("{name}: {why}"), advice(id));
        }
        SourceState::Refused { why, advice } => {
            sheet.bad(exit, &format!("{name}: {why}"), advice);
        }
        SourceState::Limited { why, .. } => {
            sheet.poor(&format!("{name}: responds, but {why}"), "all other data is shown")
        }
    }
}

const fn advice(id: &SourceId) -> &'static str {
    match id {
        SourceId::Kube => {
            "check the context's server address and the network: kubectl get --raw /readyz"
        }
        SourceId::Metrics => {
            "without metrics.k8s.io only requests are shown, not usage; install the metrics server to see usage"
        }
        SourceId::Kubelets => {
            "volume usage comes from the kubelets: grant get on nodes/proxy, or set no_kubelet_stats = true"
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
