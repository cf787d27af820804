//! Renders an Application at a commit that is about to be pushed, and at the commit that Argo CD
//! last compared. Commits are read from temporary copies, so uncommitted changes do not count.

use std::{
    collections::{BTreeMap, btree_map::Entry},
    ffi::OsStr,
    path::{Path, PathBuf},
};

use serde_json::Value;
use tempfile::TempDir;

use super::{
    application::AppSource,
    charts::{CacheMode, ChartCache},
    checkout::Checkout,
    checkouts::Checkouts,
    draft::Draft,
    error::SourceError,
    git,
    helm::Chart,
    kustomize::RENDERERS,
    origin::{self, Origin, untraceable},
    tool,
};
use crate::{
    domain::json::{items, text},
    text::git_url::same_repository,
};

/// A branch of a remote repository.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Branch {
    /// The URLs of the repository.
    pub urls: Vec<String>,
    pub name: String,
    /// Whether `HEAD` names it, or may.
    pub is_default: bool,
}

impl Branch {
    /// Whether a source with this repository and target revision follows the branch.
    pub(crate) fn is_followed_by(&self, repository: &str, revision: &str) -> bool {
        let is_named = match revision.strip_prefix("refs/heads/").unwrap_or(revision) {
            "" | "HEAD" => self.is_default,
            name => name == self.name,
        };
        is_named && self.urls.iter().any(|url| same_repository(url, repository))
    }
}

/// What a commit means for the manifests of an Application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ManifestDiff {
    /// The Application is Synced, and none of the files that it reads has changed.
    Untouched,
    Rendered {
        before: Vec<Value>,
        after: Vec<Value>,
    },
    /// The manifests cannot be rendered, for this reason.
    Unknown(String),
}

/// The commits of one checkout. Each is copied at most once.
pub(crate) struct Revisions<'a> {
    root: &'a Path,
    branch: &'a Branch,
    head: &'a str,
    charts: ChartCache,
    copies: BTreeMap<String, TempDir>,
}

impl<'a> Revisions<'a> {
    /// Prepares to render the commit `head`, to which `branch` is about to move. No chart is pulled.
    pub(crate) const fn new(
        root: &'a Path,
        branch: &'a Branch,
        head: &'a str,
        chart_cache: Option<PathBuf>,
    ) -> Self {
        Self {
            root,
            branch,
            head,
            charts: ChartCache {
                dir: chart_cache,
                mode: CacheMode::Pinned,
            },
            copies: BTreeMap::new(),
        }
    }

    /// Compares the manifests of an Application before and after the branch moves.
    pub(crate) fn diff(&mut self, application: &Value) -> ManifestDiff {
        self.try_diff(application)
            .unwrap_or_else(|err| ManifestDiff::Unknown(err.to_string()))
    }

    fn try_diff(&mut self, application: &Value) -> Result<ManifestDiff, SourceError> {
        let (sources, head) = (AppSource::all(application), self.head);
        let Some(followed) = sources.iter().find(|source| self.is_followed(source)) else {
            return Ok(ManifestDiff::Unknown("its sources have changed".into()));
        };
        let compared = followed.synced.as_str();
        if compared.is_empty() || !compared.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return Err(untraceable(followed, "Argo CD has compared no commit"));
        }
        let names = ["diff", "--name-only", "--no-renames", "-z"];
        let changed = git::run(self.root, &[&names[..], &[compared, head, "--"]].concat())?;
        let changed: Vec<&str> = changed.split_terminator('\0').collect();
        let root = self.copy(head)?;
        let checkouts = self.checkouts(&root, &sources);
        let may_differ = |source: &AppSource| {
            if self.is_followed(source) {
                let draft = checkouts.draft(Checkout::at(&root), application);
                !source.is_reference_only() && may_read(&checkouts, draft, source, &changed)
            } else {
                may_borrow(source, &changed)
            }
        };
        if application["status"]["sync"]["status"] == "Synced" && !sources.iter().any(may_differ) {
            return Ok(ManifestDiff::Untouched);
        }
        Ok(ManifestDiff::Rendered {
            after: self.render(application, &sources, head)?,
            before: self.render(application, &sources, compared)?,
        })
    }

    fn is_followed(&self, source: &AppSource) -> bool {
        source.chart().is_none()
            && self
                .branch
                .is_followed_by(&source.repository(), source.revision())
    }

    /// Renders every source with the tool that Argo CD uses. An approximation is an error.
    fn render(
        &mut self,
        application: &Value,
        sources: &[AppSource],
        commit: &str,
    ) -> Result<Vec<Value>, SourceError> {
        let mut in_git = sources.iter().filter(|source| source.chart().is_none());
        if let Some(other) = in_git.find(|source| !self.is_followed(source)) {
            return Err(untraceable(other, "it is not on the pushed branch"));
        }
        let root = self.copy(commit)?;
        let checkouts = self.checkouts(&root, sources);
        let mut objects = Vec::new();
        for source in sources.iter().filter(|source| !source.is_reference_only()) {
            let draft = checkouts.draft(Checkout::at(&root), application);
            let parameters = origin::parameter_file(&draft, source);
            let origin = match source.chart() {
                Some(_) => Chart::in_cache(&checkouts, application, source)?.into(),
                None => origin::open_in(&checkouts, draft, source)?,
            };
            let rendering = origin.source.render(&origin.draft, &RENDERERS)?;
            // only charts are rendered with that file
            let parameters = parameters.filter(|_| !rendering.tool.starts_with("helm"));
            if let Some(reason) = rendering.skipped.or(parameters) {
                return Err(untraceable(source, &reason));
            }
            objects.extend(rendering.objects);
        }
        Ok(objects)
    }

    /// Takes `root` as the checkout of each source that follows the branch. No plugin is known, because
    /// what the configuration declares for one is an approximation.
    fn checkouts(&self, root: &Path, sources: &[AppSource]) -> Checkouts {
        let followed = sources.iter().filter(|source| self.is_followed(source));
        Checkouts {
            configured: followed
                .map(|source| (source.repository(), root.into()))
                .collect(),
            charts: self.charts.clone(),
            ..Checkouts::default()
        }
    }

    /// Returns a directory with the files of a commit.
    fn copy(&mut self, commit: &str) -> Result<PathBuf, SourceError> {
        let copy = match self.copies.entry(commit.into()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(check_out(self.root, commit)?),
        };
        copy.path().canonicalize().map_err(SourceError::Copy)
    }
}

/// Checks out a commit in a temporary clone, without hooks and without downloading LFS files.
fn check_out(root: &Path, commit: &str) -> Result<TempDir, SourceError> {
    let copy = tool::private_dir()?;
    let clone = ["clone", "--quiet", "--shared", "--no-checkout", "--", "."].map(OsStr::new);
    git::run(root, &[&clone[..], &[copy.path().as_os_str()]].concat())?;
    let settings = [
        "core.hooksPath=/dev/null",
        "filter.lfs.process=",
        "filter.lfs.smudge=",
        "filter.lfs.required=false",
    ];
    let mut args: Vec<&str> = settings.into_iter().flat_map(|set| ["-c", set]).collect();
    args.extend(["checkout", "--quiet", "--force", "--detach", commit, "--"]);
    git::run(copy.path(), &args)?;
    Ok(copy)
}

/// Whether a source in the repository may read one of the changed files.
fn may_read(checkouts: &Checkouts, draft: Draft, source: &AppSource, changed: &[&str]) -> bool {
    let Ok(Origin { draft, source, .. }) = origin::open_in(checkouts, draft, source) else {
        return true;
    };
    let Some(paths) = source.inputs(&draft) else {
        return true;
    };
    let is_read = |file: &&str| paths.iter().any(|path| Path::new(file).starts_with(path));
    // A link may lie on the way to any of the paths.
    let is_link = |file: &&str| draft.on_disk(file).is_symlink();
    changed.iter().any(|file| is_read(file) || is_link(file))
}

/// Whether a source outside the branch may take one of the changed files from another source.
pub(super) fn may_borrow(source: &AppSource, changed: &[&str]) -> bool {
    let helm = &source.spec["helm"];
    let parameters = items(&helm["fileParameters"]).iter();
    let paths = items(&helm["valueFiles"]).iter();
    let paths = paths.chain(parameters.map(|parameter| &parameter["path"]));
    let mut borrowed = paths.filter_map(|path| text(path).strip_prefix('$')?.split_once('/'));
    borrowed.any(|(_, path)| {
        let is_literal = !path.contains(['$', '*', '?', '['])
            && path.split('/').all(|part| !matches!(part, "" | "." | ".."));
        !is_literal || changed.contains(&path)
    })
}
