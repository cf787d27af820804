//! The journal's table: one row for each change, newest first.

use crate::{
    insight::capacity::Level,
    journal::{EntryKind, ListedRecord},
    tui::{
        pager::journal::journal,
        table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

/// Returns the word for the result or the kind of a record, and what happened.
fn summary(listed: &ListedRecord) -> (&str, &str) {
    let result = &*listed.record.result;
    match listed.record.kind {
        EntryKind::Glass => ("glass", listed.record.glass_event()),
        EntryKind::Note => ("note", result),
        // A typed command records how its process ended.
        _ if result == "exit status: 0" => ("done", ""),
        _ if result.starts_with("exit status: ") => ("failed", result),
        EntryKind::Intent | EntryKind::Outcome => result.split_once(": ").unwrap_or((result, "")),
    }
}

fn level(listed: &ListedRecord) -> Level {
    let (result, _) = summary(listed);
    match result {
        "done" | "glass" | "note" => Level::Ok,
        "failed" => Level::Critical,
        _ => Level::Warning,
    }
}

pub(super) static RECORDS: TableSpec<ListedRecord> = TableSpec {
    fields: &[
        ColumnSpec::<ListedRecord>::new("WHEN", |source, listed| match listed.record.at.parse() {
            Ok(at) => Cell::text(source.zone.to_datetime(at).strftime("%F %R").to_string()),
            Err(_) => Cell::text(&*listed.record.at),
        })
        .between(16, 16),
        ColumnSpec::<ListedRecord>::new("RESULT", |_, listed| {
            let (result, _) = summary(listed);
            Cell::text(result).level(level(listed))
        })
        .between(7, 14),
        ColumnSpec::<ListedRecord>::name("CHANGE", |_, listed| {
            match (summary(listed), &*listed.record.command) {
                (("done", message), _) if !message.is_empty() => Cell::text(message),
                ((_, message), "") => Cell::text(message),
                (_, command) => Cell::text(command),
            }
        })
        .end()
        .between(24, 60),
        ColumnSpec::<ListedRecord>::new("REASON", |_, listed| Cell::text(&*listed.record.reason))
            .between(14, 60),
        ColumnSpec::<ListedRecord>::new("NOTES", |_, listed| Cell::text(&*listed.notes))
            .between(12, 24)
            .rank(2),
        ColumnSpec::<ListedRecord>::new("CONTEXT", |_, listed| Cell::text(&*listed.record.context))
            .between(7, 30)
            .rank(2),
        ColumnSpec::<ListedRecord>::new("USER", |_, listed| Cell::text(&*listed.record.who))
            .rank(3),
    ],
    each: |source, _, row| source.records.iter().for_each(row),
    level: |_, listed| level(listed),
    cacheable: true,
    worst_first: false,
    accessors: RowAccessors {
        object: |_| journal(),
        same: |a, b| a.record == b.record,
        namespace: |_| "",
        labels: |_| None,
    },
};
