//! The released API of `domain` that the program does not use.
//!
//! Enums are re-exported, because `use Old::Variant` does not work through a type alias.

use crate::domain::{
    ConditionData, GuestChange, LogBook, LogKey, NodeProfile, PveState, PveTask, join_truncated,
};

#[deprecated(note = "renamed to `ConditionStatus`")]
pub use crate::domain::ConditionStatus as Truth;

/// Former name of [`ConditionData`].
#[deprecated(note = "renamed to `ConditionData`")]
pub type Said = ConditionData;

/// Former name of [`NodeProfile`].
#[deprecated(note = "renamed to `NodeProfile`")]
pub type Blade = NodeProfile;

/// Former name of [`join_truncated`].
#[deprecated(note = "renamed to `join_truncated`")]
#[must_use]
pub fn told<S: AsRef<str>>(names: &[S], limit: usize) -> String {
    join_truncated(names, limit)
}

impl GuestChange {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> &str {
        self.describe()
    }
}

impl PveTask {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> &str {
        self.describe()
    }
}

impl LogBook {
    /// Returns the log or the fetch error; `None` if the log was never requested.
    #[must_use]
    pub fn get(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
        previous: bool,
    ) -> Option<Result<&str, &str>> {
        self.at(&LogKey {
            namespace: namespace.into(),
            pod: pod.into(),
            container: container.into(),
            previous,
        })
    }
}

impl PveState {
    /// Returns the newest finished backup task of a node.
    #[must_use]
    pub fn last_backup(&self, node: &str) -> Option<&PveTask> {
        let mut tasks = self.tasks.iter();
        tasks.find(|task| *task.node == *node && task.is_ended_backup())
    }
}
