//! Has the gate keep each new volume as soon as the console sees it, and remembers whether the guard holds.

use std::collections::BTreeSet;

use super::{app::App, channel::Job};
use crate::{
    domain::{Text, Time},
    insight::volumes::{guard::Guard, keeping::BoundVolumes},
    inventory::{Inventory, KeepChoice},
};

/// Seconds after which a volume that could not be kept is tried again. They double with each attempt, because
/// each is journalled.
const RETRY_AFTER_SECS: i64 = 60;

/// What an inventory shows of the volumes and their guard.
#[derive(Default)]
pub(crate) struct Seen {
    /// The UIDs of the PVs that keeping has to write to.
    pending: BTreeSet<Text>,
    guard_holds: Option<bool>,
}

impl Seen {
    pub(super) fn of(inventory: &Inventory) -> Self {
        if inventory.keeping().file.is_none() {
            return Self::default();
        }
        let guard_holds = Guard::of(inventory).is_holding();
        let mut pending = BTreeSet::new();
        if inventory.keeping().choice != KeepChoice::Off {
            let bound = BoundVolumes::of(inventory);
            let to_keep = bound.to_keep.iter().map(|(pv, _)| *pv);
            let all = to_keep.chain(bound.to_note(inventory));
            pending.extend(all.map(|pv| pv.meta.uid.clone()));
            if inventory.keeping().guard_held {
                pending.extend(bound.to_mark().map(|pv| pv.meta.uid.clone()));
            }
        }
        Self {
            pending,
            guard_holds,
        }
    }
}

/// What the console has already acted on.
#[derive(Default)]
pub(super) struct Followed {
    seen: Seen,
    /// The time of the last attempt, and the seconds until the next.
    retry: Option<(Time, i64)>,
}

/// Sends the jobs that new totals call for.
pub(super) fn follow(app: &mut App, seen: Seen) {
    let Followed {
        seen: before,
        retry,
    } = &mut app.derived.keeping;
    if let Some(holds) = seen
        .guard_holds
        .filter(|holds| before.guard_holds != Some(*holds))
    {
        app.outbox.push(Job::RememberGuard(holds));
    }
    let pause = match *retry {
        _ if seen.pending.is_empty() || app.glass.seal().is_some() => None,
        _ if !seen.pending.is_subset(&before.pending) => Some(RETRY_AFTER_SECS),
        Some((tried, pause)) if app.now.duration_since(tried).as_secs() >= pause => Some(2 * pause),
        _ => None,
    };
    if let Some(pause) = pause {
        app.outbox.push(Job::KeepVolumes);
        *retry = Some((app.now, pause));
    }
    *before = seen;
}
