//! Finds the file in Git through which an object of any kind is edited.

use super::owners::with_controllers;
use crate::{
    context::Ctx,
    domain::{App, Kind, Meta, Object, ObjectRef, edit::FieldPath},
    fix::{FixError, Fixer},
    gate::describe_sources,
    gitops::{ManifestFile, SourceError},
    inventory::Inventory,
    sources::kube::KubeReader,
};

/// Finds the manifest of an object, or of the controller that it is generated from.
pub(crate) async fn find(
    ctx: &Ctx,
    reader: Option<KubeReader>,
    mut inventory: Inventory,
    object: &ObjectRef,
) -> ManifestFile {
    let mut file = ManifestFile {
        object: object.clone(),
        app: None,
        location: None,
        explanation: Vec::new(),
    };
    let fixer = Fixer::new(ctx, reader.clone(), None);
    if object.is_guest() {
        return fixer.guest_file(&inventory, object).await;
    }
    let chain = with_controllers(reader.as_ref(), &mut inventory, object).await;
    match chain {
        Ok(chain) => {
            let search = Search {
                ctx,
                fixer: &fixer,
                inventory: &inventory,
            };
            search.run(&chain, &mut file).await;
        }
        Err(err) => file
            .explanation
            .push(format!("Its file is not known: {err}.")),
    }
    file
}

struct Search<'a> {
    ctx: &'a Ctx,
    fixer: &'a Fixer,
    inventory: &'a Inventory,
}

impl Search<'_> {
    /// `chain` is the object and its controllers.
    async fn run(&self, chain: &[Object], file: &mut ManifestFile) {
        // controllers copy Argo CD's tracking annotation to what they create, so the topmost counts
        let managed = chain.iter().rev().find_map(|object| {
            let apps = self.inventory.apps_managing(object.kind(), object.meta());
            Some((object, apps.first().copied()?.clone()))
        });
        let top = chain
            .iter()
            .rev()
            .find(|object| !matches!(object, Object::Node(_)));
        let Some(source) = managed
            .as_ref()
            .map(|(object, _)| *object)
            .or(top)
            .or(chain.first())
        else {
            return;
        };
        if source.reference() != file.object {
            let generated = file.object.short();
            let source = source.reference().short();
            file.explanation
                .push(format!("{generated} is generated from {source}."));
        }
        file.object = source.reference();
        match &managed {
            Some((_, app)) => self.through_application(app, file).await,
            None => self.without_application(source.meta(), file).await,
        }
    }

    async fn through_application(&self, app: &App, file: &mut ManifestFile) {
        let name = app.meta.name();
        let sources = describe_sources(app);
        file.app = Some(app.reference());
        file.explanation
            .push(format!("Argo CD app {name} deploys it from {sources}."));
        if &*file.object.kind == Kind::Secret.as_str() {
            let text = "A Secret is never opened from here: change it where its value is kept.";
            return file.explanation.push(text.into());
        }
        let whole = FieldPath::default();
        let err = match self
            .fixer
            .locate(self.inventory, &file.object, &whole)
            .await
        {
            Ok(location) => {
                file.location = Some(location);
                return;
            }
            Err(err) => err,
        };
        match source_error(&err) {
            Some(SourceError::NoCheckout { repository }) => file.explanation.extend([
                format!(
                    "No checkout of that repository is known. Clone it, and add this to {}:",
                    self.ctx.config_file.display()
                ),
                "[[repository]]".into(),
                format!("url = {repository:?}"),
                "checkout = \"~/DIRECTORY\"".into(),
            ]),
            // the values of a chart outside Git are set in the Application
            Some(SourceError::Untraceable { .. } | SourceError::ToolFailed { .. })
                if app.sources.iter().any(|source| !source.chart.is_empty()) =>
            {
                let application = app.reference();
                let spec = FieldPath::of(&["spec"]);
                file.location = self
                    .fixer
                    .locate(self.inventory, &application, &spec)
                    .await
                    .ok();
                let text =
                    "The chart is not in Git: change its values in the Application's manifest.";
                file.explanation.push(text.into());
            }
            _ => file
                .explanation
                .push(format!("Its file is not known: {err}.")),
        }
    }

    async fn without_application(&self, meta: &Meta, file: &mut ManifestFile) {
        file.explanation.push(self.describe_manager(meta));
        if &*file.object.kind == Kind::Secret.as_str() {
            return;
        }
        let whole = FieldPath::default();
        match self
            .fixer
            .locate(self.inventory, &file.object, &whole)
            .await
        {
            Ok(location) => file.location = Some(location),
            Err(err) => file.explanation.push(match source_error(&err) {
                Some(SourceError::NoCheckout { .. } | SourceError::NothingToSearch(_)) => {
                    "No checkout is configured to search for it.".into()
                }
                Some(SourceError::NotFound { .. }) => {
                    "No configured checkout has its manifest.".into()
                }
                _ => format!("Its file is not known: {err}."),
            }),
        }
    }

    /// Says what manages an object that no known Application does.
    fn describe_manager(&self, meta: &Meta) -> String {
        let flux = [
            "kustomize.toolkit.fluxcd.io/name",
            "helm.toolkit.fluxcd.io/name",
        ];
        if let Some(app) = meta.tracking_app() {
            format!("It is marked as part of Argo CD app {app}, which was not found.")
        } else if let Some(name) = flux.iter().find_map(|label| meta.labels.get(label)) {
            format!("Flux manages it through {name}, and reverts a change in the cluster.")
        } else if let Some(release) = meta.annotations.get("meta.helm.sh/release-name") {
            format!(
                "Helm release {release} manages it: an upgrade may revert a change in the cluster."
            )
        } else if self
            .inventory
            .unread_kinds()
            .iter()
            .any(|(kind, _)| &**kind == Kind::App.as_str())
        {
            "Whether Argo CD manages it was not checked: Applications could not be read.".into()
        } else {
            "No Argo CD app manages it.".into()
        }
    }
}

fn source_error(err: &FixError) -> Option<&SourceError> {
    match err {
        FixError::Source(err) => Some(err),
        _ => None,
    }
}
