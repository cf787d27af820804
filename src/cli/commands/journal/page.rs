//! Formats a journal record: the command and its result first, then the reason and the predicted
//! impact.

use crate::{
    journal::{EntryKind, Record},
    redbutton::{GIT_WAY, UNKNOWN},
    tui::{clean, seconds, wrap},
};

/// Line width. It fits every terminal, and longer lines are hard to read.
const WIDE: usize = 76;
/// Width of the label column.
const INSET: usize = 12;

/// The result of a change, or its status if it has no outcome.
pub(super) struct End<'r> {
    pub words: &'r str,
    pub took_ms: Option<u64>,
}

/// Formats a record.
pub(super) fn record(one: &Record, end: &End<'_>) -> String {
    let kind = match one.kind {
        EntryKind::Intent | EntryKind::Outcome => "change",
        EntryKind::Glass => "glass",
        EntryKind::Note => "note",
    };
    let by = match (&*one.who, &*one.context) {
        ("", "") => String::new(),
        ("", context) => format!(" on {context}"),
        (who, "") => format!(" by {who}"),
        (who, context) => format!(" by {who} on {context}"),
    };
    let mut page = format!("{}  {kind}{by}\n", one.moment());
    said(&mut page, "", std::slice::from_ref(&one.command));
    let took = end.took_ms.map_or_else(String::new, |took| {
        format!(" (after {})", seconds(took.div_ceil(1000)))
    });
    said(&mut page, "", &[format!("{}{took}", end.words)]);
    let of = |head: &str| -> Vec<String> {
        let lines = one.plan.iter().filter_map(|line| line.strip_prefix(head));
        lines.map(str::to_owned).collect()
    };
    let mut impact = one.plan.clone();
    impact.retain(|line| !line.starts_with(UNKNOWN) && !line.starts_with(GIT_WAY));
    for (label, lines) in [
        ("reason", std::slice::from_ref(&one.reason)),
        ("objects", &one.objects),
        ("impact", &impact),
        ("unknown", &of(UNKNOWN)),
        ("dry run", std::slice::from_ref(&one.dry_run)),
        ("Git way", &of(GIT_WAY)),
        ("typed", std::slice::from_ref(&one.overridden)),
    ] {
        said(&mut page, label, lines);
    }
    page
}

/// Appends lines after their label, with continuation lines aligned.
fn said(page: &mut String, label: &str, lines: &[String]) {
    let inset = if label.is_empty() { 2 } else { INSET };
    let several = lines.len() > 1;
    let mut label = format!("  {label}");
    for line in lines.iter().filter(|line| !line.is_empty()) {
        let mark = if several { "· " } else { "" };
        for (nth, part) in wrap(&clean(line), WIDE - inset - mark.len())
            .iter()
            .enumerate()
        {
            let mark = match nth {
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
    fn a_record_begins_with_what_was_done_and_keeps_its_columns() {
        let begun = Record {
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
        let end = End {
            words: "done: deploy/media/sonarr wants 0 replicas",
            took_ms: Some(1042),
        };
        assert_eq!(
            record(&begun, &end),
            "2026-01-02 03:04:05 UTC  change by sre on lab\n  \
             oc scale deploy/sonarr --replicas=0\n  \
             done: deploy/media/sonarr wants 0 replicas (after 2s)\n  \
             reason    too loud\n  \
             impact    · service sonarr answers nobody\n            \
             · Argo CD app media-stack manages this: self-heal reverts the\n              \
             number of replicas\n  \
             unknown   disruption budgets could not be read\n  \
             Git way   change it in apps/media\n"
        );
    }
}
