//! Takes back a part of a commit. All its hunks are reverted first, and then each is left out without which
//! the wanted fields are still rendered. That needs no knowledge of the tool or of the files' formats.

use serde_json::Value;

use super::{
    hunks::FileHunks,
    log::{AppHistory, by_name},
};
use crate::{
    domain::{
        ObjectRef,
        declared::manifest::Rendered,
        edit::{EditOp, FieldEdit, FieldPath, Revert},
        short_revision,
    },
    gitops::{
        blockers,
        comparison::{
            scratch::Scratch,
            tree::{Tree, Version},
        },
        error::SourceError,
        git,
        patch::{Location, Patch},
        rendering::Build,
    },
};

/// Each hunk costs a build.
const MAX_HUNKS: usize = 200;

type ChangedFiles = Vec<(String, FileHunks)>;

fn values(objects: &Rendered, revert: &Revert) -> Vec<Option<Value>> {
    revert
        .fields
        .iter()
        .map(|(object, path)| path.get(objects.get(object)?).cloned())
        .collect()
}

impl AppHistory {
    pub(crate) fn revert(&mut self, revert: &Revert) -> Result<Patch, SourceError> {
        let refusal = |reason: String| SourceError::NotRevertible {
            commit: short_revision(&revert.commits[1]),
            reason,
        };
        let earlier = self.build_at(&revert.commits[0])?;
        let earlier = earlier
            .as_ref()
            .as_ref()
            .map_err(|err| refusal(format!("the commit before it does not build: {err}")))?;
        let mut scratch = Scratch::of(self.checkout.root(), &self.branch, &self.checkouts)?;
        let mut files = self.changed_files(&revert.commits, &scratch)?;
        if files
            .iter()
            .map(|(_, file)| file.hunks.len())
            .sum::<usize>()
            > MAX_HUNKS
        {
            return Err(refusal(format!(
                "it has more than {MAX_HUNKS} changes: use git revert"
            )));
        }
        // Argo CD may lack a build option that the commit began to need.
        let builds_there =
            |build: &Build| !revert.fields.is_empty() || build.needs.len() <= earlier.needs.len();
        let mut try_out = |files: &ChangedFiles| {
            files
                .iter()
                .try_for_each(|(name, file)| scratch.write(name, file.reverted()))?;
            Ok::<_, SourceError>(
                scratch
                    .renderer()
                    .build(&self.app)
                    .ok()
                    .filter(builds_there)
                    .map(|build| values(&by_name(&build), revert)),
            )
        };
        let (current, exact) = (
            try_out(&Vec::new())?,
            Some(values(&by_name(earlier), revert)),
        );
        if current == exact {
            return Err(SourceError::AlreadyFixed {
                place: "the checkout".into(),
            });
        }
        // Later commits may have changed other lines of a file that is the value of one field.
        let goal = try_out(&files)?;
        if goal != exact {
            if let Some((name, _)) = files.iter().find(|(_, file)| file.has_conflict) {
                return Err(refusal(format!(
                    "its lines in {name} have been changed or moved since, so edit them by hand"
                )));
            }
            if goal.is_none() || goal == current {
                return Err(refusal(
                    "later changes depend on it or override it, so edit the files by hand".into(),
                ));
            }
        }
        reduce(&mut files, &mut |files| Ok(try_out(files)? == goal))?;
        try_out(&files)?;
        for (pvc, pv) in &revert.volumes {
            scratch.edit(
                &self.app,
                pvc,
                &[FieldEdit {
                    path: FieldPath::of(&["spec", "volumeName"]),
                    op: EditOp::Set(pv.as_str().into()),
                }],
            )?;
        }
        self.patch_of(scratch)
    }

    /// Edits one of the Application's objects, whether or not the cluster has it.
    pub(crate) fn repair(
        &self,
        object: &ObjectRef,
        edits: &[FieldEdit],
    ) -> Result<Patch, SourceError> {
        let mut scratch = Scratch::of(self.checkout.root(), &self.branch, &self.checkouts)?;
        scratch.edit(&self.app, object, edits)?;
        self.patch_of(scratch)
    }

    pub(crate) fn location(&self, (file, line): (String, usize)) -> Location {
        Location {
            repository: self.source.repository(),
            revision: self.source.revision().into(),
            checkout: self.checkout.root().into(),
            file,
            line,
        }
    }

    fn patch_of(&self, scratch: Scratch<'_>) -> Result<Patch, SourceError> {
        let mut patch = Patch::of_files(self.location(Default::default()), scratch.into_changes())?;
        patch.blockers = [
            blockers::of_files(&self.checkout, &patch.files)?,
            blockers::of_revision(&self.checkout, &self.source)?,
        ]
        .concat();
        Ok(patch)
    }

    fn changed_files(
        &self,
        [parent, commit]: &[String; 2],
        scratch: &Scratch<'_>,
    ) -> Result<ChangedFiles, SourceError> {
        let root = self.checkout.root();
        let (before, after) = (
            Tree::open(root, &Version::Commit(parent.clone()))?,
            Tree::open(root, &Version::Commit(commit.clone()))?,
        );
        let list = [
            "diff",
            "--name-only",
            "--no-renames",
            "-z",
            parent,
            commit,
            "--",
        ]
        .map(String::from);
        let names = git::run(
            root,
            &[
                list.to_vec(),
                self.pathspecs(&before),
                self.pathspecs(&after),
            ]
            .concat(),
        )?;
        Ok(names
            .split_terminator('\0')
            .map(|name| {
                (
                    name.into(),
                    FileHunks::new(&before.read(name), &after.read(name), scratch.read(name)),
                )
            })
            .collect())
    }
}

/// Leaves out files and then single hunks, until all that are left are needed.
fn reduce(
    files: &mut ChangedFiles,
    is_enough: &mut dyn FnMut(&ChangedFiles) -> Result<bool, SourceError>,
) -> Result<(), SourceError> {
    let mut has_shrunk = true;
    while std::mem::take(&mut has_shrunk) {
        for at in 0..files.len() {
            let count = files[at].1.hunks.len();
            let whole = (count > 1).then_some(0..count);
            for range in whole
                .into_iter()
                .chain((0..count).rev().map(|hunk| hunk..hunk + 1))
            {
                let kept = files[at].1.hunks.clone();
                if kept.is_empty() {
                    break;
                }
                files[at].1.hunks.drain(range);
                if is_enough(files)? {
                    has_shrunk = true;
                } else {
                    files[at].1.hunks = kept;
                }
            }
        }
    }
    Ok(())
}
