//! Finds the commits and the branch of a check, without asking the remote.

use super::CheckError;
use crate::gitops::{
    Checkout,
    comparison::{Branch, Revisions, Version},
    git, without_credentials,
};
use std::path::Path;

fn ask(root: &Path, args: &[&str]) -> Option<String> {
    git::run(root, args)
        .ok()
        .map(|output| output.trim().to_owned())
        .filter(|output| !output.is_empty())
}

fn commit(root: &Path, revision: &str) -> Result<String, CheckError> {
    ask(
        root,
        &[
            "rev-parse",
            "--verify",
            "--quiet",
            "--end-of-options",
            &format!("{revision}^{{commit}}"),
        ],
    )
    .ok_or_else(|| CheckError::NoCommit(revision.into()))
}

/// Returns the default branch of a remote, as far as the checkout knows it.
fn default_branch(root: &Path, remote: &str) -> Option<String> {
    let prefix = format!("refs/remotes/{remote}/");
    let named = ask(root, &["symbolic-ref", "--quiet", &format!("{prefix}HEAD")])
        .and_then(|name| name.strip_prefix(&prefix).map(String::from));
    named.or_else(|| {
        ["main", "master"]
            .map(String::from)
            .into_iter()
            .find(|name| commit(root, &format!("{prefix}{name}")).is_ok())
    })
}

fn branch(checkout: &Checkout, remote: &str, name: &str) -> Result<Branch, CheckError> {
    Ok(Branch {
        urls: checkout
            .remotes()?
            .into_iter()
            .filter_map(|(name, url)| (name == remote).then_some(url))
            .collect(),
        name: name.into(),
        is_default: default_branch(checkout.root(), remote).is_none_or(|default| default == name),
    })
}

/// Describes a push of `HEAD`, or of the working tree. What only the base has is not taken for removed,
/// because a pull or a merge brings it in.
pub(crate) fn revisions_of_checkout(
    dir: &Path,
    base: Option<&str>,
    is_uncommitted: bool,
) -> Result<Revisions, CheckError> {
    let checkout = Checkout::open(dir)?;
    let (root, local) = (checkout.root(), checkout.branch()?.unwrap_or_default());
    let setting = |key: &str| ask(root, &["config", &format!("branch.{local}.{key}")]);
    let (remote, name) = (
        setting("remote").unwrap_or_else(|| "origin".into()),
        setting("merge").unwrap_or_else(|| local.clone()),
    );
    let branch = branch(&checkout, &remote, name.trim_start_matches("refs/heads/"))?;
    let head = commit(root, "HEAD")?;
    let base = match base {
        Some(base) => commit(root, base)?,
        None => last_known(root, &remote, &branch.name)
            .or_else(|| is_uncommitted.then(|| head.clone()))
            .ok_or(CheckError::NoUpstream)?,
    };
    Ok(Revisions {
        root: root.into(),
        base: Version::Commit(ask(root, &["merge-base", &base, &head]).unwrap_or(base)),
        head: if is_uncommitted {
            Version::WorkingTree(Vec::new())
        } else {
            Version::Commit(head)
        },
        branch,
        may_be_merged: true,
    })
}

/// Returns where a remote branch was at the last fetch, or else the default branch.
fn last_known(root: &Path, remote: &str, name: &str) -> Option<String> {
    let tracked = |name: &str| commit(root, &format!("refs/remotes/{remote}/{name}")).ok();
    tracked(name).or_else(|| tracked(&default_branch(root, remote)?))
}

/// Describes one of the lines that Git gives to a pre-push hook. A ref that is deleted has no manifests.
pub(crate) fn revisions_of_ref(
    remote: &str,
    url: &str,
    line: &str,
) -> Result<Option<Revisions>, CheckError> {
    let [.., head, name, base] = line.split(' ').collect::<Vec<_>>()[..] else {
        return Ok(None);
    };
    let name = name
        .strip_prefix("refs/heads/")
        .map(|name| (name, true))
        .or_else(|| Some((name.strip_prefix("refs/tags/")?, false)));
    let Some((name, is_branch)) = name.filter(|_| !head.trim_matches('0').is_empty()) else {
        return Ok(None);
    };
    let checkout = Checkout::open(Path::new("."))?;
    let root = checkout.root();
    let mut branch = branch(&checkout, remote, name)?;
    branch.urls.push(without_credentials(url));
    branch.is_default &= is_branch;
    let base = commit(root, base)
        .ok()
        .or_else(|| last_known(root, remote, name));
    Ok(Some(Revisions {
        root: root.into(),
        base: base.map_or(Version::Empty, Version::Commit),
        head: Version::Commit(commit(root, head)?),
        branch,
        may_be_merged: false,
    }))
}
