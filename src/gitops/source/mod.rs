//! A source of manifests, whichever tool renders it, and the types that all sources share.

pub(super) mod application;
pub(super) mod defects;
pub(super) mod image;
pub(super) mod place;
pub(super) mod rendering;
pub(super) mod target;
pub(super) mod tool;
pub(super) mod traced;
pub(super) mod versions;

use serde_json::Value;

use self::{
    place::Place,
    rendering::{Build, Renderer, Rendering},
    target::{Identity, Target},
    traced::Traced,
};
use super::{charts::StandIn, error::SourceError, repository::draft::Draft};
use crate::domain::edit::{FieldEdit, FieldPath};

/// Files that render to manifests.
pub(super) trait Source {
    /// Whether it renders the object. Rendering it twice is an error.
    fn contains(&self, draft: &Draft, id: &Identity) -> Result<bool, SourceError>;

    /// Names the parts that are not read, such as remote bases.
    fn unread(&self, draft: &Draft) -> Vec<String>;

    /// Returns the files and directories of the checkout that it reads, without rendering it.
    fn inputs(&self, draft: &Draft) -> Option<Vec<String>>;

    /// Renders every object once. Unlike in `render`, a failure of the tool is an error.
    fn build(&self, draft: &Draft) -> Result<Build, SourceError>;

    /// Returns the objects that are written out in files, with their places.
    fn traced(&self, _: &Draft) -> Vec<Traced> {
        Vec::new()
    }

    /// If it has a chart that cannot be rendered, returns the target as that chart's output.
    fn stand_in(&self, draft: &Draft, target: &Target<'_>) -> Option<StandIn>;

    /// Renders every object.
    fn render(&self, draft: &Draft, renderers: &[Renderer]) -> Result<Rendering, SourceError>;

    /// Returns the place that decides a field, or where it would be added.
    fn place(&self, draft: &Draft, id: &Identity, path: &FieldPath) -> Result<Place, SourceError>;

    /// Changes the draft so that the rendered object has the edit, and returns the place.
    fn write(
        &self,
        draft: &mut Draft,
        id: &Identity,
        edit: &FieldEdit,
    ) -> Result<Place, SourceError>;

    /// Adds a manifest beside that of the object, and returns its place.
    fn add(&self, draft: &mut Draft, id: &Identity, manifest: &Value)
    -> Result<Place, SourceError>;

    /// Adds a file to its own directory, and not to a base that others may use. Returns `None` if its
    /// manifests are not plain files.
    fn add_file(&self, _: &mut Draft, _: &str, _: String) -> Result<Option<Place>, SourceError> {
        Ok(None)
    }

    /// Describes what else the draft's changes affect.
    fn notes(&self, draft: &Draft) -> Result<Vec<String>, SourceError>;
}

/// Writes each edit, and returns their places. For a chart that cannot be rendered, the error has the
/// advice for every edit.
pub(super) fn write_all(
    source: &dyn Source,
    draft: &mut Draft,
    id: &Identity,
    edits: &[FieldEdit],
) -> Result<Vec<Place>, SourceError> {
    let mut places = Vec::new();
    let mut all = Vec::new();
    let mut reason = None;
    for edit in edits {
        match source.write(draft, id, edit) {
            Ok(place) => places.push(place),
            Err(SourceError::Unrendered { source, advice }) => {
                reason = Some(source);
                all.extend(advice);
            }
            Err(err) => return Err(err),
        }
    }
    let Some(source) = reason else {
        return Ok(places);
    };
    let written = places.iter().map(|place| draft.describe(place));
    all.extend(written.map(|place| format!("{place} has to change too")));
    all.dedup();
    Err(SourceError::Unrendered {
        source,
        advice: all,
    })
}
