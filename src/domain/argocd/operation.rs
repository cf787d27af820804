//! Sync operations and sync history of an Argo CD application.

use crate::domain::{Text, Time};

/// Phase of an operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Phase {
    /// Running, or waiting to retry.
    #[default]
    Running,
    /// Being terminated.
    Terminating,
    /// A resource or hook failed.
    Failed,
    /// The operation could not start.
    Error,
    /// Completed successfully.
    Succeeded,
}

impl Phase {
    /// Parses the API value.
    pub fn parse(text: &str) -> Self {
        match text {
            "Terminating" => Self::Terminating,
            "Failed" => Self::Failed,
            "Error" => Self::Error,
            "Succeeded" => Self::Succeeded,
            _ => Self::Running,
        }
    }

    /// Returns the API value.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Running => "Running",
            Self::Terminating => "Terminating",
            Self::Failed => "Failed",
            Self::Error => "Error",
            Self::Succeeded => "Succeeded",
        }
    }
}

/// The last or running operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Operation {
    /// Phase.
    pub phase: Phase,
    /// Message; may be empty.
    pub message: Text,
    /// Start time.
    pub started: Option<Time>,
    /// End time.
    pub finished: Option<Time>,
    /// Number of retries.
    pub retries: i64,
    /// Number of self-heal syncs of this revision that have been observed.
    pub self_heals: i64,
    /// The self-heal count recorded in this operation. It restarts after any other operation.
    pub heals_counted: i64,
    /// The revision being synced.
    pub revision: Text,
    /// The user who started it; empty for automatic syncs.
    pub by: Text,
    /// Whether Argo CD started it automatically.
    pub automated: bool,
    /// Whether it is a dry run.
    pub dry_run: bool,
    /// The result for each resource.
    pub results: Vec<SyncResult>,
}

/// After this long without a self-heal, the count starts again.
const SELF_HEAL_RESET_AFTER: jiff::SignedDuration = jiff::SignedDuration::from_mins(15);

impl Operation {
    /// Carries the self-heal count over from the previous operation. A dry run or a manual sync
    /// replaces the operation that holds the count, but does not end a self-heal loop.
    pub fn follow_on(&mut self, previous: &Self) {
        let gap = self
            .started
            .zip(previous.finished.or(previous.started))
            .map(|(started, previous_end)| started.duration_since(previous_end));
        if self.revision != previous.revision || gap.is_none_or(|gap| gap > SELF_HEAL_RESET_AFTER) {
            return;
        }
        let count_continues = self.heals_counted >= previous.heals_counted;
        let new_heals = if count_continues {
            self.heals_counted - previous.heals_counted
        } else {
            self.heals_counted
        };
        self.self_heals = previous.self_heals + new_heals;
    }
}

/// The result of a sync for one resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SyncResult {
    /// Kind.
    pub kind: Text,
    /// Namespace; may be empty.
    pub namespace: Text,
    /// Name.
    pub name: Text,
    /// `Synced`, `SyncFailed`, `Pruned`, `PruneSkipped`; empty for hooks.
    pub status: Text,
    /// Message.
    pub message: Text,
    /// Hook type (`PreSync`, …); empty for ordinary resources.
    pub hook: Text,
    /// Phase of the hook; meaningless for ordinary resources.
    pub hook_phase: Text,
}

/// A past sync.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deployed {
    /// History ID, used to select the target of a rollback.
    pub id: i64,
    /// Revision.
    pub revision: Text,
    /// Time of the deployment.
    pub at: Option<Time>,
    /// The user who started it; empty for automatic syncs.
    pub by: Text,
    /// Git path at the time of the sync; those of several sources are joined by `, `. Empty for
    /// Helm charts.
    pub path: Text,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operation(counted: i64, minute: i64) -> Operation {
        let at = Time::from_second(minute * 60).unwrap();
        Operation {
            self_heals: counted,
            heals_counted: counted,
            revision: "abc".into(),
            started: Some(at),
            finished: Some(at),
            ..Operation::default()
        }
    }

    #[test]
    fn self_heal_count_survives_a_dry_run() {
        // (minute, count in the operation, expected total)
        let steps = [(0, 12, 12), (1, 13, 13), (2, 0, 13), (4, 1, 14), (6, 2, 15)];
        let mut before: Option<Operation> = None;
        for (minute, counted, expected) in steps {
            let mut now = operation(counted, minute);
            if let Some(before) = &before {
                now.follow_on(before);
            }
            assert_eq!(now.self_heals, expected, "in minute {minute}");
            before = Some(now);
        }
        let long_after = {
            let mut now = operation(1, 60);
            now.follow_on(&before.clone().unwrap());
            now
        };
        assert_eq!(long_after.self_heals, 1, "a long gap resets the count");
        let mut other = operation(1, 7);
        other.revision = "def".into();
        other.follow_on(&before.unwrap());
        assert_eq!(other.self_heals, 1, "a new revision resets the count");
    }
}
