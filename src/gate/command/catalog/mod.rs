//! The catalog of tools and languages, loaded from `assets/commands`.

pub(super) mod flags;
pub(super) mod invocation;
pub(super) mod keywords;
pub(super) mod scope;
pub(super) mod terminal;
pub(super) mod tool;

use std::{collections::BTreeMap, sync::LazyLock};

use serde::Deserialize;

use terminal::TerminalRule;
use tool::Tool;

/// The catalog's files, joined by `build.rs`.
const TEXT: &str = include_str!(concat!(env!("OUT_DIR"), "/commands.toml"));

static CATALOG: LazyLock<Catalog> = LazyLock::new(|| {
    // the files are compiled in, and a test checks that they parse
    toml::from_str(TEXT).unwrap_or_default()
});

/// The bundled catalog.
pub(super) fn catalog() -> &'static Catalog {
    &CATALOG
}

/// The contents of `assets/commands`.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Catalog {
    /// Verbs common to all tools.
    pub words: CommonVerbs,
    /// Environment variables that affect what is run.
    pub env_vars: EnvVars,
    /// Flags of tools that run a command elsewhere.
    pub remote_exec: RemoteExec,
    /// SQL keywords.
    pub sql: Sql,
    /// Redis commands.
    pub redis: Redis,
    /// MongoDB shell methods.
    pub mongo: Mongo,
    /// Harmless Python.
    pub python: Python,
    /// Interpreters and database clients.
    pub interpreters: Interpreters,
    /// Commands that run another command.
    pub wrapper: Vec<Wrapper>,
    /// Tools that are read-only unless given certain arguments.
    pub reading: Vec<ReadMostlyTool>,
    /// Tools with their verbs and flags.
    pub tool: Vec<Tool>,
    /// Commands that need a terminal.
    pub terminal: Vec<TerminalRule>,
}

/// Verbs that mean the same for any tool.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct CommonVerbs {
    /// Destructive verbs.
    pub destroy: Vec<String>,
    /// Verbs that change something.
    pub change: Vec<String>,
    /// Read-only verbs.
    pub read: Vec<String>,
    /// Flags that write a read-only command's output to a file.
    pub writes: Vec<String>,
}

/// Environment variables that affect what is run.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct EnvVars {
    /// Variables that name a program, a startup file or a search path.
    pub names: Vec<String>,
    /// Prefixes of such variables.
    pub starts: Vec<String>,
    /// Suffixes of variables whose value is a program.
    pub ends: Vec<String>,
    /// Harmless variables that have one of the prefixes.
    pub plain: Vec<String>,
    /// Harmless pagers and editors.
    pub plain_programs: Vec<String>,
}

/// Flags that take a value, for tools that run a command elsewhere.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct RemoteExec {
    /// Flags of tools that run a command in a pod, a container or a guest.
    pub exec: Vec<String>,
    /// Flags of tools that run a command in a new container.
    pub run: Vec<String>,
    /// Flags of tools that run a command on another host.
    pub ssh: Vec<String>,
    /// ssh options that run a local program.
    pub ssh_programs: Vec<String>,
    /// Programs that destroy no stored data, even where they are destructive.
    pub spare_data: Vec<String>,
    /// Read-only Ansible modules.
    pub ansible_reads: Vec<String>,
}

/// SQL keywords.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Sql {
    /// Destructive keywords.
    pub destroys: Vec<String>,
    /// Keywords that make a query write.
    pub writes: Vec<String>,
    /// Prefixes of functions that write.
    pub write_starts: Vec<String>,
    /// First words of statements that are always read-only.
    pub shows: Vec<String>,
    /// First words of queries.
    pub queries: Vec<String>,
    /// Read-only client commands.
    pub client: Vec<String>,
}

/// Redis commands.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Redis {
    /// Flags that take a value.
    pub values: Vec<String>,
    /// Destructive commands.
    pub destroys: Vec<String>,
    /// Read-only commands.
    pub reads: Vec<String>,
    /// Commands that have subcommands.
    pub groups: Vec<String>,
    /// Destructive subcommands.
    pub group_destroys: Vec<String>,
    /// Read-only subcommands.
    pub group_reads: Vec<String>,
    /// Read-only flags.
    pub read_flags: Vec<String>,
}

/// MongoDB shell methods.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Mongo {
    /// Prefixes of destructive methods.
    pub destroys: Vec<String>,
    /// Read-only methods.
    pub reads: Vec<String>,
}

/// Python that does nothing but read its input and print.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Python {
    /// Modules.
    pub modules: Vec<String>,
    /// Functions, methods and attributes.
    pub names: Vec<String>,
}

/// Programs that take source code as an argument.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Interpreters {
    /// Names of the interpreters.
    pub names: Vec<String>,
    /// Database clients.
    pub clients: Vec<String>,
    /// Code fragments that are destructive.
    pub destroys: Vec<String>,
}

/// The arguments that a wrapper takes before the command it runs.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Wrapper {
    /// Program names.
    pub names: Vec<String>,
    /// Flags that take the next word.
    pub values: Vec<String>,
    /// The number of positional arguments before the command, such as a duration, a host or a
    /// directory.
    pub own: usize,
    /// Whether the wrapper also accepts a whole shell line as one argument.
    pub line: bool,
    /// Whether an unknown option's value may be mistaken for the command.
    pub unsure: bool,
    /// Whether the wrapper is harmless without a command.
    pub idle: bool,
    /// Flags with which the wrapper runs nothing.
    pub read_only: Vec<String>,
}

/// A tool that is read-only unless given certain arguments.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct ReadMostlyTool {
    /// Program names.
    pub names: Vec<String>,
    /// Letters of short flags that write or run something.
    pub letters: String,
    /// Long flags that write or run something.
    pub long: Vec<String>,
    /// Flags that take the next word as their value.
    pub values: Vec<String>,
    /// The maximum number of positional arguments with which the tool is still read-only; unlimited
    /// if absent.
    pub most: Option<usize>,
}

static BY_NAME: LazyLock<BTreeMap<&str, &Tool>> = LazyLock::new(|| {
    let named = |tool: &'static Tool| tool.names.iter().map(move |name| (name.as_str(), tool));
    catalog().tool.iter().flat_map(named).collect()
});

/// Looks up a tool by name.
pub(super) fn find_tool(name: &str) -> Option<&'static Tool> {
    BY_NAME.get(name).copied()
}

/// The one name of a client of the cluster, such as `kubectl` for `oc`, `k` and `kubectl.exe`.
pub(super) fn cluster_tool(name: &str) -> Option<&'static str> {
    let tool = find_tool(name).or_else(|| find_tool(name.strip_suffix(".exe")?))?;
    let mut clients = ["kubectl", "helm", "argocd", "velero", "virtctl"].into_iter();
    clients.find(|client| tool.names.iter().any(|name| name == client))
}

/// Whether a program is `kubectl` under any of its names.
pub(crate) fn is_kubectl(program: &str) -> bool {
    cluster_tool(super::words::base_name(program)) == Some("kubectl")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bundled_catalog_parses() {
        let file: Catalog = toml::from_str(TEXT).unwrap();
        assert!(file.tool.len() > 50 && file.wrapper.len() > 5);
    }
}
