//! Watches one kind, cluster-wide or in one namespace, and reconnects indefinitely.

mod events;
mod frames;
mod paged_list;
pub(super) mod pod_table;
mod stall;

use std::time::Duration;

use http_body_util::BodyExt;
use kube::client::Body;
use tokio::sync::{mpsc, watch};

use super::{
    client::{
        health::{self, Health},
        http::{Getter, JSON, PROTOBUF, ReadError},
        kubeconfig::chain,
    },
    decode::Form,
    translate::SharedTranslator,
};
use crate::{
    domain::{Freshness, Key, Kind, Text, Time},
    inventory::{Change, Update},
};
use events::Told;
use frames::Frames;
use stall::{StallDetector, StallEvent};

/// Initial delay between attempts. It doubles after each failure.
const FIRST_WAIT: Duration = Duration::from_millis(250);
/// Maximum delay between attempts, so that watching resumes within ten seconds after a server
/// recovers.
const LONGEST_WAIT: Duration = Duration::from_secs(6);
/// Initial and maximum time to wait for a response after an unresponsive server recovers.
const PATIENCE: Duration = Duration::from_secs(5);
const LONGEST_PATIENCE: Duration = Duration::from_secs(80);
/// A streaming list larger than this leaves up to 500 kB of buffers in its connection, so the watch
/// continues on a new one.
const LONG: usize = 64 * 1024;
/// Server-side timeout of a watch. The next watch resumes from the same resource version.
const WATCH_SECONDS: u64 = 290;
/// A resumed watch counts as live after this long without an event. An error inside the stream
/// arrives immediately, whereas an idle watch sends nothing for a minute.
const QUIET: Duration = Duration::from_millis(300);
/// After this many consecutive watches end early although the server is reachable, the watcher
/// falls back to lists.
const MOST_CUT: u32 = 5;
/// Interval between lists when watching is not possible.
const LIST_AGAIN: Duration = Duration::from_secs(30);

/// Watches one kind and sends its changes to the inventory.
pub(super) struct Watcher {
    pub getter: Getter,
    pub kind: Kind,
    /// Path of the list.
    pub path: String,
    /// Namespace, or `None` for all namespaces.
    pub namespace: Option<Text>,
    pub tx: mpsc::Sender<Update>,
    pub health: watch::Receiver<Health>,
    /// Builds the freshness to report while the watch is live.
    pub live: fn(Time, &Partly) -> Freshness,
    /// The second argument of `live`.
    pub partly: Partly,
    /// Interns the parts that objects have in common.
    pub translator: SharedTranslator,
}

/// Describes a kind that is readable in some namespaces only.
#[derive(Clone, Debug, Default)]
pub(super) struct Partly {
    /// The readable namespaces.
    pub namespaces: Vec<Text>,
    /// The permission that is denied in the other namespaces.
    pub denial: crate::domain::Denial,
}

/// The reason why a watch ended.
enum End {
    /// The receiver of the updates was dropped.
    Unheard,
    /// The request or the stream failed.
    Failed(ReadError),
    /// The watch ended normally, or can resume from the same resource version.
    Again,
    /// The watch failed to start or ended immediately. Reopening it without a delay would loop
    /// forever.
    Cut(ReadError),
    /// The server cannot stream lists.
    NoStream,
    /// The kind can be listed but not watched.
    NoWatch,
}

struct State {
    version: String,
    changes: Vec<Change>,
    since_sweep: usize,
    streams: bool,
    listed: bool,
    live_at: Option<Time>,
    /// Whether no failure was detected since `live_at`.
    is_live: bool,
    /// Time to wait for an expensive request after the server recovers. Doubles after each timeout.
    patience: Duration,
    /// Number of consecutive watches that ended early although the server was reachable.
    cut: u32,
}

impl Watcher {
    /// Watches until the receiver is dropped (`None`), or until the kind is forbidden or not found
    /// (that error).
    pub(super) async fn run(mut self) -> Option<ReadError> {
        let mut state = State {
            version: String::new(),
            changes: Vec::new(),
            since_sweep: 0,
            streams: true,
            listed: false,
            live_at: None,
            is_live: false,
            patience: PATIENCE,
            cut: 0,
        };
        let mut wait = FIRST_WAIT;
        loop {
            let why = match self.follow(&mut state).await {
                End::Unheard => return None,
                End::Again => {
                    wait = FIRST_WAIT;
                    state.cut = 0;
                    continue;
                }
                End::Cut(why) => {
                    state.cut += 1;
                    why
                }
                End::NoStream => {
                    state.streams = false;
                    state.version.clear();
                    continue;
                }
                End::NoWatch if self.rest(&mut state).await => {
                    wait = FIRST_WAIT;
                    continue;
                }
                End::NoWatch => return None,
                End::Failed(ReadError::Gone) => {
                    state.version.clear();
                    continue;
                }
                End::Failed(why @ (ReadError::Forbidden(..) | ReadError::NotFound(_))) => {
                    return Some(why);
                }
                End::Failed(why) => {
                    state.cut = 0;
                    why
                }
            };
            let pause = match &why {
                ReadError::Busy(seconds) => Duration::from_secs(*seconds)
                    .clamp(Duration::from_secs(1), Duration::from_secs(60)),
                _ => wait.mul_f64(0.75 + fastrand::f64() * 0.5),
            };
            if !self.say_stale(&mut state, &why, pause).await || !self.pause(pause).await {
                return None;
            }
            wait = (wait * 2).min(LONGEST_WAIT);
        }
    }

    async fn say_stale(&self, state: &mut State, why: &ReadError, pause: Duration) -> bool {
        // An open watch was up to date until the last response from the server.
        if std::mem::take(&mut state.is_live)
            && let Some((_, heard)) = self.health.borrow().away()
        {
            state.live_at = state.live_at.max(heard);
        }
        let why: Text = why.to_string().into();
        let retry = Time::now().checked_add(pause).ok();
        let freshness = match state.live_at {
            Some(since) => Freshness::Stale { since, why, retry },
            None => Freshness::Unreachable { why, retry },
        };
        self.tx
            .send(Update::Freshness(self.kind, freshness))
            .await
            .is_ok()
    }

    /// Waits until the delay ends or the server recovers, whichever comes first.
    async fn pause(&mut self, pause: Duration) -> bool {
        let back = async {
            // Only a change to `Up` matters. An error means that the program is exiting.
            while self.health.changed().await.is_ok() {
                if *self.health.borrow_and_update() == Health::Up {
                    return true;
                }
            }
            false
        };
        tokio::time::timeout(pause, back).await.unwrap_or(true) && !self.tx.is_closed()
    }

    /// Waits for the next list when watching is not possible. Returns whether the receiver still
    /// exists.
    async fn rest(&mut self, state: &mut State) -> bool {
        state.version.clear();
        state.is_live = false;
        let time = LIST_AGAIN.mul_f64(0.9 + fastrand::f64() / 5.0);
        // The pause ends early if the server goes down, so that the next list reports the failure.
        health::pause(&mut self.health, time).await;
        !self.tx.is_closed()
    }

    async fn follow(&mut self, state: &mut State) -> End {
        let anew = state.version.is_empty();
        let lists = anew && !state.streams;
        if anew {
            state.listed = false;
        }
        if lists && let Err(end) = self.list(state).await {
            return end;
        }
        let (Ok(end) | Err(end)) = self.watch(state, anew && !lists).await;
        let is_hopeless = match end {
            // An early end is expected while the server is down.
            End::Cut(why) if self.health.borrow().away().is_some() => return End::Failed(why),
            End::Cut(_) => state.cut >= MOST_CUT,
            // Listing may still be allowed.
            End::Failed(ReadError::Forbidden(..)) => true,
            _ => false,
        };
        match end {
            _ if is_hopeless && lists => End::NoWatch,
            _ if is_hopeless => End::NoStream,
            end => end,
        }
    }

    fn accept(&self) -> &'static str {
        match self.kind {
            kind if !kind.resource().builtin => JSON,
            _ => PROTOBUF,
        }
    }

    async fn listed(&self, state: &mut State, keys: Vec<Key>) -> Result<(), End> {
        state.listed = true;
        state.patience = PATIENCE;
        self.send(Update::Listed {
            kind: self.kind,
            namespace: self.namespace.clone(),
            keys,
        })
        .await?;
        self.say_live(state).await
    }

    async fn say_live(&self, state: &mut State) -> Result<(), End> {
        let now = Time::now();
        state.live_at = Some(now);
        state.is_live = true;
        self.send(Update::Freshness(self.kind, (self.live)(now, &self.partly)))
            .await
    }

    async fn send(&self, update: Update) -> Result<(), End> {
        self.tx.send(update).await.map_err(|_| End::Unheard)
    }

    /// Opens a watch that begins with a streaming list (`stream`) or resumes from the last resource
    /// version.
    async fn open(&mut self, state: &mut State, stream: bool) -> Result<(Form, Body), End> {
        let seconds = WATCH_SECONDS + fastrand::u64(0..60);
        let from = if stream {
            "sendInitialEvents=true&resourceVersionMatch=NotOlderThan".to_owned()
        } else {
            format!("resourceVersion={}", state.version)
        };
        let path = format!(
            "{}?watch=1&allowWatchBookmarks=true&{from}&timeoutSeconds={seconds}",
            self.path
        );
        let accept = if self.accept() == PROTOBUF {
            "application/vnd.kubernetes.protobuf;stream=watch,application/json"
        } else {
            JSON
        };
        // The health check detects a server that accepts the request but never responds.
        let getter = self.getter.clone();
        let opening = getter.open(&path, accept);
        tokio::pin!(opening);
        let mut detector = StallDetector::new(Some(state.patience));
        let opened = loop {
            tokio::select! {
                opened = &mut opening => break opened,
                stall = detector.next_event(&mut self.health) => self.heed(state, stall).await?,
            }
        };
        match opened {
            Ok((form, response)) => Ok((form, response.into_body())),
            // 422: the feature is disabled. 400: an older server does not know the parameters.
            Err(ReadError::Refused(400 | 422, _)) if stream => Err(End::NoStream),
            Err(why @ ReadError::Transport(_)) => Err(End::Cut(why)),
            Err(why) => Err(End::Failed(why)),
        }
    }

    async fn watch(&mut self, state: &mut State, stream: bool) -> Result<End, End> {
        let (form, mut body) = self.open(state, stream).await?;
        let mut told = Told::new(
            Frames::new(self.kind, form),
            stream,
            !stream && state.listed,
        );
        self.health.mark_unchanged();
        // Resuming from a resource version is cheap, so only a streaming list gets a timeout.
        let mut detector = StallDetector::new(stream.then_some(state.patience));
        let quiet = tokio::time::sleep(QUIET);
        tokio::pin!(quiet);
        loop {
            let part = tokio::select! {
                part = body.frame() => part,
                stall = detector.next_event(&mut self.health) => {
                    self.heed(state, stall).await?;
                    continue;
                }
                () = &mut quiet, if told.unproven => {
                    told.unproven = false;
                    self.say_live(state).await?;
                    continue;
                }
            };
            let part = match part {
                None => return told.end(state),
                Some(Err(why)) => {
                    return Err(told.broken(ReadError::Transport(chain(&why).into())));
                }
                Some(Ok(part)) => part,
            };
            self.getter.hear();
            let Ok(part) = part.into_data() else { continue };
            if !state.listed {
                told.streamed += part.len();
            }
            self.take(state, &mut told, &part).await?;
            if detector.reset() && state.listed {
                self.say_live(state).await?;
            }
            if told.streamed > LONG && state.listed {
                return Ok(End::Again);
            }
        }
    }

    /// Handles a change in the server's health while a request is open.
    async fn heed(&self, state: &mut State, stall: StallEvent) -> Result<(), End> {
        if let StallEvent::Silent(why) = &stall {
            let why = ReadError::Transport(why.clone());
            return match self.say_stale(state, &why, state.patience).await {
                true => Ok(()),
                false => Err(End::Unheard),
            };
        }
        if stall == StallEvent::Unanswered {
            state.patience = (state.patience * 2).min(LONGEST_PATIENCE);
        }
        end_of(stall).map_or(Ok(()), Err)
    }
}

/// Returns the end of the watch that a stall event causes, or `None` if the watch continues.
fn end_of(stall: StallEvent) -> Option<End> {
    match stall {
        StallEvent::Lost(why) => Some(End::Failed(why)),
        StallEvent::Unanswered => {
            let why = "the server responds to other requests, but not to this one";
            Some(End::Failed(ReadError::Transport(why.into())))
        }
        StallEvent::Back => Some(End::Again),
        StallEvent::Over => Some(End::Unheard),
        StallEvent::Silent(_) => None,
    }
}
