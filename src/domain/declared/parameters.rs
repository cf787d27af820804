//! The parameters of an ApplicationSet's template.

use std::collections::BTreeMap;

use serde_json::Value;

use super::repo_path::file_name;
use crate::domain::json::{items, text};

/// The values by their dotted names, in the forms of both of Argo CD's template languages.
#[derive(Clone, Debug, Default)]
pub(super) struct Parameters(BTreeMap<String, String>);

impl Parameters {
    /// Adds the scalars of a value under `name`, which is empty for the fields of a mapping.
    pub(super) fn add(&mut self, name: &str, value: &Value) {
        match value {
            Value::Object(fields) => {
                for (key, field) in fields {
                    self.add(&dotted(name, key), field);
                }
            }
            Value::Array(list) => {
                for (index, item) in list.iter().enumerate() {
                    self.add(&dotted(name, &index.to_string()), item);
                }
            }
            Value::Null => {}
            Value::String(text) => self.set(name.to_owned(), text),
            other => self.set(name.to_owned(), &other.to_string()),
        }
    }

    fn set(&mut self, name: String, value: &str) {
        self.0.insert(name, value.to_owned());
    }

    /// Adds what a Git generator says about a directory, or about a file in it.
    pub(super) fn add_path(&mut self, prefix: &str, directory: &str, file: Option<&str>) {
        let path = dotted(prefix, "path");
        self.set(dotted(&path, "path"), directory);
        for (key, name) in [("basename", Some(file_name(directory))), ("filename", file)] {
            let Some(name) = name else { continue };
            self.set(dotted(&path, key), name);
            self.set(format!("{path}.{key}Normalized"), &normalized(name));
        }
        for (index, segment) in directory.split('/').enumerate() {
            self.set(format!("{path}[{index}]"), segment);
            self.set(format!("{path}.segments.{index}"), segment);
        }
        self.set(path, directory);
    }

    /// Adds the parameters of another generator, which win.
    pub(super) fn extend(&mut self, other: &Self) {
        self.0.extend(other.0.clone());
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Whether a generator's `selector` keeps them.
    pub(super) fn satisfy(&self, selector: &Value) -> bool {
        let mut labels = selector["matchLabels"].as_object().into_iter().flatten();
        labels.all(|(key, value)| self.get(key) == value.as_str())
            && items(&selector["matchExpressions"]).iter().all(|rule| {
                let value = self.get(text(&rule["key"]));
                let mut listed = items(&rule["values"]).iter();
                match text(&rule["operator"]) {
                    "In" => listed.any(|one| one.as_str() == value),
                    "NotIn" => listed.all(|one| one.as_str() != value),
                    "Exists" => value.is_some(),
                    _ => value.is_none(),
                }
            })
    }

    /// Fills in a template. `otherwise` gets each text that cannot be filled in.
    pub(super) fn fill(&self, template: &Value, otherwise: fn(&str) -> Value) -> Value {
        match template {
            Value::String(text) => {
                let filled = self.substitute(text);
                filled.map_or_else(|| otherwise(text), Value::from)
            }
            Value::Array(list) => list.iter().map(|one| self.fill(one, otherwise)).collect(),
            Value::Object(fields) => {
                let fields = fields.iter();
                let fields = fields.map(|(key, field)| (key.clone(), self.fill(field, otherwise)));
                Value::Object(fields.collect())
            }
            other => other.clone(),
        }
    }

    fn substitute(&self, text: &str) -> Option<String> {
        let mut parts = text.split("{{");
        let mut out = parts.next()?.to_owned();
        for part in parts {
            let (action, rest) = part.split_once("}}")?;
            out.push_str(&self.evaluate(action.trim_matches('-'))?);
            out.push_str(rest);
        }
        Some(out)
    }

    /// Evaluates what is between the braces: a parameter, `index`, and a few functions of one value.
    fn evaluate(&self, action: &str) -> Option<String> {
        let mut stages = action.split('|');
        let words: Vec<&str> = stages.next()?.split_whitespace().collect();
        let lookup = |words: &[&str]| {
            let keys = words.iter().map(|word| word.trim_matches(['.', '"']));
            let keys: Vec<&str> = keys.filter(|key| !key.is_empty()).collect();
            self.get(&keys.join(".")).map(str::to_owned)
        };
        let mut value = match words.as_slice() {
            [_] => lookup(&words),
            ["index", keys @ ..] => lookup(keys),
            [function @ .., last] => call(function, lookup(&[*last]))?,
            [] => None,
        };
        for stage in stages {
            let function: Vec<&str> = stage.split_whitespace().collect();
            value = call(&function, value)?;
        }
        value
    }
}

/// Applies a function to a value that may be missing. Returns `None` if the function is not known.
fn call(function: &[&str], value: Option<String>) -> Option<Option<String>> {
    match function {
        ["lower"] => Some(value.map(|value| value.to_lowercase())),
        ["normalize"] => Some(value.as_deref().map(normalized)),
        ["base"] => Some(value.map(|value| file_name(&value).to_owned())),
        ["default", fallback] => {
            let fallback = fallback.strip_prefix('"')?.strip_suffix('"')?;
            let value = value.filter(|value| !value.is_empty());
            Some(Some(value.unwrap_or_else(|| fallback.to_owned())))
        }
        _ => None,
    }
}

fn dotted(prefix: &str, name: &str) -> String {
    match prefix {
        "" => name.to_owned(),
        prefix => format!("{prefix}.{name}"),
    }
}

/// Returns a name as a valid name of an object.
fn normalized(name: &str) -> String {
    let is_invalid = |c: char| !c.is_ascii_alphanumeric() && c != '.';
    let name = name.to_lowercase().replace(is_invalid, "-");
    name.trim_matches(['-', '.']).to_owned()
}
