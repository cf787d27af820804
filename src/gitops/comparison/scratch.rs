//! The working tree, with changes that are tried out in memory.

use std::path::Path;

use serde_json::Value;

use super::{
    branch::Branch,
    render::TreeRenderer,
    tree::{Tree, Version},
    walk::RepoDiff,
};
use crate::{
    domain::{
        ObjectRef,
        declared::manifest::{kind, object_of},
        edit::{EditOp, FieldEdit, PathEdit, PathStep},
    },
    gitops::{
        error::SourceError,
        kustomize::{self, paths},
        origin::Origin,
        patch::FileChange,
        repository::{checkouts::Checkouts, draft::yaml_error},
        source::{
            application::AppSource,
            target::{Identity, Target},
            write_all,
        },
    },
    yaml,
};

pub(crate) struct Scratch<'a> {
    tree: Tree,
    branch: &'a Branch,
    checkouts: &'a Checkouts,
    changes: Vec<FileChange>,
}

impl RepoDiff {
    pub(crate) fn scratch(&self) -> Result<Scratch<'_>, SourceError> {
        Scratch::of(
            &self.revisions.root,
            &self.revisions.branch,
            &self.checkouts,
        )
    }
}

impl<'a> Scratch<'a> {
    pub(super) fn of(
        root: &Path,
        branch: &'a Branch,
        checkouts: &'a Checkouts,
    ) -> Result<Self, SourceError> {
        Ok(Self {
            tree: Tree::open(root, &Version::WorkingTree(Vec::new()))?,
            branch,
            checkouts,
            changes: Vec::new(),
        })
    }

    pub(super) fn renderer(&self) -> TreeRenderer<'_> {
        TreeRenderer {
            tree: &self.tree,
            branch: self.branch,
            checkouts: self.checkouts,
            changed: &[],
        }
    }

    pub(super) fn read(&self, file: &str) -> String {
        self.tree.read(file)
    }

    /// Sets the contents of a file. Empty contents remove it.
    pub(super) fn write(&mut self, file: &str, after: String) -> Result<(), SourceError> {
        let file = self.tree.draft().resolve("", file)?;
        let current = self.read(&file);
        if current == after {
            return Ok(());
        }
        let before = self.tree.has(&file).then_some(current);
        self.tree.set(&file, (!after.is_empty()).then_some(&after));
        match self.changes.iter_mut().find(|change| change.file == file) {
            Some(change) => change.after = after,
            None => self.changes.push(FileChange {
                file,
                before,
                after,
            }),
        }
        Ok(())
    }

    /// Edits an object that an Application renders, in the files that decide its fields.
    pub(crate) fn edit(
        &mut self,
        app: &Value,
        object: &ObjectRef,
        edits: &[FieldEdit],
    ) -> Result<(), SourceError> {
        let id = Identity::of(&Target {
            object,
            live: &Value::Null,
            application: Some(app),
            parents: &[],
        });
        for source in AppSource::all(app)
            .iter()
            .filter(|source| !source.is_reference_only())
        {
            let mut origin = self.renderer().open(app, source)?;
            if !origin.source.contains(&origin.draft, &id)? {
                continue;
            }
            let mut rest = edits;
            while let [first, others @ ..] = rest {
                let is_renamed = match others.first() {
                    Some(second) => rename_key(&mut origin, &id, [first, second])?,
                    None => false,
                };
                if is_renamed {
                    rest = &others[1..];
                } else {
                    write_all(&*origin.source, &mut origin.draft, &id, &rest[..1])?;
                    rest = others;
                }
            }
            if let Some(edit) = origin.draft.application_edits.first() {
                return Err(SourceError::NotEditable {
                    field: object.short(),
                    place: source.describe(),
                    reason: format!("the Application sets it, in {}", edit.path),
                });
            }
            return origin
                .draft
                .changes
                .into_iter()
                .try_for_each(|change| self.write(&change.file, change.after));
        }
        Err(SourceError::NotFound {
            object: object.clone(),
            searched: "the working tree".into(),
        })
    }

    /// Edits the manifest of an Application, which is written out in a file.
    pub(crate) fn edit_application(
        &mut self,
        app: &Value,
        file: &str,
        edits: &[FieldEdit],
    ) -> Result<(), SourceError> {
        let is_it = |document: &Value| {
            (kind(document), &document["metadata"]["name"]) == (kind(app), &app["metadata"]["name"])
        };
        let at = self.tree.draft().documents(file)?.iter().position(is_it);
        let at = at.ok_or_else(|| SourceError::NotFound {
            object: object_of(app),
            searched: file.into(),
        })?;
        self.edit_file(file, at, edits)
    }

    pub(crate) fn edit_path(&mut self, path: &PathEdit) -> Result<(), SourceError> {
        self.edit_file(&path.file, 0, std::slice::from_ref(&path.edit))
    }

    fn edit_file(
        &mut self,
        file: &str,
        document: usize,
        edits: &[FieldEdit],
    ) -> Result<(), SourceError> {
        let edited = yaml::edit::apply(&self.read(file), document, edits);
        self.write(file, edited.map_err(yaml_error(file))?)
    }

    /// Returns the directories of the kustomizations that are sources of an Application.
    fn kustomizations(&self, app: &Value) -> Vec<String> {
        let draft = self.tree.draft();
        let mut sources = AppSource::all(app);
        sources.retain(|source| self.branch.has(source) && !source.is_reference_only());
        let dirs = sources
            .iter()
            .filter_map(|source| draft.resolve("", source.path()).ok());
        dirs.filter(|dir| kustomize::file_in(&draft, dir).is_some())
            .collect()
    }

    /// See [`paths::corrections`].
    pub(crate) fn corrected_paths(&self, app: &Value) -> Vec<PathEdit> {
        let dirs = self.kustomizations(app).into_iter();
        dirs.filter_map(|dir| paths::corrections(&self.tree.draft(), &dir))
            .flatten()
            .collect()
    }

    /// See [`paths::additions`].
    pub(super) fn missing_entries(
        &self,
        app: &Value,
        is_wanted: &dyn Fn(&ObjectRef) -> bool,
    ) -> Vec<PathEdit> {
        let dirs = self.kustomizations(app).into_iter();
        dirs.flat_map(|dir| paths::additions(&self.tree.draft(), &dir, is_wanted))
            .collect()
    }

    pub(crate) fn into_changes(mut self) -> Vec<FileChange> {
        self.changes
            .retain(|change| change.before.as_deref() != change.contents());
        self.changes
    }
}

/// If two edits give a field another name, changes only that word, so that its place and its comments stay.
/// Returns whether it did.
fn rename_key(
    origin: &mut Origin,
    id: &Identity,
    edits: [&FieldEdit; 2],
) -> Result<bool, SourceError> {
    let (
        [old_parent @ .., PathStep::Key(old)],
        EditOp::Remove,
        [new_parent @ .., PathStep::Key(new)],
        EditOp::Set(value),
    ) = (
        &edits[0].path.0[..],
        &edits[0].op,
        &edits[1].path.0[..],
        &edits[1].op,
    )
    else {
        return Ok(false);
    };
    if old_parent != new_parent {
        return Ok(false);
    }
    let place = origin.source.place(&origin.draft, id, &edits[0].path)?;
    let (Some(file), None) = (&place.file, &place.inline) else {
        return Ok(false);
    };
    let text = origin.draft.read(file)?;
    let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
    let Some(line) = lines.get_mut(origin.draft.line(file, &place).saturating_sub(1)) else {
        return Ok(false);
    };
    let renamed = line.replacen(&format!("{old}:"), &format!("{new}:"), 1);
    *line = &renamed;
    let mut draft = origin.draft.clone();
    draft.store(file, lines.concat())?;
    let documents = draft.documents(file).unwrap_or_default();
    let written = documents
        .get(place.document)
        .and_then(|document| place.parent().key(new).path.get(document));
    let is_renamed = written == Some(value);
    if is_renamed {
        origin.draft = draft;
    }
    Ok(is_renamed)
}
