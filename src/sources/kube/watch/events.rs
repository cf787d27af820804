//! Handles the events of an open watch: objects, deletions, bookmarks and errors.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use super::{
    End, State, Watcher,
    frames::{Frame, Frames},
};
use crate::{
    domain::{Freshness, Key},
    inventory::{Change, Update},
    sources::kube::{client::http::ReadError, translate::Translator},
};

/// A watch that ends sooner than this ended abnormally.
const STEADY: Duration = Duration::from_secs(1);
/// Maximum number of changes in one update.
const BATCH: usize = 512;
/// Unused interned strings and templates are freed after this many changes.
const SWEEP_EVERY: usize = 20_000;

/// The progress of one open watch.
pub(super) struct Told {
    pub(super) frames: Frames,
    /// Whether the watch begins with a streaming list.
    pub(super) stream: bool,
    /// Keys seen in the streaming list.
    pub(super) seen: BTreeSet<Key>,
    /// Size of the streaming list, in bytes.
    pub(super) streamed: usize,
    /// Whether the server has yet to confirm that it resumes from the requested version.
    pub(super) unproven: bool,
    begun: Instant,
}

impl Told {
    /// Creates the progress of a watch that was just opened.
    pub(super) fn new(frames: Frames, stream: bool, unproven: bool) -> Self {
        Self {
            frames,
            stream,
            seen: BTreeSet::new(),
            streamed: 0,
            unproven,
            begun: Instant::now(),
        }
    }

    /// Classifies the end of the stream when the server closes it.
    pub(super) fn end(&self, state: &State) -> Result<End, End> {
        if self.frames.is_torn() {
            let why = "the stream ended in the middle of an object";
            return Err(End::Failed(ReadError::Unreadable(why.into())));
        }
        if self.stream && !state.listed {
            return Ok(End::NoStream);
        }
        if self.begun.elapsed() < STEADY {
            let why = "every watch closes immediately after it starts";
            return Err(End::Cut(ReadError::Transport(why.into())));
        }
        Ok(End::Again)
    }

    /// Classifies a transport error in the stream.
    pub(super) fn broken(&self, why: ReadError) -> End {
        if self.begun.elapsed() < STEADY {
            End::Cut(why)
        } else {
            End::Failed(why)
        }
    }
}

impl Watcher {
    /// Processes a chunk of the response body.
    pub(super) async fn take(
        &self,
        state: &mut State,
        told: &mut Told,
        part: &[u8],
    ) -> Result<(), End> {
        told.frames.feed(part);
        while let Some(frame) = self
            .translator
            .with(|translator| told.frames.next(translator))
            .map_err(|why| End::Failed(why.into()))?
        {
            self.frame(state, frame, told.stream, &mut told.seen)
                .await?;
            if std::mem::take(&mut told.unproven) {
                self.say_live(state).await?;
            }
        }
        told.frames.rest();
        self.flush(state).await?;
        if told.stream && !state.listed && state.live_at.is_none() {
            let loading = Freshness::Loading(told.seen.len(), None);
            self.send(Update::Freshness(self.kind, loading)).await?;
        }
        Ok(())
    }

    async fn frame(
        &self,
        state: &mut State,
        frame: Frame,
        stream: bool,
        seen: &mut BTreeSet<Key>,
    ) -> Result<(), End> {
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
            Frame::Gone(key, version) => {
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
                    self.listed(state, std::mem::take(seen).into_iter().collect())
                        .await?;
                } else if state.listed {
                    state.version = version;
                    self.say_live(state).await?;
                }
            }
            Frame::Error(410, _) => return Err(End::Failed(ReadError::Gone)),
            // etcd is too old for streaming lists. The server reports this inside the stream.
            Frame::Error(500, why) if !state.listed && why.contains("storage feature") => {
                return Err(End::NoStream);
            }
            Frame::Error(code, message) => {
                return Err(End::Failed(ReadError::Server(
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

    async fn flush(&self, state: &mut State) -> Result<(), End> {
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
