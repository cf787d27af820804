//! Polls an object until an accepted change has completed or timed out.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::{
    blockers,
    readiness::{has_ended, has_replicas, job, machine, rolled_out},
    replacement::replacement,
    request::instance_of,
    revert::Change,
    status,
};
use crate::{
    domain::{Kind, ObjectRef, Quantity},
    redbutton::{
        KubeWriter, Target, Verb,
        exec::response::Response,
        model::{
            outcome::{ProgressFn, WaitResult},
            spec::{Completion, Condition},
        },
    },
};

/// The polling interval.
const LOOK: Duration = Duration::from_millis(500);
/// Extra time after a pod's grace period.
const GRACE: Duration = Duration::from_secs(30);
/// JSON pointers to the grace period of an object that is being deleted, and to that of a VM.
const GRACES: [&str; 2] = [
    "/metadata/deletionGracePeriodSeconds",
    "/spec/template/spec/terminationGracePeriodSeconds",
];

/// The progress of a change.
enum Progress {
    There,
    OnTheWay,
    Lost(String),
    /// Blocked, perhaps only temporarily.
    Held(String),
    /// Blocked until someone intervenes.
    Kept(String),
}

impl Condition {
    /// The maximum time to wait for the condition.
    const fn longest(self) -> Duration {
        Duration::from_secs(match self {
            Self::Accepted => 0,
            Self::Gone | Self::Capacity(_) => 60,
            Self::VmStatus(_) | Self::NewVmi => 180,
            Self::RolledOut | Self::Replicas(_) | Self::JobFinished => 300,
            Self::Migrated | Self::Evacuated => 900,
        })
    }
}

/// The object that is polled, and its state before the request.
pub(super) struct Watched {
    wanted: Condition,
    target: Target,
    /// The change that must stay in effect during the wait.
    change: Option<Change>,
    /// The UID of the VM's previous VMI. Empty if it had none.
    instance: String,
    /// The controller that recreates a deleted pod.
    maker: Option<ObjectRef>,
}

impl Watched {
    /// Waits on the target, or on the object that the request created.
    pub(super) fn new(wanted: Condition, target: &Target, made: Option<&Target>) -> Self {
        let target = match made {
            Some(made) if matches!(wanted, Condition::Migrated | Condition::JobFinished) => made,
            _ => target,
        };
        Self {
            wanted,
            target: target.clone(),
            change: None,
            instance: String::new(),
            maker: None,
        }
    }

    pub(super) fn after(mut self, change: Change) -> Self {
        self.change = Some(change);
        self
    }

    pub(super) fn with_maker(mut self, maker: Option<ObjectRef>) -> Self {
        self.maker = maker;
        self
    }

    pub(super) fn with_instance(mut self, uid: Option<String>) -> Self {
        self.instance = uid.unwrap_or_default();
        self
    }
}

impl KubeWriter {
    /// The UID of a VM's current VMI, if the action replaces it.
    pub(super) async fn instance_before(&self, verb: Verb, target: &Target) -> Option<String> {
        if verb.spec().completion != Completion::Object(Condition::NewVmi) {
            return None;
        }
        match self.read(&instance_of(&target.object)).await {
            Response::Ok(found) => found["metadata"]["uid"].as_str().map(str::to_owned),
            Response::Rejected(..) | Response::Unknown(_) => None,
        }
    }

    /// Polls until the condition holds, and reports each change of state.
    pub(super) async fn watch(&self, watched: &Watched, on_progress: ProgressFn<'_>) -> WaitResult {
        let begun = Instant::now();
        let mut longest = watched.wanted.longest();
        let mut told = String::new();
        loop {
            let (words, stand, grace) = self.standing(watched).await;
            longest = longest.max(grace);
            let is_over = begun.elapsed() >= self.bound(longest);
            let is_on_the_way = matches!(stand, Progress::OnTheWay | Progress::Held(_));
            if is_on_the_way && self.stop.is_asked() {
                let words = format!("the request was accepted, and waiting for its completion was stopped; now {words}");
                return WaitResult::Stopped(words);
            }
            match stand {
                Progress::There => {
                    return WaitResult::Reached(match &watched.maker {
                        Some(maker) => words + &replacement(self, maker).await,
                        None => words,
                    });
                }
                Progress::Lost(why) => return WaitResult::Failed(format!("{why}; {words}")),
                Progress::Kept(why) => return WaitResult::Held(why),
                Progress::Held(why) if is_over => return WaitResult::Held(why),
                // a triggered Job only has to start
                Progress::OnTheWay if is_over && watched.wanted == Condition::JobFinished => {
                    return WaitResult::Reached(words);
                }
                Progress::OnTheWay if is_over => {
                    return WaitResult::Open(format!(
                        "the request was accepted but has not completed after {} s: {words}",
                        begun.elapsed().as_secs()
                    ));
                }
                Progress::OnTheWay | Progress::Held(_) => {}
            }
            if words != told {
                on_progress(words.clone());
                told = words;
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Reads the object once, and returns its state as text, its progress and its grace period.
    async fn standing(&self, watched: &Watched) -> (String, Progress, Duration) {
        let target = &watched.target;
        let name = target.object.short();
        let gone = |words: String| {
            let stand = if matches!(watched.wanted, Condition::Gone | Condition::Evacuated) {
                Progress::There
            } else {
                Progress::Lost("the object was deleted".into())
            };
            (words, stand, Duration::ZERO)
        };
        match self.read(&target.object).await {
            Response::Ok(found) if found["metadata"]["uid"] != target.uid => {
                gone(format!("{name} was deleted; a new object has the same name"))
            }
            Response::Ok(found) => {
                let words = if watched.wanted == Condition::Evacuated && has_ended(&found) {
                    format!("{name} has ended: its VM has migrated")
                } else {
                    format!("{name} {}", self.state(target, &found).await)
                };
                let stand = self.stand(watched, &found).await;
                let grace = GRACES.iter().find_map(|path| found.pointer(path)?.as_u64());
                let grace = grace.map_or(Duration::ZERO, |seconds| {
                    Duration::from_secs(seconds) + GRACE
                });
                (words, stand, grace)
            }
            Response::Rejected(404, _) => gone(format!("{name} no longer exists")),
            Response::Rejected(_, why) | Response::Unknown(why) => {
                let stand = match watched.wanted {
                    Condition::Accepted => Progress::There,
                    _ => Progress::OnTheWay,
                };
                let words = format!("{name} could not be read: {why}");
                (words, stand, Duration::ZERO)
            }
        }
    }

    async fn stand(&self, watched: &Watched, found: &Value) -> Progress {
        if let Some(change) = &watched.change
            && let Some(message) = change.reverted(found)
        {
            return Progress::Lost(message);
        }
        let reached = match watched.wanted {
            Condition::Accepted => true,
            // the object still exists
            Condition::Gone => {
                let finalizers = status::finalizers(found);
                return match blockers::keeper(self, &watched.target, found).await {
                    Some(by) => Progress::Kept(asked_for(&watched.target, &by)),
                    None if finalizers.is_empty() => Progress::OnTheWay,
                    None => Progress::Held(asked_for(&watched.target, &finalizers.join(", "))),
                };
            }
            Condition::Evacuated if found["status"]["phase"] == "Failed" => {
                return Progress::Lost("the pod ended with an error".into());
            }
            Condition::Evacuated => has_ended(found),
            Condition::RolledOut => match rolled_out(found) {
                Ok(reached) => reached,
                Err(why) => return Progress::Lost(why),
            },
            Condition::Replicas(wanted) => has_replicas(found, wanted.into()),
            Condition::VmStatus(wanted) => machine(found) == wanted,
            Condition::NewVmi => machine(found) == "Running" && self.instance_is_new(watched).await,
            Condition::JobFinished => match job(found) {
                Ok(has_ended) => has_ended,
                Err(why) => return Progress::Lost(why),
            },
            Condition::Migrated => match found["status"]["phase"].as_str() {
                Some("Failed") => return Progress::Lost("the migration failed".into()),
                phase => phase == Some("Succeeded"),
            },
            Condition::Capacity(_) if status::holds(found, "FileSystemResizePending") => {
                let name = watched.target.object.short();
                let later = "its file system is resized when a pod uses it";
                return Progress::Held(format!("the volume of {name} was expanded; {later}"));
            }
            Condition::Capacity(size) => found["status"]["capacity"]["storage"]
                .as_str()
                .and_then(|text| text.parse::<Quantity>().ok())
                .is_some_and(|has| has.value() >= i64::from(size) << 30),
        };
        if reached {
            Progress::There
        } else {
            Progress::OnTheWay
        }
    }

    async fn instance_is_new(&self, watched: &Watched) -> bool {
        match self.read(&instance_of(&watched.target.object)).await {
            Response::Ok(found) => {
                found["metadata"]["uid"] != watched.instance && machine(&found) == "Running"
            }
            Response::Rejected(..) | Response::Unknown(_) => false,
        }
    }

    /// Describes an object's current state.
    pub(super) async fn look(&self, target: &Target) -> String {
        let at_once = Watched {
            wanted: Condition::Accepted,
            target: target.clone(),
            change: None,
            instance: String::new(),
            maker: None,
        };
        self.standing(&at_once).await.0
    }

    async fn state(&self, target: &Target, found: &Value) -> String {
        let state = status::state(&target.object.kind, found);
        // only the VMI knows the node
        if &*target.object.kind == Kind::Vm.as_str()
            && state == "is Running"
            && let Response::Ok(found) = self.read(&instance_of(&target.object)).await
        {
            return status::instance(&found);
        }
        state
    }
}

fn asked_for(target: &Target, holder: &str) -> String {
    let name = target.object.short();
    format!("deletion of {name} was requested; held by {holder}")
}
