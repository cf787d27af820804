//! What was read from a dump, and what could not be read.

use std::sync::Arc;

use serde::Serialize;

use super::{Inventory, SourceId, SourceState};
use crate::{
    domain::{CompactSort, Kind, counted},
    text::clean,
};

/// The result of reading a dump.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct DumpSummary {
    pub objects: usize,
    pub logs: usize,
    pub skipped: Vec<SkippedFile>,
    /// Whether the objects are only events.
    #[serde(skip)]
    only_messages: bool,
}

/// A file, or a part of one, that should have held objects or logs and could not be read.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct SkippedFile {
    pub file: String,
    pub why: String,
}

impl SkippedFile {
    /// Returns `FILE: REASON`, safe to print.
    pub(crate) fn describe(&self) -> String {
        clean(&format!("{}: {}", self.file, self.why)).into_owned()
    }
}

impl DumpSummary {
    /// Returns a sentence such as `Read 412 objects and 9 logs from the dump.`
    pub(crate) fn read_line(&self) -> String {
        if self.only_messages {
            let messages = match self.objects {
                0 => counted(self.logs, "log"),
                events => counted(events, "event"),
            };
            return format!("Read {messages} and no objects, so no cause can be confirmed.");
        }
        let objects = counted(self.objects, "object");
        let logs = counted(self.logs, "log");
        format!("Read {objects} and {logs} from the dump.")
    }

    /// Returns a clause such as `2 files of the dump could not be read`, if any were skipped.
    pub(crate) fn gap(&self) -> Option<String> {
        // A file has one entry for each broken item.
        let mut files: Vec<&str> = self.skipped.iter().map(|entry| &*entry.file).collect();
        files.compact_sort();
        files.dedup();
        let count = counted(files.len(), "file");
        (!files.is_empty()).then(|| format!("{count} of the dump could not be read"))
    }
}

impl Inventory {
    /// What was read and what was not, if the objects come from a dump.
    pub(crate) fn dump_summary(&self) -> Option<&DumpSummary> {
        self.dump_summary.as_deref()
    }

    /// Returns [`DumpSummary::gap`]. While there is one, no result may be an all-clear.
    pub(crate) fn dump_gap(&self) -> Option<String> {
        self.dump_summary()?.gap()
    }

    /// Records that the time of the dump is not known.
    pub(crate) const fn mark_without_clock(&mut self) {
        self.lacks_clock = true;
    }

    /// Whether the objects may be much older than the current time makes them.
    pub(crate) const fn lacks_clock(&self) -> bool {
        self.lacks_clock
    }

    /// Records the result of reading a dump, after its objects and its source have been added.
    pub(crate) fn summarize_dump(&mut self, logs: usize, skipped: Vec<SkippedFile>) {
        let typed = Kind::ALL
            .iter()
            .filter(|kind| self.custom(kind.as_str()).is_none());
        let typed: usize = typed.map(|kind| self.keys_of(*kind).len()).sum();
        let summary = DumpSummary {
            objects: typed + self.custom_objects().count(),
            logs,
            skipped,
            only_messages: self.has_only_messages(),
        };
        if let Some(gap) = summary.gap()
            && let Some(status) = Arc::make_mut(&mut self.sources).get_mut(&SourceId::Dump)
            && let SourceState::Live(at) | SourceState::Limited { at, .. } = status.state
        {
            status.state = SourceState::Limited {
                at,
                why: gap.into(),
            };
        }
        self.dump_summary = Some(Arc::new(summary));
    }
}
