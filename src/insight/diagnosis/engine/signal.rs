//! Signals: texts that runbooks are matched against, each with its source.

use super::findings::NAMED_CONTAINER;
use crate::{
    domain::{Event, LogKey, ObjectRef, Pod},
    insight::diagnosis::{
        Evidence, Facts, Hit, Origin, Runbooks,
        logs::{digest::Entry, echo},
        runbook::confirm::Confirmation,
    },
};

/// A piece of text that may indicate a cause.
#[derive(Clone, Debug)]
pub(crate) struct Signal {
    /// The type of signal, such as `event:FailedMount`.
    pub topic: String,
    /// The text itself, verbatim.
    pub text: String,
    /// Exit code of the container that produced it.
    pub exit: Option<i32>,
    /// Continuation lines that belong to a log line.
    pub rest: String,
    /// Weight of the signal, from 0 to 1.
    pub weight: f64,
    /// The object on which it was found.
    pub object: ObjectRef,
    /// Whether it comes from an event, a log or a field.
    pub origin: Origin,
    /// A human-readable reference to that event, log or field.
    pub reference: String,
    /// The log, if the signal is a log line.
    pub log: Option<LogKey>,
    /// Placeholder values that are known at the source.
    pub facts: Facts,
}

impl Signal {
    /// Creates a signal from an event.
    pub(crate) fn event(event: &Event) -> Self {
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

    /// Creates a signal from a field of an object, given its topic, path and value.
    pub(crate) fn field(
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

    /// Creates a signal from a log line.
    pub(crate) fn line(
        pod: &ObjectRef,
        topic: &str,
        key: &LogKey,
        line: &str,
        exit: Option<i32>,
    ) -> Self {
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

    /// Creates a signal from an entry of a log digest.
    pub(crate) fn entry(topic: &str, key: &LogKey, entry: &Entry, exit: Option<i32>) -> Self {
        let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
        Self {
            rest: entry.rest.clone(),
            weight: entry.weight,
            ..Self::line(&pod, topic, key, &entry.text, exit)
        }
    }

    /// Sets the exit code.
    pub(crate) const fn with_exit(mut self, exit: i32) -> Self {
        self.exit = Some(exit);
        self
    }

    /// Adds a placeholder value.
    pub(crate) fn with(mut self, name: &str, value: impl Into<String>) -> Self {
        let value = value.into();
        if name == "container" {
            self.facts.insert(NAMED_CONTAINER.into(), value.clone());
        }
        self.facts.insert(name.into(), value);
        self
    }

    /// Returns the patterns that match its error, with their conditions.
    pub(crate) fn proposals<'r>(&self, runbooks: &'r Runbooks) -> Vec<(Hit<'r>, &'r Confirmation)> {
        for text in echo::readings(&self.text, &self.rest) {
            let mut found: Vec<_> = runbooks.proposals(&self.topic, &text, self.exit).collect();
            if found.is_empty() {
                continue;
            }
            // A decoded message has other positions than the record that is quoted.
            if text.len() < self.text.len() {
                for (hit, _) in &mut found {
                    let (from, to) = hit.telling;
                    let phrase = &text[from..to];
                    let start = self.text.find(phrase);
                    hit.telling = start.map_or((0, 0), |start| (start, start + phrase.len()));
                }
            }
            return found;
        }
        Vec::new()
    }

    /// Converts to evidence without a highlighted phrase.
    pub(crate) fn evidence(&self) -> Evidence {
        Evidence {
            from: self.origin,
            reference: self.reference.clone(),
            quote: format!("{}{}", self.text, self.rest),
            supports: true,
            context: None,
            telling: None,
            object: self.object.clone(),
            log: self.log.clone(),
        }
    }

    /// Converts to evidence that highlights the phrase a runbook matched.
    pub(crate) fn evidence_of(&self, hit: &Hit<'_>) -> Evidence {
        let evidence = self.evidence();
        Evidence {
            telling: Some(hit.telling)
                .filter(|(from, to)| evidence.quote.get(*from..*to).is_some()),
            ..evidence
        }
    }
}

/// Returns the path and value of an object's field as evidence.
pub(crate) fn field(object: &ObjectRef, path: &str, text: impl Into<String>) -> Evidence {
    Signal::field(object, "field", path, text).evidence()
}

/// Returns evidence that a pod uses a PVC.
pub(crate) fn uses(pod: &Pod, claim: &str) -> Evidence {
    let path = "spec.volumes[].persistentVolumeClaim.claimName";
    field(&pod.reference(), path, claim)
}
