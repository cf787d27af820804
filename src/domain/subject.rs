//! References to objects, and parsing of the object names that users type.

use std::{fmt, str::FromStr};

use super::{ApiKind, Key, Kind, Text};

/// A reference to an object of any kind. Proxmox guests have the kind `lxc` or `qemu`, their
/// installation as namespace and their VMID as name.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ObjectRef {
    /// Kind.
    pub kind: Text,
    /// Namespace and name.
    pub key: Key,
}

impl ObjectRef {
    /// Creates a reference from a kind, a namespace and a name.
    pub fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self {
            kind: kind.into(),
            key: Key::new(namespace, name),
        }
    }

    /// Creates a reference from a key and a kind, which need not be a [`Kind`].
    pub fn at(kind: impl Into<Text>, key: &Key) -> Self {
        Self {
            kind: kind.into(),
            key: key.clone(),
        }
    }

    /// Whether it is a guest of Proxmox VE.
    pub fn is_guest(&self) -> bool {
        matches!(&*self.kind, "lxc" | "qemu")
    }

    /// Formats the reference as `kind/namespace/name`, using the kind's short name.
    pub fn short(&self) -> String {
        let kind = Kind::parse(&self.kind)
            .map_or_else(|| self.kind.to_lowercase(), |kind| kind.short().into());
        format!("{kind}/{}", self.key)
    }
}

impl Kind {
    /// Returns a reference to the object of this kind with the given key.
    pub fn at(self, key: &Key) -> ObjectRef {
        ObjectRef::at(self.as_str(), key)
    }
}

impl fmt::Display for ObjectRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.kind, self.key)
    }
}

/// An object named by the user: `pvc/NAME`, `kind/namespace/name`, …
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subject {
    /// Kind name, such as `PersistentVolumeClaim`.
    pub kind: Text,
    /// Namespace, if given.
    pub namespace: Option<Text>,
    /// Name.
    pub name: Text,
}

/// The error returned when a string is not a valid object reference.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SubjectError {
    /// The string has the wrong form.
    #[error(
        "`{0}` is not an object reference: expected kind/name, kind name or kind/namespace/name, such as pvc/media/plex-config"
    )]
    Form(String),
    /// The kind is not known.
    #[error(
        "`{0}` is not a supported kind: expected one of pvc, pv, pod, deploy, sts, ds, rs, job, cronjob, app, vm, vmi, dv, node, ns, cert, lxc, qemu, storage or pve-node (Proxmox VE), or the full kind name"
    )]
    Kind(String),
}

impl FromStr for Subject {
    type Err = SubjectError;

    fn from_str(text: &str) -> Result<Self, SubjectError> {
        let subject = Self::as_typed(text)?;
        let kind = resolve_kind(&subject.kind)
            .ok_or_else(|| SubjectError::Kind(subject.kind.to_string()))?;
        Ok(Self { kind, ..subject })
    }
}

impl Subject {
    /// Parses a subject and keeps the kind as typed, to be resolved against a cluster later. A space
    /// may follow the kind in place of the slash.
    pub(crate) fn as_typed(text: &str) -> Result<Self, SubjectError> {
        let parts: Vec<&str> = match text.split_whitespace().collect::<Vec<_>>()[..] {
            [kind, rest] if !kind.contains('/') && !rest.starts_with('/') => {
                std::iter::once(kind).chain(rest.split('/')).collect()
            }
            _ => text.split('/').map(str::trim).collect(),
        };
        let (kind, namespace, name) = match parts[..] {
            [kind, name] => (kind, None, name),
            [kind, namespace, name] => (
                kind,
                (!namespace.is_empty()).then(|| Text::from(namespace)),
                name,
            ),
            _ => return Err(SubjectError::Form(text.into())),
        };
        if kind.is_empty() || name.is_empty() {
            return Err(SubjectError::Form(text.into()));
        }
        Ok(Self {
            kind: kind.into(),
            namespace,
            name: name.into(),
        })
    }
}

/// Resolves a typed kind (short name, plural, with its group, any case) to the kind name.
fn resolve_kind(typed: &str) -> Option<Text> {
    let verbatim = || typed.starts_with(char::is_uppercase).then(|| typed.into());
    let with_group = || {
        let mut kinds = Kind::ALL.iter().map(|kind| ApiKind::of(*kind));
        kinds
            .find(|kind| kind.matches_name(typed))
            .map(|kind| kind.name)
    };
    known_kind(typed).or_else(with_group).or_else(verbatim)
}

/// Like `resolve_kind`, but only for the kinds that are known without discovery.
pub(crate) fn known_kind(typed: &str) -> Option<Text> {
    let lower = typed.to_lowercase();
    match &*lower {
        "lxc" | "ct" => Some("lxc".into()),
        "qemu" | "storage" | "pve-node" => Some(lower.as_str().into()),
        _ => Kind::typed(typed).map(|kind| kind.as_str().into()),
    }
}

/// Whether a kind, as [`known_kind`] returns it, is one of Proxmox VE.
pub(crate) fn is_proxmox_kind(kind: &str) -> bool {
    matches!(kind, "lxc" | "qemu" | "storage" | "pve-node")
}

/// Names an object in a sentence, such as `PVC uploads`.
pub(crate) fn label(object: &ObjectRef) -> String {
    let kind = match object.kind.split('.').next().unwrap_or_default() {
        "PersistentVolumeClaim" => "PVC",
        "PersistentVolume" => "PV",
        "CustomResourceDefinition" => "CRD",
        kind => kind,
    };
    format!("{kind} {}", object.key.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_short_plural_and_full_kinds() {
        for (text, kind, namespace) in [
            ("pvc/plex-config", "PersistentVolumeClaim", None),
            (
                "pvc/media/plex-config",
                "PersistentVolumeClaim",
                Some("media"),
            ),
            (
                "PersistentVolumeClaim/media/x",
                "PersistentVolumeClaim",
                Some("media"),
            ),
            ("pods/media/x", "Pod", Some("media")),
            (
                "app/openshift-gitops/plex",
                "Application",
                Some("openshift-gitops"),
            ),
            ("node//wow-ocp-node2", "Node", None),
            ("deployment.apps/x", "Deployment", None),
            (" PVC  x ", "PersistentVolumeClaim", None),
            ("pvc media/x", "PersistentVolumeClaim", Some("media")),
            ("lxc/211", "lxc", None),
            ("LokiStack/logging/loki", "LokiStack", Some("logging")),
        ] {
            let subject: Subject = text.parse().unwrap();
            assert_eq!(
                (&*subject.kind, subject.namespace.as_deref()),
                (kind, namespace),
                "{text}"
            );
        }
    }

    #[test]
    fn rejects_invalid_references() {
        for text in ["", "pvc", "pvc/", "/x", "a/b/c/d", "thing/x", "pod a b"] {
            assert!(text.parse::<Subject>().is_err(), "{text}");
        }
    }
}
