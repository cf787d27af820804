//! What Argo CD does and did with an application: its operations and past syncs.

use crate::domain::{Text, Time};

/// Phase of an operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Phase {
    /// At work, or between two tries.
    #[default]
    Running,
    /// Being ended.
    Terminating,
    /// A resource or hook failed.
    Failed,
    /// Could not even start.
    Error,
    /// Done.
    Succeeded,
}

impl Phase {
    /// From the API's word.
    #[must_use]
    pub fn parse(text: &str) -> Self {
        match text {
            "Terminating" => Self::Terminating,
            "Failed" => Self::Failed,
            "Error" => Self::Error,
            "Succeeded" => Self::Succeeded,
            _ => Self::Running,
        }
    }

    /// The API's word.
    #[must_use]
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
    /// Start.
    pub started: Option<Time>,
    /// End.
    pub finished: Option<Time>,
    /// Tries after the first.
    pub retries: i64,
    /// Syncs that self-heal has made of the same revision, as far as was seen.
    pub self_heals: i64,
    /// The same as this operation counts it, which begins anew after any other one.
    pub heals_counted: i64,
    /// Revision it brings.
    pub revision: Text,
    /// Who asked; empty for automatic ones.
    pub by: Text,
    /// Started by Argo CD itself.
    pub automated: bool,
    /// It is a dry run.
    pub dry_run: bool,
    /// What became of each resource.
    pub results: Vec<SyncResult>,
}

/// After so long without self-heal's work, the next time is another matter.
const LULL: jiff::SignedDuration = jiff::SignedDuration::from_mins(15);

impl Operation {
    /// Takes over what was counted before it. A dry run, or a sync by hand, replaces the operation
    /// that the count stands in, and does not end a fight.
    pub fn follow_on(&mut self, before: &Self) {
        let gap = self
            .started
            .zip(before.finished.or(before.started))
            .map(|(now, then)| now.duration_since(then));
        if self.revision != before.revision || gap.is_none_or(|gap| gap > LULL) {
            return;
        }
        let goes_on = self.heals_counted >= before.heals_counted;
        let new = if goes_on {
            self.heals_counted - before.heals_counted
        } else {
            self.heals_counted
        };
        self.self_heals = before.self_heals + new;
    }
}

/// What became of one resource in a sync.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SyncResult {
    /// API group; empty for core.
    pub group: Text,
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
    /// Phase of the hook; says nothing for ordinary resources.
    pub hook_phase: Text,
}

/// A past sync.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deployed {
    /// Number, which a rollback names.
    pub id: i64,
    /// Revision.
    pub revision: Text,
    /// When it was done.
    pub at: Option<Time>,
    /// Who asked; empty for automatic ones.
    pub by: Text,
    /// Started by Argo CD itself.
    pub automated: bool,
    /// Path in Git then; those of several sources are joined by `, `. Empty for Helm charts.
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
    fn a_dry_run_between_does_not_make_a_fight_forgotten() {
        // minute, what the operation counts, what is known then
        let told = [(0, 12, 12), (1, 13, 13), (2, 0, 13), (4, 1, 14), (6, 2, 15)];
        let mut before: Option<Operation> = None;
        for (minute, counted, known) in told {
            let mut now = operation(counted, minute);
            if let Some(before) = &before {
                now.follow_on(before);
            }
            assert_eq!(now.self_heals, known, "in minute {minute}");
            before = Some(now);
        }
        let long_after = {
            let mut now = operation(1, 60);
            now.follow_on(&before.clone().unwrap());
            now
        };
        assert_eq!(long_after.self_heals, 1, "a lull ends it");
        let mut other = operation(1, 7);
        other.revision = "def".into();
        other.follow_on(&before.unwrap());
        assert_eq!(other.self_heals, 1, "so does another revision");
    }
}
