//! The part of a scan's output that follows the incidents: notes, and what was and was not checked.

use serde::Serialize;
use serde_json::{Value, json};

use super::ALL_IN_JSON;
use crate::{
    domain::{ObjectRef, counted, distinct, is_platform_namespace, join_truncated},
    insight::incidents::{Scan, coverage},
    inventory::{Inventory, ReadRecord},
    text::clean,
};

/// Maximum number of notes in text; JSON has all.
const MAX_NOTES: usize = 10;
/// Maximum number of reasons for what was not checked, one per line.
const MAX_REASONS: usize = 3;
/// Maximum number of names per reason.
const MAX_NAMES: usize = 3;

/// Notes and coverage, as `diagnose` and `report` print them.
#[derive(Debug, Serialize)]
pub(crate) struct Scope {
    pub checked: usize,
    pub not_checked: Vec<Unchecked>,
    pub notes: Vec<Note>,
    #[serde(skip)]
    pub record: ReadRecord,
    /// Whether only events or a log were read.
    only_messages: bool,
    /// The number of objects that may be stuck or new.
    #[serde(skip)]
    pub of_unknown_age: usize,
}

/// Something that was not checked.
#[derive(Debug, Serialize)]
pub(crate) struct Unchecked {
    pub what: String,
    pub why: String,
}

/// A finding that is not an incident.
#[derive(Debug, Serialize)]
pub(crate) struct Note {
    title: String,
    cause: String,
    confidence: f64,
    certainty: &'static str,
    object: Value,
    subject: Value,
    #[serde(skip)]
    short_name: String,
    /// Whether it is about an error in the log of a platform component.
    #[serde(skip)]
    is_platform_log: bool,
    #[serde(skip)]
    name: String,
}

/// Converts an object reference to `{"kind", "namespace", "name"}`.
pub(crate) fn reference_json(object: &ObjectRef) -> Value {
    json!({"kind": &*object.kind, "namespace": &*object.key.namespace, "name": &*object.key.name})
}

impl Scope {
    /// Returns the coverage of a scan, and what it says about the objects that `include` accepts.
    pub(crate) fn of(
        inventory: &Inventory,
        scan: &Scan,
        now: crate::domain::Time,
        include: impl Fn(&ObjectRef) -> bool,
    ) -> Self {
        let coverage = coverage(inventory, now);
        let mut unchecked: Vec<_> = scan
            .of_unknown_age(inventory, now)
            .filter(|(object, _)| include(object))
            .map(|(object, awaited)| (object.short(), format!("age unknown; {awaited}")))
            .collect();
        let of_unknown_age = unchecked.len();
        unchecked.extend(scan.starting(inventory, &include));
        unchecked.extend(coverage.unchecked);
        let notes = scan.notes().into_iter();
        let notes = notes.filter(|(subject, cause)| include(subject) || include(&cause.object));
        let notes = notes.map(|(subject, cause)| Note {
            title: cause.title.clone(),
            cause: cause.id.to_string(),
            confidence: cause.confidence,
            certainty: cause.certainty(),
            object: reference_json(&cause.object),
            subject: reference_json(subject),
            short_name: cause.object.short(),
            is_platform_log: is_platform_namespace(&cause.object.key.namespace)
                && cause
                    .evidence
                    .first()
                    .is_some_and(|item| item.log.is_some()),
            name: cause.object.key.name.to_string(),
        });
        Self {
            checked: coverage.checked,
            not_checked: unchecked
                .into_iter()
                .map(|(what, reason)| Unchecked { what, why: reason })
                .collect(),
            notes: notes.collect(),
            record: inventory.read_record(),
            only_messages: inventory.has_only_messages(),
            of_unknown_age,
        }
    }

    /// Returns a line such as `No incidents in 412 objects checked.`
    pub(crate) fn summary(&self, incidents: usize) -> String {
        let objects = counted(self.checked, "object");
        if let Some(gap) = self.record.summary() {
            if (incidents, self.checked) == (0, 0) && self.record.dump_gap.is_none() {
                return format!("Incomplete: {gap}. No objects were checked.");
            }
            let incidents = counted(incidents, "incident");
            return format!("Incomplete: {gap}. The rest has {incidents} in {objects}.");
        }
        match (incidents, self.checked) {
            _ if self.only_messages => {
                format!("{} in the messages.", counted(incidents, "incident"))
            }
            _ if self.of_unknown_age > 0 => format!(
                "Incomplete: {} may be stuck, as the dump does not show when it was saved. Give that time with --now. Otherwise: {} in {objects}.",
                counted(self.of_unknown_age, "waiting object"),
                counted(incidents, "incident")
            ),
            (0, 0) => "No objects were checked.".into(),
            (0, _) => format!("No incidents in {objects} checked."),
            _ => format!("{} in {objects} checked.", counted(incidents, "incident")),
        }
    }

    /// Returns one line per note, safe to print. Errors in the platform's logs share one.
    pub(crate) fn note_lines(&self) -> Vec<String> {
        let (mut logged, mut notes): (Vec<&Note>, Vec<&Note>) =
            self.notes.iter().partition(|note| note.is_platform_log);
        if logged.len() == 1 {
            notes.append(&mut logged);
        }
        let shown = notes.iter().take(MAX_NOTES);
        let mut lines: Vec<String> = shown
            .map(|note| format!("{} ({})", note.title, note.short_name))
            .collect();
        if notes.len() > MAX_NOTES {
            lines.push(format!("and {} more{ALL_IN_JSON}", notes.len() - MAX_NOTES));
        }
        if !logged.is_empty() {
            let names: Vec<&str> = distinct(logged.iter().map(|note| &*note.name)).collect();
            lines.push(format!(
                "{} in the platform's logs have ended or show no effect: {}{ALL_IN_JSON}",
                counted(logged.len(), "error"),
                join_truncated(&names, MAX_NAMES)
            ));
        }
        lines.iter().map(|line| clean(line).into_owned()).collect()
    }

    /// Returns one `Not checked: …` line per reason, safe to print. Leaves out what the record and the
    /// lines in `already_printed` name.
    pub(crate) fn not_checked_lines(&self, already_printed: &[String]) -> Vec<String> {
        let is_printed = |what: &str| {
            let mut names = already_printed
                .iter()
                .filter_map(|line| line.rsplit(": ").next());
            names.any(|names| names.split(", ").any(|name| name == what))
                || self
                    .record
                    .unanswered
                    .iter()
                    .any(|entry| entry.name() == what)
        };
        let mut reasons: Vec<(&str, Vec<&str>)> = Vec::new();
        for item in self
            .not_checked
            .iter()
            .filter(|item| !is_printed(&item.what))
        {
            match reasons.iter_mut().find(|(reason, _)| *reason == item.why) {
                Some((_, names)) => names.push(&item.what),
                None => reasons.push((&item.why, vec![&item.what])),
            }
        }
        let line = |(reason, names): &(&str, Vec<&str>)| {
            clean(&format!(
                "Not checked: {} ({reason})",
                join_truncated(names, MAX_NAMES)
            ))
            .into_owned()
        };
        let mut lines: Vec<String> = reasons.iter().take(MAX_REASONS).map(line).collect();
        let more: usize = reasons
            .iter()
            .skip(MAX_REASONS)
            .map(|(_, names)| names.len())
            .sum();
        if more > 0 {
            lines.push(format!("Not checked: {more} more{ALL_IN_JSON}"));
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_what_was_not_checked_by_reason() {
        let items = [
            ("pods", "a"),
            ("jobs", "a"),
            ("x", "b"),
            ("y", "c"),
            ("z", "d"),
        ];
        let items = items.map(|(what, reason)| Unchecked {
            what: what.into(),
            why: reason.into(),
        });
        let scope = Scope {
            checked: 412,
            not_checked: items.into(),
            notes: Vec::new(),
            record: ReadRecord::default(),
            only_messages: false,
            of_unknown_age: 0,
        };
        assert_eq!(scope.summary(0), "No incidents in 412 objects checked.");
        let lines = scope.not_checked_lines(&[]);
        assert_eq!(lines[0], "Not checked: pods, jobs (a)");
        assert_eq!(lines[3], "Not checked: 1 more (-o json lists all)");
        let lines = scope.not_checked_lines(&["forbidden: cannot list: nodes, pods".into()]);
        assert_eq!(lines[0], "Not checked: jobs (a)");
    }
}
