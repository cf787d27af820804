//! Tests the settings of one server, with the sources that `doctor` and the console use.

use super::{Setup, address::title, steps};
use crate::{
    cli::checklist::{TIMED_OUT, unless_timed_out},
    config::{Config, ProxmoxConfig},
    context::monitoring::read_server,
    inventory::{Backend, Inventory, SourceId, SourceState, SourceStatus},
    output::exit::Exit,
    snapshot::{Snapshot, read_backends},
};

/// What one server returned.
pub(super) struct Trial {
    backend: Backend,
    pub status: SourceStatus,
    inventory: Inventory,
    /// The settings, if it is a Proxmox VE.
    proxmox: Option<ProxmoxConfig>,
}

impl Trial {
    /// Reads one server of a configuration, and contacts no other.
    pub(super) async fn run(setup: &Setup, backend: &Backend, config: &Config) -> Self {
        let mut ctx = setup.ctx.without_backends();
        let inventory = match backend {
            Backend::Argo(name) => {
                let entry = config
                    .argocd
                    .iter()
                    .find(|entry| entry.name == name.as_str());
                ctx.config.argocd.extend(entry.cloned());
                read_backends(&ctx).await
            }
            Backend::Proxmox(name) => {
                let entry = config
                    .proxmox
                    .iter()
                    .find(|entry| entry.name == name.as_str());
                ctx.config.proxmox.extend(entry.cloned());
                read_backends(&ctx).await
            }
            Backend::Monitoring(server) => {
                let reader = setup.cluster.as_ref().and_then(Snapshot::reader);
                let section = config.monitoring().find(|(name, _)| *name == server.word());
                match section {
                    Some((_, section)) => read_server(&ctx, reader, *server, section.clone()).await,
                    None => Inventory::new(),
                }
            }
            Backend::Kubernetes => Inventory::new(),
        };
        let status = match backend {
            Backend::Argo(name) => inventory.sources.get(&SourceId::Argo(name.clone())),
            Backend::Proxmox(name) => inventory.sources.get(&SourceId::Proxmox(name.clone())),
            _ => inventory
                .monitoring()
                .servers()
                .next()
                .map(|(_, status)| status),
        };
        let status = status.cloned().unwrap_or_default();
        Self {
            backend: backend.clone(),
            status,
            inventory,
            proxmox: ctx.config.proxmox.pop(),
        }
    }

    /// Whether the server returned data, even if not all of it.
    pub(super) const fn works(&self) -> bool {
        matches!(
            self.status.state,
            SourceState::Live(_) | SourceState::Limited { .. }
        )
    }

    /// Prints the result, and notes what the following steps need of it.
    pub(super) fn report(&self, setup: &mut Setup) {
        let SourceStatus {
            state,
            version,
            address,
            ..
        } = &self.status;
        let mut name = format!("{} {version}", title(&self.backend))
            .trim_end()
            .to_owned();
        if !address.is_empty() {
            name = format!("{name} at {address}");
        }
        let (why, advice) = match state {
            SourceState::Live(_) => {
                setup.checklist.pass(&format!("{name} responds"));
                return setup.add_repositories(&self.inventory);
            }
            SourceState::Limited { why, .. } => {
                setup
                    .checklist
                    .warn(&format!("{name} responds, but {why}"), "");
                setup.steps.extend(self.permissions());
                return setup.add_repositories(&self.inventory);
            }
            SourceState::Connecting => ("no response yet", TIMED_OUT),
            SourceState::Refused { why, advice } => (why.as_str(), advice.as_str()),
            SourceState::Stale { why, .. } | SourceState::Unreachable { why, .. } => {
                (why.as_str(), unless_timed_out(&self.inventory, why, ""))
            }
        };
        setup
            .checklist
            .fail(Exit::Warnings, &format!("{name}: {why}"), advice);
    }

    /// Returns the step that grants what a Proxmox VE has not allowed.
    fn permissions(&self) -> Option<String> {
        let config = self.proxmox.as_ref()?;
        let state = self.inventory.proxmox.get(config.name.as_str())?;
        steps::proxmox_privileges(config, &state.missing)
    }
}
