//! A child process that sees the cluster which the console shows.

use std::{io, path::PathBuf};

use sha2::{Digest, Sha256};
use tokio::process::Command;

use super::{Ctx, gather::kube_settings};
use crate::{
    redbutton::command::pipeline,
    sources::kube::{KubeSettings, Pointer, pointer},
};

/// What a child is to see: a context, or with none the one that is asked for or current.
///
/// # Errors
/// Why it cannot see it; nothing may be run then. A kubeconfig that is broken altogether is for the
/// tools to complain about that read it.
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

/// The command of a line as it was judged: through a shell only where the line has shell syntax.
///
/// # Errors
/// When the line cannot be taken apart, or the context cannot be handed over.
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
        return Err(io::Error::other("the line cannot be taken apart"));
    };
    let mut command = Command::new(program);
    command.args(rest);
    point(&mut command, ctx, sees)?;
    Ok(command)
}

/// Verbs that `oc` has from `kubectl`.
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

/// Whether a tool is in a folder of PATH.
fn is_installed(tool: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).any(|folder| folder.join(tool).is_file())
}

/// Why a command could not be started, in words: mostly its tool is not there.
pub fn unstarted(line: &str, why: &io::Error) -> String {
    unstarted_among(line, why, &is_installed)
}

/// Why a command could not be started, said before it is asked for: its tool is not here. A line for a shell
/// may begin with a word of the shell's own.
pub fn missing(line: &str) -> Option<String> {
    let words = shlex::split(line)?;
    let tool = words.first().filter(|tool| !tool.contains('/'))?;
    if !is_installed(tool) {
        return Some(unstarted(line, &io::ErrorKind::NotFound.into()));
    }
    missing_manifest(&words)
}

/// A file that is to be applied or deleted, and is not there.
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
            return Some(format!("there is no file {one}"));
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
    let missing = format!("{tool} is not installed here (not found in PATH)");
    let shares = words.get(1).is_some_and(|verb| SHARED.contains(&&**verb));
    if tool == "oc" && shares && is_there("kubectl") {
        return format!("{missing}: kubectl does the same");
    }
    missing
}

/// Every tool that reads a kubeconfig gets the context, also behind a pipe or inside a script: of several
/// files the first one that names a context, or the current one, counts.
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
    // two consoles may look at two contexts; what says the same is one file, however often it is used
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
        let missing = "oc is not installed here (not found in PATH)";
        assert_eq!(said("oc get pods", false), missing);
        assert_eq!(said("oc adm top nodes", true), missing);
        let same = format!("{missing}: kubectl does the same");
        assert_eq!(said("oc get pods -A", true), same);
        let denied = io::Error::from(io::ErrorKind::PermissionDenied);
        let words = unstarted_among("helm list", &denied, &|_| false);
        assert!(words.starts_with("cannot be started: "), "{words}");
    }

    #[test]
    fn a_manifest_that_is_not_there_is_named_before_anything_is_asked() {
        let said = |line: &str| missing_manifest(&shlex::split(line).unwrap());
        let missing = Some("there is no file /nowhere/x.yaml".to_owned());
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

    /// What kubectl would read of the files that a command is given.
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
        // what is read for the question is read there too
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
            // the name of a tool, and not `reboot` in other letters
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
