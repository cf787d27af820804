//! The audit log: one JSON object per line, each containing the hash of the previous one.
//!
//! An entry is written and synced before the API call that it describes; the outcome follows as a
//! separate entry. Several consoles can write concurrently, because every write holds the file
//! lock.

use std::{
    collections::BTreeSet,
    fs::{File, OpenOptions},
    io::{self, Read, Seek, SeekFrom, Write},
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::{append::append_whole, lock, masked_record::MaskedRecord};
use crate::domain::Time;

/// The type of a journal entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum EntryKind {
    /// An action is about to run.
    Intent,
    /// The result of an action.
    Outcome,
    /// The glass was broken or closed.
    Glass,
    /// A note added by the user.
    Note,
}

/// The contents of a journal entry. Empty fields are omitted from the file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Entry type.
    pub kind: EntryKind,
    /// Links an outcome to its intent.
    pub id: String,
    /// Timestamp in RFC 3339 format.
    pub at: String,
    /// The user.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub who: String,
    /// Context or host.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub context: String,
    /// The reason given.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// The equivalent command line.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub command: String,
    /// Objects with their UIDs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub objects: Vec<String>,
    /// The impact as shown to the user.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub plan: Vec<String>,
    /// The result of the dry run.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub dry_run: String,
    /// The text that the user typed to proceed without a backup.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub overridden: String,
    /// `done`, `failed`, `waiting`, `unknown` or `stopped`, followed by the server's message.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub result: String,
    /// Duration in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub took_ms: Option<u64>,
}

/// The reason in the entry for a glass that the user has closed.
pub(crate) const GLASS_CLOSED: &str = "closed by hand";
/// What precedes the reason in the entry for a glass that the user has kept open.
pub(crate) const GLASS_KEPT_OPEN: &str = "kept open: ";

impl Record {
    /// Says what an entry of the kind [`EntryKind::Glass`] records.
    pub(crate) fn glass_event(&self) -> &'static str {
        match self.reason.as_str() {
            GLASS_CLOSED => "glass closed",
            reason if reason.starts_with(GLASS_KEPT_OPEN) => "glass kept open",
            _ => "glass broken",
        }
    }

    /// Formats the timestamp for display. A value that cannot be parsed is returned unchanged.
    pub fn moment(&self) -> String {
        self.at.parse::<Time>().map_or_else(
            |_| self.at.clone(),
            |at| at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string(),
        )
    }

    /// Creates an entry with a type, an ID and a timestamp. All other fields are empty.
    pub fn new(kind: EntryKind, id: &str, at: &str) -> Self {
        Self {
            kind,
            id: id.into(),
            at: at.into(),
            who: String::new(),
            context: String::new(),
            reason: String::new(),
            command: String::new(),
            objects: Vec::new(),
            plan: Vec::new(),
            dry_run: String::new(),
            overridden: String::new(),
            result: String::new(),
            took_ms: None,
        }
    }
}

/// A line of the file.
#[derive(Serialize, Deserialize)]
struct Chained {
    prev: String,
    #[serde(flatten)]
    record: Record,
    hash: String,
}

/// The previous hash of the first entry.
const GENESIS: &str = "0000000000000000000000000000000000000000000000000000000000000000";

/// The result of verifying the journal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verified {
    /// Number of intact entries.
    pub entries: usize,
    /// Damaged or altered lines: line number (from 1) and reason.
    pub faults: Vec<(usize, String)>,
    /// Intents that have no outcome and that no process is running any more.
    pub open: Vec<Record>,
    /// Intents that a process is running now.
    pub under_way: Vec<Record>,
}

/// The audit log.
#[derive(Clone, Debug)]
pub struct Journal {
    path: PathBuf,
}

impl Journal {
    /// Returns the journal in the given directory.
    pub fn in_folder(folder: &Path) -> Self {
        Self {
            path: folder.join("journal.jsonl"),
        }
    }

    /// Returns the path of the journal file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Appends an entry and syncs it to disk before returning. Secrets in it are masked.
    ///
    /// # Errors
    /// When the file cannot be opened, locked or written. The action must not run in that case.
    pub fn append(&self, record: &Record) -> io::Result<()> {
        let kind = record.kind;
        let id = record.id.as_str();
        self.write(MaskedRecord::of(record))
            .inspect(|()| tracing::debug!(?kind, id, "journal entry written"))
            .inspect_err(|error| tracing::warn!(?kind, id, path = ?self.path, %error, "journal entry not written"))
    }

    fn write(&self, record: MaskedRecord) -> io::Result<()> {
        if let Some(folder) = self.path.parent() {
            std::fs::create_dir_all(folder)?;
        }
        let mut options = OpenOptions::new();
        options.create(true).read(true).append(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let mut file = options.open(&self.path)?;
        file.lock()?;
        let (prev, torn) = last_hash(&mut file)?;
        let prev_is_first = prev == GENESIS;
        let record = record.into_record();
        let hash = hash_of(&prev, &record)?;
        let line = serde_json::to_string(&Chained { prev, record, hash })?;
        // Terminate a line left incomplete by a crash, so that this entry gets its own line.
        let start = if torn { "\n" } else { "" };
        append_whole(&mut file, format!("{start}{line}\n"))?;
        if prev_is_first {
            // A new file's directory entry is durable only after the directory is synced.
            File::open(self.path.parent().unwrap_or(Path::new(".")))?.sync_all()?;
        }
        file.unlock()
    }

    /// Checks that an entry could be appended now, and appends none.
    pub(crate) fn check_writable(&self) -> io::Result<()> {
        let folder = self.path.parent().unwrap_or(Path::new("."));
        std::fs::create_dir_all(folder)?;
        if self.path.exists() {
            OpenOptions::new().append(true).open(&self.path)?;
        }
        // Only a write finds a full disk.
        tempfile::tempfile_in(folder)?.write_all(b"\n")
    }

    /// Whether a process is currently running the intent with this ID.
    pub fn is_under_way(&self, id: &str) -> bool {
        lock::is_held(&lock::path(&self.path, id))
    }

    /// Returns the intents that a process is currently running.
    ///
    /// # Errors
    /// As for [`Journal::entries`].
    pub fn under_way(&self) -> io::Result<Vec<Record>> {
        let mut open = self.entries()?;
        let is_outcome = |record: &Record| record.kind == EntryKind::Outcome;
        let ended: BTreeSet<String> = open
            .iter()
            .filter(|record| is_outcome(record))
            .map(|record| record.id.clone())
            .collect();
        open.retain(|record| {
            record.kind == EntryKind::Intent
                && !ended.contains(&record.id)
                && self.is_under_way(&record.id)
        });
        Ok(open)
    }

    /// Returns all entries that can be parsed, oldest first.
    ///
    /// # Errors
    /// When the file exists but cannot be read.
    pub fn entries(&self) -> io::Result<Vec<Record>> {
        let lines = self.text()?;
        Ok(lines
            .lines()
            .filter_map(|line| serde_json::from_str::<Chained>(line).ok())
            .map(|chained| chained.record)
            .collect())
    }

    fn text(&self) -> io::Result<String> {
        match std::fs::read(&self.path) {
            Ok(bytes) => Ok(String::from_utf8_lossy(&bytes).into_owned()),
            Err(err) if err.kind() == io::ErrorKind::NotFound => Ok(String::new()),
            Err(err) => Err(err),
        }
    }

    /// Verifies the hash chain line by line.
    ///
    /// # Errors
    /// When the file exists but cannot be read.
    pub fn verify(&self) -> io::Result<Verified> {
        let mut out = Verified::default();
        let mut prev = GENESIS.to_owned();
        let mut open: Vec<Record> = Vec::new();
        for (at, line) in self.text()?.lines().enumerate() {
            if line.is_empty() {
                continue;
            }
            let Ok(chained) = serde_json::from_str::<Chained>(line) else {
                out.faults.push((
                    at + 1,
                    "the line is truncated or is not a journal entry".into(),
                ));
                continue;
            };
            if chained.prev != prev {
                out.faults.push((
                    at + 1,
                    "an entry before it was changed, removed or inserted".into(),
                ));
            }
            if hash_of(&chained.prev, &chained.record)? == chained.hash {
                out.entries += 1;
            } else {
                out.faults.push((at + 1, "its text was changed".into()));
            }
            prev = chained.hash;
            match chained.record.kind {
                EntryKind::Intent => open.push(chained.record),
                EntryKind::Outcome => open.retain(|intent| intent.id != chained.record.id),
                EntryKind::Glass | EntryKind::Note => {}
            }
        }
        (out.under_way, out.open) = open
            .into_iter()
            .partition(|intent| self.is_under_way(&intent.id));
        Ok(out)
    }
}

fn hash_of(prev: &str, record: &Record) -> io::Result<String> {
    let mut hasher = Sha256::new();
    hasher.update(prev.as_bytes());
    hasher.update(serde_json::to_vec(record)?);
    Ok(hex::encode(hasher.finalize()))
}

/// Returns the hash of the last parsable line, and whether the file ends in an incomplete line.
fn last_hash(file: &mut File) -> io::Result<(String, bool)> {
    let length = file.seek(SeekFrom::End(0))?;
    let mut window: u64 = 64 * 1024;
    loop {
        let start = length.saturating_sub(window);
        file.seek(SeekFrom::Start(start))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        let text = String::from_utf8_lossy(&bytes);
        let torn = !text.is_empty() && !text.ends_with('\n');
        let found = text
            .lines()
            .rev()
            .find_map(|line| serde_json::from_str::<Chained>(line).ok());
        if let Some(chained) = found {
            return Ok((chained.hash, torn));
        }
        if start == 0 {
            return Ok((GENESIS.into(), torn));
        }
        window *= 4;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn note(text: &str) -> Record {
        Record {
            reason: text.into(),
            ..Record::new(EntryKind::Note, text, "2026-01-01T00:00:00Z")
        }
    }

    #[test]
    fn verify_detects_changed_and_removed_entries() {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::in_folder(folder.path());
        for text in ["one", "two", "three"] {
            journal.append(&note(text)).unwrap();
        }
        assert_eq!(journal.verify().unwrap().entries, 3);
        let text = std::fs::read_to_string(journal.path()).unwrap();
        std::fs::write(journal.path(), text.replace("\"two\"", "\"TWO\"")).unwrap();
        assert_eq!(journal.verify().unwrap().faults.len(), 1);
        let without: Vec<&str> = text.lines().filter(|line| !line.contains("two")).collect();
        std::fs::write(journal.path(), without.join("\n") + "\n").unwrap();
        let faults = journal.verify().unwrap().faults;
        assert_eq!(faults.len(), 1, "{faults:?}");
    }

    #[test]
    fn torn_line_is_reported_and_the_next_entry_is_intact() {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::in_folder(folder.path());
        journal.append(&note("one")).unwrap();
        let mut text = std::fs::read_to_string(journal.path()).unwrap();
        let half = text.len() / 2;
        let torn = text[..half].to_owned();
        text.push_str(&torn);
        std::fs::write(journal.path(), text).unwrap();
        journal.append(&note("two")).unwrap();
        let verified = journal.verify().unwrap();
        assert_eq!((verified.entries, verified.faults.len()), (2, 1));
    }

    #[test]
    fn an_intent_without_an_outcome_is_open() {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::in_folder(folder.path());
        for id in ["a", "b"] {
            journal
                .append(&Record::new(EntryKind::Intent, id, "t"))
                .unwrap();
        }
        journal
            .append(&Record::new(EntryKind::Outcome, "a", "t"))
            .unwrap();
        let open: Vec<String> = journal
            .verify()
            .unwrap()
            .open
            .into_iter()
            .map(|record| record.id)
            .collect();
        assert_eq!(open, ["b"]);
    }

    #[test]
    fn several_writers_keep_one_chain() {
        let folder = tempfile::tempdir().unwrap();
        let journal = Journal::in_folder(folder.path());
        std::thread::scope(|scope| {
            for writer in 0..4 {
                let journal = journal.clone();
                scope.spawn(move || {
                    for nth in 0..25 {
                        journal.append(&note(&format!("{writer}-{nth}"))).unwrap();
                    }
                });
            }
        });
        let verified = journal.verify().unwrap();
        assert_eq!((verified.entries, verified.faults.len()), (100, 0));
    }
}
