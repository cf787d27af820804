//! Cuts a commit's change to a file into small hunks, and finds them in a later version of that file.

use crate::{domain::declared::manifest::object_of, yaml};
use similar::{Algorithm, DiffTag, capture_diff_slices};
use std::ops::Range;

const SEPARATOR: &str = "---";

/// Lines of the current file, and the text that was there before the commit.
#[derive(Clone, Debug)]
pub(super) struct Hunk {
    lines: Range<usize>,
    earlier: String,
}

/// A line, with the object that it belongs to. Equal lines of two objects must not be taken for each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct TaggedLine {
    object: String,
    text: String,
}

/// What can be taken back in one file.
pub(super) struct FileHunks {
    pub hunks: Vec<Hunk>,
    /// Whether some of the commit's lines have been changed again.
    pub has_conflict: bool,
    current: String,
}

/// Every document gets a separator and every line an end, so that they can move.
fn tagged(text: &str) -> Vec<TaggedLine> {
    let first = (!text.is_empty() && !text.starts_with(SEPARATOR)).then_some(SEPARATOR);
    let lines: Vec<&str> = first.into_iter().chain(text.lines()).collect();
    let documents = lines
        .chunk_by(|_, next| !next.starts_with(SEPARATOR))
        .flat_map(|lines| {
            let parsed = yaml::edit::documents(&lines.join("\n")).unwrap_or_default();
            let object = object_of(parsed.first().unwrap_or_default());
            let object = if object.key.name.is_empty() {
                String::new()
            } else {
                format!("{} {}", object.kind, object.key.name)
            };
            lines.iter().map(move |line| TaggedLine {
                object: object.clone(),
                text: format!("{line}\n"),
            })
        });
    documents.collect()
}

/// Splits a difference into documents or, if it replaces each line by another, into lines.
fn split(old: &[TaggedLine], new: &[TaggedLine], start: usize) -> Vec<Hunk> {
    let hunk = |lines, old: &[TaggedLine]| Hunk {
        lines,
        earlier: old.iter().map(|line| &*line.text).collect(),
    };
    let is_whole = |lines: &[TaggedLine]| lines.iter().any(|line| line.text.starts_with(SEPARATOR));
    if old.len() == new.len() && !is_whole(old) && !is_whole(new) {
        return (start..)
            .zip(old.chunks(1))
            .map(|(at, line)| hunk(at..at + 1, line))
            .collect();
    }
    // A changed value may have new or removed lines right below it.
    let key = |lines: &[TaggedLine]| {
        lines
            .first()?
            .text
            .split_once([':', '='])
            .map(|(key, _)| key.to_owned())
    };
    if key(old).is_some() && key(old) == key(new) {
        return [
            vec![hunk(start..start + 1, &old[..1])],
            split(&old[1..], &new[1..], start + 1),
        ]
        .concat();
    }
    // In a kustomization, each item of a list stands for other objects.
    let is_joined = |line: &TaggedLine, next: &TaggedLine| {
        !(next.text.starts_with(SEPARATOR)
            || next.object.is_empty()
                && !line.text.ends_with(":\n")
                && next.text.trim_start().starts_with("- "))
    };
    let (mut old, mut new) = (old.chunk_by(is_joined), new.chunk_by(is_joined));
    let (mut hunks, mut at) = (Vec::new(), start);
    loop {
        let (old, new) = (
            old.next().unwrap_or_default(),
            new.next().unwrap_or_default(),
        );
        let end = at + new.len();
        match (old, new) {
            ([], []) => return hunks,
            _ if is_whole(old) && is_whole(new) => {
                hunks.extend([hunk(at..at, old), hunk(at..end, &[])])
            }
            _ => hunks.push(hunk(at..end, old)),
        }
        at = end;
    }
}

impl FileHunks {
    /// Takes the file before the commit, after it, and now.
    pub(super) fn new(before: &str, after: &str, current: String) -> Self {
        let [old, new, now] = [before, after, &current].map(tagged);
        let mut moved = vec![None; new.len()];
        for op in capture_diff_slices(Algorithm::Patience, &new, &now)
            .iter()
            .filter(|op| op.tag() == DiffTag::Equal)
        {
            op.old_range()
                .zip(op.new_range())
                .for_each(|(from, to)| moved[from] = Some(to));
        }
        let find = |Hunk { lines, earlier }: Hunk| {
            let below = moved.get(lines.start).copied().flatten();
            let start = match lines.start.checked_sub(1) {
                _ if !lines.is_empty() => below.filter(|start| {
                    moved[lines.clone()]
                        .iter()
                        .zip(*start..)
                        .all(|(line, at)| *line == Some(at))
                })?,
                _ if earlier.starts_with(SEPARATOR) => below.unwrap_or(now.len()),
                Some(above) => moved[above].map(|at| at + 1).or(below)?,
                None => 0,
            };
            Some(Hunk {
                lines: start..start + lines.len(),
                earlier,
            })
        };
        let changes = capture_diff_slices(Algorithm::Patience, &old, &new)
            .into_iter()
            .filter(|op| op.tag() != DiffTag::Equal);
        let found: Vec<_> = changes
            .flat_map(|op| {
                split(
                    &old[op.old_range()],
                    &new[op.new_range()],
                    op.new_range().start,
                )
            })
            .map(find)
            .collect();
        Self {
            has_conflict: found.iter().any(Option::is_none),
            hunks: found.into_iter().flatten().collect(),
            current,
        }
    }

    /// Returns the current file with its hunks taken back.
    pub(super) fn reverted(&self) -> String {
        if self.hunks.is_empty() {
            return self.current.clone();
        }
        let mut text = String::new();
        let lines = tagged(&self.current);
        for at in 0..=lines.len() {
            text.extend(
                self.hunks
                    .iter()
                    .filter(|hunk| hunk.lines.start == at)
                    .map(|hunk| &*hunk.earlier),
            );
            text.extend(
                lines
                    .get(at)
                    .filter(|_| self.hunks.iter().all(|hunk| !hunk.lines.contains(&at)))
                    .map(|line| &*line.text),
            );
        }
        let text = text
            .strip_prefix("---\n")
            .filter(|_| !self.current.starts_with(SEPARATOR))
            .unwrap_or(&text);
        text.replace('\n', crate::gitops::draft::line_end(&self.current))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_hunks_together_give_the_earlier_file() {
        let mut random = fastrand::Rng::with_seed(75);
        let mut file = || {
            let documents = (0..4).filter_map(|name| {
                let lines: String = (0..random.usize(..4))
                    .map(|key| format!("k{key}: {}\n", random.u8(..2)))
                    .collect();
                random
                    .bool()
                    .then(|| format!("kind: ConfigMap\nmetadata: {{name: n{name}}}\n{lines}"))
            });
            documents.collect::<Vec<_>>().join("---\n")
        };
        for _ in 0..300 {
            let (before, after) = (file(), file());
            assert_eq!(
                FileHunks::new(&before, &after, after.clone()).reverted(),
                before,
                "{after}"
            );
        }
    }

    #[test]
    fn only_a_later_change_of_the_same_line_is_a_conflict() {
        let hunks = |current: &str| FileHunks::new("a=1\nb=1\n", "a=2\nb=1\n", current.into());
        assert_eq!(
            hunks("# new\r\na=2\r\nb=3\r\n").reverted(),
            "# new\r\na=1\r\nb=3\r\n"
        );
        assert!(hunks("a=3\nb=1\n").has_conflict);
    }
}
