//! The one check of a change in Git: for `redbutton check`, its hook, a push through the gate, and a fix.
//!
//! [`Checker::compare`] renders what the change reaches. [`Checker::syncs_of`] gives each object its fate.
//! [`Checker::examine`] has the server, the admission rules and the diagnosis judge each changed object.
//! [`Checker::report`] does all that, adds the files and lines, and has `account` give the verdict.

mod account;
mod applications;
mod argocd;
mod base;
mod builds;
mod cluster;
mod fates;
mod findings;
mod gate;
mod images;
pub(crate) mod leaks;
mod live;
mod offline;
mod pods;
mod remaining;
mod repairs;
mod report;
pub(crate) mod rules;
mod seals;
mod served_kind;
mod server;
mod subscriptions;
mod summary;
mod sync;
mod unknown_fields;

use std::sync::{Arc, OnceLock};

use futures::{FutureExt, StreamExt, stream};
use tokio::{sync::OnceCell, task::spawn_blocking};

use self::leaks::Leak;
use crate::{
    check::rules::{
        Changed, CheckKind, ObjectResult, Severity, Syncs, acme, capacity, dangling, manifests,
        no_effect, router, secrets, validation, waves,
    },
    context::Ctx,
    domain::{BeforeAfter, edit::FieldPath, installation::Installations},
    file_error::FileError,
    gate::KubeWriter,
    gitops::{CheckRun, Checkouts, GitError, SourceError, comparison::Revisions, header_defect},
    inventory::{Exclusions, Inventory},
    sources::kube::KubeReader,
};

pub(crate) use self::{
    base::{PushedRef, pushed_ref, revisions_of_checkout},
    gate::{assess_command, assess_push},
    report::CheckReport,
};

/// The number of objects that the server is asked about at once.
const CONCURRENT_OBJECTS: usize = 8;

#[derive(Debug, thiserror::Error)]
pub(crate) enum CheckError {
    #[error(transparent)]
    Git(#[from] GitError),
    #[error(transparent)]
    Source(#[from] Box<SourceError>),
    #[error(
        "expected a commit, but the checkout has no {0}; a shallow clone may need `git fetch --deepen=1`"
    )]
    NoCommit(String),
    #[error("the branch has no upstream to compare with: name a commit with --base")]
    NoUpstream,
    #[error("cannot create a temporary directory: {0}")]
    TemporaryDirectory(#[source] std::io::Error),
    #[error(transparent)]
    File(#[from] FileError),
    #[error("the check finds no secret at {0}")]
    NoSecret(leaks::Place),
    #[error("the check was interrupted")]
    Interrupted,
    #[error("interrupted: {0}")]
    Task(#[from] tokio::task::JoinError),
}

/// Checks changes against one cluster, one dump, or nothing but the checkout. It changes nothing.
#[derive(Clone)]
pub(crate) struct Checker {
    ctx: Ctx,
    checkouts: Checkouts,
    reader: Option<KubeReader>,
    inventory: Inventory,
    has_cluster: bool,
    /// Whether registries are asked for new images.
    pub asks_registries: bool,
    /// Whether the commits were already searched for secrets, as the hook does first.
    pub has_searched_commits: bool,
    /// Why the cluster was not read, unless that was asked for.
    pub cluster_gap: Option<String>,
    /// The exclusions of the guard, if the cluster was not read, and the guard held when it last was.
    pub last_guard: Option<Exclusions>,
    /// The client for dry runs, or why there is none.
    writer: Arc<OnceCell<Result<KubeWriter, String>>>,
    /// The instances of Argo CD, once they have been read.
    installations: Arc<OnceCell<Installations>>,
    /// Why the server is no longer asked.
    silence: Arc<OnceLock<String>>,
}

impl Checker {
    pub(crate) fn new(
        ctx: &Ctx,
        checkouts: Checkouts,
        reader: Option<KubeReader>,
        inventory: Option<Inventory>,
    ) -> Self {
        Self {
            ctx: ctx.clone(),
            checkouts,
            reader,
            has_cluster: inventory.is_some(),
            inventory: inventory.unwrap_or_default(),
            asks_registries: false,
            has_searched_commits: false,
            cluster_gap: None,
            last_guard: None,
            writer: Arc::default(),
            installations: Arc::default(),
            silence: Arc::default(),
        }
    }

    /// Has the check keep its temporary files in one directory, and lets it fetch from Git.
    pub(crate) fn within(mut self, run: CheckRun) -> Self {
        self.checkouts.charts.run = Some(run);
        self
    }

    pub(crate) const fn inventory(&self) -> &Inventory {
        &self.inventory
    }

    pub(crate) const fn has_server(&self) -> bool {
        self.reader.is_some()
    }

    async fn leaks(&self, revisions: &Revisions) -> Result<Vec<Leak>, CheckError> {
        if self.has_searched_commits {
            return Ok(Vec::new());
        }
        let revisions = revisions.clone();
        spawn_blocking(move || leaks::between(&revisions)).await?
    }

    /// Judges the objects of some syncs.
    pub(crate) async fn examine(&self, syncs: &Syncs) -> Vec<ObjectResult> {
        let without_effect = no_effect::examine(syncs);
        if syncs.changed().chain(syncs.removed()).next().is_none() {
            return without_effect;
        }
        let versions = self.versions(syncs).boxed().await;
        let is_judged =
            |changed: &Changed<'_>| changed.before != changed.after || changed.sync.is_live;
        let checks: Vec<_> = syncs
            .applied()
            .filter(is_judged)
            .map(|changed| self.examine_object(changed, syncs, &versions).boxed())
            .collect();
        let mut results: Vec<ObjectResult> = stream::iter(checks)
            .buffered(CONCURRENT_OBJECTS)
            .concat()
            .boxed()
            .await;
        results.extend(manifests::pruned_namespaces(syncs, &self.inventory));
        results.extend(manifests::shared_objects(syncs, &self.inventory));
        results.extend(self.diagnose(syncs, &versions));
        results.extend(self.permissions(syncs, &versions.after).boxed().await);
        results.extend(self.subscriptions(syncs).boxed().await);
        results.extend(rules::applications::unpermitted_objects(syncs, |name| {
            self.lacks_namespace(name)
        }));
        results.extend(dangling::examine(syncs, &versions, self.has_cluster));
        results.extend(router::examine(syncs, &versions, self.has_cluster));
        results.extend(without_effect);
        if self.asks_registries {
            results.extend(images::examine(syncs).boxed().await);
        }
        results
    }

    /// Judges whether a manifest can be applied.
    async fn validate(&self, change: Changed<'_>, syncs: &Syncs) -> Vec<ObjectResult> {
        let header = header_defect(change.after).map(|(field, reason)| {
            change
                .refused(CheckKind::Validation, reason)
                .at(FieldPath::of(&[field]))
        });
        match header.or_else(|| manifests::malformed(change)) {
            Some(result) => vec![result],
            None if change.before == change.after => Vec::new(),
            None => self.dry_run(change, syncs).await,
        }
    }

    async fn examine_object(
        &self,
        change: Changed<'_>,
        syncs: &Syncs,
        versions: &BeforeAfter<Inventory>,
    ) -> Vec<ObjectResult> {
        let mut results = self.validate(change, syncs).await;
        let is_invalid = results.iter().any(|result| {
            result.is_refusal()
                && (result.severity == Severity::Critical || result.check == CheckKind::Validation)
                && result.check != CheckKind::Immutable
        });
        results.extend(manifests::stale_owner(change, &self.inventory));
        results.extend(manifests::adoption(change));
        if !change.sync.is_live {
            results.extend(secrets::malformed_values(change));
        }
        if !change.sync.is_live && !is_invalid {
            results.extend(validation::taken_node_port(change, &versions.after));
            results.extend(waves::unbound_pvc(change, syncs, &versions.after));
            results.extend(acme::examine(change, syncs, &versions.after));
            results.extend(secrets::not_followed(change));
        }
        if change.sync.is_here && !is_invalid {
            results.extend(self.pods(change, syncs, &versions.after).await);
            results.extend(capacity::unschedulable(change, &self.inventory, versions));
        }
        // What Argo CD does not apply cannot fail yet.
        let is_applied = !no_effect::may_be_left_out(change);
        results
            .into_iter()
            .map(|result| result.certain_if(is_applied))
            .collect()
    }
}
