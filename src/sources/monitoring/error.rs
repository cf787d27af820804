//! Errors in finding and reading Prometheus and Alertmanager.

use std::sync::Arc;

use crate::{
    inventory::MonitoringServer,
    sources::{kube::ReaderError, tls::TlsError},
};

/// The reason why a server cannot be read. It never contains a credential.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MonitoringError {
    /// The configuration, or a secret that it refers to, cannot be read.
    #[error("{0}")]
    Settings(Arc<dyn std::error::Error + Send + Sync>),
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error("{0}")]
    Client(#[source] reqwest::Error),
    /// The source is not shown, because it may quote a credential plugin.
    #[error("the cluster cannot be read")]
    Cluster(#[source] ReaderError),
    /// Time ran out before the address and the credentials were known.
    #[error("timed out before it could be contacted")]
    NotContacted,
    #[error("the cluster has no Route for it")]
    NoRoute,
    #[error("forbidden: cannot get routes in openshift-monitoring")]
    RouteForbidden,
    #[error("its Route has no TLS or no valid host")]
    UnsafeRoute,
    /// Holds the authentication method of the context.
    #[error("the context has no token (it uses: {0})")]
    NoToken(&'static str),
    #[error("the context points to another cluster than at first")]
    ClusterChanged,
    #[error("{0}")]
    Untrusted(String),
    #[error("{0}")]
    Transport(String),
    #[error("timed out")]
    TimedOut,
    #[error("credentials missing or rejected (401)")]
    Unauthorized,
    #[error("forbidden (403)")]
    Forbidden,
    #[error("redirects ({0}), which is not followed")]
    Redirect(u16),
    #[error("{1} ({0})")]
    Status(u16, String),
    /// Holds the server's warning.
    #[error("{0}")]
    Partial(String),
    #[error("the response is larger than {0} MiB")]
    TooLarge(usize),
    #[error("the response is not that of its API: {0}")]
    Unreadable(#[from] serde_json::Error),
}

impl MonitoringError {
    /// Returns advice for an error that retrying does not fix.
    pub(super) fn advice(&self, server: MonitoringServer, is_route: bool) -> Option<String> {
        let section = server.word();
        Some(match self {
            Self::Settings(_) | Self::Tls(_) | Self::Client(_) => {
                format!("correct [{section}] in the configuration")
            }
            Self::NoRoute | Self::UnsafeRoute => format!("set `url` in [{section}]"),
            Self::RouteForbidden => "grant it and the roles cluster-monitoring-view and \
                monitoring-alertmanager-view, or configure `url` and `cluster-token`"
                .into(),
            Self::NoToken(_) => "log in again with `oc login`, or configure a `token`".into(),
            Self::Untrusted(_) => {
                format!(
                    "verify the certificate, then set `ca-file` or `fingerprint` in [{section}]"
                )
            }
            Self::Unauthorized if is_route => "log in again with `oc login`".into(),
            Self::Unauthorized => format!("log in again, or check the credentials in [{section}]"),
            Self::Forbidden if is_route => format!("grant {}", role(server)),
            Self::Forbidden => format!(
                "check the permissions of the credentials in [{section}]; on OpenShift grant {}",
                role(server)
            ),
            Self::Redirect(_) => {
                format!("check the scheme, the path prefix and the credentials in [{section}]")
            }
            _ => return None,
        })
    }

    pub(super) const fn is_timeout(&self) -> bool {
        matches!(self, Self::TimedOut | Self::NotContacted)
    }

    /// Whether it is still unknown if the cluster has such a server.
    pub(super) const fn is_inconclusive(&self) -> bool {
        matches!(self, Self::Cluster(_) | Self::NotContacted)
    }
}

/// Names the role with which OpenShift lets a user read a server.
const fn role(server: MonitoringServer) -> &'static str {
    match server {
        MonitoringServer::Prometheus => "the cluster role cluster-monitoring-view",
        MonitoringServer::Alertmanager => {
            "the role monitoring-alertmanager-view in openshift-monitoring"
        }
    }
}
