//! Finds the line with which a commit changed a field. A chart's template renders the field, but the
//! commit has often changed only its values.

use std::{cmp::Reverse, collections::BTreeSet};

use serde_json::Value;
use similar::{Algorithm, DiffTag, capture_diff_slices};

use crate::{
    domain::{BeforeAfter, ObjectRef, declared::manifest::Rendered, edit::FieldPath},
    gitops::FileChange,
    insight::commits::words,
};

/// The words by which a changed line is recognized.
#[derive(Default)]
pub(super) struct Clues {
    /// Those that only the old value has, and those that only the new one has.
    values: BeforeAfter<BTreeSet<String>>,
    /// The name of the field or, for a whole object, its name and kind. In lower case.
    names: Vec<String>,
}

impl Clues {
    pub(super) fn of(
        versions: &BeforeAfter<Rendered>,
        object: &ObjectRef,
        path: &FieldPath,
    ) -> Self {
        let Some(field) = path.key_names().pop() else {
            return Self {
                names: vec![object.kind.to_lowercase(), object.key.name.to_lowercase()],
                ..Self::default()
            };
        };
        let BeforeAfter { before, after } = versions.as_ref().map(|objects| {
            let value = objects.get(object).and_then(|manifest| path.get(manifest));
            let text = value.map(Value::to_string).unwrap_or_default();
            let text = text.replace("\\n", " ");
            words(&text).map(String::from).collect::<BTreeSet<_>>()
        });
        Self {
            values: BeforeAfter::new(&before - &after, &after - &before),
            names: vec![field.to_lowercase()],
        }
    }

    /// Counts the words of a value in a line, and then the names.
    fn score(&self, line: &str, value: &BTreeSet<String>) -> (usize, usize) {
        let lower = line.to_lowercase();
        let names = self.names.iter().filter(|name| lower.contains(*name));
        let own = words(line).filter(|word| !word.is_empty() && value.contains(*word));
        (own.count(), names.count())
    }

    /// Returns the changed line of a file that fits best, with its score. A removed line counts for the
    /// line that took its place.
    fn best_line(&self, change: &FileChange) -> Option<((usize, usize), usize)> {
        let old = Vec::from_iter(change.before.iter().flat_map(|text| text.lines()));
        let new = Vec::from_iter(change.after.lines());
        let mut scored = Vec::new();
        for op in capture_diff_slices(Algorithm::Myers, &old, &new) {
            let (tag, removed, added) = op.as_tag_tuple();
            if tag == DiffTag::Equal {
                continue;
            }
            let gap = added.start.min(new.len().saturating_sub(1));
            scored.extend(added.map(|at| (self.score(new[at], &self.values.after), at + 1)));
            scored.extend(removed.map(|at| (self.score(old[at], &self.values.before), gap + 1)));
        }
        scored.into_iter().min_by_key(|(score, _)| Reverse(*score))
    }

    /// Returns a place in the files that a commit changed. `rendered` is where the field is written or
    /// rendered, and line 1 if only its file is known.
    pub(super) fn place(
        &self,
        changes: &[FileChange],
        rendered: Option<(String, usize)>,
    ) -> Option<(String, usize)> {
        let is_own = |file: &str| rendered.as_ref().is_some_and(|(own, _)| own == file);
        let lines = changes.iter().filter_map(|change| {
            let ((of_value, of_name), line) = self.best_line(change)?;
            let rank = (of_value, is_own(&change.file), of_name);
            Some((rank, &change.file, line))
        });
        match lines.min_by_key(|(rank, ..)| Reverse(*rank)) {
            Some(((of_value, is_own, _), file, line))
                if !is_own || of_value > 0 && rendered.as_ref().is_some_and(|(_, at)| *at == 1) =>
            {
                Some((file.clone(), line))
            }
            _ => rendered,
        }
    }
}
