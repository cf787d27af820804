//! Rewrites the JSON of other collectors as `oc get` would print it: arrays, lists with
//! `"items": null`, and the objects without `kind` of OpenShift Insights, troubleshoot.sh and the
//! `argocd` program.

use std::borrow::Cow;

use serde::Deserialize;
use serde_json::{Value, json, value::RawValue};

use super::{
    contents::{TABLE, printed_error},
    origin::Origin,
};
use crate::domain::Kind;

/// Kinds outside [`Kind`], by their place in an Insights archive.
const OPENSHIFT_KINDS: [(&str, &str, &str); 3] = [
    (
        "clusteroperator",
        "config.openshift.io/v1",
        "ClusterOperator",
    ),
    ("version", "config.openshift.io/v1", "ClusterVersion"),
    (
        "machineconfigpools",
        "machineconfiguration.openshift.io/v1",
        "MachineConfigPool",
    ),
];

/// Fields that only one kind has.
const TELLING_FIELDS: [(&str, &str); 7] = [
    ("/spec/containers", "Pod"),
    ("/status/nodeInfo", "Node"),
    ("/status/allocatable", "Node"),
    ("/involvedObject", "Event"),
    ("/spec/persistentVolumeReclaimPolicy", "PersistentVolume"),
    ("/spec/resources/requests/storage", "PersistentVolumeClaim"),
    ("/spec/clusterIP", "Service"),
];

/// Fields that only the `spec` of an AppProject has. Each of them is optional.
const PROJECT_FIELDS: [&str; 6] = [
    "sourceRepos",
    "destinations",
    "clusterResourceWhitelist",
    "namespaceResourceBlacklist",
    "orphanedResources",
    "syncWindows",
];

#[derive(Deserialize)]
struct Head<'a> {
    #[serde(default, rename = "apiVersion", borrow)]
    api_version: Cow<'a, str>,
    #[serde(default, borrow)]
    kind: Cow<'a, str>,
    #[serde(borrow)]
    metadata: Option<&'a RawValue>,
    #[serde(borrow)]
    items: Option<Vec<&'a RawValue>>,
    /// The object of a watch event.
    #[serde(borrow)]
    object: Option<&'a RawValue>,
}

impl<'a> Head<'a> {
    fn of(text: &'a str) -> Option<Self> {
        // serde would also fill a struct from an array.
        let is_map = text.trim_start().starts_with('{');
        is_map.then(|| serde_json::from_str(text).ok())?
    }

    /// Returns an empty list if this is a list without `items`.
    fn empty_list(&self) -> Option<String> {
        let is_named = self
            .metadata
            .is_some_and(|meta| meta.get().contains("\"name\""));
        let is_empty = self.kind.ends_with("List") && self.items.is_none() && !is_named;
        is_empty.then(|| {
            json!({"apiVersion": self.api_version, "kind": self.kind, "items": []}).to_string()
        })
    }
}

/// Returns a document in which every object has its `kind`; `None` if it needs no change or is
/// malformed. Adds the reasons why objects are missing to `problems`.
pub(super) fn typed(origin: &Origin, text: &str, problems: &mut Vec<String>) -> Option<String> {
    if let Some(error) = collector_error(origin, text) {
        problems.push(error);
        return Some(list(&[]));
    }
    if text.trim_start().starts_with('[') {
        let items: Vec<&RawValue> = serde_json::from_str(text).ok()?;
        return Some(list(&items_of(origin, &items, problems)));
    }
    let head = Head::of(text)?;
    match (&*head.kind, &head.items) {
        ("" | "List", Some(items)) => {
            let typed = items_of(origin, items, problems);
            let is_same = |item: &Cow<'_, str>| matches!(item, Cow::Borrowed(_));
            (typed.len() < items.len() || !typed.iter().all(is_same)).then(|| list(&typed))
        }
        ("", None) if head.metadata.is_some() => with_kind(origin, text, problems),
        ("", None) => match head.object {
            Some(object) => Some(list(&items_of(origin, &[object], problems))),
            None => {
                // `oc get` prints these keys before `kind`.
                let mut early = ["\"items\":", "\"data\":"].iter();
                if head.api_version == "v1" && early.any(|key| text.contains(key)) {
                    problems.push("the file is truncated: `kind` is missing".into());
                }
                None
            }
        },
        ("Status", None) if head.api_version == "v1" => {
            let status: Value = serde_json::from_str(text).ok()?;
            problems.push(printed_error(status["message"].as_str()?));
            Some(list(&[]))
        }
        ("Table", None) if head.api_version.starts_with("meta.k8s.io/") => {
            problems.push(TABLE.into());
            Some(list(&[]))
        }
        _ => head.empty_list(),
    }
}

fn list(items: &[Cow<'_, str>]) -> String {
    format!(
        r#"{{"apiVersion":"v1","kind":"List","items":[{}]}}"#,
        items.join(",")
    )
}

/// Returns the items that are Kubernetes objects, each with its `kind`.
fn items_of<'a>(
    origin: &Origin,
    items: &[&'a RawValue],
    problems: &mut Vec<String>,
) -> Vec<Cow<'a, str>> {
    let mut typed = |(index, item): (usize, &&'a RawValue)| -> Option<Cow<'a, str>> {
        let text: &'a str = item.get();
        let Some(head) = Head::of(text) else {
            // The decoder says what is wrong with it.
            return text.contains("\"apiVersion\"").then_some(text.into());
        };
        match (head.kind.is_empty(), head.metadata) {
            _ if head.items.is_some() => Some(text.into()),
            (true, Some(_)) => with_kind(origin, text, problems).map(Cow::Owned),
            (true, None) => compacted_event(text, index).map(Cow::Owned),
            (false, None) if head.api_version.is_empty() => None,
            (false, _) => Some(head.empty_list().map_or(text.into(), Cow::Owned)),
        }
    };
    items.iter().enumerate().filter_map(&mut typed).collect()
}

/// Adds the `kind` that an object's fields or its place in the dump show.
fn with_kind(origin: &Origin, text: &str, problems: &mut Vec<String>) -> Option<String> {
    let mut object: Value = serde_json::from_str(text).ok()?;
    object["metadata"]["name"].as_str()?;
    let mut fields = TELLING_FIELDS.iter();
    let by_fields = fields.find(|(field, _)| object.pointer(field).is_some());
    let by_fields = || by_fields.and_then(|(_, kind)| kind_named(kind));
    // An Application's file is named after it, which may be `services` or `nodes`.
    let known = argocd_kind(&object["spec"]).or_else(|| kind_of_place(origin));
    let Some((version, kind)) = known.or_else(by_fields) else {
        // An Insights archive has much of the cluster's configuration, which no diagnosis uses.
        let is_extra = origin.is_collected() || origin.folders().any(|name| name == "config");
        let mut stamps = ["uid", "creationTimestamp"].iter();
        let is_applied = stamps.any(|field| object["metadata"][field].is_string());
        let reason = "an object has no `kind`, and neither its path nor its fields show it";
        if is_applied && !is_extra && !problems.iter().any(|known| known == reason) {
            problems.push(reason.into());
        }
        return None;
    };
    object["apiVersion"] = version.into();
    object["kind"] = kind.into();
    Some(object.to_string())
}

/// Returns the version and kind of an object that `argocd app`, `proj` or `appset` has printed.
fn argocd_kind(spec: &Value) -> Option<(String, &'static str)> {
    let has = |field: &str| spec.get(field).is_some();
    let kind = if has("destination") && has("project") {
        "Application"
    } else if has("generators") && has("template") {
        "ApplicationSet"
    } else {
        PROJECT_FIELDS
            .into_iter()
            .any(has)
            .then_some("AppProject")?
    };
    Some((Kind::App.api_version(), kind))
}

/// Returns the version and kind that a path names, as in `config/pod/NS/NAME.json`,
/// `cluster-resources/pvcs/NS.json` and `nodes.json`.
fn kind_of_place(origin: &Origin) -> Option<(String, &'static str)> {
    let mut names: Vec<&str> = origin.folders().collect();
    names.reverse();
    names.push(origin.stem());
    match names[..] {
        // The cluster's ingress settings, of the group `config.openshift.io`.
        [.., "config", "ingress"] => None,
        [.., "config" | "cluster-resources", kind]
        | [.., "config" | "cluster-resources", kind, _]
        | [.., "config", "storage", kind, _]
        | [
            ..,
            "config",
            kind @ ("pod" | "pdbs" | "persistentvolumeclaims"),
            _,
            _,
        ] => kind_named(kind),
        [.., "namespaces", _, _, kind, _] | [.., "cluster-scoped-resources", _, kind, _] => {
            kind_named(kind)
        }
        [.., kind] => {
            let mut all = Kind::ALL.iter();
            all.any(|known| known.resource().plural == kind)
                .then(|| kind_named(kind))?
        }
        [] => None,
    }
}

fn kind_named(name: &str) -> Option<(String, &'static str)> {
    if let Some((_, version, kind)) = OPENSHIFT_KINDS.iter().find(|(known, ..)| *known == name) {
        return Some(((*version).into(), *kind));
    }
    let name = name.replace('-', "");
    let kind = Kind::typed(&name).or_else(|| Kind::typed(name.strip_suffix('s')?))?;
    Some((kind.api_version(), kind.resource().kind))
}

/// Converts an event of an Insights archive, which does not say what object it is about.
fn compacted_event(text: &str, index: usize) -> Option<String> {
    let mut event: Value = serde_json::from_str(text).ok()?;
    let mut fields = ["namespace", "lastTimestamp", "reason", "message"].iter();
    if !fields.all(|field| event[field].is_string()) {
        return None;
    }
    event["metadata"] = json!({"namespace": event["namespace"], "name": format!("event-{index}")});
    event["apiVersion"] = "v1".into();
    event["kind"] = "Event".into();
    Some(event.to_string())
}

/// Returns the error that troubleshoot.sh saved in `cluster-resources/KIND-errors.json`.
fn collector_error(origin: &Origin, text: &str) -> Option<String> {
    if origin.folders().next() != Some("cluster-resources") {
        return None;
    }
    kind_named(origin.stem().strip_suffix("-errors")?)?;
    let first = match serde_json::from_str::<Value>(text).ok()? {
        Value::Array(errors) => errors.into_iter().next(),
        Value::Object(by_namespace) => by_namespace.into_values().next(),
        _ => None,
    };
    Some(printed_error(first?.as_str()?))
}
