//! When an Argo CD Application went OutOfSync. Its status does not record that, and the last sync
//! says only that it was not earlier.

use crate::{
    domain::{App, Kind, SyncStatus, Time},
    inventory::Inventory,
};

/// Returns when an Application went OutOfSync, if that is known: from the event that Argo CD
/// records, which expires, or because the change was watched.
pub(crate) fn out_of_sync_since(inventory: &Inventory, app: &App) -> Option<Time> {
    if app.sync != SyncStatus::OutOfSync {
        return None;
    }
    let events = inventory.events_about(Kind::App.as_str(), &app.meta);
    let mut newest_first = events.iter().rev();
    // a comparison that fails for a while passes through Unknown without ending the drift
    let last_change = newest_first.find(|event| {
        event.message.ends_with("-> Synced")
            || event.message.ends_with("-> OutOfSync")
                && !event.message.ends_with("Unknown -> OutOfSync")
    });
    let recorded = last_change.filter(|event| event.message.ends_with("-> OutOfSync"));
    let recorded = recorded.and_then(|event| event.last);
    recorded.max(inventory.drift_seen(&app.meta.key))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::domain::{Event, Key, Object};

    fn at(minute: i64) -> Option<Time> {
        Some(Time::from_second(minute * 60).unwrap())
    }

    fn app(sync: SyncStatus, reconciled: i64) -> Arc<App> {
        let mut app = App {
            sync,
            reconciled: at(reconciled),
            ..App::default()
        };
        app.meta.key = Key::new("argocd", "web");
        app.into()
    }

    fn since(inventory: &Inventory) -> Option<Time> {
        out_of_sync_since(inventory, inventory.apps.iter().next().unwrap())
    }

    #[test]
    fn the_drift_starts_at_the_last_change_to_out_of_sync() {
        let cases: [(&[&str], _); 4] = [
            (&[], None),
            (&["Synced -> OutOfSync", "OutOfSync -> Synced"], None),
            (&["OutOfSync -> Synced", "Synced -> OutOfSync"], at(1)),
            (
                &[
                    "Synced -> OutOfSync",
                    "OutOfSync -> Unknown",
                    "Unknown -> OutOfSync",
                ],
                at(0),
            ),
        ];
        for (changes, expected) in cases {
            let mut inventory = Inventory::new();
            inventory.put(Object::App(app(SyncStatus::OutOfSync, 9)));
            for (minute, change) in (0..).zip(changes) {
                let mut event = Event {
                    about: Key::new("argocd", "web"),
                    about_kind: "Application".into(),
                    message: format!("Updated sync status: {change}").into(),
                    last: at(minute),
                    ..Event::default()
                };
                event.meta.key = Key::new("argocd", &minute.to_string());
                inventory.put(Object::Event(event.into()));
            }
            assert_eq!(since(&inventory), expected, "{changes:?}");
        }
    }

    #[test]
    fn a_watched_drift_is_remembered_until_the_next_sync() {
        let mut inventory = Inventory::new();
        for (sync, minute, expected) in [
            (SyncStatus::OutOfSync, 1, None),
            (SyncStatus::Synced, 2, None),
            (SyncStatus::OutOfSync, 3, at(3)),
            (SyncStatus::Unknown, 4, None),
            (SyncStatus::OutOfSync, 5, at(3)),
            (SyncStatus::Synced, 6, None),
            (SyncStatus::OutOfSync, 7, at(7)),
        ] {
            inventory.put(Object::App(app(sync, minute)));
            assert_eq!(since(&inventory), expected, "minute {minute}");
        }
    }
}
