//! Changes that follow from an edit: a checksum of what was edited, or a label with its version.

use serde_json::Value;

use super::compare::last_key;
use crate::{
    domain::{
        ObjectRef, distinct,
        edit::{EditOp, FieldEdit, FieldPath, PathStep},
        join_truncated,
        json::{items, text},
    },
    gitops::{
        repository::draft::prefix,
        source::target::{kind, reference},
    },
};

/// The length of MD5, from which hexadecimal digits are a checksum under any name.
const DIGEST_LENGTH: usize = 32;
/// The fewest digits of a shortened checksum.
const SHORT_DIGEST_LENGTH: usize = 5;
const MAX_LABEL_LENGTH: usize = 63;
/// The most objects that a note lists for a change that restarts nothing.
const MAX_LISTED: usize = 4;

/// A field that the source computes from an edited value.
#[derive(Clone, Debug)]
pub(in crate::gitops) struct Derived {
    object: ObjectRef,
    /// Gives the object the field's new value.
    pub edit: FieldEdit,
    /// What happens to the field, such as `the checksum checksum/config changes`.
    change: String,
    /// `None` outside a pod template.
    effect: Option<TemplateEffect>,
}

/// The result of a change to a pod template.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TemplateEffect {
    Restart,
    OnDelete,
    NextRun,
    Immutable,
}

impl TemplateEffect {
    const ALL: [Self; 4] = [
        Self::Restart,
        Self::OnDelete,
        Self::NextRun,
        Self::Immutable,
    ];

    fn of(object: &Value, path: &FieldPath) -> Option<Self> {
        let is_below = |keys: &[&str]| path.0.starts_with(&FieldPath::of(keys).0);
        if kind(object) == "CronJob" {
            return is_below(&["spec", "jobTemplate"]).then_some(Self::NextRun);
        }
        let annotations = &object["metadata"]["annotations"];
        let hooks = ["helm.sh/hook", "argocd.argoproj.io/hook"];
        let effect = match kind(object) {
            _ if !is_below(&["spec", "template"]) => return None,
            "Job" if hooks.iter().any(|key| annotations[key].is_string()) => Self::NextRun,
            "Job" => Self::Immutable,
            _ if object["spec"]["updateStrategy"]["type"] == "OnDelete" => Self::OnDelete,
            "Deployment" | "StatefulSet" | "DaemonSet" | "DeploymentConfig" | "Rollout" => {
                Self::Restart
            }
            _ => return None,
        };
        Some(effect)
    }

    fn describe(self, objects: &str) -> String {
        match self {
            Self::Restart => format!("The pods of {objects} restart."),
            Self::OnDelete => format!("The pods of {objects} get it only when you delete them."),
            Self::NextRun => format!("The next run of {objects} gets it."),
            Self::Immutable => format!(
                "A Job's pod template is immutable, so the sync fails until you delete {objects}."
            ),
        }
    }
}

impl Derived {
    /// Whether it replaces the pods of this object.
    pub(super) fn restarts(&self, object: &ObjectRef) -> bool {
        self.object == *object && self.effect == Some(TemplateEffect::Restart)
    }
}

/// Returns the differences between two versions of an object that follow from `edits`. `all` are the
/// objects that are rendered with the new version.
pub(in crate::gitops) fn find(
    old: &Value,
    new: &Value,
    edits: &[FieldEdit],
    all: &[Value],
) -> Vec<Derived> {
    let mut paths = Vec::new();
    changed_fields(&FieldPath::default(), old, new, &mut paths);
    let derived = paths.into_iter().filter_map(|path| {
        let value = |object| path.get(object).map(text).unwrap_or_default();
        let before = value(old);
        let after = value(new);
        let (holder, name) = holder(&path, old, new)?;
        let change = if is_checksum(holder, name, [before, after], edits) {
            format!("the checksum {name} changes")
        } else if holder != Holder::Variable && is_version(name, after, edits) {
            format!("{name} becomes {after}")
        } else {
            return None;
        };
        let is_selected = || all.iter().any(|object| selects(object, name, before));
        if holder == Holder::Label && (!is_label_value(after) || is_selected()) {
            return None;
        }
        let op = match path.get(new) {
            None => EditOp::Remove,
            // The API server accepts only strings there.
            Some(value) => EditOp::Set(value.as_str()?.into()),
        };
        Some(Derived {
            object: reference(new),
            effect: TemplateEffect::of(new, &path),
            change,
            edit: FieldEdit { path, op },
        })
    });
    derived.collect()
}

/// Says what follows from the edits, where, and what that causes.
pub(in crate::gitops) fn notes(all: &[Derived]) -> Vec<String> {
    let changes: Vec<String> = distinct(all.iter().map(|derived| derived.change.clone())).collect();
    let note = |change: &String| {
        let objects = |effect: Option<TemplateEffect>| {
            let fields = all.iter().filter(|derived| derived.change == *change);
            let fields = fields.filter(|derived| effect.is_none() || derived.effect == effect);
            distinct(fields.map(|derived| derived.object.to_string())).collect::<Vec<_>>()
        };
        let places = join_truncated(&objects(None), MAX_LISTED);
        let mut sentences = vec![format!("As a result, {change} in {places}.")];
        for effect in TemplateEffect::ALL {
            let affected = objects(Some(effect));
            if !affected.is_empty() {
                sentences.push(effect.describe(&affected.join(" and ")));
            }
        }
        sentences.join(" ")
    };
    changes.iter().map(note).collect()
}

/// Collects the innermost fields that differ. A list that grows or shrinks counts as one field.
fn changed_fields(path: &FieldPath, old: &Value, new: &Value, found: &mut Vec<FieldPath>) {
    match (old, new) {
        _ if old == new => {}
        (Value::Object(_) | Value::Null, Value::Object(_) | Value::Null) => {
            let keys = |value: &Value| {
                let fields = value.as_object().into_iter().flatten();
                fields.map(|(key, _)| key.clone()).collect::<Vec<_>>()
            };
            let added = keys(new).into_iter().filter(|key| old.get(key).is_none());
            for key in keys(old).into_iter().chain(added) {
                changed_fields(&path.clone().keys(&[&key]), &old[&key], &new[&key], found);
            }
        }
        (Value::Array(before), Value::Array(after)) if before.len() == after.len() => {
            for (index, (old, new)) in before.iter().zip(after).enumerate() {
                let mut item = path.clone();
                item.0.push(PathStep::Index(index));
                changed_fields(&item, old, new, found);
            }
        }
        _ => found.push(path.clone()),
    }
}

/// The kinds of field in which charts keep a checksum or a version.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Holder {
    Label,
    Annotation,
    Variable,
}

/// Returns the kind and the name of a field, if it is one that can be derived.
fn holder<'a>(path: &'a FieldPath, old: &Value, new: &'a Value) -> Option<(Holder, &'a str)> {
    // The API server rejects any change to these.
    let immutable = FieldPath::of(&["spec", "volumeClaimTemplates"]);
    if path.0.starts_with(&immutable.0) {
        return None;
    }
    let (PathStep::Key(key), parents) = path.0.split_last()? else {
        return None;
    };
    let in_metadata = || {
        let owner = last_key(&parents[..parents.len() - 1]);
        matches!(owner, "metadata" | "podMetadata")
    };
    match last_key(parents) {
        "labels" if in_metadata() => Some((Holder::Label, key.as_str())),
        "annotations" if in_metadata() => Some((Holder::Annotation, key.as_str())),
        "env" if key == "value" => {
            let name = prefix(path, parents.len()).keys(&["name"]);
            let is_same = name.get(old) == name.get(new);
            is_same.then_some((Holder::Variable, text(name.get(new)?)))
        }
        _ => None,
    }
}

/// Whether a field is a checksum before and after the edits. It may be absent on one side.
fn is_checksum(holder: Holder, name: &str, values: [&str; 2], edits: &[FieldEdit]) -> bool {
    let name = name.to_lowercase();
    let has = |word: &str| name.contains(word);
    let is_hash = has("hash") || has("sha");
    let shortest = match holder {
        _ if has("checksum") => SHORT_DIGEST_LENGTH,
        // A program may read other hashes, such as that of a password.
        Holder::Variable if is_hash && has("config") => SHORT_DIGEST_LENGTH,
        Holder::Variable => return false,
        _ if is_hash => SHORT_DIGEST_LENGTH,
        _ => DIGEST_LENGTH,
    };
    let is_digest = |value: &&str| {
        let digits = value.trim_start_matches("sha256:");
        value.is_empty()
            || (digits.len() >= shortest && digits.bytes().all(|byte| byte.is_ascii_hexdigit()))
    };
    // A commit ID or a token looks the same, but is a copy of the edited value.
    let [_, after] = values;
    let is_copy = |edit: &FieldEdit| !after.is_empty() && new_text(edit).contains(after);
    values != [""; 2] && values.iter().all(is_digest) && !edits.iter().any(is_copy)
}

/// Whether a label or an annotation gives the version that one of the edits sets.
fn is_version(name: &str, value: &str, edits: &[FieldEdit]) -> bool {
    // Charts replace the characters that a label cannot have.
    let plain = |text: &str| text.replace(|c: char| !c.is_ascii_alphanumeric(), "");
    let name = name.to_lowercase();
    let value = plain(value.trim_start_matches('v'));
    let sets_it = |edit: &FieldEdit| {
        let path = edit.path.to_string().to_lowercase();
        (path.ends_with("image") || path.contains("version"))
            && !path.contains("metadata")
            && plain(&new_text(edit)).contains(&value)
    };
    ["version", "tag"].iter().any(|word| name.ends_with(word))
        && !value.is_empty()
        && edits.iter().any(sets_it)
}

fn new_text(edit: &FieldEdit) -> String {
    match &edit.op {
        EditOp::Set(value) | EditOp::Append(value) => value.to_string(),
        EditOp::Replace { new, .. } => new.clone(),
        EditOp::Remove => String::new(),
    }
}

fn is_label_value(value: &str) -> bool {
    let is_mark = |c: char| matches!(c, '-' | '_' | '.');
    value.len() <= MAX_LABEL_LENGTH
        && value.trim_matches(is_mark) == value
        && value
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || is_mark(c))
}

/// Whether a selector anywhere in `value` asks for a label, and so would lose what has it now.
fn selects(value: &Value, label: &str, wanted: &str) -> bool {
    match value {
        Value::Array(list) => list.iter().any(|item| selects(item, label, wanted)),
        Value::Object(fields) => {
            let mut selectors = ["selector", "matchLabels"].into_iter();
            selectors.any(|key| value[key][label] == wanted)
                || (value["key"] == label && items(&value["values"]).contains(&wanted.into()))
                || fields.values().any(|field| selects(field, label, wanted))
        }
        _ => false,
    }
}
