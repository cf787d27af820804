//! What the other commands of a line mean for one of them: its context, its files and its input.

use std::path::PathBuf;

use super::{Context, Stdin, flags, script, tool_name};
use crate::gate::{
    Tier,
    command::{
        Classification, Part, Simple, Word,
        catalog::{catalog, cluster_tool, find_tool, invocation::Call},
        lex,
        words::{after_flags, base_name, strip_syntax, texts},
    },
};

/// Wrappers that change neither the user, the directory nor the environment of a command.
const LOCAL_WRAPPERS: [&str; 9] = [
    "command", "exec", "gtimeout", "ionice", "nice", "nohup", "stdbuf", "time", "timeout",
];
/// Builtins that change the shell in ways that are not followed.
const SHELL_STATE: [&str; 12] = [
    "alias", "builtin", "declare", "eval", "export", "local", "popd", "pushd", "read", "readonly",
    "typeset", "unset",
];
/// Verbs after which a client may use another server or namespace.
const SWITCHING: [&str; 8] = [
    "client",
    "config",
    "context",
    "ctx",
    "login",
    "new-project",
    "ns",
    "project",
];
/// Verbs that write to the cluster, but to no file.
const CLUSTER_ONLY: [&str; 16] = [
    "annotate",
    "app",
    "apply",
    "cordon",
    "create",
    "delete",
    "drain",
    "install",
    "label",
    "patch",
    "replace",
    "rollout",
    "scale",
    "set",
    "uninstall",
    "upgrade",
];
/// The kinds that `kubectl create` generates from its arguments.
const GENERATED: [&str; 17] = [
    "clusterrole",
    "clusterrolebinding",
    "cm",
    "configmap",
    "cronjob",
    "deploy",
    "deployment",
    "ingress",
    "job",
    "namespace",
    "ns",
    "role",
    "rolebinding",
    "sa",
    "secret",
    "service",
    "serviceaccount",
];
/// Each `cd` may fail, and so doubles the directories that a later command may run in.
const MAX_DIRECTORIES: usize = 8;

/// A simple command that the local shell runs itself.
pub(super) struct Statement {
    simple: Simple,
    /// Its words without assignments, reserved words and local wrappers.
    pub words: Vec<Word>,
    /// Whether a shell interprets it.
    pub has_shell: bool,
    /// Whether its line pipes the output of a whole group, as in `(a; b) | c`.
    pipes_group: bool,
}

impl Statement {
    pub(super) fn name(&self) -> &str {
        self.words.first().map_or("", |word| tool_name(&word.text))
    }

    /// Its standard input, if the line contains that.
    pub(super) fn input(&self) -> Option<String> {
        self.simple.input.clone()
    }

    pub(super) fn has_input(&self) -> bool {
        self.simple.piped || self.simple.input.is_some()
    }

    pub(super) fn has_unread_input(&self) -> bool {
        self.simple.has_unread_input()
    }

    pub(super) fn is_script(&self) -> bool {
        script::is_script(&self.words, self.simple.piped)
    }

    fn verb(&self) -> Option<&str> {
        let tool = find_tool(cluster_tool(self.name())?)?;
        let call = Call::parse(tool, self.name(), &self.words[1..]);
        call.words.first().copied()
    }

    /// Whether it assigns a variable that the clients read to find their server or namespace.
    fn sets_client_variable(&self) -> bool {
        const PREFIXES: [&str; 7] = [
            "ARGOCD_",
            "CDPATH=",
            "HELM_",
            "HOME=",
            "KUBECONFIG",
            "KUBERNETES_",
            "VELERO_",
        ];
        let words = &self.simple.words;
        let mut before = texts(&words[..words.len() - self.words.len()]);
        before.any(|word| PREFIXES.iter().any(|prefix| word.starts_with(prefix)))
    }

    fn only_reads(&self, part: Option<&Part>) -> bool {
        let reads = part.is_some_and(|part| part.tier == Tier::Observe);
        self.words.is_empty() || (reads && !SHELL_STATE.contains(&self.name()))
    }

    fn keeps_context(&self, part: Option<&Part>) -> bool {
        let is_plain = match self.verb() {
            Some(verb) => !SWITCHING.contains(&verb),
            None => matches!(self.name(), "cd" | "for" | "gh" | "git" | "set"),
        };
        !self.sets_client_variable() && (is_plain || self.only_reads(part))
    }

    fn keeps_files(&self, part: Option<&Part>) -> bool {
        let mut redirects = self.simple.redirects.iter();
        let writes =
            redirects.any(|redirect| redirect.writes && redirect.target.text != "/dev/null");
        let is_plain = self.verb().is_some_and(|verb| CLUSTER_ONLY.contains(&verb));
        !writes && (is_plain || self.name() == "set" || self.only_reads(part))
    }
}

/// The commands of a line, and of a plain `sh -c TEXT` in it.
pub(super) fn statements(classification: &Classification) -> Vec<Statement> {
    let mut found = Vec::new();
    add_statements(&mut found, &classification.line, classification.shell);
    found
}

fn add_statements(found: &mut Vec<Statement>, text: &str, has_shell: bool) {
    let pipes_group = text
        .split(')')
        .skip(1)
        .any(|rest| rest.trim_start().starts_with('|'));
    for simple in lex(text).commands {
        let statement = Statement {
            words: without_local_wrappers(&simple.words).to_vec(),
            simple,
            has_shell,
            pipes_group,
        };
        match statement.simple.words.as_slice() {
            [shell, flag, inner]
                if matches!(base_name(&shell.text), "sh" | "bash" | "dash")
                    && flag.text == "-c"
                    && !inner.dynamic
                    && !statement.has_input()
                    && statement.simple.redirects.is_empty() =>
            {
                add_statements(found, &inner.text, true);
            }
            _ => found.push(statement),
        }
    }
}

pub(super) fn without_local_wrappers(words: &[Word]) -> &[Word] {
    let mut words = strip_syntax(words);
    while let Some((first, arguments)) = words.split_first() {
        let name = base_name(&first.text);
        let mut wrappers = catalog().wrapper.iter();
        let wrapper = wrappers.find(|wrapper| wrapper.names.iter().any(|known| known == name));
        words = match wrapper {
            Some(wrapper) if LOCAL_WRAPPERS.contains(&name) => {
                let rest = after_flags(&wrapper.values, arguments);
                rest.get(wrapper.own..).unwrap_or_default()
            }
            // without flags, it only adds assignments
            _ if name == "env"
                && arguments
                    .first()
                    .is_some_and(|word| !word.text.starts_with('-')) =>
            {
                strip_syntax(arguments)
            }
            _ => break,
        };
    }
    words
}

/// What earlier commands leave to a later one.
pub(super) struct State {
    /// Whether it still runs in the context and namespace that the line started in.
    pub keeps_context: bool,
    /// See [`super::Command::directories`].
    pub directories: Vec<PathBuf>,
}

pub(super) fn state_before(
    statements: &[Statement],
    parts: &[Option<&Part>],
    index: usize,
) -> State {
    let is_loop = |statement: &Statement| texts(&statement.simple.words).next() == Some("do");
    // in a loop, later commands come before it too
    let repeats = statements.iter().any(is_loop);
    let mut state = State {
        keeps_context: !statements[index].sets_client_variable(),
        directories: vec![PathBuf::new()],
    };
    for (at, (statement, part)) in statements.iter().zip(parts).enumerate() {
        if at == index || (at > index && !repeats) {
            continue;
        }
        state.keeps_context &= statement.keeps_context(*part);
        let directories = &mut state.directories;
        match (statement.name(), statement.words.as_slice()) {
            ("cd", [_, to]) if !repeats && !to.dynamic && directories.len() < MAX_DIRECTORIES => {
                let to = flags::with_home(to).unwrap_or_else(|| to.text.clone());
                let entered: Vec<PathBuf> = directories
                    .iter()
                    .map(|directory| directory.join(&to))
                    .collect();
                directories.extend(entered);
                if to.starts_with(['-', '~']) {
                    directories.clear();
                }
            }
            ("cd", _) => directories.clear(),
            _ if !statement.keeps_files(*part) => directories.clear(),
            _ => {}
        }
    }
    state
}

/// The standard input of a statement, as far as the line shows it.
pub(super) fn stdin(statements: &[Statement], index: usize) -> Stdin {
    let simple = &statements[index].simple;
    let redirects = simple.redirects.iter().filter(|redirect| !redirect.writes);
    let redirected: Vec<Word> = redirects.map(|redirect| redirect.target.clone()).collect();
    let previous = if simple.piped {
        index.checked_sub(1)
    } else {
        None
    };
    match (&simple.input, previous) {
        (_, Some(_)) if statements[index].pipes_group => None,
        (Some(text), _) if redirected.is_empty() => Some(Stdin::Text(text.clone())),
        (None, _) if !redirected.is_empty() => files(&redirected),
        (None, Some(previous)) => output(&statements[previous]),
        _ => None,
    }
    .unwrap_or_default()
}

fn files(words: &[Word]) -> Option<Stdin> {
    let paths = words.iter().map(path).collect::<Option<Vec<String>>>()?;
    (!paths.is_empty()).then_some(Stdin::Files(paths))
}

fn path(word: &Word) -> Option<String> {
    let is_plain = !word.dynamic && !word.text.starts_with('-');
    is_plain.then(|| flags::with_home(word).unwrap_or_else(|| word.text.clone()))
}

fn output(statement: &Statement) -> Option<Stdin> {
    let name = statement.name();
    let arguments = statement.words.get(1..)?;
    match (name, arguments) {
        ("cat", _) => return files(arguments),
        ("kubectl", [verb, directory]) | ("kustomize", [verb, directory])
            if matches!(&*verb.text, "kustomize" | "build") =>
        {
            return path(directory).map(Stdin::Kustomization);
        }
        ("kubectl", _) => {}
        _ => return None,
    }
    let arguments = flags::normalize(name, arguments, Context::Any).arguments;
    let call = Call::parse(find_tool(name)?, name, &arguments);
    let format = call.values("--output", "--output").last();
    let is_generated =
        matches!(call.words.as_slice(), ["create", kind, ..] if GENERATED.contains(kind));
    (is_generated && call.dry_run_flag().is_some() && matches!(format, Some("yaml" | "json")))
        .then_some(Stdin::Generated)
}
