//! The person who runs a subcommand.

use std::io::{self, IsTerminal};

/// Whether there is a terminal to prompt on.
pub(crate) fn at_terminal() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// The login name, for the journal; may be empty.
pub(crate) fn user() -> String {
    let mut names = ["USER", "LOGNAME"]
        .into_iter()
        .filter_map(|variable| std::env::var(variable).ok());
    names
        .find(|name| !name.is_empty())
        .unwrap_or_else(|| "the local user".into())
}
