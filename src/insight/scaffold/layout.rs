//! The layout in the repository: a base, an overlay and the Argo CD Application.

use serde_json::json;

use super::{NewFile, Scaffold, ScaffoldError, Site, Syntax, template::template};

/// Where the new objects go, in the cluster and in Git.
#[derive(Clone, Debug)]
pub(crate) struct Destination {
    pub name: String,
    pub namespace: String,
    /// The name of the overlay.
    pub overlay: String,
    /// The URL that Argo CD clones, without credentials.
    pub repository: String,
    pub revision: String,
    /// The directory that is written to, relative to the top of the repository; empty for the top.
    pub subdirectory: String,
    pub project: String,
    pub argocd_namespace: Option<String>,
}

impl Destination {
    pub(super) fn check(&self) -> Result<(), ScaffoldError> {
        Syntax::Name.check("NAME", &self.name)?;
        Syntax::Label.check("--namespace", &self.namespace)?;
        Syntax::Label.check("--overlay", &self.overlay)?;
        Syntax::Word.check("--repo-url", &self.repository)?;
        Syntax::Word.check("--revision", &self.revision)?;
        Syntax::Subdomain.check("--project", &self.project)?;
        Syntax::Label.check_optional("--argocd-namespace", self.argocd_namespace.as_deref())?;
        Ok(())
    }

    /// Moves the scaffold's manifests into `folder/base`, and adds the kustomizations, the
    /// Application and the steps that deploy them.
    pub(super) fn lay_out(
        &self,
        site: Site<'_>,
        folder: &str,
        scaffold: &mut Scaffold,
    ) -> Result<(), ScaffoldError> {
        let name = &self.name;
        let overlay = format!("{folder}/overlays/{}", self.overlay);
        let application = format!("argocd-apps/{name}.yaml");
        let argocd_namespace = self.argocd_namespace.as_deref();
        let values = json!({
            "name": name,
            "namespace": self.namespace,
            "resources": scaffold.files.iter().map(|file| &file.path).collect::<Vec<_>>(),
            "argocd_namespace": argocd_namespace.unwrap_or_else(|| site.argocd_namespace()),
            "project": self.project,
            "repository": self.repository,
            "revision": self.revision,
            "path": format!("{}/{overlay}", self.subdirectory).trim_start_matches('/'),
        });
        for file in &mut scaffold.files {
            file.path = format!("{folder}/base/{}", file.path);
        }
        for (path, template) in [
            (
                format!("{folder}/base/kustomization.yaml"),
                template!("common", "base"),
            ),
            (
                format!("{overlay}/kustomization.yaml"),
                template!("common", "overlay"),
            ),
            (application.clone(), template!("common", "application")),
        ] {
            let text = template.render(&values)?;
            scaffold.files.push(NewFile { path, text });
        }
        if site
            .inventory
            .apps
            .iter()
            .any(|app| **app.meta.name() == **name)
        {
            scaffold.notes.push(format!(
                "An Application named {name} exists in the cluster. Syncing {application} can replace it and prune its objects."
            ));
        }
        scaffold.steps.extend([
            format!("git add {folder} {application}"),
            format!("git commit -m 'Add {name}'"),
            "git push".to_owned(),
            format!("argocd app wait {name} --health"),
        ]);
        Ok(())
    }
}
