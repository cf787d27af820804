//! Gives generated objects whatever their neighbours all share.
//!
//! The templates decide what an object is. At each of the [`PLACES`], it also gets the fields that all
//! neighbours of its kind have with the same value, or with the same pattern around their own names.

mod names;
mod shared;

use std::collections::BTreeMap;

use serde_json::Value;

pub(super) use self::{
    names::{Names, mentions, own_directory, segment_naming},
    shared::{Comparison, Example, applications, commonest, parts},
};
use super::{Site, Syntax, ingress::hosts_of, neighbours::origin};
use crate::{
    domain::{
        Declared,
        edit::{EditOp, FieldEdit, FieldPath, PathStep},
        group_of, join_truncated,
        json::{items, text},
        repo_path::{self, is_within, parent},
    },
    gate::new_files::NewFile,
    yaml,
};

const LABELS: &str = "/metadata/labels";
/// The kinds that connect an application to the cluster's services. One neighbour shows how that is
/// done. For anything else, it takes two to tell a convention from one application's needs.
const CONNECTING: [&str; 4] = ["Application", "ExternalSecret", "HTTPRoute", "Ingress"];
/// Where objects get shared fields: the kind, or none for all kinds; the JSON pointer; and whether one
/// neighbour of a connecting kind is enough.
const PLACES: [(&str, &str, bool); 17] = [
    ("", LABELS, true),
    ("", "/metadata/annotations", true),
    ("", "/metadata/finalizers", true),
    ("Application", "/spec/syncPolicy/automated", true),
    ("Application", "/spec/syncPolicy/syncOptions", true),
    ("Application", "/spec/syncPolicy", true),
    ("Application", "/spec", false),
    ("Deployment", "/spec", false),
    ("Deployment", "/spec/template/metadata/labels", false),
    ("Deployment", "/spec/template/metadata/annotations", false),
    ("Deployment", "/spec/template/spec", false),
    ("ExternalSecret", "/spec", true),
    ("ExternalSecret", "/spec/target", false),
    ("HTTPRoute", "/spec/rules/0", false),
    ("Kustomization", "/commonAnnotations", false),
    ("Kustomization", "/commonLabels", false),
    ("Kustomization", "/labels", false),
];
/// The fields for which a template has only a default.
const DEFAULTS: [&str; 1] = ["refreshInterval"];
/// The fields that choose who serves an object. Neighbours with another value are no examples.
const SERVED_BY: [&str; 4] = [
    "/spec/ingressClassName",
    "/spec/parentRefs/0/name",
    "/spec/secretStoreRef/name",
    "/spec/storageClassName",
];
/// The kinds that every application has, so that their names are not looked for in values.
const COMMON_KINDS: [&str; 6] = [
    "Deployment",
    "HTTPRoute",
    "Ingress",
    "Namespace",
    "Service",
    "StatefulSet",
];

/// A neighbour's manifest.
pub(super) struct Model<'a> {
    pub manifest: &'a Value,
    pub file: &'a str,
    pub names: Names,
}

/// Returns the manifests of the models as examples.
pub(super) fn examples<'a>(models: &'a [Model<'_>]) -> Vec<Example<'a>> {
    let examples = models.iter().map(|model| Example {
        value: model.manifest,
        names: &model.names,
    });
    examples.collect()
}

/// The objects of the checkout, as models for those of a new application.
pub(super) struct Conventions<'a> {
    site: Site<'a>,
    /// The new namespace and name.
    new: (&'a str, &'a str),
    /// The directory that holds the new application's.
    parent: &'a str,
    /// The names of the objects that a value may refer to, by directory.
    referable: BTreeMap<&'a str, Vec<&'a str>>,
}

impl<'a> Conventions<'a> {
    pub(super) fn new(site: Site<'a>, new: (&'a str, &'a str), parent: &'a str) -> Self {
        let mut referable = BTreeMap::<&str, Vec<&str>>::new();
        for object in site.checkout {
            if !COMMON_KINDS.contains(&object.kind()) {
                let names = referable
                    .entry(repo_path::parent(&object.path))
                    .or_default();
                names.push(&object.name);
            }
        }
        Self {
            site,
            new,
            parent,
            referable,
        }
    }

    /// Adds what the neighbours share to the objects of the files, and names each file as they do.
    pub(super) fn apply(&self, files: &mut [NewFile], notes: &mut Vec<String>) {
        let mut paths: Vec<String> = files.iter().map(|file| file.path.clone()).collect();
        for file in files {
            let objects = yaml::readable_documents(&file.text);
            for (index, object) in objects.iter().enumerate() {
                let (models, has_kind) = self.models(object);
                let follower = Follower {
                    models: &models,
                    comparison: Comparison::default(),
                    only: (!has_kind).then_some(LABELS),
                };
                follower.follow(&mut file.text, index, notes);
                if has_kind
                    && objects.len() == 1
                    && let Some(name) = file_name(&models)
                    && !paths.contains(&name)
                {
                    paths.push(name.clone());
                    file.path = name;
                }
            }
        }
    }

    /// Returns the nearest neighbours of an object's kind. If there are none, it returns those of all
    /// kinds beside the new application, and `false`.
    fn models(&self, new: &Value) -> (Vec<Model<'a>>, bool) {
        let group = |manifest: &Value| group_of(text(&manifest["apiVersion"])).to_owned();
        let is_beside = |object: &Declared| is_within(self.parent, &object.path);
        let all = self.site.checkout.iter();
        let mut found: Vec<&Declared> = all
            .clone()
            .filter(|one| one.manifest["kind"] == new["kind"] && group(&one.manifest) == group(new))
            .filter(|one| one.kind() != "HTTPRoute" || has_backend(one))
            .collect();
        if found.is_empty() {
            let beside = all.filter(|one| is_beside(one) && !one.is_argocd("Application"));
            return (beside.map(|one| self.model(one, new)).collect(), false);
        }
        for at in SERVED_BY {
            let own = new.pointer(at);
            let is_same = |one: &&Declared| one.manifest.pointer(at) == own;
            if found.iter().any(is_same) {
                found.retain(is_same)
            } else {
                found.retain(|one| one.manifest.pointer(at).is_none())
            }
        }
        let models = |objects: Vec<&'a Declared>| -> Vec<Model<'a>> {
            objects
                .into_iter()
                .map(|one| self.model(one, new))
                .collect()
        };
        let mut near = found.clone();
        let mut beside = found.clone();
        let (namespace, _) = self.new;
        near.retain(|one| one.namespace == namespace);
        beside.retain(|one| is_beside(one));
        let mut narrower = [near, beside].into_iter().map(models);
        let narrower = narrower.find(|group| applications(&examples(group)) > 1);
        (narrower.unwrap_or_else(|| models(found)), true)
    }

    fn model(&self, object: &'a Declared, new: &Value) -> Model<'a> {
        let mut names = Names::of(object, self.new);
        names = names.also(&object.name, text(&new["metadata"]["name"]));
        if let Some(host) = hosts_of(new).first() {
            for old in hosts_of(&object.manifest) {
                names = names.also(old, host);
            }
        }
        let beside = self.referable.get(parent(&object.path));
        Model {
            manifest: &object.manifest,
            file: &object.origin,
            names: names.with_objects(beside.into_iter().flatten().copied()),
        }
    }
}

/// Whether an HTTPRoute serves an application. Others only redirect.
pub(super) fn has_backend(route: &Declared) -> bool {
    !route.items("/spec/rules/0/backendRefs").is_empty()
}

/// Returns the name that at least two neighbours give their files.
pub(super) fn file_name(models: &[Model<'_>]) -> Option<String> {
    // An origin may go on with the file of a patch.
    let files = models
        .iter()
        .filter_map(|model| model.file.split(',').next());
    let names: Vec<Value> = files
        .map(|file| repo_path::file_name(file).into())
        .collect();
    let examples = names.iter().zip(models).map(|(value, model)| Example {
        value,
        names: &model.names,
    });
    let examples: Vec<Example<'_>> = examples.collect();
    let is_one_file = models.iter().all(|model| model.file == models[0].file);
    if is_one_file {
        return None;
    }
    let (name, count) = commonest(&examples)?;
    let is_yaml = name.ends_with(".yaml") || name.ends_with(".yml");
    let is_usable = is_yaml && Syntax::Path.accepts(&name) && !name.starts_with("kustomization.");
    (count > 1 && is_usable).then_some(name)
}

/// Makes one object follow its models.
pub(super) struct Follower<'a> {
    pub models: &'a [Model<'a>],
    pub comparison: Comparison<'a>,
    /// The only place that is filled, if not all are.
    pub only: Option<&'a str>,
}

impl Follower<'_> {
    /// Adds what the models share to a document of a file. Notes say what was taken, and which labels
    /// and annotations all of them have but could not be taken.
    pub(super) fn follow(&self, file: &mut String, document: usize, notes: &mut Vec<String>) {
        let Some(mut object) = yaml::readable_documents(file).into_iter().nth(document) else {
            return;
        };
        let kind = text(&object["kind"]).to_owned();
        let all = examples(self.models);
        let is_enough_alone = CONNECTING.contains(&kind.as_str()) && self.only.is_none();
        let mut taken = Vec::new();
        let mut left = Vec::new();
        for (of_kind, at, may_be_alone) in PLACES {
            let applies = (of_kind.is_empty() || of_kind == kind)
                && self.only.is_none_or(|only| only == at)
                && (applications(&all) > 1 || (may_be_alone && is_enough_alone));
            if !applies {
                continue;
            }
            let Some(values) = parts(&all, |one| one.pointer(at)) else {
                continue;
            };
            let shared = self.comparison.shared(repo_path::file_name(at), &values);
            for (name, edit) in edits(&object, at, shared.unwrap_or_default()) {
                let edited = yaml::edit::apply(file, document, std::slice::from_ref(&edit));
                match (edited, edit.apply(&mut object)) {
                    (Ok(edited), Ok(())) => {
                        *file = edited;
                        taken.extend((!taken.contains(&name)).then_some(name));
                    }
                    _ => left.push(name),
                }
            }
            if at.contains("/metadata/") {
                left.extend(self.missing(object.pointer(at), &values));
            }
        }
        let mut files: Vec<&str> = self.models.iter().map(|model| model.file).collect();
        files.dedup();
        let source = join_truncated(&files, 1);
        let found = [
            (!taken.is_empty()).then(|| origin(&format!("{kind} ({})", taken.join(", ")), &source)),
            (!left.is_empty()).then(|| format!(
                "Not copied to the {kind}, because the value differs, names a neighbour or may be a secret: {}. See {source}.",
                left.join(", ")
            )),
        ];
        for note in found.into_iter().flatten() {
            notes.extend((!notes.contains(&note)).then_some(note));
        }
    }

    /// Returns the keys that all examples have, and the new mapping does not.
    fn missing(&self, new: Option<&Value>, examples: &[Example<'_>]) -> Vec<String> {
        let first = examples.first().and_then(|first| first.value.as_object());
        let keys = first.into_iter().flat_map(|fields| fields.keys());
        let missing = keys.filter(|key| {
            !self.comparison.skips(key)
                && new.is_none_or(|new| new.get(key).is_none())
                && examples.iter().all(|one| one.value.get(key).is_some())
        });
        missing.cloned().collect()
    }
}

/// Returns the edits that add what an object lacks of a shared value, each with a name for a note.
fn edits(object: &Value, at: &str, shared: Value) -> Vec<(String, FieldEdit)> {
    let steps = at.split('/').skip(1).map(|step| match step.parse() {
        Ok(index) => PathStep::Index(index),
        Err(_) => PathStep::Key(step.to_owned()),
    });
    let path = FieldPath(steps.collect());
    let own = object.pointer(at).unwrap_or(&Value::Null);
    match shared {
        Value::Object(fields) => {
            let new = fields
                .into_iter()
                .filter(|(key, value)| match own.get(key) {
                    Some(own) => own != value && DEFAULTS.contains(&key.as_str()),
                    None => true,
                });
            let edits = new.map(|(key, value)| {
                let path = path.clone().keys(&[&key]);
                let op = EditOp::Set(value);
                (key, FieldEdit { path, op })
            });
            edits.collect()
        }
        Value::Array(list) => {
            let new = list.into_iter().filter(|item| !items(own).contains(item));
            let edits = new.map(|item| {
                let path = path.clone();
                let op = EditOp::Append(item);
                (repo_path::file_name(at).to_owned(), FieldEdit { path, op })
            });
            edits.collect()
        }
        _ => Vec::new(),
    }
}
