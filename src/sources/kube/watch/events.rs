//! Handles the events of an open watch: objects, deletions, bookmarks and errors.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use super::{
    frames::{Frame, FrameDecoder},
    state::{WatchEnd, WatchState, Watcher},
};
use crate::{
    domain::{Freshness, Key},
    inventory::{Change, Update},
    sources::kube::{client::http::ReadError, translate::Translator},
};

/// A watch that ends sooner than this ended abnormally.
const MIN_WATCH_DURATION: Duration = Duration::from_secs(1);
/// Maximum number of changes in one update.
const BATCH: usize = 512;
/// Unused interned strings and templates are freed after this many changes.
const SWEEP_EVERY: usize = 20_000;

/// The progress of one open watch.
pub(super) struct WatchProgress {
    pub(super) frames: FrameDecoder,
    /// Whether the watch begins with a streaming list.
    pub(super) stream: bool,
    /// Keys seen in the streaming list.
    pub(super) seen: BTreeSet<Key>,
    /// Whether the server has yet to confirm that it resumes from the requested version.
    pub(super) unconfirmed: bool,
    started: Instant,
}

impl WatchProgress {
    /// Creates the progress of a watch that was just opened.
    pub(super) fn new(frames: FrameDecoder, stream: bool, unconfirmed: bool) -> Self {
        Self {
            frames,
            stream,
            seen: BTreeSet::new(),
            unconfirmed,
            started: Instant::now(),
        }
    }

    /// Classifies the end of the stream when the server closes it.
    pub(super) fn on_close(&self, state: &WatchState) -> Result<WatchEnd, WatchEnd> {
        if self.frames.has_partial_frame() {
            let reason = "the stream ended in the middle of an object";
            return Err(WatchEnd::Failed(ReadError::Unreadable(reason.into())));
        }
        if self.stream && !state.listed {
            return Ok(WatchEnd::NoStream);
        }
        if self.started.elapsed() < MIN_WATCH_DURATION {
            let reason = "every watch closes immediately after it starts";
            return Err(WatchEnd::EndedEarly(ReadError::Transport(reason.into())));
        }
        Ok(WatchEnd::Resume)
    }

    /// Classifies a transport error in the stream.
    pub(super) fn on_error(&self, err: ReadError) -> WatchEnd {
        if self.started.elapsed() < MIN_WATCH_DURATION {
            WatchEnd::EndedEarly(err)
        } else {
            WatchEnd::Failed(err)
        }
    }
}

impl Watcher {
    /// Processes a chunk of the response body.
    pub(super) async fn handle_chunk(
        &self,
        state: &mut WatchState,
        progress: &mut WatchProgress,
        part: &[u8],
    ) -> Result<(), WatchEnd> {
        progress.frames.feed(part);
        while let Some(frame) = self
            .translator
            .with(|translator| progress.frames.next(translator))
            .map_err(|err| WatchEnd::Failed(err.into()))?
        {
            self.handle_frame(state, frame, progress.stream, &mut progress.seen)
                .await?;
            if std::mem::take(&mut progress.unconfirmed) {
                self.report_live(state).await?;
            }
        }
        progress.frames.release_buffer();
        self.flush(state).await?;
        if progress.stream && !state.listed && state.live_at.is_none() {
            let loading = Freshness::Loading(progress.seen.len(), None);
            self.send(Update::Freshness(self.kind, loading)).await?;
        }
        Ok(())
    }

    async fn handle_frame(
        &self,
        state: &mut WatchState,
        frame: Frame,
        stream: bool,
        seen: &mut BTreeSet<Key>,
    ) -> Result<(), WatchEnd> {
        match frame {
            Frame::Put(object) => {
                let meta = object.meta();
                if stream && !state.listed {
                    seen.insert(meta.key.clone());
                } else {
                    state.version = meta.resource_version.to_string();
                }
                state.changes.push(Change::Put(object));
            }
            Frame::Deleted(key, version) => {
                if state.listed {
                    state.version = version;
                }
                seen.remove(&key);
                state.changes.push(Change::Gone(self.kind, key));
            }
            Frame::Bookmark(version, end) => {
                if end && !state.listed {
                    self.flush(state).await?;
                    state.version = version;
                    self.finish_list(state, std::mem::take(seen).into_iter().collect())
                        .await?;
                } else if state.listed {
                    state.version = version;
                    self.report_live(state).await?;
                }
            }
            Frame::Error(410, _) => return Err(WatchEnd::Failed(ReadError::Gone)),
            // etcd is too old for streaming lists. The server reports this inside the stream.
            Frame::Error(500, message) if !state.listed && message.contains("storage feature") => {
                return Err(WatchEnd::NoStream);
            }
            Frame::Error(code, message) => {
                return Err(WatchEnd::Failed(ReadError::Server(
                    u16::try_from(code).unwrap_or(500),
                    message.into(),
                )));
            }
        }
        if state.changes.len() >= BATCH {
            self.flush(state).await
        } else {
            Ok(())
        }
    }

    async fn flush(&self, state: &mut WatchState) -> Result<(), WatchEnd> {
        if state.changes.is_empty() {
            return Ok(());
        }
        state.since_sweep += state.changes.len();
        let changes = std::mem::take(&mut state.changes);
        self.send(Update::Changes(changes)).await?;
        if state.since_sweep > SWEEP_EVERY {
            state.since_sweep = 0;
            self.translator.with(Translator::sweep);
        }
        Ok(())
    }
}
