//! Prints a patch.

use crate::{
    output::print::{print_with, say},
    text::clean,
};
use std::io::{self, IsTerminal};

/// Prints a diff: byte for byte to a pipe or a file, and without control characters to a terminal.
pub(in crate::cli) fn print_diff(diff: &str) {
    if io::stdout().is_terminal() {
        for line in diff.lines() {
            say!("{}", clean(line));
        }
    } else {
        print_with(|out| out.write_all(diff.as_bytes()));
    }
}
