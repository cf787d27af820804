//! Writes a patch as a unified diff that shows no secret.

use std::ops::Range;

use similar::{Algorithm, ChangeTag, DiffOp, DiffTag, capture_diff_slices};

use super::{FileChange, Location, Patch, secret_lines::secret_lines_among};
use crate::{domain::BeforeAfter, gitops::error::SourceError};

/// Unchanged lines shown on each side of a change.
const CONTEXT: usize = 3;

struct Line<'a> {
    tag: ChangeTag,
    /// With its line end, if it has one.
    text: &'a str,
    /// How many lines of the old and of the new file come before it.
    offsets: BeforeAfter<usize>,
    is_secret: bool,
}

impl Patch {
    /// Makes a patch of changes that were not traced from a live object. `location` gets their first line.
    pub(crate) fn of_files(
        mut location: Location,
        files: Vec<FileChange>,
    ) -> Result<Self, SourceError> {
        let first = files.first().ok_or_else(|| SourceError::AlreadyFixed {
            place: "the checkout".into(),
        })?;
        (location.file, location.line) = (first.file.clone(), first_changed_line(first));
        let notes = files
            .iter()
            .filter_map(|change| inspect(change).transpose())
            .collect::<Result<_, _>>()?;
        Ok(Self {
            location,
            files,
            notes,
            checks: Vec::new(),
            blockers: Vec::new(),
            failures: Vec::new(),
            rendered: None,
        })
    }

    /// Returns a diff for `git apply`. The context stops before a line that may hold a secret.
    pub(crate) fn diff(&self) -> String {
        self.files.iter().map(diff_of).collect()
    }
}

/// Fails if a changed line may hold a secret. Returns a note if a hunk cannot have the line of
/// context after it that `git apply` requires by default.
pub(crate) fn inspect(change: &FileChange) -> Result<Option<String>, SourceError> {
    let lines = lines(change);
    let mut changed = lines.iter().filter(|line| line.tag != ChangeTag::Equal);
    if let Some(line) = changed.find(|line| line.is_secret) {
        return Err(SourceError::SecretInDiff {
            file: change.file.clone(),
            line: line.offsets.before + 1,
        });
    }
    let is_cut =
        |hunk: &Range<usize>| hunk.end < lines.len() && lines[hunk.end - 1].tag != ChangeTag::Equal;
    Ok(hunks(&lines).iter().any(is_cut).then(|| {
        format!(
            "The line after the change in {} may hold a secret and is not shown, so the diff needs `git apply --unidiff-zero`.",
            change.file
        )
    }))
}

pub(super) fn first_changed_line(change: &FileChange) -> usize {
    let lines = lines(change);
    lines
        .iter()
        .take_while(|line| line.tag == ChangeTag::Equal)
        .count()
        + 1
}

fn lines(change: &FileChange) -> Vec<Line<'_>> {
    let before = change.before.as_deref().unwrap_or_default();
    let old: Vec<&str> = before.split_inclusive('\n').collect();
    let new: Vec<&str> = change.after.split_inclusive('\n').collect();
    let ops = capture_diff_slices(Algorithm::Myers, &old, &new);
    let secrets = |lines: &[&str], range: fn(&DiffOp) -> Range<usize>| {
        let mut is_near = vec![false; lines.len()];
        for changed in ops
            .iter()
            .filter(|op| op.tag() != DiffTag::Equal)
            .map(range)
        {
            // The line before one that is shown may say that it is secret.
            let margin = CONTEXT + 1;
            is_near[changed.start.saturating_sub(margin)..lines.len().min(changed.end + margin)]
                .fill(true);
        }
        secret_lines_among(lines, &is_near)
    };
    let old_secrets = secrets(&old, DiffOp::old_range);
    let new_secrets = secrets(&new, DiffOp::new_range);
    let mut offsets = BeforeAfter::new(0_usize, 0);
    let mut lines = Vec::new();
    for op in &ops {
        for line in op.iter_changes(&old, &new) {
            let tag = line.tag();
            let in_old = tag != ChangeTag::Insert;
            let in_new = tag != ChangeTag::Delete;
            lines.push(Line {
                tag,
                text: line.value(),
                offsets,
                is_secret: (in_old && old_secrets[offsets.before])
                    || (in_new && new_secrets[offsets.after]),
            });
            offsets.before += usize::from(in_old);
            offsets.after += usize::from(in_new);
        }
    }
    lines
}

fn hunks(lines: &[Line<'_>]) -> Vec<Range<usize>> {
    let mut hunks: Vec<Range<usize>> = Vec::new();
    let is_shown = |line: &&Line<'_>| !line.is_secret;
    for index in (0..lines.len()).filter(|index| lines[*index].tag != ChangeTag::Equal) {
        let above = lines[..index]
            .iter()
            .rev()
            .take(CONTEXT)
            .take_while(is_shown);
        let below = lines[index + 1..].iter().take(CONTEXT).take_while(is_shown);
        let range = index - above.count()..index + 1 + below.count();
        match hunks.last_mut() {
            Some(last) if last.end >= range.start => last.end = range.end,
            _ => hunks.push(range),
        }
    }
    hunks
}

pub(crate) fn diff_of(change: &FileChange) -> String {
    let old = quoted("a", &change.file);
    let new = quoted("b", &change.file);
    // Git ends a name that has a space with a tab.
    let end = if change.file.contains(' ') { "\t" } else { "" };
    let mut out = format!("diff --git {old} {new}\n");
    out += &match change.before {
        Some(_) if change.contents().is_none() => {
            format!("deleted file mode 100644\n--- {old}{end}\n")
        }
        Some(_) => format!("--- {old}{end}\n"),
        None => "new file mode 100644\n--- /dev/null\n".into(),
    };
    out += &change
        .contents()
        .map_or_else(|| "+++ /dev/null\n".into(), |_| format!("+++ {new}{end}\n"));
    let lines = lines(change);
    for hunk in hunks(&lines) {
        let hunk = &lines[hunk];
        let span = |offset: usize, absent| {
            let count = hunk.iter().filter(|line| line.tag != absent).count();
            format!("{},{count}", offset + usize::from(count > 0))
        };
        let old = span(hunk[0].offsets.before, ChangeTag::Insert);
        let new = span(hunk[0].offsets.after, ChangeTag::Delete);
        out += &format!("@@ -{old} +{new} @@\n");
        for line in hunk {
            out += &format!("{}{}", line.tag, line.text);
            if !line.text.ends_with('\n') {
                out += "\n\\ No newline at end of file\n";
            }
        }
    }
    out
}

/// Quotes a path as Git does if it has a quote, a backslash or a control character.
fn quoted(side: &str, file: &str) -> String {
    let is_special = |c: char| c.is_ascii_control() || matches!(c, '"' | '\\');
    if !file.contains(is_special) {
        return format!("{side}/{file}");
    }
    let escaped = file.chars().map(|c| {
        if is_special(c) {
            format!("\\{:03o}", u32::from(c))
        } else {
            c.into()
        }
    });
    format!("\"{side}/{}\"", escaped.collect::<String>())
}
