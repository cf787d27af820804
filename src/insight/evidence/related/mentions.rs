//! Links to the objects that a manifest, an event or a log names. No schema is needed: a word that
//! is the name of an object counts, and counts more if the field or the sentence also has its kind.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use super::{Graph, Link};
use crate::domain::{Kind, ObjectRef};

/// A name or a kind that fits more objects than this identifies none.
const MAX_MATCHES: usize = 4;
/// A name of this length with a hyphen or a dot is no ordinary word, so it counts in any namespace.
const DISTINCT_LEN: usize = 8;
/// Number of bytes of a text that are searched.
const SEARCHED_BYTES: usize = 16 << 10;
/// Fields whose values only look like names, or that other links cover.
const SKIPPED: [&str; 8] = [
    "apiVersion",
    "labels",
    "ownerReferences",
    "image",
    "imageID",
    "volumeMounts",
    "containerStatuses",
    "initContainerStatuses",
];

/// Splits a text into the words that may be names, hosts or addresses.
pub(in crate::insight::evidence) fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|c: char| !(c.is_alphanumeric() || c == '-' || c == '.'));
    words
        .map(|word| word.trim_matches(['-', '.']))
        .filter(|word| word.len() > 1)
}

impl Graph<'_> {
    /// Adds the links from every field of a manifest.
    pub(super) fn in_manifest(&self, from: &ObjectRef, manifest: &Value, links: &mut Vec<Link>) {
        let mut pending = vec![(String::new(), manifest)];
        while let Some((path, value)) = pending.pop() {
            match value {
                Value::Array(items) => {
                    pending.extend(items.iter().map(|item| (path.clone(), item)))
                }
                Value::Object(fields) => {
                    self.in_fields(from, &path, fields, links);
                    let fields = fields
                        .iter()
                        .filter(|(name, _)| !SKIPPED.contains(&name.as_str()));
                    let nested = fields.filter(|(_, field)| field.is_object() || field.is_array());
                    pending.extend(nested.map(|(name, field)| (name.clone(), field)));
                }
                Value::String(text) => self.in_text(from, text, &path, links),
                _ => {}
            }
        }
    }

    /// Adds the links from the strings directly in one map, which is the value of the field `parent`.
    fn in_fields(
        &self,
        from: &ObjectRef,
        parent: &str,
        fields: &Map<String, Value>,
        links: &mut Vec<Link>,
    ) {
        if parent == "metadata" {
            return;
        }
        if ["matchLabels", "selector"].contains(&parent) {
            return self.selected(from, fields, links);
        }
        let texts = || {
            fields
                .iter()
                .filter_map(|(name, value)| Some((name, value.as_str()?)))
        };
        let is_namespace = |text: &str| !text.is_empty() && !self.index.members(text).is_empty();
        let qualifiers = texts().filter(|(name, text)| *name == "kind" || is_namespace(text));
        let qualifiers: Vec<&str> = qualifiers.map(|(_, text)| text).collect();
        let qualifiers = qualifiers.join(" ");
        for (name, text) in
            texts().filter(|(name, _)| *name != "kind" && !SKIPPED.contains(&name.as_str()))
        {
            self.in_text(from, text, &format!("{parent} {name} {qualifiers}"), links);
        }
    }

    /// Adds the links from a text. `field` has the names of its field, and the kind and the
    /// namespace beside it.
    pub(super) fn in_text(&self, from: &ObjectRef, text: &str, field: &str, links: &mut Vec<Link>) {
        let end = (0..=text.len().min(SEARCHED_BYTES)).rfind(|at| text.is_char_boundary(*at));
        let text = &text[..end.unwrap_or_default()];
        let context = format!("{field} {text}").to_lowercase();
        let own = [from.key.namespace.as_str(), ""];
        let stated: BTreeSet<&str> = words(field).chain(words(text)).chain(own).collect();
        for word in words(text).collect::<BTreeSet<_>>() {
            let mut found = self.resolve(word, &stated);
            found.retain(|object| *object != from);
            let has_kind = |object: &&ObjectRef| states_kind(&context, object);
            let is_typed = found.iter().any(has_kind);
            found.retain(|object| !is_typed || has_kind(object));
            if found.is_empty() && text.contains(' ') {
                found = self.of_kind(from, word);
            }
            if found.len() <= MAX_MATCHES {
                // A node lends its name to objects of other kinds.
                let is_node = found
                    .iter()
                    .any(|object| object.kind == Kind::Node.as_str());
                let link = |object: &ObjectRef| {
                    let cost = match Kind::parse(&object.kind) {
                        Some(Kind::Namespace) => 3,
                        _ if is_node => 3,
                        _ if is_typed => 1,
                        _ => 2,
                    };
                    Link::new(object.clone(), cost, "named by")
                };
                links.extend(found.into_iter().map(link));
            }
        }
    }

    /// Returns the objects that a word names, preferably in one of `namespaces`.
    fn resolve(&self, word: &str, namespaces: &BTreeSet<&str>) -> Vec<&ObjectRef> {
        let named = self.index.named(word);
        let is_near = |object: &&ObjectRef| namespaces.contains(object.key.namespace.as_str());
        if named.iter().any(|object| is_near(&object)) {
            return named.iter().filter(is_near).collect();
        }
        if !named.is_empty() && word.len() >= DISTINCT_LEN && word.contains(['-', '.']) {
            return named.iter().collect();
        }
        // `service.namespace.svc`, or `pod.service.namespace.svc`
        let labels: Vec<&str> = word.split('.').collect();
        let service = |pair: &[&str]| {
            let mut named = self.index.named(pair[0]).iter();
            named.find(|object| object.kind == "Service" && object.key.namespace == pair[1])
        };
        labels.windows(2).filter_map(service).collect()
    }

    /// Returns the objects near `from` of the kind that a word of a sentence names.
    fn of_kind(&self, from: &ObjectRef, word: &str) -> Vec<&ObjectRef> {
        let is_kind = |kind: &&str| {
            kind.eq_ignore_ascii_case(word.strip_suffix('s').unwrap_or(word))
                || kind.eq_ignore_ascii_case(word)
        };
        let customs = self.input.inventory.customs.keys();
        let Some(kind) = customs.map(|kind| kind.as_str()).find(is_kind) else {
            return Vec::new();
        };
        let namespaces = BTreeSet::from([from.key.namespace.as_str(), ""]);
        let near = namespaces
            .into_iter()
            .flat_map(|namespace| self.index.members(namespace));
        near.filter(|object| object.kind == kind).collect()
    }

    /// Adds the links to some of the pods that have all these labels.
    fn selected(&self, from: &ObjectRef, labels: &Map<String, Value>, links: &mut Vec<Link>) {
        let pods = self.input.inventory.pods.in_namespace(&from.key.namespace);
        let pods = pods.filter(|pod| {
            let has = |(key, value): (&String, &Value)| {
                pod.meta
                    .labels
                    .get(key)
                    .is_some_and(|own| value == own.as_str())
            };
            !labels.is_empty() && labels.iter().all(has)
        });
        self.sample(pods.map(|pod| pod.reference()), 1, "selected by", links);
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
