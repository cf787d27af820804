//! Finds the rules of a profile that a typed command breaks. A rule is named; it changes no verdict.

use serde::Serialize;

use super::{
    Part, Verdict, Word,
    catalog::{catalog, find_tool, invocation::Call, is_kubectl},
    classify::{ChangingCommand, changing_commands},
    words::{after_flags, base_name, texts},
};
use crate::{
    domain::CommandRule,
    gate::{ImpactLevel, ImpactLine},
};

/// A rule that a command breaks.
#[derive(Serialize)]
pub(crate) struct BrokenRule<'r> {
    name: &'r str,
    rule: &'r str,
    instead: &'r str,
    /// False if it is not known whether the command changes its host.
    certain: bool,
}

impl BrokenRule<'_> {
    /// Names the rule, and the way that it leaves.
    pub(crate) fn lines(&self) -> [ImpactLine; 2] {
        [
            ImpactLine::new(ImpactLevel::Caution, format!("it {}", self.breach())),
            ImpactLine::new(ImpactLevel::Git, self.instead),
        ]
    }

    /// The same as sentences, where no dialog is shown.
    pub(crate) fn describe(&self) -> String {
        format!("It {}. {}", self.breach(), self.instead)
    }

    fn breach(&self) -> String {
        let verb = if self.certain { "breaks" } else { "may break" };
        format!("{verb} the rule \"{}\": {}", self.name, self.rule)
    }
}

/// Returns the rules that a line breaks, in their order.
pub(crate) fn broken_rules<'r>(line: &str, rules: &'r [CommandRule]) -> Vec<BrokenRule<'r>> {
    if rules.is_empty() {
        return Vec::new();
    }
    let commands = changing_commands(line);
    let broken = rules.iter().filter_map(|rule| {
        let breaches = commands.iter().filter_map(|command| breach(rule, command));
        Some(BrokenRule {
            name: &rule.name,
            rule: &rule.rule,
            instead: &rule.instead,
            certain: breaches.max()?,
        })
    });
    broken.collect()
}

/// Returns whether it is certain that a command breaks a rule; `None` if it does not break it.
fn breach(rule: &CommandRule, command: &ChangingCommand) -> Option<bool> {
    let (program, arguments) = command.words.split_first()?;
    let program = base_name(&program.text);
    let operands: Vec<&str> = match find_tool(program) {
        Some(tool) => Call::parse(tool, program, arguments).words,
        None => texts(arguments)
            .filter(|word| !word.starts_with('-'))
            .collect(),
    };
    let listed = || {
        rule.commands
            .iter()
            .map(|command| command.split_whitespace())
    };
    if listed().any(|mut words| {
        words.next() == Some(program) && operands.starts_with(&Vec::from_iter(words))
    }) {
        return Some(true);
    }
    let destination = destination(program, arguments, &operands)?;
    if !rule
        .hosts
        .iter()
        .any(|pattern| is_host(pattern, &destination))
    {
        return None;
    }
    // Of a tool whose commands the rule lists, the others are allowed. `ssh` and `debug` stand for the way there.
    let counts = |part: &&Part| {
        let tool = base_name(part.command.split(' ').next().unwrap_or_default());
        !matches!(&*part.command, "ssh" | "debug")
            && !listed().any(|mut words| words.next() == Some(tool))
    };
    command
        .changes
        .iter()
        .filter(counts)
        .map(is_known_change)
        .max()
}

/// Whether a part is neither an unknown command, nor a shell whose commands are not seen.
fn is_known_change(part: &Part) -> bool {
    let is_bare = part.matched == part.command && !part.command.contains(' ');
    part.verdict == Verdict::Destructive || !(part.matched.is_empty() || is_bare)
}

/// Returns the `HOST` or `USER@HOST` that a command runs something on, or copies files to.
fn destination(program: &str, arguments: &[Word], operands: &[&str]) -> Option<String> {
    match program {
        "ssh" | "mosh" | "autossh" => {
            let rest = after_flags(&catalog().remote_exec.ssh, arguments);
            let host = without_scheme(&rest.first()?.text)?;
            let mut options = texts(&arguments[..arguments.len() - rest.len()]);
            let user = options
                .find(|option| *option == "-l")
                .and_then(|_| options.next());
            Some(user.map_or_else(|| host.to_owned(), |user| format!("{user}@{host}")))
        }
        "scp" | "rsync" => {
            let target = operands.last().filter(|target| target.contains(':'))?;
            without_scheme(target).map(str::to_owned)
        }
        _ if is_kubectl(program) && operands.first() == Some(&"debug") => {
            let (kind, name) = operands.iter().find_map(|word| word.split_once('/'))?;
            let has_command = texts(arguments).any(|word| word == "--");
            (matches!(kind, "node" | "nodes" | "no") && has_command).then(|| name.to_owned())
        }
        _ => None,
    }
}

/// Returns the `USER@HOST` of `ssh://USER@HOST:22` or of `USER@HOST:PATH`.
fn without_scheme(address: &str) -> Option<&str> {
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    rest.split([':', '/']).next()
}

/// Whether a pattern matches a destination, or its host with or without the domain.
fn is_host(pattern: &str, destination: &str) -> bool {
    let destination = destination.to_lowercase();
    let host = destination.rsplit('@').next().unwrap_or_default();
    let short = host.split('.').next().unwrap_or_default();
    glob::Pattern::new(&pattern.to_lowercase()).is_ok_and(|pattern| {
        [destination.as_str(), host, short]
            .iter()
            .any(|name| pattern.matches(name))
    })
}
