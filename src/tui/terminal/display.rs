//! The screen and the clipboard. Both accept only what has passed the masking.

use std::io::{self, Write};

use base64::{Engine, engine::general_purpose::STANDARD};
use ratatui::{Frame, Terminal, backend::CrosstermBackend};

use crate::{mask::Masked, tui::masked_frame::MaskedFrame};

/// The screen of the terminal.
pub(super) struct Display(Terminal<CrosstermBackend<io::Stdout>>);

impl Display {
    /// Takes over an empty screen.
    pub(super) fn new() -> io::Result<Self> {
        Terminal::new(CrosstermBackend::new(io::stdout())).map(Self)
    }

    /// Shows the frame that `render` draws and masks.
    pub(super) fn draw(
        &mut self,
        render: impl for<'a, 'b> FnOnce(&'a mut Frame<'b>) -> MaskedFrame<'a>,
    ) -> io::Result<()> {
        self.0.draw(|frame| {
            render(frame);
        })?;
        Ok(())
    }
}

/// Copies text to the clipboard with OSC 52, which also works over ssh.
pub(super) fn copy(text: &Masked<'_>) -> io::Result<()> {
    let encoded = STANDARD.encode(text.as_bytes());
    let mut out = io::stdout();
    write!(out, "\x1b]52;c;{encoded}\x07")?;
    out.flush()
}
