//! The predicted result of a change for one object. Its sentence, its tier and the way back all
//! follow from it, so that they cannot disagree.

use std::{fmt, mem::discriminant};

use crate::{
    domain::{Kind, ObjectRef, Text, join_truncated},
    gate::{ImpactLevel, ImpactLine, Tier},
};

/// An object, and what becomes of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Predicted {
    /// For a pod this is its workload, if it has one, because pods come and go.
    pub object: ObjectRef,
    pub result: Prediction,
}

/// What becomes of an object, the mildest first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Prediction {
    /// A new pod takes the place of a pod.
    Replaced,
    /// A pod has finished, so its controller may already have replaced it.
    Finished,
    /// The new pods of a restart begin with empty emptyDir volumes.
    StartsEmpty,
    /// The scheduler may find no room for the new pod, for this reason.
    MayStayPending(String),
    /// No other node takes a VM, for this reason.
    NotMigrated(String),
    /// The old pods of a rolling update keep running, because no new one starts.
    RolloutHangs(Blocker),
    /// A PVC is expanded.
    Grows,
    /// A pod's emptyDir volumes or ephemeral PVCs go with it.
    LosesScratch(Scratch),
    /// Files are removed from a PVC that stays.
    LosesFiles,
    /// A PVC that is created again cannot bind, because its PV is Released and none is provisioned.
    Unbound,
    /// Argo CD deletes a resource that is no longer in Git.
    Pruned,
    NotReplaced(NoReplacement),
    /// A pod is stopped, and no new one can start.
    StaysDown(Blocker),
    /// A namespace or a CRD is deleted with all its objects.
    LosesContents,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scratch {
    EmptyDir,
    EphemeralPvcs(Vec<String>),
}

/// The reason why no controller creates a new pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NoReplacement {
    FinishedJob,
    RunningJob,
    UnknownController,
    TerminatingController,
    DeletedController,
    /// It has no controller, but is in Git.
    OnlyByArgoCd,
    NoController,
}

/// The reason why a new pod cannot start.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Blocker {
    Unschedulable(String),
    /// The message of its controller's `ReplicaFailure` condition.
    Refused(Text),
    Missing(ObjectRef),
    TerminatingPvc(Text),
}

impl Blocker {
    /// Whether the pod could start on another node.
    pub(in crate::gate) const fn is_about_room(&self) -> bool {
        matches!(self, Self::Unschedulable(_))
    }
}

impl fmt::Display for Blocker {
    /// Worded to follow "a new pod".
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unschedulable(reason) => write!(f, "cannot be scheduled: {reason}"),
            Self::Refused(message) => write!(f, "is refused now (ReplicaFailure): {message}"),
            Self::Missing(object) => write!(
                f,
                "cannot start: {} {} does not exist",
                object.kind, object.key.name
            ),
            Self::TerminatingPvc(name) => write!(f, "cannot mount the Terminating PVC {name}"),
        }
    }
}

impl Prediction {
    /// The lowest tier of a change with this result.
    pub(in crate::gate) const fn tier(&self) -> Tier {
        match self {
            Self::Replaced
            | Self::Finished
            | Self::StartsEmpty
            | Self::MayStayPending(_)
            | Self::NotMigrated(_)
            | Self::RolloutHangs(_)
            | Self::Grows => Tier::Observe,
            Self::LosesScratch(_)
            | Self::LosesFiles
            | Self::Unbound
            | Self::Pruned
            | Self::NotReplaced(_)
            | Self::StaysDown(_) => Tier::Destroy,
            Self::LosesContents => Tier::Catastrophe,
        }
    }

    /// The way back, unless it depends on the operation or on Argo CD.
    pub(in crate::gate) const fn undo(&self, is_alone: bool) -> Option<&'static str> {
        Some(match self {
            Self::Replaced | Self::Finished if is_alone => {
                "nothing needs undoing: a new pod takes its place"
            }
            Self::Replaced | Self::Finished => "nothing needs undoing: new pods take their place",
            Self::MayStayPending(_) => "if a new pod stays Pending, make room for it",
            Self::NotMigrated(_) => "cancel the migration, which otherwise waits until it fails",
            Self::RolloutHangs(_) => "undo the rollout",
            Self::Grows => {
                "there is none, because a PVC cannot shrink. Do not revert the size in Git: that sync would fail"
            }
            Self::StartsEmpty | Self::LosesScratch(_) => "those files do not come back",
            Self::StaysDown(_) => {
                "a stopped pod cannot be brought back. First fix what blocks the new one"
            }
            Self::LosesContents => {
                "creating it again does not bring its objects back: each needs its own manifest or a backup"
            }
            Self::LosesFiles | Self::Unbound | Self::Pruned | Self::NotReplaced(_) => return None,
        })
    }

    pub(in crate::gate) const fn expects_new_pod(&self) -> bool {
        matches!(
            self,
            Self::Replaced | Self::Finished | Self::MayStayPending(_)
        )
    }
}

impl Predicted {
    /// Its line in the dialog.
    pub(in crate::gate) fn line(&self) -> ImpactLine {
        use ImpactLevel::{Caution, Loss, Plain};
        const RECREATED: &str = "are recreated by their controllers";
        let name = match Kind::parse(&self.object.kind) {
            Some(Kind::Claim) => format!("PVC {}", self.object.key.name),
            _ => format!("{} {}", self.object.kind, self.object.key.name),
        };
        let (level, text, plural) = match &self.result {
            Prediction::Replaced => (Plain, format!("{name} creates a new pod"), RECREATED),
            Prediction::Finished => (Plain, format!("{name} replaces it, if it has not already"), RECREATED),
            Prediction::MayStayPending(reason) => (Caution, format!("the nodes are tight: its replacement may stay Pending: {reason}"), "have replacements that may stay Pending, because room is tight"),
            Prediction::NotMigrated(reason) => (Caution, format!("the migration will not start: {reason}"), ""),
            Prediction::RolloutHangs(blocker) => (Caution, format!("the rollout hangs, and the old pods stay. A new pod {blocker}"), ""),
            Prediction::Grows => (Caution, format!("{name} is expanded"), ""),
            Prediction::StartsEmpty | Prediction::LosesScratch(Scratch::EmptyDir) => (Caution, "the files in its emptyDir volumes are lost".into(), "pods lose their emptyDir files"),
            Prediction::LosesScratch(Scratch::EphemeralPvcs(names)) => {
                let text = match names.as_slice() {
                    [name] => format!("its ephemeral PVC {name} is deleted"),
                    _ => format!("its ephemeral PVCs {} are deleted", join_truncated(names, 8)),
                };
                (Caution, text, "lose their ephemeral PVCs")
            }
            Prediction::LosesFiles => (Loss, format!("it can remove or overwrite files of {name}, whatever the reclaim policy"), ""),
            Prediction::Unbound => (Caution, "the data stays. A new PVC of this name is Pending, and its pods cannot start, until you rebind the volume".into(), "keep their data, and are Pending if they are created again, until you rebind their volumes"),
            Prediction::Pruned => {
                let line = ImpactLine::new(Loss, format!("this deletes {name}, which is no longer in Git"));
                return line.listed("this deletes what is no longer in Git", name);
            }
            Prediction::NotReplaced(reason) => reason.describe(&name),
            Prediction::StaysDown(blocker) => {
                let plural = match blocker {
                    Blocker::Unschedulable(_) => "pods cannot be scheduled, and stay down",
                    _ => "",
                };
                (Loss, format!("{name} is left without a replacement. A new pod {blocker}"), plural)
            }
            Prediction::LosesContents if self.object.kind == Kind::Namespace.as_str() => (Loss, "everything in the namespace is deleted".into(), ""),
Prediction::LosesContents => (Loss, format!("all {} are deleted, in all namespaces", self.object.key.name), ""),
        };
        ImpactLine::new(level, text).with_plural(plural)
    }

    /// Whether both say the same of one object, apart from the details.
    pub(in crate::gate) fn is_like(&self, other: &Self) -> bool {
        self.object == other.object && discriminant(&self.result) == discriminant(&other.result)
    }
}

impl NoReplacement {
    fn describe(self, owner: &str) -> (ImpactLevel, String, &'static str) {
        use ImpactLevel::{Caution, Loss};
        match self {
            Self::FinishedJob => (
                Caution,
                format!("{owner} does not run it again, and its log is lost"),
                "have finished, and lose their logs",
            ),
            Self::RunningJob => (
                Caution,
                format!("{owner} counts this as a failure, and may give up"),
                "count as failures of their Jobs",
            ),
            Self::UnknownController => (
                Caution,
                format!("{owner} controls it, and is not known to replace it"),
                "have a controller that may not replace them",
            ),
            Self::TerminatingController => (
                Caution,
                format!("{owner} is being deleted, and creates no new pod"),
                "have a controller that is being deleted",
            ),
            Self::DeletedController => (
                Loss,
                "its controller is deleted too: nothing recreates this pod".into(),
                "are deleted with their controllers",
            ),
            Self::OnlyByArgoCd => (
                Loss,
                "only a sync recreates this pod: it has no controller".into(),
                "have no controller: only a sync recreates them",
            ),
            Self::NoController => (
                Loss,
                "nothing recreates this pod: it has no controller".into(),
                "have no controller: nothing recreates them",
            ),
        }
    }
}
