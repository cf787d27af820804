//! The documented API: a cluster that a program can ask for diagnoses.

use std::path::Path;

use crate::{
    config::ProfileError,
    context::{Ctx, Globals},
    domain::{Freshness, Kind, ObjectRef},
    insight::{
        diagnosis::{Diagnosis, RunbookError, Runbooks, bundled_runbooks},
        incidents::Incident,
    },
    investigation::{self, Depth},
    snapshot::{self, Snapshot},
    sources::{
        dump::{self, DumpError},
        kube::ConnectError,
    },
};

/// The reason why a [`Cluster`] could not be read.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The kubeconfig is missing or invalid.
    #[error(transparent)]
    Connect(#[from] ConnectError),
    /// The API server did not respond, or refused the login.
    #[error("{0}")]
    Unreachable(String),
    /// The dump could not be read.
    #[error(transparent)]
    Dump(#[from] DumpError),
    /// The bundled profile is invalid.
    #[error(transparent)]
    Profile(#[from] ProfileError),
    /// A bundled runbook is invalid.
    #[error(transparent)]
    Runbook(#[from] RunbookError),
}

/// The objects of a cluster at the time they were read.
///
/// It uses the bundled runbooks and the default settings, not the user's configuration. It changes
/// nothing in the cluster and does not read the values of Secrets. Its async methods need a Tokio
/// runtime.
pub struct Cluster {
    ctx: Ctx,
    snapshot: Snapshot,
    runbooks: Runbooks,
}

impl Cluster {
    /// Reads a live cluster. Without a kubeconfig or a context, it uses the ones that kubectl would.
    ///
    /// # Errors
    /// If the kubeconfig is unusable, or the API server cannot be reached or refuses the login.
    pub async fn connect(kubeconfig: Option<&Path>, context: Option<&str>) -> Result<Self, Error> {
        let ctx = Ctx::unconfigured(Globals {
            kubeconfig: kubeconfig.map(Path::to_owned),
            context: context.map(str::to_owned),
            ..Globals::default()
        })?;
        let snapshot = snapshot::live(&ctx).await?;
        match snapshot.unread(&[]) {
            Some(reason) => Err(Error::Unreachable(reason)),
            None => Self::new(ctx, snapshot),
        }
    }

    /// Reads a dump: the output of `kubectl get`, a must-gather, a support bundle or a capture.
    ///
    /// # Errors
    /// If nothing can be read from `path`. Single files that are skipped are in [`Self::not_read`].
    pub fn from_dump(path: &Path) -> Result<Self, Error> {
        let dump = dump::read(path)?.at(None);
        let ctx = Ctx::unconfigured(Globals::default())?;
        let snapshot = Snapshot::of(&ctx, dump.inventory, dump.logs, None, dump.now);
        Self::new(ctx, snapshot)
    }

    fn new(ctx: Ctx, snapshot: Snapshot) -> Result<Self, Error> {
        let runbooks = Runbooks::new(bundled_runbooks()?);
        Ok(Self {
            ctx,
            snapshot,
            runbooks,
        })
    }

    /// Returns the incidents, worst first. On a live cluster, this reads the logs that they need.
    ///
    /// An empty list says nothing about what is in [`Self::not_read`].
    pub async fn incidents(&mut self) -> Vec<Incident> {
        let depth = Depth::Thorough { namespace: None };
        let scan = investigation::scan(&self.ctx, &mut self.snapshot, &self.runbooks, depth);
        scan.await.incidents
    }

    /// Diagnoses one object. Returns `None` if it is not among the objects that were read.
    pub async fn diagnose(&mut self, object: &ObjectRef) -> Option<Diagnosis> {
        let found =
            investigation::diagnose_object(&self.ctx, &mut self.snapshot, &self.runbooks, object);
        Some(found.await?.into_diagnosis())
    }

    /// Returns a line for each built-in kind that was not read in all namespaces, and one for the
    /// skipped files of a dump.
    pub fn not_read(&self) -> Vec<String> {
        let inventory = &self.snapshot.inventory;
        let is_live = self.snapshot.reader().is_some();
        let kinds = Kind::ALL
            .iter()
            .filter_map(|kind| match inventory.freshness(*kind) {
                Freshness::NotInstalled => None,
                // a diagnosis reads these when it needs them
                Freshness::NotConfigured if is_live => None,
                Freshness::Partial(namespaces, _) => Some(format!(
                    "{} were read in {} only",
                    kind.plural_group(),
                    namespaces.join(", ")
                )),
                _ => self.snapshot.unread(&[*kind]),
            });
        kinds.chain(inventory.dump_gap()).collect()
    }
}
