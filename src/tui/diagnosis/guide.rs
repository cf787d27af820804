//! The guided view: which cause and which side of it are looked at, and what its keys do.

use crate::{
    domain::{ObjectRef, Time},
    insight::{
        diagnosis::{Cause, Diagnosis, Evidence},
        timeline::Suspect,
    },
};

/// The state of a guided view.
pub(crate) struct Guide {
    /// What was asked about.
    pub subject: ObjectRef,
    /// The answer, once it is there.
    pub answer: Option<Diagnosis>,
    /// Nothing of that name is known (any more).
    pub unknown: bool,
    /// Which cause is shown.
    pub cause: usize,
    /// What was looked at is read, not the evidence.
    pub aside: bool,
    /// Lines that are scrolled away on the side that is read.
    pub offset: usize,
    /// Not all of that side is on the screen.
    pub scrolls: bool,
    /// What changed just before the trouble.
    pub suspect: Option<Suspect>,
    /// Since when answers have no fault, after one with a fault.
    pub well_since: Option<Time>,
    /// Commands that were copied already: the next one follows them.
    pub copied: usize,
}

impl Guide {
    /// A view that waits for its answer.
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

    /// Takes in an answer; the chosen cause stays as long as it is there.
    pub fn take(&mut self, answer: Diagnosis, now: Time) {
        // of several causes that are called the same each is about another object
        let name = |cause: &Cause| (cause.id.clone(), cause.object.clone());
        let before = self.current().map(name);
        let was_fault = self.answer.as_ref().is_some_and(|one| one.fault);
        // the time in which a fault has to stay away begins once the pods are ready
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

    /// Reads what is shown from its top, with no command copied yet.
    const fn begin(&mut self) {
        self.offset = 0;
        self.copied = 0;
    }

    /// The cause that is shown.
    pub fn current(&self) -> Option<&Cause> {
        self.answer.as_ref()?.causes.get(self.cause)
    }

    /// Goes to another cause.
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

    /// Reads the other side: what was looked at, or evidence and fix.
    pub fn turn(&mut self) {
        self.aside = !self.aside;
        self.offset = 0;
    }

    /// Whether the cause names a command.
    pub fn has_command(&self) -> bool {
        self.current().is_some_and(|one| !commands(one).is_empty())
    }

    /// The next command to copy: each press gives the one after, from the top again at the end.
    pub fn next_command(&mut self) -> Option<String> {
        let commands = commands(self.current()?);
        let at = self.copied % commands.len().max(1);
        self.copied = at + 1;
        commands.get(at).cloned()
    }

    /// The strongest evidence that stands in a log.
    pub fn logged(&self) -> Option<&Evidence> {
        let evidence = &self.current()?.evidence;
        evidence.iter().find(|one| one.log.is_some())
    }
}

/// The commands of a cause as they are typed, in the order in which they are shown.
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

    /// An answer with a cause of this name at each of these pods.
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
