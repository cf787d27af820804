//! Reasons why a change cannot be planned.

use crate::domain::ObjectRef;

/// Why a change cannot be planned.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// No object is selected.
    #[error("nothing is selected")]
    Nothing,
    /// The object does not exist.
    #[error("there is no {0}")]
    Gone(ObjectRef),
    /// The action does not apply to this object.
    #[error("{0}: cannot {1}")]
    Wrong(ObjectRef, String),
    /// It has no pods.
    #[error("there is nothing to restart: {0} is scaled to 0")]
    Idle(ObjectRef),
    /// Its rollout is paused.
    #[error("the rollout of {0} is paused: resume it first")]
    Paused(ObjectRef),
    /// It is already being deleted: since when, and what blocks it.
    #[error("the deletion of {0} was requested at {1}; {2}")]
    Going(ObjectRef, String, String),
    /// There is nothing to terminate any more.
    #[error("the operation of {0} has already ended")]
    Ended(ObjectRef),
    /// The guest is locked.
    #[error("{0} is locked ({1}): wait until that is over")]
    Locked(String, String),
    /// Guests are destroyed with the tool that created them, which the text names.
    #[error("{0} is not destroyed from here: {1}")]
    Elsewhere(String, String),
    /// Argo CD runs one operation at a time.
    #[error("another operation of {0} is in progress: wait for its end, or terminate it")]
    Busy(ObjectRef),
    /// Argo CD refuses a rollback while automated sync is on.
    #[error("auto-sync of {0} is on: switch it off first, or the rollback is undone at once")]
    Automated(ObjectRef),
    /// The Applications belong to different Argo CD instances.
    #[error("the applications are those of several Argo CD instances: choose those of one")]
    Instances,
    /// A typed command matches no known object.
    #[error("no {0} is known here")]
    Unseen(String),
    /// The object's UID or resourceVersion is not known.
    #[error("the identity of {0} is not known, so nothing can be done to it safely")]
    Unidentified(ObjectRef),
}
