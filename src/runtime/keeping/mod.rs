//! Finds out, without a request, whether the user keeps the volumes of the selected cluster.

use std::{io, time::Duration};

use super::{context::Ctx, journal, snapshot::kube_settings};
use crate::{
    inventory::{Exclusions, Keeping},
    redbutton::keep::{SavedVolume, choice, saved_volumes},
    sources::kube,
};

/// The time after which a new choice is seen.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the manifests of the kept PVs of a context's cluster from the journal.
pub(crate) fn saved(ctx: &Ctx, context: &str) -> io::Result<Vec<SavedVolume>> {
    let settings = kube::KubeSettings {
        context: Some(context.into()),
        ..kube_settings(ctx)
    };
    let server = kube::context(&settings).map(|found| found.server);
    saved_volumes(&journal::of(ctx), context, &server.unwrap_or_default())
}

/// Reads the choice and the configured exclusions. If the context or the configuration cannot be read,
/// no PV may be written to, and so nothing counts as kept.
pub(crate) fn of(ctx: &Ctx) -> Keeping {
    let read = || {
        let context = kube::context(&kube_settings(ctx)).ok()?;
        let file = choice::file(&ctx.paths.state, &context.server);
        let volumes = ctx.sections().ok()?.volumes;
        Some(Keeping {
            exclusions: Exclusions {
                pvcs: volumes.exclude,
                classes: volumes.exclude_classes,
            },
            choice: choice::read(&file),
            file: Some(file),
        })
    };
    let is_live = ctx.globals.dump.is_none();
    is_live.then(read).flatten().unwrap_or_default()
}

/// Returns the stored choice if it differs from this one.
pub(crate) fn newer_than(known: &Keeping) -> Option<Keeping> {
    let choice = choice::read(known.file.as_ref()?);
    (choice != known.choice).then(|| Keeping {
        choice,
        ..known.clone()
    })
}

/// Waits until the stored choice differs from this one, and returns it.
pub(crate) async fn changed(known: &Keeping) -> Keeping {
    if known.file.is_none() {
        return std::future::pending().await;
    }
    loop {
        if let Some(stored) = newer_than(known) {
            return stored;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
