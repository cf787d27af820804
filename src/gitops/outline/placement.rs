//! Gives each manifest its name and namespace, from the kustomizations and Applications above it.

use std::{collections::BTreeSet, sync::Arc};

use serde_json::Value;

use crate::{
    domain::{
        CompactSort, Declared, Documents, application_set,
        json::{name, text},
        repo_path::{inside, is_within, join, parent, relative},
    },
    gitops::{
        kustomize::{self, Inputs},
        repository::draft::Draft,
        source::{
            application::AppSource,
            target::{group, kind, namespace},
            traced::{Layer, LayerEffect, Traced, read_objects},
        },
    },
};

/// The source of an Application. Both fields are empty for files that no Application reads.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Deployer {
    dir: String,
    /// The namespace for a manifest that has none.
    destination: String,
}

/// A manifest is listed once for each of these.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Instance {
    deployer: Deployer,
    file: String,
    document: usize,
    namespace: String,
    name: String,
}

struct Placement<'a> {
    documents: &'a Documents,
    draft: Draft,
    /// The directory whose objects are listed.
    below: &'a str,
    /// The directories that have a kustomization.
    kustomizations: BTreeSet<&'a str>,
    /// The files and directories that have given an object.
    visited: BTreeSet<String>,
    instances: BTreeSet<Instance>,
    objects: Vec<Declared>,
}

/// Returns the objects that the files in `below` declare or include, without Secrets. A base is listed
/// once for each namespace that it is deployed to.
pub(in crate::gitops) fn place(documents: &Arc<Documents>, below: &str) -> Vec<Declared> {
    let parsed = documents
        .iter()
        .filter(|(_, documents)| !documents.is_empty());
    let kustomizations = parsed.clone().filter(|(file, _)| kustomize::is_file(file));
    let mut placement = Placement {
        documents,
        draft: Draft::of_documents(Arc::clone(documents)),
        below,
        kustomizations: kustomizations.map(|(file, _)| parent(file)).collect(),
        visited: BTreeSet::new(),
        instances: BTreeSet::new(),
        objects: Vec::new(),
    };
    let own = parsed.filter(|(file, _)| is_within(below, file));
    let manifests = own.clone().flat_map(|(_, documents)| documents);
    let manifests = manifests.filter(|manifest| group(manifest) == "argoproj.io");
    let sets = manifests
        .clone()
        .filter(|manifest| kind(manifest) == "ApplicationSet");
    let generated: Vec<Value> = sets
        .flat_map(|set| application_set::generate(set, &[placement.documents]))
        .map(|generated| generated.manifest)
        .collect();
    let applications = manifests.filter(|manifest| kind(manifest) == "Application");
    for application in applications.chain(&generated) {
        placement.add_application(application);
    }
    let mut dirs = placement.kustomizations.clone();
    dirs.retain(|dir| is_within(below, dir));
    let included: BTreeSet<String> = dirs
        .iter()
        .flat_map(|dir| Inputs::direct(&placement.draft, dir))
        .collect();
    for dir in dirs {
        if !included.contains(dir) && !placement.visited.contains(dir) {
            placement.add(
                kustomize::outline(&placement.draft, dir, None),
                &Deployer::default(),
            );
        }
    }
    for (file, _) in own {
        // A file beside a kustomization that does not list it is not deployed.
        let is_plain = !placement.kustomizations.contains(parent(file)) && !included.contains(file);
        if is_plain && !placement.visited.contains(file) {
            placement.add(
                read_objects(&placement.draft, file).unwrap_or_default(),
                &Deployer::default(),
            );
        }
    }
    placement
        .objects
        .compact_sort_by(|a, b| a.file.cmp(&b.file));
    placement.objects
}

impl Placement<'_> {
    fn add_application(&mut self, application: &Value) {
        self.draft.application.clone_from(application);
        for source in AppSource::all(application) {
            if source.path().is_empty() {
                continue;
            }
            let Some(dir) = join("", source.path()) else {
                continue;
            };
            let objects = if self.kustomizations.contains(dir.as_str()) {
                let overrides = source.field.keys(&["kustomize"]);
                kustomize::outline(&self.draft, &dir, Some(&overrides))
            } else {
                self.in_directory(&dir, source.spec["directory"]["recurse"] == true)
            };
            let destination = text(&application["spec"]["destination"]["namespace"]).into();
            self.add(objects, &Deployer { dir, destination });
        }
    }

    /// Ignores `include` and `exclude`, so that a file that they leave out still leads to its Application.
    fn in_directory(&self, dir: &str, recurses: bool) -> Vec<Traced> {
        let later = self.documents.range(dir.to_owned()..).map(|(file, _)| file);
        let files = later
            .take_while(|file| file.starts_with(dir))
            .filter(|file| inside(dir, file).is_some_and(|rest| recurses || !rest.contains('/')));
        let mut objects: Vec<Traced> = files
            .flat_map(|file| read_objects(&self.draft, file).unwrap_or_default())
            .collect();
        for object in &mut objects {
            object.trail.push(dir.into());
        }
        objects
    }

    fn add(&mut self, objects: Vec<Traced>, deployer: &Deployer) {
        for object in objects {
            let Some(path) = object.manifest.file.clone() else {
                continue;
            };
            self.visited.insert(path.clone());
            self.visited.extend(object.trail.iter().cloned());
            if kind(&object.value) == "Secret" || name(&object.declared).is_empty() {
                continue;
            }
            let namespace = deployed_namespace(&object, &deployer.destination).to_owned();
            let name = name(&object.value).to_owned();
            let instance = Instance {
                deployer: deployer.clone(),
                file: path.clone(),
                document: object.manifest.document,
                namespace: namespace.clone(),
                name: name.clone(),
            };
            if !self.instances.insert(instance) {
                continue;
            }
            let file = relative(self.below, &path);
            let mut patches = object.layers.iter().filter(|layer| is_patch(layer));
            let origin = match patches
                .next_back()
                .and_then(|layer| layer.place.file.as_ref())
            {
                Some(patch) => format!("{file}, patched in {}", relative(self.below, patch)),
                None => file.clone(),
            };
            self.objects.push(Declared {
                file,
                origin,
                path,
                trail: object.trail,
                namespace,
                name,
                manifest: with_written_identity(object.value, &object.declared),
            });
        }
    }
}

const fn is_patch(layer: &Layer) -> bool {
    matches!(
        layer.effect,
        LayerEffect::Merge { .. } | LayerEffect::Operation { .. }
    )
}

fn deployed_namespace<'a>(object: &'a Traced, destination: &'a str) -> &'a str {
    // The `namespace` of a kustomization becomes the name of a Namespace.
    if kind(&object.value) == "Namespace" && !object.layers.iter().all(is_patch) {
        return name(&object.value);
    }
    match namespace(&object.value) {
        "" => destination,
        own => own,
    }
}

/// Gives a manifest the name and the namespace that its file has.
fn with_written_identity(mut manifest: Value, written: &Value) -> Value {
    if let Some(Value::Object(metadata)) = manifest.get_mut("metadata") {
        for key in ["name", "namespace"] {
            match written["metadata"].get(key) {
                Some(value) => metadata.insert(key.into(), value.clone()),
                None => metadata.shift_remove(key),
            };
        }
    }
    manifest
}
