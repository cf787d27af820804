//! A line of key hints.

use ratatui::text::{Line, Span};

use crate::{text::width, tui::theme::Theme};

/// A key and its description.
pub(crate) type Key<'a> = (&'a str, String);

/// Renders as many key hints as fit. The last one, which exits or opens the help, is always shown.
pub(crate) fn hint_line(theme: &Theme, hints: &[Key<'_>], room: usize) -> Line<'static> {
    let Some((last, others)) = hints.split_last() else {
        return Line::default();
    };
    // in `1-6 zoom` the label continues the key, so there is no gap
    let gap = |word: &str| if word.starts_with('-') { "" } else { " " };
    let cells = |(key, word): &Key<'_>| width(key) + gap(word).len() + width(word);
    let mut left = room.saturating_sub(1 + cells(last));
    let fitting = others.iter().take_while(|hint| {
        let rest = left.checked_sub(cells(hint) + 3);
        left = rest.unwrap_or_default();
        rest.is_some()
    });
    let mut spans = vec![Span::raw(" ")];
    for (key, word) in fitting.chain([last]) {
        spans.push(Span::styled((*key).to_owned(), theme.accent()));
        spans.push(Span::styled(format!("{}{word}   ", gap(word)), theme.dim()));
    }
    Line::from(spans)
}
