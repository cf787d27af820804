//! Judges a manifest by the type of its kind.

use serde_json::Value;

use super::{
    Changed, CheckKind, ObjectResult, Syncs,
    types::{self, Mismatch, Problem, Unserved},
};
use crate::{
    domain::{
        declared::manifest::{group, kind},
        edit::{EditOp, FieldEdit, FieldPath, PathStep, Repair},
        is_dns_label,
        json::{items, name, text},
    },
    insight::diagnosis::causes,
    inventory::Inventory,
    text::similar::is_misspelling,
};

const MAX_NAME: usize = 253;
const MAX_LABEL_VALUE: usize = 63;

/// Returns the mismatches that the earlier manifest did not have, wherever in its lists.
fn new_mismatches(change: Changed<'_>) -> Vec<Mismatch> {
    let mut all = types::mismatches(change.after);
    if all.is_empty() {
        return all;
    }
    let known = types::mismatches(change.before);
    let is_known = |new: &Mismatch| {
        known.iter().any(|old| {
            old.field.key_names() == new.field.key_names()
                && old.problem == new.problem
                && (old.field == new.field
                    || old.field.get(change.before) == new.field.get(change.after))
        })
    };
    all.retain(|mismatch| !is_known(mismatch));
    all
}

/// Finds a value of the wrong type. The server's own message would not say where it is.
pub(crate) fn wrong_type(change: Changed<'_>) -> Option<ObjectResult> {
    let Mismatch { field, problem } =
        new_mismatches(change)
            .into_iter()
            .find(|found| match found.problem {
                Problem::Type { .. } => true,
                // A plugin may fill in such a string.
                Problem::Format(_) => change.sync.is_exact,
                Problem::Unknown(_) => false,
            })?;
    let needs_quotes = matches!(
        problem,
        Problem::Type {
            expected: "a string",
            ..
        }
    );
    let advice = if needs_quotes {
        ". Put it in quotes"
    } else {
        ""
    };
    let written = field
        .get(change.after)
        .filter(|_| needs_quotes)
        .and_then(as_text);
    let repair = written.map(|text| {
        let edit = FieldEdit {
            path: field.clone(),
            op: EditOp::Set(text.into()),
        };
        Repair::new(format!("Quote {field}"), vec![edit])
    });
    let result = change.refused(CheckKind::Validation, format!("{field} {problem}{advice}"));
    Some(result.at(field).causing(causes::MANIFEST_REFUSED, repair))
}

/// Returns the text that YAML has taken for something else. The file may spell a number or a boolean otherwise.
fn as_text(value: &Value) -> Option<String> {
    match Vec::from_iter(value.as_object().into_iter().flatten())[..] {
        [(key, Value::Null)] => Some(format!("{key}:")),
        _ => (value.is_boolean() || value.is_number()).then(|| value.to_string()),
    }
}

/// Stands in for the server's judgement of the version, the name and the fields.
pub(crate) fn without_server(change: Changed<'_>, syncs: &Syncs) -> Vec<ObjectResult> {
    let header = unserved(change, syncs).or_else(|| invalid_name(change));
    let unknown =
        new_mismatches(change)
            .into_iter()
            .filter_map(|mismatch| match mismatch.problem {
                Problem::Unknown(known) => Some(unknown_field(change, mismatch.field, known)),
                Problem::Type { .. } | Problem::Format(_) => None,
            });
    header
        .into_iter()
        .chain(invalid_label(change))
        .chain(unknown)
        .collect()
}

fn unserved(change: Changed<'_>, syncs: &Syncs) -> Option<ObjectResult> {
    let version = text(&change.after["apiVersion"]);
    if change.before["apiVersion"] == version {
        return None;
    }
    let kind = kind(change.after);
    let refused = |reason: String| {
        let result = change.refused(CheckKind::Validation, reason);
        result.at(FieldPath::of(&["apiVersion"]))
    };
    Some(match types::unserved(change.after) {
        // A chart picks such a version if it is not told what the cluster serves.
        Some(_) if change.sync.has_chart && version.contains("beta") => {
            let reason = format!(
                "its chart renders {version} without a cluster, which no longer serves that"
            );
            change.not_checked(CheckKind::Validation, reason)
        }
        Some(Unserved::Version(meant)) => {
            let repair = Repair::set(&["apiVersion"], meant);
            refused(format!("{version} is not served. {kind} is in {meant}"))
                .causing(causes::API_VERSION_NOT_SERVED, Some(repair))
        }
        Some(Unserved::Kind) => refused(format!("{version} has no kind {kind}")),
        None => {
            let is_declared = syncs.definition_of(change.after).is_some()
                || syncs.running().any(|other| other["apiVersion"] == version);
            if types::is_usual_version(version) || is_declared {
                return None;
            }
            refused(format!(
                "{version} is not of the form v1, v1alpha1 or v1beta1, and may be misspelt"
            ))
            .warning()
        }
    })
}

fn invalid_name(change: Changed<'_>) -> Option<ObjectResult> {
    let name = name(change.after);
    let is_part = |part: &str| {
        let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        !part.is_empty() && part.chars().all(is_allowed) && part.trim_matches('-') == part
    };
    let (is_valid, form) = match (group(change.after), kind(change.after)) {
        ("", "Namespace" | "Service") => (
            is_dns_label(name),
            "at most 63 lowercase letters, digits and `-`",
        ),
        // These have rules of their own.
        ("rbac.authorization.k8s.io" | "apiregistration.k8s.io" | "certificates.k8s.io", _)
        | ("policy" | "storage.k8s.io", "PodDisruptionBudget" | "CSIDriver") => return None,
        (group, _) if group.ends_with("openshift.io") => return None,
        _ => (
            name.len() <= MAX_NAME && name.split('.').all(is_part),
            "lowercase letters, digits, `-` and `.`",
        ),
    };
    (!is_valid && !name.is_empty() && change.before.is_null()).then(|| {
        let result = change.refused(
            CheckKind::Validation,
            format!("metadata.name is invalid: expected {form}"),
        );
        result.at(FieldPath::of(&["metadata", "name"]))
    })
}

fn invalid_label(change: Changed<'_>) -> Option<ObjectResult> {
    let is_valid = |value: &str| {
        let is_inner = |c: char| "-_.".contains(c);
        value.len() <= MAX_LABEL_VALUE
            && value
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || is_inner(c))
            && value.trim_matches(is_inner) == value
    };
    let templates: [&[&str]; 2] = [&[], &["spec", "template"]];
    let known = &templates[..if types::has_type(change.after) { 2 } else { 1 }];
    let field = known.iter().find_map(|template| {
        let path = FieldPath::of(template).keys(&["metadata", "labels"]);
        let mut labels = path.get(change.after)?.as_object()?.iter();
        labels.find_map(|(key, value)| {
            let field = path.clone().keys(&[key]);
            (!is_valid(text(value)) && field.get(change.before) != Some(value)).then_some(field)
        })
    })?;
    let reason =
        format!("{field} is invalid: expected at most 63 letters, digits, `-`, `_` and `.`");
    Some(change.refused(CheckKind::Validation, reason).at(field))
}

/// It is only a warning, because a newer server may know the field.
fn unknown_field(change: Changed<'_>, field: FieldPath, known: &[&str]) -> ObjectResult {
    let meant = meant_field(change.after, &field, known);
    let effect = if change.has_option("ServerSideApply") {
        "so a server-side apply fails"
    } else {
        "so the server drops it, and it has no effect"
    };
    let hint = meant
        .as_ref()
        .map(|meant| format!(". The schema has {meant}"));
    let reason = format!(
        "the unknown field {field} is not in the schema, {effect}{}",
        hint.unwrap_or_default()
    );
    ObjectResult {
        repair: meant
            .and_then(|meant| Repair::of_unknown(change.after, field.clone(), Some(meant))),
        ..change
            .refused(CheckKind::Validation, reason)
            .warning()
            .at(field)
    }
}

/// Returns the only free field with nearly that name, or else the level above if the value fits there.
fn meant_field(manifest: &Value, unknown: &FieldPath, known: &[&str]) -> Option<FieldPath> {
    let [parent @ .., PathStep::Key(written)] = &unknown.0[..] else {
        return None;
    };
    let alike = known.iter().filter(|key| is_misspelling(written, key));
    let mut candidates = Vec::from_iter(alike.map(|key| FieldPath(parent.to_vec()).keys(&[key])));
    if candidates.is_empty() {
        let above = parent
            .iter()
            .rposition(|step| matches!(step, PathStep::Key(_)))?;
        candidates.push(FieldPath(parent[..above].to_vec()).keys(&[written]));
    }
    let [meant] = &candidates[..] else {
        return None;
    };
    let mut moved = manifest.clone();
    let edit = FieldEdit {
        path: meant.clone(),
        op: EditOp::Set(unknown.get(manifest)?.clone()),
    };
    let fits = meant.get(manifest).is_none()
        && edit.apply(&mut moved).is_ok()
        && !types::mismatches(&moved)
            .iter()
            .any(|other| other.field.0.starts_with(&meant.0));
    fits.then(|| meant.clone())
}

/// Finds a port of the nodes that a changed Service takes, and that another has.
pub(crate) fn taken_node_port(change: Changed<'_>, future: &Inventory) -> Option<ObjectResult> {
    if change.object().kind != "Service" || !change.sync.is_here {
        return None;
    }
    let own = change.object().key;
    let had = |port: &Value| {
        items(&change.before["spec"]["ports"])
            .iter()
            .any(|old| old["nodePort"] == *port)
    };
    let mut ports = items(&change.after["spec"]["ports"])
        .iter()
        .map(|port| &port["nodePort"])
        .enumerate();
    ports.find_map(|(at, port)| {
        let number = port.as_i64().filter(|number| *number > 0 && !had(port))?;
        let other = future.services.iter().find(|other| {
            other.meta.key != own
                && other
                    .ports
                    .iter()
                    .any(|one| i64::from(one.node_port) == number)
        })?;
        let reason = format!(
            "Service {} has nodePort {number} too, so the sync fails",
            other.meta.key
        );
        let mut field = FieldPath::of(&["spec", "ports"]);
        field.0.push(PathStep::Index(at));
        Some(
            change
                .refused(CheckKind::Validation, reason)
                .at(field.keys(&["nodePort"])),
        )
    })
}
