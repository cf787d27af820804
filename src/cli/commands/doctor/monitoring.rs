//! Checks Prometheus and Alertmanager.

use crate::{
    cli::checklist::{Checklist, TIMED_OUT, unless_timed_out},
    context::{Ctx, backends::kube_settings, monitoring::configured},
    domain::counted,
    inventory::{Inventory, MonitoringServer, SourceState},
    output::exit::Exit,
    sources::kube,
};

/// Checks each server. A problem of one that is not configured is only a note.
pub(super) fn check(ctx: &Ctx, inventory: &Inventory, checklist: &mut Checklist) {
    let context = &inventory.identity.context;
    let monitoring = inventory.monitoring();
    if ctx.globals.dump.is_some() {
        return;
    }
    for (server, status) in monitoring.servers() {
        let section = server.word();
        let config = configured(ctx, context, server);
        let name = format!("{} {}", server.name(), status.address);
        let name = name.trim_end();
        let (why, advice) = match &status.state {
            SourceState::Live(_) => {
                checklist.pass(&format!("{name}{}", contents(inventory, server)));
                if config.is_some_and(|config| config.url.is_some() && config.contexts.is_empty()) {
                    note_shared(ctx, section, checklist);
                }
                continue;
            }
            SourceState::Connecting => ("no response yet", TIMED_OUT.to_owned()),
            SourceState::Refused { why, advice } => (&**why, advice.to_string()),
            SourceState::Limited { why, .. } => (&**why, "all other data is shown".to_owned()),
            SourceState::Stale { why, .. } | SourceState::Unreachable { why, .. } => (
                &**why,
                format!(
                    "check the server and the network, or set `url` or `enabled = false` in [{section}]"
                ),
            ),
        };
        let advice = unless_timed_out(inventory, why, &advice);
        match config {
            Some(_) => checklist.fail(Exit::Warnings, &format!("{name}: {why}"), advice),
            None => checklist.note(&format!("{name}: {why}; {advice}")),
        }
    }
    if monitoring.servers().next().is_none() {
        checklist.note("no Prometheus or Alertmanager is read: alerts are not checked; `redbutton init` connects them");
    }
}

/// Says what a server returned, because one that does not scrape this cluster responds too.
fn contents(inventory: &Inventory, server: MonitoringServer) -> String {
    let monitoring = inventory.monitoring();
    match (server, &monitoring.history, &monitoring.alerts) {
        (MonitoringServer::Prometheus, Some(history), _) => format!(
            ": history of {}, {} and {}",
            counted(history.node_cpu.len(), "node"),
            counted(history.volumes.len(), "PVC"),
            counted(history.pools.len(), "pool")
        ),
        (MonitoringServer::Alertmanager, _, Some(firing)) => format!(
            ": {}, {} silenced or inhibited",
            counted(firing.alerts.len(), "alert"),
            firing
                .alerts
                .iter()
                .filter(|alert| alert.suppressed)
                .count()
        ),
        _ => String::new(),
    }
}

/// Points out that a section applies to other contexts too, if there are any.
fn note_shared(ctx: &Ctx, section: &str, checklist: &Checklist) {
    let count = kube::contexts(&kube_settings(ctx)).map_or(0, |all| all.len());
    if count > 1 {
        checklist.note(&format!(
            "[{section}] applies to all {count} contexts; set `contexts` if they are different clusters"
        ));
    }
}
