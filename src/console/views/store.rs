//! Stores the remembered state of the contexts, as one line of JSON for each. A damaged line costs
//! only its own context, and a line of another version is left as it is.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io,
    os::unix::fs::OpenOptionsExt,
    path::Path,
    sync::mpsc::{self, Receiver},
    time::Duration,
};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::task::JoinHandle;

use crate::{
    domain::{is_dns_label, is_label_key},
    text::{clean_whole, is_view_name},
    text_file::{self, Mode},
    tui::{Memory, MemoryChange, Remembered},
};

/// The name of the file in the state directory.
const FILE: &str = "views.jsonl";
const VERSION: u64 = 1;
/// Maximum number of lines. `oc project` adds a context for each project that is visited.
const MAX_LINES: usize = 200;
/// The time that the exit waits for the last changes to be stored.
const EXIT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Serialize, Deserialize)]
struct Entry {
    version: u64,
    context: String,
    #[serde(flatten)]
    state: Remembered,
}

/// The content of the file.
#[derive(Default)]
struct Stored {
    /// The last one was changed most recently.
    entries: Vec<Entry>,
    of_other_versions: Vec<String>,
}

/// The thread that writes the file. It ends after its [`Memory`] was dropped.
pub(crate) struct Writer(JoinHandle<()>);

impl Writer {
    /// Waits until every change is stored.
    pub(crate) async fn finish(self) {
        if tokio::time::timeout(EXIT_TIMEOUT, self.0).await.is_err() {
            tracing::warn!("the last view was not stored in time");
        }
    }
}

/// Reads what is stored in the state directory, and starts storing changes there.
pub(super) fn open(directory: &Path, context: &str) -> (Memory, Writer) {
    let path = directory.join(FILE);
    let stored = read(&path).unwrap_or_else(|err| {
        tracing::warn!(%err, "{FILE} cannot be read");
        Stored::default()
    });
    let entries = stored.entries.into_iter();
    let contexts: BTreeMap<String, Remembered> = entries
        .map(|entry| (entry.context, usable(entry.state)))
        .collect();
    let (store, changes) = mpsc::channel();
    let writer = tokio::task::spawn_blocking(move || write_changes(&path, &changes));
    (Memory::new(context, contexts, store), Writer(writer))
}

/// Leaves out the values that could not have been typed.
fn usable(mut state: Remembered) -> Remembered {
    state.view = state.view.filter(|name| is_view_name(name));
    state.namespace = state.namespace.filter(|name| is_dns_label(name));
    for added in state.columns.values_mut() {
        added.labels.retain(|key| is_label_key(key));
    }
    state
        .history
        .retain(|line| clean_whole(line) == line.as_str());
    state
}

fn read(path: &Path) -> io::Result<Stored> {
    let mut stored = Stored::default();
    // opening a pipe would wait for ever
    if !path.is_file() {
        return Ok(stored);
    }
    let bytes = fs::read(path)?;
    for line in String::from_utf8_lossy(&bytes).lines() {
        let value: Value = serde_json::from_str(line).unwrap_or_default();
        match value["version"].as_u64() {
            Some(VERSION) => stored
                .entries
                .extend(serde_json::from_value::<Entry>(value).ok()),
            Some(_) => stored.of_other_versions.push(line.to_owned()),
            None => tracing::warn!("{FILE} has a damaged line"),
        }
    }
    Ok(stored)
}

fn write_changes(path: &Path, changes: &Receiver<(String, MemoryChange)>) {
    let mut was_reported = false;
    while let Ok(first) = changes.recv() {
        let batch = std::iter::once(first).chain(changes.try_iter()).collect();
        if let Err(err) = update(path, batch)
            && !was_reported
        {
            tracing::warn!(%err, "{FILE} cannot be written");
            was_reported = true;
        }
    }
}

/// Applies changes to the file as it is now, while no other console does.
fn update(path: &Path, changes: Vec<(String, MemoryChange)>) -> io::Result<()> {
    let directory = path.parent().unwrap_or(Path::new("."));
    fs::create_dir_all(directory)?;
    // the file itself is replaced, so it cannot hold the lock
    let lock = File::options()
        .append(true)
        .create(true)
        .mode(0o600)
        .open(path.with_extension("lock"))?;
    lock.lock()?;
    let Stored {
        mut entries,
        of_other_versions: mut lines,
    } = read(path)?;
    for (context, change) in changes {
        let at = entries.iter().rposition(|entry| entry.context == context);
        let mut state = at.map(|at| entries.remove(at).state).unwrap_or_default();
        state.apply(change);
        entries.push(Entry {
            version: VERSION,
            context,
            state,
        });
    }
    for entry in &entries {
        lines.push(serde_json::to_string(entry)?);
    }
    lines.drain(..lines.len().saturating_sub(MAX_LINES));
    text_file::replace(path, lines.join("\n") + "\n", Mode::Fixed(0o600))
}
