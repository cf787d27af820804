//! Finds the error of a failed task in its log. The status of a backup is only `job errors`, and that
//! of a container's start is the same for every failure inside LXC.

use crate::domain::{PveTask, Text};

/// Errors of the operating system that end a backup, the most telling first.
const SYSTEM_ERRORS: [&str; 7] = [
    "No space left on device",
    "Disk quota exceeded",
    "Read-only file system",
    "Input/output error",
    "Stale file handle",
    "Cannot allocate memory",
    "Permission denied",
];

/// Parts of messages that only say that another program failed.
const RELAYED: [&str; 5] = [
    "startup for container",
    "exit code",
    "exited with code",
    "failed with err",
    "Broken pipe",
];

/// Parts of LXC's lines that name the stage of a failure but not its cause, the most exact first.
const STAGES: [&str; 5] = [
    "Failed to run lxc.hook",
    "Script exited with status",
    "An error occurred in another process",
    "Failed to spawn container",
    "Failed to initialize container",
];

/// Words of a line that reports an error, in lower case.
const ERROR_WORDS: [&str; 10] = [
    "error",
    "failed",
    "cannot",
    "can't",
    "could not",
    "unable to",
    "not exist",
    "no such",
    "no space",
    "denied",
];

/// Precedes the name of the storage in the error of a backup.
const TARGET: &str = " (backup to storage ";

impl PveTask {
    /// Returns the value for [`Self::error`], given the lines of its log. Empty if they have no error.
    pub(crate) fn error_in_log(&self, lines: &[&str]) -> Text {
        match &*self.kind {
            "vzdump" => backup_errors(lines),
            _ => first_error(lines).unwrap_or_default().into(),
        }
    }

    /// The most exact known reason why it failed.
    pub(crate) fn failure_reason(&self) -> &str {
        match &*self.kind {
            _ if self.error.is_empty() => &self.status,
            "vzdump" => {
                let first = self.error.lines().next().unwrap_or_default();
                first.split_once(" failed - ").map_or(first, |(_, why)| why)
            }
            _ if has_any(&self.status, &RELAYED) => &self.error,
            _ => &self.status,
        }
    }

    /// Whether [`Self::failure_reason`] says more than that a program or a stage failed.
    pub(crate) fn names_its_cause(&self) -> bool {
        let reason = self.failure_reason();
        !has_any(reason, &RELAYED) && !has_any(reason, &STAGES)
    }

    /// The storage that a backup's error names, if it ran out of space.
    pub(crate) fn target_without_space(error: &str) -> Option<&str> {
        let (reason, rest) = error.split_once(TARGET)?;
        let (storage, _) = rest.split_once(')')?;
        has_any(reason, &SYSTEM_ERRORS[..2]).then_some(storage)
    }
}

fn has_any(text: &str, parts: &[&str]) -> bool {
    parts.iter().any(|part| text.contains(part))
}

/// Summarizes the ERROR lines of vzdump, each guest's with its cause.
fn backup_errors(lines: &[&str]) -> Text {
    let storage = lines.iter().find_map(|line| {
        let (_, command) = line.split_once("starting new backup job: ")?;
        let mut words = command.split(' ').skip_while(|word| *word != "--storage");
        words.nth(1)
    });
    let mut errors = Vec::new();
    let mut guest_start = 0;
    for (at, line) in lines.iter().enumerate() {
        if line.starts_with("INFO: Starting Backup of VM ") {
            guest_start = at;
        }
        let Some(error) = line.strip_prefix("ERROR: ") else {
            continue;
        };
        let guest_error = if error.starts_with("Backup of VM ") {
            error.split_once(" failed - ")
        } else {
            None
        };
        let Some((guest, reason)) = guest_error else {
            errors.push(error.to_owned());
            continue;
        };
        let cause = if has_any(reason, &RELAYED) {
            relayed_cause(&lines[guest_start..at]).unwrap_or(reason)
        } else {
            reason
        };
        let target = match storage {
            Some(name) if has_any(cause, &SYSTEM_ERRORS) => format!("{TARGET}{name})"),
            _ => String::new(),
        };
        errors.push(format!("{guest} failed - {cause}{target}"));
        guest_start = at;
    }
    let errors: Vec<&str> = errors.iter().map(String::as_str).collect();
    PveTask::summarize_errors(&errors)
}

/// Finds the error of a program that vzdump ran. It logs their output as INFO.
fn relayed_cause<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let lines = lines.iter().copied();
    let lines = lines.filter(|line| !line.starts_with("ERROR: Backup of VM "));
    let messages = lines.map(|line| {
        let message = line.strip_prefix("INFO: ").or(line.strip_prefix("ERROR: "));
        message.unwrap_or(line).trim()
    });
    let messages: Vec<&str> = messages.collect();
    let with = |part: &str| messages.iter().copied().find(|line| line.contains(part));
    let mut parts = SYSTEM_ERRORS.into_iter().chain(["Error: ", ": error "]);
    parts.find_map(with)
}

/// Finds the first error that is no warning. If there are only stages, the most exact one.
fn first_error<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let is_error = |line: &&str| {
        let lower = line.to_lowercase();
        let is_other = line.starts_with("TASK ") || has_any(&lower, &["warn:", "warning"]);
        !is_other && (line.starts_with("kvm: ") || has_any(&lower, &ERROR_WORDS))
    };
    let messages = || lines.iter().copied().map(without_source);
    let mut causes = messages().filter(|line| !has_any(line, &STAGES));
    let stage = |stage: &str| messages().find(|line| line.contains(stage));
    causes
        .find(is_error)
        .or_else(|| STAGES.into_iter().find_map(stage))
}

/// Removes the function and the line number that LXC puts first, as in `lxc_init: 845 `.
fn without_source(line: &str) -> &str {
    let message = line.split_once(": ").and_then(|(function, rest)| {
        let (number, message) = rest.split_once(' ')?;
        (!function.contains(' ') && number.parse::<u32>().is_ok()).then_some(message)
    });
    message.unwrap_or(line).trim()
}
