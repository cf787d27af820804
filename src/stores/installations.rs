//! The record of each Argo CD in the selected cluster, for when the cluster cannot be read.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use crate::{
    config::expand,
    context::{Ctx, backends::kube_settings},
    domain::installation::Installations,
    gate::keep::choice::server_id,
    sources::{argocd, kube},
    text_file::{self, Mode},
};

const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
struct Stored {
    version: u32,
    installations: Installations,
}

/// A dump has no record.
fn file(ctx: &Ctx) -> Option<PathBuf> {
    if ctx.globals.dump.is_some() {
        return None;
    }
    let server = kube::context(&kube_settings(ctx)).ok()?.server;
    let name = format!("{}.json", server_id(&server));
    Some(ctx.paths.state.join("argocd").join(name))
}

/// Returns what was last read. A file that is damaged or of another version says nothing.
pub(crate) fn load(ctx: &Ctx) -> Installations {
    let bytes = file(ctx).and_then(|file| fs::read(file).ok());
    match bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()) {
        Some(Stored {
            version: VERSION,
            installations,
        }) => installations,
        _ => Installations::new(),
    }
}

/// Stores what has just been read. Without the file, the offline check only knows less.
pub(crate) fn save(ctx: &Ctx, installations: &Installations) {
    if load(ctx) == *installations {
        return;
    }
    let Some(file) = file(ctx) else {
        return;
    };
    let stored = Stored {
        version: VERSION,
        installations: installations.clone(),
    };
    let text = serde_json::json!(stored).to_string();
    if let Err(err) = text_file::replace(&file, &text, Mode::Fixed(0o600)) {
        tracing::warn!(%err, "the record of Argo CD cannot be stored");
    }
}

/// Whether the `argocd` command is logged in to a server that is not known to be this Argo CD.
pub(crate) fn is_cli_elsewhere(ctx: &Ctx, installations: &Installations) -> bool {
    let configured = ctx
        .config
        .argocd
        .iter()
        .map(|one| one.url.as_str().to_owned());
    let settings = installations.values().map(|one| &one.settings);
    let known = Vec::from_iter(configured.chain(settings.flat_map(|one| one.urls.clone())));
    let logged_in = || {
        let mut files = argocd::CLI_FILES.iter().map(|file| expand(Path::new(file)));
        argocd::cli_server(&files.find(|file| file.exists())?)
    };
    let named = env::var("ARGOCD_SERVER").ok().filter(|one| !one.is_empty());
    named
        .or_else(logged_in)
        .is_some_and(|server| !known.iter().any(|url| argocd::is_same_server(url, &server)))
}
