//! Installs the pre-push hook, for `check` and `init`.

use std::{
    env,
    path::{Path, PathBuf, absolute},
};

use crate::{
    context::Ctx,
    gate::git::hook::{Hook, HookError},
};

/// Installs the hook with these options, and with those that select the cluster. Returns its file.
pub(super) fn install(
    ctx: &Ctx,
    checkout: &Path,
    mut options: Vec<String>,
) -> Result<PathBuf, HookError> {
    let globals = &ctx.globals;
    if !globals.demo {
        for (flag, path) in [
            ("--config", &globals.config),
            ("--kubeconfig", &globals.kubeconfig),
            ("--dump", &globals.dump),
        ] {
            options.extend(
                path.iter()
                    .flat_map(absolute)
                    .map(|path| format!("{flag}={}", path.display())),
            );
        }
    }
    for (flag, value) in [
        ("--context", &globals.context),
        ("--profile", &globals.profile),
    ] {
        options.extend(value.iter().map(|value| format!("{flag}={value}")));
    }
    let hook = Hook::of(checkout)?;
    hook.install(
        &env::current_exe().unwrap_or_default(),
        &options,
        ctx.read_only_by_choice(globals.context.as_deref().unwrap_or_default()),
    )?;
    Ok(hook.path)
}
