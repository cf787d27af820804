//! Lists and renders the commits that changed the files of an Application.

use std::{collections::BTreeMap, sync::Arc};

use serde_json::Value;

use crate::{
    domain::{
        BeforeAfter, Time,
        declared::manifest::{Rendered, object_of, without_hash},
        edit::FieldPath,
        json::{items, text},
        short_revision,
    },
    gitops::{
        comparison::{
            app_diff::{BuildError, Built},
            branch::Branch,
            destination::{IfUnfollowed, Revisions},
            render::TreeRenderer,
            tree::{Tree, Version},
            walk::{AppScope, RepoDiff},
        },
        error::SourceError,
        kustomize,
        patch::compare::covers,
        repository::{checkout::Checkout, checkouts::Checkouts, git},
        source::{application::AppSource, rendering::Build},
    },
};

/// The number of an Application's commits that are read.
pub(super) const MAX_COMMITS: usize = 20;

/// A commit on the branch that Argo CD follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LoggedCommit {
    pub id: String,
    /// What the branch had before it. Empty if the checkout has nothing older.
    pub parent: String,
    pub subject: String,
    pub at: Time,
    is_merge: bool,
}

/// The history of an Application in a checkout, up to the commit that Argo CD has.
pub(crate) struct AppHistory {
    pub app: Value,
    pub head: String,
    /// The followed branch of the remote, as of the last fetch.
    pub(super) remote_tip: Option<String>,
    pub(super) checkout: Checkout,
    /// These leave the schemas of CRDs out, so their objects are only for comparing.
    pub(super) checkouts: Checkouts,
    pub(super) whole_checkouts: Checkouts,
    pub(super) source: AppSource,
    pub(super) branch: Branch,
    /// What was rendered, by commit.
    builds: BTreeMap<String, Arc<Built>>,
}

impl AppHistory {
    /// Returns `None` for an Application without a source in Git.
    pub(crate) fn open(checkouts: &Checkouts, app: &Value) -> Result<Option<Self>, SourceError> {
        let sources = AppSource::all(app);
        let Some(source) = sources.iter().find(|source| source.chart().is_none()) else {
            return Ok(None);
        };
        let (checkout, _) = checkouts.choose(source, &sources)?;
        let name = source.revision().trim_start_matches("refs/heads/");
        let remote = checkout.remote_for(&source.repository())?;
        let remote_tip = checkout.remote_commit(remote.as_deref().unwrap_or("origin"), name);
        let head = if checkout.has_commit(&source.synced) {
            Some(source.synced.clone())
        } else if ["", source.revision()].contains(&&*source.synced) {
            // Argo CD records no commit if it cannot render it.
            remote_tip.clone()
        } else {
            None
        };
        Ok(Some(Self {
            app: app.clone(),
            head: head.ok_or_else(|| SourceError::CommitMissing(short_revision(&source.synced)))?,
            branch: Branch {
                urls: vec![source.repository()],
                name: name.into(),
                is_default: name == "HEAD",
            },
            remote_tip,
            checkout,
            checkouts: Checkouts {
                builds: checkouts.builds.leaving_schemas_out(),
                ..checkouts.clone()
            },
            whole_checkouts: checkouts.clone(),
            source: source.clone(),
            builds: BTreeMap::new(),
        }))
    }

    fn renderer<'a>(&'a self, tree: &'a Tree) -> TreeRenderer<'a> {
        TreeRenderer {
            tree,
            branch: &self.branch,
            checkouts: &self.checkouts,
            changed: &[],
        }
    }

    /// Returns the paths that the Application reads in a tree, in the form that Git takes.
    pub(super) fn pathspecs(&self, tree: &Tree) -> Vec<String> {
        let inputs = self.renderer(tree).inputs(&self.app);
        inputs
            .iter()
            .map(|path| format!(":(literal)./{path}"))
            .collect()
    }

    pub(super) fn log(
        &self,
        options: &[&str],
        paths: &[String],
    ) -> Result<Vec<LoggedCommit>, SourceError> {
        let mut args = [
            &[
                "log",
                "--no-show-signature",
                "--no-follow",
                "--format=%H%x00%P%x00%ct%x00%s",
            ],
            options,
            &["--"],
        ]
        .concat();
        args.extend(paths.iter().map(String::as_str));
        let parse = |line: &str| {
            let [id, parents, at, subject] = line.splitn(4, '\0').collect::<Vec<_>>()[..] else {
                return None;
            };
            Some(LoggedCommit {
                id: id.into(),
                parent: parents.split(' ').next()?.into(),
                subject: subject.into(),
                at: Time::from_second(at.parse().ok()?).ok()?,
                is_merge: parents.contains(' '),
            })
        };
        Ok(git::run(self.checkout.root(), &args)?
            .lines()
            .filter_map(parse)
            .collect())
    }

    pub(super) fn is_in(&self, commit: &str, later: &str) -> bool {
        self.checkout.has_commit(later)
            && git::run(
                self.checkout.root(),
                &["merge-base", "--is-ancestor", commit, later],
            )
            .is_ok()
    }

    /// Returns the commits that Argo CD has synced from this source, oldest first, with their times.
    fn syncs(&self) -> Vec<(&str, Option<Time>)> {
        let at = AppSource::all(&self.app)
            .iter()
            .position(|source| source.field == self.source.field)
            .unwrap_or_default();
        let syncs = items(&self.app["status"]["history"]).iter().map(|sync| {
            let started = sync.get("deployStartedAt").unwrap_or(&sync["deployedAt"]);
            (
                text(sync["revisions"].get(at).unwrap_or(&sync["revision"])),
                text(started).parse().ok(),
            )
        });
        syncs.filter(|(id, _)| id.len() >= 40).collect()
    }

    /// Returns the last commit that was synced, unless that is the head or is not in the checkout.
    pub(crate) fn last_synced(&self) -> Option<String> {
        let (id, _) = self.syncs().pop()?;
        (id != self.head && self.checkout.has_commit(id)).then(|| id.into())
    }

    /// Whether a commit is newer than the last one that was synced.
    pub(crate) fn is_unsynced(&self, commit: &LoggedCommit) -> bool {
        self.last_synced()
            .is_some_and(|synced| !self.is_in(&commit.id, &synced))
    }

    /// Returns the objects in two commits. One that does not build has none.
    pub(crate) fn objects_in(
        &mut self,
        commits: &BeforeAfter<String>,
    ) -> Result<BeforeAfter<Rendered>, SourceError> {
        let before = self.objects_at(&commits.before)?.unwrap_or_default();
        let after = self.objects_at(&commits.after)?.unwrap_or_default();
        Ok(BeforeAfter { before, after })
    }

    /// Returns the last commit that was synced and the head, if a commit between them has changed its files.
    pub(crate) fn since_last_sync(&self) -> Result<Option<BeforeAfter<String>>, SourceError> {
        let (commits, _) = self.commits()?;
        let newest = commits.into_iter().next();
        Ok(match (newest, self.last_synced()) {
            (Some(newest), Some(synced)) if self.is_unsynced(&newest) => {
                Some(BeforeAfter::new(synced, self.head.clone()))
            }
            _ => None,
        })
    }

    /// Returns when a commit reached the cluster or, if Argo CD does not tell, when it was made.
    pub(crate) fn deployed_at(&self, commit: &LoggedCommit) -> Time {
        let mut syncs = self.syncs().into_iter().enumerate();
        match syncs.find(|(_, (id, _))| self.is_in(&commit.id, id)) {
            // The oldest sync on record also has all that earlier ones brought.
            Some((at, (id, synced))) if at > 0 || id == commit.id => synced.unwrap_or(commit.at),
            _ => commit.at,
        }
    }

    /// Returns the commits that changed its files, newest first, and why older ones may be missing.
    pub(crate) fn commits(&self) -> Result<(Vec<LoggedCommit>, Option<String>), SourceError> {
        let paths = self.pathspecs(&Tree::at(self.checkout.root()));
        let mut all = self.log(
            &["--first-parent", &format!("-{MAX_COMMITS}"), &self.head],
            &paths,
        )?;
        let mut gap = (all.len() == MAX_COMMITS)
            .then(|| format!("only its last {MAX_COMMITS} commits were read"));
        if all.pop_if(|oldest| oldest.parent.is_empty()).is_some()
            && git::run(
                self.checkout.root(),
                &["rev-parse", "--is-shallow-repository"],
            )?
            .trim()
                == "true"
        {
            return Ok((
                all,
                Some("the checkout is a shallow clone: run git fetch --unshallow".into()),
            ));
        }
        // After a forced push, only Argo CD knows what the branch had.
        let mut later = &*self.head;
        for (id, _) in self
            .syncs()
            .into_iter()
            .rev()
            .filter(|(id, _)| *id != self.head)
        {
            if !self.checkout.has_commit(id) {
                gap = Some(format!(
                    "the checkout lacks commit {}, which Argo CD synced, as after a rewritten history",
                    short_revision(id)
                ));
                break;
            }
            if !self.is_in(id, later) {
                all.extend(
                    self.log(&["-1", later], &[])?
                        .into_iter()
                        .map(|commit| LoggedCommit {
                            parent: id.into(),
                            is_merge: false,
                            ..commit
                        }),
                );
                break;
            }
            later = id;
        }
        Ok((all, gap))
    }

    /// Returns the commits of the branch that a merge brought in, newest first.
    pub(crate) fn merged_by(&self, merge: &LoggedCommit) -> Result<Vec<LoggedCommit>, SourceError> {
        if !merge.is_merge {
            return Ok(Vec::new());
        }
        let range = format!("{}..{}", merge.parent, merge.id);
        self.log(
            &[
                "--no-merges",
                "--min-parents=1",
                &format!("-{MAX_COMMITS}"),
                &range,
            ],
            &self.pathspecs(&Tree::at(self.checkout.root())),
        )
    }

    pub(crate) fn build_at(&mut self, commit: &str) -> Result<Arc<Built>, SourceError> {
        if let Some(built) = self.builds.get(commit) {
            return Ok(built.clone());
        }
        let tree = Tree::open(self.checkout.root(), &Version::Commit(commit.into()))?;
        let built = Arc::new(self.renderer(&tree).build(&self.app));
        self.builds.insert(commit.into(), built.clone());
        Ok(built)
    }

    /// Returns the objects of a commit, or `None` if its files do not build.
    pub(crate) fn objects_at(&mut self, commit: &str) -> Result<Option<Rendered>, SourceError> {
        match &*self.build_at(commit)? {
            Ok(build) => Ok(Some(by_name(build))),
            Err(BuildError::Fails(_)) => Ok(None),
            Err(BuildError::Unknown(reason)) => Err(SourceError::Untraceable {
                what: format!("commit {}", short_revision(commit)),
                reason: reason.clone(),
            }),
        }
    }

    /// Returns the newest earlier commit in which some fields of an object are those of a live manifest.
    pub(crate) fn last_with(
        &mut self,
        live: &Value,
        fields: &[FieldPath],
    ) -> Result<Option<String>, SourceError> {
        let declared = |built: Arc<Built>| {
            built
                .as_ref()
                .as_ref()
                .ok()?
                .objects
                .iter()
                .find(|object| object_of(object) == object_of(live))
                .cloned()
        };
        let current = declared(self.build_at(&self.head.clone())?).unwrap_or_default();
        let (commits, _) = self.commits()?;
        for commit in commits {
            let Some(earlier) = declared(self.build_at(&commit.parent)?) else {
                continue;
            };
            let agrees = |path: &FieldPath| {
                path.get(&earlier).is_none_or(|value| {
                    covers(
                        path.key_names().pop().unwrap_or_default(),
                        path.get(live).unwrap_or_default(),
                        value,
                    )
                })
            };
            if fields.iter().all(agrees)
                && fields
                    .iter()
                    .any(|path| path.get(&earlier) != path.get(&current))
            {
                return Ok(Some(commit.parent));
            }
        }
        Ok(None)
    }

    /// Compares what this Application alone deploys from two versions.
    pub(crate) fn compare(&self, base: Version, head: Version) -> Result<RepoDiff, SourceError> {
        let revisions = Revisions {
            root: self.checkout.root().into(),
            base,
            head,
            branch: self.branch.clone(),
            if_unfollowed: IfUnfollowed::Unchanged,
        };
        RepoDiff::new(
            revisions,
            AppScope::Given,
            vec![self.app.clone()],
            self.whole_checkouts.clone(),
        )
    }
}

/// Leaves out what only follows from other objects: the hashes in generated names, and Helm's checksums.
pub(super) fn by_name(build: &Build) -> Rendered {
    let objects = build.objects.iter().cloned().map(|mut object| {
        kustomize::rename_references("", &mut object, &|_, name| {
            without_hash(name).map(String::from)
        });
        if let Some(plain) = without_hash(text(&object["metadata"]["name"])) {
            object["metadata"]["name"] = plain.into();
        }
        if let Some(Value::Object(annotations)) =
            object.pointer_mut("/spec/template/metadata/annotations")
        {
            annotations.retain(|key, _| !key.starts_with("checksum/"));
        }
        (object_of(&object), object)
    });
    objects.collect()
}
