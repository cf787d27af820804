//! Follows an installation: polls its cluster-wide lists, and reads all other parts beside them, so
//! that a slow one delays nothing else.

use std::time::Duration;

use futures::{StreamExt, stream::FuturesUnordered};
use serde_json::Value;
use tokio::{
    sync::{mpsc, watch},
    time::Instant,
};

use super::{
    client::{Client, PveError},
    installation::Installation,
    part::Part,
    poll::{Polled, poll},
    reporter::Reporter,
    schedule::Request,
    settings::{HostReads, ProxmoxSettings},
};
use crate::{
    domain::{Backoff, PveState},
    inventory::Update,
    sources::{resume::resumed, timeout::RequestTimeout},
};

/// Maximum poll interval while a task is running.
const BUSY_INTERVAL: Duration = Duration::from_secs(3);
/// Delay after a failure.
const BACKOFF: Backoff = Backoff::from_secs(2, 30);
/// Delay after the credentials were rejected. A tool that monitors the host's log may ban clients
/// that retry too often.
const AUTH_FAILURE_DELAY: Duration = Duration::from_secs(15);
/// Maximum time that news waits for the requests that are running. Most end sooner, so that a task
/// and its effects arrive together.
const MAX_HOLD: Duration = Duration::from_secs(2);

/// Polls an installation until the receiver is dropped. The first state does not wait for slow
/// parts: see `PveState::is_complete`.
///
/// A signal on `changed` means that a guest was modified. It starts a new poll immediately and
/// cancels a running one, whose data about that guest would be out of date.
pub async fn follow(
    settings: ProxmoxSettings,
    timeout: RequestTimeout,
    host_reads: HostReads,
    mut changed: watch::Receiver<()>,
    tx: mpsc::Sender<Update>,
) {
    let mut reporter = Reporter::new(&settings, tx.clone());
    let client = match Client::new(&settings) {
        Ok(client) => client.with_timeout(timeout),
        Err(err) => {
            reporter.send_failure(&err, None).await;
            return;
        }
    };
    let mut installation = Installation::new(host_reads);
    let mut next_poll = Box::pin(poll_after(&client, Duration::ZERO));
    let mut reads = FuturesUnordered::new();
    let mut failures = 0_u32;
    let mut resume = Box::pin(resumed());
    // Set while there is news that was not sent.
    let mut send_by: Option<Instant> = None;
    loop {
        while let Some(request) = installation.parts.start_next() {
            reads.push(read(&client, request));
        }
        tokio::select! {
            polled = &mut next_poll => match polled {
                Ok(polled) => {
                    failures = 0;
                    next_poll.set(poll_after(&client, interval(&polled.state, settings.every)));
                    installation.set_lists(polled);
                }
                Err(err) => {
                    failures = failures.saturating_add(1);
                    let pause = backoff(&settings.name, &err, failures);
                    next_poll.set(poll_after(&client, pause));
                    installation.pause();
                    if !reporter.send_failure(&err, Some(pause)).await {
                        return;
                    }
                }
            },
            Some((request, data)) = reads.next() => {
                installation.finish(&settings.name, &request, data);
                // Planning looks at every part, so it waits for the others of the lane.
                if !installation.parts.is_lane_idle(request.part.lane()) {
                    send_by = send_by.or(Some(Instant::now() + MAX_HOLD));
                    continue;
                }
            }
            () = wait_until(send_by) => {}
            () = wait_for_change(&mut changed) => {
                next_poll.set(poll_after(&client, Duration::ZERO));
                continue;
            }
            () = &mut resume => {
                resume.set(resumed());
                next_poll.set(poll_after(&client, Duration::ZERO));
                continue;
            }
            () = tx.closed() => return,
        }
        let deadline = send_by.take().unwrap_or(Instant::now() + MAX_HOLD);
        let Some(current) = installation.update() else {
            continue;
        };
        if !installation.parts.is_idle() && Instant::now() < deadline {
            send_by = Some(deadline);
        } else if !reporter.send_state(current).await {
            return;
        }
    }
}

async fn poll_after(client: &Client, pause: Duration) -> Result<Polled, PveError> {
    tokio::time::sleep(pause).await;
    poll(client).await
}

async fn read(client: &Client, request: Request) -> (Request, Result<Value, PveError>) {
    let data = match request.part {
        Part::Storage { .. } => {
            let timeout = client.backup_timeout();
            client.get_within(&request.path, timeout).await
        }
        _ => client.get(&request.path).await,
    };
    (request, data)
}

/// Returns the time until the next poll.
fn interval(state: &PveState, usual: Duration) -> Duration {
    if state.tasks.iter().any(|task| task.ended.is_none()) {
        BUSY_INTERVAL.min(usual)
    } else {
        usual
    }
}

/// Returns the time until the next poll, after this many have failed.
fn backoff(installation: &str, err: &PveError, failures: u32) -> Duration {
    let delay = if matches!(err, PveError::Refused(_) | PveError::Login(..)) {
        AUTH_FAILURE_DELAY
    } else {
        BACKOFF.delay(failures.saturating_sub(1))
    };
    // Add up to 10% of jitter so that several hosts are not polled at the same moment.
    let pause = delay.mul_f64(1.0 + fastrand::f64() / 10.0);
    tracing::debug!(
        installation,
        failures,
        retry_ms = pause.as_millis(),
        "poll failed"
    );
    pause
}

/// Never returns without a deadline.
async fn wait_until(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => tokio::time::sleep_until(deadline).await,
        None => std::future::pending().await,
    }
}

/// Waits for a change signal. Never returns once all senders are dropped.
async fn wait_for_change(changed: &mut watch::Receiver<()>) {
    if changed.changed().await.is_err() {
        std::future::pending::<()>().await;
    }
}
