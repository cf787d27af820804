//! Caches the last pod spec while decoding a list. Replicas are adjacent in a list, and the spec,
//! two thirds of each pod's text, equals the previous one except for two names. Comparing the text
//! avoids parsing it again.

use std::sync::Arc;

use memchr::memmem;
use serde::de::IgnoredAny;

use crate::{
    domain::{Pod, PodSpec},
    sources::kube::{
        translate::{Extras, TOKEN_VOLUME, Translator},
        wire,
    },
};

/// Decodes pods from JSON and caches the spec of the last one.
#[derive(Debug, Default)]
pub(super) struct Replicas {
    last: Option<Pattern>,
}

/// The text of a spec without the names that differ between replicas.
#[derive(Debug)]
struct Pattern {
    /// The fixed text before each varying name, and the kind of that name.
    before: Vec<(String, Own)>,
    end: String,
    spec: Arc<PodSpec>,
    /// Spec fields that are stored with the metadata.
    extras: Extras,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Own {
    Node,
    /// The random suffix of the token volume's name. It is not stored.
    Token,
}

impl Replicas {
    /// Decodes a pod, reusing the cached spec if it matches.
    ///
    /// # Errors
    /// Fails if the text is not a pod.
    pub(in crate::sources::kube) fn pod(
        &mut self,
        translator: &mut Translator,
        text: &str,
    ) -> serde_json::Result<Pod> {
        let at = values(text, "spec", "{").next().map(|after| after - 1);
        let parts = at.map(|at| text.split_at(at));
        let known = self.last.as_ref().zip(parts);
        if let Some(pod) =
            known.and_then(|(last, (head, rest))| last.replica(translator, head, rest))
        {
            return Ok(pod);
        }
        let pod = translator.pod(serde_json::from_str(text)?);
        self.last = parts.and_then(|(_, rest)| Pattern::of(rest, &pod));
        Ok(pod)
    }
}

/// For each field named `field` whose value begins with `start`, yields the offset just after
/// `start`.
fn values<'a>(text: &'a str, field: &str, start: &'a str) -> impl Iterator<Item = usize> + 'a {
    let key = format!("\"{field}\":");
    let length = key.len();
    let keys = memmem::find_iter(text.as_bytes(), &key).into_owned();
    keys.filter_map(move |at| {
        let rest = text[at + length..].trim_start().strip_prefix(start)?;
        Some(text.len() - rest.len())
    })
}

/// Splits `text` into a name and the rest, which starts at the closing quote.
fn name(text: &str) -> Option<(&str, &str)> {
    let (name, rest) = text.split_at(text.find(['"', '\\'])?);
    rest.starts_with('"').then_some((name, rest))
}

impl Pattern {
    /// Builds the pattern of a decoded pod. `text` starts at the pod's spec.
    fn of(text: &str, pod: &Pod) -> Option<Self> {
        let mut reader = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
        reader.next()?.ok()?;
        let text = &text[..reader.byte_offset()];
        let mut own: Vec<_> = values(text, "nodeName", "\"")
            .map(|at| (at, Own::Node))
            .collect();
        // Volume attributes may also have a field with this name.
        if own.len() != usize::from(pod.node.is_some()) {
            return None;
        }
        let token = format!("\"{TOKEN_VOLUME}");
        own.extend(values(text, "name", &token).map(|at| (at, Own::Token)));
        own.sort_unstable();
        let (mut before, mut from) = (Vec::new(), 0);
        for (at, whose) in own {
            before.push((text.get(from..at)?.to_owned(), whose));
            from = at + name(&text[at..])?.0.len();
        }
        let (end, spec) = (text[from..].to_owned(), pod.spec.clone());
        let extras = pod.meta.annotations.extras().to_vec();
        Some(Self {
            before,
            end,
            spec,
            extras,
        })
    }

    /// Decodes the pod if `rest` begins with this spec. `head` is the pod's text before the spec.
    fn replica(&self, translator: &mut Translator, head: &str, mut rest: &str) -> Option<Pod> {
        let mut node = "";
        for (before, whose) in &self.before {
            let own;
            (own, rest) = name(rest.strip_prefix(before.as_str())?)?;
            if *whose == Own::Node {
                node = own;
            }
        }
        let without = [head, "null", rest.strip_prefix(&self.end)?].concat();
        let wire: wire::Pod = serde_json::from_str(&without).ok()?;
        // If a spec remains, the removed text was a nested field that is also named `spec`.
        let is_its_spec = wire.spec.is_none();
        is_its_spec.then(|| translator.pod_with(wire, self.spec.clone(), self.extras.clone(), node))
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
    fn a_replica_is_known_by_its_text() {
        let (mut replicas, mut translator) = (Replicas::default(), Translator::default());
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
    fn whatever_came_before_a_pod_is_what_it_is_by_itself() {
        let with = |place: &str, value: Value| {
            let mut pod = replica("c", "third");
            *pod.pointer_mut(place).unwrap() = value;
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
                let (mut replicas, mut translator) = (Replicas::default(), Translator::default());
                replicas.pod(&mut translator, &before.to_string()).unwrap();
                let read = replicas.pod(&mut translator, &pod.to_string()).unwrap();
                let alone = translator.pod(serde_json::from_value(pod.clone()).unwrap());
                assert_eq!(read, alone, "{pod} after {before}");
            }
        }
    }
}
