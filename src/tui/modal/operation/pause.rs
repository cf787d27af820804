//! Leaves the confirmation of a change that self-heal would revert, to pause auto-sync first.

use super::state::{Awaited, Detour, LeftChange};
use crate::{
    domain::ObjectRef,
    gate::{
        Change, GitLookup, InGit, OperationPlan, Refusal,
        operation::{AppOperation, Operation},
        plan_operation, when_healed,
    },
    tui::{
        app::App,
        channel::Job,
        modal::{confirm::plan_of, start::start_dry_run},
    },
};

/// The offer to pause the Application that would revert a change.
pub(in crate::tui::modal) struct PauseOffer {
    pub application: ObjectRef,
    /// The ID of the lookup of what Git has for its auto-sync.
    lookup: u64,
    /// `None` until that has ended.
    in_git: Option<InGit>,
}

impl PauseOffer {
    /// Returns the offer for a change, and starts its lookup. Another program's request is for that
    /// change alone.
    pub(in crate::tui::modal) fn of(app: &mut App, change: &Change) -> Option<Self> {
        if change.is_refused() || app.requests.is_open() || app.glass.seal().is_some() {
            return None;
        }
        let application = plan_of(change.work())?.self_healing_app()?.clone();
        let ways = plan(app, &application).ok()?.git_ways();
        let lookup = app.next_id();
        let in_git = ways.is_empty().then_some(InGit::NotRead);
        if !ways.is_empty() {
            app.outbox
                .push(Job::GitWays(lookup, Box::new(app.inventory.clone()), ways));
        }
        Some(Self {
            application,
            lookup,
            in_git,
        })
    }

    pub(in crate::tui::modal) fn on_git_ways(&mut self, id: u64, found: &[GitLookup]) {
        if id == self.lookup {
            self.in_git = Some(
                found
                    .first()
                    .map(|found| found.value.clone())
                    .unwrap_or_default(),
            );
        }
    }

    pub(in crate::tui::modal) fn describe(&self, app: &App) -> String {
        let name = &self.application.key.name;
        let reaction = self
            .reaction(app)
            .map(|text| format!(" {text}."))
            .unwrap_or_default();
        format!("Press ctrl-p to pause auto-sync of {name} first.{reaction}")
    }

    /// Says whether what defines the Application switches its auto-sync on again.
    fn reaction(&self, app: &App) -> Option<String> {
        let own = app.inventory.apps.get(&self.application.key)?;
        if let Some(set) = own.meta.controller() {
            return Some(format!("{} {} may switch it on again", set.kind, set.name));
        }
        let parents = app.inventory.apps_managing("Application", &own.meta);
        let parent = parents
            .into_iter()
            .find(|parent| parent.auto_sync.is_some())?;
        let name = parent.meta.name();
        Some(match self.in_git.as_ref()? {
            InGit::Set(enabled) if *enabled == false => format!("Its parent {name} leaves it off"),
            InGit::Unset => format!("Its parent {name} leaves it off"),
            InGit::Set(_) | InGit::Different => {
                format!(
                    "Its parent {name} switches it on again {}",
                    when_healed(parent)
                )
            }
            InGit::Ignored => format!("Only a sync of its parent {name} may switch it on again"),
            InGit::NotRead => {
                format!("Its parent {name} may switch it on again: the value in Git was not read")
            }
        })
    }
}

fn plan(app: &App, application: &ObjectRef) -> Result<OperationPlan, Refusal> {
    let pause = Operation::App(AppOperation::AutoSync(false));
    plan_operation(
        &app.inventory,
        &app.profile,
        pause,
        std::slice::from_ref(application),
        app.now,
    )
}

/// Opens the confirmation of the pause, and afterwards that of the change, if there is one.
pub(in crate::tui::modal) fn begin(
    app: &mut App,
    application: ObjectRef,
    change: Option<LeftChange>,
) {
    let planned = plan(app, &application);
    let awaited = Awaited::Pause(application);
    let detour = change.map(|change| Detour { change, awaited });
    match planned {
        Ok(plan) => start_dry_run(app, plan.with_rules(&app.rules), detour),
        Err(refusal) => app.notify(refusal.to_string()),
    }
}
