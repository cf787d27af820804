//! `redbutton completions SHELL` and `redbutton man`.

use clap::{Args, Command};

use crate::{
    cli::help,
    output::{exit::Exit, print::print_with},
};

/// Print shell completions.
#[derive(Debug, Args)]
pub(crate) struct Completions {
    /// Shell to generate completions for
    #[arg(value_enum)]
    shell: clap_complete::Shell,
}

/// Prints the completions.
pub(crate) fn run(args: &Completions, mut cli: Command) -> Exit {
    // The generator panics if a write fails.
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut cli, "redbutton", &mut script);
    print_with(|out| out.write_all(&script));
    Exit::Healthy
}

/// Prints the manual page.
pub(crate) fn man(cli: Command) -> Exit {
    print_with(|mut out| help::write_man(cli, &mut out));
    Exit::Healthy
}
