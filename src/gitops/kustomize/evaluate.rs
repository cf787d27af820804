//! Builds a kustomization in the order that kustomize does, and records what changes each object.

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
        source::traced::{Traced, read_objects},
    },
};

/// Returns the objects of a kustomization, without those of remote bases and plugins.
pub(in crate::gitops) fn trace(
    draft: &Draft,
    dir: &str,
    overrides: Option<&FieldPath>,
) -> Result<Vec<Traced>, SourceError> {
    let mut objects = Vec::new();
    build(
        draft,
        &Kustomization::load(draft, dir, overrides)?,
        &[],
        &mut objects,
    )?;
    objects.retain(|object| {
        object.value["metadata"]["annotations"]["config.kubernetes.io/local-config"] != "true"
    });
    Ok(objects)
}

/// Adds a kustomization's objects and transforms all. A component starts with those of its parent.
fn build(
    draft: &Draft,
    kustomization: &Kustomization,
    parents: &[&str],
    objects: &mut Vec<Traced>,
) -> Result<(), SourceError> {
    let dir = &*kustomization.dir;
    if parents.contains(&dir) {
        return Err(SourceError::Invalid {
            file: kustomization.file.clone(),
            problem: "the kustomization includes itself".into(),
        });
    }
    let parents = [parents, &[dir]].concat();
    let local = |entry: &str| {
        let is_local = !is_remote(entry) || draft.has(dir, entry);
        is_local.then(|| draft.resolve(dir, entry)).transpose()
    };
    for (entry, place) in kustomization
        .get("resources")
        .chain(kustomization.get("bases"))
    {
        let Some(path) = local(text(entry))? else {
            continue;
        };
        let mut added = Vec::new();
        if draft.is_dir(&path) {
            build(
                draft,
                &Kustomization::load(draft, &path, None)?,
                &parents,
                &mut added,
            )?;
        } else if !draft.is_file(&path) {
            return Err(SourceError::MissingResource {
                place: draft.describe(place),
                entry: text(entry).into(),
            });
        } else {
            added = read_objects(draft, &path)?;
            let mut list = place.clone();
            list.path.0.pop();
            for object in &mut added {
                object.listed = Some((list.clone(), text(entry).into()));
            }
        }
        objects.extend(added);
    }
    generator::generate(draft, kustomization, objects);
    charts::trace(draft, kustomization, objects);
    for (entry, _) in kustomization.get("components") {
        if let Some(path) = local(text(entry))? {
            build(
                draft,
                &Kustomization::load(draft, &path, None)?,
                &parents,
                objects,
            )?;
        } else {
            for object in objects.iter_mut() {
                object.is_approximate = true;
            }
        }
    }
    patches::apply(draft, kustomization, "patchesStrategicMerge", objects)?;
    patches::apply(draft, kustomization, "patches", objects)?;
    transformers::rename(kustomization, objects);
    transformers::label(kustomization, objects);
    patches::apply(draft, kustomization, "patchesJson6902", objects)?;
    transformers::scale(kustomization, objects);
    image::apply(kustomization, objects);
    transformers::replace(draft, kustomization, objects)?;
    references::follow_renames(objects);
    Ok(())
}
