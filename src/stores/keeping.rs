//! Finds out, without a request, whether the user keeps the volumes of the selected cluster, and which
//! ones the journal has.

use std::{fs, time::Duration};

use super::journal;
use crate::{
    context::{Ctx, backends::kube_settings},
    gate::{
        given_up,
        keep::{choice, saved_volumes},
    },
    insight::volumes::guard::Guard,
    inventory::{Exclusions, Inventory, Keeping},
    journal::Journal,
    sources::kube,
};

/// The time after which a change by another process is seen.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the choice and the configured exclusions. If the context cannot be read, no PV may be
/// written to, and so nothing counts as kept.
pub(crate) fn choice_of(ctx: &Ctx) -> Keeping {
    let read = || {
        let context = kube::context(&kube_settings(ctx)).ok()?;
        let file = choice::file(&ctx.paths.state, &context.server);
        let volumes = ctx.config.volumes.clone();
        Some(Keeping {
            exclusions: Exclusions {
                pvcs: volumes.exclude,
                classes: volumes.exclude_classes,
            },
            choice: choice::read(&file),
            guard_held: choice::guard_held(&file),
            file: Some(file),
            ..Keeping::default()
        })
    };
    let is_live = ctx.globals.dump.is_none();
    is_live.then(read).flatten().unwrap_or_default()
}

/// Stores whether the guard holds, if an inventory has read that, and gives it what is stored then.
pub(crate) fn remember_guard(inventory: &mut Inventory) {
    let keeping = inventory.keeping();
    let holds = Guard::of(inventory).is_holding();
    if let Some((file, holds)) = keeping.file.as_deref().zip(holds) {
        choice::remember_guard(file, holds);
        inventory.set_keeping(Keeping {
            choice: choice::read(file),
            guard_held: holds,
            ..keeping.clone()
        });
    }
}

/// The stored choice and the journal's volumes, as they were last read.
#[derive(Default)]
pub(crate) struct KeepingWatch {
    pub current: Keeping,
    /// A dump has none.
    journal: Option<ClusterJournal>,
}

struct ClusterJournal {
    journal: Journal,
    context: String,
    server: String,
    /// Its size when it was last read. It is only appended to.
    bytes: Option<u64>,
}

impl KeepingWatch {
    pub(crate) fn of(ctx: &Ctx) -> Self {
        let context = if ctx.globals.dump.is_none() {
            kube::context(&kube_settings(ctx)).ok()
        } else {
            None
        };
        let mut watch = Self {
            current: choice_of(ctx),
            journal: context.map(|context| ClusterJournal {
                journal: journal::of(ctx),
                context: context.name,
                server: context.server,
                bytes: None,
            }),
        };
        watch.refresh();
        watch
    }

    /// Whether anything is stored that can change.
    pub(crate) const fn is_live(&self) -> bool {
        self.journal.is_some()
    }

    /// Reads again what has changed. Returns whether the result differs.
    pub(crate) fn refresh(&mut self) -> bool {
        let current = &mut self.current;
        let mut differs = false;
        if let Some(file) = &current.file {
            let guard_held = choice::guard_held(file);
            let choice = choice::read(file);
            differs = choice != current.choice || guard_held != current.guard_held;
            (current.choice, current.guard_held) = (choice, guard_held);
        }
        let Some(source) = &mut self.journal else {
            return differs;
        };
        let bytes = fs::metadata(source.journal.path()).map_or(0, |file| file.len());
        if source.bytes.replace(bytes) == Some(bytes) {
            return differs;
        }
        let records = source.journal.entries();
        let known = records.as_deref().unwrap_or_default();
        let next = Keeping {
            saved: saved_volumes(known, &source.context, &source.server),
            given_up: given_up(known),
            journal_error: records.err().map(|err| err.to_string()),
            ..current.clone()
        };
        differs |= next != *current;
        *current = next;
        differs
    }

    /// Waits until something has changed.
    pub(crate) async fn changed(&mut self) {
        if !self.is_live() {
            return std::future::pending().await;
        }
        while !self.refresh() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
