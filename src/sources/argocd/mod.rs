//! Argo CD by its own API: applications as a stream of events, listed anew every few minutes,
//! since the server loses what happens between its replay and its subscription.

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

/// Time between two looks whether the server still answers.
const PULSE: Duration = Duration::from_secs(3);
/// How long the pulse may take.
const PULSE_PATIENCE: Duration = Duration::from_secs(4);
/// How long the first answers may take, which need no work.
const SOON: Duration = Duration::from_secs(8);
/// Longest pause after failures.
const LONGEST: Duration = Duration::from_secs(30);
/// Pause after a refused password: five wrong ones within 300 s lock an account out.
const REFUSED: Duration = Duration::from_secs(90);
/// Pause after a refused token, which locks nobody out.
const OVER: Duration = Duration::from_secs(15);
/// A stream that lasted this long was cut by something on the way, and is opened again at once.
const STEADY: Duration = Duration::from_secs(5);
/// Time until the first list after that with which it began, and between two while the stream says
/// nothing.
const POLL: Duration = Duration::from_secs(10);
/// What the replay of one application may take: the list that looks for what is missing waits for it.
const REPLAYED: Duration = Duration::from_millis(10);
/// Applications that are read at the same time.
const AT_ONCE: usize = 8;

/// What the list is asked for: enough to see that an event was lost. Other keys vanish silently.
const LISTED: &str = "items.metadata.name,items.metadata.namespace,items.spec.project,items.status.sync.status,items.status.health,items.status.operationState.phase,items.status.operationState.startedAt";

/// An application from the JSON of the API or of its Kubernetes object.
#[must_use]
pub fn application(object: &Value, via: AppVia) -> App {
    Translator::default().app(Json(object), via, "")
}

/// The token to call an instance with: that of the session that lasts, or of a new one.
///
/// # Errors
/// Why there is none, in words.
pub async fn token(settings: &ArgoSettings) -> Result<SecretString, String> {
    let client = Client::new(settings).map_err(|why| why.to_string())?;
    client.log_in().await.map_err(|why| why.to_string())?;
    client
        .token()
        .ok_or_else(|| "the login gave no token".to_owned())
}

/// Follows an instance until nobody listens any more.
pub async fn follow(settings: ArgoSettings, tx: mpsc::Sender<Update>) {
    run(settings, false, tx).await;
}

/// The same for an instance beside another one: the keys of its applications carry its name, for both
/// may have applications of the same namespace and name.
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
            // if it is the server that is gone, the next session tells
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
            // it was well for a while: begin with short pauses again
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

/// How an application stands, as far as a list tells.
type Standing = (String, String, String, String);

/// What the stream of applications has said in this session.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Talk {
    /// Nothing yet.
    Awaited,
    /// It tells what happens.
    Heard,
    /// Nothing, although there are applications.
    Held,
}

struct Follower {
    name: Text,
    /// The keys of its applications carry its name.
    apart: bool,
    address: Text,
    version: Text,
    heard: Option<Time>,
    relist: Duration,
    known: BTreeMap<Key, Standing>,
    stream: Talk,
    /// The account may read the applications of all projects.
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

    /// Finds out whether the login counts, what it may see, and who answers.
    async fn greet(&mut self, client: &Client) -> Result<(), ArgoError> {
        client.log_in().await?;
        // this call never fails: without a valid login it is empty
        let path = "/v1/session/userinfo";
        let is_in = |user: &Value| user["loggedIn"].as_bool() == Some(true);
        let mut user = client.get_within(path, &[], SOON).await?;
        if !is_in(&user) && client.log_in_anew().await? {
            user = client.get_within(path, &[], SOON).await?;
        }
        if !is_in(&user) {
            return Err(ArgoError::Refused(
                "not logged in: the token is expired, revoked, or not one of this server".into(),
            ));
        }
        let version = client.get_within("/version", &[], SOON).await?;
        self.version = version["Version"].as_str().unwrap_or_default().into();
        // the list leaves out what may not be read, and says nothing of it
        let path = "/v1/account/can-i/applications/get/*%2F*";
        self.sees_all = match client.get_within(path, &[], SOON).await {
            Ok(answer) => answer["value"] != "no",
            Err(ArgoError::Status(..)) => true,
            Err(why) => return Err(why),
        };
        Ok(())
    }

    /// From the login to the first failure; `Ok` when nobody listens any more.
    async fn session(&mut self, client: &Arc<Client>) -> Result<(), ArgoError> {
        self.greet(client).await?;
        if self.stream == Talk::Heard {
            self.stream = Talk::Awaited;
        }
        for (key, _) in self.list(client).await? {
            // the stream tells the rest of it; if it does not, the next list finds that out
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
                        // a server that is busy with the stream of thousands is no dead one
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

    /// Until the next list; up to a tenth more, so that several consoles do not ask at once.
    fn next_list(&self) -> Duration {
        let calm = match self.stream {
            Talk::Held => self.relist.min(POLL),
            Talk::Awaited | Talk::Heard => self.relist,
        };
        calm.mul_f64(1.0 + fastrand::f64() / 10.0)
    }

    /// What there is now; applications that are gone go.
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
        // a closed channel is noticed at the next turn of the loop
        self.tx.send(self.listed()).await.ok();
        self.live().await;
        Ok(changed)
    }

    /// All that there are.
    fn listed(&self) -> Update {
        Update::AppsListed {
            instance: self.name.clone(),
            keys: self.known.keys().cloned().collect(),
        }
    }

    /// Lists anew and reads what the stream did not tell. Says whether somebody listens.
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
                // its project is gone, it went meanwhile, or it may be listed but not read
                Err(ArgoError::Status(..)) => {}
                Err(why) => return Err(why),
            }
        }
        Ok(true)
    }

    /// Takes in messages of the stream. Says whether somebody listens.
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
                // its object in the cluster may be another one's of the same name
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

    /// What keeps it from telling everything, at once.
    fn limits(&self) -> Vec<&'static str> {
        let mut out = Vec::new();
        match (self.sees_all, self.known.is_empty()) {
            (true, _) => {}
            (false, true) => out.push("no application is shown, and there may be many: the account may not read those of all projects → give it the role readonly (argocd-rbac-cm)"),
            (false, false) => out.push("there may be more applications: the account may not read those of all projects"),
        }
        if self.stream == Talk::Held {
            out.push("its stream of changes says nothing (a proxy may hold it back), so changes are seen 10 s late");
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
