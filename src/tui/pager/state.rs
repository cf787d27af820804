//! State of the pager for YAML and logs: its lines, in order and within a size limit.

use std::collections::VecDeque;

use super::{
    entry::{Entry, LineBuffer},
    filter::{Filter, older},
    logs::{pods::PodLogs, range::TimeRange},
    search::Search,
    templates::TemplateList,
};
use crate::domain::ObjectRef;

/// Maximum memory for the lines of a log. Older lines are dropped and counted.
pub(super) const MAX_LOG_BYTES: usize = 6 * 1024 * 1024;

/// A full-screen text view.
pub(crate) struct TextView {
    pub title: String,
    pub about: ObjectRef,
    /// The lines that are shown.
    pub(super) lines: VecDeque<Entry>,
    /// The lines that the filter hides.
    pub(super) hidden: VecDeque<Entry>,
    pub(super) filter: Filter,
    /// The list of templates, if it is shown in place of the lines.
    pub(super) templates: Option<TemplateList>,
    /// Number of lines that have arrived.
    pub(super) received: u64,
    bytes: usize,
    /// Lines that were dropped because the log grew too long.
    pub dropped: usize,
    partial: LineBuffer,
    /// The line at the top of the screen.
    pub offset: usize,
    /// Number of rows of that line that are above the screen.
    pub(super) hidden_rows: usize,
    /// Whether the user has moved away from the end of a log.
    pub(super) is_held: bool,
    pub sideways: usize,
    pub wrap: bool,
    /// Width of a row when the view was last drawn.
    pub width: usize,
    /// Rows of a page that notes took when the view was last drawn.
    pub(super) reserved_rows: usize,
    pub(super) search: Search,
    /// The match or error that was last jumped to.
    pub(super) current: Option<usize>,
    /// The log being read, if the text is a log.
    pub log: Option<LogState>,
    /// Whether the text is still being fetched.
    pub waiting: bool,
    /// Why the text ended or is unavailable.
    pub end: Option<String>,
}

/// The log being read and its options.
#[derive(Default)]
pub(crate) struct LogState {
    /// The request for the output of a task or command. Containers have one each, in `pods`.
    pub id: u64,
    /// The containers to choose from.
    pub containers: Vec<String>,
    /// The container to read in each pod, or `None` for all.
    pub container: Option<String>,
    pub previous: bool,
    pub follow: bool,
    pub range: Option<TimeRange>,
    pub timestamps: bool,
    /// Whether JSON lines are shown as they were written.
    pub raw: bool,
    /// Whether the log has been read to its end.
    pub ended: bool,
    /// The pods, if this is a log of containers.
    pub pods: Option<Box<PodLogs>>,
}

impl TextView {
    pub(crate) fn new(title: String, about: ObjectRef) -> Self {
        Self {
            title,
            about,
            lines: VecDeque::new(),
            hidden: VecDeque::new(),
            filter: Filter::default(),
            templates: None,
            received: 0,
            bytes: 0,
            dropped: 0,
            partial: LineBuffer::default(),
            offset: 0,
            hidden_rows: 0,
            is_held: false,
            sideways: 0,
            wrap: false,
            width: 0,
            reserved_rows: 0,
            search: Search::default(),
            current: None,
            log: None,
            waiting: true,
            end: None,
        }
    }

    /// Returns the pods whose logs are shown.
    pub(crate) fn pods(&self) -> Option<&PodLogs> {
        self.log.as_ref()?.pods.as_deref()
    }

    /// Whether the templates of the log are shown in place of its lines.
    pub(crate) const fn shows_templates(&self) -> bool {
        self.templates.is_some()
    }

    /// Replaces the text.
    pub(crate) fn set(&mut self, text: &str) {
        self.lines = text.lines().map(Entry::plain).collect();
        self.waiting = false;
        self.mark_matches();
    }

    /// Resets the view for a new text.
    pub(crate) fn clear(&mut self) {
        self.lines.clear();
        self.hidden.clear();
        self.partial = LineBuffer::default();
        (self.bytes, self.dropped) = (0, 0);
        (self.offset, self.hidden_rows, self.is_held) = (0, 0, false);
        self.current = None;
        self.waiting = true;
        self.end = None;
    }

    /// Appends a chunk of the output of a task or command.
    pub(crate) fn add(&mut self, part: &str) {
        self.waiting = false;
        let text = self.partial.push(part);
        self.merge(text.lines().map(Entry::logged).collect());
    }

    /// Inserts sorted lines, each after those that are not newer. Only they are filtered and
    /// searched. The screen stays on its lines.
    pub(super) fn merge(&mut self, added: Vec<Entry>) {
        let mut shown = Vec::new();
        let mut hidden = Vec::new();
        for mut entry in added {
            entry.serial = self.received;
            self.received += 1;
            self.bytes += entry.size();
            if self.filter.shows(&entry) {
                entry.is_match = self.search.matches(&entry);
                shown.push(entry);
            } else {
                hidden.push(entry);
            }
        }
        let moved = |at: usize| match self.lines.get(at) {
            Some(line) => at + shown.partition_point(|entry| entry.order < line.order),
            None => at,
        };
        (self.offset, self.current) = (moved(self.offset), self.current.map(moved));
        insert(&mut self.lines, shown);
        insert(&mut self.hidden, hidden);
        self.drop_oldest();
    }

    fn drop_oldest(&mut self) {
        while self.bytes > MAX_LOG_BYTES {
            let shown = self.lines.len();
            let Some(oldest) = older(&mut self.lines, &mut self.hidden).pop_front() else {
                return;
            };
            self.bytes -= oldest.size();
            self.dropped += 1;
            if self.lines.len() == shown {
                continue;
            }
            if self.offset == 0 {
                self.hidden_rows = 0;
            }
            self.offset = self.offset.saturating_sub(1);
            self.current = self.current.and_then(|at| at.checked_sub(1));
        }
    }

    /// Marks the end of the log.
    pub(crate) fn finish(&mut self, reason: Option<String>, page: usize) {
        let rest = self.partial.take();
        self.merge(rest.lines().map(Entry::logged).collect());
        self.waiting = false;
        self.end = reason;
        if let Some(log) = &mut self.log {
            log.ended = true;
        }
        self.finish_seek(page);
    }

    /// Returns the current match or error if it is on the screen, or else the top line.
    pub(super) fn selected_text(&self, page: usize) -> Option<String> {
        if let Some(list) = &self.templates {
            return list.chosen().map(|template| template.pattern);
        }
        let at = self.current.filter(|at| self.is_on_screen(*at, page));
        let line = self.lines.get(at.unwrap_or(self.offset))?;
        Some(self.exported(line))
    }

    /// Returns the lines that are shown, for saving.
    pub(crate) fn full_text(&self) -> String {
        self.lines
            .iter()
            .map(|line| self.exported(line) + "\n")
            .collect()
    }

    /// Returns a line as `kubectl logs` prints it, with `--prefix` if several containers are shown.
    fn exported(&self, line: &Entry) -> String {
        let is_merged = self.pods().is_some_and(PodLogs::is_merged);
        let prefix = match line.source.as_ref() {
            Some(source) if is_merged => format!("[pod/{}/{}] ", source.pod.name, source.container),
            _ => String::new(),
        };
        let has_times = self.log.as_ref().is_some_and(|log| log.timestamps);
        match line.stamp.time() {
            Some(time) if has_times => format!("{prefix}{time:.9} {}", line.text),
            _ => prefix + &line.text,
        }
    }
}

/// Inserts sorted lines into sorted lines, each after those that are not newer.
fn insert(lines: &mut VecDeque<Entry>, added: Vec<Entry>) {
    let Some(oldest) = added.first().map(|entry| entry.order) else {
        return;
    };
    let kept = lines.partition_point(|line| line.order <= oldest);
    let mut newer = lines.split_off(kept).into_iter().peekable();
    for entry in added {
        while let Some(line) = newer.next_if(|line| line.order <= entry.order) {
            lines.push_back(line);
        }
        lines.push_back(entry);
    }
    lines.extend(newer);
}
