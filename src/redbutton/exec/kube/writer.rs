//! The Kubernetes writer's connection and its limits.

use std::time::Duration;

use tokio::sync::Semaphore;

use crate::{
    redbutton::Stop,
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
    pub(super) stop: Stop,
    pub(super) permits: Semaphore,
    max_wait: Option<Duration>,
}

impl KubeWriter {
    /// Connects with the same settings as the reader.
    ///
    /// # Errors
    /// Returns a [`ConnectError`] if no client can be built from the settings.
    pub async fn connect(settings: &KubeSettings) -> Result<Self, ConnectError> {
        Self::connect_with(settings, &Logins::default()).await
    }

    /// Like [`Self::connect`], with the reader's logins, so that the user is not prompted again.
    pub(crate) async fn connect_with(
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

    pub(super) fn cap_timeout(&self, timeout: Duration) -> Duration {
        self.max_wait
            .map_or(timeout, |max_wait| max_wait.min(timeout))
    }
}
