//! The last step of drawing: it masks the secrets that are left in a frame.

use std::marker::PhantomData;

use ratatui::{
    buffer::{Buffer, Cell},
    style::{Modifier, Style},
};

use crate::{mask::RowScanner, text::width};

/// Marks the cells that are not searched. No theme has this modifier, and the masking removes it.
const AS_TYPED: Modifier = Modifier::HIDDEN;

/// Exempts text from the masking. It is only for what the user has typed, must type or has
/// revealed.
pub(super) const fn as_typed(style: Style) -> Style {
    style.add_modifier(AS_TYPED)
}

/// Proof that a frame has passed the masking. It borrows the frame, so that nothing more is drawn.
pub struct MaskedFrame<'a>(PhantomData<&'a mut Buffer>);

impl<'a> MaskedFrame<'a> {
    /// Fills the cells of every recognized secret with asterisks. Nothing moves.
    pub(super) fn new(buffer: &'a mut Buffer, scanner: &mut RowScanner) -> Self {
        scanner.start_frame();
        let columns = usize::from(buffer.area.width).max(1);
        let mut text = String::new();
        let mut offsets = Vec::with_capacity(columns);
        for row in buffer.content.chunks_mut(columns) {
            read(row, &mut text, &mut offsets);
            for secret in scanner.secrets(&text) {
                let cells = row.iter_mut().zip(&offsets);
                for (cell, _) in cells.filter(|(_, offset)| secret.contains(*offset)) {
                    cell.set_char('*');
                }
            }
        }
        Self(PhantomData)
    }
}

/// Reads the text of a row and the offset of each cell in it. Borders and typed text become line
/// feeds. The cells of a wide character share an offset.
fn read(row: &mut [Cell], text: &mut String, offsets: &mut Vec<usize>) {
    text.clear();
    offsets.clear();
    let mut offset = 0;
    let mut covered = 0;
    for cell in row {
        let is_typed = cell.modifier.contains(AS_TYPED);
        cell.modifier.remove(AS_TYPED);
        if covered > 0 {
            covered -= 1;
        } else {
            offset = text.len();
            let symbol = cell.symbol();
            if is_typed || symbol.starts_with(is_border) {
                text.push('\n');
            } else {
                text.push_str(symbol);
                if symbol.len() > 1 {
                    covered = width(symbol).saturating_sub(1);
                }
            }
        }
        offsets.push(offset);
    }
}

/// Whether a character is a part of a box or a bar.
const fn is_border(character: char) -> bool {
    matches!(character, '\u{2500}'..='\u{259f}')
}
