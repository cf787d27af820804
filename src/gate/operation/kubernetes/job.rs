//! Deletes Jobs, and runs, suspends and resumes CronJobs.

use std::{future::ready, time::Duration};

use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::{CommandWords, KubeOperation};
use crate::{
    domain::{Kind, Object},
    gate::{
        DryRun, OperationPlan, Target, Tier,
        exec::{
            kube::{
                follow::{Followed, LiveObject, not_completed},
                object::ObjectSession,
                readiness::job_completed,
                request::{self, KubeCall},
                revert::Setting,
            },
            wait::{Progress, WaitEnd},
        },
        model::{
            outcome::{WaitResult, not_sent},
            stakes::{RECREATE, Stakes},
        },
        operation::spec::{Drift, Spec},
        planner::impact::{self, context::ImpactContext},
    },
};

/// The longest wait for a Job that was started by hand.
const TIMEOUT: Duration = Duration::from_secs(300);
const JOB_EFFECT: &str = "what the Job itself changes or deletes is not checked";
const SUSPEND: Drift = Drift::Field("the suspend field", &["spec", "suspend"]);

/// An operation on a Job or a CronJob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum JobOperation {
    /// Deletes a Job and its pods.
    Delete,
    /// Runs a CronJob once, now.
    Trigger,
    /// Keeps a CronJob from starting Jobs.
    Suspend,
    /// Lets a CronJob start Jobs again.
    Resume,
}

impl JobOperation {
    pub(in crate::gate::operation) const fn spec(self) -> Spec {
        match self {
            Self::Delete => Spec {
                name: "job.delete",
                title: "delete {}",
                tier: Tier::Destroy,
                kinds: &["Job"],
                stakes: Stakes::in_impact(RECREATE),
                drift: Drift::DELETED,
            },
            Self::Trigger => Spec {
                name: "cronjob.trigger",
                title: "run {} once now",
                tier: Tier::Disrupt,
                kinds: &["CronJob"],
                stakes: Stakes::risks(
                    JOB_EFFECT,
                    "delete the Job to stop it; what it has changed stays",
                ),
                drift: Drift::None,
            },
            Self::Suspend => Spec {
                name: "cronjob.suspend",
                title: "suspend {}",
                tier: Tier::Disrupt,
                kinds: &["CronJob"],
                stakes: Stakes::deletes_nothing("resume the CronJob"),
                drift: SUSPEND,
            },
            Self::Resume => Spec {
                name: "cronjob.resume",
                title: "resume {}",
                tier: Tier::Disrupt,
                kinds: &["CronJob"],
                stakes: Stakes::risks(JOB_EFFECT, "suspend the CronJob; started Jobs keep running"),
                drift: SUSPEND,
            },
        }
    }

    pub(in crate::gate::operation) fn offered(object: &Object) -> Vec<Self> {
        match object {
            Object::Job(_) => vec![Self::Delete],
            Object::CronJob(cron_job) if cron_job.suspended => vec![Self::Resume, Self::Trigger],
            Object::CronJob(_) => vec![Self::Suspend, Self::Trigger],
            _ => Vec::new(),
        }
    }

    async fn request(self, object: ObjectSession<'_>) -> Result<KubeCall, DryRun> {
        let target = object.target();
        Ok(match self {
            Self::Delete => request::delete(target),
            Self::Trigger => {
                let cron_job = object.unchanged().await?;
                request::create(Kind::Job, target, manual_job(target, &cron_job))
            }
            Self::Suspend => request::spec_patch(target, &json!({"suspend": true})),
            Self::Resume => request::spec_patch(target, &json!({"suspend": false})),
        })
    }
}

impl KubeOperation for JobOperation {
    fn label(&self) -> String {
        match *self {
            Self::Delete => "delete the job".into(),
            Self::Trigger => "run it once now".into(),
            Self::Suspend => "suspend".into(),
            Self::Resume => "resume".into(),
        }
    }

    fn command(&self, words: &CommandWords<'_>) -> String {
        let tool = words.tool;
        let name = &words.name;
        let place = &words.place;
        match self {
            Self::Delete => words.verb("delete"),
            Self::Trigger => {
                format!("{tool} create job {name}-manual-$(date +%s) --from=cronjob/{place}")
            }
            Self::Suspend | Self::Resume => {
                let patch = json!({"spec": {"suspend": *self == Self::Suspend}});
                format!("{tool} patch cronjob {place} -p '{patch}'")
            }
        }
    }

    fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
        match (self, object) {
            (Self::Delete, Object::Job(job)) => impact::workload::of_job(plan, cx, job),
            (Self::Trigger, Object::CronJob(cron_job)) => {
                impact::workload::of_manual_run(plan, cx, cron_job)
            }
            (Self::Suspend | Self::Resume, Object::CronJob(cron_job)) => {
                impact::workload::of_suspension(plan, cron_job, *self == Self::Suspend)
            }
            (Self::Delete | Self::Trigger | Self::Suspend | Self::Resume, _) => {}
        }
    }

    fn check<'a>(&'a self, object: ObjectSession<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move { object.check(&self.request(object).await?).await })
    }

    fn run<'a>(&'a self, object: ObjectSession<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let call = self.request(object).await.map_err(not_sent)?;
            let response = object.send(&call).await?;
            match self {
                Self::Delete => object.follow().until_gone().await,
                Self::Trigger => {
                    let job = request::created_object(Kind::Job, &response);
                    wait_for_job(&object.follow_created(&job)).await
                }
                Self::Suspend => object.verify_setting(Setting::Flag("suspend", true)).await,
                Self::Resume => object.verify_setting(Setting::Flag("suspend", false)).await,
            }
        })
    }
}

/// The Job that the CronJob would create, marked as manual.
fn manual_job(target: &Target, source: &Value) -> Value {
    let key = &target.object.key;
    let template = &source["spec"]["jobTemplate"];
    let mut annotations = template["metadata"]["annotations"].clone();
    if !annotations.is_object() {
        annotations = json!({});
    }
    annotations["cronjob.kubernetes.io/instantiate"] = json!("manual");
    // a name has at most 63 characters, and the server appends five
    let prefix: String = key.name.chars().take(50).collect();
    json!({
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {
            "generateName": format!("{prefix}-manual-"),
            "namespace": &*key.namespace,
            "labels": template["metadata"]["labels"],
            "annotations": annotations,
            "ownerReferences": [{"apiVersion": "batch/v1", "kind": "CronJob", "name": &*key.name, "uid": target.uid, "controller": true}],
        },
        "spec": template["spec"],
    })
}

async fn wait_for_job(job: &Followed<'_>) -> Result<String, WaitResult> {
    let progress = |live: LiveObject| {
        ready(match job_completed(&live.json) {
            Ok(true) => live.done(),
            Ok(false) => live.running(),
            Err(failure) => Progress::Failed(failure.to_string()),
        })
    };
    match job.until(TIMEOUT, progress).await {
        // it only has to start
        Err(unfinished) if unfinished.end == WaitEnd::TimedOut => Ok(unfinished.state),
        ended => ended.map_err(not_completed),
    }
}
