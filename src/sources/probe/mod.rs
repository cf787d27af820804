//! Probes the configured endpoints for reachability and latency. Nothing else is contacted.

mod certificate;
mod dns;

use std::{io::ErrorKind, mem::discriminant, time::Duration};

use tokio::{
    net::TcpStream,
    sync::mpsc,
    time::{Instant, timeout},
};

use crate::{
    domain::{ProbeOutcome, ProbeResult, ProbeState, Text, Time, redacted},
    inventory::{SourceId, SourceState, SourceStatus, Update},
};

/// Number of results kept per endpoint.
const HISTORY_LEN: usize = 60;
/// Probes that are due within this window run as one batch.
const BATCH_WINDOW: Duration = Duration::from_millis(100);

/// An endpoint to probe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProbeSettings {
    /// Display name.
    pub name: String,
    /// Host.
    pub host: String,
    /// Port.
    pub port: u16,
    /// Interval between probes.
    pub interval: Duration,
    /// Time after which a probe counts as failed.
    pub timeout: Duration,
    /// Whether to read the expiry time of the server's certificate.
    pub tls: bool,
    /// If set, the endpoint is a DNS server and is queried for this name.
    pub dns: Option<String>,
}

/// An endpoint, its results, and the time of its next probe.
struct ScheduledProbe {
    endpoint: ProbeSettings,
    state: ProbeState,
    due: Instant,
}

impl ScheduledProbe {
    fn new(endpoint: ProbeSettings) -> Self {
        let state = ProbeState {
            name: endpoint.name.as_str().into(),
            target: format!("{}:{}", endpoint.host, endpoint.port).into(),
            history: Vec::new(),
            certificate_until: None,
        };
        Self {
            endpoint,
            state,
            due: Instant::now(),
        }
    }

    async fn run(&mut self) {
        self.due = Instant::now() + self.endpoint.interval;
        let (outcome, until) = probe(&self.endpoint).await;
        // Keep the last known expiry time while the endpoint is unreachable.
        self.state.certificate_until = until.or(self.state.certificate_until);
        self.log_change(&outcome);
        let at = Time::now();
        self.state.history.push(ProbeResult { at, outcome });
        if self.state.history.len() > HISTORY_LEN {
            self.state.history.remove(0);
        }
    }

    /// Logs an outcome of another type than the previous one.
    fn log_change(&self, outcome: &ProbeOutcome) {
        let previous = self.state.history.last();
        if previous.is_some_and(|last| discriminant(&last.outcome) == discriminant(outcome)) {
            return;
        }
        let probe = &*self.state.name;
        let endpoint = &*self.state.target;
        match outcome {
            ProbeOutcome::Open(_) => tracing::info!(probe, endpoint, "probe succeeded"),
            _ => tracing::warn!(probe, endpoint, error = ?redacted(outcome), "probe failed"),
        }
    }
}

/// Probes each endpoint at its own interval until the receiver is dropped.
pub async fn follow(endpoints: Vec<ProbeSettings>, tx: mpsc::Sender<Update>) {
    let mut probes: Vec<ScheduledProbe> = endpoints.into_iter().map(ScheduledProbe::new).collect();
    loop {
        // Probes that are due at nearly the same time are reported in one update.
        let now = Instant::now() + BATCH_WINDOW;
        let due = probes.iter_mut().filter(|probe| probe.due <= now);
        futures::future::join_all(due.map(ScheduledProbe::run)).await;
        let status = SourceStatus {
            state: SourceState::Live(Time::now()),
            ..SourceStatus::default()
        };
        let states = probes.iter().map(|probe| probe.state.clone()).collect();
        if tx
            .send(Update::Source(SourceId::Probes, status))
            .await
            .is_err()
            || tx.send(Update::Probes(states)).await.is_err()
        {
            return;
        }
        let Some(next) = probes.iter().map(|probe| probe.due).min() else {
            return;
        };
        tokio::select! {
            () = tokio::time::sleep_until(next) => {}
            () = tx.closed() => return,
        }
    }
}

/// Probes an endpoint once. Also returns the expiry time of the certificate if `tls` is set.
async fn probe(endpoint: &ProbeSettings) -> (ProbeOutcome, Option<Time>) {
    let started = Instant::now();
    match timeout(endpoint.timeout, connect(endpoint, started)).await {
        Err(_) => (ProbeOutcome::TimedOut, None),
        Ok(Ok(found)) => found,
        Ok(Err(err)) => (failure(&err), None),
    }
}

async fn connect(
    endpoint: &ProbeSettings,
    started: Instant,
) -> std::io::Result<(ProbeOutcome, Option<Time>)> {
    let open = |started: Instant| ProbeOutcome::Open(started.elapsed().as_secs_f64() * 1000.0);
    let address = (endpoint.host.as_str(), endpoint.port);
    if let Some(name) = &endpoint.dns {
        let server = tokio::net::lookup_host(address)
            .await?
            .next()
            .ok_or_else(|| std::io::Error::other("the host name has no address"))?;
        let outcome = match dns::query(server, name).await? {
            Ok(()) => open(started),
            Err(err) => ProbeOutcome::Failed(format!("{name}: {err}").into()),
        };
        return Ok((outcome, None));
    }
    let stream = TcpStream::connect(address).await?;
    let outcome = open(started);
    if !endpoint.tls {
        return Ok((outcome, None));
    }
    Ok(
        match certificate::valid_until(stream, &endpoint.host).await {
            Ok(until) => (outcome, Some(until)),
            Err(err) => (ProbeOutcome::Failed(err.to_string().into()), None),
        },
    )
}

fn failure(err: &std::io::Error) -> ProbeOutcome {
    match err.kind() {
        ErrorKind::ConnectionRefused => ProbeOutcome::Refused,
        ErrorKind::TimedOut => ProbeOutcome::TimedOut,
        _ if err.to_string().contains("lookup") => {
            ProbeOutcome::NoName(Text::from(err.to_string()))
        }
        _ => ProbeOutcome::Failed(Text::from(err.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::{TcpListener, TcpSocket, UdpSocket};

    fn endpoint(port: u16) -> ProbeSettings {
        ProbeSettings {
            name: "x".into(),
            host: "127.0.0.1".into(),
            port,
            interval: Duration::from_millis(20),
            timeout: Duration::from_secs(5),
            tls: false,
            dns: None,
        }
    }

    #[tokio::test]
    async fn an_open_port_is_open_and_a_closed_one_refuses() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        assert!(matches!(
            probe(&endpoint(port)).await,
            (ProbeOutcome::Open(_), None)
        ));
        // A socket that does not listen keeps other tests from taking its port.
        let closed = TcpSocket::new_v4().unwrap();
        closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let port = closed.local_addr().unwrap().port();
        assert_eq!(probe(&endpoint(port)).await.0, ProbeOutcome::Refused);
    }

    #[tokio::test]
    async fn dns_probe_queries_the_configured_name() {
        let server = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let port = server.local_addr().unwrap().port();
        tokio::spawn(async move {
            let mut request = [0; 512];
            loop {
                let (length, from) = server.recv_from(&mut request).await.unwrap();
                let known = request[..length].windows(4).any(|part| part == b"good");
                let mut answer = request[..length].to_vec();
                answer[2] = 0x81;
                answer[3] = if known { 0x80 } else { 0x83 };
                answer[7] = u8::from(known);
                server.send_to(&answer, from).await.unwrap();
            }
        });
        let dns_probe = |name: &str| ProbeSettings {
            dns: Some(name.into()),
            ..endpoint(port)
        };
        assert!(matches!(
            probe(&dns_probe("good.example")).await.0,
            ProbeOutcome::Open(_)
        ));
        let (bad, _) = probe(&dns_probe("bad.example")).await;
        assert!(bad.to_string().contains("NXDOMAIN"), "{bad}");
    }

    #[tokio::test]
    async fn a_silent_endpoint_times_out_and_the_history_is_bounded() {
        // A bound socket that is never read does not respond.
        let server = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let silent = ProbeSettings {
            dns: Some("x".into()),
            timeout: Duration::from_millis(1),
            interval: Duration::from_millis(1),
            ..endpoint(server.local_addr().unwrap().port())
        };
        let (tx, mut rx) = mpsc::channel(4);
        let task = tokio::spawn(follow(vec![silent], tx));
        let mut rounds = 0;
        let mut last = Vec::new();
        while rounds < HISTORY_LEN + 5 {
            if let Update::Probes(states) = rx.recv().await.unwrap() {
                rounds += 1;
                last = states;
            }
        }
        task.abort();
        assert_eq!(last[0].history.len(), HISTORY_LEN);
        assert_eq!(last[0].last().unwrap().outcome, ProbeOutcome::TimedOut);
    }

    #[tokio::test]
    async fn each_endpoint_has_its_own_interval() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let often = endpoint(listener.local_addr().unwrap().port());
        let seldom = ProbeSettings {
            interval: Duration::from_secs(3600),
            ..often.clone()
        };
        let (tx, mut rx) = mpsc::channel(4);
        let task = tokio::spawn(follow(vec![often, seldom], tx));
        loop {
            if let Update::Probes(states) = rx.recv().await.unwrap()
                && states[0].history.len() == 3
            {
                assert_eq!(states[1].history.len(), 1);
                break;
            }
        }
        task.abort();
    }
}
