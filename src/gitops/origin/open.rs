//! Opens an Application's source with the tool that renders it.

use serde_json::Value;

use crate::{
    domain::json::{name, text},
    gitops::{
        error::SourceError,
        helm::{Chart, Opened},
        kustomize,
        manifests::Manifests,
        patch::Location,
        repository::{
            checkouts::Checkouts,
            draft::{Draft, child},
        },
        source::{
            Source,
            application::{AppSource, PluginTool},
        },
    },
};

/// The source of an object, in its checkout.
pub(in crate::gitops) struct Origin {
    pub draft: Draft,
    pub source: Box<dyn Source>,
    /// The Application's source whose repository the checkout is; `None` after a search.
    pub app_source: Option<AppSource>,
    pub notes: Vec<String>,
}

impl Origin {
    pub(in crate::gitops) fn location(
        &self,
        file: &str,
        line: usize,
    ) -> Result<Location, SourceError> {
        let checkout = &self.draft.checkout;
        let (repository, revision) = match &self.app_source {
            Some(source) => (source.repository(), source.revision().into()),
            None => {
                let remotes = checkout.remotes()?;
                let remote = remotes.iter().find(|(name, _)| name == "origin");
                let url = remote.or(remotes.first()).map(|(_, url)| url.clone());
                (
                    url.unwrap_or_else(|| checkout.root().display().to_string()),
                    checkout.branch()?.unwrap_or_else(|| "HEAD".into()),
                )
            }
        };
        Ok(Location {
            repository,
            revision,
            checkout: checkout.root().into(),
            file: file.into(),
            line,
        })
    }
}

impl From<Opened> for Origin {
    fn from(opened: Opened) -> Self {
        Self {
            draft: opened.draft,
            source: Box::new(opened.chart),
            app_source: Some(opened.source),
            notes: Vec::new(),
        }
    }
}

/// Opens one of an Application's sources in its checkout.
pub(in crate::gitops) fn open(
    checkouts: &Checkouts,
    application: &Value,
    source: &AppSource,
) -> Result<Origin, SourceError> {
    if source.chart().is_some() {
        return Chart::in_cache(checkouts, application, source).map(Origin::from);
    }
    let (checkout, note) = checkouts.choose(source, &AppSource::all(application))?;
    let draft = checkouts.draft(checkout, application);
    let parameters = parameter_file(&draft, source);
    let mut origin = open_in(checkouts, draft, source)?;
    origin.notes.extend(note.into_iter().chain(parameters));
    Ok(origin)
}

/// Returns the tool that Argo CD chooses for a source without a plugin: the one that the source configures,
/// or else the one whose files are in its directory.
pub(in crate::gitops) fn tool_for(draft: &Draft, source: &AppSource, dir: &str) -> PluginTool {
    if source.chooses("helm") {
        PluginTool::Helm
    } else if source.chooses("directory") {
        PluginTool::Manifests
    } else if kustomize::file_in(draft, dir).is_some() {
        PluginTool::Kustomize
    } else if draft.is_file(&child(dir, "Chart.yaml")) {
        PluginTool::Helm
    } else {
        PluginTool::Manifests
    }
}

/// Opens a source with the tool that Argo CD chooses.
pub(in crate::gitops) fn open_in(
    checkouts: &Checkouts,
    draft: Draft,
    source: &AppSource,
) -> Result<Origin, SourceError> {
    let spec = &source.spec;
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
    if spec["plugin"].is_object() {
        return through_plugin(checkouts, draft, source, dir);
    }
    let manifests = match tool_for(&draft, source, &dir) {
        PluginTool::Helm => return Chart::in_git(checkouts, draft, source, None).map(Origin::from),
        PluginTool::Kustomize => {
            let overrides = Some(source.field.clone().keys(&["kustomize"]));
            Manifests::Kustomization { dir, overrides }
        }
        PluginTool::Manifests => {
            let options = spec["directory"].clone();
            Manifests::Directory { dir, options }
        }
    };
    Ok(Origin {
        draft,
        source: Box::new(manifests),
        app_source: Some(source.clone()),
        notes: Vec::new(),
    })
}

/// Opens a source with the tool that the configuration declares for its plugin.
fn through_plugin(
    checkouts: &Checkouts,
    draft: Draft,
    source: &AppSource,
    dir: String,
) -> Result<Origin, SourceError> {
    let name = text(&source.spec["plugin"]["name"]);
    let declared = checkouts.plugin_of(source);
    let Some((plugin, tool)) = declared.and_then(|plugin| Some((plugin, plugin.tool?))) else {
        let likely = match kustomize::file_in(&draft, &dir) {
            Some(_) => Some("kustomize"),
            None => draft.is_file(&child(&dir, "Chart.yaml")).then_some("helm"),
        };
        let advice = match likely {
            Some(tool) => format!(
                "; if that only runs {tool:?} and fills in secrets, add a [[plugin]] table with name = {name:?} and runs = {tool:?} to the configuration"
            ),
            None if declared.is_some() => String::new(),
            None => format!(
                "; a [[plugin]] table with name = {name:?} in the configuration can name the tool that it runs, or the paths that it reads"
            ),
        };
        let reason = format!("a config management plugin renders it{advice}");
        return Err(untraceable(source, &reason));
    };
    let of_files = |draft, manifests: Manifests| Origin {
        draft,
        source: Box::new(manifests),
        app_source: Some(source.clone()),
        notes: Vec::new(),
    };
    let mut origin = match tool {
        PluginTool::Helm => Chart::in_git(checkouts, draft, source, Some(plugin))?.into(),
        PluginTool::Kustomize => {
            let overrides = None;
            of_files(draft, Manifests::Kustomization { dir, overrides })
        }
        PluginTool::Manifests => {
            let options = serde_json::json!({"recurse": true});
            of_files(draft, Manifests::Directory { dir, options })
        }
    };
    origin.notes.push(
        "The source's plugin was not run: the check uses the tool that the configuration declares for it."
            .into(),
    );
    Ok(origin)
}

/// Notes a file with which Argo CD overrides the source's parameters, as its Image Updater writes.
fn parameter_file(draft: &Draft, source: &AppSource) -> Option<String> {
    let own = format!(".argocd-source-{}.yaml", name(&draft.application));
    let files = [&own, ".argocd-source.yaml"].map(|file| child(source.path(), file));
    let mut files = files.iter().filter_map(|file| draft.resolve("", file).ok());
    let file = files.find(|file| draft.is_file(file))?;
    Some(format!(
        "{file} overrides parameters of this source and was not read."
    ))
}

fn untraceable(source: &AppSource, reason: &str) -> SourceError {
    SourceError::Untraceable {
        what: source.describe(),
        reason: reason.into(),
    }
}
