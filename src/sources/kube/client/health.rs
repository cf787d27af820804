//! API server health check. It polls every two seconds, over a connection of its own. If that
//! dies, the others have probably died with it, and are closed.

use std::time::Duration;

use futures::future::{BoxFuture, FutureExt, OptionFuture};
use tokio::{
    sync::{mpsc, watch},
    time::Instant,
};

use super::{
    connections::WENT_SILENT,
    http::{Getter, JSON, LOG_IN_AGAIN, ReadError, url_encode},
    permissions::Permissions,
    refresh::AuthState,
};
use crate::{
    domain::{Text, Time},
    inventory::{SourceId, SourceState, SourceStatus, Update},
    sources::{
        resume::{RESUMED, resumed},
        state_log::StateLog,
        timeout::{NoResponse, mark_timeout},
    },
};

pub(in crate::sources::kube) const INTERVAL: Duration = Duration::from_secs(2);
/// A connection that has received data within this time has outlived that of the health check.
const RECENT: Duration = Duration::from_secs(3);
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
    /// The namespace of the context.
    pub namespace: Text,
    pub permissions: watch::Receiver<Option<Permissions>>,
}

/// The server's version, and the time that the request for it took.
type Probed = (Result<Text, ReadError>, Duration);

/// State kept between health checks.
#[derive(Default)]
struct LastContact {
    last_live: Option<Time>,
    version: Text,
    /// The time that the last answered probe took.
    latency: Option<Duration>,
}

impl HealthChecker {
    pub(in crate::sources::kube) async fn run(self, log: StateLog) {
        let (status_tx, status) = watch::channel(SourceStatus::default());
        tokio::select! {
            () = self.poll(status_tx, log) => {}
            () = self.report(status) => {}
        }
    }

    /// Sends each status to the inventory, as limited while some of the user's projects are not read.
    async fn report(&self, mut statuses: watch::Receiver<SourceStatus>) {
        let mut permissions = self.permissions.clone();
        loop {
            tokio::select! {
                Ok(()) = statuses.changed() => {}
                Ok(()) = permissions.changed() => {}
                else => return,
            }
            let mut status = statuses.borrow_and_update().clone();
            let gap = permissions
                .borrow_and_update()
                .as_ref()
                .and_then(Permissions::gap);
            if let &SourceState::Live(at) = &status.state
                && let Some(why) = gap
            {
                status.state = SourceState::Limited { at, why };
            }
            let health = self.health.borrow().clone();
            // The requests that fail because of the silence give the same reason.
            if let Health::Unresponsive(reason, _) = health {
                mark_timeout(&self.tx, &reason).await;
            }
            let update = Update::Source(SourceId::Kube, status);
            if self.tx.send(update).await.is_err() {
                return;
            }
        }
    }

    async fn poll(&self, statuses: watch::Sender<SourceStatus>, mut log: StateLog) {
        let mut contact = LastContact::default();
        // Wait for credentials first, so that a plugin waiting for a login is not mistaken for an
        // outage.
        self.getter.ready().await;
        let started = Instant::now();
        let timeout = self.getter.timeout();
        // A probe without a response stays open, because the link may only be slow. New ones are
        // sent beside it, because its connection may be dead.
        let mut overdue: Option<BoxFuture<'_, Probed>> = None;
        let mut resume = resumed().boxed();
        let mut is_connection_lost = false;
        loop {
            let mut probe = self.probe().boxed();
            let silence = contact
                .latency
                .map(|latency| timeout.after_contact(latency));
            let is_second = overdue.is_some() && silence.is_some();
            let ended = tokio::select! {
                biased;
                () = &mut resume => {
                    (resume, overdue) = (resumed().boxed(), None);
                    self.reconnect(Duration::ZERO, RESUMED, &statuses, &mut log).await;
                    continue;
                }
                Some(ended) = OptionFuture::from(overdue.as_mut()) => Some(ended),
                ended = &mut probe => {
                    is_connection_lost |= is_second;
                    Some(ended)
                }
                () = tokio::time::sleep(silence.unwrap_or(INTERVAL)) => None,
            };
            overdue = if ended.is_none() {
                overdue.or(Some(probe))
            } else {
                None
            };
            match &ended {
                Some((Err(ReadError::Transport(_) | ReadError::TimedOut(_)), _)) => {
                    is_connection_lost = silence.is_some()
                }
                Some(_) if std::mem::take(&mut is_connection_lost) => {
                    self.reconnect(RECENT, WENT_SILENT, &statuses, &mut log)
                        .await
                }
                _ => {}
            }
            let pause = match &ended {
                Some((Err(ReadError::Busy(seconds)), _)) => {
                    Duration::from_secs((*seconds).clamp(1, MAX_RETRY_AFTER_SECS))
                }
                Some(_) => INTERVAL,
                None => Duration::ZERO,
            };
            let response = match ended {
                None | Some((Err(ReadError::TimedOut(_)), _)) => {
                    self.after_silence(&contact, silence.unwrap_or(timeout.get()), started)
                }
                Some((response @ Err(ReadError::Transport(_) | ReadError::NotLoggedIn(_)), _)) => {
                    Some(response)
                }
                Some((response, latency)) => {
                    contact.latency = Some(latency);
                    Some(response)
                }
            };
            let is_logged_out = matches!(response, Some(Err(ReadError::NotLoggedIn(_))));
            let state = match response {
                Some(response) => self.evaluate(response, &mut contact, pause),
                None => SourceState::Connecting,
            };
            if is_logged_out {
                log.record_logged_out();
            } else {
                log.record(&state);
            }
            statuses.send_replace(SourceStatus {
                state,
                version: contact.version.clone(),
                address: self.address.clone(),
                heard: contact.last_live,
            });
            tokio::time::sleep(pause).await;
        }
    }

    /// Closes the connections that are silent. The source is stale while the watches open new ones.
    async fn reconnect(
        &self,
        silence: Duration,
        reason: &str,
        statuses: &watch::Sender<SourceStatus>,
        log: &mut StateLog,
    ) {
        self.getter.connections.close_silent(silence);
        statuses.send_modify(|status| {
            if let SourceState::Live(since) = status.state {
                status.state = SourceState::Stale {
                    since,
                    why: reason.into(),
                    retry: None,
                };
                log.record(&status.state);
            }
        });
        tokio::time::sleep(INTERVAL / 2).await;
    }

    async fn probe(&self) -> Probed {
        let started = Instant::now();
        let getter = self.getter.for_health_check().await;
        let (login, version) = tokio::join!(self.check_login(), getter.get("/version", JSON));
        let response = login.and(version).and_then(|(_, body)| git_version(&body));
        (response, started.elapsed())
    }

    /// Tests the login if there is a doubt about it, because `/version` is public.
    async fn check_login(&self) -> Result<(), ReadError> {
        if self.getter.is_login_in_doubt() {
            let path = format!(
                "/api/v1/namespaces/{}/pods?limit=1",
                url_encode(&self.namespace)
            );
            match self.getter.get(&path, JSON).await {
                Err(err) if err.needs_login() => return Err(err),
                _ => self.getter.set_login_in_doubt(false),
            }
        }
        Ok(())
    }

    /// Stands in for the response to a probe that has none yet, if the server may be silent for
    /// `allowed`. Returns `None` while the first contact may still come.
    fn after_silence(
        &self,
        contact: &LastContact,
        allowed: Duration,
        started: Instant,
    ) -> Option<Result<Text, ReadError>> {
        // The server is not down. The next probe shows whether the link is slow or a connection is dead.
        if self.getter.received_within(allowed) {
            return Some(Ok(contact.version.clone()));
        }
        let is_connecting = contact.latency.is_none() && started.elapsed() < allowed;
        (!is_connecting).then(|| Err(NoResponse(allowed).into()))
    }

    fn evaluate(
        &self,
        response: Result<Text, ReadError>,
        contact: &mut LastContact,
        pause: Duration,
    ) -> SourceState {
        let now = Time::now();
        let auth_state = match &response {
            Err(err) if err.needs_login() => AuthState::Rejected,
            Err(ReadError::Transport(_) | ReadError::TimedOut(_)) => AuthState::NoResponse,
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
                    advice: format!("{LOG_IN_AGAIN}: the credentials of this context are wrong or have expired; a new login is picked up automatically").into(),
                }
            }
            Err(ReadError::Anonymous) => {
                self.publish(Health::Up);
                SourceState::Refused {
                    why: "not logged in".into(),
                    advice: format!("{LOG_IN_AGAIN}: the server got no credentials from this context; a new login is picked up automatically").into(),
                }
            }
            Err(ReadError::NotLoggedIn(message)) => {
                self.publish(Health::Up);
                SourceState::Refused {
                    why: message,
                    advice:
                        "log in again, or fix the kubeconfig: either is picked up automatically"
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
                let outage = if matches!(err, ReadError::TimedOut(_)) {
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
        // The library reports a short key in the same way.
        (
            "BadSignature",
            "an RSA key below 2048 bits, which must be replaced, or else a certificate signed by unknown authority: download the kubeconfig again",
        ),
        (
            "NotValidForName",
            "the server certificate is not valid for this name: set tls-server-name, or the right server, in the kubeconfig",
        ),
        (
            "certificate: Expired",
            "the server certificate has expired: renew it on the server",
        ),
        (
            "UnsupportedCertVersion",
            "the TLS library takes only X.509 version 3 from a server: issue its certificate again, with a subjectAltName",
        ),
        (
            "CaUsedAsEndEntity",
            "the server presents a CA certificate as its own: set that very certificate as certificate-authority",
        ),
        (
            "UnsupportedSignatureAlgorithm",
            "the TLS library lacks the algorithm of the server certificate: issue it again with SHA-256",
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
    // This error lists every algorithm that the library has.
    let message = message
        .split_once("Context { signature_algorithm_id")
        .map_or(message, |(start, _)| start);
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
