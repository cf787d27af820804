//! Events, from both of their API groups.

use crate::domain::{HasMeta, Key, Meta, ObjectRef, Text, Time};

/// An event from either API group, with normalized timestamps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Event {
    /// Metadata of the event itself.
    pub meta: Meta,
    /// Kind of the involved object.
    pub about_kind: Text,
    /// Namespace and name of the involved object.
    pub about: Key,
    /// UID of the involved object; may be empty.
    pub about_uid: Text,
    /// Field path in the involved object, such as `spec.containers{sonarr}`; may be empty.
    pub field: Text,
    /// Machine-readable reason.
    pub reason: Text,
    /// Human-readable message.
    pub message: Text,
    /// Whether the type is `Warning` rather than `Normal`.
    pub warning: bool,
    /// First seen.
    pub first: Option<Time>,
    /// Last seen. Taken from the first of these that is set: series, last timestamp, event time,
    /// first timestamp, creation time.
    pub last: Option<Time>,
    /// Number of occurrences.
    pub count: i32,
    /// The reporting component.
    pub reporter: Text,
}

impl HasMeta for Event {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Event {
    /// Returns a reference to the involved object.
    pub fn subject(&self) -> ObjectRef {
        ObjectRef::at(self.about_kind.clone(), &self.about)
    }

    /// Whether the event is about the given object, compared by kind, name and, if both are known,
    /// UID. The kubelet uses its node's name in place of the node's UID, and for a static pod the
    /// UID derived from the manifest file.
    pub fn concerns(&self, kind: &str, meta: &Meta) -> bool {
        let event_uid = &self.about_uid;
        let by_kubelet = || {
            *event_uid == meta.key.name
                || meta
                    .annotations
                    .is("kubernetes.io/config.mirror", event_uid)
        };
        *self.about_kind == *kind
            && self.about == meta.key
            && (meta.uid.is_empty()
                || event_uid.is_empty()
                || *event_uid == meta.uid
                || by_kubelet())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Labels;

    #[test]
    fn matches_kubelet_uids_for_nodes_and_static_pods() {
        let meta = |namespace: &str, name: &str, uid: &str| Meta {
            key: Key::new(namespace, name),
            uid: uid.into(),
            ..Meta::default()
        };
        let node = meta("", "n1", "5f0c");
        let mirror = ("kubernetes.io/config.mirror".into(), "77de".into());
        let pod = Meta {
            annotations: Labels::new(vec![mirror]),
            ..meta("kube-system", "etcd-n1", "91ab")
        };
        for (kind, meta, uid, expected) in [
            ("Node", &node, "5f0c", true),
            ("Node", &node, "n1", true),
            ("Node", &node, "of-the-last-n1", false),
            ("Pod", &pod, "77de", true),
            ("Pod", &pod, "of-the-last-one", false),
        ] {
            let event = Event {
                about_kind: kind.into(),
                about: meta.key.clone(),
                about_uid: uid.into(),
                ..Event::default()
            };
            assert_eq!(event.concerns(kind, meta), expected, "{uid}");
        }
    }
}
