//! State of the diagnosis screen: the selected cause, the focused pane and the command to copy next.

use crate::{
    domain::{ObjectRef, Time},
    insight::{
        diagnosis::{
            Cause, Conclusion, Diagnosis, Evidence,
            inside::{InsideResults, Inspection},
        },
        timeline::Suspect,
    },
    inventory::Inventory,
    tui::fix::lookup::FileLookup,
};

/// The state of a diagnosis screen.
pub(crate) struct Guide {
    /// The object being diagnosed.
    pub subject: ObjectRef,
    /// The diagnosis, once it is available.
    pub diagnosis: Option<Conclusion>,
    /// Whether the object is unknown or no longer exists.
    pub unknown: bool,
    /// Index of the selected cause.
    pub cause: usize,
    /// Whether the checks pane has the focus instead of the evidence pane.
    pub checks_focused: bool,
    /// Scroll offset of the focused pane, in lines.
    pub offset: usize,
    /// Whether the focused pane has more lines than fit on the screen.
    pub scrolls: bool,
    /// The change that came just before the first symptom.
    pub suspect: Option<Suspect>,
    /// When the fault cleared, if an earlier diagnosis had one.
    pub healthy_since: Option<Time>,
    /// Number of commands already copied, which is the index of the next one.
    pub copied: usize,
    /// The step that the user has selected.
    pub(super) step: Option<super::steps::Step>,
    /// Whether the next frame scrolls to the selected step.
    pub(super) shows_step: bool,
    /// The checks that were run from here, by their command lines.
    pub runs: std::collections::BTreeMap<String, super::steps::CheckRun>,
    /// The search for the file that the fix for the selected cause leads to.
    pub file: Option<FileLookup>,
    /// The last checks inside a container, which are applied to each new diagnosis.
    inspected: Option<Inspected>,
}

/// The result of checks inside a container.
pub(crate) struct Inspected {
    pub inspection: Inspection,
    pub findings: InsideResults,
    /// Whether the diagnosis had a fault without them.
    pub had_fault: bool,
}

impl Guide {
    /// Creates a view that is waiting for its diagnosis.
    pub(crate) fn new(subject: ObjectRef) -> Self {
        Self {
            subject,
            diagnosis: None,
            unknown: false,
            cause: 0,
            checks_focused: false,
            offset: 0,
            scrolls: false,
            suspect: None,
            healthy_since: None,
            copied: 0,
            step: None,
            shows_step: false,
            runs: Default::default(),
            file: None,
            inspected: None,
        }
    }

    /// Shows a diagnosis with the result of checks inside a container, from its first cause.
    pub(crate) fn set_inspected(&mut self, inspected: Inspected, diagnosis: Conclusion, now: Time) {
        self.inspected = Some(inspected);
        self.diagnosis = None;
        self.set_diagnosis(diagnosis, now);
    }

    /// Drops the result of checks inside a container once it may no longer hold.
    pub(crate) fn expire_inspected(&mut self, diagnosis: &Diagnosis, inventory: &Inventory) {
        let expired = self.inspected.take_if(|inspected| {
            inspected.had_fault != diagnosis.fault || !inspected.inspection.is_current(inventory)
        });
        // nothing shows that a fault which only the checks saw is resolved
        if expired.is_some_and(|inspected| !inspected.had_fault) {
            self.diagnosis = None;
        }
    }

    /// Stores a new diagnosis. The selected cause stays selected if it is still present.
    pub(crate) fn set_diagnosis(&mut self, mut diagnosis: Conclusion, now: Time) {
        if let Some(inspected) = &self.inspected {
            inspected.findings.apply(&mut diagnosis);
        }
        // several causes can share an id, each for a different object
        let name = |cause: &Cause| (cause.id.clone(), cause.object.clone());
        let before = self.current().map(name);
        let was_fault = self
            .diagnosis
            .as_ref()
            .is_some_and(|diagnosis| diagnosis.fault);
        // the period that must pass without a fault starts once the pods are ready
        let was_waiting = self
            .diagnosis
            .as_ref()
            .is_some_and(|diagnosis| diagnosis.on_its_way);
        let healthy_since = match self.healthy_since {
            Some(_) if was_waiting => Some(now),
            since => since.or(was_fault.then_some(now)),
        };
        self.healthy_since = if diagnosis.fault { None } else { healthy_since };
        let mut causes = diagnosis.causes.iter();
        self.cause = causes
            .position(|cause| before.as_ref() == Some(&name(cause)))
            .unwrap_or(0);
        self.unknown = false;
        self.diagnosis = Some(diagnosis);
        if before != self.current().map(name) {
            self.reset_position();
        }
    }

    /// Scrolls to the top and resets the count of copied commands.
    const fn reset_position(&mut self) {
        self.offset = 0;
        self.copied = 0;
        self.step = None;
    }

    /// Returns the selected cause.
    pub(crate) fn current(&self) -> Option<&Cause> {
        self.diagnosis.as_ref()?.causes.get(self.cause)
    }

    /// Moves the selection by `by` causes. Without a list of causes it scrolls instead.
    pub(crate) fn move_selection(&mut self, by: isize) {
        let last = self
            .diagnosis
            .as_ref()
            .map_or(0, |diagnosis| diagnosis.causes.len().saturating_sub(1));
        if last == 0 {
            self.offset = self.offset.saturating_add_signed(by);
        }
        let cause = self.cause.saturating_add_signed(by).min(last);
        if cause != self.cause {
            self.cause = cause;
            self.reset_position();
        }
    }

    /// Switches the focus between the checks pane and the evidence pane.
    pub(crate) fn toggle_pane(&mut self) {
        self.checks_focused = !self.checks_focused;
        self.offset = 0;
    }

    /// Whether the selected cause has a command to copy.
    pub(crate) fn has_command(&self) -> bool {
        self.current()
            .is_some_and(|cause| !commands(cause).is_empty())
    }

    /// Returns the next command to copy, wrapping around after the last one.
    pub(crate) fn next_command(&mut self) -> Option<String> {
        let commands = commands(self.current()?);
        let at = self.copied % commands.len().max(1);
        self.copied = at + 1;
        commands.get(at).cloned()
    }

    /// Returns the strongest evidence that comes from a log.
    pub(crate) fn log_evidence(&self) -> Option<&Evidence> {
        let evidence = &self.current()?.evidence;
        evidence.iter().find(|evidence| evidence.log.is_some())
    }
}

/// Returns the commands of a cause in display order, ready to paste.
pub(super) fn commands(cause: &Cause) -> Vec<String> {
    let manual = cause
        .fix
        .steps
        .iter()
        .filter_map(|step| step.strip_prefix("Break-glass: "))
        // with the comment, which has the warning
        .map(str::to_owned);
    manual.chain(cause.fix.verify.iter().cloned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::Fix;

    /// Returns a diagnosis with one cause of this id for each pod.
    fn diagnosis(id: &str, pods: &[&str]) -> Conclusion {
        let fix = Fix {
            steps: vec![
                "Change it in Git".into(),
                "Break-glass: oc delete pod b -n a   # warning: it can lose data".into(),
            ],
            verify: vec!["oc get pod b -n a".into()],
            ..Fix::default()
        };
        let cause = |pod: &&str| Cause {
            id: id.into(),
            title: id.into(),
            confidence: 0.9,
            object: ObjectRef::new("Pod", "a", pod),
            evidence: Vec::new(),
            fix: fix.clone(),
            why: String::new(),
            runbook: id.into(),
            seen: Vec::new(),
        };
        Diagnosis {
            subject: ObjectRef::new("Pod", "a", "b"),
            state: "Pending".into(),
            fault: true,
            on_its_way: false,
            causes: pods.iter().map(cause).collect(),
            checks: Vec::new(),
            wanted: Vec::new(),
        }
        .into()
    }

    #[test]
    fn selection_survives_an_update_and_a_new_cause_resets_the_position() {
        let mut guide = Guide::new(ObjectRef::new("Pod", "a", "b"));
        guide.set_diagnosis(diagnosis("x", &["b", "c"]), Time::UNIX_EPOCH);
        guide.move_selection(1);
        (guide.offset, guide.copied) = (3, 1);
        // there is no cause below the last one
        guide.move_selection(1);
        guide.set_diagnosis(diagnosis("x", &["b", "c"]), Time::UNIX_EPOCH);
        assert_eq!((guide.cause, guide.offset, guide.copied), (1, 3, 1));
        guide.set_diagnosis(diagnosis("y", &["b"]), Time::UNIX_EPOCH);
        assert_eq!((guide.cause, guide.offset, guide.copied), (0, 0, 0));
    }

    #[test]
    fn each_press_copies_the_next_command() {
        let mut guide = Guide::new(ObjectRef::new("Pod", "a", "b"));
        assert_eq!(guide.next_command(), None);
        guide.set_diagnosis(diagnosis("x", &["b"]), Time::UNIX_EPOCH);
        let copied: Vec<_> = (0..3).filter_map(|_| guide.next_command()).collect();
        assert_eq!(
            copied,
            [
                "oc delete pod b -n a   # warning: it can lose data",
                "oc get pod b -n a",
                "oc delete pod b -n a   # warning: it can lose data"
            ]
        );
    }
}
