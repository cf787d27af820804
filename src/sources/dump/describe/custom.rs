//! The description of a custom resource, in which `describe` prints every field.
//!
//! The text does not keep the types. The items of a list follow each other without a mark, so they are
//! told apart by their fields, which are sorted. A list of one item looks like a mapping, so the name
//! of the field decides.

use serde_json::{Map, Value};

use super::{
    custom_fields::{Field, fields},
    outline::Line,
};
use crate::domain::secret_patterns::has_word;

/// Lists whose name is no plural.
const LISTS: &str = "history info env dataFrom templateFrom nodeStatus volumeStatus ingress gpus \
    clusterResourceWhitelist clusterResourceBlacklist namespaceResourceWhitelist \
    namespaceResourceBlacklist preferredDuringSchedulingIgnoredDuringExecution";
/// Mappings whose name looks like a plural.
const MAPPINGS: &str = "requests limits devices features tls headers kubernetes bios hugepages \
    activePods values capabilities credentials aws gcs hooks";
/// Endings of the names of mappings whose values are all text.
const TEXT_MAPPINGS: [&str; 3] = ["labels", "annotations", "selector"];
/// Endings of the names of fields that are text even if they look like a number or a boolean.
const TEXTS: [&str; 9] = [
    "name",
    "namespace",
    "revision",
    "version",
    "value",
    "message",
    "path",
    "key",
    "uid",
];
/// The fields that are printed above the others, in a form of their own.
const HEADER: [&str; 4] = ["Name", "Namespace", "Labels", "Annotations"];

/// Returns the object, without the metadata of its header.
pub(super) fn object(lines: &[Line]) -> Value {
    let margin = lines.first().map_or(0, |line| line.indent);
    let is_header = |line: &&Line| line.indent > margin || HEADER.contains(&line.key());
    let start = lines.iter().take_while(is_header).count();
    let mut object = mapping("", &fields(&lines[start..]));
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.shift_remove("managedFields");
    }
    object
}

fn mapping(name: &str, fields: &[Field]) -> Value {
    let entry = |field: &Field| (field.name.clone(), value(name, field));
    Map::from_iter(fields.iter().map(entry)).into()
}

fn value(parent: &str, field: &Field) -> Value {
    let Field {
        name,
        text,
        items,
        children,
    } = field;
    if is_list(parent, field) {
        let items = children.chunk_by(|one, next| one.name < next.name);
        items.map(|item| mapping(name, item)).collect()
    } else if !children.is_empty() {
        mapping(name, children)
    } else if !items.is_empty() {
        items.clone().into()
    } else if text.is_empty() {
        // An empty mapping has a meaning, as `automated` has. Read as a text or a list, it is empty too.
        let is_text = ends_with(name, &TEXTS) || ends_with(parent, &TEXT_MAPPINGS);
        if is_text || parent == "metadata" {
            Value::Null
        } else {
            Map::new().into()
        }
    } else if text == "<nil>" {
        Value::Null
    } else if ends_with(name, &TEXTS) || ends_with(parent, &TEXT_MAPPINGS) {
        text.as_str().into()
    } else {
        let is_scalar = |value: &Value| value.is_boolean() || value.is_i64();
        let parsed = serde_json::from_str(text).ok().filter(is_scalar);
        parsed.unwrap_or_else(|| text.as_str().into())
    }
}

fn is_list(parent: &str, field: &Field) -> bool {
    let Some((first, others)) = field.children.split_first() else {
        return false;
    };
    let has = |name: &str| field.children.iter().any(|child| child.name == name);
    let repeats = |one: &Field| others.iter().filter(|other| other.name == one.name).count();
    if repeats(first) > 0 || others.last().is_some_and(|last| repeats(last) > 1) {
        return true;
    }
    match field.name.as_str() {
        "resources" => !has("requests") && !has("limits"),
        "data" => has("remoteRef") || has("match"),
        "parameters" => has("name"),
        "requiredDuringSchedulingIgnoredDuringExecution" => parent != "nodeAffinity",
        name if has_word(LISTS, name) => true,
        name => {
            name.ends_with('s')
                && !ends_with(name, &["ss", "us", "options", "settings"])
                && !ends_with(name, &TEXT_MAPPINGS)
                && !has_word(MAPPINGS, name)
        }
    }
}

fn ends_with(name: &str, endings: &[&str]) -> bool {
    let name = name.to_ascii_lowercase();
    endings.iter().any(|ending| name.ends_with(ending))
}
