//! Fetches the logs and details that diagnoses ask for, for the commands and for the console.

use std::{pin::pin, time::Duration};

use futures::{StreamExt, stream};
use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

use crate::{
    domain::{Log, LogKey, LogSize, Lookup, Text, counted},
    inventory::{Detail, DetailKey},
    sources::{config_data::SecretAccess, kube::KubeReader},
};

/// Maximum number of concurrent requests for logs, and for details.
const CONCURRENT_READS: usize = 8;
const TIMED_OUT: &str = "timed out";

/// A batch of reads.
#[derive(Debug, Default)]
pub(crate) struct Batch {
    pub logs: Vec<(LogKey, LogSize)>,
    pub details: Vec<DetailKey>,
}

impl Batch {
    pub(crate) const fn is_empty(&self) -> bool {
        self.logs.is_empty() && self.details.is_empty()
    }

    /// Names its contents, for a user who waits for them.
    pub(super) fn describe(&self) -> String {
        let counts = [
            (self.logs.len(), "log"),
            (self.details.len(), "related object"),
        ];
        let parts = counts.into_iter().filter(|(count, _)| *count > 0);
        let parts: Vec<String> = parts.map(|(count, noun)| counted(count, noun)).collect();
        format!("Kubernetes ({})", parts.join(", "))
    }
}

/// The end of a group of reads: one request time-out after the last that succeeded. A slow server is
/// read to the end, and the many logs of a node that is down cost one time-out in all.
pub(crate) struct Deadline {
    timeout: Duration,
    at: watch::Sender<Instant>,
}

impl Deadline {
    pub(crate) fn new(timeout: Duration) -> Self {
        let at = watch::Sender::new(Instant::now() + timeout);
        Self { timeout, at }
    }

    /// Returns the result of a read, unless the deadline passes first.
    pub(crate) async fn before<T>(&self, read: impl Future<Output = T>) -> Option<T> {
        let mut read = pin!(read);
        loop {
            let at = *self.at.borrow();
            match timeout_at(at, &mut read).await {
                Ok(result) => return Some(result),
                Err(_) if at == *self.at.borrow() => return None,
                Err(_) => {}
            }
        }
    }

    /// Notes that a read has succeeded.
    pub(crate) fn extend(&self) {
        self.at.send_replace(Instant::now() + self.timeout);
    }
}

/// The answers to a [`Batch`]. A read that failed has its reason.
pub(crate) struct Answers {
    pub logs: Vec<(LogKey, LogSize, Result<Log, Text>)>,
    /// Secrets that may not be read are left out.
    pub details: Vec<(DetailKey, Lookup<Detail>)>,
}

/// Reads a batch, a few requests at a time and in the given order.
pub(crate) async fn fetch(
    reader: &KubeReader,
    secrets: &SecretAccess,
    batch: Batch,
    request_timeout: Duration,
) -> Answers {
    let deadline = &Deadline::new(request_timeout);
    let logs = stream::iter(batch.logs).map(|(key, size)| async move {
        let log = deadline.before(reader.log_end(&key, size)).await;
        let log = log.unwrap_or_else(|| Err(TIMED_OUT.into()));
        if log.is_ok() {
            deadline.extend();
        }
        (key, size, log)
    });
    let details = stream::iter(batch.details).map(|key| async move {
        let answer = deadline.before(reader.detail(&key, secrets)).await;
        let answer = answer.unwrap_or_else(|| Some(Lookup::NotRead(TIMED_OUT.into())))?;
        if !matches!(answer, Lookup::NotRead(_)) {
            deadline.extend();
        }
        Some((key, answer))
    });
    let (logs, details) = tokio::join!(
        logs.buffer_unordered(CONCURRENT_READS).collect(),
        details
            .buffer_unordered(CONCURRENT_READS)
            .collect::<Vec<_>>(),
    );
    let details = details.into_iter().flatten().collect();
    Answers { logs, details }
}
