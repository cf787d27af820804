//! The steps that a commit leaves to the user.

use crate::{domain::ObjectRef, text::shell_word};

/// What moves a repair on. Each but the first has its object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RepairStep {
    Push,
    Refresh(ObjectRef),
    Sync(ObjectRef),
    /// Ends the sync of an older commit.
    Terminate(ObjectRef),
    /// For a PVC that was never bound.
    DeletePvc(ObjectRef),
    ReplaceJob(ObjectRef),
    /// Deletes a StatefulSet, and keeps its pods.
    ReplaceStatefulSet(ObjectRef),
    ReplacePod(ObjectRef),
    RunCronJob(ObjectRef),
}

impl RepairStep {
    /// Returns the words for its key.
    pub(crate) const fn label(&self) -> &'static str {
        match self {
            Self::Push => "push the fix",
            Self::Refresh(_) => "refresh the app",
            Self::Sync(_) => "sync the app",
            Self::Terminate(_) => "end the old sync",
            Self::DeletePvc(_) => "delete the PVC",
            Self::ReplaceJob(_) => "replace the Job",
            Self::ReplaceStatefulSet(_) => "replace the StatefulSet",
            Self::ReplacePod(_) => "replace the pod",
            Self::RunCronJob(_) => "run the CronJob",
        }
    }

    /// Returns it as a step of a diagnosis.
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::Push => "Push the fix".into(),
            Self::Refresh(app) => format!(
                "Refresh Argo CD app {}, or wait until it polls Git",
                app.key.name
            ),
            Self::Sync(app) => format!("Sync Argo CD app {}", app.key.name),
            Self::Terminate(app) => {
                format!("Terminate the running sync of Argo CD app {}", app.key.name)
            }
            Self::DeletePvc(pvc) => format!(
                "Delete PVC {}, so that it is created again. It was never bound, so it holds no data",
                pvc.key.name
            ),
            Self::ReplaceJob(job) => format!(
                "Delete Job {}, so that the next sync creates and runs it again",
                job.key.name
            ),
            Self::ReplaceStatefulSet(set) => format!(
                "Delete StatefulSet {} without its pods and PVCs, so that the next sync creates it again",
                set.key.name
            ),
            Self::ReplacePod(pod) => format!(
                "Delete pod {}, so that its replacement starts with the fix",
                pod.key.name
            ),
            Self::RunCronJob(job) => format!(
                "Run CronJob {} once, or wait for its schedule",
                job.key.name
            ),
        }
    }

    /// Returns the command for a step that changes the cluster by hand.
    pub(super) fn command(&self) -> Option<String> {
        let (kind, object, options) = match self {
            Self::DeletePvc(pvc) => ("pvc", pvc, ""),
            Self::ReplaceJob(job) => ("job", job, ""),
            Self::ReplaceStatefulSet(set) => ("statefulset", set, " --cascade=orphan"),
            Self::ReplacePod(pod) => ("pod", pod, ""),
            Self::Push
            | Self::Refresh(_)
            | Self::Sync(_)
            | Self::Terminate(_)
            | Self::RunCronJob(_) => return None,
        };
        let name = shell_word(&object.key.name);
        let namespace = shell_word(&object.key.namespace);
        Some(format!("oc delete {kind} {name} -n {namespace}{options}"))
    }
}
