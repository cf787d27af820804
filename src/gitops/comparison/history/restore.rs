//! Restores objects from an earlier commit, and keeps the later changes to all others.
//!
//! It tries the manifests of those objects first. If they are not enough, as with a chart, it starts from all files
//! of the earlier commit, and applies each later change that leaves those objects as they were. A build is the judge
//! of every step.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{
    log::{AppHistory, by_name},
    parts::{FileParts, Part},
};
use crate::{
    domain::{
        BeforeAfter, ObjectRef,
        declared::manifest::Rendered,
        edit::{EditOp, FieldEdit, FieldPath, Revert, RevertScope},
        join_truncated, short_revision,
    },
    gitops::{
        comparison::{
            app_diff::BuildError,
            scratch::Scratch,
            tree::{Tree, Version},
        },
        error::SourceError,
        patch::Patch,
        repository::git,
    },
};

/// After this many builds, the later changes that are left stay taken back.
const MAX_BUILDS: usize = 200;
/// The number of keys and items that are tried by themselves.
const MAX_SINGLE_PARTS: usize = 6;
const MAX_NAMES: usize = 4;

/// The position of a file, and of a part in it.
type PartIndex = (usize, usize);

/// What a build has to give.
struct Goal {
    /// The earlier value of each wanted object or field.
    values: Vec<(ObjectRef, FieldPath, Option<Value>)>,
    /// The objects that may not go missing.
    kept: Vec<ObjectRef>,
    /// Argo CD may lack a build option that the commit began to need.
    max_options: usize,
}

/// A chart may fill a Secret with other values in each build.
fn value_in(objects: &Rendered, object: &ObjectRef, path: &FieldPath) -> Option<Value> {
    let value = path.get(objects.get(object)?)?;
    let is_random = object.kind == "Secret" && path.0.is_empty();
    Some(if is_random {
        Value::Null
    } else {
        value.clone()
    })
}

impl Goal {
    fn is_met_by(&self, objects: &Rendered) -> bool {
        let mut values = self.values.iter();
        values.all(|(object, path, value)| value_in(objects, object, path) == *value)
            && self.kept.iter().all(|object| objects.contains_key(object))
    }

    /// Whether a manifest is certain to be that of a wanted object.
    fn wants(&self, part: &Part) -> bool {
        part.object.as_ref().is_some_and(|declared| {
            self.values.iter().any(|(object, path, _)| {
                path.0.is_empty()
                    && (&object.kind, &object.key.name) == (&declared.kind, &declared.key.name)
                    && ["", &*object.key.namespace].contains(&&*declared.key.namespace)
            })
        })
    }
}

struct Restoration<'a> {
    app: &'a Value,
    scratch: Scratch<'a>,
    files: Vec<(String, FileParts)>,
    goal: Goal,
    builds: usize,
}

impl Restoration<'_> {
    fn changed_parts(&self) -> impl Iterator<Item = (PartIndex, &Part)> {
        let files = self.files.iter().enumerate();
        let parts = files.flat_map(|(file, (_, own))| {
            let parts = own.parts.iter().enumerate();
            parts.map(move |(at, part)| ((file, at), part))
        });
        parts.filter(|(_, part)| part.differs())
    }

    fn part_mut(&mut self, (file, at): PartIndex) -> &mut Part {
        let (_, own) = &mut self.files[file];
        &mut own.parts[at]
    }

    fn set(&mut self, parts: &[PartIndex], is_restored: bool) {
        for index in parts {
            self.part_mut(*index).is_restored = is_restored;
        }
    }

    fn write(&mut self) -> Result<(), SourceError> {
        let mut files = self.files.iter();
        files.try_for_each(|(name, file)| self.scratch.write(name, file.text()))
    }

    fn build(&mut self) -> Result<Option<Rendered>, SourceError> {
        self.write()?;
        self.builds += 1;
        let build = self.scratch.renderer().build(self.app).ok();
        let usable = build.filter(|build| build.needs.len() <= self.goal.max_options);
        Ok(usable.as_ref().map(by_name))
    }

    /// Restores or applies some parts, and undoes that unless the goal is met.
    fn try_out(&mut self, parts: &[PartIndex], is_restored: bool) -> Result<bool, SourceError> {
        self.set(parts, is_restored);
        let built = self.build()?;
        let is_met = built.is_some_and(|objects| self.goal.is_met_by(&objects));
        if !is_met {
            self.set(parts, !is_restored);
        }
        Ok(is_met)
    }

    /// Applies as many of these later changes as the goal allows. Returns the others.
    fn apply(&mut self, parts: &[PartIndex]) -> Result<Vec<PartIndex>, SourceError> {
        if parts.is_empty() || self.builds >= MAX_BUILDS {
            return Ok(parts.to_vec());
        }
        if self.try_out(parts, false)? {
            return Ok(Vec::new());
        }
        if parts.len() == 1 {
            return Ok(parts.to_vec());
        }
        let (first, second) = parts.split_at(parts.len() / 2);
        Ok([self.apply(first)?, self.apply(second)?].concat())
    }

    /// Restores `certain` and what else the goal needs, for which `suspects` are tried first. Returns whether it is met.
    fn search(
        &mut self,
        certain: &[PartIndex],
        suspects: &[PartIndex],
    ) -> Result<bool, SourceError> {
        self.set(certain, true);
        if self.try_out(&[], true)? {
            return Ok(true);
        }
        for part in suspects.iter().take(MAX_SINGLE_PARTS) {
            if self.try_out(&[*part], true)? {
                return Ok(true);
            }
        }
        let later = self.changed_parts().filter(|(_, part)| !part.is_restored);
        let mut later: Vec<PartIndex> = later.map(|(index, _)| index).collect();
        if !self.try_out(&later, true)? {
            return Ok(false);
        }
        // One change may need another, as an entry needs its file.
        loop {
            let left = self.apply(&later)?;
            if left.len() == later.len() {
                return Ok(true);
            }
            later = left;
        }
    }

    /// Leaves each file as it is now that the goal can do without.
    fn spare_files(&mut self) -> Result<(), SourceError> {
        let restored = self.changed_parts().filter(|(_, part)| part.is_restored);
        let restored = Vec::from_iter(restored.map(|(index, _)| index));
        let files = restored.chunk_by(|(one, _), (other, _)| one == other);
        for parts in files.take(MAX_BUILDS.saturating_sub(self.builds)) {
            self.try_out(parts, false)?;
        }
        Ok(())
    }

    /// Leaves a manifest in the file that it has moved to, so that it is restored there.
    fn follow_moves(&mut self) {
        let wanted = |is_removal: bool| {
            let parts = self.changed_parts().filter(|(_, part)| {
                let absent = if is_removal {
                    &part.current
                } else {
                    &part.earlier
                };
                self.goal.wants(part) && absent.is_empty()
            });
            Vec::from_iter(parts.map(|(index, part)| (index, part.object.clone())))
        };
        let mut added = wanted(false);
        for (from, object) in wanted(true) {
            if let Some(at) = added.iter().position(|(_, other)| *other == object) {
                let (to, _) = added.remove(at);
                let earlier = std::mem::take(&mut self.part_mut(from).earlier);
                self.part_mut(to).earlier = earlier;
            }
        }
    }
}

impl AppHistory {
    /// Returns the patch, with a note on all else that it has to take back, and the objects in which
    /// it mixes two versions.
    pub(crate) fn restore(
        &mut self,
        revert: &Revert,
    ) -> Result<(Patch, Vec<ObjectRef>), SourceError> {
        let refusal = |reason: String| SourceError::NotRevertible {
            commit: short_revision(&revert.commits.after),
            reason,
        };
        let root = self.checkout.root().to_owned();
        let open = |commit: &String| Tree::open(&root, &Version::Commit(commit.clone()));
        let trees = BeforeAfter::new(open(&revert.commits.before)?, open(&revert.commits.after)?);
        let fields = match &revert.scope {
            RevertScope::Files => return Ok((self.restore_files(revert, &trees)?, Vec::new())),
            RevertScope::Build | RevertScope::Commit => &[][..],
            RevertScope::Fields(fields) => fields,
        };
        let built = self.build_at(&revert.commits.before)?;
        let earlier = built.as_ref().as_ref().map_err(|err: &BuildError| {
            refusal(format!("the commit before it does not build: {err}"))
        })?;
        let objects = by_name(earlier);
        let scratch = self.scratch()?;
        let current = scratch.renderer().build(&self.app).ok();
        let current = current.as_ref().map(by_name);
        let is_kept = |object: &&ObjectRef| match &current {
            Some(current) if !fields.is_empty() => current.contains_key(object),
            _ => true,
        };
        let by_field = fields.iter().any(|(_, path)| !path.0.is_empty());
        let files = self
            .changed_inputs(&revert.commits.before, &trees)?
            .into_iter();
        let files = files.map(|name| {
            let parts = FileParts::new(trees.before.read(&name), scratch.read(&name), by_field);
            (name, parts)
        });
        let values = fields.iter().map(|(object, path)| {
            let value = value_in(&objects, object, path);
            (object.clone(), path.clone(), value)
        });
        let mut restoration = Restoration {
            app: &self.app,
            files: files.collect(),
            scratch,
            goal: Goal {
                values: values.collect(),
                kept: objects.keys().filter(is_kept).cloned().collect(),
                max_options: match fields {
                    [] => earlier.needs.len(),
                    _ => usize::MAX,
                },
            },
            builds: 0,
        };
        restoration.follow_moves();
        let of_commit = parts_of_commit(&restoration, &trees, by_field);
        let mut certain = Vec::new();
        let mut suspects = Vec::new();
        for (index @ (file, _), part) in restoration.changed_parts() {
            let is_of_commit = of_commit.contains_key(&index);
            let is_unchanged_since = of_commit.get(&index) == Some(&true);
            let (_, own) = &restoration.files[file];
            // A new file does no harm once nothing lists it.
            let is_new = own.is_new();
            if restoration.goal.wants(part) || fields.is_empty() && is_unchanged_since && !is_new {
                certain.push(index);
            } else if is_of_commit && part.object.is_none() {
                suspects.push(index);
            }
        }
        if !restoration.search(&certain, &suspects)? {
            return Err(refusal(
                "the earlier files no longer give the earlier objects, so edit them by hand".into(),
            ));
        }
        if revert.scope == RevertScope::Build {
            restoration.spare_files()?;
        }
        let restored = restoration.build()?.unwrap_or_default();
        let mixed = match &current {
            Some(current) if !fields.is_empty() => mixed_objects(&restored, [&objects, current]),
            _ => Vec::new(),
        };
        let also = match current {
            Some(current) if !fields.is_empty() => {
                other_objects(fields, BeforeAfter::new(&current, &restored))
            }
            _ => later_files(&restoration, &of_commit),
        };
        for (pvc, pv) in &revert.volumes {
            let binding = FieldEdit {
                path: FieldPath::of(&["spec", "volumeName"]),
                op: EditOp::Set(pv.as_str().into()),
            };
            restoration.scratch.edit(&self.app, pvc, &[binding])?;
        }
        let mut patch = self.patch_of(restoration.scratch)?;
        patch.notes.extend((!also.is_empty()).then(|| {
            format!(
                "It also takes back changes to {}, which could not be kept.",
                join_truncated(&Vec::from_iter(also), MAX_NAMES)
            )
        }));
        Ok((patch, mixed))
    }

    /// Restores all that the Application reads, which needs no build.
    fn restore_files(
        &self,
        revert: &Revert,
        trees: &BeforeAfter<Tree>,
    ) -> Result<Patch, SourceError> {
        let mut scratch = self.scratch()?;
        let mut files = self.changed_inputs(&revert.commits.before, trees)?;
        // The path in an Application may have changed together with its folder.
        let is_parent = |tree: &Tree| {
            let declared = tree.application_files();
            files.iter().any(|file| declared.contains(file))
        };
        if trees.iter().any(is_parent) {
            let commits = Vec::from_iter(revert.commits.iter().cloned());
            let mut moved = self.differing(&commits, &[])?;
            moved.retain(|file| scratch.read(file) == trees.after.read(file));
            files.extend(moved);
        }
        for file in files {
            scratch.write(&file, trees.before.read(&file))?;
        }
        self.patch_of(scratch)
    }

    /// Returns the files of the Application in which the working tree differs from an earlier commit.
    fn changed_inputs(
        &self,
        earlier: &str,
        trees: &BeforeAfter<Tree>,
    ) -> Result<BTreeSet<String>, SourceError> {
        let now = Tree::at(self.checkout.root());
        let paths = trees
            .iter()
            .chain([&now])
            .flat_map(|tree| self.pathspecs(tree));
        let mut files = self.differing(
            &[earlier.into()],
            &Vec::from_iter(BTreeSet::from_iter(paths)),
        )?;
        files.retain(|file| !file.ends_with(".md"));
        Ok(files)
    }

    pub(super) fn differing(
        &self,
        commits: &[String],
        paths: &[String],
    ) -> Result<BTreeSet<String>, SourceError> {
        let options = ["diff", "--name-only", "--no-renames", "-z"].map(String::from);
        let arguments = [&options, commits, &["--".into()], paths].concat();
        let names = git::run(self.checkout.root(), &arguments)?;
        Ok(names.split_terminator('\0').map(String::from).collect())
    }
}

/// Returns the parts that the commit itself has changed, each with whether it is still as the commit left it.
fn parts_of_commit(
    restoration: &Restoration<'_>,
    trees: &BeforeAfter<Tree>,
    by_field: bool,
) -> BTreeMap<PartIndex, bool> {
    let files = restoration
        .files
        .iter()
        .map(|(name, _)| FileParts::new(trees.before.read(name), trees.after.read(name), by_field));
    let files: Vec<FileParts> = files.collect();
    let parts = restoration.changed_parts().filter_map(|(index, part)| {
        let (file, _) = index;
        let own = files[file].parts.iter().find(|own| part.is_like(own))?;
        Some((index, own.current == part.current))
    });
    parts.collect()
}

/// Returns the files in which a change of a later commit is taken back.
fn later_files(
    restoration: &Restoration<'_>,
    of_commit: &BTreeMap<PartIndex, bool>,
) -> BTreeSet<String> {
    let parts = restoration.changed_parts();
    let later =
        parts.filter(|(index, part)| part.is_restored && of_commit.get(index) != Some(&true));
    later
        .map(|((file, _), _)| &restoration.files[file])
        .map(|(name, _)| name.clone())
        .collect()
}

/// Returns the objects whose manifests are those of neither version.
fn mixed_objects(restored: &Rendered, versions: [&Rendered; 2]) -> Vec<ObjectRef> {
    let is_mixed = |object: &&ObjectRef| {
        let manifest = |objects| value_in(objects, object, &FieldPath::default());
        !versions.map(manifest).contains(&manifest(restored))
    };
    restored.keys().filter(is_mixed).cloned().collect()
}

/// Returns the objects that change although they are not wanted.
fn other_objects(
    wanted: &[(ObjectRef, FieldPath)],
    versions: BeforeAfter<&Rendered>,
) -> BTreeSet<String> {
    let is_changed = |object: &&ObjectRef| {
        let BeforeAfter {
            before: old,
            after: new,
        } = versions.map(|objects| value_in(objects, object, &FieldPath::default()));
        old != new && wanted.iter().all(|(own, _)| own != *object)
    };
    let changed = versions
        .iter()
        .flat_map(|objects| objects.keys())
        .filter(is_changed);
    changed
        .map(|object| format!("{} {}", object.kind, object.key.name))
        .collect()
}
