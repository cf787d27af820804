//! Expands `~` in path arguments, which a shell leaves alone in `--dump=~/x` and in quotes.

use clap::{
    Command,
    builder::{PathBufValueParser, TypedValueParser, ValueParser},
};

use crate::config::expand;

/// Makes every path argument of the command and its subcommands expand a leading `~`.
pub(super) fn expand_paths(command: Command) -> Command {
    let path = ValueParser::path_buf().type_id();
    let command = command.mut_args(|arg| {
        if arg.get_value_parser().type_id() == path {
            arg.value_parser(PathBufValueParser::new().map(|typed| expand(&typed)))
        } else {
            arg
        }
    });
    command.mut_subcommands(expand_paths)
}
