//! The client that writes to Proxmox VE: a call starts a task, and the task says what became of it.

mod request;

use std::time::Duration;

use reqwest::Method;
use secrecy::ExposeSecret;
use serde_json::Value;

use super::{
    audit::recorded,
    batch::{Executor, execute_plan},
    http,
};
use crate::{
    domain::GuestState,
    journal::Journal,
    redbutton::{
        Confirmed, DryRun, Outcome, Plan, Stop, Target,
        model::{
            guest_action::{GuestAction, snapshot_name},
            outcome::{ProgressFn, WaitResult},
        },
    },
    sources::proxmox::{Login, ProxmoxSettings, Said, data, run_state, truthy, words},
};
use request::{LiveSnapshot, PveCall};

/// An answer that takes longer is lost.
const TIMEOUT: Duration = Duration::from_secs(32);
/// Time between two looks at a task.
const LOOK: Duration = Duration::from_secs(1);
/// A task that takes longer is left to itself: a shutdown waits 180 s for its guest.
const LONGEST: Duration = Duration::from_secs(200);
/// A task that cannot be read for so long is waited for no longer.
const SILENCE: Duration = Duration::from_secs(30);
/// Time for a guest to become what its task was for.
const AFTER: Duration = Duration::from_secs(60);

/// The lock of the host's list of tasks, which is taken after a task has begun.
const TASK_LIST: &str = "/.active.lock";

/// A client that writes.
pub struct PveWriter {
    http: reqwest::Client,
    base: String,
    login: Login,
    stop: Stop,
}

enum PveResponse {
    Ok(Value),
    Rejected(String),
    /// The credentials are refused: nothing was done.
    Refused(String),
    Unknown(String),
}

impl PveResponse {
    /// What it holds, or why it holds nothing: for calls that change nothing.
    fn read(self) -> Result<Value, String> {
        match self {
            Self::Ok(value) => Ok(value),
            Self::Rejected(why) | Self::Refused(why) | Self::Unknown(why) => Err(why),
        }
    }
}

impl PveWriter {
    /// Gets ready with the settings of the reading side.
    ///
    /// # Errors
    /// What is wrong with them.
    pub fn connect(settings: &ProxmoxSettings) -> Result<Self, String> {
        let ca = settings.ca_file.as_deref();
        let (http, _) = http::client(ca, settings.fingerprint.as_deref())?;
        Ok(Self {
            http,
            base: format!("{}/api2/json", settings.url),
            login: Login::new(&settings.credentials),
            stop: Stop::default(),
        })
    }

    /// Goes no further once that is asked for.
    #[must_use]
    pub fn until(mut self, stop: Stop) -> Self {
        self.stop = stop;
        self
    }

    /// Tries a plan, and notes in it how its guests are configured. A guest has no identity but its number:
    /// only the digest tells one that was changed, or made anew, while the question stood.
    pub async fn preflight(&self, mut plan: Plan) -> (Plan, DryRun) {
        let digests = plan.targets.iter().map(|target| self.digest(target));
        let said = match futures::future::try_join_all(digests).await {
            Ok(digests) => {
                plan.digests = digests;
                self.dry_run(&plan).await
            }
            Err(why) => DryRun::Refused(why),
        };
        (plan, said)
    }

    /// Proxmox VE has no dry run: it is looked whether everything still stands as it was shown, and
    /// whether the token has the right.
    pub async fn dry_run(&self, plan: &Plan) -> DryRun {
        for target in &plan.targets {
            if let Some(why) = self.changed(target).await {
                return DryRun::Refused(why);
            }
            let call = match self.prepare(plan, target).await {
                Ok((_, _, call)) => call,
                Err(why) => return DryRun::Refused(why),
            };
            if let Some(why) = self.forbidden(&call, target).await {
                return DryRun::Refused(why);
            }
        }
        DryRun::None
    }

    /// Does what was confirmed, and tells how far it is. The intent is on the disk before the first
    /// call.
    ///
    /// # Errors
    /// When the intent cannot be written: then nothing was done.
    pub async fn execute(
        &self,
        confirmed: Confirmed,
        journal: &Journal,
        who: &str,
        on_progress: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Outcome, String> {
        let change = execute_plan(self, confirmed.plan(), on_progress);
        recorded(&confirmed, journal, who, change).await
    }

    /// Checks the result of a task that succeeded. Returns the guest's state, as an error if it is not
    /// the expected one.
    async fn verify(
        &self,
        action: GuestAction,
        snapshot: &str,
        target: &Target,
        state: String,
    ) -> Result<String, String> {
        let guest = &target.title;
        let (name, wanted) = match action {
            GuestAction::TakeSnapshot(second) => (snapshot_name(second), true),
            GuestAction::DeleteSnapshot(_) => (snapshot.to_owned(), false),
            GuestAction::Rollback(_) => {
                return Ok(format!("{guest} is back at {snapshot}; {state}"));
            }
            GuestAction::Start
            | GuestAction::Resume
            | GuestAction::Shutdown
            | GuestAction::Reboot
            | GuestAction::Stop => return Ok(state),
        };
        let rows = self.snapshots(target).await?;
        let is_there = rows.iter().any(|row| row["name"] == *name);
        let words = if is_there { "there" } else { "gone" };
        let words = format!("snapshot {name} of {guest} is {words}");
        if is_there == wanted {
            Ok(words)
        } else {
            Err(format!("its task is over, but {words}"))
        }
    }

    /// Follows a task to its end. A look that fails is made again: looking changes nothing.
    async fn follow(&self, upid: &str, on_progress: ProgressFn<'_>) -> PveResponse {
        // the node that does it stands in the name of the task
        let node = upid.split(':').nth(1).unwrap_or_default();
        let path = format!("/nodes/{node}/tasks/{upid}");
        let begun = tokio::time::Instant::now();
        let mut heard = begun;
        while begun.elapsed() < LONGEST {
            let state = match self.read(&format!("{path}/status")).await {
                Ok(state) => state,
                Err(why) => {
                    if heard.elapsed() > SILENCE {
                        return PveResponse::Unknown(format!("its task cannot be read: {why}"));
                    }
                    tokio::time::sleep(LOOK).await;
                    continue;
                }
            };
            heard = tokio::time::Instant::now();
            if state["status"] != "stopped" {
                if self.stop.is_asked() {
                    return PveResponse::Unknown("its task goes on, and is not waited for".into());
                }
                let kind = state["type"].as_str().unwrap_or("task");
                on_progress(format!("{kind} runs"));
                tokio::time::sleep(LOOK).await;
                continue;
            }
            let exit = state["exitstatus"].as_str().unwrap_or_default().to_owned();
            return match exit.as_str() {
                // its worker vanished: nobody knows how far it came
                "" | "unexpected status" => PveResponse::Unknown("its task broke off".into()),
                word if word == "OK" || word.starts_with("WARNINGS") => PveResponse::Ok(state),
                _ => PveResponse::Rejected(exit),
            };
        }
        PveResponse::Unknown(format!("it still runs after {} s", LONGEST.as_secs()))
    }

    /// Waits until a guest is as its task should have left it. Where high availability looks after
    /// it, the task ends when the wish is filed, and the guest follows later.
    async fn settled(
        &self,
        wanted: Option<&str>,
        target: &Target,
        on_progress: ProgressFn<'_>,
    ) -> Result<String, String> {
        let begun = tokio::time::Instant::now();
        loop {
            let reached = wanted.is_none()
                || matches!(self.standing(target).await, Ok(state) if Some(run_state(&state)) == wanted);
            let now = self.look(target).await;
            if reached {
                return Ok(now);
            }
            if begun.elapsed() >= AFTER || self.stop.is_asked() {
                return Err(format!("its task is over, but {now}"));
            }
            on_progress(now);
            tokio::time::sleep(LOOK).await;
        }
    }

    /// The action, its snapshot and its request for one target of a plan.
    async fn prepare(
        &self,
        plan: &Plan,
        target: &Target,
    ) -> Result<(GuestAction, LiveSnapshot, PveCall), String> {
        let action = GuestAction::of(plan.verb).ok_or("guests of Proxmox VE have no such call")?;
        let snapshot = self.snapshot(action, target).await?;
        // a typed rollback starts the guest, or not, by its own options and privileges
        let status = target.version.split(',').next().unwrap_or_default();
        let restart = GuestState::new(status, "").is_powered_on() && !plan.runs_as_typed;
        let call = request::call(action, &snapshot, restart);
        Ok((action, snapshot, call))
    }

    /// The snapshot that an action acts on, found by its time: a newer one may have the same name.
    async fn snapshot(&self, action: GuestAction, target: &Target) -> Result<LiveSnapshot, String> {
        let Some(second) = action.snapshot() else {
            return Ok(LiveSnapshot::default());
        };
        let rows = self.snapshots(target).await?;
        let row = rows
            .iter()
            .find(|row| row["snaptime"].as_i64() == Some(second))
            .ok_or("the snapshot is gone")?;
        if let (GuestAction::Rollback(_), Some(state)) = (action, row["snapstate"].as_str()) {
            return Err(format!("the snapshot is unfinished ({state})"));
        }
        Ok(LiveSnapshot {
            name: row["name"].as_str().unwrap_or_default().to_owned(),
            has_memory: truthy(&row["vmstate"]),
        })
    }

    async fn snapshots(&self, target: &Target) -> Result<Vec<Value>, String> {
        match self.read(&format!("{}/snapshot", target.uid)).await {
            Ok(Value::Array(rows)) => Ok(rows),
            Ok(_) => Ok(Vec::new()),
            Err(why) => Err(format!("its snapshots could not be looked at: {why}")),
        }
    }

    /// Why who is logged in may not. What cannot be found out is left to the call itself.
    async fn forbidden(&self, call: &PveCall, target: &Target) -> Option<String> {
        let place = format!("/vms/{}", target.object.key.name);
        let path = format!("/access/permissions?path={place}");
        let rights = self.read(&path).await.ok()?;
        let held = &rights[place.as_str()];
        let is_held = |privilege: &&str| !held[*privilege].is_null();
        let mut needed = call.privileges.iter();
        let missing = needed.find(|any| !any.iter().any(is_held))?.first()?;
        let who = if self.login.is_by_ticket() {
            "user"
        } else {
            "token"
        };
        Some(format!("the {who} lacks {missing} on {place}"))
    }

    async fn standing(&self, target: &Target) -> Result<Value, String> {
        self.read(&format!("{}/status/current", target.uid)).await
    }

    async fn digest(&self, target: &Target) -> Result<String, String> {
        match self.read(&format!("{}/config", target.uid)).await {
            Ok(config) => Ok(config["digest"].as_str().unwrap_or_default().to_owned()),
            Err(why) => Err(format!("it could not be looked at: {why}")),
        }
    }

    /// Why it is not configured as it was shown.
    async fn reconfigured(&self, target: &Target, shown: &str) -> Option<String> {
        match self.digest(target).await {
            Ok(now) => {
                (now != shown).then(|| "its configuration changed since it was shown".into())
            }
            Err(why) => Some(why),
        }
    }

    /// Why it is not as it was shown.
    async fn changed(&self, target: &Target) -> Option<String> {
        match self.standing(target).await {
            Ok(state) => {
                let now = words(&state);
                (now != target.version)
                    .then(|| format!("it changed: it was {}, now it is {now}", target.version))
            }
            Err(why) => Some(format!("it could not be looked at: {why}")),
        }
    }

    /// What it looks like now, in words.
    async fn look(&self, target: &Target) -> String {
        match self.standing(target).await {
            Ok(state) => format!("{} is {}", target.title, words(&state)),
            Err(why) => format!("{} could not be looked at: {why}", target.title),
        }
    }

    /// What a path tells. A ticket that is refused before its time is exchanged for a new one.
    async fn read(&self, path: &str) -> Result<Value, String> {
        let held = self.login.is_by_ticket();
        match self.send(Method::GET, path, &[]).await {
            PveResponse::Refused(_) if held => self.send(Method::GET, path, &[]).await.read(),
            answer => answer.read(),
        }
    }

    /// Makes sure that there is a ticket that is not old, where one is needed.
    async fn log_in(&self) -> Result<(), String> {
        let Some((username, password)) = self.login.due(tokio::time::Instant::now()) else {
            return Ok(());
        };
        let form = [
            ("username", username.as_str()),
            ("password", password.expose_secret()),
        ];
        let request = self.http.post(format!("{}/access/ticket", self.base));
        let taken = match answer(request.form(&form)).await.read() {
            Ok(ticket) => self.login.take(&ticket).map_err(ToOwned::to_owned),
            Err(why) => Err(why),
        };
        taken.map_err(|why| {
            // an old ticket may be refused: the next try is made with the password
            self.login.forget();
            format!("the login failed: {why}")
        })
    }

    async fn send(&self, method: Method, path: &str, form: &[(&str, String)]) -> PveResponse {
        if let Err(why) = self.log_in().await {
            return PveResponse::Rejected(why);
        }
        let writes = method != Method::GET;
        let mut request = self
            .http
            .request(method.clone(), format!("{}{path}", self.base))
            .headers(self.login.headers(writes));
        if method == Method::POST {
            request = request.form(form);
        }
        let said = answer(request).await;
        if matches!(said, PveResponse::Refused(_)) {
            self.login.forget();
        }
        said
    }
}

impl Executor for PveWriter {
    async fn execute_one(
        &self,
        plan: &Plan,
        nth: usize,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        let target = &plan.targets[nth];
        // these calls take no preconditions: it is looked at just before
        if let Some(why) = self.changed(target).await {
            return WaitResult::Failed(format!("{why}; nothing was done"));
        }
        if let Some(shown) = plan.digests.get(nth)
            && let Some(why) = self.reconfigured(target, shown).await
        {
            return WaitResult::Failed(format!("{why}; nothing was done"));
        }
        let (action, snapshot, call) = match self.prepare(plan, target).await {
            Ok(prepared) => prepared,
            Err(why) => return WaitResult::Failed(format!("{why}; nothing was done")),
        };
        let path = format!("{}/{}", target.uid, call.path);
        let upid = match self.send(call.method, &path, &call.form).await {
            PveResponse::Ok(upid) => upid.as_str().unwrap_or_default().to_owned(),
            PveResponse::Rejected(why) | PveResponse::Refused(why) => {
                return WaitResult::Failed(why);
            }
            PveResponse::Unknown(why) => {
                let now = self.look(target).await;
                return WaitResult::Open(format!("the answer was lost ({why}); now {now}"));
            }
        };
        match self.follow(&upid, on_progress).await {
            PveResponse::Ok(_) => {
                let verified = async {
                    let state = self.settled(call.end_status, target, on_progress).await?;
                    self.verify(action, &snapshot.name, target, state).await
                };
                match verified.await {
                    Ok(words) => WaitResult::Reached(words),
                    Err(words) if self.stop.is_asked() => WaitResult::Stopped(words),
                    Err(words) => WaitResult::Open(words),
                }
            }
            PveResponse::Rejected(why) | PveResponse::Refused(why) => WaitResult::Failed(why),
            PveResponse::Unknown(why) => {
                let words = format!("{why} (task {upid}); now {}", self.look(target).await);
                match self.stop.is_asked() {
                    true => WaitResult::Stopped(words),
                    false => WaitResult::Open(words),
                }
            }
        }
    }

    fn stop(&self) -> &Stop {
        &self.stop
    }
}

/// Sends a request, and reads what is said to it.
async fn answer(request: reqwest::RequestBuilder) -> PveResponse {
    let response = match request.timeout(TIMEOUT).send().await {
        Ok(response) => response,
        Err(why) if why.is_connect() => return PveResponse::Rejected("not reached".into()),
        Err(why) if why.is_timeout() => return PveResponse::Unknown("no answer in time".into()),
        Err(_) => return PveResponse::Unknown("the connection broke".into()),
    };
    match data(response).await {
        Ok(data) => PveResponse::Ok(data),
        Err(Said::Broken(_) | Said::Garbled(_)) => {
            PveResponse::Unknown("the answer broke off".into())
        }
        // the hop behind the API did not answer: it may have begun
        Err(Said::Status(code @ 595..=599, words)) => {
            PveResponse::Unknown(format!("{code} {words}"))
        }
        // so has a task that could not be put into the list of tasks in time
        Err(Said::Status(500, words)) if words.contains(TASK_LIST) => PveResponse::Unknown(words),
        Err(Said::Status(401, words)) => PveResponse::Refused(format!("{words} (401)")),
        Err(Said::Status(code, words)) => PveResponse::Rejected(format!("{words} ({code})")),
    }
}
