//! API server health check. It polls every two seconds, so that a hung socket is detected too.

use std::time::Duration;

use tokio::sync::{mpsc, watch};

use super::{
    http::{Getter, JSON, ReadError},
    refresh::Standing,
};
use crate::{
    domain::{Text, Time},
    inventory::{SourceId, SourceState, SourceStatus, Update},
};

const EVERY: Duration = Duration::from_secs(2);
const PATIENCE: Duration = Duration::from_millis(2500);
/// Maximum `Retry-After` delay to honor, in seconds.
const LONGEST_WAIT: u64 = 8;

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
    Silent(Text, Option<Time>),
    /// The server is down. Holds the reason and the time of the last response.
    Down(Text, Option<Time>),
}

impl Health {
    /// Returns the reason and the time of the last response if the server is unavailable.
    pub(in crate::sources::kube) const fn away(&self) -> Option<(&Text, Option<Time>)> {
        match self {
            Self::Silent(why, heard) | Self::Down(why, heard) => Some((why, *heard)),
            Self::Unknown | Self::Up | Self::Busy => None,
        }
    }
}

/// Waits until the server is unavailable and returns the reason.
pub(in crate::sources::kube) async fn gone(health: &mut watch::Receiver<Health>) -> Text {
    loop {
        if let Some((why, _)) = health.borrow_and_update().away() {
            return why.clone();
        }
        if health.changed().await.is_err() {
            // The program is shutting down.
            return std::future::pending().await;
        }
    }
}

/// Waits until the next poll is due. Returns early if the server becomes unavailable. If it is
/// already unavailable, waits until it is back.
pub(in crate::sources::kube) async fn pause(health: &mut watch::Receiver<Health>, every: Duration) {
    let is_away = |now: &Health| now.away().is_some();
    let away = is_away(&health.borrow_and_update());
    let turned = async {
        while health.changed().await.is_ok() {
            if is_away(&health.borrow_and_update()) != away {
                return;
            }
        }
        std::future::pending().await
    };
    if away {
        turned.await;
    } else {
        // Poll again after either the timeout or a state change.
        drop(tokio::time::timeout(every, turned).await);
    }
}

/// Polls the server indefinitely and notifies the inventory, the watchers and the credential
/// refresher.
pub(in crate::sources::kube) struct Doorbell {
    pub getter: Getter,
    pub tx: mpsc::Sender<Update>,
    pub health: watch::Sender<Health>,
    pub standing: watch::Sender<Standing>,
    pub address: Text,
}

/// State kept between health checks.
#[derive(Default)]
struct Heard {
    last_live: Option<Time>,
    version: Text,
}

impl Doorbell {
    pub(in crate::sources::kube) async fn ring(self) {
        let mut heard = Heard::default();
        // Wait for credentials first, so that a plugin waiting for a login is not mistaken for an
        // outage.
        self.getter.ready().await;
        loop {
            let asked = tokio::time::timeout(PATIENCE, self.getter.get("/version", JSON)).await;
            let silent = asked.is_err();
            let answer = match asked {
                Ok(answer) => answer.and_then(|(_, body)| git_version(&body)),
                // The server is still sending a long response to another of our requests.
                Err(_) if self.getter.heard_within(PATIENCE) => Ok(heard.version.clone()),
                Err(_) => Err(ReadError::Transport("no response within 2.5 s".into())),
            };
            let pause = match &answer {
                Err(ReadError::Busy(seconds)) => {
                    Duration::from_secs((*seconds).clamp(1, LONGEST_WAIT))
                }
                _ => EVERY,
            };
            let status = SourceStatus {
                state: self.judge(answer, &mut heard, (pause, silent)),
                version: heard.version.clone(),
                address: self.address.clone(),
                heard: heard.last_live,
            };
            let update = Update::Source(SourceId::Kube, status);
            if self.tx.send(update).await.is_err() {
                return;
            }
            tokio::time::sleep(pause).await;
        }
    }

    fn judge(
        &self,
        answer: Result<Text, ReadError>,
        heard: &mut Heard,
        (pause, silent): (Duration, bool),
    ) -> SourceState {
        let now = Time::now();
        let standing = match &answer {
            Err(ReadError::Unauthorized(_) | ReadError::NotLoggedIn(_)) => Standing::Refused,
            Err(ReadError::Transport(_)) => Standing::Silent,
            _ => Standing::Fine,
        };
        self.standing.send_replace(standing);
        let lost = |heard: &Heard, why: Text| {
            let retry = now.checked_add(pause).ok();
            match heard.last_live {
                Some(since) => SourceState::Stale { since, why, retry },
                None => SourceState::Unreachable { why, retry },
            }
        };
        match answer {
            Ok(version) => {
                heard.version = version;
                heard.last_live = Some(now);
                self.tell(Health::Up);
                SourceState::Live(now)
            }
            Err(ReadError::Unauthorized(why)) => {
                self.tell(Health::Up);
                SourceState::Refused {
                    why,
                    advice:
                        "log in again: the credentials of this context are wrong or have expired; \
                             a new login is picked up automatically"
                            .into(),
                }
            }
            Err(ReadError::NotLoggedIn(why)) => {
                self.tell(Health::Up);
                SourceState::Refused {
                    why,
                    advice: "log in, or fix the kubeconfig: either is picked up automatically"
                        .into(),
                }
            }
            // The server responded, even though it withheld its version. The watchers detect any
            // other problem.
            Err(ReadError::Forbidden(..) | ReadError::NotFound(_) | ReadError::Refused(..)) => {
                heard.last_live = Some(now);
                self.tell(Health::Up);
                SourceState::Live(now)
            }
            Err(why @ ReadError::Busy(_)) => {
                self.tell(Health::Busy);
                lost(heard, why.to_string().into())
            }
            // Something responded. The watchers detect whether it is an API server.
            Err(why @ ReadError::Unreadable(_)) => {
                self.tell(Health::Up);
                lost(heard, why.to_string().into())
            }
            Err(why) => {
                let why: Text = with_advice(&why.to_string()).into();
                let away = if silent { Health::Silent } else { Health::Down };
                self.tell(away(why.clone(), heard.last_live));
                lost(heard, why)
            }
        }
    }

    fn tell(&self, now: Health) {
        self.health.send_if_modified(|health| {
            let changed = *health != now;
            *health = now;
            changed
        });
    }
}

/// Advice for the TLS alerts that a server sends when it requires a valid client certificate.
const CLIENT_CERTIFICATE: &str = "the server requires a trusted client certificate that has not expired: log in again, or download the kubeconfig again";

/// Advice for a server certificate whose CA is not in the kubeconfig.
const ANOTHER_AUTHORITY: &str =
    "certificate signed by unknown authority: download the kubeconfig again";

/// Appends advice to the error message if it is a known one.
fn with_advice(why: &str) -> String {
    let advice = [
        ("UnknownIssuer", ANOTHER_AUTHORITY),
        // A reinstalled cluster has a new CA with the old name.
        ("BadSignature", ANOTHER_AUTHORITY),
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
    let known = advice.iter().find(|(sign, _)| why.contains(sign));
    known.map_or_else(|| why.to_owned(), |(_, advice)| format!("{why}; {advice}"))
}

fn git_version(body: &[u8]) -> Result<Text, ReadError> {
    let unreadable = |why: String| ReadError::Unreadable(why.into());
    let version: serde_json::Value =
        serde_json::from_slice(body).map_err(|why| unreadable(why.to_string()))?;
    let found = version.get("gitVersion").and_then(|found| found.as_str());
    found
        .map(Text::from)
        .ok_or_else(|| unreadable("/version has no gitVersion".into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_pause_ends_when_the_server_goes_and_when_it_is_back() {
        let (tx, mut rx) = watch::channel(Health::Up);
        let long = Duration::from_secs(3600);
        tokio::join!(pause(&mut rx, long), async {
            tx.send_replace(Health::Down("cut".into(), None));
        });
        assert_eq!(&*gone(&mut rx).await, "cut");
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
    fn a_changed_certificate_is_said_with_what_to_do() {
        for why in ["UnknownIssuer", "BadSignature"] {
            let said = with_advice(&format!("invalid peer certificate: {why}"));
            assert!(said.contains("download the kubeconfig again"), "{said}");
        }
        assert_eq!(with_advice("odd"), "odd");
    }
}
