//! Appends to PROGRESS.md and searches it. The file is never rewritten.

use std::{
    io,
    path::{Path, PathBuf},
};

use sha2::{Digest, Sha256};

use super::append;
use crate::{mask::Masked, text::clean};

/// An error in writing an entry.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ProgressLogError {
    /// The file cannot be read or written.
    #[error("{0}: {1}")]
    File(PathBuf, io::Error),
    /// Content that was read earlier is no longer in the file.
    #[error(
        "{0}: the file lost content since it was read; nothing was written (the history is append-only)"
    )]
    Lost(PathBuf),
    /// The task or the description is empty.
    #[error("an entry needs a task and a description")]
    Empty,
}

/// An append-only writer for PROGRESS.md. It records the length and hash of the content that it
/// read.
#[derive(Clone, Debug)]
pub(crate) struct ProgressLog {
    path: PathBuf,
    length: usize,
    hash: Vec<u8>,
}

impl ProgressLog {
    /// Reads the file. A missing file counts as empty.
    ///
    /// # Errors
    /// When the file exists but cannot be read.
    pub(crate) fn open(path: &Path) -> Result<Self, ProgressLogError> {
        let bytes = read(path)?;
        Ok(Self {
            path: path.into(),
            length: bytes.len(),
            hash: Sha256::digest(&bytes).to_vec(),
        })
    }

    /// Appends `- [DATE]: Task - Description`, with secrets masked.
    ///
    /// # Errors
    /// [`ProgressLogError::Lost`] when the file no longer starts with the content that was read.
    pub(crate) fn append(
        &mut self,
        date: &str,
        task: &str,
        description: &str,
    ) -> Result<String, ProgressLogError> {
        if task.trim().is_empty() || description.trim().is_empty() {
            return Err(ProgressLogError::Empty);
        }
        let current = read(&self.path)?;
        let is_intact = current
            .get(..self.length)
            .is_some_and(|head| Sha256::digest(head).to_vec() == self.hash);
        if !is_intact {
            return Err(ProgressLogError::Lost(self.path.clone()));
        }
        let entry = entry(date, task, description);
        append_lines(&self.path, &format!("{entry}\n"))?;
        *self = Self::open(&self.path)?;
        Ok(entry)
    }
}

/// Formats an entry as one line, with secrets masked.
pub(super) fn entry(date: &str, task: &str, description: &str) -> String {
    let one_line = |text: &str| {
        let text = Masked::command(text);
        clean(&text.split_whitespace().collect::<Vec<_>>().join(" ")).into_owned()
    };
    format!("- [{date}]: {} - {}", one_line(task), one_line(description))
}

/// Appends whole lines, also to a file whose last line has no end.
pub(super) fn append_lines(path: &Path, lines: &str) -> Result<(), ProgressLogError> {
    append::append_lines(path, lines).map_err(|err| ProgressLogError::File(path.into(), err))
}

fn read(path: &Path) -> Result<Vec<u8>, ProgressLogError> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(bytes),
        Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(err) => Err(ProgressLogError::File(path.into(), err)),
    }
}

/// Minimum length of a search term that also matches as a prefix, so that `oc` does not match
/// `occurred`.
const MIN_PREFIX_LEN: usize = 4;

/// Returns the lines of `text` that contain every word of the query, newest last.
pub(crate) fn search<'t>(text: &'t str, query: &str) -> Vec<&'t str> {
    let words: Vec<String> = query.split_whitespace().map(str::to_lowercase).collect();
    text.lines()
        .filter(|line| {
            let lower = line.to_lowercase();
            !words.is_empty() && words.iter().all(|word| has_word(&lower, word))
        })
        .collect()
}

/// Whether `word` occurs in `line` as a whole word or, if it is long enough, as the start of one.
fn has_word(line: &str, word: &str) -> bool {
    line.match_indices(word).any(|(at, _)| {
        let before = line[..at].chars().next_back();
        let after = line[at + word.len()..].chars().next();
        let is_boundary = |side: Option<char>| side.is_none_or(|side| !side.is_alphanumeric());
        is_boundary(before) && (is_boundary(after) || word.chars().count() >= MIN_PREFIX_LEN)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn search_matches_words_and_prefixes() {
        let text = "guest 213 is locked\noc delete pod plex-0\nan evicted pod";
        assert_eq!(search(text, "oc"), ["oc delete pod plex-0"]);
        assert_eq!(search(text, "Evict POD"), ["an evicted pod"]);
        assert_eq!(search(text, "plex"), ["oc delete pod plex-0"]);
        assert_eq!(search(text, ""), Vec::<&str>::new());
    }

    #[test]
    fn utf_16_stays_whole_and_other_bytes_are_refused_untouched() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("PROGRESS.md");
        let append = |saved: &[u8]| {
            std::fs::write(&file, saved).unwrap();
            ProgressLog::open(&file)
                .unwrap()
                .append("2026-02-02", "Zoë", "done")
        };
        let wide = |text: &str| Vec::from_iter(text.encode_utf16().flat_map(u16::to_be_bytes));
        append(&wide("\u{feff}# Log\r\n")).unwrap();
        let expected = wide("\u{feff}# Log\r\n- [2026-02-02]: Zoë - done\r\n");
        assert_eq!(std::fs::read(&file).unwrap(), expected);

        let latin_1 = b"# Log\nZo\xeb\n";
        let error = append(latin_1).unwrap_err().to_string();
        assert!(error.contains("PROGRESS.md: line 2: "), "{error}");
        assert_eq!(std::fs::read(&file).unwrap(), latin_1);
    }

    #[test]
    fn appends_and_refuses_once_history_was_lost() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("PROGRESS.md");
        std::fs::write(&file, "# Progress\n- [2026-01-01]: Old - thing").unwrap();
        let mut log = ProgressLog::open(&file).unwrap();
        log.append("2026-02-02", "Fixed claim", "image tag of\nthe driver")
            .unwrap();
        let text = std::fs::read_to_string(&file).unwrap();
        assert!(
            text.ends_with("thing\n- [2026-02-02]: Fixed claim - image tag of the driver\n"),
            "{text}"
        );
        std::fs::write(&file, "# Progress\n").unwrap();
        assert!(matches!(
            log.append("2026-02-03", "a", "b"),
            Err(ProgressLogError::Lost(_))
        ));
        assert_eq!(std::fs::read_to_string(&file).unwrap(), "# Progress\n");
    }
}
