//! The keys of a chart's values that might set a field. Only rendering can tell which one does.

use std::cmp::Reverse;

use serde_json::Value;

use super::{
    chart::Chart,
    values::{changed_keys, known_steps, scalar_text},
};
use crate::{
    domain::{
        CompactSort,
        edit::{EditOp, FieldEdit, FieldPath, PathStep},
        json::{name, text},
    },
    gitops::{
        error::SourceError,
        patch::compare::{is_empty, last_key},
        repository::draft::{Draft, prefix},
        source::{image::Image, target::kind},
    },
};

/// How well a key fits a field.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    Name,
    /// The key is new, in a mapping that resembles a part of the object.
    Shape,
    PartOfValue,
    Value,
    NameAndValue,
}

/// How near a key is to the values that the user has written.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Distance {
    Own,
    Beside,
    Elsewhere,
}

/// The most new keys that are tried for resembling a part of the object.
const MAX_BESIDE: usize = 8;

/// The fields of a pod spec that list its containers.
const CONTAINERS: [&str; 2] = ["containers", "initContainers"];

impl Chart {
    /// Returns the keys that the templates read, which need not have a default.
    pub(super) fn keys_in_templates(&self, draft: &Draft) -> Result<Vec<FieldPath>, SourceError> {
        let home = self.checkout.as_ref().unwrap_or(draft);
        let mut keys = Vec::new();
        let dependencies = self.dependency_keys(draft);
        for (inside, file) in self.contents(draft)?.files {
            let reads = |name: &str| inside.starts_with(&format!("charts/{name}/templates/"));
            let scope = match dependencies.iter().find(|(name, _)| reads(name)) {
                Some((_, key)) => FieldPath::of(&[key]),
                None if inside.starts_with("templates/") => FieldPath::default(),
                None => continue,
            };
            for rest in home
                .read(&file)
                .unwrap_or_default()
                .split(".Values.")
                .skip(1)
            {
                let mut words =
                    rest.split(|c: char| !c.is_alphanumeric() && !matches!(c, '.' | '_'));
                let key = words.next().and_then(|key| key.parse::<FieldPath>().ok());
                let key = key.map(|key| FieldPath([&scope.0[..], &key.0[..]].concat()));
                keys.extend(key.filter(|key| !keys.contains(key)));
            }
        }
        Ok(keys)
    }
}

/// Returns versions of `values` that might give the rendered `object` an edit, the likeliest first.
/// `own` are the values that the user has written: a key among them, or beside them, comes first.
pub(super) fn candidates<'v>(
    values: &'v Value,
    own: &Value,
    in_templates: &[FieldPath],
    object: &Value,
    edit: &FieldEdit,
) -> impl Iterator<Item = Value> + use<'v> {
    let mut keys = Vec::new();
    collect_keys(&FieldPath::default(), values, &mut keys);
    let undeclared = in_templates.iter().filter(|key| key.get(values).is_none());
    keys.extend(undeclared.map(|key| (key.clone(), &Value::Null)));

    let context = format!("{} {} {}", kind(object), name(object), edit.path).to_lowercase();
    let mut ranked = Vec::new();
    for (key, value) in &keys {
        let in_context = |step: &&PathStep| matches!(step, PathStep::Key(word) if context.contains(&word.to_lowercase()));
        let shared = key.0.iter().filter(in_context).count();
        let whole =
            (1..=edit.path.0.len()).flat_map(|depth| as_subtree(key, value, object, edit, depth));
        for (fit, edits) in whole.chain(as_part(key, value, object, edit)) {
            let is_beside = prefix(key, key.0.len() - 1).get(own).is_some();
            let distance = match fit {
                Fit::NameAndValue if is_beside => Distance::Own,
                Fit::Value | Fit::PartOfValue if key.get(own).is_some() => Distance::Own,
                Fit::Name if is_beside => Distance::Beside,
                _ => Distance::Elsewhere,
            };
            let rank = (
                distance,
                Reverse(fit),
                key.0.len() - shared,
                Reverse(shared),
            );
            ranked.push((rank, edits));
        }
    }
    for edits in keys_beside_name(&keys, object, edit) {
        ranked.push((
            (Distance::Beside, Reverse(Fit::Shape), 0, Reverse(0)),
            edits,
        ));
    }
    let in_use = workload_keys(own, object, edit, &context);
    for (position, edits) in in_use.into_iter().take(MAX_BESIDE).enumerate() {
        let rank = (Distance::Beside, Reverse(Fit::Shape), position, Reverse(0));
        ranked.push((rank, edits));
    }
    ranked.compact_sort_by_key(|(rank, _)| *rank);

    let mut seen = vec![values.clone()];
    ranked.into_iter().filter_map(move |(_, edits)| {
        let mut new = values.clone();
        edits
            .iter()
            .try_for_each(|edit| edit.apply(&mut new))
            .ok()?;
        (!seen.contains(&new)).then(|| seen.push(new.clone()))?;
        Some(new)
    })
}

/// Returns versions of `values` that have the changes of `new` nearer to the user's `own` keys. A
/// chart that merges the defaults of a library into its values also reads `common.x` as `x`.
pub(super) fn nearer(values: &Value, own: &Value, new: &Value) -> Vec<Value> {
    let changes = changed_keys(&FieldPath::default(), values, new);
    let Some((first, _)) = changes.first() else {
        return Vec::new();
    };
    let known = known_steps(first, own);
    let without_step = |at: usize| {
        let scope = prefix(first, at + 1);
        // Helm gives every subchart the global values.
        let is_subchart = scope.get(values)?.get("global").is_some();
        let mut moved = values.clone();
        for (key, value) in &changes {
            let rest = key.0.strip_prefix(&scope.0[..])?;
            let path = FieldPath([&scope.0[..at], rest].concat());
            if rest.is_empty() || !(is_subchart || known_steps(&path, own) > known) {
                return None;
            }
            let op = EditOp::Set((*value)?.clone());
            FieldEdit { path, op }.apply(&mut moved).ok()?;
        }
        Some(moved)
    };
    (known..first.0.len())
        .rev()
        .filter_map(without_step)
        .collect()
}

/// Supposes that a mapping of `own` describes a parent of the field, such as its container, because
/// both have the same keys. A chart that loops over its values names no key in its templates.
fn workload_keys(
    own: &Value,
    object: &Value,
    edit: &FieldEdit,
    context: &str,
) -> Vec<Vec<FieldEdit>> {
    let mut mappings = vec![(FieldPath::default(), own)];
    collect_keys(&FieldPath::default(), own, &mut mappings);
    let mut found = Vec::new();
    let has_pods = object["spec"].get("template").is_some() || kind(object) == "CronJob";
    for (depth, step) in edit.path.0.iter().enumerate().skip(1) {
        let parent = prefix(&edit.path, depth);
        let fields = parent.get(object).and_then(Value::as_object);
        let (PathStep::Key(field), Some(fields)) = (step, fields) else {
            continue;
        };
        // The settings of a workload or of its pods, such as `replicas`, go beside its containers.
        let is_setting = has_pods
            && last_key(&parent.0) == "spec"
            && !matches!(field.as_str(), "template" | "jobTemplate")
            && !CONTAINERS.contains(&field.as_str());
        for (path, mapping) in &mappings {
            let is_shared = |key: &&String| *key != "name" && mapping.get(key.as_str()).is_some();
            let is_workload = is_setting && describes_workload(path, mapping);
            let shared = fields.keys().filter(is_shared).count() + usize::from(is_workload);
            // `limits.cpu` must not be taken for `requests.cpu`.
            let is_part = !matches!(parent.0.last(), Some(PathStep::Key(key)) if key != "spec" && key != last_key(&path.0));
            if shared == 0 || !is_part || mapping.get(field).is_some() {
                continue;
            }
            let is_named = |step: &&PathStep| matches!(step, PathStep::Key(word) if context.contains(&word.to_lowercase()));
            let named = path.0.iter().filter(is_named).count();
            let mut keys = vec![path.clone().keys(&[field])];
            if is_workload && fields.contains_key("containers") && mapping["containers"].is_object()
            {
                keys.push(path.clone().keys(&["pod", field]));
            }
            for key in keys.iter().filter(|key| key.get(own).is_none()) {
                for (_, edits) in as_subtree(key, &Value::Null, object, edit, depth + 1) {
                    found.push(((Reverse(named), Reverse(shared), Reverse(depth)), edits));
                }
            }
        }
    }
    found.compact_sort_by_key(|(rank, _)| *rank);
    found.into_iter().map(|(_, edits)| edits).collect()
}

/// Supposes that a mapping with the name of an object also takes its top-level fields and its metadata,
/// as an item in a chart's list of StorageClasses does.
fn keys_beside_name(
    keys: &[(FieldPath, &Value)],
    object: &Value,
    edit: &FieldEdit,
) -> Vec<Vec<FieldEdit>> {
    let field = match edit.path.0.as_slice() {
        [PathStep::Key(first), rest @ ..] if first == "metadata" => rest,
        field @ [_] => field,
        _ => return Vec::new(),
    };
    let named = keys
        .iter()
        .filter(|(_, value)| value["name"] == name(object));
    let edit = |(key, _): &(FieldPath, &Value)| FieldEdit {
        path: FieldPath([&key.0[..], field].concat()),
        op: edit.op.clone(),
    };
    named.map(|found| vec![edit(found)]).collect()
}

/// Whether a mapping of the values has the containers or the image of a workload, and is no container.
fn describes_workload(path: &FieldPath, mapping: &Value) -> bool {
    let list = last_key(&path.0[..path.0.len().saturating_sub(1)]);
    mapping.get("containers").is_some()
        || (mapping.get("image").is_some() && !CONTAINERS.contains(&list))
}

fn collect_keys<'v>(path: &FieldPath, value: &'v Value, keys: &mut Vec<(FieldPath, &'v Value)>) {
    let fields = value.as_object().into_iter().flatten();
    let fields = fields.map(|(key, field)| (PathStep::Key(key.clone()), field));
    let items = value.as_array().into_iter().flatten().enumerate();
    for (step, child) in fields.chain(items.map(|(at, item)| (PathStep::Index(at), item))) {
        let mut path = path.clone();
        path.0.push(step);
        collect_keys(&path, child, keys);
        keys.push((path, child));
    }
}

/// Supposes that a template inserts `key` at the first `depth` steps of the edit's path.
fn as_subtree(
    key: &FieldPath,
    value: &Value,
    object: &Value,
    edit: &FieldEdit,
    depth: usize,
) -> Vec<(Fit, Vec<FieldEdit>)> {
    let field = prefix(&edit.path, depth);
    let rest = &edit.path.0[depth..];
    let same_value = field.get(object).is_some_and(|rendered| {
        rendered == value
            || scalar_text(value).is_some_and(|own| scalar_text(rendered) == Some(own))
    });
    let fit = match (similar_names(key, &field), same_value && !value.is_null()) {
        (true, true) => Fit::NameAndValue,
        (false, true) => Fit::Value,
        (true, false) => Fit::Name,
        (false, false) => return Vec::new(),
    };
    let path = FieldPath([&key.0[..], rest].concat());
    let op = match &edit.op {
        EditOp::Set(Value::String(new)) if rest.is_empty() => set_like(value, new),
        op => op.clone(),
    };
    let mut found = vec![(fit, vec![FieldEdit { path, op }])];
    // A chart may fill an empty key from a preset, which any value then replaces as a whole.
    let is_filled = field
        .get(object)
        .is_some_and(|rendered| rendered.is_object() && !is_empty(rendered));
    if is_filled && !rest.is_empty() && value.as_object().is_some_and(|fields| fields.is_empty()) {
        let mut edited = object.clone();
        let whole = edit
            .apply(&mut edited)
            .ok()
            .and_then(|()| field.get(&edited));
        found.extend(whole.map(|whole| {
            let path = key.clone();
            let op = EditOp::Set(whole.clone());
            (fit, vec![FieldEdit { path, op }])
        }));
    }
    // Many charts take the environment as a mapping from name to value.
    let variable = match (rest, &edit.op) {
        ([PathStep::Item { value: name, .. }, _], EditOp::Set(value)) => Some((name, value)),
        ([], EditOp::Append(item)) | ([PathStep::Item { .. }], EditOp::Set(item)) => {
            item.get("name").zip(item.get("value"))
        }
        _ => None,
    };
    if let Some((name, value)) = variable
        && last_key(&field.0) == "env"
    {
        let path = key.clone().keys(&[text(name)]);
        let op = EditOp::Set(value.clone());
        found.push((fit, vec![FieldEdit { path, op }]));
    }
    found
}

/// Supposes that a template builds a string, such as an image or a flag, from `key`.
fn as_part(
    key: &FieldPath,
    value: &Value,
    object: &Value,
    edit: &FieldEdit,
) -> Option<(Fit, Vec<FieldEdit>)> {
    let EditOp::Set(Value::String(new)) = &edit.op else {
        return None;
    };
    let old = edit.path.get(object)?.as_str()?;
    let replace_part = |path: FieldPath, value: &Value, old: &str, new: &str| {
        let part = scalar_text(value).filter(|part| !part.is_empty())?;
        let changed = old.rmatch_indices(&part).find_map(|(at, _)| {
            new.strip_prefix(&old[..at])?
                .strip_suffix(&old[at + part.len()..])
        })?;
        let op = set_like(value, changed);
        Some(FieldEdit { path, op })
    };
    let edits = match value.get("repository") {
        // The tag is often empty, and defaults to the chart's appVersion.
        Some(repository) if last_key(&edit.path.0) == "image" => {
            let old = Image::parse(old);
            let new = Image::parse(new);
            let field = |name| key.clone().keys(&[name]);
            let mut edits = vec![replace_part(
                field("repository"),
                repository,
                old.name,
                new.name,
            )?];
            for (name, old, new) in [
                ("tag", old.tag, new.tag),
                ("digest", old.digest, new.digest),
            ] {
                let path = field(name);
                let op = EditOp::Set(new.into());
                edits.extend((old != new).then_some(FieldEdit { path, op }));
            }
            edits
        }
        _ => vec![replace_part(key.clone(), value, old, new)?],
    };
    Some((Fit::PartOfValue, edits))
}

/// Whether the last key of one path contains that of the other, as `extraEnv` contains `env`.
fn similar_names(left: &FieldPath, right: &FieldPath) -> bool {
    let (Some(PathStep::Key(left)), Some(PathStep::Key(right))) = (left.0.last(), right.0.last())
    else {
        return false;
    };
    let left = left.to_lowercase();
    let right = right.to_lowercase();
    left.contains(right.trim_end_matches('s')) || right.contains(&left)
}

/// Sets a key to a text. A number or a Boolean stays one, if the text allows it.
fn set_like(old: &Value, new: &str) -> EditOp {
    let typed = serde_json::from_str::<Value>(new).ok();
    let typed = typed
        .filter(|new| (old.is_i64() && new.is_i64()) || (old.is_boolean() && new.is_boolean()));
    EditOp::Set(typed.unwrap_or_else(|| new.into()))
}
