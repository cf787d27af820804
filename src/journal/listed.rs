//! The journal as it is listed: one entry for each change.

use std::collections::BTreeMap;

use super::{EntryKind, Record};
use crate::domain::counted;

/// An intent with its outcome and its notes, a note, or a change of the glass.
#[derive(Debug)]
pub(crate) struct ListedRecord {
    /// The `result` of an intent is that of its outcome, or says why there is none.
    pub record: Record,
    /// Counts the notes that are folded into it; empty without any.
    pub notes: String,
    /// All of it as text, but for its notes.
    pub page: String,
    /// Its notes as text.
    pub appendix: String,
}

impl ListedRecord {
    /// Joins the pages of some records, each with its notes.
    pub(crate) fn pages<'r>(records: impl IntoIterator<Item = &'r Self>) -> String {
        let whole = |listed: &Self| format!("{}{}", listed.page, listed.appendix);
        Vec::from_iter(records.into_iter().map(whole)).join("\n")
    }
}

/// The records of one change, or a record that belongs to none.
pub(crate) struct FoldedRecords<'r> {
    /// The intent. Saving manifests writes nothing to a cluster, so it has only notes.
    pub first: &'r Record,
    pub outcome: Option<&'r Record>,
    /// What the change noted about its objects, such as the manifests of kept volumes.
    pub notes: Vec<&'r Record>,
}

impl<'r> FoldedRecords<'r> {
    /// Folds the records of each change into one entry, oldest first.
    pub(crate) fn all(records: &'r [Record]) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        let mut positions: BTreeMap<&str, usize> = BTreeMap::new();
        for record in records {
            // The user's own notes name no object, and those of one day may share an ID.
            let is_noted = record.kind == EntryKind::Note && !record.objects.is_empty();
            let is_outcome = record.kind == EntryKind::Outcome;
            let at = match positions.get(&*record.id) {
                Some(at) if is_noted || is_outcome => *at,
                _ => {
                    if is_noted || record.kind == EntryKind::Intent {
                        positions.insert(&record.id, all.len());
                    }
                    all.push(Self {
                        first: record,
                        outcome: None,
                        notes: Vec::new(),
                    });
                    all.len() - 1
                }
            };
            if is_noted {
                all[at].notes.push(record);
            } else if is_outcome {
                all[at].outcome = Some(record);
            }
        }
        all
    }

    /// Counts its notes, as in `24 manifests, 1 note`.
    pub(crate) fn count_notes(&self) -> String {
        let notes = self.notes.iter();
        let manifests = notes.filter(|note| !note.plan.is_empty()).count();
        let counts = [
            (manifests, "manifest"),
            (self.notes.len() - manifests, "note"),
        ];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        Vec::from_iter(counts.map(|(count, noun)| counted(count, noun))).join(", ")
    }
}
