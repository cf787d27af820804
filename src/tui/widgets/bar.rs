//! A gauge that shows two values and a threshold. Its glyphs are lower than a row, so that gauges
//! in consecutive rows stay apart, and differ in shape, so that they need no colour.

use ratatui::text::Span;

use super::runs;
use crate::tui::theme::Theme;

/// Renders a gauge: `■` is requested and used, `□` only requested, `▪` used beyond the request, `·`
/// free, and `|` the threshold. A single known value is drawn as `■`. From the threshold on, the
/// gauge has the style of a warning.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)] // the values are screen cells
pub(in crate::tui) fn bar(
    theme: &Theme,
    cells: u16,
    requested: Option<f64>,
    used: Option<f64>,
    threshold: f64,
) -> Vec<Span<'static>> {
    // the threshold has a cell of its own, so that it stays visible once it is passed
    let Some(scale) = cells.checked_sub(1) else {
        return Vec::new();
    };
    let at = |share: f64| (share.clamp(0.0, 1.0) * f64::from(scale)).round() as u16;
    let mut shares = requested.into_iter().chain(used);
    let is_over = shares.any(|share| share >= threshold);
    let warning = theme.load(threshold, threshold);
    let idle = if is_over { warning } else { theme.bar_used() };
    let filled = |cell: u16| {
        if is_over {
            warning
        } else {
            theme.load(f64::from(cell) / f64::from(scale), threshold)
        }
    };
    let requested_cells = requested.or(used).map_or(0, at);
    let used_cells = used.or(requested).map_or(0, at);
    let cell = |cell: u16| match (cell < requested_cells, cell < used_cells) {
        (true, true) => ('■', filled(cell)),
        (true, false) => ('□', idle),
        (false, true) => ('▪', filled(cell)),
        (false, false) => ('·', theme.border(false)),
    };
    let mark = at(threshold);
    let below = (0..mark).map(cell);
    let above = (mark..scale).map(cell);
    runs(below.chain([('|', theme.dim())]).chain(above))
}

/// Renders a gauge without a threshold, for what may be full without harm.
pub(in crate::tui) fn meter(theme: &Theme, cells: usize, share: f64) -> Vec<Span<'static>> {
    let filled = (share * cells as f64).round() as usize;
    runs((0..cells).map(|cell| {
        if cell < filled {
            ('■', theme.load(cell as f64 / cells as f64, 1.0))
        } else {
            ('·', theme.border(false))
        }
    }))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn text(requested: impl Into<Option<f64>>, used: impl Into<Option<f64>>) -> String {
        let theme =
            Theme::named("dark", Path::new("/nowhere"), crate::tui::Background::Dark).unwrap();
        bar(&theme, 11, requested.into(), used.into(), 0.8)
            .iter()
            .map(|span| span.content.to_string())
            .collect()
    }

    #[test]
    fn one_value_alone_is_drawn_full() {
        assert_eq!(text(0.6, None), "■■■■■■··|··");
        assert_eq!(text(None, 0.6), "■■■■■■··|··");
        assert_eq!(text(None, None), "········|··");
    }

    #[test]
    fn shows_used_within_requested_and_the_threshold() {
        assert_eq!(text(0.6, 0.3), "■■■□□□··|··");
        assert_eq!(text(1.0, 1.0), "■■■■■■■■|■■");
        assert_eq!(text(0.2, 0.4), "■■▪▪····|··");
    }
}
