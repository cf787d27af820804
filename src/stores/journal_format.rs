//! Formats a journal record: the command and its result first, then the reason and the predicted
//! impact.

use crate::{
    gate::{DELETES, GIT_WAY, UNKNOWN},
    journal::{EntryKind, Record},
    text::{clean, seconds, wrap},
};

/// Line width. It fits every terminal, and longer lines are hard to read.
const WIDTH: usize = 76;
/// Width of the label column.
const LABEL_WIDTH: usize = 12;

/// The result of a change, or its status if it has no outcome.
pub(super) struct ChangeResult<'r> {
    pub text: &'r str,
    pub took_ms: Option<u64>,
}

/// Formats a record.
pub(super) fn record(record: &Record, result: &ChangeResult<'_>) -> String {
    let kind = match record.kind {
        EntryKind::Intent | EntryKind::Outcome => "change",
        EntryKind::Glass => record.glass_event(),
        EntryKind::Note => "note",
    };
    let by = match (&*record.who, &*record.context) {
        ("", "") => String::new(),
        ("", context) => format!(" in context {context}"),
        (who, "") => format!(" by {who}"),
        (who, context) => format!(" by {who} in context {context}"),
    };
    let mut page = format!("{}  {kind}{by}\n", record.moment());
    push_field(&mut page, "", std::slice::from_ref(&record.command));
    let took = result.took_ms.map_or_else(String::new, |took| {
        format!(" (after {})", seconds(took.div_ceil(1000)))
    });
    push_field(&mut page, "", &[format!("{}{took}", result.text)]);
    let with_prefix = |prefix: &str| -> Vec<String> {
        let lines = record
            .plan
            .iter()
            .filter_map(|line| line.strip_prefix(prefix));
        lines.map(str::to_owned).collect()
    };
    let mut impact = record.plan.clone();
    impact.retain(|line| {
        ![UNKNOWN, GIT_WAY, DELETES]
            .iter()
            .any(|prefix| line.starts_with(prefix))
    });
    for (label, lines) in [
        ("reason", std::slice::from_ref(&record.reason)),
        ("objects", &record.objects),
        ("impact", &impact),
        ("deletes", &with_prefix(DELETES)),
        ("unknown", &with_prefix(UNKNOWN)),
        ("dry run", std::slice::from_ref(&record.dry_run)),
        ("in Git", &with_prefix(GIT_WAY)),
        ("typed", std::slice::from_ref(&record.overridden)),
    ] {
        push_field(&mut page, label, lines);
    }
    page
}

/// Names the objects that a change has noted something about.
pub(super) fn noted(notes: &[&Record]) -> String {
    let line = |alike: &[&Record]| {
        let objects = alike.iter().flat_map(|note| &note.objects);
        let objects = objects.filter_map(|object| Some(object.split_once(" uid ")?.0));
        format!(
            "{}: {}",
            alike[0].reason,
            Vec::from_iter(objects).join(", ")
        )
    };
    let groups = notes.chunk_by(|note, next| note.reason == next.reason);
    let mut text = String::new();
    push_field(&mut text, "notes", &Vec::from_iter(groups.map(line)));
    text
}

/// Formats the notes of a change in full.
pub(super) fn notes(notes: &[&Record]) -> String {
    let mut text = String::new();
    for note in notes {
        text.push('\n');
        push_field(&mut text, "note", std::slice::from_ref(&note.reason));
        push_field(&mut text, "objects", &note.objects);
        push_field(&mut text, "manifest", &note.plan);
    }
    text
}

/// Appends lines after their label, with continuation lines aligned.
fn push_field(page: &mut String, label: &str, lines: &[String]) {
    let inset = if label.is_empty() { 2 } else { LABEL_WIDTH };
    let several = lines.len() > 1;
    let mut label = format!("  {label}");
    for line in lines.iter().filter(|line| !line.is_empty()) {
        let mark = if several { "· " } else { "" };
        for (index, part) in wrap(&clean(line), WIDTH - inset - mark.len())
            .iter()
            .enumerate()
        {
            let mark = match index {
                0 => mark,
                _ if several => "  ",
                _ => "",
            };
            page.push_str(&format!("{label:inset$}{mark}{}\n", part.trim_end()));
            label.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_starts_with_the_command_and_aligns_its_columns() {
        let intent = Record {
            who: "sre".into(),
            context: "lab".into(),
            command: "oc scale deploy/sonarr --replicas=0".into(),
            reason: "too loud".into(),
            plan: vec![
                "service sonarr answers nobody".into(),
                "Argo CD app media-stack manages this: self-heal reverts the number of replicas"
                    .into(),
                "unknown: disruption budgets could not be read".into(),
                "Git way: change it in apps/media".into(),
            ],
            ..Record::new(EntryKind::Intent, "7", "2026-01-02T03:04:05.123456789Z")
        };
        let end = ChangeResult {
            text: "done: deploy/media/sonarr wants 0 replicas",
            took_ms: Some(1042),
        };
        assert_eq!(
            record(&intent, &end),
            "2026-01-02 03:04:05 UTC  change by sre in context lab\n  \
             oc scale deploy/sonarr --replicas=0\n  \
             done: deploy/media/sonarr wants 0 replicas (after 2s)\n  \
             reason    too loud\n  \
             impact    · service sonarr answers nobody\n            \
             · Argo CD app media-stack manages this: self-heal reverts the\n              \
             number of replicas\n  \
             unknown   disruption budgets could not be read\n  \
             in Git    change it in apps/media\n"
        );
    }
}
