//! Reads a busy watch in batches. Handling each event on its own wakes the thread and finds the CPU's
//! caches cold, which costs more than the decoding.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::body::Frame;
use kube::client::Body;
use tokio::time::{Instant, sleep, timeout};

/// A watch is busy if this many chunks have arrived with no longer gap than [`QUIET`].
const BUSY_CHUNKS: u32 = 50;
const QUIET: Duration = Duration::from_millis(600);
/// If no chunk comes within this time, all that had arrived have been read.
const DRAINED: Duration = Duration::from_millis(1);
/// The pause between two batches.
const PAUSE: Duration = Duration::from_millis(200);

pub(super) struct Batching {
    last: Instant,
    chunks: u32,
}

impl Batching {
    pub(super) fn new() -> Self {
        Self {
            last: Instant::now(),
            chunks: 0,
        }
    }

    /// Returns the next part of a watch. A list and a quiet watch never wait. It is cancel safe.
    pub(super) async fn next(
        &mut self,
        body: &mut Body,
        is_list: bool,
    ) -> Option<kube::Result<Frame<Bytes>>> {
        let part = if self.chunks < BUSY_CHUNKS {
            body.frame().await
        } else if let Ok(part) = timeout(DRAINED, body.frame()).await {
            part
        } else {
            sleep(PAUSE).await;
            body.frame().await
        };
        let gap = std::mem::replace(&mut self.last, Instant::now()).elapsed();
        self.chunks = if is_list || gap > QUIET {
            0
        } else {
            self.chunks.saturating_add(1)
        };
        part
    }
}
