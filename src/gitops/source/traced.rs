//! An object with the places that make it.

use serde_json::Value;

use super::{
    place::Place,
    target::{kind, namespace},
};
use crate::{
    domain::{edit::FieldPath, json::name},
    gitops::{error::SourceError, repository::draft::Draft},
};

/// A rendered object and its history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gitops) struct Traced {
    pub value: Value,
    /// Where it is declared.
    pub manifest: Place,
    /// The object as it is declared.
    pub declared: Value,
    /// The list of a kustomization that names its file, and the entry.
    pub listed: Option<(Place, String)>,
    /// The directories that lead to its file, from the outermost to the one that lists it.
    pub trail: Vec<String>,
    /// Its earlier namespaces and names, oldest first.
    pub former: Vec<(String, String)>,
    /// The changes to it, in order.
    pub layers: Vec<Layer>,
    /// Whether something that makes it was not read, so that a later patch may not fit it.
    pub is_approximate: bool,
}

/// A change that a kustomization makes to an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gitops) struct Layer {
    pub place: Place,
    pub effect: LayerEffect,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gitops) enum LayerEffect {
    /// The entry of `helmCharts` that renders the object.
    Chart,
    /// A strategic merge patch, and the object before it.
    Merge { patch: Value, before: Value },
    /// An operation of a JSON patch: its name, the steps of its path, the value that it replaced, and
    /// the object after it.
    Operation {
        op: String,
        pointer: Vec<String>,
        replaced: Option<Value>,
        after: Value,
    },
    /// An entry of `images`, and the image before it.
    Image {
        path: FieldPath,
        entry: Value,
        before: String,
    },
    /// The place holds the value of one field, as an entry of `replicas` does.
    Field(FieldPath),
    /// A generator holds the value of this key of a ConfigMap or, without a key, takes new ones.
    Data { key: Option<String>, holder: Holder },
    /// The place decides a field in a way that cannot be edited for this object alone.
    Fixed {
        path: FieldPath,
        reason: &'static str,
    },
}

/// How a generator holds a value. The place is that of the layer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gitops) enum Holder {
    /// An entry of `literals`, with the quote around its value.
    Literal(&'static str),
    /// The list `literals`, which gets the keys that nothing else has.
    Literals,
    /// A whole file.
    File,
    /// A line of an env file, counted from 0.
    Line(usize),
}

impl Traced {
    pub(in crate::gitops) fn new(value: Value, manifest: Place) -> Self {
        Self {
            declared: value.clone(),
            value,
            manifest,
            listed: None,
            trail: Vec::new(),
            former: Vec::new(),
            layers: Vec::new(),
            is_approximate: false,
        }
    }

    /// Changes the object, and remembers its name if that changes.
    pub(in crate::gitops) fn update(&mut self, change: impl FnOnce(&mut Value)) {
        let identity = |value: &Value| (namespace(value).to_owned(), name(value).to_owned());
        let before = identity(&self.value);
        change(&mut self.value);
        if identity(&self.value) != before {
            self.former.push(before);
        }
    }

    pub(in crate::gitops) fn record(&mut self, place: Place, effect: LayerEffect) {
        self.layers.push(Layer { place, effect });
    }

    /// Whether it has or had this name.
    pub(in crate::gitops) fn is_named(&self, wanted: &str) -> bool {
        name(&self.value) == wanted || self.former.iter().any(|(_, name)| name == wanted)
    }
}

/// Reads the objects of a file, and the items of its lists.
pub(in crate::gitops) fn read_objects(
    draft: &Draft,
    file: &str,
) -> Result<Vec<Traced>, SourceError> {
    let mut objects = Vec::new();
    for (index, document) in draft.documents(file)?.into_iter().enumerate() {
        collect(document, Place::document(file, index), &mut objects);
    }
    Ok(objects)
}

fn collect(mut value: Value, place: Place, objects: &mut Vec<Traced>) {
    if kind(&value).ends_with("List")
        && let Some(Value::Array(items)) = value.get_mut("items").map(Value::take)
    {
        for (index, item) in items.into_iter().enumerate() {
            collect(item, place.key("items").index(index), objects);
        }
    } else if !kind(&value).is_empty() && value["metadata"].is_object() {
        objects.push(Traced::new(value, place));
    }
}
