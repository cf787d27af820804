//! Generated ConfigMaps and Secrets, and the places that hold the values of a ConfigMap.

use serde_json::{Value, json};

use super::file::Kustomization;
use crate::{
    domain::{
        edit::{EditOp, FieldPath},
        json::{items, text},
        repo_path::file_name,
    },
    gitops::{
        error::SourceError,
        repository::draft::Draft,
        source::{
            place::Place,
            target::kind,
            traced::{Holder, LayerEffect, Traced},
        },
    },
};

/// The reason why a field of a generated object cannot be edited.
const GENERATED: &str = "a generator makes this object";

/// One key of a generator.
struct Pair {
    key: String,
    value: String,
    place: Place,
    holder: Holder,
}

/// Adds the generated objects, without their hash. The data of a Secret is not read.
pub(super) fn generate(draft: &Draft, kustomization: &Kustomization, objects: &mut Vec<Traced>) {
    for (key, kind_of) in [
        ("configMapGenerator", "ConfigMap"),
        ("secretGenerator", "Secret"),
    ] {
        for (entry, place) in kustomization.get(key) {
            let name = text(&entry["name"]);
            let behavior = text(&entry["behavior"]);
            let is_base = |object: &Traced| kind(&object.value) == kind_of && object.is_named(name);
            let base = if matches!(behavior, "merge" | "replace") {
                objects.iter().position(is_base)
            } else {
                None
            };
            let index = base.unwrap_or_else(|| {
                objects.push(Traced::new(empty(kind_of, entry), place.clone()));
                objects.len() - 1
            });
            let object = &mut objects[index];
            let has_data = kind_of == "ConfigMap";
            // A merge leaves the other fields to its base.
            if !(has_data && base.is_some() && behavior == "merge") {
                let path = FieldPath::default();
                let reason = GENERATED;
                object.record(place.clone(), LayerEffect::Fixed { path, reason });
                if has_data {
                    object.value["data"] = json!({});
                    let key = None;
                    let holder = Holder::Literals;
                    object.record(place.key("literals"), LayerEffect::Data { key, holder });
                }
            }
            if has_data {
                add_data(object, pairs(draft, &kustomization.dir, entry, place));
            }
        }
    }
}

fn empty(kind_of: &str, entry: &Value) -> Value {
    let name = text(&entry["name"]);
    let mut value = json!({"apiVersion": "v1", "kind": kind_of, "metadata": {"name": name}});
    if let Some(namespace) = entry.get("namespace") {
        value["metadata"]["namespace"] = namespace.clone();
    }
    value
}

fn add_data(object: &mut Traced, pairs: Vec<Pair>) {
    if !object.value["data"].is_object() {
        object.value["data"] = json!({});
    }
    for pair in pairs {
        object.value["data"][&pair.key] = pair.value.into();
        let key = Some(pair.key);
        let holder = pair.holder;
        object.record(pair.place, LayerEffect::Data { key, holder });
    }
}

/// Returns the keys of a generator. A file that is missing or is not text has none.
fn pairs(draft: &Draft, dir: &str, entry: &Value, place: &Place) -> Vec<Pair> {
    let read = |relative: &str| {
        let file = draft.resolve(dir, relative).ok()?;
        Some((Place::document(&file, 0), draft.read(&file).ok()?))
    };
    let mut pairs = Vec::new();
    let mut add = |key: &str, value: &str, place, holder| {
        pairs.push(Pair {
            key: key.into(),
            value: value.into(),
            place,
            holder,
        });
    };
    let envs = items(&entry["envs"]).iter().chain(entry.get("env"));
    for (file, contents) in envs.filter_map(|file| read(text(file))) {
        for (index, line) in contents.lines().map(str::trim_start).enumerate() {
            if !line.starts_with('#')
                && let Some((key, value)) = line.split_once('=')
            {
                let place = Place {
                    line: Some(index + 1),
                    ..file.clone()
                };
                add(key, value, place, Holder::Line(index));
            }
        }
    }
    for (index, literal) in items(&entry["literals"]).iter().enumerate() {
        if let Some((key, value)) = text(literal).split_once('=') {
            let (quote, value) = unquoted(value);
            let place = place.key("literals").index(index);
            add(key, value, place, Holder::Literal(quote));
        }
    }
    for source in items(&entry["files"]).iter().map(text) {
        let named = source.split_once('=');
        let (key, path) = named.unwrap_or_else(|| (file_name(source), source));
        if let Some((file, contents)) = read(path) {
            add(key, &contents, file, Holder::File);
        }
    }
    pairs
}

/// Splits off the quotes that kustomize removes from a literal.
fn unquoted(value: &str) -> (&'static str, &str) {
    let inside =
        |quote: &'static str| Some((quote, value.strip_prefix(quote)?.strip_suffix(quote)?));
    inside("\"").or_else(|| inside("'")).unwrap_or(("", value))
}

/// Writes the value of a key to the place that holds it.
pub(in crate::gitops) fn write_data(
    draft: &mut Draft,
    place: &Place,
    holder: &Holder,
    key: &str,
    op: &EditOp,
) -> Result<(), SourceError> {
    let literal = |quote: &str, value: &str| Value::from(format!("{key}={quote}{value}{quote}"));
    let file = place.file.as_deref().unwrap_or_default();
    let reason = match (holder, op) {
        (Holder::Literal(_), EditOp::Remove) => return draft.write(place, EditOp::Remove),
        (Holder::Literal(quote), EditOp::Set(Value::String(value))) => {
            return draft.write(place, EditOp::Set(literal(quote, value)));
        }
        (Holder::Literals, EditOp::Set(Value::String(value))) => {
            return draft.write(place, EditOp::Append(literal("", value)));
        }
        (Holder::File, EditOp::Set(Value::String(value))) => {
            return draft.store(file, value.clone());
        }
        (Holder::Line(index), EditOp::Remove) => return write_line(draft, file, *index, None),
        (Holder::Line(index), EditOp::Set(Value::String(value))) if !value.contains('\n') => {
            return write_line(draft, file, *index, Some(value));
        }
        (Holder::Line(_), _) => "a value in an env file is one line of text",
        (Holder::File, EditOp::Remove) => "remove the file from the generator instead",
        _ => "a value of a ConfigMap is a string",
    };
    Err(SourceError::NotEditable {
        field: FieldPath::of(&["data", key]).to_string(),
        place: draft.describe(place),
        reason: reason.into(),
    })
}

/// Changes the value on a line of an env file, or removes the line.
fn write_line(
    draft: &mut Draft,
    file: &str,
    index: usize,
    value: Option<&str>,
) -> Result<(), SourceError> {
    let contents = draft.read(file)?;
    let lines = contents.split_inclusive('\n').enumerate();
    let edited = lines.filter_map(|(at, line)| {
        if at != index {
            return Some(line.to_owned());
        }
        let end = &line[line.trim_end_matches(['\r', '\n']).len()..];
        let (name, _) = line.split_once('=')?;
        Some(format!("{name}={}{end}", value?))
    });
    draft.store(file, edited.collect())
}
