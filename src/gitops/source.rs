//! A source of manifests, and the choice of the tool that renders it.

use serde_json::Value;

use super::{
    application::AppSource,
    checkouts::Checkouts,
    draft::{Draft, child},
    error::SourceError,
    helm::Chart,
    kustomize,
    manifests::Manifests,
    origin::Origin,
    place::Place,
    target::{Identity, name, text},
};
use crate::domain::edit::{FieldEdit, FieldPath};

/// A program and the arguments with which it renders a kustomization.
pub(super) type Renderer = (&'static str, &'static str);

/// The manifests of a source.
#[derive(Clone, Debug)]
pub(super) struct Rendering {
    pub objects: Vec<Value>,
    /// The name of the check, such as `kustomize build`.
    pub tool: String,
    /// Why the tool did not run. The objects then come from reading the files.
    pub skipped: Option<String>,
}

impl Rendering {
    pub(super) fn object(&self, id: &Identity) -> Result<&Value, SourceError> {
        let object = self.objects.iter().find(|object| id.matches(object));
        object.ok_or_else(|| SourceError::NotFound {
            object: id.object.clone(),
            searched: format!("the output of {}", self.tool),
        })
    }
}

/// Files that render to manifests.
pub(super) trait Source {
    /// Whether it renders the object. Rendering it twice is an error.
    fn contains(&self, draft: &Draft, id: &Identity) -> Result<bool, SourceError>;

    /// Names the parts that are not read, such as remote bases.
    fn unread(&self, draft: &Draft) -> Vec<String>;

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

    /// Describes what else the draft's changes affect.
    fn notes(&self, draft: &Draft) -> Result<Vec<String>, SourceError>;
}

/// Opens a source with the tool that Argo CD chooses: the one that the source configures, or else
/// the one whose files are in its directory.
pub(super) fn open(
    checkouts: &Checkouts,
    draft: Draft,
    source: &AppSource,
) -> Result<Origin, SourceError> {
    let spec = &source.spec;
    if spec["plugin"].is_object() {
        return Err(untraceable(source, "a config management plugin renders it"));
    }
    let dir = draft.resolve("", source.path())?;
    if !draft.is_dir(&dir) {
        return Err(SourceError::Invalid {
            file: dir,
            problem: format!(
                "the Application's path is not a directory in {}; the checkout may be outdated",
                draft.checkout.root().display()
            ),
        });
    }
    let options = &spec["directory"];
    let is_directory = options["recurse"] == true
        || !text(&options["include"]).is_empty()
        || !text(&options["exclude"]).is_empty();
    let is_kustomization = kustomize::file_in(&draft, &dir).is_some();
    let is_chart = !is_kustomization && draft.is_file(&child(&dir, "Chart.yaml"));
    if spec["helm"].is_object() || (is_chart && !is_directory) {
        return Chart::open(checkouts, draft, source);
    }
    let manifests = if is_kustomization && !is_directory {
        let overrides = Some(source.field.clone().keys(&["kustomize"]));
        Manifests::Kustomization { dir, overrides }
    } else {
        let options = options.clone();
        Manifests::Directory { dir, options }
    };
    Ok(Origin {
        draft,
        source: Box::new(manifests),
        app_source: Some(source.clone()),
        notes: Vec::new(),
    })
}

/// Notes a file with which Argo CD overrides the source's parameters, as its Image Updater writes.
pub(super) fn parameter_file(draft: &Draft, source: &AppSource) -> Option<String> {
    let own = format!(".argocd-source-{}.yaml", name(&draft.application));
    let files = [&own, ".argocd-source.yaml"].map(|file| child(source.path(), file));
    let mut files = files.iter().filter_map(|file| draft.resolve("", file).ok());
    let file = files.find(|file| draft.is_file(file))?;
    Some(format!(
        "{file} overrides parameters of this source and was not read."
    ))
}

pub(super) fn untraceable(source: &AppSource, reason: &str) -> SourceError {
    SourceError::Untraceable {
        what: source.describe(),
        reason: reason.into(),
    }
}
