//! What several neighbours' values have in common, once each one's names are replaced by the new ones.

use std::{cmp::Reverse, collections::BTreeSet};

use serde_json::{Map, Value, json};

use super::Names;
use crate::{
    domain::{json::items, secret_patterns::is_secret},
    mask,
};

/// Fields that are never taken: they say what one application is, uses or may do on its node, an option
/// decides them, or a tool writes them. One that ends in `/` is a prefix.
const OWN_FIELDS: [&str; 27] = [
    "app.kubernetes.io/managed-by",
    "app.kubernetes.io/version",
    "argocd.argoproj.io/hook",
    "argocd.argoproj.io/hook-delete-policy",
    "argocd.argoproj.io/tracking-id",
    "cert-manager.io/cluster-issuer",
    "cert-manager.io/issuer",
    "checksum/",
    "dataFrom",
    "deployment.kubernetes.io/",
    "helm.sh/",
    "hostIPC",
    "hostNetwork",
    "hostPID",
    "hostname",
    "initContainers",
    "kubectl.kubernetes.io/",
    "meta.helm.sh/",
    "nodeName",
    "paused",
    "serviceAccount",
    "shareProcessNamespace",
    "sourceHydrator",
    "sources",
    "subdomain",
    "template",
    "volumes",
];

/// One neighbour's value of a field.
#[derive(Clone, Copy)]
pub(crate) struct Example<'a> {
    pub value: &'a Value,
    pub names: &'a Names,
}

/// Returns the part of each example that `part` selects, if all have it.
pub(crate) fn parts<'a>(
    examples: &[Example<'a>],
    part: impl Fn(&'a Value) -> Option<&'a Value>,
) -> Option<Vec<Example<'a>>> {
    let parts = examples.iter().map(|example| {
        let value = part(example.value)?;
        Some(Example { value, ..*example })
    });
    parts.collect()
}

/// Returns the number of applications that the examples come from.
pub(crate) fn applications(examples: &[Example<'_>]) -> usize {
    let ids = examples.iter().map(|example| &example.names.id);
    ids.collect::<BTreeSet<_>>().len()
}

/// The rules for finding what examples share.
#[derive(Clone, Copy, Default)]
pub(crate) struct Comparison<'a> {
    /// Whether one value with a neighbour's name in it is taken for a pattern. Otherwise it takes two
    /// different values, or one that is only the name.
    pub assumes_patterns: bool,
    /// Fields to leave out, besides those that are never taken.
    pub skipped: &'a [&'a str],
}

impl Comparison<'_> {
    pub(crate) fn skips(self, key: &str) -> bool {
        let is_it = |own: &&str| key == *own || (own.ends_with('/') && key.starts_with(own));
        OWN_FIELDS.iter().any(is_it) || self.skipped.contains(&key)
    }

    /// Returns what all the values of the field `key` have in common: the shared entries of mappings
    /// and the shared items of lists.
    pub(crate) fn shared(self, key: &str, examples: &[Example<'_>]) -> Option<Value> {
        let first = examples.first()?;
        match first.value {
            Value::Object(fields) if !fields.is_empty() => {
                let is_alone = applications(examples) == 1;
                let keys = fields.keys().filter(|key| !self.skips(key));
                let keys = keys.filter(|key| !(is_alone && first.names.occur_in(key)));
                let entries = keys.filter_map(|key| {
                    let values = parts(examples, |value| value.get(key))?;
                    Some((key.clone(), self.shared(key, &values)?))
                });
                let entries: Map<String, Value> = entries.collect();
                (!entries.is_empty()).then(|| entries.into())
            }
            Value::Array(list) => {
                let found = list
                    .iter()
                    .filter_map(|item| self.item(key, item, examples));
                let found: Vec<Value> = found.collect();
                (!found.is_empty()).then(|| found.into())
            }
            _ => self.whole(key, examples),
        }
    }

    /// Returns an item of the first list, if each of the others has it too.
    fn item(self, key: &str, item: &Value, lists: &[Example<'_>]) -> Option<Value> {
        let (first, others) = lists.split_first()?;
        let own = Example {
            value: item,
            ..*first
        };
        let mut matched = vec![own];
        for list in others {
            let all = items(list.value).iter();
            let mut all = all.map(|value| Example { value, ..*list });
            matched.push(
                all.find(|one| one.value == item || self.whole(key, &[own, *one]).is_some())?,
            );
        }
        self.whole(key, &matched)
    }

    /// Returns a value only if the examples share all of it.
    fn whole(self, key: &str, examples: &[Example<'_>]) -> Option<Value> {
        let first = examples.first()?.value;
        let size = |value: &Value| value.as_object().map_or(items(value).len(), Map::len);
        let is_unfit =
            |one: &Example<'_>| size(one.value) != size(first) || holds_secret(key, one.value);
        if first.is_null() || examples.iter().any(is_unfit) {
            return None;
        }
        match first {
            Value::String(_) => self.text(examples).map(Value::from),
            Value::Object(fields) if !fields.is_empty() => {
                let entries = fields.keys().map(|key| {
                    let values = parts(examples, |value| value.get(key))?;
                    Some((key.clone(), self.whole(key, &values)?))
                });
                entries.collect::<Option<Map<_, _>>>().map(Value::Object)
            }
            Value::Array(list) => (0..list.len())
                .map(|index| self.whole(key, &parts(examples, |value| value.get(index))?))
                .collect::<Option<Vec<_>>>()
                .map(Value::Array),
            _ => examples
                .iter()
                .all(|one| one.value == first)
                .then(|| first.clone()),
        }
    }

    fn text(self, examples: &[Example<'_>]) -> Option<String> {
        let texts = examples
            .iter()
            .map(|one| Some((one.value.as_str()?, one.names)));
        let texts: Vec<(&str, &Names)> = texts.collect::<Option<_>>()?;
        let &(first, names) = texts.first()?;
        let is_literal = texts.iter().all(|(text, _)| *text == first);
        if is_literal && is_general(first, examples) {
            return Some(first.to_owned());
        }
        let is_name = names.is_name(first);
        if (is_literal && !is_name && !self.assumes_patterns)
            || texts.iter().any(|(text, names)| names.has_object_in(text))
        {
            return None;
        }
        let renamed = texts.iter().map(|(text, names)| names.renamed(text));
        let renamed: Vec<Vec<String>> = renamed.collect();
        let mut candidates = renamed.first()?.iter();
        let found = candidates.find(|one| renamed.iter().all(|own| own.contains(one)));
        found
            .filter(|one| !is_literal || is_name || *one != first)
            .cloned()
    }
}

/// Whether a text that all examples have is about none of them. Two that it does not name show that.
/// One alone does not, if the text could describe it.
fn is_general(text: &str, examples: &[Example<'_>]) -> bool {
    let others = examples.iter().filter(|one| !one.names.occur_in(text));
    let others: Vec<Example<'_>> = others.copied().collect();
    applications(&others) > 1
        || !(text.contains(' ') || examples.iter().any(|one| one.names.may_occur_in(text)))
}

fn holds_secret(key: &str, value: &Value) -> bool {
    let field = json!({ key: value });
    let mut masked = field.clone();
    mask::sanitize(&mut masked);
    let name = key.rsplit('/').next().unwrap_or_default();
    masked != field || value.as_str().is_some_and(|text| is_secret(name, text))
}

/// Returns the text that more than half of the examples have, and how many have it. It is for a field
/// that needs a value even where the neighbours do not all agree.
pub(crate) fn commonest(examples: &[Example<'_>]) -> Option<(String, usize)> {
    let offers = examples.iter().map(|Example { value, names }| {
        let Some(text) = value.as_str() else {
            return Vec::new();
        };
        if holds_secret("", value) {
            return Vec::new();
        }
        let mut offered = names.renamed(text);
        offered.retain(|one| one != text || names.is_name(text));
        offered.extend((!names.occur_in(text)).then(|| text.to_owned()));
        offered
    });
    let offers: Vec<Vec<String>> = offers.collect();
    let count = |text: &String| offers.iter().filter(|own| own.contains(text)).count();
    let counted = offers.iter().flatten().map(|text| (text, count(text)));
    let (text, count) = counted.min_by_key(|(_, count)| Reverse(*count))?;
    (count * 2 > examples.len()).then(|| (text.clone(), count))
}
