//! A local Git checkout.

use std::{
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use super::{
    git::{self, GitError},
    version::{FileKind, VersionFiles},
};
use crate::text::git_url::{same_repository, without_credentials};

/// The working tree of a Git repository, or one version of its files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Checkout {
    root: PathBuf,
    version: Option<Arc<VersionFiles>>,
}

impl Checkout {
    /// Opens the checkout that contains `dir`.
    pub(crate) fn open(dir: &Path) -> Result<Self, GitError> {
        match git::run(dir, &["rev-parse", "--show-toplevel"]) {
            Ok(output) => {
                let root = PathBuf::from(output.trim_end_matches(['\r', '\n']));
                Ok(Self::at(&root.canonicalize().unwrap_or(root)))
            }
            Err(GitError::Failed { message, .. }) if message.contains("not a git repository") => {
                Err(GitError::NotACheckout(dir.into()))
            }
            Err(err) => Err(err),
        }
    }

    /// Takes a directory as the root, for reading files without git.
    pub(crate) fn at(root: &Path) -> Self {
        Self {
            root: root.into(),
            version: None,
        }
    }

    /// Shows the files of a version in place of those on the disk.
    pub(in crate::gitops) fn showing(root: &Path, version: VersionFiles) -> Self {
        Self {
            root: root.into(),
            version: Some(version.into()),
        }
    }

    pub(in crate::gitops) fn version(&self) -> Option<&VersionFiles> {
        self.version.as_deref()
    }

    pub(in crate::gitops) fn version_mut(&mut self) -> Option<&mut VersionFiles> {
        self.version.as_mut().map(Arc::make_mut)
    }

    /// Returns the version that has a path. An absolute one is in the chart cache.
    fn version_with(&self, path: &str) -> Option<&VersionFiles> {
        if path.starts_with('/') {
            None
        } else {
            self.version()
        }
    }

    /// Returns what a path is, without following a link at its end.
    pub(in crate::gitops) fn kind(&self, path: &str) -> Option<FileKind> {
        match self.version_with(path) {
            Some(version) => version.kind(path),
            None => FileKind::on_disk(&self.root.join(path)),
        }
    }

    /// Returns what a path leads to.
    pub(in crate::gitops) fn target_kind(&self, path: &str) -> Option<FileKind> {
        match self.version_with(path) {
            Some(version) => version.kind(&version.follow(path).ok()??),
            None => FileKind::on_disk(&self.root.join(path).canonicalize().ok()?),
        }
    }

    /// Returns the path that a link leads to, or `None` if that is outside.
    pub(in crate::gitops) fn follow(&self, link: &str) -> io::Result<Option<String>> {
        if let Some(version) = self.version_with(link) {
            return version.follow(link);
        }
        let target = self.root.join(link).canonicalize()?;
        let inside = target.strip_prefix(&self.root).ok();
        Ok(inside.and_then(Path::to_str).map(String::from))
    }

    pub(in crate::gitops) fn contents(&self, file: &str) -> io::Result<Vec<u8>> {
        match self.version_with(file) {
            Some(version) => {
                version.contents(&version.follow(file)?.ok_or(io::ErrorKind::NotFound)?)
            }
            None => fs::read(self.root.join(file)),
        }
    }

    pub(super) fn names_in(&self, dir: &str) -> io::Result<Vec<String>> {
        if let Some(version) = self.version_with(dir) {
            return Ok(version.names_in(&version.follow(dir)?.ok_or(io::ErrorKind::NotFound)?));
        }
        let entries = fs::read_dir(self.root.join(dir))?;
        Ok(entries
            .filter_map(|entry| entry.ok()?.file_name().into_string().ok())
            .collect())
    }

    /// The top directory, without symbolic links.
    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the name and the URL, without credentials, of each remote. A remote is listed with
    /// each of its URLs: as configured, and as rewritten by `insteadOf`.
    pub(crate) fn remotes(&self) -> Result<Vec<(String, String)>, GitError> {
        let pattern = r"^remote\..*\.url$";
        let configured = git::query(&self.root, &["config", "--get-regexp", pattern])?;
        let configured = configured.unwrap_or_default();
        let configured = configured.lines().filter_map(|line| {
            let (key, url) = line.split_once(' ')?;
            Some((key.strip_prefix("remote.")?.strip_suffix(".url")?, url))
        });
        let effective = git::run(&self.root, &["remote", "-v"])?;
        let effective = effective.lines().filter_map(|line| {
            let (name, rest) = line.split_once('\t')?;
            rest.split_once(" (fetch)").map(|(url, _)| (name, url))
        });
        let mut remotes = Vec::new();
        for (name, url) in configured.chain(effective) {
            let remote = (name.to_owned(), without_credentials(url));
            if !remotes.contains(&remote) {
                remotes.push(remote);
            }
        }
        Ok(remotes)
    }

    /// Returns the name of the remote that is this repository.
    pub(crate) fn remote_for(&self, url: &str) -> Result<Option<String>, GitError> {
        let mut remotes = self.remotes()?.into_iter();
        let remote = remotes.find(|(_, remote)| same_repository(remote, url));
        Ok(remote.map(|(name, _)| name))
    }

    /// Returns the current branch, or `None` if HEAD is detached.
    pub(crate) fn branch(&self) -> Result<Option<String>, GitError> {
        let name = git::query(&self.root, &["symbolic-ref", "--quiet", "HEAD"])?;
        Ok(name.map(|name| name.trim_start_matches("refs/heads/").to_owned()))
    }

    /// Returns the full ID of the current commit.
    pub(crate) fn head(&self) -> Result<String, GitError> {
        let id = git::run(&self.root, &["rev-parse", "--verify", "HEAD"])?;
        Ok(id.trim_end().to_owned())
    }

    /// Returns the contents of a file in a commit, as a checkout would have them, if the commit has it.
    pub(crate) fn file_at(&self, commit: &str, file: &str) -> Result<Option<String>, GitError> {
        let name = format!("{commit}:{file}");
        let exists = git::query(&self.root, &["rev-parse", "--verify", "--quiet", &name])?;
        exists
            .map(|_| git::run(&self.root, &["cat-file", "--filters", &name]))
            .transpose()
    }

    /// Whether it has the commit with this ID.
    pub(crate) fn has_commit(&self, id: &str) -> bool {
        id.len() >= 40
            && id.bytes().all(|byte| byte.is_ascii_hexdigit())
            && git::run(&self.root, &["cat-file", "-e", id]).is_ok()
    }

    /// Returns those of `files`, relative to the root, that are changed, staged, untracked or ignored.
    pub(crate) fn dirty(&self, files: &[impl AsRef<str>]) -> Result<Vec<String>, GitError> {
        if files.is_empty() {
            return Ok(Vec::new());
        }
        let mut args = vec![
            "--literal-pathspecs",
            "status",
            "--porcelain",
            "-z",
            "--no-renames",
            "--untracked-files=all",
            "--ignored",
            "--",
        ];
        args.extend(files.iter().map(AsRef::as_ref));
        let status = git::run(&self.root, &args)?;
        let entries = status.split('\0').filter_map(|entry| entry.get(3..));
        Ok(entries.map(str::to_owned).collect())
    }
}

/// What the checkout knows of its remotes, as of the last fetch.
impl Checkout {
    /// Returns the commit that a revision names.
    pub(crate) fn commit(&self, revision: &str) -> Option<String> {
        let commit = format!("{revision}^{{commit}}");
        git::query(
            &self.root,
            &[
                "rev-parse",
                "--verify",
                "--quiet",
                "--end-of-options",
                &commit,
            ],
        )
        .ok()?
    }

    pub(crate) fn default_branch(&self, remote: &str) -> Option<String> {
        let prefix = format!("refs/remotes/{remote}/");
        let named = git::query(
            &self.root,
            &["symbolic-ref", "--quiet", &format!("{prefix}HEAD")],
        );
        let named = named
            .ok()
            .flatten()
            .and_then(|name| name.strip_prefix(&prefix).map(String::from));
        named.or_else(|| {
            let mut usual = ["main", "master"].into_iter().map(String::from);
            usual.find(|name| self.commit(&format!("{prefix}{name}")).is_some())
        })
    }

    /// Returns the commit of a remote's branch. `HEAD` is its default branch.
    pub(crate) fn remote_commit(&self, remote: &str, branch: &str) -> Option<String> {
        let branch = match branch {
            "HEAD" => self.default_branch(remote)?,
            branch => branch.into(),
        };
        self.commit(&format!("refs/remotes/{remote}/{branch}"))
    }

    pub(crate) fn merge_base(&self, one: &str, other: &str) -> Option<String> {
        git::query(&self.root, &["merge-base", one, other]).ok()?
    }
}
