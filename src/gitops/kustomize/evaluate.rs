//! Builds a kustomization in the order that kustomize does, and records what changes each object.

use std::path::Path;

use serde_json::Value;

use super::{
    charts,
    file::{Kustomization, is_remote},
    generator, identities, image, patches, references, transformers,
};
use crate::{
    domain::{edit::FieldPath, json::text},
    gitops::{
        error::SourceError,
        repository::{budget::ReadBudget, draft::Draft},
        source::{
            place::Place,
            traced::{Traced, read_objects},
        },
    },
};

/// Limits an outline of kustomizations that include the same ones over and over.
const MAX_OUTLINED: usize = 10_000;
/// The most levels of kustomizations whose objects are listed.
const MAX_LISTED_DEPTH: usize = 16;

/// The steps of kustomize that are followed. Only `All` runs a program.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Steps {
    /// All, with Helm for the charts.
    All,
    /// Resources, components, patches and names. It passes over what it cannot read.
    Outline,
    /// Resources, generators, components and names. It fails if anything else may decide which objects there are.
    Identities,
}

/// An object of a kustomization, with its final name and namespace.
pub(crate) struct ListedObject {
    pub value: Value,
    /// Whether a patch may change its other fields.
    pub is_patched: bool,
}

/// Returns the objects of a kustomization, without those of remote bases and plugins.
pub(in crate::gitops) fn trace(
    draft: &Draft,
    dir: &str,
    overrides: Option<&FieldPath>,
) -> Result<Vec<Traced>, SourceError> {
    let mut objects = evaluate(draft, dir, overrides, Steps::All)?;
    objects.retain(|object| {
        object.value["metadata"]["annotations"]["config.kubernetes.io/local-config"] != "true"
    });
    Ok(objects)
}

/// Returns the objects that are written out in a kustomization's files, patched and renamed.
pub(in crate::gitops) fn outline(
    draft: &Draft,
    dir: &str,
    overrides: Option<&FieldPath>,
) -> Vec<Traced> {
    evaluate(draft, dir, overrides, Steps::Outline).unwrap_or_default()
}

/// Lists the objects of a kustomization anywhere on the disk, without running a program or using the network.
/// Returns `None` unless it is certain which objects there are.
pub(crate) fn list_objects(dir: &Path, budget: &ReadBudget) -> Option<Vec<ListedObject>> {
    let root = Path::new("/");
    let dir = dir.canonicalize().ok()?;
    let dir = dir.strip_prefix(root).ok()?.to_str()?;
    let draft = Draft::within(root, budget.clone());
    let objects = evaluate(&draft, dir, None, Steps::Identities).ok()?;
    let listed = objects.into_iter().map(|object| ListedObject {
        value: object.value,
        is_patched: object.is_approximate,
    });
    Some(listed.collect())
}

fn evaluate(
    draft: &Draft,
    dir: &str,
    overrides: Option<&FieldPath>,
    steps: Steps,
) -> Result<Vec<Traced>, SourceError> {
    let mut evaluation = Evaluation {
        draft,
        steps,
        visits: 0,
    };
    let mut objects = Vec::new();
    evaluation.build(
        &Kustomization::load(draft, dir, overrides)?,
        &[],
        &mut objects,
    )?;
    Ok(objects)
}

struct Evaluation<'a> {
    draft: &'a Draft,
    steps: Steps,
    /// The number of kustomizations that were entered.
    visits: usize,
}

impl Evaluation<'_> {
    /// Adds a kustomization's objects and transforms all. A component starts with those of its parent.
    fn build(
        &mut self,
        kustomization: &Kustomization,
        parents: &[&str],
        objects: &mut Vec<Traced>,
    ) -> Result<(), SourceError> {
        self.enter(kustomization, parents)?;
        let dir = &*kustomization.dir;
        let trail = [parents, &[dir]].concat();
        for (entry, place) in kustomization
            .get("resources")
            .chain(kustomization.get("bases"))
        {
            let added = self.resource(dir, entry, place, &trail);
            objects.extend(self.tolerate(added)?);
        }
        if self.steps != Steps::Outline {
            generator::generate(self.draft, kustomization, objects);
        }
        if self.steps == Steps::All {
            charts::trace(self.draft, kustomization, objects);
        }
        for (entry, _) in kustomization.get("components") {
            let result = self.component(dir, entry, &trail, objects);
            self.tolerate(result)?;
        }
        self.transform(kustomization, objects)
    }

    fn enter(
        &mut self,
        kustomization: &Kustomization,
        parents: &[&str],
    ) -> Result<(), SourceError> {
        self.visits += 1;
        let problem = if parents.contains(&&*kustomization.dir) {
            "the kustomization includes itself"
        } else if self.steps == Steps::Outline && self.visits > MAX_OUTLINED {
            "too many kustomizations are included"
        } else if self.steps == Steps::Identities
            && (parents.len() >= MAX_LISTED_DEPTH
                || !identities::are_certain(self.draft, kustomization))
        {
            "its files alone do not tell which objects it has"
        } else {
            return Ok(());
        };
        Err(SourceError::Invalid {
            file: kustomization.file.clone(),
            problem: problem.into(),
        })
    }

    fn tolerate<T: Default>(&self, result: Result<T, SourceError>) -> Result<T, SourceError> {
        if self.steps == Steps::Outline {
            Ok(result.unwrap_or_default())
        } else {
            result
        }
    }

    /// Returns the path of an entry, or `None` if it is remote.
    fn local(&self, dir: &str, entry: &str) -> Result<Option<String>, SourceError> {
        let is_local = !is_remote(entry) || self.draft.has(dir, entry);
        is_local.then(|| self.draft.resolve(dir, entry)).transpose()
    }

    fn resource(
        &mut self,
        dir: &str,
        entry: &Value,
        place: &Place,
        trail: &[&str],
    ) -> Result<Vec<Traced>, SourceError> {
        let draft = self.draft;
        let Some(path) = self.local(dir, text(entry))? else {
            return Ok(Vec::new());
        };
        if draft.is_dir(&path) {
            let mut objects = Vec::new();
            self.build(
                &Kustomization::load(draft, &path, None)?,
                trail,
                &mut objects,
            )?;
            return Ok(objects);
        }
        if !draft.is_file(&path) {
            return Err(SourceError::MissingResource {
                place: draft.describe(place),
                entry: text(entry).into(),
            });
        }
        let mut objects = read_objects(draft, &path)?;
        for object in &mut objects {
            object.listed = Some((place.parent(), text(entry).into()));
            object.trail = trail.iter().copied().map(String::from).collect();
            // An outline lacks the steps that a patch may depend on.
            object.is_approximate = self.steps == Steps::Outline;
        }
        Ok(objects)
    }

    fn component(
        &mut self,
        dir: &str,
        entry: &Value,
        trail: &[&str],
        objects: &mut Vec<Traced>,
    ) -> Result<(), SourceError> {
        if let Some(path) = self.local(dir, text(entry))? {
            return self.build(
                &Kustomization::load(self.draft, &path, None)?,
                trail,
                objects,
            );
        }
        for object in objects {
            object.is_approximate = true;
        }
        Ok(())
    }

    fn transform(
        &self,
        kustomization: &Kustomization,
        objects: &mut Vec<Traced>,
    ) -> Result<(), SourceError> {
        let patch = |key, objects: &mut Vec<Traced>| {
            self.tolerate(patches::apply(self.draft, kustomization, key, objects))
        };
        match self.steps {
            Steps::All => {
                patch("patchesStrategicMerge", objects)?;
                patch("patches", objects)?;
                transformers::rename(kustomization, objects);
                transformers::label(kustomization, objects);
                patch("patchesJson6902", objects)?;
                transformers::scale(kustomization, objects);
                image::apply(kustomization, objects);
                transformers::replace(self.draft, kustomization, objects)?;
                references::follow_renames(objects);
            }
            Steps::Outline => {
                patch("patchesStrategicMerge", objects)?;
                patch("patches", objects)?;
                transformers::rename(kustomization, objects);
                patch("patchesJson6902", objects)?;
            }
            Steps::Identities => {
                transformers::rename(kustomization, objects);
                let is_patched = identities::has_patches(kustomization);
                for object in objects {
                    object.is_approximate |= is_patched;
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::symlink};

    use super::*;
    use crate::domain::json::name;

    const MAP: &str = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n";

    fn write(root: &Path, file: &str, text: &str) {
        let path = root.join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn listed(dir: &Path) -> Option<Vec<ListedObject>> {
        list_objects(dir, &ReadBudget::default())
    }

    #[test]
    fn objects_are_listed_only_if_the_files_decide_them() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        write(root, "a.yaml", MAP);
        write(
            root,
            "large.yaml",
            &format!("{MAP}#{}", " ".repeat(4 << 20)),
        );
        symlink("/dev/null", root.join("device.yaml")).unwrap();
        let with = |fields: &str| {
            write(
                root,
                "kustomization.yaml",
                &format!("namePrefix: x-\nresources: [a.yaml]\n{fields}"),
            );
            listed(root)
        };
        for (fields, is_patched) in [("", false), ("patches: [{path: a.yaml}]", true)] {
            let objects = with(fields).unwrap();
            assert_eq!(name(&objects[0].value), "x-a");
            assert_eq!(objects[0].is_patched, is_patched);
        }
        for fields in [
            "bases: [large.yaml]",
            "bases: [missing.yaml]",
            "components: ['https://127.0.0.1:1/part']",
            "helmCharts: [{name: db}]",
            "replacements: []",
            "patches: [{path: large.yaml}]",
            "patches: [{path: device.yaml}]",
            "patches: [{path: 'https://127.0.0.1:1/patch.yaml'}]",
            "patches: [{path: a.yaml, options: {allowNameChange: true}}]",
            "patches: [{patch: '[{op: replace, path: /metadata/name, value: b}]'}]",
        ] {
            assert!(with(fields).is_none(), "{fields}");
        }
    }

    #[test]
    fn kustomizations_that_multiply_are_cut_off() {
        let root = tempfile::tempdir().unwrap();
        let root = root.path();
        write(root, "40/a.yaml", MAP);
        write(root, "40/kustomization.yaml", "resources: [a.yaml]");
        let mut documents = crate::domain::Documents::new();
        for level in 0..40 {
            let file = format!("{level}/kustomization.yaml");
            let next = format!("../{}", level + 1);
            let kustomization = serde_json::json!({"resources": [next, next]});
            write(root, &file, &kustomization.to_string());
            documents.insert(file, vec![kustomization]);
        }
        assert_eq!(listed(&root.join("38")).unwrap().len(), 4);
        assert!(listed(&root.join("26")).is_none());
        assert!(listed(&root.join("0")).is_none());
        assert!(outline(&Draft::of_documents(documents.into()), "0", None).is_empty());
    }
}
