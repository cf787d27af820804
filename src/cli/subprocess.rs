//! Builds child processes that use the same kubeconfig context as the console.

use std::{io, path::PathBuf};

use sha2::{Digest, Sha256};
use tokio::process::Command;

use super::{Ctx, gather::kube_settings};
use crate::{
    redbutton::command::pipeline,
    sources::kube::{KubeSettings, Pointer, pointer},
};

/// Returns the kubeconfig context for a child process: `context` if given, otherwise the selected
/// or current one.
///
/// # Errors
/// If a named context cannot be resolved; nothing may be run then. Without a named context, a
/// broken kubeconfig is left for the tools that read it to report.
pub fn sees(ctx: &Ctx, context: Option<&str>) -> io::Result<Option<Pointer>> {
    let mut settings: KubeSettings = kube_settings(ctx);
    if let Some(context) = context {
        settings.context = Some(context.into());
    }
    match pointer(&settings) {
        Err(why) if settings.context.is_some() => Err(io::Error::other(why)),
        found => Ok(found.unwrap_or_default()),
    }
}

/// Builds the command for a line exactly as it was classified. A shell is used only if the line has
/// shell syntax.
///
/// # Errors
/// If the line cannot be parsed, or the context cannot be passed to the child.
pub fn command(
    line: &str,
    needs_shell: bool,
    ctx: &Ctx,
    sees: Option<&Pointer>,
) -> io::Result<Command> {
    let words = if needs_shell {
        let line = pipeline(line).unwrap_or_else(|| line.into());
        Some(vec!["sh".into(), "-c".into(), line])
    } else {
        shlex::split(line)
    };
    let words = words.unwrap_or_default();
    let Some((program, rest)) = words.split_first() else {
        return Err(io::Error::other("the command line cannot be parsed"));
    };
    let mut command = Command::new(program);
    command.args(rest);
    point(&mut command, ctx, sees)?;
    Ok(command)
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
fn is_installed(tool: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(tool).is_file())
}

/// Describes why a command could not be started, usually because its tool is not installed.
pub fn unstarted(line: &str, why: &io::Error) -> String {
    unstarted_among(line, why, &is_installed)
}

/// Returns the reason why a command would fail to start, for use before asking for confirmation:
/// its tool or manifest is missing. Not for shell lines, which may start with a shell built-in.
pub fn missing(line: &str) -> Option<String> {
    let words = shlex::split(line)?;
    let tool = words.first().filter(|tool| !tool.contains('/'))?;
    if !is_installed(tool) {
        return Some(unstarted(line, &io::ErrorKind::NotFound.into()));
    }
    missing_manifest(&words)
}

/// Returns a message if a manifest file named in the command does not exist.
fn missing_manifest(words: &[String]) -> Option<String> {
    const READ: [&str; 5] = ["apply", "create", "delete", "diff", "replace"];
    let (tool, verb) = (words.first()?, words.get(1)?);
    if !matches!(&**tool, "oc" | "kubectl") || !READ.contains(&&**verb) {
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
        let is_missing =
            |one: &&str| *one != "-" && !one.contains("://") && !std::path::Path::new(one).exists();
        if let Some(one) = files.find(is_missing) {
            return Some(format!("file not found: {one}"));
        }
    }
    None
}

fn unstarted_among(line: &str, why: &io::Error, is_there: &dyn Fn(&str) -> bool) -> String {
    let words = shlex::split(line).unwrap_or_default();
    let tool = words.first().filter(|tool| !tool.contains('/'));
    let Some(tool) = tool.filter(|_| why.kind() == io::ErrorKind::NotFound) else {
        return format!("cannot be started: {why}");
    };
    let missing = format!("{tool} is not installed (not found in PATH)");
    let shares = words.get(1).is_some_and(|verb| SHARED.contains(&&**verb));
    if tool == "oc" && shares && is_there("kubectl") {
        return format!("{missing}: use kubectl instead");
    }
    missing
}

/// Sets `KUBECONFIG` so that every tool gets the context, even in a pipeline or script. With
/// several files, the first one that defines a context or sets the current context wins.
fn point(command: &mut Command, ctx: &Ctx, sees: Option<&Pointer>) -> io::Result<()> {
    let given = ctx.globals.kubeconfig.clone().map(PathBuf::into_os_string);
    let Some(pointer) = sees else {
        if let Some(kubeconfig) = given {
            command.env("KUBECONFIG", kubeconfig);
        }
        return Ok(());
    };
    let rest = given
        .or_else(|| std::env::var_os("KUBECONFIG").filter(|files| !files.is_empty()))
        .or_else(|| {
            let user = directories::BaseDirs::new()?;
            Some(user.home_dir().join(".kube/config").into_os_string())
        });
    let mut list: Vec<PathBuf> = vec![pointing_file(pointer, ctx)?];
    list.extend(rest.iter().flat_map(std::env::split_paths));
    let joined = std::env::join_paths(list).map_err(io::Error::other)?;
    command.env("KUBECONFIG", joined);
    Ok(())
}

fn pointing_file(pointer: &Pointer, ctx: &Ctx) -> io::Result<PathBuf> {
    std::fs::create_dir_all(&ctx.paths.state)?;
    let text = serde_json::to_string(&pointer.kubeconfig)?;
    // named by content hash: consoles on different contexts get different files, and identical
    // content shares one
    let mark = hex::encode(&Sha256::digest(&text)[..8]);
    let path = ctx.paths.state.join(format!("context-{mark}.kubeconfig"));
    if !std::fs::read_to_string(&path).is_ok_and(|now| now == text) {
        std::fs::write(&path, text)?;
    }
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        cli::{Globals, commands::run::judge},
        journal::Registry,
    };

    const KUBECONFIG: &str = "apiVersion: v1
kind: Config
current-context: lab
clusters: [{name: c, cluster: {server: 'https://127.0.0.1:1'}}]
contexts:
- {name: lab, context: {cluster: c, namespace: homer}}
- {name: production, context: {cluster: c}}
";

    #[test]
    fn a_tool_that_is_not_there_is_named_and_so_is_one_that_does_the_same() {
        let none = io::Error::from(io::ErrorKind::NotFound);
        let said = |line: &str, there: bool| unstarted_among(line, &none, &|_| there);
        let missing = "oc is not installed (not found in PATH)";
        assert_eq!(said("oc get pods", false), missing);
        assert_eq!(said("oc adm top nodes", true), missing);
        let same = format!("{missing}: use kubectl instead");
        assert_eq!(said("oc get pods -A", true), same);
        let denied = io::Error::from(io::ErrorKind::PermissionDenied);
        let words = unstarted_among("helm list", &denied, &|_| false);
        assert!(words.starts_with("cannot be started: "), "{words}");
    }

    #[test]
    fn a_manifest_that_is_not_there_is_named_before_anything_is_asked() {
        let said = |line: &str| missing_manifest(&shlex::split(line).unwrap());
        let missing = Some("file not found: /nowhere/x.yaml".to_owned());
        assert_eq!(said("kubectl apply -f /nowhere/x.yaml"), missing);
        assert_eq!(said("oc delete --filename=/nowhere/x.yaml"), missing);
        for line in [
            "oc apply -f -",
            "oc apply -f https://host/x.yaml",
            "oc logs -f pod",
        ] {
            assert_eq!(said(line), None, "{line}");
        }
    }

    /// Returns the merged kubeconfig that kubectl would read for a command.
    fn seen(command: &Command) -> kube::config::Kubeconfig {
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
        let mut ctx = Ctx::load(&Globals {
            kubeconfig: Some(file.clone()),
            namespace: Some("media".into()),
            ..Globals::default()
        })
        .unwrap();
        ctx.paths.state = folder.path().join("state");
        let sees = sees(&ctx, None).unwrap().unwrap();
        let switched = KUBECONFIG.replace("current-context: lab", "current-context: production");
        std::fs::write(&file, switched).unwrap();
        let command = command("oc get pods", false, &ctx, Some(&sees)).unwrap();
        let seen = seen(&command);
        assert_eq!(seen.current_context.as_deref(), Some("lab"));
        let lab = seen.contexts.iter().find(|one| one.name == "lab").unwrap();
        // the child uses the same namespace as the confirmation did
        let namespace = lab.context.as_ref().unwrap().namespace.as_deref();
        assert_eq!(namespace, Some("media"));
    }

    #[test]
    fn what_runs_is_what_was_judged_word_for_word() {
        let ctx = Ctx::load(&Globals::default()).unwrap();
        let run = |words: &[&str]| {
            let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
            let judged = judge(&words, &Registry::default());
            let command = command(&judged.line, judged.shell, &ctx, None).unwrap();
            let command = command.as_std();
            let run = [command.get_program()]
                .into_iter()
                .chain(command.get_args());
            run.map(|word| word.to_str().unwrap().to_owned())
                .collect::<Vec<_>>()
        };
        for words in [
            ["grep", "b  c", "it's", "#a", "$HOME;*"].as_slice(),
            // a literal program name, not an escaped `reboot`
            &["re\\boot"],
        ] {
            assert_eq!(run(words), words);
        }
        assert_eq!(run(&["grep 'b  c' d"]), ["grep", "b  c", "d"]);
        assert_eq!(
            run(&["oc get pods|wc"]),
            ["sh", "-c", "'oc' 'get' 'pods' | 'wc'"]
        );
        let line = "oc get pods -n $NS | wc -l";
        assert_eq!(run(&[line]), ["sh", "-c", line]);
    }

    #[test]
    fn a_context_that_is_not_there_lets_nothing_run_and_no_kubeconfig_is_no_hindrance() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("kubeconfig");
        std::fs::write(&file, KUBECONFIG).unwrap();
        let globals = Globals {
            kubeconfig: Some(file.clone()),
            ..Globals::default()
        };
        let ctx = Ctx::load(&globals).unwrap();
        assert!(sees(&ctx, Some("prod")).is_err());
        std::fs::write(&file, "{}").unwrap();
        assert!(sees(&ctx, None).unwrap().is_none());
    }
}
