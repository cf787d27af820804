//! Finds the files of a source that does not follow the pushed branch: in the checkout, or by a fetch.

use std::{fs, path::Path, process::Command};

use sha2::{Digest, Sha256};

use super::{
    branch::{Branch, is_commit_id},
    tree::{Tree, Version},
};
use crate::{
    gitops::{
        repository::{checkout::Checkout, checkouts::Checkouts, git},
        source::{
            application::AppSource,
            tool::{self, CheckRun},
        },
    },
    text::git_url::{same_repository, without_credentials},
};

/// Returns the files of a source in Git, or why they are not at hand.
pub(super) fn files_of(
    source: &AppSource,
    root: &Path,
    branch: &Branch,
    checkouts: &Checkouts,
) -> Result<Checkout, String> {
    let open = |root: &Path, commit| {
        let tree = Tree::open(root, &Version::Commit(commit));
        tree.map(|tree| tree.checkout)
            .map_err(|err| err.to_string())
    };
    if let Some(commit) = commit_in(&Checkout::at(root), source, branch) {
        return open(root, commit);
    }
    let place = format!("{} at {}", source.describe(), source.revision());
    let Some(run) = checkouts.charts.fetching_run() else {
        return Err(format!(
            "{place} is not in the checkout (`--fetch` gets it)"
        ));
    };
    let dir = run.dir.join(hex::encode(Sha256::digest(format!(
        "{}\n{}",
        source.repository(),
        source.revision()
    ))));
    if !dir.exists() {
        fetch(source, &dir, run).map_err(|reason| {
            format!(
                "{place} could not be fetched: {}",
                without_credentials(&reason)
            )
        })?;
    }
    open(&dir, "FETCH_HEAD".into())
}

/// Returns the commit of a source, as of the last fetch.
fn commit_in(checkout: &Checkout, source: &AppSource, branch: &Branch) -> Option<String> {
    let repository = source.repository();
    let is_pushed_to = branch.is_in(&repository);
    let mut remotes = checkout.remotes().unwrap_or_default();
    remotes
        .retain(|(_, url)| same_repository(url, &repository) || is_pushed_to && branch.is_in(url));
    if remotes.is_empty() && !is_pushed_to {
        return None;
    }
    let name = source
        .revision()
        .trim_start_matches("refs/heads/")
        .trim_start_matches("refs/tags/");
    let as_id = || is_commit_id(name).then(|| checkout.commit(name))?;
    // A branch that the remote lacks may be part of the same push.
    let as_local = || is_pushed_to.then(|| checkout.commit(&format!("refs/heads/{name}")))?;
    remotes
        .iter()
        .find_map(|(remote, _)| checkout.remote_commit(remote, name))
        .or_else(|| checkout.commit(&format!("refs/tags/{name}")))
        .or_else(as_id)
        .or_else(as_local)
}

/// Fetches one commit into a new bare repository. Another thread may do the same, and either copy serves.
fn fetch(source: &AppSource, dir: &Path, run: &CheckRun) -> Result<(), String> {
    let staging = tool::private_dir(Some(run)).map_err(|err| err.to_string())?;
    git::run(
        staging.path(),
        &["init", "--quiet", "--bare", "--template="],
    )
    .map_err(|err| err.to_string())?;
    let mut command = Command::new("git");
    command
        .args([
            "--git-dir=.",
            "fetch",
            "--quiet",
            "--depth=1",
            "--no-tags",
            "--",
        ])
        .args([&source.repository(), source.revision()])
        .current_dir(staging.path());
    tool::download(&mut command, staging.path(), "it", Some(run))
        .ok_or("git is not installed")??;
    match fs::rename(staging.path(), dir) {
        Err(err) if !dir.exists() => Err(err.to_string()),
        _ => Ok(()),
    }
}
