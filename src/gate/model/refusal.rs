//! Reasons why a change cannot be planned.

use crate::domain::ObjectRef;

/// The reason why a change cannot be planned.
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
    /// The workload has no pods.
    #[error("there is nothing to restart: {0} is scaled to 0")]
    Idle(ObjectRef),
    /// The workload's rollout is paused.
    #[error("the rollout of {0} is paused: resume it first")]
    Paused(ObjectRef),
    /// The object is already being deleted. Holds the time of the request and what blocks it.
    #[error("the deletion of {0} was requested at {1}; {2}")]
    Going(ObjectRef, String, String),
    /// The operation to terminate has already ended.
    #[error("the operation of {0} has already ended")]
    Ended(ObjectRef),
    /// The guest is locked.
    #[error("{0} is locked ({1}): wait until the lock is released")]
    Locked(String, String),
    /// Guests are destroyed with the tool that created them, which the text names.
    #[error("{0} cannot be destroyed from here: {1}")]
    Elsewhere(String, String),
    /// Argo CD runs one operation at a time.
    #[error("another operation of {0} is in progress: wait for it to finish, or terminate it")]
    Busy(ObjectRef),
    /// Argo CD refuses a rollback while automated sync is on.
    #[error("auto-sync of {0} is on: turn it off first, or the rollback is undone immediately")]
    Automated(ObjectRef),
    /// The Applications belong to different Argo CD instances.
    #[error(
        "the applications belong to different Argo CD instances: select from one instance only"
    )]
    Instances,
    /// A typed command matches no known object.
    #[error("no {0} is known here")]
    Unseen(String),
    /// The object's UID or resourceVersion is not known.
    #[error("the UID or resourceVersion of {0} is not known, so it cannot be changed safely")]
    Unidentified(ObjectRef),
}
