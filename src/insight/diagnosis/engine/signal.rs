//! Signals: texts that runbooks are matched against, each with the place where it was found.

use crate::{
    domain::{Event, LogKey, ObjectRef, Pod, Text},
    insight::diagnosis::{Evidence, Facts, Hit, Origin, logs::digest::Entry},
};

/// A piece of text that may tell a cause.
#[derive(Clone, Debug)]
pub(crate) struct Signal {
    /// What kind of signal, as `event:FailedMount`.
    pub topic: String,
    /// The text itself, verbatim.
    pub text: String,
    /// Exit code of the container it came with.
    pub exit: Option<i32>,
    /// What stands below a line of a log and belongs to it.
    pub rest: String,
    /// How much it counts, from 0 to 1.
    pub weight: f64,
    /// The object it was found at.
    pub object: ObjectRef,
    /// Event, log or field.
    pub origin: Origin,
    /// Which one, in words.
    pub reference: String,
    /// The log, where it is one.
    pub log: Option<LogKey>,
    /// Names that are known at this place.
    pub facts: Facts,
}

impl Signal {
    /// An event.
    pub fn event(event: &Event) -> Self {
        let object = event.subject();
        Self {
            topic: format!("event:{}", event.reason),
            text: event.message.to_string(),
            exit: None,
            rest: String::new(),
            weight: 1.0,
            reference: format!("{object} {}", event.reason),
            object,
            origin: Origin::Event,
            log: None,
            facts: Facts::new(),
        }
    }

    /// A field of an object: its topic, its path and its value.
    pub fn field(
        object: &ObjectRef,
        topic: impl Into<String>,
        path: &str,
        text: impl Into<String>,
    ) -> Self {
        Self {
            topic: topic.into(),
            text: text.into(),
            exit: None,
            rest: String::new(),
            weight: 1.0,
            object: object.clone(),
            origin: Origin::Object,
            reference: format!("{object} {path}"),
            log: None,
            facts: Facts::new(),
        }
    }

    /// A line of a log.
    pub fn line(pod: &ObjectRef, topic: &str, key: &LogKey, line: &str, exit: Option<i32>) -> Self {
        let previous = if key.previous { " (previous)" } else { "" };
        Self {
            topic: topic.into(),
            text: line.into(),
            exit,
            rest: String::new(),
            weight: 1.0,
            object: pod.clone(),
            origin: Origin::Log,
            reference: format!(
                "log {}/{} {}{previous}",
                key.namespace, key.pod, key.container
            ),
            log: Some(key.clone()),
            facts: Facts::new(),
        }
    }

    /// A line of a log's digest.
    pub fn entry(topic: &str, key: &LogKey, entry: &Entry, exit: Option<i32>) -> Self {
        let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
        Self {
            rest: entry.rest.clone(),
            ..Self::line(&pod, topic, key, &entry.text, exit)
        }
    }

    /// The same signal with an exit code.
    pub const fn with_exit(mut self, exit: i32) -> Self {
        self.exit = Some(exit);
        self
    }

    /// The same signal with a name that is known here.
    pub fn with(mut self, name: &str, value: impl Into<String>) -> Self {
        self.facts.insert(name.into(), value.into());
        self
    }

    /// As evidence, without a matching phrase.
    pub fn evidence(&self) -> Evidence {
        Evidence {
            from: self.origin,
            reference: self.reference.clone(),
            quote: format!("{}{}", self.text, self.rest),
            supports: true,
            telling: None,
            object: self.object.clone(),
            log: self.log.clone(),
        }
    }

    /// As evidence for a runbook that it hits.
    pub fn evidence_of(&self, hit: &Hit<'_>) -> Evidence {
        Evidence {
            telling: Some(hit.telling),
            ..self.evidence()
        }
    }
}

/// A field of an object as evidence: its path and its value.
pub(crate) fn field(object: &ObjectRef, path: &str, text: impl Into<String>) -> Evidence {
    Signal::field(object, "field", path, text).evidence()
}

/// That a pod uses a PVC, as evidence.
pub(crate) fn uses(pod: &Pod, claim: &str) -> Evidence {
    let path = "spec.volumes[].persistentVolumeClaim.claimName";
    field(&pod.reference(), path, claim)
}

/// A possible cause while it is being examined.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    /// Runbook that words it.
    pub runbook: Text,
    /// Word in the vocabulary.
    pub cause: Text,
    /// What has to be fixed.
    pub object: ObjectRef,
    /// From 0 to 1.
    pub confidence: f64,
    /// How many steps below the subject it was found.
    pub depth: usize,
    /// Yields to deeper causes.
    pub symptom: bool,
    /// The objects agree: it is more than a pattern that matched.
    pub confirmed: bool,
    /// Worth knowing, but no fault.
    pub is_note: bool,
    /// Evidence.
    pub evidence: Vec<Evidence>,
    /// Names for the runbook's placeholders.
    pub facts: Facts,
}
