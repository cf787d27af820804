//! The released API of `cli` that the program does not use.

use crate::{
    cli::{Ctx, Exit, Globals, Snapshot},
    domain::{LogKey, LogSize},
    runtime::{fetcher::Batch, snapshot::gather_with_hosts},
};

/// Former name of [`Snapshot`].
#[deprecated(note = "renamed to `Snapshot`")]
pub type Scene = Snapshot;

/// Takes a snapshot of the dump or the live cluster.
///
/// # Errors
/// [`Exit::Unreadable`] after the reason was printed.
pub async fn gather(ctx: &Ctx) -> Result<Snapshot, Exit> {
    let mut snapshot = gather_with_hosts(ctx).await?;
    // the released writers keep no volumes, so a plan for them must not count on that
    snapshot.inventory.set_keeping(Default::default());
    Ok(snapshot)
}

impl Ctx {
    /// Reads the configuration and the profile.
    ///
    /// # Errors
    /// [`Exit::Config`] after the reason was printed.
    pub fn load(globals: &Globals) -> Result<Self, Exit> {
        Self::load_with(globals, None)
    }
}

impl Snapshot {
    /// Fetches the missing logs in the given order; a dump has none to fetch. Returns whether any
    /// were added.
    pub async fn fetch_logs(&mut self, wanted: &[LogKey]) -> bool {
        let logs = wanted.iter().map(|key| (key.clone(), LogSize::Tail));
        let batch = Batch {
            logs: logs.collect(),
            ..Batch::default()
        };
        self.fetch(batch).await
    }
}
