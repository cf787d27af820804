//! Adds what a text holds in place of objects: events as kubectl prints them, or a bare log.

use std::sync::LazyLock;

use regex::Regex;

use super::{Builder, contents, files::FileSink, parts};
use crate::{
    domain::{Kind, LogKey, Object, ObjectRef, Time},
    inventory::MessageSubject,
};

/// The kind that stands for the unknown source of a bare log.
const LOG_KIND: &str = "Log";
/// Number of lines from each end of a text that decide whether it is a log.
const SAMPLE_LINES: usize = 200;

/// Matches a line with a timestamp, a level or the form of a program's error.
static LOG_LINE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let forms = [
        r"^.{0,60}\b\d\d:\d\d:\d\d\b.*[A-Za-z]",
        r"^\d{10}: ",
        r"^.{0,40}\b(TRACE|DEBUG|INFO|NOTICE|WARN|WARNING|ERROR|ALERT|FATAL|CRITICAL)\b",
        r#"\b(level|severity|msg)"?[=:] ?["\w]"#,
        r#"^(Traceback \(most|goroutine \d|panic: |Caused by: |\s+at \S+[(:]|\s+at \S+ \(|\s+File ")"#,
        r"^[\w.$]*(Error|Exception)\b.{0,20}:",
        r"^(\S+ )?\S+: (?i).*(error|fatal|fail|cannot|can't|could not|unable|denied|refused|not found|no such|not permitted|no space|read-only|\[emerg\])",
    ];
    crate::text::pattern(&forms.map(|form| format!("(?:{form})")).join("|"))
});

/// Whether a text without objects is a program's log: at least a fifth of its lines look like it.
pub(super) fn is_log(text: &str) -> bool {
    let lines = || text.lines().filter(|line| !line.trim().is_empty());
    let ends = lines()
        .take(SAMPLE_LINES)
        .chain(lines().rev().take(SAMPLE_LINES));
    let sample: Vec<&str> = ends.collect();
    // kubectl's own errors and tables are not logs.
    let is_kubectl = lines().next_back().is_some_and(parts::is_error)
        && sample
            .iter()
            .all(|line| parts::is_message(line) || parts::is_prompt(line))
        || sample
            .iter()
            .any(|line| parts::is_table(line) || parts::is_description(line));
    let is_logged = |line: &&&str| LOG_LINE.as_ref().is_some_and(|form| form.is_match(line));
    let logged = sample.iter().filter(is_logged).count();
    logged > 0 && logged * 5 >= sample.len() && !is_kubectl && !contents::starts_object(text)
}

/// Returns the key of the bare log in a file.
pub(super) fn log_key(file: &str) -> LogKey {
    LogKey {
        namespace: "".into(),
        pod: file.into(),
        container: file.into(),
        previous: false,
    }
}

impl Builder {
    /// Adds the pasted events, unless the dump has a list of them. If there are no other objects,
    /// records what the messages are about.
    pub(super) fn add_messages(&mut self) {
        let only_events = self.kinds.iter().all(|kind| *kind == Kind::Event)
            && !self.has_objects
            && !self.inventory.has_descriptions();
        let pasted = std::mem::take(&mut self.pasted_events);
        if !pasted.is_empty() && !self.kinds.contains(&Kind::Event) {
            // Ages count back from the present, unless the objects have a date.
            let now = *self.clock.newest.get_or_insert_with(Time::now);
            let mut namespaces = self.inventory.namespaces_in_use().into_iter();
            let first = namespaces.next();
            let namespace = if namespaces.next().is_none() {
                first
            } else {
                None
            };
            for (nth, (file, event)) in pasted.iter().enumerate() {
                let manifest = event.manifest(nth, now, namespace.as_deref());
                match self.reader.json(&manifest.to_string()) {
                    Ok(contents) => contents.objects.into_iter().for_each(|event: Object| {
                        self.inventory.put(event);
                    }),
                    Err(error) => self.skip(file, error.to_string()),
                }
            }
        }
        if only_events {
            let of_events = self
                .inventory
                .events
                .iter()
                .map(|event| (event.subject(), None));
            let of_log = self
                .bare_log
                .take()
                .map(|key| (ObjectRef::new(LOG_KIND, "", &key.pod), Some(key)));
            let subjects = of_events
                .chain(of_log)
                .map(|(object, log)| MessageSubject { object, log });
            let subjects = subjects.collect();
            self.inventory.set_message_subjects(subjects);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logs_are_told_from_other_text() {
        for log in [
            "exec /app: exec format error\n",
            "starting\nsh: 1: pg_dump: not found\n",
            "Traceback (most recent call last):\n  File \"a.py\", line 1\n    run()\nKeyError: 'A'\n",
            "{\"level\":\"info\",\"msg\":\"up\"}\n",
            "2026-03-01 10:00:00 up\n",
        ] {
            assert!(is_log(log), "{log}");
        }
        for other in [
            "",
            "Dear team,\nthe error is back and we cannot work.\n",
            "2026-01-02 03:04:05\n",
            "error: You must be logged in to the server (Unauthorized)\n",
            "NAME   READY   STATUS   AGE\na   0/1   ERROR   1d\n",
            "apiVersion: v1\nkind: Pod\nstatus:\n  message: ERROR\n",
        ] {
            assert!(!is_log(other), "{other}");
        }
    }
}
