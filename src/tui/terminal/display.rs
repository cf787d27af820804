//! The screen and the clipboard. Both accept only what has passed the masking, or what the user has
//! revealed.

use std::io::{self, BufWriter, Write};

use base64::{Engine, engine::general_purpose::STANDARD};
use crossterm::{
    execute, queue,
    terminal::{BeginSynchronizedUpdate, EndSynchronizedUpdate},
};
use ratatui::{Frame, Terminal, backend::CrosstermBackend};
use secrecy::ExposeSecret;

use crate::{mask::Masked, redbutton::reveal::Revealed, tui::masked_frame::MaskedFrame};

/// Size of the output buffer. Most frames fit, and reach the terminal in one piece.
const BUFFER_BYTES: usize = 64 << 10;

/// The screen of the terminal.
pub(super) struct Display(Terminal<CrosstermBackend<BufWriter<io::Stdout>>>);

impl Display {
    /// Takes over an empty screen.
    pub(super) fn new() -> io::Result<Self> {
        let out = BufWriter::with_capacity(BUFFER_BYTES, io::stdout());
        Terminal::new(CrosstermBackend::new(out)).map(Self)
    }

    /// Shows the frame that `render` draws and masks. It is marked as one update, so that a terminal
    /// never shows half of it.
    pub(super) fn draw(
        &mut self,
        render: impl for<'a, 'b> FnOnce(&'a mut Frame<'b>) -> MaskedFrame<'a>,
    ) -> io::Result<()> {
        queue!(self.0.backend_mut(), BeginSynchronizedUpdate)?;
        self.0.draw(|frame| {
            render(frame);
        })?;
        execute!(self.0.backend_mut(), EndSynchronizedUpdate)
    }
}

/// Copies text to the clipboard.
pub(super) fn copy(text: &Masked<'_>) -> io::Result<()> {
    set_clipboard(text)
}

/// Copies the value of a Secret to the clipboard.
pub(super) fn copy_revealed(value: &Revealed) -> io::Result<()> {
    set_clipboard(value.text().expose_secret())
}

/// Sets the clipboard with OSC 52, which also works over ssh.
fn set_clipboard(text: &str) -> io::Result<()> {
    let encoded = STANDARD.encode(text.as_bytes());
    let mut out = io::stdout();
    write!(out, "\x1b]52;c;{encoded}\x07")?;
    out.flush()
}
