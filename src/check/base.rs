//! Finds the commits and the branch of a check, without asking the remote.

use std::path::Path;

use super::CheckError;
use crate::gitops::{
    Checkout,
    comparison::{Branch, IfUnfollowed, Revisions, Version},
    repository::git,
    without_credentials,
};

fn commit(checkout: &Checkout, revision: &str) -> Result<String, CheckError> {
    checkout
        .commit(revision)
        .ok_or_else(|| CheckError::NoCommit(revision.into()))
}

fn branch(checkout: &Checkout, remote: &str, name: &str) -> Result<Branch, CheckError> {
    Ok(Branch {
        urls: checkout
            .remotes()?
            .into_iter()
            .filter_map(|(name, url)| (name == remote).then_some(url))
            .collect(),
        name: name.into(),
        is_default: checkout
            .default_branch(remote)
            .is_none_or(|default| default == name),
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
    let local = checkout.branch()?.unwrap_or_default();
    let setting = |key: &str| {
        let value = git::run(
            checkout.root(),
            &["config", &format!("branch.{local}.{key}")],
        );
        value.ok().map(|value| value.trim().to_owned())
    };
    let remote = setting("remote").unwrap_or_else(|| "origin".into());
    let name = setting("merge").unwrap_or_else(|| local.clone());
    let branch = branch(&checkout, &remote, name.trim_start_matches("refs/heads/"))?;
    let head = commit(&checkout, "HEAD")?;
    let (base, if_unfollowed) = match base {
        Some(base) => (commit(&checkout, base)?, IfUnfollowed::Adopted),
        None => {
            let known = last_known(&checkout, &remote, &branch.name)
                .or_else(|| is_uncommitted.then(|| head.clone()));
            (known.ok_or(CheckError::NoUpstream)?, IfUnfollowed::Merged)
        }
    };
    Ok(Revisions {
        root: checkout.root().into(),
        base: Version::Commit(checkout.merge_base(&base, &head).unwrap_or(base)),
        head: if is_uncommitted {
            Version::WorkingTree(Vec::new())
        } else {
            Version::Commit(head)
        },
        branch,
        if_unfollowed,
    })
}

/// Returns where a remote branch was at the last fetch, or else the default branch.
fn last_known(checkout: &Checkout, remote: &str, name: &str) -> Option<String> {
    checkout
        .remote_commit(remote, name)
        .or_else(|| checkout.remote_commit(remote, "HEAD"))
}

/// A branch or a tag that Git is about to move.
pub(crate) struct PushedRef {
    pub revisions: Revisions,
    /// The commit that the remote has there, if the checkout lacks it.
    pub unfetched: Option<String>,
}

/// Describes one of the lines that Git gives to a pre-push hook. A ref that is deleted has no manifests.
pub(crate) fn pushed_ref(
    remote: &str,
    url: &str,
    line: &str,
) -> Result<Option<PushedRef>, CheckError> {
    let [.., head, name, old] = line.split(' ').collect::<Vec<_>>()[..] else {
        return Ok(None);
    };
    let is_nothing = |id: &str| id.bytes().all(|byte| byte == b'0');
    let (name, if_unfollowed) = match (
        name.strip_prefix("refs/heads/"),
        name.strip_prefix("refs/tags/"),
    ) {
        (Some(branch), _) => (branch, IfUnfollowed::Merged),
        (None, Some(tag)) => (tag, IfUnfollowed::Unchanged),
        (None, None) => return Ok(None),
    };
    if is_nothing(head) {
        return Ok(None);
    }
    let checkout = Checkout::open(Path::new("."))?;
    let mut branch = branch(&checkout, remote, name)?;
    branch.urls.push(without_credentials(url));
    branch.is_default &= if_unfollowed == IfUnfollowed::Merged;
    let known = checkout.commit(old);
    Ok(Some(PushedRef {
        unfetched: (known.is_none() && !is_nothing(old)).then(|| old.into()),
        revisions: Revisions {
            root: checkout.root().into(),
            base: known
                .or_else(|| last_known(&checkout, remote, name))
                .map_or(Version::Empty, Version::Commit),
            head: Version::Commit(commit(&checkout, head)?),
            branch,
            if_unfollowed,
        },
    }))
}
