//! The person who runs a subcommand.

use std::io::{self, IsTerminal};

/// Whether there is a terminal to prompt on.
pub(crate) fn at_terminal() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// The login name, for the journal; may be empty.
pub(crate) fn user() -> String {
    std::env::var("USER").unwrap_or_default()
}
