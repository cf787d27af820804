//! Rebuilds a plan for Argo CD applications from the state that its preflight found.

use std::sync::Arc;

use super::plan_apps;
use crate::{
    domain::{App, Object, Profile, Time},
    inventory::Inventory,
    redbutton::{OperationPlan, model::app_preview::Preview},
};

/// Maximum number of rebuilds. An application that keeps changing is refused after that.
const ATTEMPTS: u8 = 3;

impl OperationPlan {
    /// Returns a plan for the newer state of the applications, if the preflight refused this plan
    /// as outdated. The new plan needs its own preflight.
    ///
    /// Returns `None` if the plan was not outdated, or if the action is no longer possible.
    pub(crate) fn revised(
        &self,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Option<Self> {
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
            plan.runs_as_typed = true;
            plan.commands.clone_from(&self.commands);
            plan.raise_tier(self.tier);
            let about_command = self.impact.iter().filter(|line| line.is_whole);
            plan.impact.extend(about_command.cloned());
            plan.sort();
        }
        Some(plan)
    }
}
