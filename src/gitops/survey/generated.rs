//! The Applications that an ApplicationSet generates from directories or from a list.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::{
    domain::selects_directory,
    gitops::{
        draft::file_name,
        target::{items, text},
    },
};

/// The values of a template's parameters, by their names as [`parameter`] gives them.
type Parameters = BTreeMap<String, String>;

/// Returns the Applications. A field with a parameter that the checkout does not give is empty.
pub(super) fn applications(set: &Value, documents: &BTreeMap<String, Vec<Value>>) -> Vec<Value> {
    let spec = &set["spec"];
    let directories: BTreeSet<&str> = (documents.keys())
        .flat_map(|file| file.match_indices('/').map(|(end, _)| &file[..end]))
        .collect();
    let directories = directories.into_iter();
    let directories = directories.filter(|directory| selects_directory(spec, directory));
    let lists = items(&spec["generators"]).iter();
    let elements = lists.flat_map(|generator| items(&generator["list"]["elements"]));
    let elements = elements.filter_map(Value::as_object).map(|element| {
        let pairs = element.iter();
        let pairs = pairs.map(|(key, value)| (key.clone(), text(value).to_owned()));
        pairs.collect::<Parameters>()
    });
    let all = directories.map(of_directory).chain(elements);
    all.map(|parameters| filled(&spec["template"], &parameters))
        .collect()
}

fn of_directory(directory: &str) -> Parameters {
    let name = file_name(directory);
    let mut parameters = vec![
        ("path".to_owned(), directory),
        ("path.path".to_owned(), directory),
        ("path.basename".to_owned(), name),
        ("path.basenameNormalized".to_owned(), name),
    ];
    for (index, segment) in directory.split('/').enumerate() {
        parameters.push((format!("path[{index}]"), segment));
        parameters.push((format!("index .path.segments {index}"), segment));
    }
    let parameters = parameters.into_iter();
    parameters
        .map(|(key, value)| (key, value.to_owned()))
        .collect()
}

fn filled(template: &Value, parameters: &Parameters) -> Value {
    match template {
        Value::String(text) => substituted(text, parameters).unwrap_or_default().into(),
        Value::Array(items) => items.iter().map(|item| filled(item, parameters)).collect(),
        Value::Object(fields) => {
            let fields = fields.iter();
            let fields = fields.map(|(key, field)| (key.clone(), filled(field, parameters)));
            Value::Object(fields.collect())
        }
        other => other.clone(),
    }
}

fn substituted(text: &str, parameters: &Parameters) -> Option<String> {
    let mut parts = text.split("{{");
    let mut out = parts.next()?.to_owned();
    for part in parts {
        let (action, rest) = part.split_once("}}")?;
        out.push_str(parameters.get(parameter(action))?);
        out.push_str(rest);
    }
    Some(out)
}

/// Returns the name of the parameter between the braces, with or without Go's leading dot.
fn parameter(action: &str) -> &str {
    action.trim().trim_start_matches('.')
}
