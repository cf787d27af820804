//! API server health check. It polls every two seconds, so that a hung socket is detected too.

use std::time::Duration;

use tokio::sync::{mpsc, watch};

use super::{
    http::{Getter, JSON, ReadError},
    refresh::AuthState,
};
use crate::{
    domain::{Text, Time},
    inventory::{SourceId, SourceState, SourceStatus, Update},
    sources::state_log::StateLog,
};

const INTERVAL: Duration = Duration::from_secs(2);
const TIMEOUT: Duration = Duration::from_millis(2500);
/// Maximum `Retry-After` delay to honor, in seconds.
const MAX_RETRY_AFTER_SECS: u64 = 8;

/// The health of the API server, as the watchers see it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::sources::kube) enum Health {
    /// Not checked yet; requests should be tried.
    #[default]
    Unknown,
    /// The server responds.
    Up,
    /// The server is throttling requests. Open streams may continue.
    Busy,
    /// The server accepts requests but responds to none. Holds the reason and the time of the last
    /// response.
    Unresponsive(Text, Option<Time>),
    /// The server is down. Holds the reason and the time of the last response.
    Down(Text, Option<Time>),
}

impl Health {
    /// Returns the reason and the time of the last response if the server is unavailable.
    pub(in crate::sources::kube) const fn outage(&self) -> Option<(&Text, Option<Time>)> {
        match self {
            Self::Unresponsive(reason, last_response) | Self::Down(reason, last_response) => {
                Some((reason, *last_response))
            }
            Self::Unknown | Self::Up | Self::Busy => None,
        }
    }
}

/// Waits until the server is unavailable and returns the reason.
pub(in crate::sources::kube) async fn wait_for_outage(
    health: &mut watch::Receiver<Health>,
) -> Text {
    loop {
        if let Some((reason, _)) = health.borrow_and_update().outage() {
            return reason.clone();
        }
        if health.changed().await.is_err() {
            // The program is shutting down.
            return std::future::pending().await;
        }
    }
}

/// Waits until the next poll is due. Returns early if the server becomes unavailable. If it is
/// already unavailable, waits until it is back.
pub(in crate::sources::kube) async fn pause(
    health: &mut watch::Receiver<Health>,
    interval: Duration,
) {
    let is_unavailable = |state: &Health| state.outage().is_some();
    let unavailable = is_unavailable(&health.borrow_and_update());
    let state_changed = async {
        while health.changed().await.is_ok() {
            if is_unavailable(&health.borrow_and_update()) != unavailable {
                return;
            }
        }
        std::future::pending().await
    };
    if unavailable {
        state_changed.await;
    } else {
        // Poll again after either the timeout or a state change.
        drop(tokio::time::timeout(interval, state_changed).await);
    }
}

/// Polls the server indefinitely and notifies the inventory, the watchers and the credential
/// refresher.
pub(in crate::sources::kube) struct HealthChecker {
    pub getter: Getter,
    pub tx: mpsc::Sender<Update>,
    pub health: watch::Sender<Health>,
    pub auth_state: watch::Sender<AuthState>,
    pub address: Text,
}

/// State kept between health checks.
#[derive(Default)]
struct LastContact {
    last_live: Option<Time>,
    version: Text,
}

impl HealthChecker {
    pub(in crate::sources::kube) async fn run(self, mut log: StateLog) {
        let mut contact = LastContact::default();
        // Wait for credentials first, so that a plugin waiting for a login is not mistaken for an
        // outage.
        self.getter.ready().await;
        loop {
            let result = tokio::time::timeout(TIMEOUT, self.getter.get("/version", JSON)).await;
            let timed_out = result.is_err();
            let response = match result {
                Ok(response) => response.and_then(|(_, body)| git_version(&body)),
                // The server is still sending a long response to another of our requests.
                Err(_) if self.getter.received_within(TIMEOUT) => Ok(contact.version.clone()),
                Err(_) => Err(ReadError::Transport("no response within 2.5 s".into())),
            };
            let pause = match &response {
                Err(ReadError::Busy(seconds)) => {
                    Duration::from_secs((*seconds).clamp(1, MAX_RETRY_AFTER_SECS))
                }
                _ => INTERVAL,
            };
            let is_logged_out = matches!(response, Err(ReadError::NotLoggedIn(_)));
            let status = SourceStatus {
                state: self.evaluate(response, &mut contact, (pause, timed_out)),
                version: contact.version.clone(),
                address: self.address.clone(),
                heard: contact.last_live,
            };
            if is_logged_out {
                log.record_logged_out();
            } else {
                log.record(&status.state);
            }
            let update = Update::Source(SourceId::Kube, status);
            if self.tx.send(update).await.is_err() {
                return;
            }
            tokio::time::sleep(pause).await;
        }
    }

    fn evaluate(
        &self,
        response: Result<Text, ReadError>,
        contact: &mut LastContact,
        (pause, timed_out): (Duration, bool),
    ) -> SourceState {
        let now = Time::now();
        let auth_state = match &response {
            Err(ReadError::Unauthorized(_) | ReadError::NotLoggedIn(_)) => AuthState::Rejected,
            Err(ReadError::Transport(_)) => AuthState::NoResponse,
            _ => AuthState::Accepted,
        };
        self.auth_state.send_replace(auth_state);
        let lost = |contact: &LastContact, reason: Text| {
            let retry = now.checked_add(pause).ok();
            match contact.last_live {
                Some(since) => SourceState::Stale {
                    since,
                    why: reason,
                    retry,
                },
                None => SourceState::Unreachable { why: reason, retry },
            }
        };
        match response {
            Ok(version) => {
                contact.version = version;
                contact.last_live = Some(now);
                self.publish(Health::Up);
                SourceState::Live(now)
            }
            Err(ReadError::Unauthorized(message)) => {
                self.publish(Health::Up);
                SourceState::Refused {
                    why: message,
                    advice:
                        "log in again: the credentials of this context are wrong or have expired; \
                             a new login is picked up automatically"
                            .into(),
                }
            }
            Err(ReadError::NotLoggedIn(message)) => {
                self.publish(Health::Up);
                SourceState::Refused {
                    why: message,
                    advice: "log in, or fix the kubeconfig: either is picked up automatically"
                        .into(),
                }
            }
            // The server responded, even though it withheld its version. The watchers detect any
            // other problem.
            Err(ReadError::Forbidden(..) | ReadError::NotFound(_) | ReadError::Refused(..)) => {
                contact.last_live = Some(now);
                self.publish(Health::Up);
                SourceState::Live(now)
            }
            Err(err @ ReadError::Busy(_)) => {
                self.publish(Health::Busy);
                lost(contact, err.to_string().into())
            }
            // Something responded. The watchers detect whether it is an API server.
            Err(err @ ReadError::Unreadable(_)) => {
                self.publish(Health::Up);
                lost(contact, err.to_string().into())
            }
            Err(err) => {
                let reason: Text = with_advice(&err.to_string()).into();
                let outage = if timed_out {
                    Health::Unresponsive
                } else {
                    Health::Down
                };
                self.publish(outage(reason.clone(), contact.last_live));
                lost(contact, reason)
            }
        }
    }

    fn publish(&self, new: Health) {
        self.health.send_if_modified(|health| {
            let changed = *health != new;
            *health = new;
            changed
        });
    }
}

/// Advice for the TLS alerts that a server sends when it requires a valid client certificate.
const CLIENT_CERTIFICATE: &str = "the server requires a trusted client certificate that has not expired: log in again, or download the kubeconfig again";

/// Advice for a server certificate whose CA is not in the kubeconfig.
const UNKNOWN_AUTHORITY: &str =
    "certificate signed by unknown authority: download the kubeconfig again";

/// Appends advice to the error message if it is a known one.
fn with_advice(message: &str) -> String {
    let advice = [
        ("UnknownIssuer", UNKNOWN_AUTHORITY),
        // A reinstalled cluster has a new CA with the old name.
        ("BadSignature", UNKNOWN_AUTHORITY),
        (
            "NotValidForName",
            "the server certificate is not valid for this name: set tls-server-name, or the right server, in the kubeconfig",
        ),
        (
            "certificate: Expired",
            "the server certificate has expired: renew it on the server",
        ),
        ("fatal alert: UnknownCA", CLIENT_CERTIFICATE),
        ("fatal alert: DecryptError", CLIENT_CERTIFICATE),
        ("fatal alert: BadCertificate", CLIENT_CERTIFICATE),
        ("fatal alert: Certificate", CLIENT_CERTIFICATE),
        (
            "Connection refused",
            "nothing is listening on that port: is the API server up?",
        ),
        (
            "failed to lookup address",
            "the host name cannot be resolved: is the VPN or the DNS server up?",
        ),
    ];
    let known = advice.iter().find(|(pattern, _)| message.contains(pattern));
    known.map_or_else(
        || message.to_owned(),
        |(_, advice)| format!("{message}; {advice}"),
    )
}

fn git_version(body: &[u8]) -> Result<Text, ReadError> {
    let unreadable = |message: String| ReadError::Unreadable(message.into());
    let version: serde_json::Value =
        serde_json::from_slice(body).map_err(|err| unreadable(err.to_string()))?;
    let found = version.get("gitVersion").and_then(|found| found.as_str());
    found
        .map(Text::from)
        .ok_or_else(|| unreadable("/version has no gitVersion".into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn pause_ends_on_outage_and_on_recovery() {
        let (tx, mut rx) = watch::channel(Health::Up);
        let long = Duration::from_secs(3600);
        tokio::join!(pause(&mut rx, long), async {
            tx.send_replace(Health::Down("cut".into(), None));
        });
        assert_eq!(&*wait_for_outage(&mut rx).await, "cut");
        // The poll interval is ignored while the server is down.
        let soon = Duration::from_millis(20);
        let waited = tokio::time::timeout(soon, pause(&mut rx, Duration::ZERO)).await;
        assert!(waited.is_err());
        tokio::join!(pause(&mut rx, long), async {
            tx.send_replace(Health::Up);
        });
        pause(&mut rx, Duration::from_millis(1)).await;
    }

    #[test]
    fn changed_certificate_error_includes_advice() {
        for cause in ["UnknownIssuer", "BadSignature"] {
            let message = with_advice(&format!("invalid peer certificate: {cause}"));
            assert!(
                message.contains("download the kubeconfig again"),
                "{message}"
            );
        }
        assert_eq!(with_advice("odd"), "odd");
    }
}
