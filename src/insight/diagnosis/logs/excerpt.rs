//! Chooses the lines of a log that a reader needs: the fatal trace, one line for each template, and
//! both ends.

use std::{cmp::Reverse, ops::Range};

use super::{
    digest::FATAL_LINES, fatal, line::Role, lines::Log, outcome::Outcome, template::Templates,
};
use crate::{
    domain::Moment,
    mask::{Masked, mask_across_lines},
    text::without_escapes,
};

/// Maximum number of lines in an excerpt.
const MAX_LINES: usize = 300;
/// A program states its version and its settings within this many lines of the start.
const FIRST_LINES: usize = 12;
/// This many lines at the end are kept whatever they say.
const LAST_LINES: usize = 8;
/// Number of lines on either side of an error that explain it.
const CONTEXT_LINES: usize = 3;
/// All lines of a template are shown if it has at most this many.
const FEW: usize = 6;

/// A line of an excerpt.
pub(crate) struct ExcerptLine {
    /// The masked text after its line number. The last line of a template also has the count.
    pub text: String,
    /// Lines with a lower rank are more decisive.
    pub rank: u8,
}

/// Returns the chosen lines in the order of the log. A line that has one of `names` ranks higher.
pub(crate) fn excerpt(text: &str, times: &[Moment], names: &[&str]) -> Vec<ExcerptLine> {
    let text = without_escapes(text);
    let text = mask_across_lines(&text);
    let log = Log::new(&text, times);
    let templates = Templates::of(&log);
    let ranks = ranks(&templates, names).into_iter().enumerate();
    let mut chosen: Vec<(usize, u8)> = ranks.filter_map(|(at, rank)| Some((at, rank?))).collect();
    chosen.sort_unstable_by_key(|(at, rank)| (*rank, Reverse(*at)));
    chosen.truncate(MAX_LINES);
    chosen.sort_unstable();
    let describe = |(at, rank): (usize, u8)| {
        let line = &log.lines[at];
        let template = templates.at(at);
        let mut text = format!("{}: {}", line.number, Masked::log_entry(line.text));
        if template.last == at && template.count > FEW && line.role != Role::Frame {
            let first = log.lines[template.first].number;
            text += &format!("  [{} such lines since line {first}]", template.count);
        }
        ExcerptLine { text, rank }
    };
    chosen.into_iter().map(describe).collect()
}

/// Ranks each line. A line that only repeats others has no rank.
fn ranks(templates: &Templates<'_>, names: &[&str]) -> Vec<Option<u8>> {
    let lines = &templates.log.lines;
    let count = lines.len();
    let is_rare = |at: usize| templates.at(at).count <= FEW;
    let mut ranks: Vec<Option<u8>> = (0..count).map(|at| is_rare(at).then_some(7)).collect();
    let mut raise = |range: Range<usize>, rank: u8| {
        for old in &mut ranks[range.start..range.end.min(count)] {
            *old = Some(old.map_or(rank, |old| old.min(rank)));
        }
    };
    let has_name = |at: usize| names.iter().any(|name| lines[at].text.contains(name));
    for template in &templates.all {
        let first = template.first;
        let last = template.last;
        let is_failure = template.role >= Role::Error || template.outcome == Outcome::Failure;
        let rank = match (is_failure, has_name(last), template.role) {
            (true, true, _) => 0,
            (true, false, _) => 1,
            (false, true, _) | (false, false, Role::Warning) => 2,
            (false, false, Role::Frame) => 7,
            (false, false, _) => 5,
        };
        raise(last..last + 1, rank);
        raise(first..first + 1, if is_failure { 4 } else { 7 });
        if is_failure {
            raise(
                last.saturating_sub(CONTEXT_LINES)..last + 1 + CONTEXT_LINES,
                4,
            );
        }
    }
    // A controller logs the same sentence for many objects, and the last may be about another.
    for at in (0..count).rev().filter(|at| has_name(*at)).take(FEW) {
        raise(at..at + 1, 2);
    }
    raise(0..FIRST_LINES, 3);
    raise(count.saturating_sub(LAST_LINES)..count, 2);
    let from = count.saturating_sub(FATAL_LINES);
    let end: Vec<_> = lines[from..]
        .iter()
        .map(|line| (line.text, line.role))
        .collect();
    if let Some(trace) = fatal::find(&end) {
        raise(from + trace.start..from + trace.end, 0);
        raise(from + trace.start..count, 6);
    }
    ranks
}
