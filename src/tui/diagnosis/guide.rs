//! State of the guided view: the selected cause, the focused pane and the command to copy next.

use crate::{
    domain::{ObjectRef, Time},
    insight::{
        diagnosis::{Cause, Diagnosis, Evidence},
        timeline::Suspect,
    },
};

/// The state of a guided view.
pub(crate) struct Guide {
    /// The object being diagnosed.
    pub subject: ObjectRef,
    /// The diagnosis, once it is available.
    pub answer: Option<Diagnosis>,
    /// Whether the object is unknown or no longer exists.
    pub unknown: bool,
    /// Index of the selected cause.
    pub cause: usize,
    /// Whether the checks pane has the focus instead of the evidence pane.
    pub aside: bool,
    /// Scroll offset of the focused pane, in lines.
    pub offset: usize,
    /// Whether the focused pane has more lines than fit on the screen.
    pub scrolls: bool,
    /// The change that came just before the first symptom.
    pub suspect: Option<Suspect>,
    /// When the fault cleared, if an earlier diagnosis had one.
    pub well_since: Option<Time>,
    /// Number of commands already copied, which is the index of the next one.
    pub copied: usize,
}

impl Guide {
    /// Creates a view that is waiting for its diagnosis.
    pub fn new(subject: ObjectRef) -> Self {
        Self {
            subject,
            answer: None,
            unknown: false,
            cause: 0,
            aside: false,
            offset: 0,
            scrolls: false,
            suspect: None,
            well_since: None,
            copied: 0,
        }
    }

    /// Stores a new diagnosis. The selected cause stays selected if it is still present.
    pub fn take(&mut self, answer: Diagnosis, now: Time) {
        // several causes can share an id, each for a different object
        let name = |cause: &Cause| (cause.id.clone(), cause.object.clone());
        let before = self.current().map(name);
        let was_fault = self.answer.as_ref().is_some_and(|one| one.fault);
        // the period that must pass without a fault starts once the pods are ready
        let was_waiting = self.answer.as_ref().is_some_and(|one| one.on_its_way);
        let well_since = match self.well_since {
            Some(_) if was_waiting => Some(now),
            since => since.or(was_fault.then_some(now)),
        };
        self.well_since = well_since.filter(|_| !answer.fault);
        let mut causes = answer.causes.iter();
        self.cause = causes
            .position(|cause| before.as_ref() == Some(&name(cause)))
            .unwrap_or(0);
        self.unknown = false;
        self.answer = Some(answer);
        if before != self.current().map(name) {
            self.begin();
        }
    }

    /// Scrolls to the top and resets the count of copied commands.
    const fn begin(&mut self) {
        self.offset = 0;
        self.copied = 0;
    }

    /// Returns the selected cause.
    pub fn current(&self) -> Option<&Cause> {
        self.answer.as_ref()?.causes.get(self.cause)
    }

    /// Moves the selection by `by` causes.
    pub fn go(&mut self, by: isize) {
        let last = self
            .answer
            .as_ref()
            .map_or(0, |one| one.causes.len().saturating_sub(1));
        let cause = self.cause.saturating_add_signed(by).min(last);
        if cause != self.cause {
            self.cause = cause;
            self.begin();
        }
    }

    /// Switches the focus between the checks pane and the evidence pane.
    pub fn turn(&mut self) {
        self.aside = !self.aside;
        self.offset = 0;
    }

    /// Whether the selected cause has a command to copy.
    pub fn has_command(&self) -> bool {
        self.current().is_some_and(|one| !commands(one).is_empty())
    }

    /// Returns the next command to copy, wrapping around after the last one.
    pub fn next_command(&mut self) -> Option<String> {
        let commands = commands(self.current()?);
        let at = self.copied % commands.len().max(1);
        self.copied = at + 1;
        commands.get(at).cloned()
    }

    /// Returns the strongest evidence that comes from a log.
    pub fn logged(&self) -> Option<&Evidence> {
        let evidence = &self.current()?.evidence;
        evidence.iter().find(|one| one.log.is_some())
    }
}

/// Returns the commands of a cause in display order, ready to paste.
fn commands(cause: &Cause) -> Vec<String> {
    let by_hand = cause
        .fix
        .steps
        .iter()
        .filter_map(|step| step.strip_prefix("Break-glass: "))
        .map(|line| line.split("   #").next().unwrap_or(line).to_owned());
    by_hand.chain(cause.fix.verify.iter().cloned()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::Fix;

    /// Returns a diagnosis with one cause of this id for each pod.
    fn answer(id: &str, pods: &[&str]) -> Diagnosis {
        let fix = Fix {
            steps: vec![
                "Change it in Git".into(),
                "Break-glass: oc delete pod b -n a   # it comes back".into(),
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
    }

    #[test]
    fn the_chosen_cause_stays_and_another_one_is_read_from_its_top() {
        let mut guide = Guide::new(ObjectRef::new("Pod", "a", "b"));
        guide.take(answer("x", &["b", "c"]), Time::UNIX_EPOCH);
        guide.go(1);
        (guide.offset, guide.copied) = (3, 1);
        // there is no cause below the last one
        guide.go(1);
        guide.take(answer("x", &["b", "c"]), Time::UNIX_EPOCH);
        assert_eq!((guide.cause, guide.offset, guide.copied), (1, 3, 1));
        guide.take(answer("y", &["b"]), Time::UNIX_EPOCH);
        assert_eq!((guide.cause, guide.offset, guide.copied), (0, 0, 0));
    }

    #[test]
    fn each_press_copies_the_next_command() {
        let mut guide = Guide::new(ObjectRef::new("Pod", "a", "b"));
        assert_eq!(guide.next_command(), None);
        guide.take(answer("x", &["b"]), Time::UNIX_EPOCH);
        let copied: Vec<_> = (0..3).filter_map(|_| guide.next_command()).collect();
        assert_eq!(
            copied,
            [
                "oc delete pod b -n a",
                "oc get pod b -n a",
                "oc delete pod b -n a"
            ]
        );
    }
}
