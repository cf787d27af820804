//! One kind in one scope, followed for ever.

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

/// First wait between two tries; doubled each time.
const FIRST_WAIT: Duration = Duration::from_millis(250);
/// Longest wait between two tries: a server that is back is followed again within ten seconds.
const LONGEST_WAIT: Duration = Duration::from_secs(6);
/// An answer is waited for so long once a silent server speaks again, at first and at the most.
const PATIENCE: Duration = Duration::from_secs(5);
const LONGEST_PATIENCE: Duration = Duration::from_secs(80);
/// A streamed list of so many bytes leaves large buffers in its connection, up to half a megabyte: what
/// comes after it comes over another one.
const LONG: usize = 64 * 1024;
/// The server ends a watch after this time; a new one goes on from the same version.
const WATCH_SECONDS: u64 = 290;
/// A watch that goes on from a version is live when it has said nothing for so long: a refusal inside the
/// stream comes at once, and who has nothing to tell is silent for a minute.
const QUIET: Duration = Duration::from_millis(300);
/// After so many watches in a row that did not last, though the server was there, it is asked for lists.
const MOST_CUT: u32 = 5;
/// Time between two lists where there is no watch.
const LIST_AGAIN: Duration = Duration::from_secs(30);

/// What a watcher is to follow.
pub(super) struct Watcher {
    pub getter: Getter,
    pub kind: Kind,
    /// Path of the list.
    pub path: String,
    /// Namespace, or all.
    pub namespace: Option<Text>,
    pub tx: mpsc::Sender<Update>,
    pub health: watch::Receiver<Health>,
    /// What is said of the kind while it is followed live.
    pub live: fn(Time, &Partly) -> Freshness,
    /// What `live` is told.
    pub partly: Partly,
    /// Gives equal parts of objects one place.
    pub translator: SharedTranslator,
}

/// Readable in some namespaces only.
#[derive(Clone, Debug, Default)]
pub(super) struct Partly {
    /// Those.
    pub namespaces: Vec<Text>,
    /// What is denied elsewhere.
    pub denial: crate::domain::Denial,
}

/// Why following ended.
enum End {
    /// Nobody listens any more.
    Unheard,
    /// Something went wrong.
    Failed(ReadError),
    /// The server ended the watch as planned, or it can go on from the same version.
    Again,
    /// The watch did not begin, or ended as soon as it had, and why: to open the next one at once would
    /// go on for ever.
    Cut(ReadError),
    /// The server cannot stream lists.
    NoStream,
    /// What was just listed cannot be watched.
    NoWatch,
}

struct State {
    version: String,
    changes: Vec<Change>,
    since_sweep: usize,
    streams: bool,
    listed: bool,
    live_at: Option<Time>,
    /// Nothing is known to be amiss since then.
    is_live: bool,
    /// So long a question that costs the server much is waited for after a silence; doubled each time.
    patience: Duration,
    /// Watches in a row that were cut though the server was there.
    cut: u32,
}

impl Watcher {
    /// Follows until nobody listens or the kind turns out to be denied or absent; then says which.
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
        // a watch that was open told all until the server was last heard of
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

    /// Waits for the pause to end, or for the server to come back, whichever is sooner.
    async fn pause(&mut self, pause: Duration) -> bool {
        let back = async {
            // a change to Up is what matters; an error means that the program ends
            while self.health.changed().await.is_ok() {
                if *self.health.borrow_and_update() == Health::Up {
                    return true;
                }
            }
            false
        };
        tokio::time::timeout(pause, back).await.unwrap_or(true) && !self.tx.is_closed()
    }

    /// Waits for the next list, where there is no watch; says whether anybody still listens.
    async fn rest(&mut self, state: &mut State) -> bool {
        state.version.clear();
        state.is_live = false;
        let time = LIST_AGAIN.mul_f64(0.9 + fastrand::f64() / 5.0);
        // one that goes away is asked at once, so that this is said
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
            // where the server is away it is no wonder
            End::Cut(why) if self.health.borrow().away().is_some() => return End::Failed(why),
            End::Cut(_) => state.cut >= MOST_CUT,
            // to list it may be allowed all the same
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

    /// Opens a watch: one that begins with the whole list, or one that goes on from the version.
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
        // a server that takes the request and says nothing is noticed by its health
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
            // 422: the feature is off; 400: an older server does not know the parameters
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
        // to go on from a version costs nothing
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

    /// Goes by what is heard of the server while a request is open.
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

/// How a stall event ends the watch. `None` if the watch continues.
fn end_of(stall: StallEvent) -> Option<End> {
    match stall {
        StallEvent::Lost(why) => Some(End::Failed(why)),
        StallEvent::Unanswered => {
            let why = "the server answers others, and not this request";
            Some(End::Failed(ReadError::Transport(why.into())))
        }
        StallEvent::Back => Some(End::Again),
        StallEvent::Over => Some(End::Unheard),
        StallEvent::Silent(_) => None,
    }
}
