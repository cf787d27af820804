//! The lines of a log that are shown together: all of a short log, or those around its last error.

use std::ops::Range;

use crate::insight::diagnosis::logs::{
    line::Role,
    lines::{Line, Log},
};

/// A log of at most this many lines is shown whole.
pub(in crate::insight::diagnosis::logs) const SHORT_LOG: usize = 20;
/// Number of lines above the error of a longer log.
const ABOVE: usize = 8;
/// Number of lines below it.
const BELOW: usize = 5;
/// Maximum number of stack frames on each side of an error.
const MAX_FRAMES: usize = 30;

/// Consecutive lines of a log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Block {
    pub lines: Vec<String>,
    /// The positions of the error's own lines. It is empty if the log has no error.
    pub error: Range<usize>,
    /// The stack frames of the error and their source lines, the innermost first.
    pub trace: Vec<String>,
}

impl Block {
    /// Returns the block for the error in these lines. A long log without an error has none.
    pub(crate) fn of(log: &Log<'_>, error: Option<Range<usize>>) -> Self {
        let lines = &log.lines;
        let is_short = lines.len() <= SHORT_LOG;
        let Some(error) = error.or(is_short.then_some(lines.len()..lines.len())) else {
            return Self::default();
        };
        let shown = if is_short {
            0..lines.len()
        } else {
            // Of a program that retries, one attempt is enough.
            let shape = lines[error.start].shape;
            let above = lines[..error.start].iter().rev().take(ABOVE);
            let above = above.take_while(|line| line.shape != shape).count();
            error.start - above..lines.len().min(error.end + BELOW)
        };
        let mut trace = frames(lines[..error.start].iter().rev());
        trace.extend(frames(lines[error.end..].iter()));
        Self {
            error: error.start - shown.start..error.end - shown.start,
            lines: lines[shown].iter().map(|line| line.text.into()).collect(),
            trace,
        }
    }

    /// Whether a quote from the same log starts in the error.
    pub(crate) fn has_error(&self, quote: &str) -> bool {
        let mut error = self.lines[self.error.clone()].iter();
        error.any(|line| quote.lines().next() == Some(line))
    }
}

fn frames<'a>(lines: impl Iterator<Item = &'a Line<'a>>) -> Vec<String> {
    let frames = lines.take_while(|line| line.role == Role::Frame);
    let frames = frames.take(MAX_FRAMES);
    frames.map(|line| line.text.into()).collect()
}
