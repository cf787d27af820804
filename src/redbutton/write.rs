//! The only client that writes to a cluster. It never retries, and an answer lost on the way is said
//! to be lost.

use std::time::Duration;

use serde_json::Value;
use tokio::sync::Semaphore;

use super::{
    Confirmed, DryRun, Outcome, Plan, Stop, Target, Verb,
    argo_follow::{Looks, done, dropped, watch_operation},
    argo_gone::{approved, left_of},
    argo_kube,
    call::{KubeCall, call, create},
    course::{Hand, carry_out},
    drain::{empty, try_evictions},
    made::made,
    record::recorded,
    replaced::maker,
    send::Answer,
    virt,
    watch::{End, Tell, Watched},
};
use crate::{
    domain::{AppVia, ObjectRef},
    journal::Journal,
    sources::kube::{ConnectError, KubeSettings, connect},
};

/// An answer that takes longer is lost.
const PATIENCE: Duration = Duration::from_secs(20);
/// Requests that are on their way at a time.
const AT_ONCE: usize = 16;

/// A client that writes.
pub struct KubeWriter {
    pub(super) client: kube::Client,
    pub(super) patience: Duration,
    pub(super) stop: Stop,
    pub(super) turns: Semaphore,
    most: Option<Duration>,
}

/// One object of the cluster, to be looked at again and again.
struct At<'a> {
    writer: &'a KubeWriter,
    object: &'a ObjectRef,
}

impl Looks for At<'_> {
    async fn look_again(&self) -> Answer {
        self.writer.read(self.object).await
    }

    async fn left(&self, app: &Value) -> Vec<String> {
        left_of(self.writer, app).await
    }

    fn stop(&self) -> &Stop {
        &self.writer.stop
    }
}

impl KubeWriter {
    /// Connects with the settings of the reading side.
    ///
    /// # Errors
    /// [`ConnectError`].
    pub async fn connect(settings: &KubeSettings) -> Result<Self, ConnectError> {
        Ok(Self {
            client: connect(settings).await?,
            patience: PATIENCE,
            stop: Stop::default(),
            turns: Semaphore::new(AT_ONCE),
            most: None,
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
    pub const fn with_patience(mut self, patience: Duration) -> Self {
        self.patience = patience;
        self
    }

    /// Waits no longer than this for the end of what was taken.
    #[must_use]
    pub const fn waiting_at_most(mut self, most: Duration) -> Self {
        self.most = Some(most);
        self
    }

    pub(super) fn bound(&self, longest: Duration) -> Duration {
        self.most.map_or(longest, |most| most.min(longest))
    }

    /// Tries a plan without doing it.
    pub async fn dry_run(&self, plan: &Plan) -> DryRun {
        // an application that Argo CD tells of may live in another cluster, and Argo CD does not try it
        if matches!(plan.verb, Verb::Delete { .. }) && !plan.apps.instance.is_empty() {
            return DryRun::None;
        }
        for (nth, target) in plan.targets.iter().enumerate() {
            let call = match self.prepared(plan, nth, target).await {
                Ok(call) => call,
                Err(why) => return why,
            };
            match self.send(&call, true).await {
                Answer::Good(_) => {}
                Answer::Bad(code, why) if virt::migrates_instead(code, &why) => {}
                Answer::Bad(_, why) => return DryRun::Refused(why),
                Answer::Lost(why) => return DryRun::Unknown(why),
            }
        }
        if plan.verb == Verb::Drain {
            return try_evictions(self, &plan.evicted.concat()).await;
        }
        DryRun::Passed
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
        tell: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Outcome, String> {
        let deed = self.carry_out(confirmed.plan(), tell);
        recorded(&confirmed, journal, who, deed).await
    }

    async fn carry_out(&self, plan: &Plan, tell: Tell<'_>) -> Outcome {
        let is_batch = plan.targets.len() > 1;
        if is_batch && plan.verb == Verb::Evict {
            return empty(self, None, &plan.targets, tell).await.into();
        }
        if is_batch && plan.verb == Verb::Drain {
            // what leaves the first blade must not come to the next
            let closing = Plan {
                verb: Verb::Cordon,
                ..plan.clone()
            };
            let undrained = |words: String| format!("no pod was asked to go: {words}");
            match carry_out(self, &closing, tell).await {
                Outcome::Done(_) => {}
                Outcome::Failed(why) => return Outcome::Failed(undrained(why)),
                Outcome::Unknown(why) => return Outcome::Unknown(undrained(why)),
                other => return other,
            }
        }
        carry_out(self, plan, tell).await
    }

    /// Waits for the end of what the server took.
    async fn end_of(&self, plan: &Plan, nth: usize, watched: &Watched, tell: Tell<'_>) -> End {
        let target = &plan.targets[nth];
        match plan.verb {
            verb if argo_kube::is_followed(verb) => self.followed(verb, target, tell).await,
            Verb::ApproveDeletion => {
                approved(&self.at(target), AppVia::Kubernetes, target, tell).await
            }
            Verb::Drain => empty(self, Some(target), plan.evicted_from(nth), tell).await,
            _ => self.watch(watched, tell).await,
        }
    }

    /// What was done to a target, with what was made of it and how it is now.
    async fn summed_up(
        &self,
        plan: &Plan,
        target: &Target,
        made: Option<Target>,
        words: String,
    ) -> String {
        match made {
            Some(made) if plan.verb == Verb::Migrate => {
                format!("made {}: {}", made.object.short(), self.look(target).await)
            }
            Some(_) => words,
            None if plan.verb == Verb::Drain => format!("{}, {words}", self.look(target).await),
            None if plan.verb.is_of_apps() => done(plan.verb, target, words),
            None => words,
        }
    }

    /// The call for a target. What takes no preconditions, as KubeVirt's subresources and what makes
    /// a new object, is looked at just before.
    async fn prepared(&self, plan: &Plan, nth: usize, target: &Target) -> Result<KubeCall, DryRun> {
        let own = || {
            call(plan, target).ok_or_else(|| {
                DryRun::Refused(format!("{} is no matter of the cluster", plan.verb.words()))
            })
        };
        let new = made(plan.verb, target, &Value::Null).is_some();
        let of_app = plan.verb.is_of_apps();
        if !new && !of_app && virt::subresource(plan.verb).is_none() {
            return own();
        }
        let found = match self.read(&target.object).await {
            Answer::Good(found) => found,
            Answer::Bad(_, why) => return Err(DryRun::Refused(why)),
            Answer::Lost(why) => return Err(DryRun::Unknown(why)),
        };
        if of_app {
            return argo_kube::call(plan, nth, target, &found);
        }
        target.check_version(&found)?;
        match made(plan.verb, target, &found) {
            Some((kind, body)) => Ok(create(kind, target, body)),
            None => own(),
        }
    }

    const fn at<'a>(&'a self, target: &'a Target) -> At<'a> {
        At {
            writer: self,
            object: &target.object,
        }
    }

    /// Follows the operation of an application to its end.
    async fn followed(&self, verb: Verb, target: &Target, tell: Tell<'_>) -> End {
        tell("filed".into());
        watch_operation(&self.at(target), AppVia::Kubernetes, verb, target, tell).await
    }
}

impl Hand for KubeWriter {
    async fn deed(&self, plan: &Plan, nth: usize, tell: Tell<'_>) -> End {
        let (verb, target) = (plan.verb, &plan.targets[nth]);
        let call = match self.prepared(plan, nth, target).await {
            Ok(call) => call,
            Err(why) => return End::Failed(format!("{}; nothing was done", why.words())),
        };
        let instance = self.instance_before(verb, target).await;
        let maker = match verb {
            Verb::DeletePod | Verb::Evict => maker(self, target).await,
            _ => None,
        };
        let mut moves = false;
        let answer = match self.send(&call, false).await {
            Answer::Good(answer) => match dropped(verb, &answer) {
                Some(why) => return End::Failed(why.into()),
                None => answer,
            },
            Answer::Bad(code, why) if virt::migrates_instead(code, &why) => {
                moves = true;
                Value::Null
            }
            Answer::Bad(code, why) => return End::Failed(format!("{why} ({code})")),
            Answer::Lost(why) => {
                let now = self.look(target).await;
                return End::Open(format!("the answer was lost ({why}); now {now}"));
            }
        };
        let made = call.made(&answer);
        let mut watched = Watched::new(verb, target, made.as_ref())
            .with_instance(instance)
            .with_maker(maker);
        if moves {
            watched = watched.until_left();
        }
        match self.end_of(plan, nth, &watched, tell).await {
            End::Reached(words) => End::Reached(self.summed_up(plan, target, made, words).await),
            end => end,
        }
    }

    fn stop(&self) -> &Stop {
        &self.stop
    }
}
