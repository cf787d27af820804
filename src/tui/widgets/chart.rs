//! A chart of several rows in braille, coloured by its values.

use ratatui::text::Span;

use super::{peak, runs};
use crate::tui::theme::Theme;

/// The dots of a cell, one above the other.
const DOTS: usize = 4;
/// The braille cell without dots.
const BLANK: u32 = 0x2800;
/// The bits of the lowest 0 to 4 dots, in the left and in the right half of a cell.
const BITS: [[u32; DOTS + 1]; 2] = [[0, 0x40, 0x44, 0x46, 0x47], [0, 0x80, 0xa0, 0xb0, 0xb8]];

/// Renders shares from 0 to `ceiling` in `rows` rows, the top row first. A cell holds two shares.
/// Zero has one dot, and a cell without a measurement has `·`.
pub(in crate::tui) fn chart(
    theme: &Theme,
    shares: &[Option<f64>],
    rows: usize,
    ceiling: f64,
    threshold: f64,
) -> Vec<Vec<Span<'static>>> {
    let height = |share: f64| ((share / ceiling * (rows * DOTS) as f64).round() as usize).max(1);
    let cell = |row: usize, pair: &[Option<f64>]| {
        let Some(highest) = peak(pair) else {
            return (if row == 0 { '·' } else { ' ' }, theme.border(false));
        };
        let halves = pair.iter().zip(BITS).map(|(share, bits)| {
            let dots = share.map_or(0, height).saturating_sub(row * DOTS);
            bits[dots.min(DOTS)]
        });
        let glyph = match halves.sum::<u32>() {
            0 => ' ',
            bits => char::from_u32(BLANK + bits).unwrap_or(' '),
        };
        let top_of_row = ceiling * (row + 1) as f64 / rows as f64;
        (glyph, theme.load(highest.min(top_of_row), threshold))
    };
    (0..rows)
        .rev()
        .map(|row| runs(shares.chunks(2).map(|pair| cell(row, pair))))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use ratatui::text::Line;

    use super::*;
    use crate::tui::Background;

    fn theme() -> Theme {
        Theme::named("dark", Path::new("/nowhere"), Background::Dark).unwrap()
    }

    #[test]
    fn a_gap_differs_from_zero_and_nothing_passes_the_top() {
        let low = [Some(0.0), Some(0.125), None, None];
        let high = [Some(0.25), Some(0.375), Some(0.9), None];
        let rows = chart(&theme(), &[low, high].concat(), 2, 0.5, 0.85);
        let rows = Vec::from_iter(rows.into_iter().map(|row| Line::from(row).to_string()));
        assert_eq!(rows, ["  ⢠⡇", "⣠·⣿⡇"]);
    }

    #[test]
    fn only_what_passes_the_threshold_has_the_colour_of_a_warning() {
        let theme = theme();
        let colours = |share: f64| {
            let rows = chart(&theme, &[Some(share)], 2, 1.0, 0.85);
            Vec::from_iter(rows.iter().map(|row| row[0].style.fg.unwrap()))
        };
        assert_eq!(colours(0.9)[0], theme.warning);
        assert_ne!(colours(0.9)[1], theme.warning);
        assert!(!colours(0.84).contains(&theme.warning));
        assert_ne!(colours(0.1)[1], colours(0.4)[1]);
    }
}
