//! The Applications that an ApplicationSet generates from a repository's files.

use std::collections::BTreeSet;

use glob::{MatchOptions, Pattern};
use serde_json::Value;

use super::{Documents, parameters::Parameters, repo_path::split};
use crate::domain::{
    edit::FieldPath,
    json::{items, text},
};

/// The fields that decide what an Application deploys, and where.
const DECIDING: [&str; 5] = [
    "/metadata/name",
    "/spec/project",
    "/spec/destination/namespace",
    "/spec/source/repoURL",
    "/spec/source/targetRevision",
];

/// A generated Application. See [`super::DeclaredApp`] for its fields.
pub(crate) struct Generated {
    pub manifest: Value,
    pub parameter_file: Option<String>,
    pub unknown: Option<String>,
    /// All that decides the parts which were not expanded.
    pub inputs: String,
}

/// One result of a generator.
#[derive(Clone, Default)]
struct Row {
    parameters: Parameters,
    parameter_file: Option<String>,
    unknown: Option<String>,
    /// The settings of the generators that were not run.
    unknown_settings: String,
}

impl Row {
    /// Adds the result of another generator, whose parameters win.
    fn with(&self, other: &Self) -> Self {
        let mut row = self.clone();
        row.parameters.extend(&other.parameters);
        row.parameter_file = other.parameter_file.clone().or(row.parameter_file);
        row.unknown = row.unknown.or_else(|| other.unknown.clone());
        row.unknown_settings += &other.unknown_settings;
        row
    }
}

/// Returns the Applications of a set. A generator that does not read the repository counts as one
/// result without parameters.
pub(crate) fn generate(set: &Value, files: &[&Documents]) -> Vec<Generated> {
    let spec = &set["spec"];
    let mut all = Vec::new();
    for generator in items(&spec["generators"]) {
        let mut template = spec["template"].clone();
        let (_, settings) = kind_of(generator);
        override_with(&mut template, &settings["template"]);
        for row in rows(generator, files) {
            let manifest = row.parameters.fill(&template, |_| Value::Null);
            let is_open = |at: &&str| manifest.pointer(at).is_some_and(Value::is_null);
            let open = DECIDING.into_iter().find(is_open);
            let open = open.map(|at| format!("the value of {}", at[1..].replace('/', ".")));
            // A patch that names none of these sets only labels and annotations.
            let patch = text(&spec["templatePatch"]);
            let may_patch = ["spec", "finalizers", "name:", "toYaml", "toJson"]
                .iter()
                .any(|word| patch.contains(word));
            let unexpanded: Vec<_> = FieldPath::leaves(&manifest)
                .into_iter()
                .filter(|(_, value)| value.is_null())
                .filter_map(|(path, _)| path.get(&template))
                .collect();
            all.push(Generated {
                inputs: format!(
                    "{:?} {unexpanded:?} {} {patch}",
                    row.parameters, row.unknown_settings
                ),
                manifest,
                parameter_file: row.parameter_file,
                unknown: row
                    .unknown
                    .or(open)
                    .or_else(|| may_patch.then(|| "its templatePatch".into())),
            });
        }
    }
    all
}

/// Returns the Git generators in the spec of a set, also those inside a matrix or a merge.
pub(crate) fn git_generators(spec: &Value) -> Vec<&Value> {
    let generators = items(&spec["generators"]).iter();
    let found = generators.flat_map(|generator| match kind_of(generator) {
        ("git", git) => vec![git],
        (_, other) => git_generators(other),
    });
    found.collect()
}

/// Returns the files that the set's Git file generators may read.
pub(crate) fn parameter_files<'a>(set: &Value, files: &'a Documents) -> Vec<&'a str> {
    let found = git_generators(&set["spec"]).into_iter().flat_map(|git| {
        let selection = Selection::of(&git["files"], false);
        let paths = files.keys().map(String::as_str);
        paths.filter(move |path| selection.has(path))
    });
    found.collect()
}

/// Returns the kind of a generator, and its settings.
fn kind_of(generator: &Value) -> (&str, &Value) {
    let mut fields = generator.as_object().into_iter().flatten();
    let found = fields.find(|(key, _)| *key != "selector");
    found.map_or(("", &Value::Null), |(key, value)| (key.as_str(), value))
}

fn rows(generator: &Value, files: &[&Documents]) -> Vec<Row> {
    let (kind, settings) = kind_of(generator);
    let children = items(&settings["generators"]);
    let mut found = match (kind, children) {
        ("git", _) => of_git(settings, files),
        ("list", _) if settings["elementsYaml"].is_null() => {
            items(&settings["elements"]).iter().map(of_value).collect()
        }
        ("matrix", [first, second]) => of_matrix(first, second, files),
        ("merge", [base, others @ ..]) => {
            let keys = items(&settings["mergeKeys"]);
            others.iter().fold(rows(base, files), |base, other| {
                merged(base, &rows(other, files), keys)
            })
        }
        _ => vec![Row {
            unknown: Some(format!("its {kind} generator")),
            unknown_settings: generator.to_string(),
            ..Row::default()
        }],
    };
    found.retain(|row| row.unknown.is_some() || row.parameters.satisfy(&generator["selector"]));
    found
}

fn of_value(value: &Value) -> Row {
    let mut row = Row::default();
    row.parameters.add("", value);
    row
}

fn of_git(git: &Value, files: &[&Documents]) -> Vec<Row> {
    let prefix = text(&git["pathParamPrefix"]);
    let files = files.iter().flat_map(|files| files.iter());
    let mut found = Vec::new();
    if items(&git["directories"]).is_empty() {
        let selection = Selection::of(&git["files"], false);
        for (path, documents) in files.filter(|(path, _)| selection.has(path)) {
            let contents = match documents.first().unwrap_or(&Value::Null) {
                Value::Array(list) => list.as_slice(),
                one => std::slice::from_ref(one),
            };
            let (directory, name) = split(path);
            for mut row in contents.iter().map(of_value) {
                row.parameters.add_path(prefix, directory, Some(name));
                row.parameter_file = Some(path.clone());
                found.push(row);
            }
        }
    } else {
        let selection = Selection::of(&git["directories"], true);
        let directories: BTreeSet<&str> = files
            .flat_map(|(path, _)| path.match_indices('/').map(move |(end, _)| &path[..end]))
            .collect();
        for directory in directories {
            let is_hidden = directory.starts_with('.') || directory.contains("/.");
            if !is_hidden && selection.has(directory) {
                let mut row = Row::default();
                row.parameters.add_path(prefix, directory, None);
                found.push(row);
            }
        }
    }
    for row in &mut found {
        let values = row.parameters.fill(&git["values"], |_| Value::Null);
        row.parameters.add("values", &values);
    }
    found
}

/// The second generator of a matrix may use the parameters of the first.
fn of_matrix(first: &Value, second: &Value, files: &[&Documents]) -> Vec<Row> {
    let mut found = Vec::new();
    for outer in rows(first, files) {
        let second = outer.parameters.fill(second, |text| text.into());
        found.extend(rows(&second, files).iter().map(|inner| outer.with(inner)));
    }
    found
}

/// Overrides each result of a merge's first generator with the one that has the same keys.
fn merged(base: Vec<Row>, overrides: &[Row], keys: &[Value]) -> Vec<Row> {
    let rows = base.into_iter().map(|row| {
        let other = overrides.iter().find(|other| {
            let is_same = |key| row.parameters.get(key) == other.parameters.get(key);
            other.unknown.is_some() || keys.iter().map(text).all(is_same)
        });
        match other {
            Some(other) => row.with(other),
            None => row,
        }
    });
    rows.collect()
}

/// Applies a generator's own template, in which an empty value changes nothing.
fn override_with(template: &mut Value, own: &Value) {
    match (template, own) {
        (Value::Object(fields), Value::Object(own)) => {
            for (key, value) in own {
                override_with(fields.entry(key).or_insert(Value::Null), value);
            }
        }
        (_, own) if own.is_null() || *own == "" => {}
        (template, own) => *template = own.clone(),
    }
}

/// The `directories` or the `files` of a Git generator.
struct Selection {
    /// Each pattern, and whether it excludes.
    patterns: Vec<(Pattern, bool)>,
    options: MatchOptions,
}

impl Selection {
    /// For directories, `*` stays within one segment. For files it does not, as in `git ls-files`.
    fn of(entries: &Value, is_for_directories: bool) -> Self {
        let patterns = items(entries).iter().filter_map(|entry| {
            // A parameter that is not known may be anything.
            let parts = text(&entry["path"]).split("{{");
            let parts = parts.map(|part| part.split_once("}}").map_or(part, |(_, rest)| rest));
            let mut pattern = parts.collect::<Vec<_>>().join("*");
            while pattern.contains("**") {
                pattern = pattern.replace("**", "*");
            }
            let pattern = Pattern::new(&pattern.replace("[^", "[!")).ok()?;
            Some((pattern, entry["exclude"] == true))
        });
        Self {
            patterns: patterns.collect(),
            options: MatchOptions {
                require_literal_separator: is_for_directories,
                ..MatchOptions::new()
            },
        }
    }

    /// An exclusion wins, wherever it is in the list.
    fn has(&self, path: &str) -> bool {
        let matches = |wanted: bool| {
            self.patterns.iter().any(|(pattern, excludes)| {
                *excludes == wanted && pattern.matches_with(path, self.options)
            })
        };
        matches(false) && !matches(true)
    }
}
