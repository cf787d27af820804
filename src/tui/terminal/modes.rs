//! Switches the terminal between the console's modes and those that it was found in.

use std::io::{self, Write};

use crossterm::{
    cursor,
    event::{DisableBracketedPaste, DisableMouseCapture, EnableBracketedPaste, EnableMouseCapture},
    execute,
    terminal::{
        EndSynchronizedUpdate, EnterAlternateScreen, LeaveAlternateScreen, disable_raw_mode,
        enable_raw_mode,
    },
};

/// Resets what a crashed child may have left. It ends on the alternate screen: leaving that screen
/// without being on it would move the cursor back over the child's output.
const RESET: &str = concat!(
    // an unfinished escape sequence
    "\x18",
    // the scrolling region and the extended keyboard protocols, which may move the cursor
    "\x1b7\x1b[r\x1b[<99u\x1b[>4m\x1b8",
    // text attributes, the character set, insert mode and line wrapping
    "\x1b[0m\x1b(B\x0f\x1b[4l\x1b[?7h",
    // focus reports, and the application modes of the cursor keys and the keypad
    "\x1b[?1004l\x1b[?1l\x1b>",
    "\x1b[?1049h",
);

/// Restores the terminal when dropped.
pub(super) struct Guard;

impl Drop for Guard {
    fn drop(&mut self) {
        restore();
    }
}

/// Switches to raw mode and the alternate screen.
pub(super) fn set_up(mouse: bool) -> io::Result<()> {
    enable_raw_mode()?;
    execute!(io::stdout(), EnterAlternateScreen, EnableBracketedPaste)?;
    if mouse {
        execute!(io::stdout(), EnableMouseCapture)?;
    }
    Ok(())
}

/// Restores the terminal. Calling it more than once is harmless.
pub(super) fn restore() {
    let mut out = io::stdout();
    execute!(
        out,
        EndSynchronizedUpdate,
        DisableMouseCapture,
        DisableBracketedPaste,
        LeaveAlternateScreen,
        cursor::Show
    )
    .ok();
    disable_raw_mode().ok();
    out.flush().ok();
}

/// Restores the terminal after a child process, which may have changed any mode.
pub(super) fn reset() {
    write!(io::stdout(), "{RESET}").ok();
    restore();
}

/// Installs a panic hook that restores the terminal, then prints the panic and the path of the log.
pub(super) fn guard_panics(log_file: String) {
    let previous_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |info| {
        restore();
        previous_hook(info);
        writeln!(
            io::stderr(),
            "redbutton stopped because of an internal error. The log is in {log_file}"
        )
        .ok();
    }));
}
