//! The Kubernetes writer's connection and its limits.

use std::time::Duration;

use tokio::sync::Semaphore;

use super::request::is_addressable;
use crate::{
    gate::{OperationPlan, Stop, exec::wait::Wait},
    sources::kube::{ConnectError, KubeSettings, Logins, connect, context},
};

/// The maximum number of concurrent requests.
const MAX_CONCURRENT: usize = 16;

/// The client that writes to a Kubernetes cluster.
pub struct KubeWriter {
    pub(super) client: kube::Client,
    /// The address of the API server.
    pub(super) server: String,
    pub(super) timeout: Duration,
    pub(in crate::gate::exec) stop: Stop,
    pub(super) permits: Semaphore,
    max_wait: Option<Duration>,
}

impl KubeWriter {
    /// Connects with the reader's settings and logins, so that the user is not prompted again.
    pub(crate) async fn connect(
        settings: &KubeSettings,
        logins: &Logins,
    ) -> Result<Self, ConnectError> {
        Ok(Self {
            client: connect(settings, logins).await?,
            server: context(settings)?.server,
            timeout: logins.timeout().get(),
            stop: Stop::default(),
            permits: Semaphore::new(MAX_CONCURRENT),
            max_wait: None,
        })
    }

    /// Stops when this flag is set.
    #[must_use]
    pub fn until(mut self, stop: Stop) -> Self {
        self.stop = stop;
        self
    }

    /// Sets the time after which a response counts as lost.
    #[must_use]
    pub const fn with_timeout(mut self, timeout: Duration) -> Self {
        self.timeout = timeout;
        self
    }

    /// Limits how long an accepted change is awaited.
    #[must_use]
    pub const fn waiting_at_most(mut self, max_wait: Duration) -> Self {
        self.max_wait = Some(max_wait);
        self
    }

    /// Whether a dry run of its requests says anything about a plan. A typed command may reach another
    /// server, or objects that no request can address.
    pub(in crate::gate::exec) fn can_dry_run(plan: &OperationPlan) -> bool {
        // an Application that was read through Argo CD's API may live in another cluster
        let goes_to_argocd = plan.operation.deploys()
            || plan.operation.is_generic_deletion() && !plan.apps.instance.is_empty();
        !plan.runs_as_typed || !goes_to_argocd && plan.targets.iter().all(is_addressable)
    }

    /// A wait that respects the writer's limit and its stop.
    pub(super) fn wait(&self, timeout: Duration) -> Wait<'_> {
        Wait::at_most(self.cap_timeout(timeout)).stopped_by(&self.stop)
    }

    pub(super) fn cap_timeout(&self, timeout: Duration) -> Duration {
        self.max_wait
            .map_or(timeout, |max_wait| max_wait.min(timeout))
    }
}
