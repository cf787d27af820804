//! Reads how Argo CD is set up, for the dialogs and the diagnosis.

use std::{collections::BTreeSet, time::Duration};

use tokio::time::Instant;

use crate::{
    context::Ctx,
    inventory::{Inventory, Update},
    snapshot::installations::{self, Extent},
    sources::kube::KubeReader,
    stores::installations::is_cli_elsewhere,
    tui::{Event, EventSender},
};

/// The time after which the settings are read again.
const MAX_AGE: Duration = Duration::from_secs(300);

/// The instances that were last read, and when.
#[derive(Default)]
pub(super) struct LastRead(Option<(BTreeSet<String>, Instant)>);

impl LastRead {
    /// Whether the inventory has a new instance, or the last read is old. That then counts as a read.
    pub(super) fn is_due(&mut self, inventory: &Inventory) -> bool {
        let namespaces = installations::namespaces(inventory);
        let is_fresh = |(known, at): &(BTreeSet<String>, Instant)| {
            *known == namespaces && at.elapsed() < MAX_AGE
        };
        if namespaces.is_empty() || self.0.as_ref().is_some_and(is_fresh) {
            return false;
        }
        self.0 = Some((namespaces, Instant::now()));
        true
    }
}

pub(super) async fn read(
    ctx: Ctx,
    reader: Option<KubeReader>,
    inventory: Inventory,
    ui: EventSender,
) {
    let all = installations::read(&ctx, reader.as_ref(), &inventory, Extent::Settings).await;
    let is_elsewhere = is_cli_elsewhere(&ctx, &all);
    for update in [
        Update::Installations(all),
        Update::ArgoCliElsewhere(is_elsewhere),
    ] {
        ui.send(Event::Update(Box::new(update))).await.ok();
    }
}
