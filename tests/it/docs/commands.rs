//! Passes the commands of a page through the program's parser, without running them.

use clap::{
    Arg, Command, CommandFactory,
    builder::ValueParser,
    error::{ContextKind, ContextValue, ErrorKind},
};
use redbutton::internal::cli::Cli;

use super::{
    command_bar,
    page::{Page, has_placeholder},
    shell,
};

pub struct Parser {
    exact: Command,
    /// Takes any value, so that what follows a placeholder is checked too.
    lenient: Command,
}

impl Parser {
    pub fn new() -> Self {
        Self {
            exact: Cli::command(),
            lenient: with_any_values(Cli::command()),
        }
    }

    /// A command in a block must be complete. Inline code may just name a command or a flag.
    pub fn check(&mut self, page: &Page) -> Vec<(usize, String)> {
        let mut found = Vec::new();
        let is_script = |kind: &str| matches!(kind, "sh" | "bash" | "shell" | "console");
        for block in page.blocks.iter().filter(|block| is_script(&block.kind)) {
            for (offset, text) in shell::lines(&block.text) {
                let errors = self.errors(&text, true).into_iter();
                found.extend(errors.map(|error| (block.line + offset, error)));
            }
        }
        for (line, code) in page.code_spans() {
            let errors = self.errors(&code, false).into_iter();
            found.extend(errors.map(|error| (line, error)));
            if let Some(flag) = long_flag(&code)
                && !has_flag(&self.exact, flag)
            {
                found.push((line, format!("no command has the flag --{flag}")));
            }
        }
        found
    }

    fn errors(&mut self, text: &str, is_complete: bool) -> Vec<String> {
        let mut errors = Vec::new();
        for arguments in shell::calls(text) {
            let mut found = [&mut self.lenient, &mut self.exact]
                .into_iter()
                .filter_map(|command| parse(command, &arguments).err());
            if let Some(error) = found.find(|error| is_mistake(error, is_complete)) {
                let message = error.to_string();
                let message = message.lines().next().unwrap_or_default();
                errors.push(format!("`{text}`: {message}"));
            }
        }
        errors
    }
}

fn with_any_values(command: Command) -> Command {
    let command = command.mut_args(|arg| {
        if arg.get_action().takes_values() {
            arg.value_parser(ValueParser::string())
        } else {
            arg
        }
    });
    command.mut_subcommands(with_any_values)
}

/// As in the program, a word of the command bar may stand in place of a subcommand.
fn parse(command: &mut Command, arguments: &[String]) -> Result<(), clap::Error> {
    let line = || std::iter::once("redbutton").chain(arguments.iter().map(String::as_str));
    let Err(error) = command.try_get_matches_from_mut(line()) else {
        return Ok(());
    };
    let word = context(&error, ContextKind::InvalidSubcommand);
    if error.kind() != ErrorKind::InvalidSubcommand || !word.is_some_and(command_bar::knows) {
        return Err(error);
    }
    let with_view = with_any_values(Cli::command()).arg(Arg::new("view"));
    with_view.try_get_matches_from(line()).map(drop)
}

fn is_mistake(error: &clap::Error, is_complete: bool) -> bool {
    match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => false,
        ErrorKind::MissingRequiredArgument
        | ErrorKind::MissingSubcommand
        | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => is_complete,
        ErrorKind::InvalidSubcommand => {
            !context(error, ContextKind::InvalidSubcommand).is_some_and(has_placeholder)
        }
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
            match context(error, ContextKind::InvalidValue) {
                Some("") => is_complete,
                value => !value.is_some_and(has_placeholder),
            }
        }
        _ => true,
    }
}

fn context(error: &clap::Error, kind: ContextKind) -> Option<&str> {
    match error.get(kind)? {
        ContextValue::String(text) => Some(text),
        _ => None,
    }
}

/// Returns the name of the long flag that inline code starts with.
fn long_flag(code: &str) -> Option<&str> {
    let name = code.strip_prefix("--")?.split([' ', '=']).next()?;
    name.starts_with(char::is_lowercase).then_some(name)
}

fn has_flag(command: &Command, name: &str) -> bool {
    let is_named = |arg: &Arg| {
        arg.get_long() == Some(name) || arg.get_all_aliases().unwrap_or_default().contains(&name)
    };
    matches!(name, "help" | "version")
        || command.get_arguments().any(is_named)
        || command.get_subcommands().any(|sub| has_flag(sub, name))
}
