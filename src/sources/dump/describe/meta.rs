//! Metadata, selectors and conditions.

use serde_json::{Map, Value, json};

use super::{
    outline::{Entry, between, is_set, key_and_value, take_word},
    times::{ago, date},
};
use crate::{domain::Time, sources::age::age};

/// The length of a date such as `Sat, 26 Dec 2026 12:43:39 +0000`.
const DATE_LENGTH: usize = 31;

pub(super) fn metadata(object: Entry<'_>, now: Time) -> Value {
    let namespace = object.get("Namespace");
    let owner = object.get("Controlled By").or(object.get("Controllers"));
    let owner = owner
        .and_then(|owner| owner.split_once('/'))
        .map(|(kind, name)| {
            let uid = uid(kind, namespace, name);
            json!([{"kind": kind, "name": name, "uid": uid, "controller": true}])
        });
    let lasts = between(object.child("Status").value, "(lasts ", ")");
    // The deadline of a deletion lies ahead until the grace period is over.
    let deleted = lasts.and_then(|lasts| ago(now, Some(age(lasts).unwrap_or_default())));
    json!({
        "name": object.get("Name"),
        "namespace": namespace,
        "creationTimestamp": object.get("CreationTimestamp").and_then(date),
        "deletionTimestamp": deleted,
        "labels": labels(object.child("Labels")),
        "annotations": annotations(object.child("Annotations")),
        "finalizers": object.child("Finalizers").words().collect::<Vec<_>>(),
        "ownerReferences": owner,
    })
}

/// Stands in for a controller's UID, which is not printed, so that its pods can refer to it.
pub(super) fn uid(kind: &str, namespace: Option<&str>, name: &str) -> String {
    format!("{kind}/{}/{name}", namespace.unwrap_or_default())
}

/// Parses `key=value` pairs.
pub(super) fn labels(entry: Entry<'_>) -> Map<String, Value> {
    let pairs = entry.words().filter_map(|pair| pair.split_once('='));
    pairs
        .map(|(key, value)| (key.into(), value.into()))
        .collect()
}

/// Parses `key: value` or `key=value` lines. Values that are shortened or on lines of their own are
/// left out.
pub(super) fn annotations(entry: Entry<'_>) -> Map<String, Value> {
    // The further lines of the first value are indented more than the keys.
    let margin = entry.body.iter().map(|line| line.indent).min();
    let is_only_key = entry.value.ends_with(':') && {
        let mut outer = entry.body.iter().take(1);
        outer.any(|line| Some(line.indent) == margin)
    };
    let further = entry.body.iter();
    let further = further.filter(|line| !is_only_key && Some(line.indent) == margin);
    let lines = std::iter::once(entry.value).chain(further.map(|line| line.text.as_str()));
    let is_key = |key: &str| {
        !key.is_empty()
            && key
                .chars()
                .all(|c| c.is_ascii_alphanumeric() || "./-_".contains(c))
    };
    lines
        .filter_map(|line| {
            let forms = [Some(key_and_value(line)), line.split_once('=')];
            forms.into_iter().flatten().find(|(key, _)| is_key(key))
        })
        .filter(|(_, value)| !value.is_empty() && !value.ends_with("..."))
        .map(|(key, value)| (key.into(), value.into()))
        .collect()
}

/// Parses a label selector such as `app=web,tier in (a,b),!canary`.
pub(super) fn selector(text: &str) -> Value {
    if !is_set(text) {
        return Value::Null;
    }
    let mut in_list = false;
    let terms = text.split(|character| {
        in_list = character == '(' || in_list && character != ')';
        character == ',' && !in_list
    });
    let mut labels = Map::new();
    let mut expressions = Vec::new();
    for term in terms {
        match term.split_once('=') {
            Some((key, value)) => drop(labels.insert(key.into(), value.into())),
            None => expressions.push(requirement(term)),
        }
    }
    json!({"matchLabels": labels, "matchExpressions": expressions})
}

/// Parses `key in (a,b)`, `key in [a, b]`, `key` or `!key`.
pub(super) fn requirement(mut text: &str) -> Value {
    let key = take_word(&mut text);
    let operator = match take_word(&mut text) {
        "in" => "In",
        "notin" => "NotIn",
        "gt" => "Gt",
        "lt" => "Lt",
        word if word == "doesnotexist" || key.starts_with('!') => "DoesNotExist",
        _ => "Exists",
    };
    let values = text.split(['(', ')', '[', ']', ',', ' ']);
    let values: Vec<_> = values.filter(|value| !value.is_empty()).collect();
    json!({"key": key.trim_start_matches('!'), "operator": operator, "values": values})
}

/// Parses the table of conditions: type, status and, depending on the kind, two dates, the reason
/// and the message.
pub(super) fn conditions(object: Entry<'_>) -> Vec<Value> {
    let rows = object.child("Conditions").body.iter();
    rows.filter_map(|row| {
        let mut rest = row.text.as_str();
        let kind = take_word(&mut rest);
        let status = take_word(&mut rest);
        let probed = take_date(&mut rest);
        let changed = take_date(&mut rest);
        // A message may follow an empty reason, which is one word in a column of its own.
        let has_reason = rest
            .split_once(' ')
            .is_none_or(|(_, after)| after.starts_with(' '));
        let reason = has_reason.then(|| take_word(&mut rest));
        matches!(status, "True" | "False" | "Unknown").then(|| {
            json!({
                "type": kind,
                "status": status,
                "lastHeartbeatTime": probed,
                "lastTransitionTime": changed,
                "reason": reason,
                "message": rest,
            })
        })
    })
    .collect()
}

fn take_date(rest: &mut &str) -> Option<Time> {
    let (text, after) = rest.split_at_checked(DATE_LENGTH)?;
    text.find(',').filter(|at| *at == "Sat".len())?;
    *rest = after.trim_start();
    date(text)
}

/// Parses `name: amount` lines.
pub(super) fn amounts(entry: Entry<'_>) -> Map<String, Value> {
    let named = entry.children().filter(|child| !child.key.is_empty());
    named
        .map(|child| (child.key.into(), child.value.into()))
        .collect()
}

/// A port, which is a number or a name.
pub(super) fn port(text: &str) -> Value {
    text.parse::<i32>()
        .map_or_else(|_| text.into(), Value::from)
}
