//! Watches applications through the Argo CD API. The event stream is backed by a relist every few
//! minutes, because the server loses events between its initial replay and its subscription.

mod captured;
mod cli_config;
mod client;
mod details;
mod feed;
mod settings;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures::{StreamExt, stream};
use secrecy::SecretString;
use serde_json::Value;
use tokio::{sync::mpsc, task::JoinSet, time::Instant};

use crate::{
    domain::{App, AppVia, Key, Object, Text, Time, key_of_instance, namespace_there},
    inventory::{Change, SourceId, SourceState, SourceStatus, Update},
    sources::kube::{Json, Translator},
};
pub use captured::{Captured, capture};
use client::{ArgoError, Client};
pub use details::details;
use feed::read;
pub use settings::{ArgoSettings, Credentials, Session};

/// Interval between health checks.
const PULSE: Duration = Duration::from_secs(3);
/// Timeout of a health check.
const PULSE_PATIENCE: Duration = Duration::from_secs(4);
/// Timeout of the initial requests, which are cheap for the server.
const SOON: Duration = Duration::from_secs(8);
/// Maximum backoff after failures.
const LONGEST: Duration = Duration::from_secs(30);
/// Backoff after a rejected password. Five wrong passwords within 300 s lock the account.
const REFUSED: Duration = Duration::from_secs(90);
/// Backoff after a rejected token, which cannot lock the account.
const OVER: Duration = Duration::from_secs(15);
/// A stream that lasted this long was closed by an intermediary, and is reopened immediately.
const STEADY: Duration = Duration::from_secs(5);
/// Delay before the first relist, and the interval between relists while the stream delivers
/// nothing.
const POLL: Duration = Duration::from_secs(10);
/// Time allowed for the replay of one application. The first relist waits for the replay.
const REPLAYED: Duration = Duration::from_millis(10);
/// Number of applications that are read concurrently.
const AT_ONCE: usize = 8;

/// Fields requested in a list: enough to detect a lost event. The server silently drops keys that
/// it does not support.
const LISTED: &str = "items.metadata.name,items.metadata.namespace,items.spec.project,items.status.sync.status,items.status.health,items.status.operationState.phase,items.status.operationState.startedAt";

/// Converts the JSON of the Argo CD API or of a Kubernetes object to an application.
#[must_use]
pub fn application(object: &Value, via: AppVia) -> App {
    Translator::default().app(Json(object), via, "")
}

/// Returns the token of the current session, logging in first if there is none.
///
/// # Errors
/// Returns a message when no token can be obtained.
pub async fn token(settings: &ArgoSettings) -> Result<SecretString, String> {
    let client = Client::new(settings).map_err(|why| why.to_string())?;
    client.log_in().await.map_err(|why| why.to_string())?;
    client
        .token()
        .ok_or_else(|| "the login returned no token".to_owned())
}

/// Watches an instance until the receiver is dropped.
pub async fn follow(settings: ArgoSettings, tx: mpsc::Sender<Update>) {
    run(settings, false, tx).await;
}

/// Like [`follow`], for an additional instance. The keys of its applications include the instance
/// name, because two instances can have applications with the same namespace and name.
pub async fn follow_apart(settings: ArgoSettings, tx: mpsc::Sender<Update>) {
    run(settings, true, tx).await;
}

async fn run(settings: ArgoSettings, apart: bool, tx: mpsc::Sender<Update>) {
    let mut follower = Follower {
        name: settings.name.as_str().into(),
        apart,
        address: settings.url.as_str().into(),
        version: Text::default(),
        heard: None,
        relist: settings.relist,
        known: BTreeMap::new(),
        stream: Talk::Awaited,
        sees_all: true,
        translator: Translator::default(),
        tx,
    };
    let client = match Client::new(&settings) {
        Ok(client) => Arc::new(client),
        Err(why) => {
            follower.fail(&why, None).await;
            return;
        }
    };
    let mut pause = Duration::from_secs(1);
    loop {
        let began = Instant::now();
        let why = match follower.session(&client).await {
            Ok(()) => return,
            // If the server itself is down, the next session reports that.
            Err(ArgoError::Cut(_)) if began.elapsed() > STEADY => continue,
            Err(why) => why,
        };
        if matches!(why, ArgoError::Refused(_) | ArgoError::Login(_)) {
            client.log_out();
            pause = match settings.credentials {
                Credentials::Password { .. } => REFUSED,
                Credentials::Token(_) | Credentials::Cli { .. } => OVER,
            };
        } else if began.elapsed() > LONGEST {
            // The session was healthy for a while, so reset the backoff.
            pause = Duration::from_secs(1);
        }
        let wait = pause.mul_f64(1.0 + fastrand::f64() / 5.0);
        if !follower.fail(&why, Some(wait)).await {
            return;
        }
        pause = (pause * 2).min(LONGEST);
        tokio::select! {
            () = tokio::time::sleep(wait) => {}
            () = follower.tx.closed() => return,
        }
    }
}

/// The status fields of an application that a list returns: sync, health, operation phase and
/// start.
type Standing = (String, String, String, String);

/// The state of the application stream in the current session.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Talk {
    /// No message has arrived yet.
    Awaited,
    /// Messages are arriving.
    Heard,
    /// No message has arrived, although there are applications.
    Held,
}

struct Follower {
    name: Text,
    /// Whether the keys of its applications include the instance name.
    apart: bool,
    address: Text,
    version: Text,
    heard: Option<Time>,
    relist: Duration,
    known: BTreeMap<Key, Standing>,
    stream: Talk,
    /// Whether the account may read the applications of all projects.
    sees_all: bool,
    translator: Translator,
    tx: mpsc::Sender<Update>,
}

impl Follower {
    fn key(&self, meta: Json<'_>) -> Key {
        let key = Key::new(meta.text("metadata.namespace"), meta.text("metadata.name"));
        if self.apart {
            key_of_instance(&key, &self.name)
        } else {
            key
        }
    }

    /// Verifies the login, then reads the server version and the account's permissions.
    async fn greet(&mut self, client: &Client) -> Result<(), ArgoError> {
        client.log_in().await?;
        // This endpoint does not reject an invalid login; it returns an empty response.
        let path = "/v1/session/userinfo";
        let is_in = |user: &Value| user["loggedIn"].as_bool() == Some(true);
        let mut user = client.get_within(path, &[], SOON).await?;
        if !is_in(&user) && client.log_in_anew().await? {
            user = client.get_within(path, &[], SOON).await?;
        }
        if !is_in(&user) {
            return Err(ArgoError::Refused(
                "not logged in: the token is expired, revoked, or not issued by this server".into(),
            ));
        }
        let version = client.get_within("/version", &[], SOON).await?;
        self.version = version["Version"].as_str().unwrap_or_default().into();
        // A list silently omits the applications that the account may not read.
        let path = "/v1/account/can-i/applications/get/*%2F*";
        self.sees_all = match client.get_within(path, &[], SOON).await {
            Ok(answer) => answer["value"] != "no",
            Err(ArgoError::Status(..)) => true,
            Err(why) => return Err(why),
        };
        Ok(())
    }

    /// Runs from login until the first failure. Returns `Ok` when the receiver is dropped.
    async fn session(&mut self, client: &Arc<Client>) -> Result<(), ArgoError> {
        self.greet(client).await?;
        if self.stream == Talk::Heard {
            self.stream = Talk::Awaited;
        }
        for (key, _) in self.list(client).await? {
            // The stream delivers the full application. If it does not, the next list detects that.
            self.known.insert(key, Standing::default());
        }
        let (events, mut feed) = mpsc::channel(64);
        let mut reading = JoinSet::new();
        reading.spawn(read(client.clone(), events));
        let replay = REPLAYED.saturating_mul(u32::try_from(self.known.len()).unwrap_or(u32::MAX));
        let mut relist = Instant::now() + self.relist.min(POLL + replay);
        let mut told = Instant::now();
        let mut pulse = tokio::time::interval(PULSE);
        pulse.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            let open = tokio::select! {
                event = feed.recv() => match event {
                    Some(Ok(messages)) => {
                        told = Instant::now();
                        self.take(messages).await
                    }
                    Some(Err(why)) => return Err(why),
                    None => return Err(ArgoError::Cut("the stream ended".into())),
                },
                _ = pulse.tick() => {
                    match client.get_within("/version", &[], PULSE_PATIENCE).await {
                        // A server that is busy streaming thousands of applications is not down.
                        Err(ArgoError::Transport(_)) if told.elapsed() < SOON => {}
                        other => drop(other?),
                    }
                    self.live().await
                }
                () = tokio::time::sleep_until(relist) => {
                    let open = self.reconcile(client).await?;
                    relist = Instant::now() + self.next_list();
                    open
                }
                () = self.tx.closed() => return Ok(()),
            };
            if !open {
                return Ok(());
            }
        }
    }

    /// Returns the delay until the next list, with up to 10% jitter so that several consoles do not
    /// list at the same time.
    fn next_list(&self) -> Duration {
        let calm = match self.stream {
            Talk::Held => self.relist.min(POLL),
            Talk::Awaited | Talk::Heard => self.relist,
        };
        calm.mul_f64(1.0 + fastrand::f64() / 10.0)
    }

    /// Lists the applications and removes deleted ones. Returns the key and project of each changed
    /// one.
    async fn list(&mut self, client: &Client) -> Result<Vec<(Key, String)>, ArgoError> {
        let answer = client
            .get("/v1/applications", &[("fields", LISTED)])
            .await?;
        let mut changed = Vec::new();
        let mut known = BTreeMap::new();
        for item in Json(&answer).list("items") {
            let key = self.key(item);
            let standing = standing(item);
            if self.known.get(&key) != Some(&standing) {
                changed.push((key.clone(), item.text("spec.project").to_owned()));
            }
            known.insert(key, standing);
        }
        self.known = known;
        // A closed channel is detected in the next iteration of the loop.
        self.tx.send(self.listed()).await.ok();
        self.live().await;
        Ok(changed)
    }

    /// Returns an update with the keys of all known applications.
    fn listed(&self) -> Update {
        Update::AppsListed {
            instance: self.name.clone(),
            keys: self.known.keys().cloned().collect(),
        }
    }

    /// Relists and fetches the changes that the stream missed. Returns whether the receiver is
    /// still open.
    async fn reconcile(&mut self, client: &Client) -> Result<bool, ArgoError> {
        let changed = self.list(client).await?;
        if self.stream == Talk::Awaited && !self.known.is_empty() {
            self.stream = Talk::Held;
        }
        let mut answers = stream::iter(changed)
            .map(|(key, project)| async move {
                let namespace = namespace_there(&key);
                let query = [("appNamespace", namespace), ("project", &*project)];
                let path = format!("/v1/applications/{}", key.name);
                client.get(&path, &query).await
            })
            .buffer_unordered(AT_ONCE);
        while let Some(answer) = answers.next().await {
            match answer {
                Ok(application) => {
                    if !self.put(&[&application]).await {
                        return Ok(false);
                    }
                }
                // Its project was deleted, it was deleted meanwhile, or it may be listed but not
                // read.
                Err(ArgoError::Status(..)) => {}
                Err(why) => return Err(why),
            }
        }
        Ok(true)
    }

    /// Processes stream messages. Returns whether the receiver is still open.
    async fn take(&mut self, messages: Vec<Value>) -> bool {
        let mut put = Vec::new();
        for message in &messages {
            let application = Json(&message["application"]);
            let key = self.key(application);
            if key.name.is_empty() {
                continue;
            }
            if message["type"] == "DELETED" {
                self.known.remove(&key);
                // Send a list rather than a deletion: the cluster's object of the same name may be
                // a different application.
                if self.tx.send(self.listed()).await.is_err() {
                    return false;
                }
            } else {
                self.known.insert(key, standing(application));
                put.push(application.0);
            }
        }
        self.stream = Talk::Heard;
        self.heard = Some(Time::now());
        put.is_empty() || self.put(&put).await
    }

    async fn put(&mut self, applications: &[&Value]) -> bool {
        let mut changes = Vec::with_capacity(applications.len());
        for one in applications {
            let mut app = self.translator.app(Json(one), AppVia::Api, &self.name);
            app.meta.key = self.key(Json(one));
            changes.push(Change::Put(Object::App(app.into())));
        }
        self.tx.send(Update::Changes(changes)).await.is_ok()
    }

    async fn live(&mut self) -> bool {
        let now = Time::now();
        self.heard = Some(now);
        let limits = self.limits();
        let state = if limits.is_empty() {
            SourceState::Live(now)
        } else {
            let why = limits.join("; ").into();
            SourceState::Limited { at: now, why }
        };
        self.tell(state).await
    }

    /// Returns the reasons why the data may be incomplete or delayed.
    fn limits(&self) -> Vec<&'static str> {
        let mut out = Vec::new();
        match (self.sees_all, self.known.is_empty()) {
            (true, _) => {}
            (false, true) => out.push("no applications are shown, but there may be many: the account has no permission to read all projects → give it the role readonly (argocd-rbac-cm)"),
            (false, false) => out.push("there may be more applications: the account has no permission to read all projects"),
        }
        if self.stream == Talk::Held {
            out.push("its event stream delivers nothing (a proxy may be buffering it), so changes appear 10 s late");
        }
        out
    }

    async fn fail(&self, why: &ArgoError, pause: Option<Duration>) -> bool {
        let retry = pause.and_then(|pause| {
            let pause = jiff::SignedDuration::try_from(pause).ok()?;
            Time::now().checked_add(pause).ok()
        });
        let said = Text::from(why.with_hint());
        let state = match (why.advice(), self.heard) {
            (Some(advice), _) => SourceState::Refused {
                why: why.to_string().into(),
                advice: advice.into(),
            },
            (None, Some(since)) => SourceState::Stale {
                since,
                why: said,
                retry,
            },
            (None, None) => SourceState::Unreachable { why: said, retry },
        };
        self.tell(state).await
    }

    async fn tell(&self, state: SourceState) -> bool {
        let status = SourceStatus {
            state,
            version: self.version.clone(),
            address: self.address.clone(),
            heard: self.heard,
        };
        let id = SourceId::Argo(self.name.clone());
        self.tx.send(Update::Source(id, status)).await.is_ok()
    }
}

fn standing(application: Json<'_>) -> Standing {
    let text = |path: &str| application.text(path).to_owned();
    (
        text("status.sync.status"),
        text("status.health.status"),
        text("status.operationState.phase"),
        text("status.operationState.startedAt"),
    )
}
