//! Leaves the confirmation of a change that self-heal would revert, to pause auto-sync first.

use super::state::{Detour, LeftChange};
use crate::{
    domain::ObjectRef,
    redbutton::{
        Change,
        operation::{AppOperation, Operation},
        plan_operation,
    },
    tui::{
        app::App,
        modal::{confirm::plan_of, start::start_dry_run},
    },
};

/// Returns the Application that would revert a change. Another program's request is for that change alone.
pub(in crate::tui::modal) fn application(app: &App, change: &Change) -> Option<ObjectRef> {
    plan_of(change.work())
        .filter(|_| !change.is_refused() && !app.requests.is_open())?
        .self_healing_app()
        .cloned()
}

pub(in crate::tui::modal) fn offer(app: &App, change: &Change) -> Option<String> {
    let own = app.inventory.apps.get(&application(app, change)?.key)?;
    let parents = app.inventory.apps_managing("Application", &own.meta);
    let warning = match (
        own.meta.controller(),
        parents.iter().find(|it| it.auto_sync.is_some()),
    ) {
        (Some(set), _) => format!(" {} {} may switch it on again.", set.kind, set.name),
        (_, Some(parent)) => format!(
            " Its parent {} switches it on again if Git sets `enabled`.",
            parent.meta.name()
        ),
        _ => String::new(),
    };
    Some(format!(
        "Press ctrl-p to pause auto-sync of {} first.{warning}",
        own.meta.name()
    ))
}

/// Opens the confirmation of the pause, and afterwards that of the change, if there is one.
pub(in crate::tui::modal) fn begin(
    app: &mut App,
    application: ObjectRef,
    change: Option<LeftChange>,
) {
    let planned = plan_operation(
        &app.inventory,
        &app.profile,
        Operation::App(AppOperation::AutoSync(false)),
        std::slice::from_ref(&application),
        app.now,
    );
    let detour = change.map(|change| Detour {
        change,
        missing: None,
        pauses: Some(application),
    });
    match planned {
        Ok(plan) => start_dry_run(app, plan.with_rules(&app.rules), detour),
        Err(refusal) => app.notify(refusal.to_string()),
    }
}
