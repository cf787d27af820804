//! Catalog entries for the commands that need a terminal.

use serde::Deserialize;

use super::{catalog, find_tool};

/// What a command needs the terminal for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum TerminalUse {
    /// It fills the screen until the user quits it, like a pager or an editor.
    Screen,
    /// It may ask for input, and prints a result that the user must be able to read.
    Prompt,
    /// It runs whatever the user types, which the gate cannot classify.
    Shell,
}

/// One of the flag lists in `[remote-exec]`.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(in crate::gate::command) enum Remote {
    Exec,
    Run,
    Ssh,
}

/// The calls of some tools that need a terminal.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(in crate::gate::command) struct TerminalRule {
    /// Program names.
    pub names: Vec<String>,
    pub kind: TerminalUse,
    /// If not empty, the call must have one of these verbs.
    #[serde(default)]
    pub verbs: Vec<String>,
    /// If not empty, the call must have one of these flags.
    #[serde(default)]
    pub flags: Vec<String>,
    /// Flags with which the call needs no terminal.
    #[serde(default)]
    pub unless: Vec<String>,
    /// Further flags that take a value.
    #[serde(default)]
    values: Vec<String>,
    /// The maximum number of positional arguments.
    pub most: Option<usize>,
    /// Set if the call may name a command to run elsewhere.
    pub remote: Option<Remote>,
    /// The number of positional arguments between the verb and that command. If absent, the command
    /// must follow `--`.
    pub own: Option<usize>,
}

impl TerminalRule {
    /// Whether a flag of the tool `name` takes a value.
    pub(in crate::gate::command) fn takes_value(&self, name: &str, flag: &str) -> bool {
        let lists = &catalog().remote_exec;
        let remote: &[String] = match self.remote {
            Some(Remote::Exec) => &lists.exec,
            Some(Remote::Run) => &lists.run,
            Some(Remote::Ssh) => &lists.ssh,
            None => &[],
        };
        let is_flag = |listed: &String| listed == flag;
        !self.flags.iter().any(is_flag)
            && (self.values.iter().chain(remote).any(is_flag)
                || find_tool(name).is_some_and(|tool| tool.takes_value(name, "", flag)))
    }
}

/// Returns the rules for a tool, in the order of the catalog.
pub(in crate::gate::command) fn terminal_rules(
    name: &str,
) -> impl Iterator<Item = &'static TerminalRule> {
    let rules = catalog().terminal.iter();
    rules.filter(move |rule| rule.names.iter().any(|listed| listed == name))
}
