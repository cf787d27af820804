//! The `target` of a patch.

use regex::Regex;
use serde_json::Value;

use crate::{
    domain::json::{name, text},
    gitops::source::{
        target::{group, kind, namespace},
        traced::Traced,
    },
};

/// Whether a target selects an object, by its declared or its current name.
pub(super) fn selects(target: &Value, object: &Traced) -> bool {
    let value = &object.value;
    let matches = |key: &str, candidates: &[&str]| match text(&target[key]) {
        "" => true,
        // Compiling a plain name for every object would take longer than all the rest.
        name if name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') => {
            candidates.contains(&name)
        }
        pattern => {
            candidates.contains(&pattern)
                || Regex::new(&format!("^(?:{pattern})$"))
                    .is_ok_and(|pattern| candidates.iter().any(|text| pattern.is_match(text)))
        }
    };
    let version = text(&value["apiVersion"]).rsplit('/').next();
    let namespaces = [&object.declared, value].map(|value| or_default(namespace(value)));
    matches("kind", &[kind(value)])
        && matches("group", &[group(value)])
        && matches("version", version.as_slice())
        && matches("name", &[name(&object.declared), name(value)])
        && matches("namespace", &namespaces)
        && satisfies(text(&target["labelSelector"]), &value["metadata"]["labels"])
        && satisfies(
            text(&target["annotationSelector"]),
            &value["metadata"]["annotations"],
        )
}

/// Whether a patch without a target names an object.
pub(super) fn is_named_by(patch: &Value, object: &Traced) -> bool {
    let value = &object.value;
    let former = object
        .former
        .iter()
        .map(|(namespace, name)| (&**namespace, &**name));
    let mut identities = former.chain([(namespace(value), name(value))]);
    kind(patch) == kind(value)
        && (patch["apiVersion"].is_null() || group(patch) == group(value))
        && identities.any(|(own_namespace, own_name)| {
            own_name == name(patch) && or_default(own_namespace) == or_default(namespace(patch))
        })
}

fn or_default(namespace: &str) -> &str {
    if namespace.is_empty() {
        "default"
    } else {
        namespace
    }
}

/// Whether labels satisfy a selector such as `app=web,tier in (a,b),!old`.
fn satisfies(selector: &str, labels: &Value) -> bool {
    let mut in_set = false;
    let terms = selector.split(|c| {
        in_set = c == '(' || (in_set && c != ')');
        c == ',' && !in_set
    });
    terms
        .map(str::trim)
        .filter(|term| !term.is_empty())
        .all(|term| {
            let is = |key: &str, value: &str| labels[key.trim()] == value.trim();
            let is_in = |key: &str, set: &str| {
                let mut values = set.trim_matches([' ', '(', ')']).split(',');
                values.any(|value| is(key, value))
            };
            if let Some((key, value)) = term.split_once("!=") {
                !is(key, value)
            } else if let Some((key, value)) = term.split_once('=') {
                is(key, value.trim_start_matches('='))
            } else if let Some((key, set)) = term.split_once(" notin") {
                !is_in(key, set)
            } else if let Some((key, set)) = term.split_once(" in") {
                is_in(key, set)
            } else {
                labels[term.trim_start_matches('!')].is_null() == term.starts_with('!')
            }
        })
}
