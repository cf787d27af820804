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

use crate::{gate::reveal::Revealed, mask::Masked, tui::masked_frame::MaskedFrame};
use rustix::io::Errno;

/// Size of the output buffer. Most frames fit, and reach the terminal in one piece.
const BUFFER_BYTES: usize = 64 << 10;

/// The screen of the terminal.
pub(super) struct Display(Terminal<CrosstermBackend<BufWriter<Output>>>);

impl Display {
    /// Takes over an empty screen.
    pub(super) fn new() -> io::Result<Self> {
        let out = BufWriter::with_capacity(BUFFER_BYTES, Output);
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

/// Standard output, which discards what a closed terminal refuses. Otherwise ratatui would print the
/// error to the same terminal, and panic.
struct Output;

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        unless_closed(io::stdout().write(bytes), bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        unless_closed(io::stdout().flush(), ())
    }
}

fn unless_closed<T>(result: io::Result<T>, instead: T) -> io::Result<T> {
    match result {
        Err(err) if matches!(Errno::from_io_error(&err), Some(Errno::IO | Errno::NXIO)) => {
            Ok(instead)
        }
        result => result,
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
