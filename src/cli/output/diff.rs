//! Prints a patch.

use crate::{
    runtime::print::{complain, say},
    text::clean,
};
use std::io::{self, IsTerminal, Write};

/// Prints a diff: byte for byte to a pipe or a file, and without control characters to a terminal.
pub(in crate::cli) fn print_diff(diff: &str) {
    let mut out = io::stdout().lock();
    if out.is_terminal() {
        for line in diff.lines() {
            say!("{}", clean(line));
        }
    } else if let Err(err) = out.write_all(diff.as_bytes())
        && err.kind() != io::ErrorKind::BrokenPipe
    {
        complain!("redbutton: cannot write the diff: {err}");
    }
}
