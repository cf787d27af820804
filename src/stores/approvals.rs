//! The approved commands of the profile and of the user.

use std::path::PathBuf;

use crate::{
    config::{self, Config, Paths},
    context::Ctx,
    file_error::FileError,
    journal::Registry,
    output::{exit::Exit, print::complain},
};

/// Returns the approved commands of the profile and of the user, and warns about malformed lines.
///
/// # Errors
/// [`Exit::Unreadable`] after the reason was printed.
pub(crate) fn registry(ctx: &Ctx) -> Result<Registry, Exit> {
    let registry = approved(ctx).map_err(|err| {
        complain!("redbutton: {err}");
        Exit::Unreadable
    })?;
    let path = registry_file(ctx);
    for line in registry.malformed() {
        complain!("redbutton: {}:{line}", path.display());
    }
    Ok(registry)
}

/// Like [`registry`], but prints nothing.
///
/// # Errors
/// If the user's list cannot be read.
pub(crate) fn approved(ctx: &Ctx) -> Result<Registry, FileError> {
    let path = registry_file(ctx);
    let user_list = Registry::read(&path).map_err(|err| FileError::new(&path, err))?;
    Ok(Registry::bundled(&ctx.profile.approved).and(user_list))
}

fn registry_file(ctx: &Ctx) -> PathBuf {
    file_of(&ctx.config, &ctx.paths)
}

/// Returns the user's list.
pub(crate) fn file_of(config: &Config, paths: &Paths) -> PathBuf {
    let named = config.journal.approved.as_deref();
    named.map_or_else(|| paths.config.join("approved.txt"), config::expand)
}

/// Appends a pattern to the user's list of approved commands.
pub(crate) fn learn(ctx: &Ctx, pattern: &str, reason: &str) -> Result<(), FileError> {
    let file = registry_file(ctx);
    let date = ctx.now().strftime("%Y-%m-%d").to_string();
    Registry::append(&file, pattern, &date, reason).map_err(|err| FileError::new(&file, err))
}
