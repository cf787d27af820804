//! The preview of a row that is not an object: a change, a journal record or a rule.

use ratatui::{Frame, layout::Rect, text::Line, widgets::Paragraph};

use super::state::TableScreen;
use crate::{
    text::{clean, wrap},
    tui::{
        theme::Theme,
        widgets::{more_lines, on_border, panel},
    },
};

pub(super) struct Preview {
    title: String,
    text: String,
}

impl Preview {
    /// Returns that of the selected row.
    pub(super) fn of(table: &TableScreen) -> Option<Self> {
        let (title, text) = if let Some(change) = table.change() {
            (change.object.short(), change.what.clone())
        } else if let Some(listed) = table.record() {
            ("record".into(), listed.page.clone())
        } else {
            let group = table
                .group_at(table.cursor)
                .filter(|group| group.only().is_none())?;
            (
                group.worst.id.to_string(),
                format!("{}\n\nFound in {}.", group.worst.why, group.objects),
            )
        };
        Some(Self { title, text })
    }

    pub(super) fn draw(&self, frame: &mut Frame<'_>, area: Rect, theme: &Theme) {
        let inner = panel(frame, area, theme, &clean(&self.title), "", false);
        let room = usize::from(inner.width).saturating_sub(2);
        let rows = self.text.lines().flat_map(|line| wrap(&clean(line), room));
        let lines = Vec::from_iter(rows.map(|row| Line::styled(format!(" {row}"), theme.text())));
        if let hidden @ 1.. = lines.len().saturating_sub(inner.height.into()) {
            on_border(frame, inner, &more_lines(hidden, ""), theme.dim());
        }
        frame.render_widget(Paragraph::new(lines), inner);
    }
}
