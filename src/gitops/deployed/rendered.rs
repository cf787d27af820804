//! The objects of a kustomization or a chart, and the lines that decide their fields.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::{
    domain::{
        ObjectRef,
        edit::{FieldPath, PathStep},
        fate::is_skipped,
        json::name,
    },
    gitops::{
        manifests::place_of,
        repository::draft::Draft,
        source::{
            rendering::Build,
            target::{kind, namespace, reference, without_hash},
            traced::Traced,
        },
    },
};

/// The output of a kustomization or a chart.
pub(crate) struct Rendered {
    /// Its directory, or the name of a chart that is not in the checkout.
    pub name: String,
    pub objects: Vec<Value>,
    places: Places,
}

enum Places {
    Kustomization {
        /// An object without a trace is reported at this file.
        file: String,
        traced: Vec<Traced>,
        /// The position of each object in `traced`.
        positions: BTreeMap<ObjectRef, usize>,
    },
    /// For each object, its template or else the values file, if the checkout has either.
    Chart(Vec<Option<String>>),
}

impl Rendered {
    pub(super) fn kustomization(
        name: String,
        file: String,
        objects: Vec<Value>,
        traced: Vec<Traced>,
    ) -> Self {
        let references = traced.iter().map(|object| reference(&object.value));
        let positions = references
            .enumerate()
            .rev()
            .map(|(at, object)| (object, at))
            .collect();
        let places = Places::Kustomization {
            file,
            traced,
            positions,
        };
        Self {
            name,
            objects,
            places,
        }
    }

    pub(super) fn chart(name: String, build: Build) -> Self {
        // The templates are in the order of the objects, but not every object has one.
        let mut templates = build.templates.into_iter().peekable();
        let with_files = build.objects.into_iter().map(|object| {
            let template = templates.next_if(|(owner, _)| *owner == reference(&object));
            (object, template.map(|(_, file)| file))
        });
        let (objects, files) = with_files.filter(|(object, _)| !is_skipped(object)).unzip();
        Self {
            name,
            objects,
            places: Places::Chart(files),
        }
    }

    pub(crate) const fn is_chart(&self) -> bool {
        matches!(self.places, Places::Chart(_))
    }

    /// Returns the file, from the root of the checkout, and the line that come closest to a field.
    pub(super) fn locate(
        &self,
        draft: &Draft,
        index: usize,
        path: &FieldPath,
    ) -> Option<(String, usize)> {
        let object = self.objects.get(index)?;
        match &self.places {
            Places::Chart(files) => {
                let file = files.get(index)?.clone()?;
                let line = line_in_template(&draft.read(&file).ok()?, object, path);
                Some((file, line))
            }
            Places::Kustomization {
                file,
                traced,
                positions,
            } => {
                let names = [Some(name(object)), without_hash(name(object))];
                let own = names.into_iter().flatten().find_map(|name| {
                    let reference = ObjectRef::new(kind(object), namespace(object), name);
                    traced.get(*positions.get(&reference)?)
                });
                let Some(own) = own else {
                    return Some((file.clone(), 1));
                };
                let place = place_of(traced, own, path);
                let file = place.file.clone()?;
                let line = draft.line(&file, &place);
                Some((file, line))
            }
        }
    }
}

/// Follows the keys of a path through the text of a template, which is not YAML yet. It stops where
/// the text does not tell which object or which list item is meant.
pub(in crate::gitops) fn line_in_template(
    template: &str,
    object: &Value,
    path: &FieldPath,
) -> usize {
    let lines: Vec<&str> = template.lines().collect();
    let header = format!("kind: {}", kind(object));
    let mut starts = (0..lines.len()).filter(|at| lines[*at].trim_end() == header);
    let (Some(mut at), None) = (starts.next(), starts.next()) else {
        return 1;
    };
    let mut value = object;
    let mut column = None;
    for step in &path.0 {
        let key = match (step, value.as_array().map(Vec::as_slice)) {
            (PathStep::Key(key), _) => format!("{key}:"),
            (_, Some([only])) => {
                value = only;
                continue;
            }
            _ => break,
        };
        let below = lines.iter().enumerate().skip(at + 1);
        let below = below.take_while(|(_, line)| !line.starts_with("---"));
        let below = below.filter_map(|(at, line)| {
            let code = line.trim_start_matches([' ', '-']);
            let is_key = code.starts_with(char::is_alphabetic);
            is_key.then_some((at, line.len() - code.len(), code))
        });
        let mut inside = below
            .take_while(|(_, indent, _)| column.is_none_or(|parent| *indent > parent))
            .peekable();
        let own = inside.peek().map(|(_, indent, _)| *indent);
        let is_field = |indent, code: &str| Some(indent) == own && code.starts_with(&key);
        let Some((line, ..)) = inside.find(|(_, indent, code)| is_field(*indent, code)) else {
            break;
        };
        (at, column, value) = (line, own, &value[key.trim_end_matches(':')]);
    }
    at + 1
}
