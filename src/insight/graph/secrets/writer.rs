//! A SealedSecret, an ExternalSecret or a Certificate, as a manifest or a live object.

use serde_json::Value;

use super::Operator;
use crate::domain::{
    Custom, Key, Kind, ObjectRef, VALUE_MASK,
    declared::manifest::{annotation, object_of},
    distinct_by,
    json::{items, text},
};

/// The start of the annotations of Reflector, Kubernetes Replicator and Config Syncer.
const COPIERS: [&str; 3] = ["reflector.", "replicator.", "kubed."];

/// How a writer treats its Secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Writing {
    /// It creates the Secret, which is deleted with the writer.
    Owns,
    /// It creates the Secret, which stays when the writer is deleted.
    Creates,
    /// It adds keys to a Secret that something else must create.
    Merges,
}

/// A store or an issuer that a writer names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SourceRef {
    /// The field that names it, such as `spec.issuerRef`.
    pub(crate) field: String,
    pub(crate) object: ObjectRef,
    /// Without a `kind`, the field means a store or an issuer in the writer's own namespace.
    pub(crate) has_kind: bool,
}

impl SourceRef {
    /// Returns what the name would mean with the other kind, such as ClusterIssuer for Issuer.
    pub(crate) fn with_other_kind(&self, namespace: &str) -> ObjectRef {
        let name = &self.object.key.name;
        match self.object.kind.strip_prefix("Cluster") {
            Some(kind) => ObjectRef::new(kind, namespace, name),
            None => ObjectRef::new(&format!("Cluster{}", self.object.kind), "", name),
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Writer<'a> {
    pub(crate) operator: Operator,
    pub(crate) object: ObjectRef,
    spec: &'a Value,
}

impl<'a> Writer<'a> {
    pub(crate) fn of(object: &'a Custom) -> Option<Self> {
        Some(Self {
            operator: Operator::of_writer(&object.kind)?,
            object: object.reference(),
            spec: &object.body["spec"],
        })
    }

    pub(crate) fn declared(manifest: &'a Value) -> Option<Self> {
        let object = object_of(manifest);
        Some(Self {
            operator: Operator::of_writer(&object.kind)?,
            object,
            spec: &manifest["spec"],
        })
    }

    /// Returns the Secret that it writes. An ExternalSecret may write none.
    pub(crate) fn secret(&self) -> Option<ObjectRef> {
        let target = &self.spec["target"];
        if target["creationPolicy"] == "None" || target["manifest"].is_object() {
            return None;
        }
        let key = Key::new(&self.object.key.namespace, self.target_name()?);
        Some(Kind::Secret.at(&key))
    }

    fn target_name(&self) -> Option<&str> {
        let own_name = &*self.object.key.name;
        match self.operator {
            // The controller ignores the name in the template.
            Operator::SealedSecrets => Some(own_name),
            Operator::ExternalSecrets => match text(&self.spec["target"]["name"]) {
                "" => Some(own_name),
                name => Some(name),
            },
            Operator::CertManager => self.spec["secretName"].as_str(),
        }
    }

    /// Whether a reader of its manifest could expect a Secret of this name.
    pub(crate) fn suggests_name(&self, name: &str) -> bool {
        self.object.key.name == name
            || self.target_name() == Some(name)
            || self.spec["template"]["metadata"]["name"] == name
    }

    /// Whether it marks its Secret for a program that copies it into other namespaces.
    pub(crate) fn is_copied(&self) -> bool {
        let templates = [
            &self.spec["secretTemplate"],
            &self.spec["template"]["metadata"],
            &self.spec["target"]["template"]["metadata"],
        ];
        let annotations = templates
            .iter()
            .filter_map(|template| template["annotations"].as_object());
        let mut keys = annotations.flat_map(|annotations| annotations.keys());
        keys.any(|key| COPIERS.iter().any(|prefix| key.starts_with(prefix)))
    }

    /// Returns the field that names its Secret.
    pub(crate) const fn secret_field(&self) -> &'static str {
        match self.operator {
            Operator::SealedSecrets => "metadata.name",
            Operator::ExternalSecrets => "spec.target.name",
            Operator::CertManager => "spec.secretName",
        }
    }

    pub(crate) fn writing(&self) -> Writing {
        match self.operator {
            Operator::SealedSecrets if self.is_marked("skip-set-owner-references") => {
                Writing::Creates
            }
            Operator::SealedSecrets => Writing::Owns,
            Operator::ExternalSecrets => match text(&self.spec["target"]["creationPolicy"]) {
                "" | "Owner" => Writing::Owns,
                "Merge" => Writing::Merges,
                _ => Writing::Creates,
            },
            // Unless the controller runs with --enable-certificate-owner-ref.
            Operator::CertManager => Writing::Creates,
        }
    }

    /// Returns the Secret that is deleted with it.
    pub(crate) fn owned_secret(&self) -> Option<ObjectRef> {
        match self.writing() {
            Writing::Owns => self.secret(),
            Writing::Creates | Writing::Merges => None,
        }
    }

    /// Whether it and another writer of the same Secret undo each other's work.
    pub(crate) fn conflicts_with(&self, other: &Writer<'_>) -> bool {
        let both_add_keys = self.only_adds_keys() && other.only_adds_keys();
        // An ExternalSecret that merges survives beside a Certificate, which keeps other keys.
        let adds_to_certificate = |adding: &Writer<'_>, creating: &Writer<'_>| {
            adding.only_adds_keys() && creating.operator == Operator::CertManager
        };
        self.object != other.object
            && self.secret().is_some()
            && self.secret() == other.secret()
            && !both_add_keys
            && !adds_to_certificate(self, other)
            && !adds_to_certificate(other, self)
    }

    fn only_adds_keys(&self) -> bool {
        self.writing() == Writing::Merges || self.is_marked("patch")
    }

    /// Whether the template of a SealedSecret has one of the controller's annotations.
    fn is_marked(&self, option: &str) -> bool {
        let key = format!("sealedsecrets.bitnami.com/{option}");
        annotation(&self.spec["template"], &key) == "true"
    }

    /// Returns the keys that it writes, if it tells them all.
    pub(crate) fn keys(&self) -> Option<Vec<&'a str>> {
        let names = |map: &'a Value| {
            let fields = map.as_object().into_iter().flatten();
            fields.map(|(name, _)| name.as_str()).collect::<Vec<_>>()
        };
        let spec = self.spec;
        let template = &spec["target"]["template"];
        match self.operator {
            // The largest fields of a live object are not kept.
            Operator::SealedSecrets
                if self.is_marked("patch") || spec["encryptedData"].is_null() =>
            {
                None
            }
            Operator::SealedSecrets => Some(
                [
                    names(&spec["encryptedData"]),
                    names(&spec["template"]["data"]),
                ]
                .concat(),
            ),
            Operator::ExternalSecrets if template["templateFrom"].is_array() => None,
            Operator::ExternalSecrets
                if template["data"].is_object() && template["mergePolicy"] != "Merge" =>
            {
                Some(names(&template["data"]))
            }
            Operator::ExternalSecrets if items(&spec["dataFrom"]).is_empty() => {
                let entries = items(&spec["data"]).iter();
                let fetched: Vec<&str> = entries.map(|entry| text(&entry["secretKey"])).collect();
                // The captures of earlier releases hide these names.
                if fetched.contains(&VALUE_MASK) {
                    return None;
                }
                Some([fetched, names(&template["data"])].concat())
            }
            Operator::ExternalSecrets | Operator::CertManager => None,
        }
    }

    /// Returns the stores or the issuer that it gets its values from.
    pub(crate) fn sources(&self) -> Vec<SourceRef> {
        let found = match self.operator {
            Operator::SealedSecrets => Vec::new(),
            Operator::ExternalSecrets => self.stores(),
            Operator::CertManager => {
                let issuer = &self.spec["issuerRef"];
                // An external issuer has a group and kinds of its own.
                if !["", "cert-manager.io"].contains(&text(&issuer["group"])) {
                    return Vec::new();
                }
                Vec::from_iter(self.source("spec.issuerRef".into(), issuer, "Issuer"))
            }
        };
        distinct_by(found, |source| source.object.clone()).collect()
    }

    fn stores(&self) -> Vec<SourceRef> {
        let default_store = &self.spec["secretStoreRef"];
        let mut stores =
            Vec::from_iter(self.source("spec.secretStoreRef".into(), default_store, "SecretStore"));
        for list in ["data", "dataFrom"] {
            for (index, entry) in items(&self.spec[list]).iter().enumerate() {
                let field = format!("spec.{list}[{index}].sourceRef.storeRef");
                stores.extend(self.source(field, &entry["sourceRef"]["storeRef"], "SecretStore"));
            }
        }
        stores
    }

    fn source(&self, field: String, reference: &Value, default_kind: &str) -> Option<SourceRef> {
        let name = reference["name"].as_str().filter(|name| !name.is_empty())?;
        let stated_kind = reference["kind"].as_str().filter(|kind| !kind.is_empty());
        let kind = stated_kind.unwrap_or(default_kind);
        let namespace = if kind.starts_with("Cluster") {
            ""
        } else {
            &*self.object.key.namespace
        };
        Some(SourceRef {
            field,
            object: ObjectRef::new(kind, namespace, name),
            has_kind: stated_kind.is_some(),
        })
    }
}
