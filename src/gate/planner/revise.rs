//! Rebuilds a plan for Argo CD applications from the state that its preflight found.

use std::sync::Arc;

use super::plan_apps;
use crate::{
    domain::{App, Object, Profile, Time},
    gate::{OperationPlan, model::app_preview::Preview},
    inventory::Inventory,
};

/// Maximum number of rebuilds. An application that keeps changing is refused after that.
const ATTEMPTS: u8 = 3;

impl OperationPlan {
    /// Returns a plan for the newer state of the applications, if the preflight refused this plan
    /// as outdated. The new plan needs its own preflight.
    ///
    /// Returns `None` if the plan was not outdated, or if the action is no longer possible.
    pub fn revised(&self, inventory: &Inventory, profile: &Profile, now: Time) -> Option<Self> {
        let old = self.apps.shown.iter().map(|shown| &shown.standing.preview);
        if !old
            .clone()
            .any(|old| old.latest.is_some() && old.revised < ATTEMPTS)
        {
            return None;
        }
        let mut apps = Vec::new();
        for (target, old) in self.targets.iter().zip(old) {
            let (app, manifests) = match old.latest.as_deref() {
                Some((latest, manifests)) => {
                    let mut app = App {
                        instance: self.apps.instance.clone(),
                        ..latest.clone()
                    };
                    app.meta.key = target.object.key.clone();
                    (Arc::new(app), manifests)
                }
                None => (
                    inventory.apps.get(&target.object.key)?.clone(),
                    &old.manifests,
                ),
            };
            let preview = Preview {
                typed: old.typed,
                manifests: manifests.clone(),
                revised: old.revised + 1,
                ..Preview::default()
            };
            apps.push((Object::App(app), preview));
        }
        let resources = &self.apps.resources;
        let mut plan = plan_apps(inventory, profile, self.operation, apps, resources, now).ok()?;
        if self.runs_as_typed {
            plan.take_command_of(self);
        } else {
            super::note_order(&mut plan);
        }
        plan.differences.clone_from(&self.differences);
        Some(plan)
    }

    /// Makes it the plan of the typed command that an earlier plan had.
    pub(super) fn take_command_of(&mut self, earlier: &Self) {
        self.runs_as_typed = true;
        self.commands.clone_from(&earlier.commands);
        self.raise_tier(earlier.tier);
        let about_command = earlier.impact.iter().filter(|line| line.is_whole);
        self.impact.extend(about_command.cloned());
        self.sort();
    }
}
