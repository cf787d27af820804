//! Builds a kustomization in the order that kustomize does, and records what changes each object.

use serde_json::Value;

use super::{
    charts,
    file::{Kustomization, is_remote},
    generator, image, patches, references, transformers,
};
use crate::{
    domain::{edit::FieldPath, json::text},
    gitops::{
        error::SourceError,
        repository::draft::Draft,
        source::{
            place::Place,
            traced::{Traced, read_objects},
        },
    },
};

/// Limits an outline of kustomizations that include the same ones over and over.
const MAX_OUTLINED: usize = 10_000;

/// The steps of kustomize that are followed. Only `All` runs a program.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Steps {
    /// All, with Helm for the charts.
    All,
    /// Resources, components, patches and names. It passes over what it cannot read.
    Outline,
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
        if self.steps == Steps::All {
            generator::generate(self.draft, kustomization, objects);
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
        }
        Ok(())
    }
}
