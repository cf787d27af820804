//! The detail screen of one object: its state, conditions, events and related objects.

mod alerts;
pub(super) mod argocd;
mod argocd_tree;
mod builder;
mod core_kinds;
mod jobs_and_limits;
pub(super) mod line;
pub(super) mod policy_finding;
pub(super) mod pve_guest;
mod pve_host;
mod pve_storage;
mod remote;
mod storage;
mod trends;
pub(super) mod view;
mod vm;

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    domain::{Object, ObjectRef, Profile, Time},
    insight::{
        alerts::{LinkedAlert, is_alert},
        policy::Finding,
    },
    inventory::Inventory,
    text::clean,
    tui::resources::state::Remote,
};
use argocd::Details;
use builder::Lines;
use line::{DetailLine, Toggled};

/// The screen of one object.
pub(super) struct Detail {
    pub object: ObjectRef,
    /// The policy finding to show instead of the whole object.
    pub finding: Option<Arc<Finding>>,
    /// The alert to show instead of the whole object.
    pub alert: Option<Arc<LinkedAlert>>,
    pub cursor: usize,
    pub offset: usize,
    /// Details from the Argo CD API, for an application.
    pub details: Details,
    /// What is known of the object if the inventory does not hold it.
    pub remote: Remote,
    /// Branches that the user folded or unfolded.
    pub toggled: Toggled,
    /// Whether there is room for two manifests side by side.
    pub wide: bool,
}

impl Detail {
    pub(super) fn new(object: ObjectRef) -> Self {
        Self {
            object,
            finding: None,
            alert: None,
            cursor: 0,
            offset: 0,
            details: Details::default(),
            remote: Remote::default(),
            toggled: BTreeSet::new(),
            wide: false,
        }
    }

    /// Returns the title of the screen.
    pub(super) fn title(&self) -> String {
        match (&self.finding, &self.alert) {
            (Some(finding), _) => finding.object.short(),
            (None, Some(linked)) => format!("alert {}", clean(linked.alert.name())),
            (None, None) => self.object.to_string(),
        }
    }

    /// Folds or unfolds the branch at the cursor, or the branch that contains it.
    pub(super) fn fold(&mut self, inventory: &Inventory, profile: &Profile, now: Time) {
        let lines = self.lines(inventory, profile, now);
        // the enclosing branch is above the line and has a smaller depth
        let inside = match lines.get(self.cursor) {
            Some(DetailLine::Tree { depth, below, .. }) => depth + usize::from(below.is_some()),
            Some(DetailLine::Diff(_) | DetailLine::Pair(..)) => usize::MAX,
            _ => return,
        };
        let above = lines.iter().enumerate().take(self.cursor + 1).rev();
        let found = above
            .take_while(|(_, line)| !matches!(line, DetailLine::Head(_)))
            .find_map(|(at, line)| match line {
                DetailLine::Tree {
                    part,
                    depth,
                    object,
                    below: Some(_),
                    ..
                } if *depth < inside => Some((at, (*part, object.clone()))),
                _ => None,
            });
        let Some((at, branch)) = found else { return };
        self.cursor = at;
        if !self.toggled.remove(&branch) {
            self.toggled.insert(branch);
        }
    }

    /// Builds the lines from the current inventory.
    pub(super) fn lines(
        &self,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Vec<DetailLine> {
        let mut lines = Lines {
            out: Vec::new(),
            inventory,
            profile,
            now,
        };
        if let Some(finding) = &self.finding {
            lines.finding(finding);
            return lines.out;
        }
        if let Some(alert) = &self.alert {
            lines.alert(alert);
            return lines.out;
        }
        match inventory.object(&self.object) {
            Some(object) => {
                if let Object::App(app) = &object {
                    lines.app(app, &self.details, &self.toggled, self.wide);
                }
                lines.object(&object);
            }
            None if is_alert(&self.object) => lines.alerts(&self.object),
            None if self.object.is_guest() => lines.guest(&self.object),
            None if &*self.object.kind == "pve-node" => lines.pve_node(&self.object),
            None if &*self.object.kind == "storage" => lines.pve_storage(&self.object),
            None if &*self.object.kind == "probe" => lines.probe(&self.object),
            None => lines.remote(&self.remote),
        }
        lines.out
    }
}
