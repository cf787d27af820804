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
        edit::FieldEdit,
    },
    gitops::{
        application::AppSource,
        checkouts::Checkouts,
        draft::yaml_error,
        error::SourceError,
        patch::FileChange,
        source::write_all,
        target::{Identity, Target},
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
            write_all(&*origin.source, &mut origin.draft, &id, edits)?;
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
        self.write(
            file,
            yaml::edit::apply(&self.read(file), at, edits).map_err(yaml_error(file))?,
        )
    }

    pub(crate) fn into_changes(mut self) -> Vec<FileChange> {
        self.changes
            .retain(|change| change.before.as_deref() != change.contents());
        self.changes
    }
}
