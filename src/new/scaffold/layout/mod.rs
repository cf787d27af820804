//! The layout in the repository: the directories, their kustomizations and what deploys them.

mod application;
mod destination;
mod homes;
mod placement;

use serde_json::{Value, json};

use self::{
    application::{ApplicationNeeds, Peers},
    homes::{Neighbour, Shape, Via},
};
pub(crate) use self::{
    destination::Destination,
    placement::{Placement, Purpose},
};
use super::{
    Scaffold, ScaffoldError, Site,
    conventions::{Comparison, Conventions, Follower, Model, Names},
    duplicates, kinds,
    limit_range::may_run_pods_in,
    permissions::{self, LabelIn, Missing},
    syntax::quoted,
    template::template,
};
use crate::{
    domain::{
        DeclaredApp, Documents,
        installation::OPENSHIFT_GITOPS,
        json::text,
        repo_path::{is_within, join, parent, relative, split},
    },
    gate::new_files::NewFile,
    new::advise::scalar,
    yaml,
};

/// The most that the annotations of an object may hold. Client-side apply copies the object there.
const MAX_ANNOTATION_BYTES: usize = 256 << 10;
const KUSTOMIZATION_FILES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
/// The namespaces that every cluster has.
const BUILT_IN_NAMESPACES: [&str; 3] = ["default", "kube-public", "kube-system"];

/// What sets the namespace of the base's objects.
pub(super) enum NamespaceIn {
    Overlay,
    /// The base, because the overlay adds these files for another namespace.
    Base(Vec<NewFile>),
    /// The Application, because the objects may name other namespaces.
    Application,
}

impl Placement<'_> {
    /// Moves the scaffold's manifests into their directory, gives them what the neighbours share, and
    /// adds the files and the steps that deploy them. Fails if the checkout has one of the objects.
    pub(super) fn lay_out(
        &self,
        site: Site<'_>,
        namespace_in: NamespaceIn,
        scaffold: &mut Scaffold,
    ) -> Result<(), ScaffoldError> {
        let name = &self.destination.name;
        let namespace = self.destination.namespace.as_str();
        scaffold.notes.splice(..0, self.notes.iter().cloned());
        let argocd_namespace = self.argocd_namespace(site, &mut scaffold.notes);
        let mut objects = duplicates::objects_in(&scaffold.files)?;
        objects.append(&mut scaffold.added_by_steps);
        let generated = scaffold.files.len();
        let missing = match argocd_namespace {
            OPENSHIFT_GITOPS => Missing::among(site, &objects, namespace, &mut scaffold.notes),
            _ => Missing::default(),
        };
        let is_server_side = self.uses_server_side_apply(&objects, &missing, &mut scaffold.notes);
        let role = missing.for_base((namespace, name), is_server_side, &mut scaffold.notes)?;
        scaffold.files.extend(role);

        let label = permissions::label(site, &objects, (namespace, argocd_namespace), scaffold);
        let is_new = is_new_namespace(site, &objects, namespace);
        let is_declared = is_new && self.declares_namespace(site, label);
        if is_declared {
            let manager = (label == LabelIn::Application).then_some(argocd_namespace);
            let template = template!("common", "namespace");
            let text = template.render(&json!({"namespace": namespace, "manager": manager}))?;
            let path = template.file.to_owned();
            scaffold.files.push(NewFile { path, text });
        }
        let is_labelled = match label {
            LabelIn::Application => is_declared || self.via == Via::Application,
            LabelIn::Overlay => self.shape.is_kustomized,
            LabelIn::Nothing => true,
        };
        let step = permissions::label_step(namespace, argocd_namespace);
        scaffold.steps.extend((!is_labelled).then_some(step));

        if self.purpose != Purpose::Operator {
            let conventions = Conventions::new(site, (namespace, name), parent(&self.shape.folder));
            conventions.apply(&mut scaffold.files, &mut scaffold.notes);
        }
        let patch = match label {
            LabelIn::Overlay => json!({"namespace": namespace, "manager": argocd_namespace}),
            _ => Value::Null,
        };
        self.arrange(site, (namespace_in, &patch), &objects, scaffold)?;
        let is_automated = match &self.app {
            None if self.via == Via::Application => {
                let needs = ApplicationNeeds {
                    argocd_namespace,
                    creates_namespace: !is_declared,
                    labels_namespace: label == LabelIn::Application && !is_declared,
                    owns_namespace: is_new && !is_declared,
                    is_server_side,
                };
                Peers::find(site, self).write(site, self, &needs, scaffold)?
            }
            app => app.as_ref().is_none_or(DeclaredApp::is_automated),
        };
        self.note_other_applications(site, scaffold);
        scaffold.files.extend(self.parameters.clone());
        for file in &mut scaffold.files {
            file.path = self.local(&file.path);
        }
        let is_synced = !self.shape.is_kustomized;
        let is_shared = self.shape.base == self.shape.folder;
        missing.add_for_admin(name, &self.folder(), (is_shared, is_synced), scaffold)?;

        objects.extend(duplicates::objects_in(&scaffold.files[generated..])?);
        if self.via == Via::Set
            && let Some(app) = self.app.as_ref()
        {
            let mut manifest = app.manifest.clone();
            manifest["apiVersion"] = app.by.manifest["apiVersion"].clone();
            manifest["kind"] = "Application".into();
            manifest["metadata"] = json!({"name": app.name(), "namespace": argocd_namespace});
            objects.push(manifest);
        }
        duplicates::refuse(site, &objects, namespace, &mut scaffold.notes)?;
        self.refuse_used_directory(site)?;
        self.add_steps(site, is_automated, scaffold);
        scaffold.namespace = namespace.to_owned();
        Ok(())
    }

    fn argocd_namespace<'a>(&'a self, site: Site<'a>, notes: &mut Vec<String>) -> &'a str {
        let of_app = self.app.as_ref().map(|app| app.by.namespace.as_str());
        let given = self.destination.argocd_namespace.as_deref();
        let known = of_app.filter(|name| !name.is_empty()).or(given);
        known.unwrap_or_else(|| site.argocd_namespace(notes))
    }

    /// Whether the Application needs server-side apply. Adds a note with the reason.
    fn uses_server_side_apply(
        &self,
        objects: &[Value],
        missing: &Missing<'_>,
        notes: &mut Vec<String>,
    ) -> bool {
        let reason = if objects
            .iter()
            .any(|one| one.to_string().len() > MAX_ANNOTATION_BYTES)
        {
            "an object is over 256 KiB"
        } else if missing.needs_admin() {
            "that lets a role limit by name what Argo CD creates"
        } else {
            return false;
        };
        match &self.app {
            Some(app) if app.has_option("ServerSideApply=true") => {}
            Some(app) => notes.push(format!(
                "Add the sync option ServerSideApply=true in {}, because {reason}.",
                app.by.file
            )),
            None => notes.push(format!(
                "The Application uses server-side apply, because {reason}."
            )),
        }
        true
    }

    /// Whether a new namespace gets a manifest: if nothing else creates or labels it, or if the
    /// neighbours all have one.
    fn declares_namespace(&self, site: Site<'_>, label: LabelIn) -> bool {
        let is_created = self.via == Via::Application
            || self.app.as_ref().is_some_and(|app| {
                app.has_option("CreateNamespace=true")
                    && app.namespace() == self.destination.namespace
                    && label != LabelIn::Application
            });
        let has_own = |neighbour: &Neighbour<'_>| {
            let mut namespaces = site.declared("Namespace");
            namespaces.any(|one| one.trail.contains(&neighbour.entry))
        };
        !is_created || (!self.neighbours.is_empty() && self.neighbours.iter().all(has_own))
    }

    /// Moves the manifests into their directories, sets their namespace and adds the kustomizations.
    /// Paths are from the top of the repository afterwards.
    fn arrange(
        &self,
        site: Site<'_>,
        (namespace_in, patch): (NamespaceIn, &Value),
        objects: &[Value],
        scaffold: &mut Scaffold,
    ) -> Result<(), ScaffoldError> {
        let Shape { entry, base, .. } = &self.shape;
        let namespace = self.destination.namespace.as_str();
        let is_default = match &self.app {
            Some(app) => app.namespace() == namespace,
            None => self.via == Via::Application,
        };
        let is_elsewhere =
            |one: &Value| !["", namespace].contains(&text(&one["metadata"]["namespace"]));
        let (in_entry, in_base, others) = match namespace_in {
            NamespaceIn::Application if is_default || objects.iter().any(is_elsewhere) => {
                (None, None, Vec::new())
            }
            NamespaceIn::Application | NamespaceIn::Overlay => (Some(namespace), None, Vec::new()),
            NamespaceIn::Base(files) => (None, (base != entry).then_some(namespace), files),
        };
        let is_set = is_default || (self.shape.is_kustomized && in_entry.or(in_base).is_some());
        let mut workloads = self
            .neighbours
            .iter()
            .flat_map(|one| &one.workloads)
            .peekable();
        let is_usual = workloads.peek().is_some()
            && workloads.all(|one| one.text("/metadata/namespace").is_some());
        if (!is_set || is_usual) && self.purpose != Purpose::Operator {
            for file in &mut scaffold.files {
                file.text = with_namespace(site, &file.text, namespace);
            }
        }
        let paths = |files: &[NewFile]| files.iter().map(|file| file.path.clone()).collect();
        let mut of_base: Vec<String> = paths(&scaffold.files);
        let mut of_entry: Vec<String> = paths(&others);
        for file in &mut scaffold.files {
            file.path = format!("{base}/{}", file.path);
        }
        for NewFile { path, text } in others {
            let path = format!("{entry}/{path}");
            scaffold.files.push(NewFile { path, text });
        }
        scaffold.manifests = scaffold
            .files
            .iter()
            .map(|file| file.path.clone())
            .collect();
        if let Via::Listed(file) = &self.via {
            scaffold.listings.push(listing(file, entry));
        }
        if !self.shape.is_kustomized {
            return Ok(());
        }
        if base == entry {
            of_base.append(&mut of_entry);
            of_entry = of_base;
        } else {
            let text = kustomization_file(in_base, &Value::Null, &of_base)?;
            self.add_kustomization(site, base, text, scaffold);
            of_entry.insert(0, relative(entry, base));
        }
        let text = kustomization_file(in_entry, patch, &of_entry)?;
        self.add_kustomization(site, entry, text, scaffold);
        Ok(())
    }

    /// Adds a kustomization with what those of the neighbours share.
    fn add_kustomization(&self, site: Site<'_>, dir: &str, text: String, scaffold: &mut Scaffold) {
        let Destination {
            name, namespace, ..
        } = &self.destination;
        let models = self.neighbours.iter().map(|one| {
            let own = if dir == self.shape.entry {
                &one.entry
            } else {
                &one.base
            };
            let (file, manifest) = kustomization_in(site, own)?;
            let names = Names::new(&one.name, name).in_namespace(one.namespace(), namespace);
            Some(Model {
                manifest,
                file,
                names,
            })
        });
        let models: Vec<Model<'_>> = models.collect::<Option<_>>().unwrap_or_default();
        // The resources stay last, so that a step can append to them.
        let (head, resources) = text.split_at(text.rfind("resources:\n").unwrap_or_default());
        let mut head = head.to_owned();
        let follower = Follower {
            models: &models,
            comparison: Comparison::default(),
            only: None,
        };
        follower.follow(&mut head, 0, &mut scaffold.notes);
        scaffold.files.push(NewFile {
            path: format!("{dir}/kustomization.yaml"),
            text: head + resources,
        });
    }

    /// Notes each further Application that a set would generate for a new directory.
    fn note_other_applications(&self, site: Site<'_>, scaffold: &mut Scaffold) {
        let new = scaffold
            .files
            .iter()
            .map(|file| (file.path.clone(), Vec::new()));
        let mut new: Documents = new.collect();
        let parameters = self.parameters.iter();
        new.extend(
            parameters.map(|file| (file.path.clone(), yaml::readable_documents(&file.text))),
        );
        for app in DeclaredApp::all(site.checkout, &[site.files, &new]) {
            for (directory, source) in app.directories() {
                let is_own = self.via == Via::Set && directory == self.shape.entry;
                let note = format!(
                    "ApplicationSet {} in {} also generates an Application for {directory}. Exclude that directory there, or add what it should deploy.",
                    app.by.name, app.by.file
                );
                if app.is_generated()
                    && self.destination.may_be(source)
                    && is_within(&self.shape.folder, &directory)
                    && !is_own
                    && !scaffold.notes.contains(&note)
                {
                    scaffold.notes.push(note);
                }
            }
        }
    }

    /// Fails if a directory has another application's files, which a kustomization would hide.
    fn refuse_used_directory(&self, site: Site<'_>) -> Result<(), ScaffoldError> {
        let used = site.files.iter().find(|(path, documents)| {
            let (directory, name) = split(path);
            (directory == self.shape.entry || directory == self.shape.base)
                && (name == "Chart.yaml" || !documents.is_empty())
        });
        match used {
            Some((path, _)) => Err(ScaffoldError::Duplicates(vec![self.local(path)])),
            None => Ok(()),
        }
    }

    fn add_steps(&self, site: Site<'_>, is_automated: bool, scaffold: &mut Scaffold) {
        let name = self.destination.name.as_str();
        let mut added = vec![self.folder()];
        for file in &scaffold.files {
            if !added.iter().any(|dir| is_within(dir, &file.path)) {
                added.push(file.path.clone());
            }
        }
        for (file, entry) in &scaffold.listings {
            let file = self.local(file);
            let note = format!("Add {entry} to the resources in {file}.");
            scaffold.notes.push(note);
            let directory = Some(parent(&file)).filter(|dir| !dir.is_empty());
            scaffold.steps.push(format!(
                "(cd {} && kustomize edit add resource {})",
                quoted(directory.unwrap_or(".")),
                quoted(entry)
            ));
            added.push(quoted(&file));
        }
        scaffold.steps.extend([
            format!("git add {}", added.join(" ")),
            format!("git commit -m 'Add {name}'"),
            "git push".to_owned(),
        ]);
        let application = match &self.app {
            Some(app) => app.name(),
            None if self.via == Via::Application => name,
            None => "",
        };
        if application.is_empty() {
            return;
        }
        let is_new = matches!(self.via, Via::Application | Via::Set);
        if is_new
            && site
                .inventory
                .apps
                .iter()
                .any(|app| **app.meta.name() == *application)
        {
            scaffold.notes.push(format!(
                "An Application named {application} exists in the cluster. The new one can replace it and prune its objects."
            ));
        }
        let application = quoted(application);
        let sync = format!("argocd app sync {application}");
        scaffold.steps.extend((!is_automated).then_some(sync));
        scaffold
            .steps
            .push(format!("argocd app wait {application} --health"));
    }
}

/// Whether nothing declares, creates or uses a namespace yet.
fn is_new_namespace(site: Site<'_>, objects: &[Value], namespace: &str) -> bool {
    let declared = site.checkout.iter().map(|one| &one.manifest);
    let mut all = objects.iter().chain(declared);
    !BUILT_IN_NAMESPACES.contains(&namespace)
        && site.inventory.namespaces.find("", namespace).is_none()
        && !all.any(|one| one["kind"] == "Namespace" && one["metadata"]["name"] == namespace)
        && !site
            .checkout
            .iter()
            .any(|one| may_run_pods_in(one, namespace))
}

/// Gives the namespaced objects of a rendered template their namespace, on the line after the name.
fn with_namespace(site: Site<'_>, text: &str, namespace: &str) -> String {
    const NAME: &str = "\nmetadata:\n  name: ";
    let documents = text.split_inclusive("\n---\n").map(|document| {
        let needs_it = yaml::readable_documents(document).iter().any(|object| {
            kinds::of(site, &[], object).namespaced && object["metadata"]["namespace"].is_null()
        });
        let parts = if needs_it {
            document.split_once(NAME)
        } else {
            None
        };
        match parts.and_then(|(head, rest)| Some((head, rest.split_once('\n')?))) {
            Some((head, (name, rest))) => {
                format!(
                    "{head}{NAME}{name}\n  namespace: {}\n{rest}",
                    scalar(namespace)
                )
            }
            None => document.to_owned(),
        }
    });
    documents.collect()
}

/// Returns the file and the contents of the kustomization in a directory.
fn kustomization_in<'a>(site: Site<'a>, directory: &str) -> Option<(&'a str, &'a Value)> {
    KUSTOMIZATION_FILES.into_iter().find_map(|name| {
        let (file, documents) = site.files.get_key_value(&join(directory, name)?)?;
        Some((file.as_str(), documents.first()?))
    })
}

/// Renders a kustomization. `patch` has the namespace that it labels, and the label's value.
fn kustomization_file(
    namespace: Option<&str>,
    patch: &Value,
    resources: &[String],
) -> Result<String, ScaffoldError> {
    let values = json!({"namespace": namespace, "patch": patch, "resources": resources});
    template!("common", "kustomization").render(&values)
}

/// Returns a kustomization's file, with the entry that makes it list a path.
fn listing(kustomization: &str, path: &str) -> (String, String) {
    let entry = relative(parent(kustomization), path);
    (kustomization.to_owned(), entry)
}
