//! The one form of a typed command that plans, reaches and approvals work on.
//!
//! Its tool has one name, and whatever cannot change its effect is gone: a path, a wrapper such as
//! `timeout`, an empty flag, a `--context` that names the current context.

mod flags;
mod line;
pub(super) mod script;

use std::path::PathBuf;

use super::{
    Classification, Part, Simple, Verdict, Word,
    catalog::{catalog, cluster_tool, find_tool, invocation::Call},
    classify::{is_unknown, remote_exec::exec_command, unwrap},
    lex,
    words::{after_flags, base_name, joined, texts},
};
use crate::{gate::Tier, inventory::Inventory};
use line::{Statement, statements};

/// The context that is read, which is the one that commands run in.
#[derive(Clone, Copy)]
pub(super) enum Context<'a> {
    Named {
        name: &'a str,
        /// Whether the `argocd` command is logged in to another Argo CD.
        has_other_argocd: bool,
    },
    /// It is not known yet, so any context may be it.
    Any,
}

impl<'a> Context<'a> {
    pub(super) fn of(inventory: &'a Inventory) -> Self {
        Self::Named {
            name: &inventory.identity.context,
            has_other_argocd: inventory.is_argocd_cli_elsewhere,
        }
    }

    /// Whether a tool goes elsewhere, even if its arguments name no server.
    fn diverts(self, tool: &str) -> bool {
        tool == "argocd"
            && matches!(
                self,
                Self::Named {
                    has_other_argocd: true,
                    ..
                }
            )
    }
}

/// The standard input of a command.
#[derive(Clone, Debug, Default)]
pub(super) enum Stdin {
    #[default]
    Unknown,
    /// A here-document, or the output of `echo`.
    Text(String),
    /// A redirection, or the output of `cat`.
    Files(Vec<String>),
    /// The output of `kustomize` for a directory.
    Kustomization(String),
    /// The output of `kubectl create KIND --dry-run`: one object of a built-in kind that holds no data.
    Generated,
}

/// One simple command of a line that changes something.
#[allow(clippy::struct_excessive_bools)] // independent facts about the line
#[derive(Clone, Debug)]
pub(super) struct Command {
    /// `kubectl` for all of its names; otherwise the program without its directory and `.exe`.
    pub tool: String,
    pub arguments: Vec<Word>,
    pub tier: Tier,
    pub is_destructive: bool,
    /// Whether it is known to go to the cluster that is read.
    pub is_here: bool,
    /// Whether no shell fills in the words that select its objects.
    pub is_literal: bool,
    /// Whether a shell may fill in parts of its other arguments and of its input.
    pub is_expanded: bool,
    /// Whether it runs a program that the line does not show.
    pub is_script: bool,
    pub stdin: Stdin,
    /// The directories that it may run in. Empty if its files may differ from what is here now.
    pub directories: Vec<PathBuf>,
}

impl Command {
    fn new(words: &[Word], part: &Part, context: Context<'_>, has_shell: bool) -> Option<Self> {
        let (program, arguments) = words.split_first()?;
        let tool = tool_name(&program.text);
        let normal = flags::normalize(tool, arguments, context);
        Some(Self {
            tool: tool.to_owned(),
            arguments: normal.arguments,
            tier: part.tier,
            is_destructive: part.verdict == Verdict::Destructive,
            is_here: !normal.names_other_server && !context.diverts(tool),
            is_literal: !(has_shell && normal.has_dynamic_selection),
            is_expanded: has_shell,
            is_script: false,
            stdin: Stdin::Unknown,
            directories: Vec::new(),
        })
    }

    /// A command behind `ssh`, `sudo`, `xargs` or a substitution. It has lost its quotes.
    fn nested(part: &Part) -> Option<Self> {
        let unquoted = |word: &str| Word::plain(word.trim_matches(['\'', '"']));
        let words: Vec<Word> = part.command.split_whitespace().map(unquoted).collect();
        Some(Self {
            is_here: false,
            ..Self::new(
                &words,
                part,
                Context::Named {
                    name: "",
                    has_other_argocd: false,
                },
                true,
            )?
        })
    }

    /// The client that a destructive command passes its arguments to, as an unknown wrapper does.
    fn wrapped_client(&self, part: &Part) -> Option<Self> {
        if !self.is_destructive || cluster_tool(&self.tool).is_some() {
            return None;
        }
        let is_client = |word: &str| {
            let name = base_name(word.trim_matches(['\'', '"']));
            name != "k" && cluster_tool(name).is_some()
        };
        let words = part.command.split_whitespace();
        let rest: Vec<&str> = words.skip_while(|word| !is_client(word)).collect();
        Self::nested(&Part {
            command: rest.join(" "),
            ..part.clone()
        })
    }

    pub(super) fn is_kubectl(&self) -> bool {
        self.tool == "kubectl"
    }

    /// Whether the catalog does not know its tool, or its verb.
    pub(super) fn is_unknown(&self) -> bool {
        let words = [Word::plain(&self.tool)]
            .into_iter()
            .chain(self.arguments.clone());
        is_unknown(&words.collect::<Vec<_>>())
    }

    /// Its verb, positional arguments and flags, if its tool is in the catalog.
    pub(super) fn call(&self) -> Option<Call<'_>> {
        let tool = find_tool(&self.tool)?;
        Some(Call::parse(tool, &self.tool, &self.arguments))
    }

    /// Its tool and its arguments.
    pub(super) fn words(&self) -> Vec<String> {
        let words = [&*self.tool].into_iter().chain(texts(&self.arguments));
        words.map(str::to_owned).collect()
    }
}

fn tool_name(program: &str) -> &str {
    let name = base_name(program);
    cluster_tool(name).unwrap_or(name.strip_suffix(".exe").unwrap_or(name))
}

/// Returns the commands of a line that change something, in their order. Nested ones come last.
pub(super) fn commands(classification: &Classification, context: Context<'_>) -> Vec<Command> {
    let mut parts: Vec<&Part> = classification.parts.iter().collect();
    let statements = statements(classification);
    let own_parts: Vec<Option<&Part>> = statements
        .iter()
        .map(|statement| take_part(&mut parts, statement))
        .collect();
    let mut commands = Vec::new();
    for (index, (statement, part)) in statements.iter().zip(&own_parts).enumerate() {
        let Some(part) = part.filter(|part| part.tier > Tier::Observe) else {
            continue;
        };
        let Some(command) = Command::new(&statement.words, part, context, statement.has_shell)
        else {
            continue;
        };
        let state = line::state_before(&statements, &own_parts, index);
        let wrapped = command.wrapped_client(part);
        commands.push(Command {
            is_here: command.is_here && state.keeps_context,
            is_script: statement.is_script() || is_unknown(&statement.words),
            stdin: line::stdin(&statements, index),
            directories: state.directories,
            ..command
        });
        commands.extend(wrapped);
    }
    for part in parts.into_iter().filter(|part| part.tier > Tier::Observe) {
        if let Some(command) = Command::nested(part) {
            let wrapped = command.wrapped_client(part);
            commands.extend([command].into_iter().chain(wrapped));
        }
    }
    commands
}

/// A call of kubectl that works on the files of a container or a node.
pub(super) struct PodCall {
    /// The call without the command that it runs.
    pub call: Command,
    /// That command. It has no words for a copy or a shell.
    pub inner: Simple,
}

impl PodCall {
    fn new(simple: &Simple, worst: &Part, context: Context<'_>, has_shell: bool) -> Option<Self> {
        let words = &simple.words;
        let whole = Command::new(words, worst, context, has_shell)?;
        let whole = whole.call().filter(|call| call.name == "kubectl")?;
        let verb = *whole.words.first()?;
        let inner = match verb {
            "exec" | "rsh" | "debug" => {
                let at = texts(words).position(|word| word == verb)?;
                exec_command("kubectl", verb, &words[at + 1..])
            }
            "cp" | "rsync" => Vec::new(),
            _ => return None,
        };
        let call = Command::new(
            &words[..words.len() - inner.len()],
            worst,
            context,
            has_shell,
        )?;
        (!call.call()?.shows_help()).then(|| Self {
            call,
            inner: Simple {
                words: inner,
                input: simple.input.clone(),
                piped: simple.has_unread_input(),
                ..Simple::default()
            },
        })
    }
}

/// Returns such calls of a line. Those behind `ssh`, `xargs` or a substitution may go to any cluster.
pub(super) fn pod_calls(classification: &Classification, context: Context<'_>) -> Vec<PodCall> {
    let worst = classification.parts.iter().max_by_key(|part| part.tier);
    let Some(worst) = worst.filter(|part| part.tier > Tier::Observe) else {
        return Vec::new();
    };
    let statements = statements(classification);
    let own_parts = own_parts(classification, &statements);
    let substitutions = lex(&classification.line).nested.into_iter();
    let mut wrappers: Vec<Simple> = substitutions.flat_map(|line| lex(&line).commands).collect();
    let mut calls = Vec::new();
    for (index, statement) in statements.iter().enumerate() {
        let simple = Simple {
            words: statement.words.clone(),
            input: match line::stdin(&statements, index) {
                Stdin::Text(text) => Some(text),
                Stdin::Unknown | Stdin::Files(_) | Stdin::Kustomization(_) | Stdin::Generated => {
                    None
                }
            },
            piped: statement.has_unread_input(),
            ..Simple::default()
        };
        match PodCall::new(&simple, worst, context, statement.has_shell) {
            Some(mut found) => {
                found.call.is_here &=
                    line::state_before(&statements, &own_parts, index).keeps_context;
                calls.push(found);
            }
            None => wrappers.push(simple),
        }
    }
    for wrapper in &wrappers {
        for simple in unwrap(wrapper).commands {
            if let Some(mut found) = PodCall::new(&simple, worst, context, true) {
                found.call.is_here = false;
                found.inner.piped |= wrapper.has_unread_input();
                calls.push(found);
            }
        }
    }
    calls
}

/// Returns the calls of cluster clients that are judged by the command which they carry, as `exec` and
/// `debug` are, without that command.
pub(super) fn carriers(classification: &Classification, context: Context<'_>) -> Vec<Command> {
    let Some(worst) = classification.parts.iter().max_by_key(|part| part.tier) else {
        return Vec::new();
    };
    let statements = statements(classification);
    let own_parts = own_parts(classification, &statements);
    let carrier = |(index, statement): (usize, &Statement)| {
        let own = statement.words.split(|word| word.text == "--").next()?;
        let mut command = Command::new(own, worst, context, statement.has_shell)?;
        command.is_here &= line::state_before(&statements, &own_parts, index).keeps_context;
        (own_parts[index].is_none() && command.call()?.tool.cluster).then_some(command)
    };
    statements.iter().enumerate().filter_map(carrier).collect()
}

/// Returns the calls of `ssh` in a line, each with its host.
pub(super) fn ssh_calls(classification: &Classification) -> Vec<(String, Simple)> {
    let call = |statement: Statement| {
        let start = texts(&statement.words).position(|word| base_name(word) == "ssh")?;
        let words = &statement.words[start..];
        let address = after_flags(&catalog().remote_exec.ssh, &words[1..]).first()?;
        let host = address.text.rsplit('@').next()?.to_owned();
        let simple = Simple {
            words: words.to_vec(),
            input: statement.input(),
            piped: statement.has_unread_input(),
            ..Simple::default()
        };
        Some((host, simple))
    };
    statements(classification)
        .into_iter()
        .filter_map(call)
        .collect()
}

/// Returns the words that may name the hosts on which a line changes something through `ssh`.
pub(super) fn remote_hosts(classification: &Classification) -> Vec<String> {
    let mut hosts = Vec::new();
    if classification.tier <= Tier::Nudge {
        return hosts;
    }
    for statement in statements(classification) {
        let words = texts(&statement.words);
        let mut words =
            words.skip_while(|word| !matches!(base_name(word), "ssh" | "autossh" | "mosh"));
        if words.next().is_some() {
            hosts.extend(
                words
                    .filter_map(|word| word.rsplit('@').next())
                    .map(str::to_owned),
            );
        }
    }
    hosts
}

/// Returns the most severe part of each statement.
fn own_parts<'j>(
    classification: &'j Classification,
    statements: &[Statement],
) -> Vec<Option<&'j Part>> {
    let mut parts: Vec<&Part> = classification.parts.iter().collect();
    statements
        .iter()
        .map(|statement| take_part(&mut parts, statement))
        .collect()
}

/// Removes the parts that belong to a statement, and returns the most severe.
fn take_part<'j>(parts: &mut Vec<&'j Part>, statement: &Statement) -> Option<&'j Part> {
    let text = joined(&statement.words);
    // a shell that runs a file is reported by its name
    let name = statement.is_script().then(|| statement.name());
    let is_own = |part: &&Part| part.command == text || Some(&*part.command) == name;
    let mut own = parts.remove(parts.iter().position(is_own)?);
    // what it reads can add a verdict
    while statement.has_input()
        && let Some(index) = parts.iter().position(is_own)
    {
        own = std::cmp::max_by_key(own, parts.remove(index), |part| (part.verdict, part.tier));
    }
    Some(own)
}

/// Returns the command of a line that has only one, and that no shell interprets.
pub(super) fn single(classification: &Classification, context: Context<'_>) -> Option<Command> {
    let [command] = <[Command; 1]>::try_from(commands(classification, context)).ok()?;
    (classification.parts.len() == 1 && command.is_here && !command.is_expanded).then_some(command)
}

/// Splits a line without shell syntax into the words that are run. A client of the cluster gets `~`
/// expanded, as its files are read here.
pub(crate) fn program_words(line: &str) -> Option<Vec<String>> {
    let mut words = shlex::split(line)?;
    if let [simple] = lex(line).commands.as_slice()
        && simple.words.len() == words.len()
    {
        let own = line::without_local_wrappers(&simple.words);
        if let Some((program, arguments)) = own.split_first()
            && cluster_tool(base_name(&program.text)).is_some()
        {
            let start = words.len() - arguments.len();
            let arguments = arguments.iter().take_while(|word| word.text != "--");
            for (text, word) in words[start..].iter_mut().zip(arguments) {
                if let Some(expanded) = flags::with_home(word) {
                    *text = expanded;
                }
            }
        }
    }
    Some(words)
}
