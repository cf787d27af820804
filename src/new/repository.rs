//! Finds the directory to write to, and the repository that Argo CD will read it from.

use std::path::{Path, PathBuf};

use super::options::CommonArgs;
use crate::{
    config,
    context::Ctx,
    domain::Declared,
    gitops::{Checkout, same_repository, without_credentials},
    new::scaffold::{Destination, ScaffoldError},
};

/// Returns the URL and the directory of each checkout in the profile and in the configuration.
fn configured(ctx: &Ctx) -> Vec<(String, PathBuf)> {
    let git = &ctx.profile.git;
    let of_profile = (!git.checkout.is_empty()).then(|| {
        (
            git.repository.clone(),
            config::expand(Path::new(&git.checkout)),
        )
    });
    let entries = ctx.config.repository.iter();
    of_profile
        .into_iter()
        .chain(entries.map(|entry| (entry.url.clone(), entry.directory(&ctx.config_file))))
        .collect()
}

/// Returns `--repo`, or the profile's checkout, or the current directory if that is in a checkout, or
/// the configuration's checkout.
pub(super) fn directory(args: &CommonArgs, ctx: &Ctx) -> Result<PathBuf, ScaffoldError> {
    let mut known = configured(ctx);
    if let Some(directory) = &args.repo {
        return Ok(directory.clone());
    }
    if !ctx.profile.git.checkout.is_empty() {
        known.truncate(1);
    } else if Checkout::open(Path::new("."))
        .is_ok_and(|here| here.remotes().is_ok_and(|remotes| !remotes.is_empty()))
    {
        known.clear();
    } else if let Some(wanted) = &args.repo_url {
        known.retain(|(url, _)| same_repository(url, wanted));
    }
    known.dedup_by_key(|(_, directory)| directory.clone());
    match &known[..] {
        [] => Ok(".".into()),
        [(_, directory)] => Ok(directory.clone()),
        _ => Err(ScaffoldError::Missing {
            flag: "--repo",
            reason: "the configuration has several checkouts",
        }),
    }
}

/// Returns the destination of the files in `directory`, which need not be in a Git checkout.
pub(super) fn destination(
    args: &CommonArgs,
    ctx: &Ctx,
    directory: &Path,
    neighbours: &[Declared],
) -> Result<Destination, ScaffoldError> {
    let checkout = Checkout::open(directory).ok();
    let remotes = checkout.as_ref().and_then(|one| one.remotes().ok());
    let url = args.repo_url.clone().or_else(|| {
        let git = &ctx.profile.git;
        // The remote of a configured checkout may be an SSH alias or a mirror.
        let known = configured(ctx).into_iter().find(|(url, checkout)| {
            args.repo.is_none() && !url.is_empty() && checkout == directory
        });
        let url = match known {
            Some((url, _)) => url,
            None => own_url(&git.repository, &remotes.unwrap_or_default())?,
        };
        // Argo CD finds credentials by the form of the URL.
        Some(forms_of(&url, neighbours).into_iter().next().unwrap_or(url))
    });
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
        folder: args.folder.clone(),
        overlay: args.overlay.clone(),
        repository: without_credentials(&url),
        repository_forms: forms_of(&url, neighbours),
        revision: args.revision.clone(),
        subdirectory: subdirectory.unwrap_or_default(),
        project: args.project.clone(),
        argocd_namespace: args.argocd_namespace.clone(),
    })
}

/// Returns the profile's URL, unless the checkout is a clone of another repository. Then it is the URL
/// of `origin`, or of the only remote.
fn own_url(in_profile: &str, remotes: &[(String, String)]) -> Option<String> {
    let only = remotes
        .first()
        .filter(|(first, _)| remotes.iter().all(|(name, _)| name == first));
    let origin = remotes.iter().find(|(name, _)| name == "origin");
    let is_clone = remotes
        .iter()
        .any(|(_, url)| same_repository(in_profile, url));
    match origin.or(only) {
        Some((_, url)) if !is_clone => Some(url.clone()),
        _ => (!in_profile.is_empty()).then(|| in_profile.to_owned()),
    }
}

/// Returns the forms in which the Applications and ApplicationSets write a URL.
fn forms_of(url: &str, neighbours: &[Declared]) -> Vec<String> {
    let sources = neighbours.iter().flat_map(|one| {
        ["/spec", "/spec/template/spec"]
            .into_iter()
            .flat_map(move |spec| {
                let source = one.manifest.pointer(&format!("{spec}/source"));
                source
                    .into_iter()
                    .chain(one.items(&format!("{spec}/sources")))
            })
    });
    let urls = sources.filter_map(|source| source["repoURL"].as_str());
    let urls = urls.filter(|other| same_repository(url, other));
    urls.map(str::to_owned).collect()
}
