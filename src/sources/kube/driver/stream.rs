//! Opens a watch and follows its events: objects, deletions, bookmarks and errors.

use std::time::Duration;

use kube::client::Body;
use tokio::time::{Instant, sleep, sleep_until};

use super::{
    Driver,
    batching::Batching,
    frames::{Frame, FrameDecoder},
    stall::StallDetector,
    step::{Interruption, ReadRequest},
    subscriber::Subscriber,
};
use crate::sources::{
    kube::client::{error_chain::error_chain, http::ReadError},
    timeout::NoResponse,
};

/// Server-side timeout of a watch, in seconds. It varies so that the watches do not end together.
const WATCH_SECONDS: std::ops::Range<u64> = 290..350;
/// The same for a resource that sends no bookmarks. The server ends its watch before [`MAX_SILENCE`], which
/// shows that the connection is alive and saves a new handshake.
const QUIET_WATCH_SECONDS: std::ops::Range<u64> = 75..85;
/// Server-side timeout of a short watch.
const SHORT_WATCH_DURATION: Duration = Duration::from_secs(1);
/// A resumed watch counts as live after this long without an event. An error inside the stream
/// arrives immediately, whereas an idle watch sends nothing for a minute.
const RESUME_CONFIRM_DELAY: Duration = Duration::from_millis(300);

/// A watch that is silent for this long is opened again. Most kinds send a bookmark every minute.
const MAX_SILENCE: Duration = Duration::from_secs(90);

/// An open watch.
pub(super) struct WatchStream {
    body: Body,
    frames: FrameDecoder,
    detector: StallDetector,
    phase: WatchPhase,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum WatchPhase {
    /// The streaming list is not complete.
    Listing,
    /// The server has yet to confirm that it resumes from the requested version.
    Unconfirmed,
    Live,
}

impl<S: Subscriber> Driver<S> {
    pub(super) async fn open_watch(
        &mut self,
        request: ReadRequest,
    ) -> Result<WatchStream, Interruption> {
        let duration = match request {
            ReadRequest::ShortWatch => SHORT_WATCH_DURATION,
            ReadRequest::Watch if self.is_quiet => {
                Duration::from_secs(fastrand::u64(QUIET_WATCH_SECONDS))
            }
            _ => Duration::from_secs(fastrand::u64(WATCH_SECONDS)),
        };
        let (phase, version) = match request {
            ReadRequest::StreamingList => (WatchPhase::Listing, None),
            _ => (WatchPhase::Unconfirmed, Some(self.version.as_str())),
        };
        let path = self.endpoint.watch_path(version, duration);
        let opening = self.getter.open(&path, self.endpoint.watch_accept);
        tokio::pin!(opening);
        // The health check detects a server that accepts the request but never responds.
        let mut detector = StallDetector::default();
        let (encoding, response) = loop {
            tokio::select! {
                opened = &mut opening => break opened?,
                stall = detector.next_event(&mut self.health, phase == WatchPhase::Listing) => {
                    self.subscriber.on_silence(stall.into_silence()?).await?;
                }
            }
        };
        detector.reset();
        self.health.mark_unchanged();
        Ok(WatchStream {
            body: response.into_body(),
            frames: FrameDecoder::new(encoding),
            detector,
            phase,
        })
    }

    /// Passes events to the subscriber until the server closes the watch.
    pub(super) async fn follow(&mut self, mut stream: WatchStream) -> Result<(), Interruption> {
        let limit = self.getter.timeout().get();
        let quiet = sleep(RESUME_CONFIRM_DELAY);
        let silent = sleep(MAX_SILENCE);
        tokio::pin!(quiet, silent);
        let mut batching = Batching::new();
        loop {
            let is_list = stream.phase == WatchPhase::Listing;
            let flush_due = self.subscriber.flush_due();
            tokio::select! {
                part = batching.next(&mut stream.body, is_list) => {
                    let Some(part) = part else { break };
                    let part = part.map_err(|err| ReadError::Transport(error_chain(&err).into()))?;
                    self.getter.mark_received();
                    silent.as_mut().reset(Instant::now() + MAX_SILENCE);
                    if let Ok(chunk) = part.into_data() {
                        self.handle_chunk(&mut stream, &chunk).await?;
                    }
                }
                stall = stream.detector.next_event(&mut self.health, is_list) => {
                    self.subscriber.on_silence(stall.into_silence()?).await?;
                }
                () = &mut quiet, if stream.phase == WatchPhase::Unconfirmed => {
                    self.confirm(&mut stream).await?;
                }
                () = wait_until(flush_due) => self.subscriber.flush().await?,
                () = sleep(limit), if is_list => {
                    return Err(ReadError::from(NoResponse(limit)).into());
                }
                () = &mut silent, if !is_list => {
                    self.is_quiet = true;
                    return Err(Interruption::InDoubt);
                }
            }
        }
        if stream.frames.has_partial_frame() {
            let reason = "the stream ended in the middle of an object";
            return Err(ReadError::Unreadable(reason.into()).into());
        }
        Ok(())
    }

    async fn handle_chunk(
        &mut self,
        stream: &mut WatchStream,
        chunk: &[u8],
    ) -> Result<(), Interruption> {
        stream.frames.feed(chunk);
        let handled = self.handle_frames(stream).await;
        stream.frames.release_buffer();
        // The events before an error are valid, and the resource version is already past them.
        self.subscriber.flush().await?;
        handled?;
        if stream.detector.reset() && stream.phase != WatchPhase::Listing {
            self.subscriber.on_live().await?;
        }
        Ok(())
    }

    async fn handle_frames(&mut self, stream: &mut WatchStream) -> Result<(), Interruption> {
        while let Some(frame) = stream.frames.next()? {
            let is_list = stream.phase == WatchPhase::Listing;
            match frame {
                Frame::Object(event) => {
                    let version = self.subscriber.apply(event).await?;
                    // The objects of a list are not in the order of their versions.
                    if !is_list {
                        version.as_str().clone_into(&mut self.version);
                    }
                    if stream.phase == WatchPhase::Unconfirmed {
                        self.confirm(stream).await?;
                    }
                }
                Frame::Bookmark(_, false) if is_list => {}
                Frame::Bookmark(version, _) => {
                    self.version = version;
                    if is_list {
                        self.subscriber.finish_streaming_list().await?;
                    }
                    self.confirm(stream).await?;
                }
                Frame::Error(410, _) => return Err(Interruption::Failed(ReadError::Gone)),
                Frame::Error(code, message) => {
                    let err = ReadError::Server(u16::try_from(code).unwrap_or(500), message.into());
                    return Err(Interruption::Failed(err));
                }
            }
        }
        Ok(())
    }

    async fn confirm(&mut self, stream: &mut WatchStream) -> Result<(), Interruption> {
        stream.phase = WatchPhase::Live;
        self.is_listed = true;
        self.log.live();
        self.subscriber.on_live().await
    }
}

/// Waits until this time, or forever.
async fn wait_until(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => std::future::pending().await,
    }
}
