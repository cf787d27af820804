//! The transformers for names, namespaces, labels, replicas and replacements.

use serde_json::Value;

use super::{
    fields::{each_item, expand, set},
    file::Kustomization,
    select::selects,
};
use crate::{
    domain::{
        edit::{FieldPath, PathStep},
        json::{items, name, text},
    },
    gitops::{
        error::SourceError,
        patch::normalize::by_merge_key,
        repository::draft::Draft,
        source::{
            place::Place,
            target::kind,
            traced::{LayerEffect, Traced},
        },
    },
};

/// Kinds whose names get no prefix or suffix.
const FIXED_NAMES: [&str; 3] = ["CustomResourceDefinition", "APIService", "Namespace"];
const SCALABLE: [&str; 4] = [
    "Deployment",
    "ReplicaSet",
    "StatefulSet",
    "ReplicationController",
];
const WORKLOADS: &str = "Deployment ReplicaSet StatefulSet DaemonSet";

/// Kinds, a mapping of labels in them, and whether it is created if it is missing.
type LabelField = (&'static str, &'static str, bool);

const TEMPLATE_LABELS: [LabelField; 5] = [
    (WORKLOADS, "spec/template/metadata/labels", true),
    (
        "Job ReplicationController",
        "spec/template/metadata/labels",
        true,
    ),
    (
        "StatefulSet",
        "spec/volumeClaimTemplates[]/metadata/labels",
        true,
    ),
    ("CronJob", "spec/jobTemplate/metadata/labels", true),
    (
        "CronJob",
        "spec/jobTemplate/spec/template/metadata/labels",
        true,
    ),
];
const SELECTORS: [LabelField; 7] = [
    ("Service ReplicationController", "spec/selector", true),
    (WORKLOADS, "spec/selector/matchLabels", true),
    (
        "Job PodDisruptionBudget",
        "spec/selector/matchLabels",
        false,
    ),
    (
        "CronJob",
        "spec/jobTemplate/spec/selector/matchLabels",
        false,
    ),
    ("NetworkPolicy", "spec/podSelector/matchLabels", false),
    (
        "NetworkPolicy",
        "spec/ingress[]/from[]/podSelector/matchLabels",
        false,
    ),
    (
        "NetworkPolicy",
        "spec/egress[]/to[]/podSelector/matchLabels",
        false,
    ),
];

/// Applies `namespace`, `namePrefix` and `nameSuffix`.
pub(super) fn rename(kustomization: &Kustomization, objects: &mut [Traced]) {
    for key in ["namespace", "namePrefix", "nameSuffix"] {
        let settings = kustomization
            .get(key)
            .map(|(value, place)| (text(value), place));
        for (setting, place) in settings.filter(|(setting, _)| !setting.is_empty()) {
            for object in &mut *objects {
                let own = name(&object.value);
                let (field, value) = match (key, kind(&object.value)) {
                    ("namespace", "Namespace") => ("name", setting.into()),
                    ("namespace", _) => ("namespace", setting.into()),
                    (_, kind) if FIXED_NAMES.contains(&kind) => continue,
                    ("namePrefix", _) => ("name", format!("{setting}{own}")),
                    _ => ("name", format!("{own}{setting}")),
                };
                set_for_all(
                    object,
                    FieldPath::of(&["metadata", field]),
                    value.into(),
                    place,
                );
            }
        }
    }
}

fn set_for_all(object: &mut Traced, path: FieldPath, value: Value, place: &Place) {
    object.update(|object| {
        set(object, &path, value);
    });
    let reason = "this setting applies to every object of the kustomization";
    object.record(place.clone(), LayerEffect::Fixed { path, reason });
}

/// Applies `labels`, `commonLabels` and `commonAnnotations`.
pub(super) fn label(kustomization: &Kustomization, objects: &mut [Traced]) {
    let everywhere = [&TEMPLATE_LABELS[..], &SELECTORS].concat();
    for (entry, place) in kustomization.get("labels") {
        let fields = match (
            entry["includeSelectors"] == true,
            entry["includeTemplates"] == true,
        ) {
            (true, _) => &everywhere[..],
            (false, true) => &TEMPLATE_LABELS,
            (false, false) => &[],
        };
        add_pairs(objects, &entry["pairs"], place, fields, "labels");
    }
    for (pairs, place) in kustomization.get("commonLabels") {
        add_pairs(objects, pairs, place, &everywhere, "labels");
    }
    for (pairs, place) in kustomization.get("commonAnnotations") {
        let templates = TEMPLATE_LABELS
            .into_iter()
            .filter(|(_, spec, _)| !spec.contains("[]"));
        add_pairs(
            objects,
            pairs,
            place,
            &templates.collect::<Vec<_>>(),
            "annotations",
        );
    }
}

/// Adds pairs to the object's own labels or annotations, as `mapping` says, and to `fields`.
fn add_pairs(
    objects: &mut [Traced],
    pairs: &Value,
    place: &Place,
    fields: &[LabelField],
    mapping: &str,
) {
    for object in objects {
        let mut paths = vec![FieldPath::of(&["metadata", mapping])];
        for (kinds, spec, create) in fields {
            if kinds.split(' ').any(|listed| listed == kind(&object.value)) {
                let spec = spec.replace("/labels", &format!("/{mapping}"));
                let found = expand(&spec, &object.value).into_iter();
                paths.extend(found.filter(|path| *create || path.get(&object.value).is_some()));
            }
        }
        for path in paths {
            for (key, value) in pairs.as_object().into_iter().flatten() {
                set_for_all(object, path.clone().keys(&[key]), value.clone(), place);
            }
        }
    }
}

/// Applies `replicas`.
pub(super) fn scale(kustomization: &Kustomization, objects: &mut [Traced]) {
    let path = FieldPath::of(&["spec", "replicas"]);
    for (entry, place) in kustomization.get("replicas") {
        for object in &mut *objects {
            if SCALABLE.contains(&kind(&object.value))
                && object.is_named(text(&entry["name"]))
                && set(&mut object.value, &path, entry["count"].clone())
            {
                object.record(place.key("count"), LayerEffect::Field(path.clone()));
            }
        }
    }
}

/// Applies `replacements`. Of one with a delimiter, only the place is recorded.
pub(super) fn replace(
    draft: &Draft,
    kustomization: &Kustomization,
    objects: &mut [Traced],
) -> Result<(), SourceError> {
    for (entry, place) in kustomization.get("replacements") {
        let documents = match entry["path"].as_str() {
            Some(path) => draft.documents(&draft.resolve(&kustomization.dir, path)?)?,
            None => vec![entry.clone()],
        };
        for document in &documents {
            let list = document.as_array().map(Vec::as_slice);
            for replacement in list.unwrap_or(std::slice::from_ref(document)) {
                replace_one(replacement, place, objects);
            }
        }
    }
    Ok(())
}

fn replace_one(replacement: &Value, place: &Place, objects: &mut [Traced]) {
    let source = &replacement["source"];
    let value = objects
        .iter()
        .find(|object| selects(source, object))
        .and_then(|object| {
            let path = source["fieldPath"].as_str().unwrap_or("metadata.name");
            dotted(path, &object.value)
                .first()?
                .get(&object.value)
                .cloned()
        });
    for target in items(&replacement["targets"]) {
        let is_whole = [source, target]
            .iter()
            .all(|side| side["options"]["delimiter"].is_null());
        for object in objects.iter_mut() {
            let is_rejected = items(&target["reject"])
                .iter()
                .any(|other| selects(other, object));
            if is_rejected || !selects(&target["select"], object) {
                continue;
            }
            for field in items(&target["fieldPaths"]) {
                for path in dotted(text(field), &object.value) {
                    if is_whole && let Some(value) = value.clone() {
                        object.update(|object| {
                            set(object, &path, value);
                        });
                    }
                    let path = by_merge_key(&path, &object.value);
                    let reason = "this replacement copies it from another field";
                    object.record(place.clone(), LayerEffect::Fixed { path, reason });
                }
            }
        }
    }
}

/// Returns the paths that `spec.containers.[name=app].env.*.value` has in an object.
fn dotted(mut spec: &str, root: &Value) -> Vec<FieldPath> {
    let mut paths = vec![FieldPath::default()];
    while !spec.is_empty() {
        let bracketed = spec.strip_prefix('[').and_then(|rest| rest.split_once(']'));
        let (part, rest) = bracketed
            .or_else(|| spec.split_once('.'))
            .unwrap_or((spec, ""));
        spec = rest.trim_start_matches('.');
        let step = match (part.split_once('='), part.parse()) {
            _ if part == "*" => {
                paths = paths
                    .iter()
                    .flat_map(|list| each_item(list, root))
                    .collect();
                continue;
            }
            (Some((key, value)), _) => PathStep::Item {
                key: key.into(),
                value: value
                    .parse::<i64>()
                    .map_or_else(|_| value.into(), Value::from),
            },
            (None, Ok(index)) => PathStep::Index(index),
            (None, Err(_)) => PathStep::Key(part.into()),
        };
        for path in &mut paths {
            path.0.push(step.clone());
        }
    }
    paths
}
