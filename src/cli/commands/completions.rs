//! `redbutton completions SHELL` and `redbutton man`.

use clap::{Args, Command};

use crate::{
    cli::help,
    runtime::{exit::Exit, print::complain},
};

/// Print shell completions.
#[derive(Debug, Args)]
pub(crate) struct Completions {
    /// Shell to generate completions for
    #[arg(value_enum)]
    shell: clap_complete::Shell,
}

/// Prints the completions.
#[must_use]
pub(crate) fn run(args: &Completions, mut cli: Command) -> Exit {
    clap_complete::generate(args.shell, &mut cli, "redbutton", &mut std::io::stdout());
    Exit::Healthy
}

/// Prints the manual page.
#[must_use]
pub(crate) fn man(cli: Command) -> Exit {
    match help::write_man(cli, &mut std::io::stdout()) {
        Ok(()) => Exit::Healthy,
        Err(err) => {
            complain!("redbutton: {err}");
            Exit::Unreadable
        }
    }
}
