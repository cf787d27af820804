//! The state that a tool works on.

use std::{path::PathBuf, sync::Arc};

use crate::{
    cli::{commands::mcp::answer::ToolError, namespace, output::reads, subject},
    context::Ctx,
    domain::{ObjectRef, Subject},
    insight::{diagnosis::Runbooks, volumes::backup},
    snapshot::{Follower, Snapshot},
    stores::runbooks::LazyRunbooks,
};

/// Advice for a name that does not resolve.
pub(super) const LIST_NAMES: &str = "List the objects with `get` and a kind such as `pods` or \
    `namespaces`, then name one as kind/namespace/name. `overview` shows what cannot be read.";

/// The state that lasts as long as the server.
pub(in crate::cli::commands::mcp) struct Shared {
    pub ctx: Ctx,
    pub follower: Follower,
    pub runbooks: LazyRunbooks,
    /// The checkout of `--repo`.
    pub repo: Option<PathBuf>,
}

/// The state of one call. What it reads on demand, such as a log, is not kept for the next.
pub(super) struct Call<'a> {
    pub shared: &'a Shared,
    pub ctx: Ctx,
    pub snapshot: Snapshot,
}

impl<'a> Call<'a> {
    pub(super) async fn new(shared: &'a Shared) -> Self {
        Self {
            shared,
            ctx: shared.ctx.clone(),
            snapshot: shared.follower.snapshot(&shared.ctx).await,
        }
    }

    pub(super) async fn runbooks(&self) -> Arc<Runbooks> {
        self.shared.runbooks.clone().await
    }

    /// Uses a namespace in place of that of `--namespace`. An empty one stands for all.
    pub(super) fn prefer(&mut self, namespace: Option<String>) {
        let selected = &mut self.ctx.globals.namespace;
        *selected = namespace.or(selected.take());
    }

    /// Limits the call to a namespace, or else to that of `--namespace`, and returns it.
    pub(super) fn select(
        &mut self,
        namespace: Option<String>,
    ) -> Result<Option<String>, ToolError> {
        self.prefer(namespace);
        let selected = namespace::resolve(&self.ctx, &self.snapshot);
        let selected = selected.map_err(|err| ToolError::new(err, LIST_NAMES))?;
        self.ctx.globals.namespace.clone_from(&selected);
        Ok(selected)
    }

    /// Finds the object that a subject names.
    pub(super) async fn find(&mut self, subject: &str) -> Result<ObjectRef, ToolError> {
        let typed = Subject::as_typed(subject).map_err(|err| ToolError::new(err, LIST_NAMES))?;
        let found = subject::resolve(&self.ctx, &mut self.snapshot, &typed).await;
        found.map_err(|err| ToolError::new(err, LIST_NAMES))
    }

    /// Describes the backup of an object that is a bound PVC.
    pub(super) fn backup_status(&self, object: &ObjectRef) -> Option<String> {
        let snapshot = &self.snapshot;
        backup::describe_status(&snapshot.inventory, &self.ctx.profile, object, snapshot.now)
    }

    /// Returns a line for each source whose data is outdated or missing. A server runs for long,
    /// and keeps the objects of a source that it has lost.
    pub(super) fn gaps(&self) -> Vec<String> {
        let inventory = &self.snapshot.inventory;
        let mut lines = reads::unanswered_lines(inventory);
        if !inventory.read_record().is_cluster_unavailable() {
            let usage = inventory.usage_failures().into_iter();
            lines.extend(usage.map(|line| format!("Not read: {line}")));
        }
        lines.extend(inventory.dump_gap().map(|gap| format!("Incomplete: {gap}")));
        lines
    }
}
