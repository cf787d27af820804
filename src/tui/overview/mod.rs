//! The panes of the overview.

pub(super) mod argocd;
mod checkouts;
pub(super) mod content;
mod elsewhere;
mod expiry;
mod fill;
mod format;
mod incidents;
mod keeping;
mod layout;
mod maintenance;
mod nodes;
mod past;
mod proxmox;
pub(super) mod pushes;
pub(super) mod source_status;
mod storage;
mod trends;
mod upgrades;
mod view;
mod vms;

pub(super) use elsewhere::Elsewhere;
pub(super) use format::spread;
pub(super) use incidents::{
    backlog, counted, counts as incident_counts, incidents as listed_incidents,
    incomplete as incomplete_message, summary, summary_in,
};
pub(super) use layout::overview;

use super::app::App;
use crate::domain::{Freshness, Kind, ObjectRef};
use content::Pane;
use source_status::SourceFilter;

// The indexes of the panes.
const NODES: usize = 0;
const INCIDENTS: usize = 1;
const STORAGE: usize = 2;
const ARGO_CD: usize = 3;
const VMS: usize = 4;
const PROXMOX: usize = 5;

/// Builds the pane with this zero-based index for `width` cells. Long lists stop at `limit`
/// objects, so that invisible lines are not laid out.
pub(super) fn pane(app: &App, number: usize, width: u16, limit: usize) -> Pane {
    match number {
        NODES => nodes::pane(app, width, limit, 0),
        INCIDENTS => incidents::pane(app, width, limit, 0),
        STORAGE => storage::pane(app, width, limit),
        ARGO_CD => argocd::pane(app, width, 0),
        VMS => vms::pane(app, width),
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

/// Returns the numbers of the panes that are shown. A system that is not configured, not
/// installed or not in the dump has none, but one that could not be read has.
pub(super) fn shown_panes(app: &App) -> Vec<usize> {
    let inventory = &app.inventory;
    let is_configured =
        |filter: SourceFilter| inventory.sources.keys().any(|id| filter(id).is_some());
    let may_have = |kind: Kind| {
        let freshness = inventory.freshness(kind);
        inventory.has_cluster()
            && !matches!(
                freshness,
                Freshness::NotInstalled | Freshness::NotConfigured
            )
    };
    let is_shown = |number: &usize| match *number {
        INCIDENTS => true,
        STORAGE => may_have(Kind::Claim) || may_have(Kind::StorageClass),
        ARGO_CD => is_configured(source_status::argo) || may_have(Kind::App),
        VMS => may_have(Kind::Vm),
        PROXMOX => is_configured(source_status::proxmox) || !inventory.proxmox.is_empty(),
        _ => inventory.has_cluster(),
    };
    (0..super::app::PANES.len()).filter(is_shown).collect()
}

/// Moves the focus to the incidents if its pane is no longer shown.
pub(super) fn leave_hidden_pane(app: &mut App) {
    if !shown_panes(app).contains(&app.pane) {
        app.pane = INCIDENTS;
    }
}
