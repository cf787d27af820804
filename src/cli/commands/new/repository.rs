//! Finds the directory to write to, and the repository that Argo CD will read it from.

use std::path::{Path, PathBuf};

use super::args::CommonArgs;
use crate::{
    config,
    gitops::{Checkout, without_credentials},
    insight::scaffold::{Destination, ScaffoldError},
    runtime::context::Ctx,
};

/// Returns `--repo`, otherwise the profile's checkout, otherwise the current directory.
pub(super) fn directory(args: &CommonArgs, ctx: &Ctx) -> PathBuf {
    match (&args.repo, ctx.profile.git.checkout.as_str()) {
        (Some(directory), _) => directory.clone(),
        (None, "") => ".".into(),
        (None, checkout) => config::expand(Path::new(checkout)),
    }
}

/// Returns the destination of the files in `directory`, which need not be in a Git checkout.
pub(super) fn destination(
    args: &CommonArgs,
    ctx: &Ctx,
    directory: &Path,
) -> Result<Destination, ScaffoldError> {
    let checkout = Checkout::open(directory).ok();
    let in_profile = Some(&ctx.profile.git.repository).filter(|url| !url.is_empty());
    let url = args.repo_url.as_ref().or(in_profile).cloned();
    let url = url.or_else(|| remote(checkout.as_ref()?));
    let url = url.ok_or(ScaffoldError::Missing {
        flag: "--repo-url",
        reason: "the profile names no repository, and no Git remote was found",
    })?;
    let subdirectory = checkout.and_then(|checkout| {
        let absolute = directory.canonicalize().ok()?;
        Some(
            absolute
                .strip_prefix(checkout.root())
                .ok()?
                .to_str()?
                .to_owned(),
        )
    });
    Ok(Destination {
        name: args.name.clone(),
        namespace: ctx.globals.namespace.as_ref().unwrap_or(&args.name).clone(),
        is_namespace_given: ctx.globals.namespace.is_some(),
        overlay: args.overlay.clone(),
        repository: without_credentials(&url),
        revision: args.revision.clone(),
        subdirectory: subdirectory.unwrap_or_default(),
        project: args.project.clone(),
        argocd_namespace: args.argocd_namespace.clone(),
    })
}

/// Returns the URL of `origin`, otherwise that of the only remote.
fn remote(checkout: &Checkout) -> Option<String> {
    let remotes = checkout.remotes().ok()?;
    let only = (remotes.first()).filter(|(first, _)| remotes.iter().all(|(name, _)| name == first));
    let origin = remotes.iter().find(|(name, _)| name == "origin");
    origin.or(only).map(|(_, url)| url.clone())
}
