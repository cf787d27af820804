//! `--help` and `man`.

use std::sync::LazyLock;

use clap::{Arg, Command, CommandFactory, error::ErrorKind};
use redbutton::internal::cli::Cli;

use super::{assert_fits, output, run_with};

const TERMS: [&str; 8] = [
    "glass", "tier", "dump", "profile", "subject", "runbook", "incident", "journal",
];

/// A command with its `--help`.
struct Page {
    /// The words after `redbutton`.
    path: String,
    command: Command,
    help: String,
}

impl Page {
    /// Returns the examples as arguments, without what only a shell reads.
    fn examples(&self) -> Vec<Vec<String>> {
        let lines = self.help.lines().filter_map(|line| {
            // the examples of the console stand beside their descriptions
            let beside = line.strip_prefix("  ").filter(|_| self.path.is_empty());
            let beside = beside.filter(|rest| rest.starts_with("redbutton"));
            let beside = beside.and_then(|rest| rest.split("  ").next());
            line.trim_start().strip_prefix("$ ").or(beside)
        });
        let arguments = |line: &str| -> Vec<String> {
            let words = shlex::split(line).unwrap().into_iter();
            words
                .take_while(|word| !["|", ">", "<"].contains(&word.as_str()))
                .collect()
        };
        lines.map(arguments).collect()
    }
}

static PAGES: LazyLock<Vec<Page>> = LazyLock::new(|| {
    let mut pages = Vec::new();
    let mut waiting = vec![(String::new(), Cli::command())];
    while let Some((path, command)) = waiting.pop() {
        for sub in command.get_subcommands() {
            let below = format!("{path} {}", sub.get_name());
            waiting.push((below.trim_start().to_owned(), sub.clone()));
        }
        let help = output(&format!("{path} --help"));
        pages.push(Page {
            path,
            command,
            help,
        });
    }
    pages
});

fn page(path: &str) -> &'static Page {
    PAGES.iter().find(|page| page.path == path).unwrap()
}

/// Parses a command line, and returns the subcommands that it names.
fn parsed_path(parser: &mut Command, words: &[String]) -> Result<String, clap::Error> {
    let matches = parser.try_get_matches_from_mut(words)?;
    let mut names = Vec::new();
    let mut at = &matches;
    while let Some((name, below)) = at.subcommand() {
        names.push(name);
        at = below;
    }
    Ok(names.join(" "))
}

#[test]
fn every_command_is_in_one_group_with_an_example() {
    let overview = page("");
    let list = overview.help.split("\nCommands:\n").nth(1).unwrap();
    let list = list.split("\n\n").next().unwrap();
    let groups: Vec<&str> = list.split("\n \n").collect();
    assert!(groups[0].starts_with(" Get started\n"), "{list}");
    for sub in overview.command.get_subcommands() {
        let name = sub.get_name();
        let entry = format!("\n  {name} ");
        let example = format!("$ redbutton {name}");
        let own: Vec<_> = groups.iter().filter(|it| it.contains(&entry)).collect();
        assert_eq!(own.len(), 1, "add `{name}` to one group in help/pages.rs");
        assert!(own[0].contains(&example), "`{name}` has no example");
    }
}

#[test]
fn every_page_has_examples_that_parse_and_fits_80_columns() {
    let mut parser = Cli::command();
    for page in PAGES.iter() {
        assert_fits(&page.help);
        let mut has_own = false;
        for words in page.examples() {
            assert_eq!(words[0], "redbutton");
            match parsed_path(&mut parser, &words) {
                Ok(path) => has_own |= path.starts_with(&page.path),
                // a view is not in the parser; only a known one gets as far as the help
                Err(err) if err.kind() == ErrorKind::InvalidSubcommand => {
                    let help = output(&format!("{} --help", words[1..].join(" ")));
                    assert!(help.contains("Get started"), "{words:?}");
                }
                Err(err) => panic!("{words:?}: {err}"),
            }
        }
        assert!(has_own, "add `{}` to help/pages.rs", page.path);
    }
}

#[test]
fn no_term_is_used_before_it_is_explained() {
    for page in PAGES.iter() {
        let text = page.help.to_lowercase();
        for term in TERMS {
            // the list of commands cannot avoid their names
            let names_command = |line: &str| {
                let line = line.trim_start().trim_start_matches("$ redbutton ");
                page.path.is_empty() && line.starts_with(term)
            };
            let mut lines = text.lines().filter(|line| !names_command(line));
            if let Some(first) = lines.find(|line| line.contains(term)) {
                let explains = first.starts_with("* ") && first.split(' ').nth(2) == Some(term);
                assert!(explains, "`{}` uses `{term}`: {first}", page.path);
            }
        }
    }
}

#[test]
fn a_page_describes_its_own_flags_and_only_the_global_ones_that_matter() {
    for page in PAGES.iter() {
        for long in page.command.get_arguments().filter_map(Arg::get_long) {
            let flag = format!(" --{long}");
            assert!(page.help.contains(&flag), "{}{flag}", page.path);
        }
    }
    for (path, matters, other) in [
        ("diagnose", "--read-secrets", "--fault"),
        ("capture", "--context", "--namespace"),
        ("config path", "--config", "--context"),
        ("lab serve", "--fault", "--kubeconfig"),
    ] {
        for help in [&page(path).help, &output(&format!("{path} -h"))] {
            assert!(help.contains(matters) && !help.contains(other), "{help}");
        }
    }
}

#[test]
fn every_global_flag_is_accepted_before_and_after_every_command() {
    let mut parser = Cli::command();
    let globals = page("").command.get_arguments();
    let flags: Vec<String> = globals
        .filter(|arg| arg.is_global_set())
        .map(|arg| match arg.get_long().unwrap() {
            "now" => "--now=2026-01-01T00:00:00Z".to_owned(),
            long if arg.get_action().takes_values() => format!("--{long}=1"),
            long => format!("--{long}"),
        })
        .collect();
    assert!(flags.len() >= 12, "{flags:?}");
    for page in PAGES.iter().filter(|page| !page.command.has_subcommands()) {
        let example = page.examples().remove(0);
        let after = 1 + page.path.split(' ').count();
        for flag in &flags {
            for at in [1, after] {
                let mut words = example.clone();
                words.insert(at, flag.clone());
                match parsed_path(&mut parser, &words) {
                    Ok(path) => assert_eq!(path, page.path),
                    // the example has this flag too
                    Err(err) => assert_eq!(err.kind(), ErrorKind::ArgumentConflict, "{words:?}"),
                }
            }
        }
    }
}

#[test]
fn each_way_to_ask_for_help_keeps_its_exit_code() {
    assert_eq!(output("help"), page("").help);
    assert_eq!(output("help volumes keep"), page("volumes keep").help);
    assert_eq!(output("-n shop diagnose --help"), page("diagnose").help);
    let incomplete = run_with("", "journal");
    assert_eq!((incomplete.code, incomplete.stdout.as_str()), (64, ""));
    assert!(incomplete.stderr.contains("$ redbutton journal verify"));
    assert_eq!(run_with("", "diagnose --hepl").code, 64);
}

#[test]
fn the_manual_page_and_the_completions_have_every_command_and_flag() {
    let man = output("man").replace("\\-", "-");
    let completions = output("completions fish");
    for page in PAGES.iter() {
        let heading = match page.path.as_str() {
            "" => ".SH OPTIONS\n".to_owned(),
            path if path.contains(' ') => format!(".SS \"{path}\"\n"),
            path => format!(".SS {path}\n"),
        };
        let (_, rest) = man.split_once(&heading).expect(&heading);
        let section = rest.split("\n.S").next().unwrap();
        for long in page.command.get_arguments().filter_map(Arg::get_long) {
            assert!(section.contains(&format!("--{long}")), "{heading}{long}");
            assert!(completions.contains(&format!(" -l {long}")), "{long}");
        }
        if !page.command.has_subcommands() {
            assert!(section.contains("$ redbutton "), "{heading}");
            let name = page.command.get_name();
            assert!(completions.contains(&format!("-a \"{name}\"")), "{name}");
        }
    }
}
