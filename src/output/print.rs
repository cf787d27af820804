//! The output of subcommands. The macros mask secrets. If the reader closes the pipe, as in
//! `redbutton report | head`, the rest is dropped. Any other failed write fails the subcommand.

use std::{
    io::{self, Write},
    sync::OnceLock,
};

use super::exit::Exit;
use crate::mask::Masked;

/// The first failure of the process's one standard output, like the error indicator of a C stream. It
/// counts only at the end, because a full disk must not stop a change halfway.
static FAILURE: OnceLock<io::Error> = OnceLock::new();

/// Prints a line to standard output.
macro_rules! say {
    ($($part:tt)*) => {
        $crate::output::print::print_line(&$crate::mask::Masked::printed(&format!($($part)*)))
    };
}

/// Prints a line to standard error.
macro_rules! complain {
    ($($part:tt)*) => {
        $crate::output::print::print_error(&$crate::mask::Masked::printed(&format!($($part)*)))
    };
}

pub(crate) fn print_line(text: &Masked<'_>) {
    print_with(|out| writeln!(out, "{text}"));
}

/// A failure here has no place to be reported.
pub(crate) fn print_error(text: &Masked<'_>) {
    writeln!(io::stderr(), "{text}").ok();
}

/// Writes to standard output. Nothing follows a failed write, so the output has no hole.
pub(crate) fn print_with(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) {
    if FAILURE.get().is_some() {
        return;
    }
    let mut out = io::stdout().lock();
    if let Err(err) = write(&mut out).and_then(|()| out.flush()) {
        FAILURE.get_or_init(|| err);
    }
}

/// Returns the exit code of a subcommand that has ended with `exit`.
pub(crate) fn finish(exit: Exit) -> Exit {
    match FAILURE.get() {
        Some(err) if err.kind() != io::ErrorKind::BrokenPipe => {
            complain!(
                "redbutton: the output is incomplete: cannot write to standard output: {err}"
            );
            Exit::OutputFailed
        }
        Some(_) | None => exit,
    }
}

pub(crate) use complain;
pub(crate) use say;
