//! Opens the capacity screen, and keeps it up to date while it is shown.

use std::{sync::Arc, time::Duration};

use super::report::CapacityReport;
use crate::tui::{
    app::{App, Screen},
    channel::Job,
};

/// The shortest and the longest time between two reports.
const MIN_PAUSE: Duration = Duration::from_secs(5);
const MAX_PAUSE: Duration = Duration::from_secs(30);
/// The pause as a multiple of the time that the last report took.
const PAUSE_FACTOR: u32 = 200;

pub(crate) fn open(app: &mut App) {
    app.stack.push(Screen::Capacity(Box::default()));
    request(app);
}

fn request(app: &mut App) {
    app.derived.capacity.is_running = true;
    app.derived.capacity.version = app.version();
    let inventory = Box::new(app.inventory.clone());
    app.outbox.push(Job::Capacity(inventory, app.now));
}

/// Requests the report again if it is shown and the cluster has changed.
pub(crate) fn refresh_if_due(app: &mut App) {
    let is_shown = matches!(app.stack.last(), Some(Screen::Capacity(_)));
    let refresh = &app.derived.capacity;
    let is_due = refresh.not_before.is_none_or(|time| app.now >= time);
    if is_shown && is_due && !refresh.is_running && refresh.version != app.version() {
        request(app);
    }
}

/// Shows the report, or the reason why there is none.
pub(crate) fn on_report(
    app: &mut App,
    result: &Result<Arc<CapacityReport>, String>,
    took: Duration,
) {
    let pause = took
        .saturating_mul(PAUSE_FACTOR)
        .clamp(MIN_PAUSE, MAX_PAUSE);
    let refresh = &mut app.derived.capacity;
    refresh.is_running = false;
    // a cluster that is still loading is tried again at the next tick
    refresh.not_before = if result.is_ok() {
        app.now.checked_add(pause).ok()
    } else {
        None
    };
    for screen in &mut app.stack {
        if let Screen::Capacity(screen) = screen {
            screen.set_result(result.clone());
        }
    }
}
