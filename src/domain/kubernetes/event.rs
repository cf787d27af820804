//! Events, from both of their API groups.

use crate::domain::{HasMeta, Key, Meta, ObjectRef, Text, Time};

/// An event of either form, with the times worked out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Event {
    /// Identity of the event itself.
    pub meta: Meta,
    /// Kind of the object it is about.
    pub about_kind: Text,
    /// Place of the object it is about.
    pub about: Key,
    /// UID of the object it is about; may be empty.
    pub about_uid: Text,
    /// Field of that object, as `spec.containers{sonarr}`; may be empty.
    pub field: Text,
    /// Machine word.
    pub reason: Text,
    /// Sentence.
    pub message: Text,
    /// `Warning` (else `Normal`).
    pub warning: bool,
    /// First seen.
    pub first: Option<Time>,
    /// Last seen: series, then last timestamp, then event time, then first, then creation.
    pub last: Option<Time>,
    /// How often.
    pub count: i32,
    /// Who reports it.
    pub reporter: Text,
    /// Host of the reporter; may be empty.
    pub host: Text,
}

impl HasMeta for Event {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Event {
    /// A reference to the object that it is about.
    #[must_use]
    pub fn subject(&self) -> ObjectRef {
        ObjectRef::at(self.about_kind.clone(), &self.about)
    }

    /// Whether it is about that object: by kind, name and, where both are known, UID. A kubelet knows no UID
    /// of its own node, and writes the name in its place; of a static pod it knows the UID of its file.
    #[must_use]
    pub fn concerns(&self, kind: &str, meta: &Meta) -> bool {
        let told = &self.about_uid;
        let by_kubelet =
            || *told == meta.key.name || meta.annotations.is("kubernetes.io/config.mirror", told);
        *self.about_kind == *kind
            && self.about == meta.key
            && (meta.uid.is_empty() || told.is_empty() || *told == meta.uid || by_kubelet())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Labels;

    #[test]
    fn a_kubelet_speaks_of_its_node_and_its_own_pods_by_other_uids() {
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
        for (kind, meta, uid, own) in [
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
            assert_eq!(event.concerns(kind, meta), own, "{uid}");
        }
    }
}
