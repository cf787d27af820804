//! Pushes the branch that an Application follows, and never by force.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use super::{
    GitChangeError,
    hook::{CHECKED_VARIABLE, checked_ref},
};
use crate::gitops::{Checkout, GitError, comparison::Branch, repository::git, without_credentials};

/// The time in which the remote must list its branches.
pub(super) const LIST_TIMEOUT: Duration = Duration::from_secs(20);
/// The time after which the outcome of a push is unknown.
const PUSH_TIMEOUT: Duration = Duration::from_secs(120);

/// The commits that a push sends, and where to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Push {
    pub root: PathBuf,
    remote: String,
    /// The remote's push URLs, without credentials.
    pub urls: Vec<String>,
    pub branch: Branch,
    /// The commit that the remote branch is at; empty for a new branch.
    pub base: String,
    /// The commit that it moves to.
    pub head: String,
    /// Newest first.
    pub commits: Vec<PushedCommit>,
}

/// A commit that the remote lacks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PushedCommit {
    /// Its short ID and its subject.
    pub title: String,
    /// The files that it adds or modifies.
    pub changed: Vec<String>,
    pub deleted: Vec<String>,
}

impl Push {
    /// Asks the remote for the followed branch, and lists the commits that it lacks. A `preview`
    /// stands for a commit that has yet to be made.
    pub(super) async fn read(
        root: &Path,
        (repository, revision): (&str, &str),
        preview: Option<String>,
    ) -> Result<Self, GitChangeError> {
        let checkout = Checkout::open(root)?;
        let root = checkout.root();
        let current = checkout.branch()?.ok_or(GitChangeError::Detached)?;
        let remote = checkout.remote_for(repository)?;
        let remote = remote.ok_or_else(|| GitChangeError::NoRemote(repository.into()))?;
        let (branch, base) = remote_branch(root, &remote, revision).await?;
        if branch != current {
            return Err(GitChangeError::OtherBranch {
                current,
                followed: branch,
            });
        }
        let is_preview = preview.is_some();
        let head = preview.map_or_else(|| checkout.head(), Ok)?;
        let name = format!("{remote}/{branch}");
        if head == base {
            return Err(GitChangeError::NothingToPush(name));
        }
        // This also fails if the remote's commit has not been fetched.
        if git::run(root, &["merge-base", "--is-ancestor", &base, &head]).is_err() {
            return Err(GitChangeError::Behind(name));
        }
        let mut commits = commits(root, &base, &head)?;
        // The real commit gets another ID.
        if is_preview
            && let Some(first) = commits.first_mut()
            && let Some((_, subject)) = first.title.split_once(' ')
        {
            first.title = format!("the new commit is \"{subject}\"");
        }
        let urls = git::run(
            root,
            &["remote", "get-url", "--push", "--all", "--", &remote],
        )?;
        let urls: Vec<String> = urls.lines().map(without_credentials).collect();
        let default = remote_branch(root, &remote, "HEAD").await.ok();
        let fetch_urls = checkout.remotes()?.into_iter();
        let fetch_urls = fetch_urls.filter_map(|(name, url)| (name == remote).then_some(url));
        let branch = Branch {
            urls: fetch_urls.chain(urls.iter().cloned()).collect(),
            is_default: default.is_none_or(|(name, _)| name == branch),
            name: branch,
        };
        Ok(Self {
            root: root.into(),
            urls,
            commits,
            remote,
            branch,
            base,
            head,
        })
    }

    /// Describes a branch that Git's dry run moves from the commit `base` to the revision `source`.
    pub(super) async fn reported(
        checkout: &Checkout,
        url: &str,
        branch: &str,
        base: &str,
        source: &str,
    ) -> Result<Self, GitChangeError> {
        let root = checkout.root();
        let url = without_credentials(url);
        let commit = format!("{source}^{{commit}}");
        let head = git::run(root, &["rev-parse", "--verify", &commit])?;
        let head = head.trim().to_owned();
        let remote = checkout.remote_for(&url)?.unwrap_or_else(|| url.clone());
        let default = remote_branch(root, &remote, "HEAD").await.ok();
        let configured = checkout
            .remotes()?
            .into_iter()
            .filter_map(|(name, url)| (name == remote).then_some(url));
        let urls = configured.chain([url.clone()]).collect();
        Ok(Self {
            root: root.into(),
            urls: vec![url],
            commits: commits(root, base, &head)?,
            remote,
            branch: Branch {
                urls,
                name: branch.into(),
                is_default: default.is_none_or(|(name, _)| name == branch),
            },
            base: base.into(),
            head,
        })
    }

    /// Returns the push of another commit with the same contents.
    pub(super) fn of_commit(self, head: String) -> Self {
        Self { head, ..self }
    }

    /// The remote branch, such as `origin/main`.
    pub(super) fn destination(&self) -> String {
        format!("{}/{}", self.remote, self.branch.name)
    }

    /// The arguments of `git`. They name a commit, so that later ones are not pushed with it.
    pub(super) fn arguments_for(&self, commit: &str) -> [String; 6] {
        let refspec = format!("{commit}:refs/heads/{}", self.branch.name);
        let tags = "--no-follow-tags";
        let submodules = "--recurse-submodules=no";
        ["push", tags, submodules, "--", &self.remote, &refspec].map(str::to_owned)
    }

    /// Checks that the push still sends exactly the listed commits.
    pub(super) async fn recheck(&self) -> Result<(), GitChangeError> {
        let (_, base) = remote_branch(&self.root, &self.remote, &self.branch.name).await?;
        if base != self.base {
            return Err(GitChangeError::RemoteMoved(self.destination()));
        }
        Ok(())
    }

    /// Pushes the commits.
    pub(super) async fn send(&self) -> Result<(), GitError> {
        let checked = [(CHECKED_VARIABLE, checked_ref(&self.head, &self.branch.name))];
        let sent = git::run_remote(
            &self.root,
            &self.arguments_for(&self.head),
            &checked,
            PUSH_TIMEOUT,
        )
        .await;
        sent.map(drop)
    }
}

/// Lists the commits after `base`, or those that no remote has if it is empty. For a merge, the files are
/// those that differ from every parent.
fn commits(root: &Path, base: &str, head: &str) -> Result<Vec<PushedCommit>, GitError> {
    let log = [
        "-c",
        "core.quotePath=false",
        "log",
        "--no-show-signature",
        "--format=%x00%h %s",
        "--name-status",
        "--no-renames",
        "-c",
        head,
        "--not",
        if base.is_empty() { "--remotes" } else { base },
        "--",
    ];
    let log = git::run(root, &log)?;
    let commits = log.split('\0').skip(1).map(|entry| {
        let mut lines = entry.lines();
        let mut commit = PushedCommit {
            title: lines.next().unwrap_or_default().into(),
            ..PushedCommit::default()
        };
        for (status, file) in lines.filter_map(|line| line.split_once('\t')) {
            if status.contains('D') {
                commit.deleted.push(file.into());
            } else {
                commit.changed.push(file.into());
            }
        }
        commit
    });
    Ok(commits.collect())
}

/// Returns the name and the commit of the remote branch that `revision` names.
async fn remote_branch(
    root: &Path,
    remote: &str,
    revision: &str,
) -> Result<(String, String), GitChangeError> {
    let named = revision.strip_prefix("refs/heads/").unwrap_or(revision);
    let reference = match named {
        "" | "HEAD" => "HEAD".to_owned(),
        branch => format!("refs/heads/{branch}"),
    };
    let args = ["ls-remote", "--symref", "--", remote, &reference];
    let listing = git::run_remote(root, &args, &[], LIST_TIMEOUT).await?;
    let mut branch = reference.strip_prefix("refs/heads/");
    let mut commit = None;
    // The pattern also matches longer names that end in it.
    let entries = listing.lines().filter_map(|line| line.split_once('\t'));
    for (value, _) in entries.filter(|(_, name)| *name == reference) {
        match value.strip_prefix("ref: refs/heads/") {
            Some(target) => branch = Some(target),
            None => commit = Some(value),
        }
    }
    let (branch, commit) = branch
        .zip(commit)
        .ok_or_else(|| GitChangeError::NotABranch {
            revision: revision.into(),
            remote: remote.into(),
        })?;
    Ok((branch.into(), commit.into()))
}
