//! Builds child processes that use the same kubeconfig context as the console.

mod kubeconfig;

use std::{io, process::ExitStatus};

use tokio::process::{Child, Command};

pub(crate) use self::kubeconfig::{context_after, remove_credentials};
use super::{Ctx, backends::kube_settings};
use crate::{
    gate::{
        Outcome,
        command::{ClearedCommand, is_kubectl, pipeline, program_words},
    },
    sources::kube::{KubeSettings, KubeconfigRef, pointer},
};

/// Returns the kubeconfig context for a child process: `context` if given, otherwise the selected
/// or current one.
///
/// # Errors
/// If a named context cannot be resolved; nothing may be run then. Without a named context, a
/// broken kubeconfig is left for the tools that read it to report.
pub(crate) fn resolve_context(
    ctx: &Ctx,
    context: Option<&str>,
) -> io::Result<Option<KubeconfigRef>> {
    let mut settings: KubeSettings = kube_settings(ctx);
    if let Some(context) = context {
        settings.context = Some(context.into());
    }
    match pointer(&settings) {
        Err(err) if settings.context.is_some() => Err(io::Error::other(err)),
        found => Ok(found.unwrap_or_default()),
    }
}

/// Builds the command for a line exactly as it was classified. A shell is used only if the line has
/// shell syntax.
///
/// # Errors
/// If the line cannot be parsed, or the context cannot be passed to the child.
pub(crate) fn command(
    line: &str,
    needs_shell: bool,
    ctx: &Ctx,
    kubeconfig: Option<&KubeconfigRef>,
) -> io::Result<Command> {
    let words = if needs_shell {
        let line = pipeline(line).unwrap_or_else(|| line.into());
        Some(vec!["sh".into(), "-c".into(), line])
    } else {
        program_words(line)
    };
    let words = words.unwrap_or_default();
    let Some((program, rest)) = words.split_first() else {
        return Err(io::Error::other("the command line cannot be parsed"));
    };
    let mut command = Command::new(program);
    kubeconfig::pass(&mut command, (line, needs_shell), ctx, kubeconfig)?;
    command.args(rest);
    if let Some(dir) = ctx.globals.demo_dir() {
        command.env("KUBECACHEDIR", dir.join("kube-cache"));
    }
    Ok(command)
}

/// Builds the process for a command, pinned to the context and the namespace for which it was cleared.
pub(crate) fn cleared_command(cleared: &ClearedCommand, ctx: &Ctx) -> io::Result<Command> {
    let ctx = &mut ctx.clone();
    let summary = cleared.authorization().summary();
    if let Some(namespace) = &summary.namespace {
        ctx.globals.namespace = Some(namespace.clone());
    }
    let kubeconfig = resolve_context(ctx, Some(cleared.context()))?;
    let mut process = command(
        cleared.line(),
        cleared.needs_shell(),
        ctx,
        kubeconfig.as_ref(),
    )?;
    process.envs(cleared.environment());
    if let Some(directory) = &summary.directory {
        process.current_dir(directory);
    }
    Ok(process)
}

/// Returns the outcome of a command, given its result for the journal.
pub(crate) fn outcome(succeeded: bool, result: &str) -> Outcome {
    if succeeded {
        Outcome::Done("the command succeeded".into())
    } else {
        Outcome::Failed(result.into())
    }
}

/// Returns the line that says why a command failed: the first that starts with "error", otherwise
/// the first.
pub(crate) fn error_line(stderr: &str) -> String {
    const MAX_CHARS: usize = 300;
    let lines = || {
        stderr
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty())
    };
    let is_error = |line: &&str| line.to_lowercase().starts_with("error");
    let line = lines().find(is_error).or_else(|| lines().next());
    line.unwrap_or_default().chars().take(MAX_CHARS).collect()
}

/// A running command whose start and exit status are logged.
pub(crate) struct Process {
    pub child: Child,
    program: String,
}

impl Process {
    /// Starts a command.
    pub(crate) fn spawn(command: &mut Command) -> io::Result<Self> {
        let program = program_name(command);
        let child = command.spawn().inspect_err(|err| {
            tracing::warn!(program, %err, "command cannot be started");
        })?;
        tracing::info!(program, pid = child.id(), "command started");
        Ok(Self { child, program })
    }

    /// Waits for the command to exit.
    pub(crate) async fn wait(mut self) -> io::Result<ExitStatus> {
        let program = self.program;
        let pid = self.child.id();
        let status = self.child.wait().await;
        match &status {
            Ok(status) => tracing::info!(program, pid, %status, "command ended"),
            Err(err) => tracing::warn!(program, pid, %err, "exit status unknown"),
        }
        status
    }
}

/// Returns the only part of a command that may be logged: `sh` for a shell line, otherwise the
/// program. Arguments may contain secrets, and so may a leading `NAME=value`.
fn program_name(command: &Command) -> String {
    let program = command.as_std().get_program().to_string_lossy();
    let mut words = program.split(|c: char| c == '=' || c.is_whitespace());
    words.next().unwrap_or_default().to_owned()
}

/// Subcommands that `oc` shares with `kubectl`.
const SHARED: [&str; 22] = [
    "annotate",
    "api-resources",
    "apply",
    "cluster-info",
    "config",
    "cp",
    "delete",
    "describe",
    "diff",
    "edit",
    "events",
    "exec",
    "explain",
    "get",
    "label",
    "logs",
    "patch",
    "port-forward",
    "replace",
    "rollout",
    "scale",
    "wait",
];

/// Whether a tool is in a directory of PATH.
pub(crate) fn is_installed(tool: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(tool).is_file())
}

/// Describes why a command could not be started, usually because its tool is not installed.
pub(crate) fn spawn_error(line: &str, err: &io::Error) -> String {
    spawn_error_with(line, err, &is_installed)
}

/// Returns the reason why a command would fail to start, for use before asking for confirmation:
/// its tool or manifest is missing. Not for shell lines, which may start with a shell built-in.
pub(crate) fn missing(line: &str) -> Option<String> {
    let words = program_words(line)?;
    let tool = words.first().filter(|tool| !tool.contains('/'))?;
    if !is_installed(tool) {
        return Some(spawn_error(line, &io::ErrorKind::NotFound.into()));
    }
    missing_manifest(&words)
}

/// Returns a message if a manifest file named in the command does not exist.
fn missing_manifest(words: &[String]) -> Option<String> {
    const READ: [&str; 5] = ["apply", "create", "delete", "diff", "replace"];
    let tool = words.first()?;
    let verb = words.get(1)?;
    if !is_kubectl(tool) || !READ.contains(&&**verb) {
        return None;
    }
    let mut words = words.iter();
    while let Some(word) = words.next() {
        let file = match word.split_once('=') {
            Some(("-f" | "--filename", file)) => file,
            None if matches!(&**word, "-f" | "--filename") => words.next()?,
            _ => continue,
        };
        let mut files = file.split(',');
        let is_missing = |path: &&str| {
            *path != "-" && !path.contains("://") && !std::path::Path::new(path).exists()
        };
        if let Some(path) = files.find(is_missing) {
            return Some(format!("file not found: {path}"));
        }
    }
    None
}

fn spawn_error_with(line: &str, err: &io::Error, is_available: &dyn Fn(&str) -> bool) -> String {
    let words = shlex::split(line).unwrap_or_default();
    let tool = match words.first() {
        Some(tool) if err.kind() == io::ErrorKind::NotFound && !tool.contains('/') => tool,
        _ => return format!("cannot be started: {err}"),
    };
    let missing = format!("{tool} is not installed (not found in PATH)");
    let shares = words.get(1).is_some_and(|verb| SHARED.contains(&&**verb));
    if tool == "oc" && shares && is_available("kubectl") {
        return format!("{missing}: use kubectl instead");
    }
    missing
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::context::Globals;

    const KUBECONFIG: &str = "apiVersion: v1
kind: Config
current-context: lab
clusters: [{name: c, cluster: {server: 'https://127.0.0.1:1'}}]
contexts:
- {name: lab, context: {cluster: c, namespace: homer}}
- {name: production, context: {cluster: c}}
";

    #[test]
    fn the_logged_name_has_no_argument_and_no_variable_value() {
        let ctx = Ctx::load(&Globals::default(), None).unwrap();
        let name = |line, shell| program_name(&command(line, shell, &ctx, None).unwrap());
        assert_eq!(name("oc login --token=secret", false), "oc");
        assert_eq!(name("TOKEN=secret oc whoami", false), "TOKEN");
        assert_eq!(name("TOKEN=$(echo secret) oc whoami", true), "sh");
    }

    #[test]
    fn error_line_prefers_a_line_that_starts_with_error() {
        let stderr = "Warning: old\n\nerror: unable to drain node n1\nmore\n";
        assert_eq!(error_line(stderr), "error: unable to drain node n1");
        assert_eq!(error_line("\nno such host\n"), "no such host");
        assert_eq!(error_line(""), "");
    }

    #[test]
    fn a_missing_tool_is_reported_with_its_alternative() {
        let not_found = io::Error::from(io::ErrorKind::NotFound);
        let message =
            |line: &str, is_available: bool| spawn_error_with(line, &not_found, &|_| is_available);
        let missing = "oc is not installed (not found in PATH)";
        assert_eq!(message("oc get pods", false), missing);
        assert_eq!(message("oc adm top nodes", true), missing);
        let same = format!("{missing}: use kubectl instead");
        assert_eq!(message("oc get pods -A", true), same);
        let denied = io::Error::from(io::ErrorKind::PermissionDenied);
        let text = spawn_error_with("helm list", &denied, &|_| false);
        assert!(text.starts_with("cannot be started: "), "{text}");
    }

    #[test]
    fn a_missing_manifest_is_reported_before_confirmation() {
        let message = |line: &str| missing_manifest(&shlex::split(line).unwrap());
        let missing = Some("file not found: /nowhere/x.yaml".to_owned());
        assert_eq!(message("kubectl apply -f /nowhere/x.yaml"), missing);
        assert_eq!(message("oc delete --filename=/nowhere/x.yaml"), missing);
        for line in [
            "oc apply -f -",
            "oc apply -f https://host/x.yaml",
            "oc logs -f pod",
        ] {
            assert_eq!(message(line), None, "{line}");
        }
    }

    /// Returns the merged kubeconfig that kubectl would read for a command.
    fn merged_kubeconfig(command: &Command) -> kube::config::Kubeconfig {
        let mut variables = command.as_std().get_envs();
        let files = variables.find(|(name, _)| *name == "KUBECONFIG");
        let files = files.and_then(|(_, files)| files).unwrap();
        std::env::split_paths(files)
            .map(|file| kube::config::Kubeconfig::read_from(file).unwrap())
            .reduce(|first, next| first.merge(next).unwrap())
            .unwrap()
    }

    #[test]
    fn a_command_stays_in_its_context_when_another_becomes_current() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("kubeconfig");
        std::fs::write(&file, KUBECONFIG).unwrap();
        let mut ctx = Ctx::load(
            &Globals {
                kubeconfig: Some(file.clone()),
                namespace: Some("media".into()),
                ..Globals::default()
            },
            None,
        )
        .unwrap();
        ctx.paths.state = folder.path().join("state");
        let context = resolve_context(&ctx, None).unwrap().unwrap();
        let switched = KUBECONFIG.replace("current-context: lab", "current-context: production");
        std::fs::write(&file, switched).unwrap();
        let command = command("oc get pods", false, &ctx, Some(&context)).unwrap();
        let merged = merged_kubeconfig(&command);
        assert_eq!(merged.current_context.as_deref(), Some("lab"));
        let lab = merged
            .contexts
            .iter()
            .find(|entry| entry.name == "lab")
            .unwrap();
        // the child uses the same namespace as the confirmation did
        let namespace = lab.context.as_ref().unwrap().namespace.as_deref();
        assert_eq!(namespace, Some("media"));
    }

    #[test]
    fn an_unknown_context_is_an_error_but_an_empty_kubeconfig_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("kubeconfig");
        std::fs::write(&file, KUBECONFIG).unwrap();
        let globals = Globals {
            kubeconfig: Some(file.clone()),
            ..Globals::default()
        };
        let ctx = Ctx::load(&globals, None).unwrap();
        assert!(resolve_context(&ctx, Some("prod")).is_err());
        std::fs::write(&file, "{}").unwrap();
        assert!(resolve_context(&ctx, None).unwrap().is_none());
    }
}
