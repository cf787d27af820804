//! Gives each manifest its name and namespace, from the kustomizations and Applications above it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::patches;
use crate::{
    domain::{
        CompactSort, Declared, Documents, application_set,
        json::{items, name, text},
        repo_path::{inside, is_within, join, relative},
    },
    gitops::{
        kustomize::is_file as is_kustomization,
        repository::draft::{child, parent},
        source::{
            application::AppSource,
            target::{group, kind, namespace},
        },
    },
};

/// What the layers above a manifest do to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Layers<'a> {
    /// Replaces the manifest's namespace. The outermost kustomization wins.
    namespace: &'a str,
    /// The Application's namespace, for a manifest that has none.
    destination: &'a str,
    /// The directory of the Application's source.
    source: String,
    prefix: String,
    suffix: String,
}

struct Walk<'a> {
    documents: &'a Documents,
    /// The directory that is surveyed.
    below: &'a str,
    /// By directory.
    kustomizations: BTreeMap<&'a str, &'a Value>,
    /// The paths that were visited, with the layers of each visit.
    visited: BTreeMap<String, BTreeSet<Layers<'a>>>,
    /// The directories that lead to the current one. A cycle ends there.
    trail: Vec<String>,
    objects: Vec<Declared>,
}

/// Returns the objects that the files in `below` declare or include. A base is listed once for each
/// namespace that it is deployed to.
pub(super) fn place(documents: &Documents, below: &str) -> Vec<Declared> {
    let kustomizations = documents.iter().filter(|(file, _)| is_kustomization(file));
    let kustomizations: BTreeMap<&str, &Value> = kustomizations
        .filter_map(|(file, documents)| Some((parent(file), documents.first()?)))
        .collect();
    let is_below = |path: &str| is_within(below, path);
    let own = documents.iter().filter(|(file, _)| is_below(file));
    let manifests = own.clone().flat_map(|(_, documents)| documents);
    let manifests = manifests.filter(|manifest| group(manifest) == "argoproj.io");
    let sets = manifests
        .clone()
        .filter(|manifest| kind(manifest) == "ApplicationSet");
    let generated: Vec<Value> = sets
        .flat_map(|set| application_set::generate(set, &[documents]))
        .map(|generated| generated.manifest)
        .collect();
    let mut walk = Walk {
        documents,
        below,
        kustomizations: kustomizations.clone(),
        visited: BTreeMap::new(),
        trail: Vec::new(),
        objects: Vec::new(),
    };
    let applications = manifests.filter(|manifest| kind(manifest) == "Application");
    for application in applications.chain(&generated) {
        walk.application(application);
    }
    let mut included = BTreeSet::<String>::new();
    for (dir, kustomization) in kustomizations.iter().filter(|(dir, _)| is_below(dir)) {
        let paths = resources(kustomization).chain(patches::paths(kustomization));
        included.extend(paths.filter_map(|path| join(dir, path)));
    }
    for dir in kustomizations.keys().copied().filter(|dir| is_below(dir)) {
        if !included.contains(dir) && !walk.visited.contains_key(dir) {
            walk.visit(dir, &Layers::default());
        }
    }
    for (file, _) in own {
        // A file beside a kustomization that does not list it is not deployed.
        let is_plain = !kustomizations.contains_key(parent(file)) && !included.contains(file);
        if is_plain && !walk.visited.contains_key(file) {
            walk.visit(file, &Layers::default());
        }
    }
    walk.objects.compact_sort_by(|a, b| a.file.cmp(&b.file));
    walk.objects
}

impl<'a> Walk<'a> {
    fn application(&mut self, application: &'a Value) {
        let spec = &application["spec"];
        let sources = items(&spec["sources"]).iter().chain([&spec["source"]]);
        for (source, written) in AppSource::all(application).into_iter().zip(sources) {
            let Some(dir) = join("", source.path()).filter(|_| !source.path().is_empty()) else {
                continue;
            };
            let kustomize = &written["kustomize"];
            let layers = Layers {
                namespace: text(&kustomize["namespace"]),
                destination: text(&spec["destination"]["namespace"]),
                source: dir.clone(),
                prefix: text(&kustomize["namePrefix"]).to_owned(),
                suffix: text(&kustomize["nameSuffix"]).to_owned(),
            };
            if self.kustomizations.contains_key(dir.as_str()) {
                self.visit(&dir, &layers);
                continue;
            }
            let recurses = source.spec["directory"]["recurse"] == true;
            let documents = self.documents;
            self.trail.push(dir.clone());
            let later = documents.range(dir.clone()..).map(|(file, _)| file);
            for file in later.take_while(|file| file.starts_with(&dir)) {
                if inside(&dir, file).is_some_and(|rest| recurses || !rest.contains('/')) {
                    self.visit(file, &layers);
                }
            }
            self.trail.pop();
        }
    }

    /// Visits a file, or a directory with a kustomization.
    fn visit(&mut self, path: &str, layers: &Layers<'a>) {
        if self.trail.iter().any(|dir| dir == path) {
            return;
        }
        let visits = self.visited.entry(path.to_owned()).or_default();
        if !visits.insert(layers.clone()) {
            return;
        }
        let Some(kustomization) = self.kustomizations.get(path).copied() else {
            let manifests = self.documents.get(path).into_iter().flatten();
            let (file, trail) = (relative(self.below, path), &self.trail);
            let objects = manifests.filter_map(|manifest| {
                let (namespace, name) = layers.apply(manifest)?;
                Some(Declared {
                    file: file.clone(),
                    origin: file.clone(),
                    path: path.to_owned(),
                    trail: trail.clone(),
                    namespace,
                    name,
                    manifest: manifest.clone(),
                })
            });
            self.objects.extend(objects);
            return;
        };
        let inner = Layers {
            namespace: first_of([layers.namespace, text(&kustomization["namespace"])]),
            destination: layers.destination,
            source: layers.source.clone(),
            prefix: format!("{}{}", layers.prefix, text(&kustomization["namePrefix"])),
            suffix: format!("{}{}", text(&kustomization["nameSuffix"]), layers.suffix),
        };
        let first = self.objects.len();
        self.trail.push(path.to_owned());
        for resource in resources(kustomization).filter_map(|resource| join(path, resource)) {
            self.visit(&resource, &inner);
        }
        self.trail.pop();
        let own = &mut self.objects[first..];
        for (index, file) in patches::apply(self.documents, (path, kustomization), own) {
            let place = match file {
                Some(file) => relative(self.below, &file),
                None => relative(self.below, &child(path, "kustomization.yaml")),
            };
            own[index].origin = format!("{}, patched in {place}", own[index].file);
        }
    }
}

impl Layers<'_> {
    /// Returns the namespace and the name, unless the document is no object or is a Secret.
    fn apply(&self, manifest: &Value) -> Option<(String, String)> {
        let name = match (kind(manifest), name(manifest)) {
            ("" | "Secret", _) | (_, "") => return None,
            ("Namespace" | "CustomResourceDefinition", name) => name.to_owned(),
            (_, name) => format!("{}{name}{}", self.prefix, self.suffix),
        };
        let namespace = first_of([self.namespace, namespace(manifest), self.destination]);
        Some((namespace.to_owned(), name))
    }
}

/// Returns the first text that is not empty.
fn first_of<const N: usize>(texts: [&str; N]) -> &str {
    let found = texts.into_iter().find(|text| !text.is_empty());
    found.unwrap_or_default()
}

fn resources(kustomization: &Value) -> impl Iterator<Item = &str> {
    let keys = ["resources", "bases", "components"].into_iter();
    keys.flat_map(move |key| items(&kustomization[key]))
        .map(text)
}
