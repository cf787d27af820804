//! Links that no relation states. A word in a manifest, an event or a log that is the name of an
//! object counts, and counts more if the field or the sentence also has its kind. The workloads that
//! act on an object are named like its API group, its driver or the reporter of its events.

use std::{cmp::Reverse, collections::BTreeSet};

use serde_json::{Map, Value};

use super::links::Links;
use crate::{
    domain::{CompactSort, Kind, Object, ObjectRef, distinct, group_of},
    insight::{
        diagnosis::{Role, role},
        graph::SEARCHED_BYTES,
    },
    inventory::Inventory,
};

/// A name or a kind that fits more objects than this identifies none.
const MAX_MATCHES: usize = 4;
/// A name of this length with a hyphen or a dot is no ordinary word, so it counts in any namespace.
const DISTINCT_LEN: usize = 8;
/// Number of warnings, and of lines at the end of a log, that are searched for names.
const SEARCHED_LINES: usize = 200;
/// Fields whose values only look like names, or that other links cover.
const SKIPPED: &str = "apiVersion kind labels ownerReferences image imageID volumeMounts \
    containerStatuses initContainerStatuses";
/// Maximum number of workloads for one object: a controller, its node agent and a webhook.
const MAX_CONTROLLERS: usize = 3;
/// A kind with more objects than this holds work, not settings.
const MAX_SETTINGS: usize = 2;
/// Fields that name the program in charge.
const ACTORS: &str = "/provisioner /spec/csi/driver /spec/attacher /spec/controller \
    /spec/ingressClassName /spec/loadBalancerClass";
/// Words that are part of the names of too many programs.
const COMMON: &str = "app apps cluster com controller csi default dev k8s kube kubelet kubernetes \
    manager net node openshift operator org protection service storage system";
/// A word of this length also matches a longer one that starts with it.
const PREFIX_LEN: usize = 5;

/// Splits a text into the words that may be names, hosts or addresses.
pub(in crate::assistant::evidence) fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !(c.is_alphanumeric() || c == '-' || c == '.'));
    words
        .map(|word| word.trim_matches(['-', '.']))
        .filter(|word| word.len() > 1)
}

/// Returns the workloads, and the pods whose workload is not known.
pub(super) fn programs(inventory: &Inventory) -> Vec<ObjectRef> {
    let is_program = |object: &&Object| match object {
        Object::Workload(_) => object.kind() != Kind::ReplicaSet.as_str(),
        Object::Pod(pod) => inventory
            .top_owner(&pod.meta)
            .is_none_or(|top| inventory.object(&top).is_none()),
        _ => false,
    };
    let all = inventory.objects_in(None);
    all.iter()
        .filter(is_program)
        .map(Object::reference)
        .collect()
}

impl Links<'_> {
    pub(super) fn by_name(&mut self, manifest: &Value, is_close: bool) {
        let input = self.input;
        let from = &self.from.object;
        self.in_manifest("", manifest);
        let Some(object) = input.inventory.object(from) else {
            return;
        };
        self.controllers(&object, manifest);
        let events = input.inventory.events_about(object.kind(), object.meta());
        let warnings = events.into_iter().rev().filter(|event| event.warning);
        for event in warnings.take(SEARCHED_LINES) {
            self.in_text(&event.message, "");
        }
        let namespace = &from.key.namespace;
        let name = &from.key.name;
        let logs = input.logs.of_pod(namespace, name);
        if matches!(object, Object::Pod(_)) {
            for (_, text) in logs {
                let lines = text.lines().rev().take(SEARCHED_LINES);
                for line in lines.filter(|line| role(line) >= Role::Warning) {
                    self.in_text(line, "");
                }
            }
        }
        if !matches!(object, Object::Namespace(_)) {
            let mut homes: Vec<_> = if is_close {
                self.search.home.keys().collect()
            } else {
                Vec::new()
            };
            homes.push(namespace);
            let scopes = distinct(homes);
            let customs = scopes.flat_map(|scope| input.inventory.custom_objects_in(scope));
            let naming = customs.filter(|custom| has_text(&custom.body, name));
            self.add(naming.map(|custom| custom.reference()), 2, "names");
            let mut namesakes = self.graph.named(name);
            namesakes.retain(|other| {
                let theirs = &other.key.namespace;
                theirs == namespace || theirs.is_empty() || namespace.is_empty()
            });
            self.add(namesakes, 3, "has the name of");
        }
    }

    /// Adds the links from the value of a field.
    fn in_manifest(&mut self, field: &str, value: &Value) {
        let fields = match value {
            Value::String(text) => return self.in_text(text, field),
            Value::Array(items) => return items.iter().for_each(|v| self.in_manifest(field, v)),
            Value::Object(fields) => fields,
            _ => return,
        };
        let is_selector = ["matchLabels", "selector"].contains(&field);
        if is_selector {
            self.selected(fields);
        }
        let beside = fields.iter();
        let beside = beside.filter(|(name, _)| *name == "kind" || name.ends_with("amespace"));
        let beside: Vec<&str> = beside.filter_map(|(_, text)| text.as_str()).collect();
        for (name, inner) in fields.iter().filter(|(name, _)| !is_among(SKIPPED, name)) {
            match inner.as_str() {
                Some(_) if is_selector || field == "metadata" => {}
                Some(text) => self.in_text(text, &format!("{field} {name} {}", beside.join(" "))),
                None => self.in_manifest(name, inner),
            }
        }
    }

    /// Adds the links from a text. `field` has the names of its field, and the kind and the
    /// namespace beside it.
    fn in_text(&mut self, text: &str, field: &str) {
        let end = (0..=text.len().min(SEARCHED_BYTES)).rfind(|at| text.is_char_boundary(*at));
        let text = &text[..end.unwrap_or_default()];
        let from = &self.from.object;
        let context = format!("{field} {text}").to_lowercase();
        let own = [from.key.namespace.as_str(), ""];
        let stated: BTreeSet<&str> = words(field).chain(words(text)).chain(own).collect();
        for word in words(text).collect::<BTreeSet<_>>() {
            let mut found = self.resolve(word, &stated);
            found.retain(|object| object != from);
            let is_typed = found.iter().any(|object| states_kind(&context, object));
            found.retain(|object| !is_typed || states_kind(&context, object));
            if found.is_empty() && text.contains(' ') {
                found = self.of_kind(word);
            }
            // A node lends its name to objects of other kinds.
            let is_node = found.iter().any(|object| object.kind == "Node");
            let identifies = found.len() <= MAX_MATCHES;
            if identifies {
                for object in found {
                    let is_place = is_node || object.kind == "Namespace";
                    let cost = if is_place { 3 } else { 2 - u32::from(is_typed) };
                    self.add([object], cost, "named by");
                }
            }
        }
    }

    /// Returns the objects that a word names, preferably in one of `namespaces`.
    fn resolve(&self, word: &str, namespaces: &BTreeSet<&str>) -> Vec<ObjectRef> {
        let is_near = |object: &ObjectRef| namespaces.contains(object.key.namespace.as_str());
        let (near, far): (Vec<_>, Vec<_>) = self.graph.named(word).into_iter().partition(is_near);
        if !near.is_empty() {
            near
        } else if !far.is_empty() && word.len() >= DISTINCT_LEN && word.contains(['-', '.']) {
            far
        } else {
            self.graph
                .services_in(&self.from.object.key.namespace, word.as_bytes())
        }
    }

    /// Returns the nearby custom resources of the kind that a word of a sentence names.
    fn of_kind(&self, word: &str) -> Vec<ObjectRef> {
        let forms = [word, word.strip_suffix('s').unwrap_or(word)];
        let tables = self.input.inventory.customs.iter();
        let named = tables.filter(|(kind, _)| forms.iter().any(|f| kind.eq_ignore_ascii_case(f)));
        let all = named.flat_map(|(_, table)| table.iter());
        let own = [self.from.object.key.namespace.as_str(), ""];
        let near = all.filter(|custom| own.contains(&custom.meta.namespace().as_str()));
        near.map(|custom| custom.reference()).collect()
    }

    /// Adds the links to the pods that have all these labels.
    fn selected(&mut self, labels: &Map<String, Value>) {
        let pods = self
            .input
            .inventory
            .pods
            .in_namespace(&self.from.object.key.namespace);
        let pods = pods.filter(|pod| {
            let has = |(key, value): (&String, &Value)| {
                value
                    .as_str()
                    .is_some_and(|value| pod.meta.labels.is(key, value))
            };
            !labels.is_empty() && labels.iter().all(has)
        });
        self.add(pods.map(|pod| pod.reference()), 1, "selected by");
    }

    /// Adds the links to the workloads whose names have the most in common with the actors, and to
    /// the rare objects of the same API group, which configure the operator.
    fn controllers(&mut self, object: &Object, manifest: &Value) {
        let inventory = self.input.inventory;
        let group = group_of(manifest["apiVersion"].as_str().unwrap_or_default());
        if group.contains('.') && !group.ends_with(".k8s.io") {
            let tables = inventory.customs.values();
            let rare = tables.filter(|table| table.len() <= MAX_SETTINGS);
            let same = rare.flat_map(|table| table.iter()).filter(|other| {
                other.kind != object.kind() && group_of(&other.api_version) == group
            });
            self.add(
                same.map(|other| other.reference()),
                3,
                "in the API group of",
            );
        }
        let events = inventory.events_about(object.kind(), object.meta());
        let reporters = events.iter().map(|event| event.reporter.as_str());
        let fields = ACTORS
            .split(' ')
            .filter_map(|path| manifest.pointer(path)?.as_str());
        let finalizers = object.meta().finalizers.iter();
        let domains = finalizers.filter_map(|finalizer| finalizer.split('/').next());
        let actors = reporters.chain(fields).chain([group]).chain(domains);
        let distinctive = |word: &&str| word.len() > 2 && !is_among(COMMON, word);
        let wanted: BTreeSet<&str> = actors.flat_map(parts).filter(distinctive).collect();
        let count = |name: &str| {
            let is_in = |word: &&&str| parts(name).any(|own| is_alike(word, own));
            wanted.iter().filter(is_in).count()
        };
        let score = |of: &ObjectRef| 2 * count(&of.key.name) + count(&of.key.namespace);
        let mut best: Vec<_> = self
            .search
            .programs
            .iter()
            .filter(|of| score(of) > 0)
            .collect();
        best.compact_sort_by_cached_key(|of| (Reverse(score(of)), !self.is_failing(of)));
        best.truncate(MAX_CONTROLLERS);
        self.add(best.into_iter().cloned(), 2, "may act on");
    }
}

fn is_among(list: &str, word: &str) -> bool {
    list.split(' ').any(|listed| listed == word)
}

/// Whether a text is among the values of an object, apart from its metadata.
fn has_text(value: &Value, text: &str) -> bool {
    match value {
        Value::Array(items) => items.iter().any(|item| has_text(item, text)),
        Value::Object(all) => all
            .iter()
            .any(|(name, v)| name != "metadata" && has_text(v, text)),
        _ => value == text,
    }
}

/// Whether a text in lower case has the kind of an object, or the last word of that kind.
fn states_kind(context: &str, object: &ObjectRef) -> bool {
    let kind = object.kind.split('.').next().unwrap_or_default();
    let last = &kind[kind.rfind(char::is_uppercase).unwrap_or_default()..];
    // `Map` and `Set` are parts of other words.
    let word = if last.len() > "Map".len() { last } else { kind };
    context.contains(&word.to_lowercase())
}

fn parts(name: &str) -> impl Iterator<Item = &str> {
    name.split(|c: char| !c.is_ascii_alphanumeric())
}

fn is_alike(left: &str, right: &str) -> bool {
    left == right
        || left.len().min(right.len()) >= PREFIX_LEN
            && (left.starts_with(right) || right.starts_with(left))
}
