//! Gives a child process its kubeconfig: the user's own if it is meant to change that, and otherwise one
//! that pins the context.

use std::{
    io,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::process::Command;

use crate::{
    context::{Ctx, backends::kube_settings},
    file_error::FileError,
    gate::command::{ClearedCommand, KubeconfigChange, kubeconfig_changes},
    sources::kube::{KubeSettings, KubeconfigRef, pointer, server_of},
};

/// Prepares a command, which has no arguments yet, to act on the `pinned` context.
pub(super) fn pass(
    command: &mut Command,
    (line, needs_shell): (&str, bool),
    ctx: &Ctx,
    pinned: Option<&KubeconfigRef>,
) -> io::Result<()> {
    let calls = kubeconfig_changes(line);
    let Some((change, pinned)) = calls.iter().find_map(|change| *change).zip(pinned) else {
        return set_kubeconfig(command, ctx, pinned);
    };
    // Other calls in the line were cleared for a namespace too.
    let is_current = current(ctx).is_some_and(|current| {
        if calls.contains(&None) {
            json!(current.kubeconfig) == json!(pinned.kubeconfig)
        } else {
            current.context == pinned.context
        }
    });
    if !is_current {
        let flag = flag_for(change, ctx, &pinned.context)?;
        if needs_shell && (flag.is_some() || calls.len() > 1) {
            let context = &pinned.context;
            return Err(io::Error::other(format!(
                "your kubeconfig is not at context {context} and this namespace: change it in a line of its own, without shell syntax"
            )));
        }
        command.args(flag);
    }
    set_kubeconfig(command, ctx, None)
}

/// Returns the flag that makes a change apply to a context other than the current one.
fn flag_for(change: KubeconfigChange, ctx: &Ctx, context: &str) -> io::Result<Option<String>> {
    Ok(match change {
        KubeconfigChange::Login {
            names_server: false,
        } => {
            let settings = KubeSettings {
                context: Some(context.into()),
                ..kube_settings(ctx)
            };
            Some(format!(
                "--server={}",
                server_of(&settings).map_err(io::Error::other)?
            ))
        }
        KubeconfigChange::Logout | KubeconfigChange::Project => {
            Some(format!("--context={context}"))
        }
        KubeconfigChange::Login { .. } | KubeconfigChange::UseContext | KubeconfigChange::Edit => {
            None
        }
    })
}

/// Returns the current context of the user's kubeconfig.
fn current(ctx: &Ctx) -> Option<KubeconfigRef> {
    pointer(&KubeSettings {
        context: None,
        namespace: None,
        ..kube_settings(ctx)
    })
    .ok()?
}

/// Returns the context to which the console reconnects after a command has succeeded, if any.
pub(crate) fn context_after(cleared: &ClearedCommand, ctx: &Ctx) -> Option<String> {
    match kubeconfig_changes(cleared.line())
        .into_iter()
        .flatten()
        .next_back()?
    {
        KubeconfigChange::Edit => None,
        KubeconfigChange::Logout => Some(cleared.context().into()),
        _ => Some(current(ctx)?.context),
    }
}

/// Removes the users that a login in a script or a shell has saved in the files that pin a context.
/// The files stay, because a running process would lose its context.
pub(crate) fn remove_credentials(ctx: &Ctx) {
    for entry in std::fs::read_dir(&ctx.paths.state)
        .into_iter()
        .flatten()
        .flatten()
    {
        let is_pin = entry
            .file_name()
            .to_str()
            .is_some_and(|name| name.starts_with("context-") && name.ends_with(".kubeconfig"));
        if is_pin && let Err(err) = remove_users(&entry.path()) {
            tracing::warn!(%err, "a context file may hold a token");
        }
    }
}

fn remove_users(file: &Path) -> io::Result<()> {
    let mut config: Value = crate::yaml::value(&std::fs::read_to_string(file)?).unwrap_or_default();
    if config["users"][0].is_null() {
        return Ok(());
    }
    config["users"] = json!([]);
    std::fs::write(file, config.to_string())
}

/// Sets `KUBECONFIG` so that every tool gets the context, even in a pipeline or script. With
/// several files, the first one that defines a context or sets the current context wins.
fn set_kubeconfig(
    command: &mut Command,
    ctx: &Ctx,
    context: Option<&KubeconfigRef>,
) -> io::Result<()> {
    let given = ctx.globals.kubeconfig.clone().map(PathBuf::into_os_string);
    let Some(pointer) = context else {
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
    let mut list: Vec<PathBuf> = vec![write_context_file(pointer, ctx)?];
    list.extend(rest.iter().flat_map(std::env::split_paths));
    let joined = std::env::join_paths(list).map_err(io::Error::other)?;
    command.env("KUBECONFIG", joined);
    Ok(())
}

fn write_context_file(context: &KubeconfigRef, ctx: &Ctx) -> io::Result<PathBuf> {
    let text = serde_json::to_string(&context.kubeconfig)?;
    // named by content hash: consoles on different contexts get different files, and identical
    // content shares one
    let hash = hex::encode(&Sha256::digest(&text)[..8]);
    let path = ctx.paths.state.join(format!("context-{hash}.kubeconfig"));
    let write = || {
        std::fs::create_dir_all(&ctx.paths.state)?;
        std::fs::write(&path, &text)?;
        // `oc login` in a shell saves its token in the first file of the list
        std::fs::set_permissions(&path, PermissionsExt::from_mode(0o600))
    };
    if !std::fs::read_to_string(&path).is_ok_and(|existing| existing == text) {
        write().map_err(|err| io::Error::other(FileError::new(&path, err)))?;
    }
    Ok(path)
}
