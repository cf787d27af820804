//! Reasons why a change cannot be planned.

use crate::domain::ObjectRef;

/// Why there is no plan.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// Nothing is chosen.
    #[error("nothing is chosen")]
    Nothing,
    /// It is gone, or never was.
    #[error("there is no {0}")]
    Gone(ObjectRef),
    /// Not for this kind, or not for all that are chosen.
    #[error("{0}: cannot {1}")]
    Wrong(ObjectRef, String),
    /// It has no pods.
    #[error("there is nothing to restart: {0} is scaled to 0")]
    Idle(ObjectRef),
    /// Nothing would come of it.
    #[error("the rollout of {0} is paused: resume it first")]
    Paused(ObjectRef),
    /// It goes already: since when, and what holds it.
    #[error("the deletion of {0} was asked for at {1}; {2}")]
    Going(ObjectRef, String, String),
    /// There is nothing to terminate any more.
    #[error("the operation of {0} has already ended")]
    Ended(ObjectRef),
    /// Something else holds it.
    #[error("{0} is locked ({1}): wait until that is over")]
    Locked(String, String),
    /// Guests are destroyed where they are made; how that is done here.
    #[error("{0} is not destroyed from here: {1}")]
    Elsewhere(String, String),
    /// Argo CD does one thing at a time.
    #[error("another operation of {0} is in progress: wait for its end, or terminate it")]
    Busy(ObjectRef),
    /// Argo CD refuses it, for it would be undone at once.
    #[error("auto-sync of {0} is on: switch it off first, or the rollback is undone at once")]
    Automated(ObjectRef),
    /// They are those of several Argo CD instances.
    #[error("the applications are those of several Argo CD instances: choose those of one")]
    Instances,
    /// What was typed names nothing that is known.
    #[error("no {0} is known here")]
    Unseen(String),
    /// The object's version is not known, as in a dump.
    #[error("the identity of {0} is not known, so nothing can be done to it safely")]
    Unidentified(ObjectRef),
}
