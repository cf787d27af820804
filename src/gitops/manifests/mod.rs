//! Sources whose manifests are files: a plain directory or a kustomization.

mod beside;
mod directory;
mod new_file;
mod winner;
mod write;

use serde_json::Value;

use super::{
    charts::StandIn,
    error::SourceError,
    helm::Chart,
    kustomize::{self, Inputs},
    repository::draft::Draft,
    source::{
        Source,
        place::Place,
        rendering::{Build, Renderer, Rendering},
        target::{Identity, Target},
        traced::{Layer, LayerEffect, Traced, read_objects},
    },
};
use crate::domain::{
    edit::{FieldEdit, FieldPath},
    json::name,
};

pub(super) use self::{directory::is_manifest_file, winner::place as place_of};

#[derive(Clone, Debug)]
pub(super) enum Manifests {
    /// One file, and the files that a patch adds.
    File(String),
    /// A directory with the Application's `directory` options.
    Directory { dir: String, options: Value },
    /// A kustomization, and the field of the Application that overrides parts of it.
    Kustomization {
        dir: String,
        overrides: Option<FieldPath>,
    },
}

impl Manifests {
    /// Reads every object, with the places that make it.
    pub(super) fn trace(&self, draft: &Draft) -> Result<Vec<Traced>, SourceError> {
        match self {
            Self::File(file) => {
                let mut objects = read_objects(draft, file)?;
                for file in draft.new_files() {
                    objects.extend(read_objects(draft, file)?);
                }
                Ok(objects)
            }
            Self::Directory { dir, options } => directory::trace(draft, dir, options),
            Self::Kustomization { dir, overrides } => {
                kustomize::trace(draft, dir, overrides.as_ref())
            }
        }
    }

    /// Returns every object and the position of the wanted one.
    fn find(&self, draft: &Draft, id: &Identity) -> Result<(Vec<Traced>, usize), SourceError> {
        let objects = self.trace(draft)?;
        let index = position(draft, &objects, id)?.ok_or_else(|| SourceError::NotFound {
            object: id.object.clone(),
            searched: "the changed files".into(),
        })?;
        Ok((objects, index))
    }
}

fn position(
    draft: &Draft,
    objects: &[Traced],
    id: &Identity,
) -> Result<Option<usize>, SourceError> {
    let found = (0..objects.len()).filter(|index| id.matches(&objects[*index].value));
    let found: Vec<usize> = found.collect();
    if found.len() > 1 {
        let places = found
            .iter()
            .map(|index| draft.describe(&objects[*index].manifest));
        return Err(SourceError::Ambiguous {
            object: id.object.clone(),
            candidates: places.collect(),
        });
    }
    Ok(found.first().copied())
}

impl Source for Manifests {
    fn contains(&self, draft: &Draft, id: &Identity) -> Result<bool, SourceError> {
        Ok(position(draft, &self.trace(draft)?, id)?.is_some())
    }

    fn unread(&self, draft: &Draft) -> Vec<String> {
        let Self::Kustomization { dir, overrides } = self else {
            return Vec::new();
        };
        let mut inputs = Inputs::of(draft, dir, overrides.as_ref()).unwrap_or_default();
        let charts = inputs.charts.iter();
        let failures = charts.filter_map(|entry| kustomize::inflate(draft, entry).err());
        inputs.unread.extend(failures.map(|err| err.to_string()));
        inputs.unread
    }

    fn inputs(&self, draft: &Draft) -> Option<Vec<String>> {
        let inputs = match self {
            Self::File(file) => return Some(vec![file.clone()]),
            Self::Directory { dir, options } => return directory::files(draft, dir, options).ok(),
            Self::Kustomization { dir, overrides } => {
                Inputs::of(draft, dir, overrides.as_ref()).ok()?
            }
        };
        let mut paths: Vec<String> = inputs.files.into_iter().chain(inputs.dirs).collect();
        for entry in &inputs.charts {
            paths.extend(
                Chart::of_entry(draft, entry)
                    .ok()
                    .and_then(|chart| chart.paths(draft))
                    .unwrap_or_default(),
            );
        }
        Some(paths)
    }

    fn build(&self, draft: &Draft) -> Result<Build, SourceError> {
        match self {
            Self::Kustomization { dir, overrides } => {
                kustomize::build(draft, dir, overrides.as_ref())
            }
            Self::Directory { dir, options } => {
                directory::build(draft, &directory::files(draft, dir, options)?)
            }
            Self::File(file) => directory::build(draft, std::slice::from_ref(file)),
        }
    }

    fn traced(&self, draft: &Draft) -> Vec<Traced> {
        self.trace(draft).unwrap_or_default()
    }

    fn stand_in(&self, draft: &Draft, target: &Target<'_>) -> Option<StandIn> {
        let Self::Kustomization { dir, overrides } = self else {
            return None;
        };
        let entries = Inputs::of(draft, dir, overrides.as_ref()).ok()?.charts;
        let found = entries.iter().rev().filter_map(|entry| {
            let chart = Chart::of_entry(draft, entry).ok()?;
            chart.stand_in(draft, target)
        });
        let mut stand_in = found.max_by_key(|stand_in| stand_in.likeness)?;
        // The live name already has the prefix and the suffix that the kustomization adds.
        let mut trial = draft.clone();
        trial.stand_in = Some(stand_in.clone());
        let objects = self.trace(&trial).ok()?;
        let traced = objects
            .iter()
            .find(|traced| traced.manifest == stand_in.release)?;
        let live = name(&traced.declared);
        let (prefix, suffix) = name(&traced.value).split_once(live)?;
        let plain = live.strip_prefix(prefix)?.strip_suffix(suffix)?;
        stand_in.manifest["metadata"]["name"] = plain.into();
        Some(stand_in)
    }

    fn render(&self, draft: &Draft, renderers: &[Renderer]) -> Result<Rendering, SourceError> {
        let read = || {
            let objects = self.trace(draft)?.into_iter();
            Ok(objects.map(|object| object.value).collect())
        };
        match self {
            Self::Kustomization { dir, overrides } => {
                kustomize::render(draft, dir, overrides.as_ref(), renderers, read)
            }
            Self::File(_) | Self::Directory { .. } => Ok(Rendering {
                objects: read()?,
                tool: "manifest comparison".into(),
                skipped: None,
            }),
        }
    }

    fn place(&self, draft: &Draft, id: &Identity, path: &FieldPath) -> Result<Place, SourceError> {
        let (objects, index) = self.find(draft, id)?;
        let object = &objects[index];
        let place = winner::place(&objects, object, path);
        let is_chart = |layer: &Layer| layer.effect == LayerEffect::Chart && layer.place == place;
        if object.layers.iter().any(is_chart) {
            let id = Identity::of_manifest(&object.declared);
            return Chart::of_entry(draft, &place)?.place(draft, &id, path);
        }
        Ok(place)
    }

    fn write(
        &self,
        draft: &mut Draft,
        id: &Identity,
        edit: &FieldEdit,
    ) -> Result<Place, SourceError> {
        let (objects, index) = self.find(draft, id)?;
        let place = write::write(draft, &objects, &objects[index], edit)?;
        // Removing or renaming something in a patch uncovers what the layer below says.
        for _ in &objects[index].layers {
            let (objects, index) = self.find(draft, id)?;
            if !write::is_pending(&objects[index], edit) {
                break;
            }
            write::write(draft, &objects, &objects[index], edit)?;
        }
        Ok(place)
    }

    fn add(
        &self,
        draft: &mut Draft,
        id: &Identity,
        manifest: &Value,
    ) -> Result<Place, SourceError> {
        let (objects, index) = self.find(draft, id)?;
        new_file::add(draft, &objects[index], manifest)
    }

    fn add_file(
        &self,
        draft: &mut Draft,
        name: &str,
        contents: String,
    ) -> Result<Option<Place>, SourceError> {
        let (dir, kustomization) = match self {
            Self::File(_) => return Ok(None),
            Self::Directory { dir, .. } => (dir, None),
            Self::Kustomization { dir, .. } => (dir, kustomize::file_in(draft, dir)),
        };
        let list = kustomization.map(|file| Place::document(&file, 0).key("resources"));
        new_file::create(draft, (dir, name), list.as_ref(), contents).map(Some)
    }

    fn notes(&self, draft: &Draft) -> Result<Vec<String>, SourceError> {
        match self {
            Self::Kustomization { dir, overrides } => {
                kustomize::notes(draft, dir, overrides.as_ref())
            }
            Self::File(_) | Self::Directory { .. } => Ok(Vec::new()),
        }
    }
}
