//! The client that writes to Argo CD. Its calls take no preconditions: an application is looked at
//! just before, and what is filed is followed to its end.

pub(super) mod operation;
pub(super) mod request;

use std::time::Duration;

use serde_json::Value;

use super::{
    audit::recorded,
    batch::{Executor, execute_plan},
    kube::app_deletion::approved,
};
use crate::{
    domain::AppVia,
    journal::Journal,
    redbutton::{
        Confirmed, DryRun, Fact, Outcome, Plan, Shown, Stop, SyncOptions, Target, Verb, Weight,
        exec::response::Response,
        model::{
            batch::{self, ObjectImpact},
            outcome::{ProgressFn, WaitResult},
            spec::Completion,
        },
    },
    sources::argocd::{ArgoSettings, application},
};
use operation::{Looks, done, dropped, follow, state, verdict, watch_operation};
use request::{ArgoCall, Place, Sender, call, right, rollback, sync};

/// An answer that takes longer is lost. A refresh blocks until the controller has done it.
const TIMEOUT: Duration = Duration::from_secs(30);
/// A dry run that takes longer waits for something.
const DRY_RUN: Duration = Duration::from_secs(40);

/// A client that writes.
pub struct ArgoWriter {
    sender: Sender,
    stop: Stop,
}

/// One application and what asks for it.
struct At<'a> {
    sender: &'a Sender,
    place: Place,
    stop: &'a Stop,
}

impl Looks for At<'_> {
    async fn look_again(&self) -> Response {
        self.sender.send(&self.place.read()).await
    }

    async fn left(&self, _: &Value) -> Vec<String> {
        let Response::Ok(tree) = self.sender.send(&self.place.part("/resource-tree")).await else {
            return Vec::new();
        };
        let nodes = tree["nodes"].as_array().into_iter().flatten();
        // what these made goes with them
        nodes
            .filter(|node| node["parentRefs"].is_null())
            .map(|node| {
                let word = |field: &str| node[field].as_str().unwrap_or_default();
                format!("{} {}", word("kind"), word("name"))
            })
            .collect()
    }

    fn stop(&self) -> &Stop {
        self.stop
    }
}

impl ArgoWriter {
    /// Gets ready with the settings of the reading side.
    ///
    /// # Errors
    /// What is wrong with them, or that the login was refused.
    pub async fn connect(settings: &ArgoSettings) -> Result<Self, String> {
        Ok(Self {
            sender: Sender::connect(settings, TIMEOUT).await?,
            stop: Stop::default(),
        })
    }

    /// Goes no further once that is asked for.
    #[must_use]
    pub fn until(mut self, stop: Stop) -> Self {
        self.stop = stop;
        self
    }

    /// Another time after which an answer counts as lost.
    #[must_use]
    pub const fn with_patience(mut self, timeout: Duration) -> Self {
        self.sender.timeout = timeout;
        self
    }

    /// Tries a plan without doing it: who asks and what he may, whether all stands as it was shown,
    /// whether a window is closed, and a dry run where Argo CD has one. What is found out is added
    /// to the plan.
    pub async fn preflight(&self, mut plan: Plan) -> (Plan, DryRun) {
        let known = std::mem::take(&mut plan.impact);
        let (mut said, mut own) = (DryRun::None, Vec::new());
        for (target, shown) in pairs(&plan) {
            let tried = self.tried(&mut plan, &target, &shown).await;
            own.push(ObjectImpact {
                name: target.object.key.to_string(),
                facts: std::mem::take(&mut plan.impact),
            });
            let is_refused = tried.is_err();
            said = tried.unwrap_or_else(|why| why);
            if is_refused {
                break;
            }
        }
        plan.impact = known;
        plan.impact.extend(batch::together(&own));
        plan.sort();
        (plan, said)
    }

    async fn tried(
        &self,
        plan: &mut Plan,
        target: &Target,
        shown: &Shown,
    ) -> Result<DryRun, DryRun> {
        let at = self.at(target, shown);
        self.rights(plan, &at.place, shown).await?;
        let found = self.unchanged(plan.verb, target, shown, &at).await?;
        if matches!(plan.verb, Verb::Sync(_) | Verb::Rollback(_)) {
            self.windows(plan, &at.place).await?;
        }
        let tried = match plan.verb {
            Verb::Sync(options) if !options.dry_run => {
                let dry = SyncOptions {
                    dry_run: true,
                    ..options
                };
                sync(&at.place, dry, &plan.apps.resources, own_options(&found))
            }
            Verb::Rollback(id) => rollback(&at.place, id, true),
            _ => return Ok(DryRun::None),
        };
        self.dry(plan, &at, &tried).await
    }

    /// Who asks, and whether he may.
    async fn rights(&self, plan: &mut Plan, place: &Place, shown: &Shown) -> Result<(), DryRun> {
        let user = good(self.get("/session/userinfo").await)?;
        if user["loggedIn"] != true {
            return Err(DryRun::Refused(
                "not logged in: the token is expired, revoked, or not one of this server".into(),
            ));
        }
        let name = user["username"].as_str().unwrap_or_default();
        let needed = right(plan.verb);
        let path = format!(
            "/account/can-i/applications/{needed}/{}/{}",
            place.project, shown.named
        );
        let may = good(self.get(&path).await)?;
        let what = format!("{needed} {}/{}", place.project, shown.named);
        if may["value"] == "no" {
            return Err(DryRun::Refused(format!(
                "permission denied: {name} may not {what}"
            )));
        }
        let text = format!("Argo CD knows you as {name}, who may {what}");
        let several = format!("are yours to {needed}: Argo CD knows you as {name}");
        plan.impact
            .push(Fact::new(Weight::Plain, text).of_several(several));
        Ok(())
    }

    /// The application, where it is as it was shown.
    async fn unchanged(
        &self,
        verb: Verb,
        target: &Target,
        shown: &Shown,
        at: &At<'_>,
    ) -> Result<Value, DryRun> {
        let found = good(at.look_again().await)?;
        shown.check(target, &found, AppVia::Api, verb)?;
        Ok(found)
    }

    /// Whether a sync window is closed.
    async fn windows(&self, plan: &mut Plan, place: &Place) -> Result<(), DryRun> {
        let said = match self.sender.send(&place.part("/syncwindows")).await {
            Response::Ok(said) => said,
            Response::Unknown(why) => return Err(DryRun::Unknown(why)),
            Response::Rejected(_, why) => {
                let text = format!("sync windows could not be read: {why}");
                plan.fact(Weight::Unknown, text);
                return Ok(());
            }
        };
        if said["canSync"] == true {
            return Ok(());
        }
        let denying: Vec<String> = said["activeWindows"]
            .as_array()
            .into_iter()
            .flatten()
            .map(window)
            .collect();
        Err(DryRun::Refused(format!(
            "blocked by a sync window: {}",
            denying.join(", ")
        )))
    }

    /// Lets Argo CD try it, and says what would come of it.
    async fn dry(&self, plan: &mut Plan, at: &At<'_>, tried: &ArgoCall) -> Result<DryRun, DryRun> {
        good(self.sender.send(tried).await)?;
        let app = follow(at, AppVia::Api, DRY_RUN, &|_| {}).await;
        let app = app.map_err(|why| {
            DryRun::Unknown(format!(
                "{why}; while the dry run waits nothing else is taken up: terminate it"
            ))
        })?;
        let results = app.operation.as_ref().map_or(&[][..], |one| &one.results);
        let pruned: Vec<&str> = results
            .iter()
            .filter(|one| &*one.status == "Pruned")
            .map(|one| &*one.name)
            .collect();
        if !pruned.is_empty() {
            let text = format!("the dry run would prune: {}", pruned.join(", "));
            plan.fact(Weight::Loss, text);
        }
        match verdict(&app) {
            Ok(words) => {
                let fact = Fact::new(Weight::Plain, format!("the dry run said: {words}"));
                plan.impact.push(fact.of_several("passed their dry run"));
                Ok(DryRun::Passed)
            }
            Err(why) => Err(DryRun::Refused(why)),
        }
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

    /// What became of a call that was taken.
    async fn came_of(
        &self,
        verb: Verb,
        at: &At<'_>,
        target: &Target,
        answer: &Value,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        if let Some(why) = dropped(verb, answer) {
            return WaitResult::Failed(why.into());
        }
        if verb == Verb::ApproveDeletion {
            return approved(at, AppVia::Api, target, on_progress).await;
        }
        if verb.spec().completion != Completion::AppOperation {
            return WaitResult::Reached(done(verb, target, look(at, target).await));
        }
        on_progress("filed".into());
        watch_operation(at, AppVia::Api, verb, target, on_progress).await
    }

    fn at(&self, target: &Target, shown: &Shown) -> At<'_> {
        At {
            sender: &self.sender,
            place: Place::of(target, shown),
            stop: &self.stop,
        }
    }

    async fn get(&self, path: &str) -> Response {
        self.sender.send(&ArgoCall::get(path.into())).await
    }
}

impl Executor for ArgoWriter {
    async fn execute_one(
        &self,
        plan: &Plan,
        nth: usize,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        let (target, shown) = (&plan.targets[nth], &plan.apps.shown[nth]);
        let at = self.at(target, shown);
        let found = match self.unchanged(plan.verb, target, shown, &at).await {
            Ok(found) => found,
            Err(why) => return WaitResult::Failed(format!("{}; nothing was done", why.words())),
        };
        let own = own_options(&found);
        let Some(call) = call(plan.verb, &at.place, &plan.apps.resources, own) else {
            return WaitResult::Failed("Argo CD has no such call".into());
        };
        match self.sender.send(&call).await {
            Response::Ok(answer) => {
                self.came_of(plan.verb, &at, target, &answer, on_progress)
                    .await
            }
            Response::Rejected(code, why) => WaitResult::Failed(format!("{why} ({code})")),
            Response::Unknown(why) => {
                let now = look(&at, target).await;
                WaitResult::Open(format!("the answer was lost ({why}); now {now}"))
            }
        }
    }

    fn stop(&self) -> &Stop {
        &self.stop
    }
}

/// How an application is now, in words.
async fn look(at: &At<'_>, target: &Target) -> String {
    let name = target.object.short();
    match at.look_again().await {
        Response::Ok(found) if found["metadata"]["uid"] != target.uid => {
            format!("{name} is gone; a new one of its name is there")
        }
        Response::Ok(found) => format!("{name} {}", state(&application(&found, AppVia::Api))),
        Response::Rejected(404, _) => format!("{name} is gone"),
        Response::Rejected(_, why) | Response::Unknown(why) => {
            format!("{name} could not be looked at: {why}")
        }
    }
}

fn pairs(plan: &Plan) -> Vec<(Target, Shown)> {
    plan.targets
        .iter()
        .cloned()
        .zip(plan.apps.shown.iter().cloned())
        .collect()
}

fn own_options(found: &Value) -> &[Value] {
    found["spec"]["syncPolicy"]["syncOptions"]
        .as_array()
        .map_or(&[], Vec::as_slice)
}

fn window(one: &Value) -> String {
    let word = |field: &str| one[field].as_str().unwrap_or_default();
    format!(
        "{} at {} for {}",
        word("kind"),
        word("schedule"),
        word("duration")
    )
}

fn good(answer: Response) -> Result<Value, DryRun> {
    match answer {
        Response::Ok(value) => Ok(value),
        Response::Rejected(_, why) => Err(DryRun::Refused(why)),
        Response::Unknown(why) => Err(DryRun::Unknown(why)),
    }
}
