//! Turns a container's log into a draft.

use super::{
    Format,
    draft::{Draft, Line},
};
use crate::{
    domain::{LogBook, LogKey, ObjectRef, counted},
    insight::diagnosis::excerpt,
};

/// Returns the id of a log's piece.
pub(super) fn id(key: &LogKey) -> String {
    let instance = if key.previous { ":previous" } else { "" };
    format!(
        "log:{}/{}/{}{instance}",
        key.namespace, key.pod, key.container
    )
}

/// Creates the draft of a log that was read. Lines with one of `names` are kept longer.
pub(super) fn draft(logs: &LogBook, key: &LogKey, names: &[&str]) -> Option<Draft> {
    let text = logs.at(key)?.ok()?;
    let chosen = excerpt(text, logs.times(key), names);
    let mut lines: Vec<Line> = chosen
        .iter()
        .map(|line| Line::masked(&line.text, line.rank, None))
        .collect();
    if lines.is_empty() {
        lines.push(Line::message("(empty)", 0));
    }
    let instance = if key.previous { "Previous log" } else { "Log" };
    let all = counted(
        text.lines().filter(|line| !line.trim().is_empty()).count(),
        "line",
    );
    let part = if logs.is_partial(key) {
        "its last "
    } else {
        ""
    };
    Some(Draft {
        id: id(key),
        title: format!(
            "{instance} of container {}: {} of {part}{all}",
            key.container,
            chosen.len()
        ),
        object: Some(ObjectRef::new("Pod", &key.namespace, &key.pod)),
        format: Format::Log,
        distance: 0,
        lines,
    })
}
