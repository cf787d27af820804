//! Lays out the help of one command.

use clap::{Arg, Command};

use super::{details, pages, summary, terms, usage};
use crate::cli::output::listing::{WIDTH, entry, paragraph};

const EXIT_CODES: &str = "Exit codes: 0 healthy, 1 warnings, 2 critical, 3 a source could not be read, 64 invalid command line, 74 the output could not be written, 78 invalid configuration.";

/// Renders the help of the built command at `path`.
pub(super) fn render(command: &Command, path: &str) -> String {
    if path.is_empty() {
        return overview(command);
    }
    let page = page(command, path);
    format!("{page}\n`redbutton --help` has the flags that every command accepts.\n")
}

/// The help of the program: commands by task, then terms, then the flags that use them.
fn overview(command: &Command) -> String {
    let mut blocks = vec![paragraph(&summary(command))];
    blocks.extend(details(command).iter().map(|text| paragraph(text)));
    let console = pages::examples("").into_iter();
    let console: Vec<String> = console
        .map(|(line, effect)| entry(&format!("  {line:24}"), effect))
        .collect();
    let terms = terms::TERMS.map(|(_, explanation)| bullet(explanation));
    blocks.extend([
        usage_line(command),
        heading(command, "Examples") + &console.concat(),
        // Scripts read the commands up to the first empty line, so there is none between groups.
        heading(command, "Commands") + &groups(command).join(" \n"),
        heading(command, "Terms") + &terms.concat(),
        arguments(command.clone().mut_subcommands(|sub| sub.hide(true)), ""),
        paragraph(EXIT_CODES),
        paragraph("`redbutton COMMAND --help` has the flags and more examples of a command."),
    ]);
    blocks.join("\n")
}

fn groups(command: &Command) -> Vec<String> {
    let styles = command.get_styles();
    let header = styles.get_header();
    let literal = styles.get_literal();
    let describe = |sub: &Command| {
        let name = sub.get_name();
        let text = entry(&format!("  {name:13}"), &summary(sub));
        let text = text.replacen(name, &format!("{literal}{name}{literal:#}"), 1);
        match pages::examples(name).first() {
            Some((line, _)) => format!("{text}{:15}$ {line}\n", ""),
            None => text,
        }
    };
    let group = |(title, names): &(&str, &[&str])| {
        let subs = names
            .iter()
            .filter_map(|name| command.find_subcommand(name));
        let entries: Vec<String> = subs.map(describe).collect();
        format!(" {header}{title}{header:#}\n{}", entries.concat())
    };
    pages::GROUPS.iter().map(group).collect()
}

/// The help of a subcommand. The terms that it uses are explained right after its summary.
fn page(command: &Command, path: &str) -> String {
    let examples = pages::examples(path).into_iter();
    let examples: Vec<String> = examples
        .map(|(line, effect)| format!("  # {effect}\n  $ {line}\n"))
        .collect();
    let mut blocks = vec![paragraph(&summary(command))];
    blocks.extend(details(command).iter().map(|text| paragraph(text)));
    blocks.extend([
        usage_line(command),
        heading(command, "Examples") + &examples.concat(),
        arguments(command.clone(), path),
    ]);
    let terms = terms::used_in(&blocks.concat());
    if !terms.is_empty() {
        blocks.insert(1, terms.into_iter().map(bullet).collect());
    }
    blocks.join("\n")
}

/// Lists the subcommands, the arguments and the flags that matter.
fn arguments(command: Command, path: &str) -> String {
    let mut shown = command
        .mut_args(|arg| match arg {
            arg if is_left_out(&arg, path) => arg.hide(true),
            arg if arg.is_global_set() => arg.help_heading("Global options"),
            arg if arg.get_id() == "help" => arg.help("Print this help"),
            arg => arg,
        })
        .help_template("{all-args}")
        .term_width(WIDTH);
    shown.render_help().ansi().to_string()
}

fn is_left_out(arg: &Arg, path: &str) -> bool {
    let is_described = |long| pages::describes_flag(path, long);
    arg.is_global_set() && !arg.get_long().is_some_and(is_described)
}

fn usage_line(command: &Command) -> String {
    let style = command.get_styles().get_usage();
    let line = entry("Usage: ", &usage(command));
    line.replacen("Usage:", &format!("{style}Usage:{style:#}"), 1)
}

fn heading(command: &Command, title: &str) -> String {
    let style = command.get_styles().get_header();
    format!("{style}{title}:{style:#}\n")
}

fn bullet(text: &str) -> String {
    entry("* ", text)
}
