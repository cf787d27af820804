//! A secret store or a certificate issuer.

use serde_json::Value;

use super::Operator;
use crate::domain::{
    Custom, Key, ObjectRef,
    json::{first_url, items, text},
};

pub(crate) const SOURCE_KINDS: [&str; 4] = [
    "SecretStore",
    "ClusterSecretStore",
    "Issuer",
    "ClusterIssuer",
];

/// cert-manager creates this Secret itself: the key of the ACME account.
const ACCOUNT_KEY: &str = "privateKeySecretRef";

/// A Secret that a store or an issuer needs, such as a token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Credential {
    /// The field that names it, such as `spec.acme.solvers[0].dns01.cloudflare.apiTokenSecretRef`.
    pub(crate) field: String,
    /// `None` for a ClusterIssuer's Secret, if the configuration of cert-manager is not known.
    pub(crate) namespace: Option<String>,
    pub(crate) name: String,
    /// The key in the Secret; empty if the field names none.
    pub(crate) key: String,
}

impl Credential {
    /// Returns the Secret, if its namespace is known.
    pub(crate) fn secret(&self) -> Option<Key> {
        Some(Key::new(self.namespace.as_deref()?, self.name.as_str()))
    }

    /// Whether it is this Secret, or one of that name in an unknown namespace.
    pub(crate) fn may_be(&self, secret: &Key) -> bool {
        let namespace = self.namespace.as_deref();
        secret.name == *self.name
            && namespace.is_none_or(|namespace| secret.namespace == *namespace)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Source<'a> {
    pub(crate) object: ObjectRef,
    spec: &'a Value,
}

impl<'a> Source<'a> {
    pub(crate) fn of(object: &'a Custom) -> Option<Self> {
        if !SOURCE_KINDS.contains(&&*object.kind) {
            return None;
        }
        let mut reference = object.reference();
        // Kustomize gives a namespace to every kind that it does not know.
        if object.kind.starts_with("Cluster") {
            reference.key.namespace = "".into();
        }
        Some(Self {
            object: reference,
            spec: &object.body["spec"],
        })
    }

    pub(crate) fn operator(&self) -> Operator {
        if self.object.kind.ends_with("Store") {
            Operator::ExternalSecrets
        } else {
            Operator::CertManager
        }
    }

    /// Returns the URL of its provider.
    pub(crate) fn address(&self) -> Option<&'a str> {
        first_url(self.spec)
    }

    /// Returns the Secrets that it needs. cert-manager looks for those of a ClusterIssuer in its
    /// `cluster_resource_namespace`.
    pub(crate) fn credentials(&self, cluster_resource_namespace: Option<&str>) -> Vec<Credential> {
        let mut references = Vec::new();
        secret_references("spec", self.spec, false, &mut references);
        if self.spec["ca"]["secretName"].is_string() {
            references.push(("spec.ca".to_owned(), &self.spec["ca"]));
        }
        let credential = |(field, reference): (String, &Value)| {
            let namespace = match &*self.object.kind {
                "ClusterIssuer" => cluster_resource_namespace,
                "ClusterSecretStore" => Some(reference["namespace"].as_str()?),
                _ => Some(&*self.object.key.namespace),
            };
            let name = reference["name"].as_str();
            Some(Credential {
                field,
                namespace: namespace.map(str::to_owned),
                name: name.or(reference["secretName"].as_str())?.to_owned(),
                key: text(&reference["key"]).to_owned(),
            })
        };
        references.into_iter().filter_map(credential).collect()
    }
}

/// Adds the maps with a `name` in or below a field such as `secretRef` or `tokenSecretRef`.
fn secret_references<'v>(
    path: &str,
    value: &'v Value,
    is_in_reference: bool,
    found: &mut Vec<(String, &'v Value)>,
) {
    if is_in_reference && value["name"].is_string() {
        return found.push((path.to_owned(), value));
    }
    for (index, item) in items(value).iter().enumerate() {
        secret_references(&format!("{path}[{index}]"), item, is_in_reference, found);
    }
    for (field, inner) in value.as_object().into_iter().flatten() {
        if field != ACCOUNT_KEY {
            let is_reference =
                is_in_reference || field == "secretRef" || field.ends_with("SecretRef");
            secret_references(&format!("{path}.{field}"), inner, is_reference, found);
        }
    }
}
