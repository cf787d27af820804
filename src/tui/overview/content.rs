//! The content of an overview pane, and the position at which it was drawn.

use ratatui::{
    layout::Rect,
    text::{Line, Span},
};

use crate::{domain::ObjectRef, insight::Level};

/// The content of a pane: a title, a freshness marker, and lines linked to objects.
pub(crate) struct Pane {
    pub title: String,
    pub mark: String,
    /// A short summary, for layouts that give the pane only one line.
    pub brief: Vec<Span<'static>>,
    pub lines: Vec<PaneLine>,
    /// Number of trailing lines that are shown only if no other pane needs the space.
    pub spare: usize,
    /// Number of objects left out because of the line limit.
    pub more: usize,
    /// Text shown when there are no lines.
    pub empty: String,
}

impl Pane {
    /// Returns the number of lines that are not spare.
    pub(super) const fn required(&self) -> usize {
        self.lines.len() - self.spare
    }

    /// Whether one of the lines that are always shown has a truncated text.
    pub(super) fn is_cut(&self) -> bool {
        let mut required = self.lines.iter().take(self.required());
        required.any(PaneLine::is_cut)
    }
}

/// One line, and the object that Enter opens from it.
pub(crate) struct PaneLine {
    pub line: Line<'static>,
    pub object: Option<ObjectRef>,
    /// Lines with a problem get their rows before the other lines of any pane.
    pub level: Level,
}

impl PaneLine {
    pub(super) fn about(line: Line<'static>, object: ObjectRef) -> Self {
        Self {
            line,
            object: Some(object),
            level: Level::Ok,
        }
    }

    pub(super) fn at(self, level: Level) -> Self {
        Self { level, ..self }
    }

    pub(super) fn plain(line: Line<'static>) -> Self {
        Self {
            line,
            object: None,
            level: Level::Ok,
        }
    }

    pub(super) fn is_cut(&self) -> bool {
        let mut spans = self.line.spans.iter();
        spans.any(|span| span.content.ends_with('…'))
    }
}

/// The position at which a pane was drawn.
pub(crate) struct PaneArea {
    /// Zero-based index of the pane.
    pub number: usize,
    /// Area of the pane, including its border.
    pub area: Rect,
    /// For each visible line, the index of the object that it belongs to.
    pub(super) rows: Vec<Option<usize>>,
}

impl PaneArea {
    /// Returns the index of the object at screen row `y`.
    pub(crate) fn object_at(&self, y: u16) -> Option<usize> {
        let row = y.checked_sub(self.area.y + 1)?;
        self.rows.get(usize::from(row)).copied().flatten()
    }
}
