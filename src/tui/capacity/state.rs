//! State of the capacity screen: its report, filter and cursor.

use std::{ops::Range, sync::Arc};

use super::{
    report::CapacityReport,
    section::{Row, Section},
};
use crate::{
    domain::{Compute, ObjectRef, Time},
    insight::capacity::review::Resize,
};

/// The section, the object and the name of a row, and the resource that it resizes.
type Identity = (usize, ObjectRef, String, Option<Compute>);

/// Decides when the report is built again.
#[derive(Default)]
pub(crate) struct CapacityRefresh {
    pub(super) is_running: bool,
    /// The version of the inventory in the last report.
    pub(super) version: u64,
    pub(super) not_before: Option<Time>,
}

#[derive(Default)]
pub(crate) struct CapacityScreen {
    /// The report, or the reason why there is none. `None` until the first job has ended.
    pub(super) result: Option<Result<Arc<CapacityReport>, String>>,
    filter: String,
    /// The section and the index in it of each row that passes the filter.
    shown: Vec<(usize, usize)>,
    pub(super) cursor: usize,
    /// The first visible row.
    pub(super) offset: usize,
    /// The screen lines of each visible row, for mouse clicks.
    pub(super) drawn: Vec<Range<usize>>,
}

impl CapacityScreen {
    pub(super) fn report(&self) -> Option<&CapacityReport> {
        self.result.as_ref()?.as_deref().ok()
    }

    /// Replaces the report. The cursor stays on its object.
    pub(super) fn set_result(&mut self, result: Result<Arc<CapacityReport>, String>) {
        let selected = self.identity(self.cursor);
        self.result = Some(result);
        self.list_rows(selected);
    }

    pub(crate) fn filter(&self) -> &str {
        &self.filter
    }

    /// Shows only the rows that contain a text, in any letter case.
    pub(crate) fn set_filter(&mut self, text: &str) {
        let selected = self.identity(self.cursor);
        text.clone_into(&mut self.filter);
        (self.cursor, self.offset) = (0, 0);
        self.list_rows(selected);
    }

    fn list_rows(&mut self, selected: Option<Identity>) {
        let wanted = self.filter.trim().to_lowercase();
        let contains = |text: &str| wanted.is_empty() || text.to_lowercase().contains(&wanted);
        let sections = self
            .report()
            .into_iter()
            .flat_map(|report| &report.sections);
        let mut shown = Vec::new();
        for (number, section) in sections.enumerate() {
            let rows = section.rows.iter().enumerate();
            let matching = rows.filter(|(_, row)| contains(&row.name) || contains(&row.sentence));
            shown.extend(matching.map(|(at, _)| (number, at)));
        }
        self.shown = shown;
        let same = (0..self.len()).find(|at| selected.is_some() && self.identity(*at) == selected);
        self.go_to(same.unwrap_or(self.cursor));
    }

    fn identity(&self, at: usize) -> Option<Identity> {
        let (_, row) = self.row(at)?;
        let (section, _) = self.shown[at];
        let resource = row.resize.as_ref().map(|resize| resize.resource);
        Some((section, row.object.clone()?, row.name.clone(), resource))
    }

    pub(super) fn len(&self) -> usize {
        self.shown.len()
    }

    pub(super) fn row(&self, at: usize) -> Option<(&Section, &Row)> {
        let (section, row) = *self.shown.get(at)?;
        let section = self.report()?.sections.get(section)?;
        Some((section, section.rows.get(row)?))
    }

    pub(super) fn starts_section(&self, at: usize) -> bool {
        let section = |at: usize| self.shown.get(at).map(|(section, _)| section);
        at == 0 || section(at - 1) != section(at)
    }

    /// Returns the object under the cursor.
    pub(crate) fn object(&self) -> Option<ObjectRef> {
        let (_, row) = self.row(self.cursor)?;
        row.object.clone()
    }

    /// Returns the resize under the cursor, if it has a patch.
    pub(crate) fn resize(&self) -> Option<&Resize> {
        let (_, row) = self.row(self.cursor)?;
        row.resize
            .as_deref()
            .filter(|resize| resize.proposed.is_ok())
    }

    /// Whether the row under the cursor opens a table of pods.
    pub(crate) fn opens_pods(&self) -> bool {
        self.row(self.cursor).is_some_and(|(_, row)| row.opens_pods)
    }

    /// Moves the cursor. A page is as long as the visible rows, which may take several lines each.
    pub(crate) fn move_by(&mut self, by: isize) {
        let page = isize::try_from(self.drawn.len().max(1)).unwrap_or(1);
        let by = match by {
            isize::MIN | isize::MAX => by,
            _ => by.clamp(-page, page),
        };
        self.go_to(self.cursor.saturating_add_signed(by));
    }

    pub(super) fn go_to(&mut self, at: usize) {
        self.cursor = at.min(self.len().saturating_sub(1));
    }
}
