//! Caches the last pod spec while decoding a list. Replicas are adjacent in a list, and the spec,
//! two thirds of each pod's text, equals the previous one except for two names. Comparing the text
//! avoids parsing it again.

use std::sync::Arc;

use memchr::memmem;
use serde::de::IgnoredAny;

use crate::{
    domain::{Pod, PodSpec},
    sources::kube::{
        translate::{TOKEN_VOLUME, Translator},
        wire,
    },
};

/// Decodes pods from JSON and caches the spec of the last one.
#[derive(Debug, Default)]
pub(super) struct PodSpecCache {
    last: Option<SpecPattern>,
}

/// The text of a spec without the names that differ between replicas.
#[derive(Debug)]
struct SpecPattern {
    /// The fixed text before each varying name, and the kind of that name.
    segments: Vec<(String, VaryingName)>,
    end: String,
    spec: Arc<PodSpec>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum VaryingName {
    Node,
    /// The random suffix of the token volume's name. It is not stored.
    Token,
}

impl PodSpecCache {
    /// Decodes a pod, reusing the cached spec if it matches.
    ///
    /// # Errors
    /// Fails if the text is not a pod.
    pub(in crate::sources::kube) fn pod(
        &mut self,
        translator: &mut Translator,
        text: &str,
    ) -> serde_json::Result<Pod> {
        let at = value_offsets(text, "spec", "{")
            .next()
            .map(|after| after - 1);
        let parts = at.map(|at| text.split_at(at));
        let cached = self.last.as_ref().zip(parts);
        if let Some(pod) =
            cached.and_then(|(last, (head, rest))| last.replica(translator, head, rest))
        {
            return Ok(pod);
        }
        let pod = translator.pod(serde_json::from_str(text)?);
        self.last = parts.and_then(|(_, rest)| SpecPattern::from_pod(rest, &pod));
        Ok(pod)
    }
}

/// For each field named `field` whose value begins with `start`, yields the offset just after
/// `start`.
fn value_offsets<'a>(
    text: &'a str,
    field: &str,
    start: &'a str,
) -> impl Iterator<Item = usize> + 'a {
    let key = format!("\"{field}\":");
    let length = key.len();
    let keys = memmem::find_iter(text.as_bytes(), &key).into_owned();
    keys.filter_map(move |at| {
        let rest = text[at + length..].trim_start().strip_prefix(start)?;
        Some(text.len() - rest.len())
    })
}

/// Splits `text` into a name and the rest, which starts at the closing quote.
fn split_name(text: &str) -> Option<(&str, &str)> {
    let (name, rest) = text.split_at(text.find(['"', '\\'])?);
    rest.starts_with('"').then_some((name, rest))
}

impl SpecPattern {
    /// Builds the pattern of a decoded pod. `text` starts at the pod's spec.
    fn from_pod(text: &str, pod: &Pod) -> Option<Self> {
        let mut reader = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
        reader.next()?.ok()?;
        let text = &text[..reader.byte_offset()];
        let mut varying: Vec<_> = value_offsets(text, "nodeName", "\"")
            .map(|at| (at, VaryingName::Node))
            .collect();
        // Volume attributes may also have a field with this name.
        if varying.len() != usize::from(pod.node.is_some()) {
            return None;
        }
        let token = format!("\"{TOKEN_VOLUME}");
        varying.extend(value_offsets(text, "name", &token).map(|at| (at, VaryingName::Token)));
        varying.sort_unstable();
        let mut segments = Vec::new();
        let mut from = 0;
        for (at, kind) in varying {
            segments.push((text.get(from..at)?.to_owned(), kind));
            let (name, _) = split_name(&text[at..])?;
            from = at + name.len();
        }
        let end = text[from..].to_owned();
        let spec = pod.spec.clone();
        Some(Self {
            segments,
            end,
            spec,
        })
    }

    /// Decodes the pod if `rest` begins with this spec. `head` is the pod's text before the spec.
    fn replica(&self, translator: &mut Translator, head: &str, mut rest: &str) -> Option<Pod> {
        let mut node = "";
        for (segment, kind) in &self.segments {
            let value;
            (value, rest) = split_name(rest.strip_prefix(segment.as_str())?)?;
            if *kind == VaryingName::Node {
                node = value;
            }
        }
        let without_spec = [head, "null", rest.strip_prefix(&self.end)?].concat();
        let wire: wire::Pod = serde_json::from_str(&without_spec).ok()?;
        // If a spec remains, the removed text was a nested field that is also named `spec`.
        let removed_pod_spec = wire.spec.is_none();
        removed_pod_spec.then(|| translator.pod_with(wire, self.spec.clone(), node))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn replica(name: &str, node: &str) -> Value {
        let token = format!("{TOKEN_VOLUME}{name}");
        let container = json!({"name": "app", "image": "app:1", "volumeMounts": [{"name": token, "mountPath": "/run"}]});
        let spec =
            json!({"containers": [container], "nodeName": node, "volumes": [{"name": token}]});
        json!({"metadata": {"name": name}, "spec": spec, "status": {"podIP": name}})
    }

    #[test]
    fn replica_matches_cached_spec() {
        let mut replicas = PodSpecCache::default();
        let mut translator = Translator::default();
        let [first, second] =
            [replica("a", "one"), replica("bb", "other")].map(|pod| format!("{pod:#}"));
        replicas.pod(&mut translator, &first).unwrap();
        let (head, rest) = second.split_at(second.find("\"spec\": ").unwrap() + 8);
        let pod = replicas
            .last
            .unwrap()
            .replica(&mut translator, head, rest)
            .unwrap();
        assert_eq!(pod.node.as_deref(), Some("other"));
    }

    #[test]
    fn decoded_pod_does_not_depend_on_previous_pod() {
        let with = |pointer: &str, value: Value| {
            let mut pod = replica("c", "third");
            *pod.pointer_mut(pointer).unwrap() = value;
            pod
        };
        let pinned = |node| json!({"nodeSelector": {"nodeName": node}});
        let inner = |image| json!({"metadata": {"x": {"spec": {}}}, "spec": {"containers": [{"image": image}]}});
        let pods = [
            replica("a", "one"),
            replica("bb", "other"),
            replica("d", ""),
            replica("e", "a\"b"),
            with("/spec/containers/0/image", json!("app:2")),
            with("/spec/volumes/0/name", json!("data")),
            with("/spec/nodeName", Value::Null),
            with("/spec", pinned("one")),
            with("/spec", pinned("other")),
            with("/spec", json!({"dnsPolicy": "Default"})),
            inner("app:1"),
            inner("app:2"),
            json!({"metadata": {"name": "bare"}}),
        ];
        for before in &pods {
            for pod in &pods {
                let mut replicas = PodSpecCache::default();
                let mut translator = Translator::default();
                replicas.pod(&mut translator, &before.to_string()).unwrap();
                let read = replicas.pod(&mut translator, &pod.to_string()).unwrap();
                let alone = translator.pod(serde_json::from_value(pod.clone()).unwrap());
                assert_eq!(read, alone, "{pod} after {before}");
            }
        }
    }
}
