//! Draws one row of a table or a pane.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    style::Style,
    text::{Line, Span},
    widgets::Widget,
};

/// Joins neighbouring cells of the same style into spans.
pub(crate) fn runs(cells: impl Iterator<Item = (char, Style)>) -> Vec<Span<'static>> {
    let mut spans: Vec<Span<'static>> = Vec::new();
    for (glyph, style) in cells {
        match spans.last_mut() {
            Some(last) if last.style == style => last.content.to_mut().push(glyph),
            _ => spans.push(Span::styled(glyph.to_string(), style)),
        }
    }
    spans
}

/// Draws a line into one row as ratatui does, but does not split ASCII text into graphemes, which
/// would take a quarter of a frame's time.
pub(crate) fn draw_row(buffer: &mut Buffer, area: Rect, line: &Line<'_>) {
    if line.alignment.is_some() || line.style != Default::default() {
        return line.render(area, buffer);
    }
    let mut rest = area.intersection(buffer.area);
    for span in &line.spans {
        if rest.is_empty() {
            return;
        }
        let text = &*span.content;
        let width = if text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
            let first = buffer.index_of(rest.x, rest.y);
            let cells = &mut buffer.content[first..first + usize::from(rest.width)];
            for (cell, at) in cells.iter_mut().zip(0..text.len()) {
                cell.set_symbol(&text[at..at + 1]).set_style(span.style);
            }
            text.len()
        } else {
            span.render(rest, buffer);
            span.width()
        };
        let width = rest.width.min(width.try_into().unwrap_or(u16::MAX));
        rest.x += width;
        rest.width -= width;
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, prelude::*};
    use ratatui::style::Color;

    use super::*;

    proptest! {
        #[test]
        fn a_row_is_drawn_as_ratatui_draws_it(
            texts in vec("[a-c ~]{0,6}|a[ é界●\u{301}\u{1b}\t]{0,3}", 0..6),
            (x, y, width) in (0..14_u16, 0..3_u16, 0..16_u16),
        ) {
            let styled = |(text, color)| Span::styled(text, Color::Indexed(color));
            let line = Line::from_iter(texts.into_iter().zip(0..).map(styled));
            let area = Rect::new(x, y, width, 1);
            let mut drawn = Buffer::with_lines(["............"; 2]);
            let mut expected = drawn.clone();
            draw_row(&mut drawn, area, &line);
            line.render(area, &mut expected);
            prop_assert_eq!(drawn, expected);
        }
    }
}
