//! The layout in the repository: a base, an overlay and the Argo CD Application.

use serde_json::json;

use super::{
    NewFile, Scaffold, ScaffoldError, Site, Syntax, duplicates,
    permissions::{self, OPENSHIFT_GITOPS},
    template::template,
};

/// The folder of the Applications, unless the checkout has another.
const APPLICATIONS: &str = "argocd-apps";
/// The most that the annotations of an object may hold. Client-side apply copies the object there.
const MAX_ANNOTATION_BYTES: usize = 256 << 10;

/// Where the new objects go, in the cluster and in Git.
#[derive(Clone, Debug)]
pub(crate) struct Destination {
    pub name: String,
    pub namespace: String,
    /// Whether the user chose the namespace.
    pub is_namespace_given: bool,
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

/// What sets the namespace of the base's objects.
pub(super) enum NamespaceIn {
    Overlay,
    /// The base, because the overlay adds these files for another namespace.
    Base(Vec<NewFile>),
    /// The Application, because the objects may name other namespaces.
    Application,
}

impl Destination {
    pub(crate) fn check(&self) -> Result<(), ScaffoldError> {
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
    /// Application and the steps that deploy them. Fails if the checkout has one of the objects.
    pub(super) fn lay_out(
        &self,
        site: Site<'_>,
        folder: &str,
        namespace_in: NamespaceIn,
        scaffold: &mut Scaffold,
    ) -> Result<(), ScaffoldError> {
        let (name, namespace) = (&self.name, self.namespace.as_str());
        let overlay = format!("{folder}/overlays/{}", self.overlay);
        let applications = applications_folder(site, &mut scaffold.notes);
        let application = format!("{applications}/{name}.yaml");
        let argocd_namespace = match &self.argocd_namespace {
            Some(given) => given.as_str(),
            None => site.argocd_namespace(&mut scaffold.notes),
        };
        let mut objects = duplicates::objects_in(&scaffold.files)?;
        let base_files = scaffold.files.len();
        if argocd_namespace == OPENSHIFT_GITOPS {
            let grant = permissions::grant(name, &objects, &mut scaffold.notes)?;
            scaffold.files.extend(grant);
        }
        let (in_overlay, in_base, overlay_files) = match namespace_in {
            NamespaceIn::Overlay => (Some(namespace), None, Vec::new()),
            NamespaceIn::Base(files) => (None, Some(namespace), files),
            NamespaceIn::Application => (None, None, Vec::new()),
        };
        let is_large = (objects.iter()).any(|one| one.to_string().len() > MAX_ANNOTATION_BYTES);
        if is_large {
            let note = "The Application uses server-side apply, because an object is over 256 KiB.";
            scaffold.notes.push(note.into());
        }
        let has_own_namespace = (objects.iter())
            .any(|one| one["kind"] == "Namespace" && one["metadata"]["name"] == namespace);
        let labels = permissions::labels_namespace(site, namespace, argocd_namespace, scaffold);
        if labels && has_own_namespace {
            scaffold.notes.push(format!(
                "The manifests include Namespace {namespace}, which can replace the Application's managed-by label."
            ));
        }
        let paths = |files: &[NewFile]| files.iter().map(|file| file.path.clone()).collect();
        let resources: [Vec<String>; 2] = [paths(&scaffold.files), paths(&overlay_files)];
        let values = json!({
            "name": name,
            "namespace": namespace,
            "base": {"namespace": in_base, "resources": resources[0]},
            "overlay": {"namespace": in_overlay, "resources": resources[1]},
            "argocd_namespace": argocd_namespace,
            "labels_namespace": labels,
            "server_side": is_large,
            "project": self.project,
            "repository": self.repository,
            "revision": self.revision,
            "path": format!("{}/{overlay}", self.subdirectory).trim_start_matches('/'),
        });
        for file in &mut scaffold.files {
            file.path = format!("{folder}/base/{}", file.path);
        }
        for NewFile { path, text } in overlay_files {
            let path = format!("{overlay}/{path}");
            scaffold.files.push(NewFile { path, text });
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
        objects.extend(duplicates::objects_in(&scaffold.files[base_files..])?);
        duplicates::refuse(site, &objects, namespace, &mut scaffold.notes)?;
        if (site.inventory.apps.iter()).any(|app| **app.meta.name() == **name) {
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
        scaffold.applications = applications.to_owned();
        Ok(())
    }
}

/// Returns the folder that holds the checkout's Applications.
fn applications_folder<'a>(site: Site<'a>, notes: &mut Vec<String>) -> &'a str {
    let folders = site.declared("Application");
    let folders: Vec<&str> = folders
        .filter_map(|application| Some(application.file.rsplit_once('/')?.0))
        .collect();
    if folders.contains(&APPLICATIONS) {
        return APPLICATIONS;
    }
    let usual = site.usual("", |object| {
        let (folder, _) = object.file.rsplit_once('/')?;
        // One Application alone may be the root, or lie beside its own manifests.
        let is_shared = || folders.iter().filter(|other| **other == folder).nth(1);
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "/_-".contains(c);
        let is_usable = folder.chars().all(is_plain) && !folder.starts_with('-');
        (object.kind() == "Application" && is_usable && is_shared().is_some()).then_some(folder)
    });
    usual.map_or(APPLICATIONS, |usual| {
        let what = format!("Folder {} for the Application", usual.value);
        usual.noted(&what, notes)
    })
}
