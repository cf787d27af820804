//! The changes of this session that have no entry in PROGRESS.md yet.

use crate::{
    gate::{OperationPlan, Outcome, Tier, command::ClearedCommand},
    mask::Masked,
    text::capitalized,
};

/// A change that deserves an entry.
struct UnnotedChange {
    id: u64,
    /// The first half of the entry: what was done.
    task: String,
    /// Why the glass was broken when it was confirmed.
    reason: String,
    /// A batch that fails may have changed some of its objects.
    is_batch: bool,
    /// The result; `None` while the change runs.
    result: Option<String>,
}

/// A finished change and the entry proposed for it.
pub(crate) struct Proposal {
    pub id: u64,
    pub entry: String,
}

/// Changes without an entry, oldest first. Routine ones, such as a refresh, are left out.
#[derive(Default)]
pub(crate) struct NoteQueue {
    changes: Vec<UnnotedChange>,
    /// The change whose entry is being appended.
    writing: Option<u64>,
    /// Whether a change that succeeds already has its entry.
    pub is_automatic: bool,
}

impl NoteQueue {
    /// Adds a confirmed plan.
    pub(super) fn begin_plan(&mut self, id: u64, plan: &OperationPlan, reason: &str) {
        if plan.tier <= Tier::Nudge {
            return;
        }
        let Some(first) = plan.targets.first() else {
            return;
        };
        let more = match plan.targets.len() - 1 {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let operation = capitalized(&plan.operation.label());
        self.changes.push(UnnotedChange {
            id,
            task: format!("{operation}: {}{more}", first.title),
            reason: reason.into(),
            is_batch: plan.targets.len() > 1,
            result: None,
        });
    }

    /// Adds a typed command.
    pub(super) fn begin_command(&mut self, id: u64, command: &ClearedCommand) {
        let authorization = command.authorization();
        let summary = authorization.summary();
        if summary.tier > Tier::Nudge && !summary.is_check {
            self.changes.push(UnnotedChange {
                id,
                task: format!("Run: {}", Masked::command(command.line())),
                reason: authorization.reason().into(),
                is_batch: false,
                result: None,
            });
        }
    }

    /// Adds a pushed fix or a guided operation.
    pub(crate) fn begin_task(&mut self, id: u64, task: &str, reason: &str) {
        self.changes.push(UnnotedChange {
            id,
            // the first ` - ` of an entry ends its task
            task: task.replace(" - ", ": "),
            reason: reason.into(),
            is_batch: false,
            result: None,
        });
    }

    /// Records what a fix has achieved so far, unless its entry has been written. A new result makes
    /// it the newest change, so that it is offered before the sync that it led to.
    pub(crate) fn update_fix(&mut self, id: u64, result: String) {
        if self.is_automatic {
            return self.remove(id);
        }
        let is_news =
            |change: &UnnotedChange| change.id == id && change.result.as_ref() != Some(&result);
        if let Some(at) = self.changes.iter().position(is_news) {
            let change = self.changes.remove(at);
            self.changes.push(UnnotedChange {
                result: Some(result),
                ..change
            });
        }
    }

    /// Records how a change ended. One that was not sent, or was refused, is dropped.
    pub(crate) fn finish(&mut self, id: u64, outcome: &Result<Outcome, String>) {
        let Some(change) = self.changes.iter_mut().find(|change| change.id == id) else {
            return;
        };
        change.result = match outcome {
            Ok(Outcome::Done(_)) if self.is_automatic => return self.remove(id),
            Ok(Outcome::Done(state)) => Some(state.clone()),
            Ok(Outcome::Failed(_)) if !change.is_batch => return self.remove(id),
            Ok(outcome) => Some(outcome.describe()),
            Err(_) => return self.remove(id),
        };
    }

    /// The entries for the finished changes, newest first.
    pub(super) fn proposals(&self) -> Vec<Proposal> {
        let proposal = |change: &UnnotedChange| {
            let result = change.result.as_ref()?;
            let entry = match change.reason.as_str() {
                "" => format!("{} - {result}", change.task),
                reason => format!("{} - {reason}; {result}", change.task),
            };
            let id = change.id;
            Some(Proposal { id, entry })
        };
        let changes = self.changes.iter().rev();
        let unwritten = changes.filter(|change| self.writing != Some(change.id));
        unwritten.filter_map(proposal).collect()
    }

    /// Whether an entry is offered for a change.
    pub(crate) fn offers(&self, id: u64) -> bool {
        let mut changes = self.changes.iter();
        self.writing != Some(id) && changes.any(|change| change.id == id && change.result.is_some())
    }

    /// Whether no earlier offer was passed over. Someone who writes no entries is reminded once.
    pub(crate) fn is_first_offer(&self, id: u64) -> bool {
        let mut ids = self.changes.iter().map(|change| change.id);
        ids.find(|id| self.offers(*id)) == Some(id)
    }

    /// Records that the entry for a change is being appended.
    pub(crate) fn write(&mut self, id: u64) {
        self.writing = Some(id);
    }

    /// Handles the worker's response to [`Self::write`]. If the entry could not be appended, the
    /// change is offered again.
    pub(crate) fn on_written(&mut self, is_appended: bool) {
        if let Some(id) = self.writing.take()
            && is_appended
        {
            self.remove(id);
        }
    }

    fn remove(&mut self, id: u64) {
        self.changes.retain(|change| change.id != id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::ObjectRef,
        gate::{
            Target,
            operation::{AppOperation, NodeOperation, Operation},
        },
    };

    fn plan(operation: Operation, names: &[&str]) -> OperationPlan {
        let target = |name: &&str| Target::new(ObjectRef::new("Node", "", name), *name, "1");
        let mut plan = OperationPlan::new(operation, "lab".into());
        plan.targets = names.iter().map(target).collect();
        plan
    }

    #[test]
    fn offers_finished_changes_that_may_have_had_an_effect() {
        let failed = || Some(Ok(Outcome::Failed("403".into())));
        let stopped = Some(Ok(Outcome::Stopped("2 pods left".into())));
        let done = || Some(Ok(Outcome::Done("cordoned".into())));
        let mut queue = NoteQueue::default();
        for (id, (operation, names, outcome)) in (1..).zip([
            (Operation::Node(NodeOperation::Cordon), &["a"][..], done()),
            (Operation::Node(NodeOperation::Drain), &["b"], stopped),
            (
                Operation::Node(NodeOperation::Cordon),
                &["c", "d"],
                failed(),
            ),
            (
                Operation::Node(NodeOperation::Cordon),
                &["refused"],
                failed(),
            ),
            (
                Operation::Node(NodeOperation::Cordon),
                &["unsent"],
                Some(Err("no journal".into())),
            ),
            (Operation::Node(NodeOperation::Cordon), &["running"], None),
            (Operation::App(AppOperation::Refresh), &["routine"], done()),
        ]) {
            queue.begin_plan(id, &plan(operation, names), &format!("reason {id}"));
            if let Some(outcome) = outcome {
                queue.finish(id, &outcome);
            }
        }
        let entries: Vec<String> = queue.proposals().into_iter().map(|p| p.entry).collect();
        assert_eq!(
            entries,
            [
                "Cordon: node/c and 1 more - reason 3; failed: 403",
                "Drain: node/b - reason 2; stopped: 2 pods left",
                "Cordon: node/a - reason 1; cordoned",
            ]
        );
    }
}
