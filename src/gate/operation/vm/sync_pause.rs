//! Switches auto-sync off for a restore that gives a VM other disks than Git names. The next sync
//! would put the VM back on its old disks, or on new and empty ones.

use std::sync::Arc;

use crate::{
    domain::App,
    gate::{
        DryRun, ImpactLevel, ImpactLine,
        exec::kube::session::{RequestError, Session},
        operation::{auto_sync, rebind::trail::Trail},
    },
    inventory::Inventory,
};

#[derive(Debug)]
pub(super) struct SyncPause {
    app: Arc<App>,
    parents: Vec<Arc<App>>,
    /// Why the disks change.
    change: &'static str,
}

impl SyncPause {
    /// # Errors
    /// If the pause would not last.
    pub(super) fn plan(
        inventory: &Inventory,
        app: &Arc<App>,
        change: &'static str,
    ) -> Result<Self, String> {
        if let Some(set) = auto_sync::generator(app) {
            return Err(format!(
                "{change}, and a sync of Argo CD app {} would take the VM off the restored ones: first switch off its auto-sync in ApplicationSet {set}, until Git names them",
                app.meta.name()
            ));
        }
        Ok(Self {
            app: app.clone(),
            parents: auto_sync::parents(inventory, app),
            change,
        })
    }

    pub(super) fn line(&self) -> ImpactLine {
        let parents = if self.parents.is_empty() {
            ""
        } else {
            ", and of a parent that would switch it on again"
        };
        let text = format!(
            "{}, so it first switches off auto-sync of Argo CD app {}{parents}",
            self.change,
            self.app.meta.name()
        );
        ImpactLine::new(ImpactLevel::Caution, text)
    }

    /// Returns the sentence that says how to resume.
    pub(super) async fn apply(&self, session: &Session<'_>) -> Result<String, RequestError> {
        let trail = &mut Trail::default();
        let commands = auto_sync::pause_with_parents(session, &self.app, &self.parents, trail);
        Ok(format!(
            "Auto-sync of Argo CD app {} is off: once Git names the restored disks, resume it with {}",
            self.app.meta.name(),
            commands.await?.join(" and ")
        ))
    }

    /// Tries the pause in a dry run.
    pub(super) async fn check(&self, session: &Session<'_>) -> Result<(), DryRun> {
        match self.apply(session).await {
            Err(err @ RequestError::Rejected { .. }) => Err(DryRun::Refused(format!(
                "auto-sync of Argo CD app {} cannot be switched off: {err}. Switch it off first",
                self.app.meta.name()
            ))),
            tried => Ok(tried.map(drop)?),
        }
    }
}
