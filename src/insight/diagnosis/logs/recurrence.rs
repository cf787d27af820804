//! Follows each repeated error through a log: when it began, whether it has stopped, and how much
//! of the program's work it affects.

use std::{cmp::Reverse, ops::Range};

use rustc_hash::FxHashMap;

use crate::{
    domain::CompactSort,
    insight::diagnosis::logs::{
        clock::Stamp,
        line::Role,
        outcome::Outcome,
        template::{Template, Templates},
        wording::{Sense, Wording},
    },
};

/// An error that occurs less often is not repeated.
pub(super) const MIN_OCCURRENCES: usize = 3;
/// The same, for an error between successes or a rejected client.
const MIN_DOUBTFUL_OCCURRENCES: usize = 5;
/// Maximum number of errors that are followed in one log.
const MAX_ERRORS: usize = 12;
/// The pace of an error is that of this many of its last occurrences.
const PACE_OCCURRENCES: usize = 100;
/// Its share of the work is measured since this many of them.
const SHARE_OCCURRENCES: usize = 20;
/// An error is frequent if it ends this percentage of the attempts.
const FREQUENT_PERCENT: usize = 15;
/// The same, for an error that the program calls a warning or retries.
const FREQUENT_TOLERATED_PERCENT: usize = 45;
/// The same, against the most common line, which may not stand for a whole attempt.
const FREQUENT_LINES_PERCENT: usize = 8;
/// A request that fails is logged within this many lines of its error, not counting stack frames.
const NEAR_LINES: usize = 4;
/// An error has stopped after this many times its longest pause.
const OVERDUE: u8 = 3;
/// It has not stopped before this many seconds.
const MIN_QUIET: i64 = 60;
/// The same, if requests fail and none has come since.
const MIN_QUIET_WITHOUT_REQUESTS: i64 = 600;
/// This many lines at the start of a log are the program's startup.
const STARTUP_LINES: usize = 30;
/// An error that begins this many seconds into a log is new, however few lines came before.
const STARTUP_SECONDS: i64 = 300;
/// Number of lines above an error's first occurrence that are searched for an unusual one.
const LINES_BEFORE: usize = 50;

/// One occurrence of an error.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Occurrence {
    /// The number of its line, from 1.
    pub line: usize,
    pub stamp: Option<Stamp>,
}

/// How an error began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Onset {
    /// At startup, while the program waited for a peer.
    Waiting,
    /// At the start of the log.
    Early,
    /// After a long stretch without it.
    New,
}

/// The course of a repeated error.
#[derive(Clone, Debug)]
pub(crate) struct Recurrence {
    pub template: Template,
    /// Its text, with the variable parts masked.
    pub pattern: String,
    pub wording: Wording,
    pub first: Occurrence,
    pub last: Occurrence,
    /// The unusual line just before the first occurrence.
    pub before: Option<String>,
    pub onset: Onset,
    /// Whether much of the work failed while it lasted.
    pub is_frequent: bool,
    /// Whether the rest of the log shows that it has stopped.
    pub has_stopped: bool,
    /// The seconds after its last occurrence from which it counts as stopped.
    pub quiet_limit: i64,
}

/// Returns the repeated errors of a log, the most common first.
pub(super) fn find(templates: &Templates<'_>) -> Vec<Recurrence> {
    let is_repeated = |template: &&Template| {
        template.outcome == Outcome::Failure && template.count >= MIN_OCCURRENCES
    };
    let mut repeated: Vec<&Template> = templates.all.iter().filter(is_repeated).collect();
    let fails_requests = repeated.iter().any(|template| template.is_request);
    // Old errors must not crowd out current ones.
    repeated.compact_sort_by_key(|template| Reverse(template.last));
    repeated.truncate(MAX_ERRORS);
    repeated.compact_sort_by_key(|template| Reverse(template.count));
    let follow = |template| Course::new(templates, template).summary(fails_requests);
    repeated.into_iter().map(follow).collect()
}

/// An error with the lines of its last occurrences.
struct Course<'t> {
    templates: &'t Templates<'t>,
    template: &'t Template,
    wording: Wording,
    /// Line indices, oldest first.
    recent: Vec<usize>,
}

impl<'t> Course<'t> {
    fn new(templates: &'t Templates<'t>, template: &'t Template) -> Self {
        let index = templates.index_at(template.last);
        let lines = (template.first..=template.last).rev();
        let own = lines.filter(|at| templates.index_at(*at) == index);
        let mut recent: Vec<usize> = own.take(PACE_OCCURRENCES).collect();
        recent.reverse();
        Self {
            templates,
            template,
            wording: Wording::of(templates.log.lines[template.last].text),
            recent,
        }
    }

    fn summary(&self, fails_requests: bool) -> Recurrence {
        let log = self.templates.log;
        let template = self.template;
        let [first, last] = [template.first, template.last].map(|at| Occurrence {
            line: log.lines[at].number,
            stamp: log.time(at),
        });
        let mut after = self.after().map(|at| self.templates.at(at).outcome);
        let is_idle = fails_requests && !after.any(|outcome| outcome == Outcome::Success);
        let quiet_limit = (i64::from(OVERDUE) * self.longest_pause()).max(if is_idle {
            MIN_QUIET_WITHOUT_REQUESTS
        } else {
            MIN_QUIET
        });
        let quiet = log.time(log.lines.len() - 1).zip(last.stamp);
        let onset = self.onset(first.stamp);
        let has_stopped = quiet.is_some_and(|(end, last)| end.since(last) > quiet_limit)
            || self.has_moved_on(onset, last.stamp.is_some());
        Recurrence {
            template: *template,
            pattern: self.templates.pattern(template),
            wording: self.wording,
            first,
            last,
            before: self.unusual_line_before(),
            onset,
            is_frequent: self.is_frequent(has_stopped),
            has_stopped,
            quiet_limit,
        }
    }

    /// The lines after the last occurrence.
    fn after(&self) -> Range<usize> {
        self.template.last + 1..self.templates.log.lines.len()
    }

    /// Returns the longest time between two recent occurrences, in seconds.
    fn longest_pause(&self) -> i64 {
        let times = self
            .recent
            .iter()
            .filter_map(|at| self.templates.log.time(*at));
        let times: Vec<Stamp> = times.collect();
        let pauses = times.windows(2).map(|pair| pair[1].since(pair[0]));
        pauses.max().unwrap_or_default()
    }

    fn onset(&self, first: Option<Stamp>) -> Onset {
        let log = self.templates.log;
        let is_late = log.time(0).zip(first);
        let is_late = is_late.is_some_and(|(start, first)| first.since(start) > STARTUP_SECONDS);
        if is_late || log.lines[self.template.first].ordinal >= STARTUP_LINES {
            Onset::New
        } else if self.wording.has(Sense::Unreachable) || self.wording.has(Sense::Retry) {
            Onset::Waiting
        } else {
            Onset::Early
        }
    }

    /// Whether the lines after the last occurrence show that the program has got past the error.
    fn has_moved_on(&self, onset: Onset, has_times: bool) -> bool {
        // Without times, health checks are the only sign that time has passed.
        let counts = |at: &usize| {
            let template = self.templates.at(*at);
            template.role != Role::Frame && !(has_times && template.outcome == Outcome::Noise)
        };
        let between = self.recent.windows(2).map(|pair| pair[0] + 1..pair[1]);
        let usual = between.map(|lines| lines.filter(counts).count()).max();
        let usual = usual.unwrap_or_default();
        let since = self.after().filter(counts).count();
        let during = self.tally(self.recent[0]..self.template.last);
        let is_recovery = |at: usize| {
            let is_progress = match self.templates.at(at).outcome {
                Outcome::Success => true,
                Outcome::Activity => onset == Onset::Waiting,
                Outcome::Noise | Outcome::Failure => false,
            };
            is_progress && !during.contains_key(&self.templates.index_at(at))
        };
        since >= usize::from(OVERDUE) * (usual + 1)
            || since > usual && self.after().any(is_recovery)
    }

    /// Counts the lines of each template in a range.
    fn tally(&self, lines: Range<usize>) -> FxHashMap<usize, usize> {
        let mut counts = FxHashMap::default();
        for at in lines {
            *counts.entry(self.templates.index_at(at)).or_default() += 1;
        }
        counts
    }

    /// Compares the last occurrences with the work that was done meanwhile. One attempt may log
    /// several lines, so the most common line stands for the attempts.
    fn is_frequent(&self, has_stopped: bool) -> bool {
        let failures = self.recent.len().min(SHARE_OCCURRENCES);
        let end = if has_stopped {
            self.template.last
        } else {
            self.after().end
        };
        let tally = self.tally(self.recent[self.recent.len() - failures]..end);
        let most = |outcome: Outcome| {
            let counts = tally
                .iter()
                .filter(|(index, _)| self.templates.all[**index].outcome == outcome);
            counts.map(|(_, count)| *count).max().unwrap_or_default()
        };
        let reaches =
            |percent: usize, others: usize| failures * 100 >= percent * (failures + others);
        let successes = most(Outcome::Success);
        let is_doubtful = successes > 0 || self.wording.has(Sense::Rejection);
        let percent = if self.template.role == Role::Warning || self.wording.has(Sense::Retry) {
            FREQUENT_TOLERATED_PERCENT
        } else {
            FREQUENT_PERCENT
        };
        self.wording.has(Sense::Unwritable)
            || (!is_doubtful || failures >= MIN_DOUBTFUL_OCCURRENCES)
                && !self.is_background(&self.recent[self.recent.len() - failures..], &tally)
                && reaches(percent, successes)
                && reaches(FREQUENT_LINES_PERCENT, most(Outcome::Activity))
    }

    /// Whether the program's work is to serve requests, and those do not fail with this error.
    fn is_background(&self, occurrences: &[usize], tally: &FxHashMap<usize, usize>) -> bool {
        let log = self.templates.log;
        let requests = tally.iter().filter(|(index, _)| {
            let template = &self.templates.all[**index];
            template.is_request && template.outcome != Outcome::Noise
        });
        let requests: usize = requests.map(|(_, count)| count).sum();
        let fails_request = |at: &&usize| {
            let is_line = |other: &usize| log.lines[*other].role != Role::Frame;
            let above = (0..**at).rev().filter(is_line).take(NEAR_LINES);
            let below = (**at..log.lines.len()).filter(is_line).take(NEAR_LINES);
            above.chain(below).any(|other| {
                let times = log.time(**at).zip(log.time(other));
                log.shapes[log.lines[other].shape].status >= Some(400)
                    && times.is_none_or(|(error, request)| error.since(request) == 0)
            })
        };
        requests >= MIN_OCCURRENCES.max(occurrences.len() / 2)
            && occurrences.iter().filter(fails_request).count() * 2 < occurrences.len()
    }

    /// Returns the nearest line above the first occurrence that the log has hardly anywhere else.
    fn unusual_line_before(&self) -> Option<String> {
        let lines = &self.templates.log.lines;
        let above = (0..self.template.first).rev();
        let above = above.filter(|at| lines[*at].role != Role::Frame);
        let at = above.take(LINES_BEFORE).find(|at| {
            let other = self.templates.at(*at);
            let is_noise = other.outcome == Outcome::Noise && other.role != Role::Warning;
            other.count < MIN_OCCURRENCES && !other.is_request && !is_noise
        })?;
        Some(lines[at].text.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::logs::lines::Log;

    fn only(text: &str) -> Recurrence {
        let log = Log::new(text, &[]);
        let mut found = find(&Templates::of(&log));
        assert_eq!(found.len(), 1, "{found:#?}");
        found.remove(0)
    }

    #[test]
    fn a_new_error_has_its_place_and_the_line_before_it() {
        let work = "job 1 done\n";
        let failing = "job 2 failed\n".repeat(6);
        let found = only(&format!(
            "{}settings reloaded\n{work}{failing}",
            work.repeat(5000)
        ));
        assert_eq!((found.first.line, found.last.line), (5003, 5008));
        assert_eq!(found.before.as_deref(), Some("settings reloaded"));
        assert!(found.onset == Onset::New && found.is_frequent && !found.has_stopped);
    }

    #[test]
    fn an_error_is_weighed_against_the_work_that_succeeds() {
        for (cycle, is_frequent) in [
            (
                "starting backup\ntar: write error\nsleeping\n".to_owned(),
                true,
            ),
            ("GET /a 200\nGET /a 200\nGET /b 500\n".to_owned(), true),
            ("GET /a 200\nERROR no update\n".to_owned(), false),
            ("GET /ready 200\nERROR no job\n".to_owned(), true),
            (
                format!("{}ERROR job failed\n", "job done\n".repeat(19)),
                false,
            ),
            (
                "WARN attempt failed\njob done\njob done\n".to_owned(),
                false,
            ),
            (
                format!("{}cp: No space left on device\n", "job done\n".repeat(50)),
                true,
            ),
        ] {
            let found = only(&cycle.repeat(8));
            assert_eq!(
                (found.is_frequent, found.has_stopped),
                (is_frequent, false),
                "{cycle}"
            );
        }
    }

    #[test]
    fn retries_end_when_the_program_goes_on() {
        let retries = "db: connection refused\nsleeping\n".repeat(9);
        assert!(!only(&retries).has_stopped);
        let found = only(&format!("{retries}running migrations\n"));
        assert!(found.has_stopped && found.onset == Onset::Waiting);
    }

    #[test]
    fn health_checks_show_that_time_has_passed() {
        let errors: String = (0..9)
            .map(|n| format!("2026-03-01 10:00:0{n} ERROR no\n"))
            .collect();
        let until = |time| only(&format!("{errors}2026-03-01 {time} GET /healthz 200\n"));
        assert!(!until("10:00:20").has_stopped);
        assert!(until("10:05:00").has_stopped);
    }
}
