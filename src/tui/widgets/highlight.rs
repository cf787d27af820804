//! Highlights the parts of a text that match a filter or search.

use std::ops::Range;

use ratatui::{
    style::{Modifier, Style},
    text::Span,
};

use crate::{domain::CompactSort, tui::theme::Theme};

/// Returns the style for filter and search matches. It is visible without colour.
pub(in crate::tui) fn match_style(theme: &Theme) -> Style {
    theme.accent().add_modifier(Modifier::UNDERLINED)
}

/// Splits a text into spans and highlights the `marks`.
pub(in crate::tui) fn marked(
    text: &str,
    marks: &[Range<usize>],
    style: Style,
    mark: Style,
) -> Vec<Span<'static>> {
    let mut spans = Vec::new();
    let mut from = 0;
    let mut marks: Vec<&Range<usize>> = marks.iter().collect();
    marks.compact_sort_by_key(|mark| mark.start);
    for part in marks {
        let start = part.start.max(from);
        let (Some(before), Some(inside)) = (text.get(from..start), text.get(start..part.end))
        else {
            continue;
        };
        if !before.is_empty() {
            spans.push(Span::styled(before.to_owned(), style));
        }
        if !inside.is_empty() {
            spans.push(Span::styled(inside.to_owned(), style).patch_style(mark));
        }
        from = part.end.max(from);
    }
    let rest = text.get(from..).unwrap_or_default();
    if !rest.is_empty() {
        spans.push(Span::styled(rest.to_owned(), style));
    }
    spans
}
