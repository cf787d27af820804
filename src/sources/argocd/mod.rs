//! Watches applications through the Argo CD API. The event stream is backed by a relist every few
//! minutes, because the server loses events between its initial replay and its subscription.

mod captured;
mod cli_config;
mod client;
mod details;
mod feed;
mod settings;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures::{FutureExt, StreamExt, stream};
use secrecy::SecretString;
use serde_json::Value;
use tokio::{sync::mpsc, task::JoinSet, time::Instant};

use crate::{
    domain::{
        App, AppVia, Backoff, Key, Object, Text, Time, key_of_instance, namespace_there, redacted,
    },
    inventory::{ObjectChange, SourceId, SourceState, SourceStatus, Update},
    sources::{
        kube::{Json, Translator},
        resume::resumed,
        state_log::StateLog,
        timeout,
    },
};
use client::Client;
use feed::read;

pub(crate) use captured::manifest;
pub(crate) use captured::{Captured, capture};
pub(crate) use cli_config::{CLI_FILES, cli_server, cli_token, is_same_server};
pub(crate) use client::ArgoError;
pub use details::details;
pub use settings::{ArgoSettings, Credentials, Session};

/// Interval between health checks.
const HEALTH_CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// Backoff after failures.
const BACKOFF: Backoff = Backoff::from_secs(1, 30);
/// Backoff after a rejected password. Five wrong passwords within 300 s lock the account.
const PASSWORD_BACKOFF: Duration = Duration::from_secs(90);
/// Backoff after a rejected token, which cannot lock the account.
const TOKEN_BACKOFF: Duration = Duration::from_secs(15);
/// A stream that lasted this long was closed by an intermediary, and is reopened immediately.
const STABLE_STREAM_AGE: Duration = Duration::from_secs(5);
/// Delay before the first relist, and the interval between relists while the stream delivers
/// nothing.
const POLL_INTERVAL: Duration = Duration::from_secs(10);
/// Time allowed for the replay of one application. The first relist waits for the replay.
const REPLAY_TIME_PER_APP: Duration = Duration::from_millis(10);
/// Number of applications that are read concurrently.
const CONCURRENT_READS: usize = 8;

/// Fields requested in a list: enough to detect a lost event. The server silently drops keys that
/// it does not support.
const LIST_FIELDS: &str = "items.metadata.name,items.metadata.namespace,items.spec.project,items.status.sync.status,items.status.health,items.status.operationState.phase,items.status.operationState.startedAt";

/// Converts the JSON of the Argo CD API or of a Kubernetes object to an application.
pub fn application(object: &Value, via: AppVia) -> App {
    Translator::default().app(Json(object), via, "")
}

/// Returns the token of the current session, logging in first if there is none.
///
/// # Errors
/// If no token can be obtained.
pub async fn session_token(settings: &ArgoSettings) -> Result<SecretString, ArgoError> {
    let client = Client::new(settings)?;
    client.log_in().await?;
    client.token().ok_or(ArgoError::NoToken)
}

/// Returns the versions of Argo CD and of its tools. The latter need a login.
pub(crate) async fn versions(settings: &ArgoSettings) -> Result<Value, ArgoError> {
    let client = Client::new(settings)?;
    client.log_in().await?;
    client.get_once("/version", &[]).await
}

/// Measures a request for the version, on a new connection. Returns `None` if it fails.
pub(crate) async fn latency(settings: &ArgoSettings) -> Option<Duration> {
    let client = Client::new(settings).ok()?;
    timeout::latency(client.get_once("/version", &[])).await
}

/// Asks for the version after `delay`, and returns the time that the response took.
async fn check_health(
    client: &Client,
    delay: Duration,
    limit: Duration,
) -> Result<Duration, ArgoError> {
    tokio::time::sleep(delay).await;
    let started = Instant::now();
    client.get_with_timeout("/version", &[], limit).await?;
    Ok(started.elapsed())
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

async fn run(settings: ArgoSettings, qualify_keys: bool, tx: mpsc::Sender<Update>) {
    let log = StateLog::new(&SourceId::Argo(settings.name.as_str().into()));
    log.connecting(&settings.url, settings.credentials.method());
    let mut watcher = ArgoWatcher {
        log,
        name: settings.name.as_str().into(),
        qualify_keys,
        address: settings.url.as_str().into(),
        version: Text::default(),
        last_contact: None,
        relist: settings.relist,
        known: BTreeMap::new(),
        stream: AppStreamState::Waiting,
        sees_all: true,
        translator: Translator::default(),
        tx,
    };
    let client = match Client::new(&settings) {
        Ok(client) => client,
        Err(err) => {
            watcher.report_failure(&err, None).await;
            return;
        }
    };
    let mut failures = 0;
    loop {
        let started = Instant::now();
        let ended = tokio::select! {
            ended = watcher.session(&client) => ended,
            () = resumed() => Err(ArgoError::Resumed),
        };
        let err = match ended {
            Ok(()) => return,
            // If the server itself is down, the next session reports that.
            Err(ArgoError::StreamClosed(reason)) if started.elapsed() > STABLE_STREAM_AGE => {
                tracing::debug!(instance = settings.name, reason = ?redacted(reason), "stream restarts");
                continue;
            }
            Err(err) => err,
        };
        let backoff = if matches!(err, ArgoError::Refused(_) | ArgoError::Login(_)) {
            client.log_out();
            // Whatever fails next waits the longest, because each attempt may log in.
            failures = u32::MAX;
            match settings.credentials {
                Credentials::Password { .. } => PASSWORD_BACKOFF,
                Credentials::Token(_) | Credentials::Cli { .. } => TOKEN_BACKOFF,
            }
        } else {
            // The session was healthy for a while, so reset the backoff.
            if started.elapsed() > BACKOFF.longest {
                failures = 0;
            }
            BACKOFF.delay(failures)
        };
        let wait = backoff.mul_f64(1.0 + fastrand::f64() / 5.0);
        tracing::debug!(instance = settings.name, error = ?redacted(&err), retry_ms = wait.as_millis(), "session failed");
        if !watcher.report_failure(&err, Some(wait)).await {
            return;
        }
        failures = failures.saturating_add(1);
        tokio::select! {
            () = tokio::time::sleep(wait) => {}
            () = watcher.tx.closed() => return,
        }
    }
}

/// The status fields of an application that a list returns: sync, health, operation phase and
/// start.
type AppSummary = (String, String, String, String);

/// The state of the application stream in the current session.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AppStreamState {
    /// No message has arrived yet.
    Waiting,
    /// Messages are arriving.
    Active,
    /// No message has arrived, although there are applications.
    Stalled,
}

struct ArgoWatcher {
    log: StateLog,
    name: Text,
    /// Whether the keys of its applications include the instance name.
    qualify_keys: bool,
    address: Text,
    version: Text,
    last_contact: Option<Time>,
    relist: Duration,
    known: BTreeMap<Key, AppSummary>,
    stream: AppStreamState,
    /// Whether the account may read the applications of all projects.
    sees_all: bool,
    translator: Translator,
    tx: mpsc::Sender<Update>,
}

impl ArgoWatcher {
    fn key(&self, meta: Json<'_>) -> Key {
        let key = Key::new(meta.text("metadata.namespace"), meta.text("metadata.name"));
        if self.qualify_keys {
            key_of_instance(&key, &self.name)
        } else {
            key
        }
    }

    /// Verifies the login, then reads the server version and the account's permissions. Returns the
    /// time that those took.
    async fn handshake(&mut self, client: &Client) -> Result<Duration, ArgoError> {
        client.log_in().await?;
        // This endpoint does not reject an invalid login; it returns an empty response.
        let path = "/v1/session/userinfo";
        let is_logged_in = |user: &Value| user["loggedIn"].as_bool() == Some(true);
        let mut user = client.get_once(path, &[]).await?;
        if !is_logged_in(&user) && client.log_in_again().await? {
            user = client.get_once(path, &[]).await?;
        }
        if !is_logged_in(&user) {
            return Err(ArgoError::Refused(
                "not logged in: the token is expired, revoked, or not issued by this server".into(),
            ));
        }
        let started = Instant::now();
        let (version, sees_all) = tokio::join!(
            client.get_once("/version", &[]),
            // A list silently omits the applications that the account may not read.
            client.get_once("/v1/account/can-i/applications/get/*%2F*", &[]),
        );
        self.version = version?["Version"].as_str().unwrap_or_default().into();
        self.sees_all = match sees_all {
            Ok(response) => response["value"] != "no",
            Err(ArgoError::Status(status, _)) if !matches!(status, 429 | 502..=504) => true,
            Err(err) => return Err(err),
        };
        Ok(started.elapsed())
    }

    /// Runs from login until the first failure. Returns `Ok` when the receiver is dropped.
    async fn session(&mut self, client: &Client) -> Result<(), ArgoError> {
        // The connections of the last session may be dead. The health check keeps one to itself, which
        // a change of the network silences together with the stream's.
        let checker = &client.reconnected()?;
        let client = &Arc::new(client.reconnected()?);
        let latency = self.handshake(client).await?;
        if self.stream == AppStreamState::Active {
            self.stream = AppStreamState::Waiting;
        }
        for (key, _) in self.list(client).await? {
            // The stream delivers the full application. If it does not, the next list detects that.
            self.known.insert(key, AppSummary::default());
        }
        let (events, mut feed) = mpsc::channel(64);
        let mut reading = JoinSet::new();
        tracing::debug!(instance = &*self.name, "starting the application stream");
        reading.spawn(read(client.clone(), events).boxed());
        let replay =
            REPLAY_TIME_PER_APP.saturating_mul(u32::try_from(self.known.len()).unwrap_or(u32::MAX));
        let mut relist = Instant::now() + self.relist.min(POLL_INTERVAL + replay + latency);
        let mut last_message = Instant::now();
        let mut silence = client.timeout.after_contact(latency);
        // It runs beside the stream, whose messages must not wait for it on a slow link.
        let mut health_check = Box::pin(check_health(checker, Duration::ZERO, silence));
        loop {
            let open = tokio::select! {
                event = feed.recv() => match event {
                    Some(Ok(messages)) => {
                        last_message = Instant::now();
                        self.handle_messages(messages).await
                    }
                    Some(Err(err)) => return Err(err),
                    None => return Err(ArgoError::StreamClosed("the stream ended".into())),
                },
                checked = &mut health_check => {
                    match checked {
                        Ok(latency) => silence = client.timeout.after_contact(latency),
                        // A server that is busy streaming thousands of applications is not down.
                        Err(ArgoError::Transport(_) | ArgoError::TimedOut) if last_message.elapsed() < silence => {}
                        Err(err) => return Err(err),
                    }
                    health_check.set(check_health(checker, HEALTH_CHECK_INTERVAL, silence));
                    self.report_live().await
                }
                () = tokio::time::sleep_until(relist) => {
                    let mut listing = Box::pin(self.reconcile(client));
                    let open = loop {
                        tokio::select! {
                            open = &mut listing => break open?,
                            checked = &mut health_check => checked?,
                        };
                        health_check.set(check_health(checker, HEALTH_CHECK_INTERVAL, silence));
                    };
                    drop(listing);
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
        let interval = match self.stream {
            AppStreamState::Stalled => self.relist.min(POLL_INTERVAL),
            AppStreamState::Waiting | AppStreamState::Active => self.relist,
        };
        interval.mul_f64(1.0 + fastrand::f64() / 10.0)
    }

    /// Lists the applications and removes deleted ones. Returns the key and project of each changed
    /// one.
    async fn list(&mut self, client: &Client) -> Result<Vec<(Key, String)>, ArgoError> {
        let response = client
            .get("/v1/applications", &[("fields", LIST_FIELDS)])
            .await?;
        let mut changed = Vec::new();
        let mut known = BTreeMap::new();
        for item in Json(&response).list("items") {
            let key = self.key(item);
            let summary = summarize(item);
            if self.known.get(&key) != Some(&summary) {
                changed.push((key.clone(), item.text("spec.project").to_owned()));
            }
            known.insert(key, summary);
        }
        tracing::debug!(
            instance = &*self.name,
            applications = known.len(),
            changed = changed.len(),
            "list completed"
        );
        self.known = known;
        // A closed channel is detected in the next iteration of the loop.
        self.tx.send(self.listed()).await.ok();
        self.report_live().await;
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
        if self.stream == AppStreamState::Waiting && !self.known.is_empty() {
            self.stream = AppStreamState::Stalled;
        }
        let mut responses = stream::iter(changed)
            .map(|(key, project)| async move {
                let namespace = namespace_there(&key);
                let query = [("appNamespace", namespace), ("project", &*project)];
                let path = format!("/v1/applications/{}", key.name);
                client.get(&path, &query).await
            })
            .buffer_unordered(CONCURRENT_READS);
        while let Some(response) = responses.next().await {
            match response {
                Ok(application) => {
                    if !self.put(&[&application]).await {
                        return Ok(false);
                    }
                }
                // Its project was deleted, it was deleted meanwhile, or it may be listed but not
                // read.
                Err(ArgoError::Status(..)) => {}
                Err(err) => return Err(err),
            }
        }
        Ok(true)
    }

    /// Processes stream messages. Returns whether the receiver is still open.
    async fn handle_messages(&mut self, messages: Vec<Value>) -> bool {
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
                self.known.insert(key, summarize(application));
                put.push(application.0);
            }
        }
        self.stream = AppStreamState::Active;
        self.last_contact = Some(Time::now());
        put.is_empty() || self.put(&put).await
    }

    async fn put(&mut self, applications: &[&Value]) -> bool {
        let mut changes = Vec::with_capacity(applications.len());
        for application in applications {
            let mut app = self
                .translator
                .app(Json(application), AppVia::Api, &self.name);
            app.meta.key = self.key(Json(application));
            changes.push(ObjectChange::Put(Object::App(app.into())));
        }
        self.translator.sweep_if_grown();
        self.tx.send(Update::Changes(changes)).await.is_ok()
    }

    async fn report_live(&mut self) -> bool {
        let now = Time::now();
        self.last_contact = Some(now);
        let limits = self.limits();
        let state = if limits.is_empty() {
            SourceState::Live(now)
        } else {
            let reason = limits.join("; ").into();
            SourceState::Limited {
                at: now,
                why: reason,
            }
        };
        self.send_status(state).await
    }

    /// Returns the reasons why the data may be incomplete or delayed.
    fn limits(&self) -> Vec<&'static str> {
        let mut out = Vec::new();
        match (self.sees_all, self.known.is_empty()) {
            (true, _) => {}
            (false, true) => out.push("no applications are shown, but there may be many: the account has no permission to read all projects → give it the role readonly (in a new key policy.NAME.csv of argocd-rbac-cm)"),
            (false, false) => out.push("there may be more applications: the account has no permission to read all projects"),
        }
        if self.stream == AppStreamState::Stalled {
            out.push("its event stream delivers nothing (a proxy may be buffering it), so changes appear 10 s late");
        }
        out
    }

    async fn report_failure(&mut self, err: &ArgoError, pause: Option<Duration>) -> bool {
        let retry = pause.and_then(|pause| {
            let pause = jiff::SignedDuration::try_from(pause).ok()?;
            Time::now().checked_add(pause).ok()
        });
        let message = Text::from(err.with_hint());
        if matches!(err, ArgoError::TimedOut) {
            timeout::mark_timeout(&self.tx, &message).await;
        }
        let state = match (err.advice(), self.last_contact) {
            (Some(advice), _) => SourceState::Refused {
                why: err.to_string().into(),
                advice: advice.into(),
            },
            (None, Some(since)) => SourceState::Stale {
                since,
                why: message,
                retry,
            },
            (None, None) => SourceState::Unreachable {
                why: message,
                retry,
            },
        };
        self.send_status(state).await
    }

    async fn send_status(&mut self, state: SourceState) -> bool {
        self.log.record(&state);
        let status = SourceStatus {
            state,
            version: self.version.clone(),
            address: self.address.clone(),
            heard: self.last_contact,
        };
        let id = SourceId::Argo(self.name.clone());
        self.tx.send(Update::Source(id, status)).await.is_ok()
    }
}

fn summarize(application: Json<'_>) -> AppSummary {
    let text = |path: &str| application.text(path).to_owned();
    (
        text("status.sync.status"),
        text("status.health.status"),
        text("status.operationState.phase"),
        text("status.operationState.startedAt"),
    )
}
