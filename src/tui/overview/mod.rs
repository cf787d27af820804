//! The six panes of the overview.

pub(super) mod argocd;
pub(super) mod content;
mod format;
mod incidents;
mod keeping;
mod layout;
mod nodes;
mod proxmox;
pub(super) mod source_status;
mod storage;
mod trends;
mod upgrades;
mod view;
mod vms;

pub(super) use format::spread;
pub(super) use incidents::{counted, counts as incident_counts, incomplete as incomplete_message};
pub(super) use layout::overview;

use super::app::App;
use crate::{domain::ObjectRef, inventory::SourceId};
use content::Pane;

/// Index of the incidents pane.
const INCIDENTS: usize = 1;
/// Index of the Argo CD pane.
const ARGO_CD: usize = 3;
const PROXMOX: usize = 5;

/// Builds the pane with this zero-based index for `width` cells. Long lists stop at `limit`
/// objects, so that invisible lines are not laid out.
pub(super) fn pane(app: &App, number: usize, width: u16, limit: usize) -> Pane {
    match number {
        0 => nodes::pane(app, width, limit),
        INCIDENTS => incidents::pane(app, width, limit, 0),
        2 => storage::pane(app, width, limit),
        ARGO_CD => argocd::pane(app, width, limit, 0),
        4 => vms::pane(app, width),
        _ => proxmox::pane(app, width),
    }
}

/// Returns the selectable objects of a pane.
pub(super) fn objects(app: &App, number: usize) -> Vec<ObjectRef> {
    first_objects(app, number, usize::MAX)
}

/// Returns at least the first `limit` selectable objects, if the pane has that many.
fn first_objects(app: &App, number: usize, limit: usize) -> Vec<ObjectRef> {
    let lines = pane(app, number, 80, limit).lines.into_iter();
    lines.filter_map(|line| line.object).collect()
}

/// Returns the object under the cursor of the overview.
pub(super) fn selected(app: &App) -> Option<ObjectRef> {
    let cursor = app.cursors[app.pane];
    let mut objects = first_objects(app, app.pane, cursor + 1);
    objects.truncate(cursor + 1);
    objects.pop()
}

/// Returns how many objects are needed to fill `height` lines around the cursor of a pane.
fn object_limit(app: &App, number: usize, height: u16) -> usize {
    app.cursors[number] + usize::from(height)
}

/// Returns the numbers of the panes that are shown. Without a cluster, its panes are not.
pub(super) fn shown_panes(app: &App) -> Vec<usize> {
    let inventory = &app.inventory;
    let is_shown = |number: &usize| match *number {
        _ if inventory.has_cluster() => true,
        ARGO_CD => inventory
            .sources
            .keys()
            .any(|id| matches!(id, SourceId::Argo(_))),
        number => matches!(number, INCIDENTS | PROXMOX),
    };
    (0..super::app::PANES.len()).filter(is_shown).collect()
}
