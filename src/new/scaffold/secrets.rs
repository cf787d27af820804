//! An application's secrets: ExternalSecrets, or the commands that seal them. No value is read.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::{Value, json};

use super::{ScaffoldError, Site, Syntax, kubeseal, store::Store};

/// The key of the sidecars' Secret.
const RCLONE_CONFIG: &str = "rclone.conf";

/// Options for the secrets.
#[derive(Clone, Debug, Default)]
pub(crate) struct SecretOptions {
    /// The environment variables whose values are secret.
    pub keys: Vec<String>,
    /// The ClusterSecretStore.
    pub store: Option<String>,
    /// Whether to use Sealed Secrets even if the cluster has a store.
    pub sealed: bool,
}

/// A Secret that the pod needs.
#[derive(Debug, Serialize)]
pub(super) struct Secret {
    name: String,
    entries: Vec<Entry>,
}

#[derive(Debug, Serialize)]
struct Entry {
    key: String,
    /// The fields of its `remoteRef`, the item first. A sealed one has none.
    reference: Vec<(String, String)>,
}

impl Entry {
    /// Returns a field of its `remoteRef`.
    fn field(&self, name: &str) -> Option<&str> {
        let (_, value) = self.reference.iter().find(|(field, _)| field == name)?;
        Some(value)
    }
}

/// The Secrets of an application, and where their values come from.
#[derive(Debug)]
pub(super) struct Secrets {
    pub all: Vec<Secret>,
    /// `None` if they are sealed.
    pub store: Option<Store>,
    /// The API version of the ExternalSecrets.
    pub api_version: Option<String>,
}

impl SecretOptions {
    pub(super) fn resolve(
        &self,
        site: Site<'_>,
        (namespace, name): (&str, &str),
        has_rclone: bool,
        notes: &mut Vec<String>,
    ) -> Result<Secrets, ScaffoldError> {
        let keys = self
            .keys
            .iter()
            .map(|key| Syntax::Variable.check("--secret", key));
        let keys: BTreeSet<&str> = keys.collect::<Result<_, _>>()?;
        let count = keys.len() + usize::from(has_rclone);
        let given = Syntax::Subdomain.check_optional("--secret-store", self.store.as_deref())?;
        let store = match given {
            _ if count == 0 || self.sealed => None,
            Some(name) => Some(Store::of_cluster(name)),
            None => Store::usual(site, namespace, notes),
        };
        let secret = |suffix: &str, keys: BTreeSet<&str>| {
            let secret = format!("{name}-{suffix}");
            let entries = keys.into_iter().map(|key| Entry {
                key: key.to_owned(),
                reference: store.as_ref().map_or_else(Vec::new, |store| {
                    store.reference(site, (namespace, name), (&secret, key), count == 1)
                }),
            });
            let entries: Vec<Entry> = entries.collect();
            (!entries.is_empty()).then_some(Secret {
                name: secret,
                entries,
            })
        };
        let rclone_keys = has_rclone.then_some(RCLONE_CONFIG).into_iter().collect();
        let all = [secret("secret", keys), secret("rclone", rclone_keys)];
        let all: Vec<Secret> = all.into_iter().flatten().collect();
        let api_version = store
            .as_ref()
            .map(|_| site.api_version("ExternalSecret", "external-secrets.io/v1", notes));
        Ok(Secrets {
            all,
            store,
            api_version,
        })
    }
}

impl Secrets {
    /// Returns the SealedSecrets that [`Self::steps`] create, without their data.
    pub(super) fn sealed_secrets(&self) -> Vec<Value> {
        if self.store.is_some() {
            return Vec::new();
        }
        let sealed = self.all.iter();
        let objects = sealed.map(|Secret { name, .. }| {
            json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": name}})
        });
        objects.collect()
    }

    /// Returns the steps that provide the values: the items to create in the store, or the commands
    /// that seal the Secrets into the base.
    pub(super) fn steps(
        &self,
        site: Site<'_>,
        namespace: &str,
        (base, is_kustomized): (String, bool),
        notes: &mut Vec<String>,
    ) -> Vec<String> {
        let entries = self.all.iter().flat_map(|secret| &secret.entries);
        if let Some(store) = &self.store {
            let provider = store.provider(site, namespace);
            let step = |entry: &Entry| {
                let item = provider.describe(
                    entry.field("key").unwrap_or_default(),
                    entry.field("property"),
                );
                format!(
                    "# For {} {}, create {item} {}",
                    store.kind, store.name, entry.key
                )
            };
            return entries.map(step).collect();
        }
        if self.all.is_empty() {
            return Vec::new();
        }
        let keys = entries.map(|entry| entry.key.as_str());
        let variables: Vec<&str> = keys.filter(|key| *key != RCLONE_CONFIG).collect();
        let mut steps = Vec::new();
        if !variables.is_empty() {
            steps.push(format!("# Set {} in this shell", variables.join(", ")));
        }
        let kubeseal = kubeseal::command(site, notes);
        for secret in &self.all {
            let file = format!("sealed-{}.yaml", secret.name);
            let create = secret.create_command(site, namespace);
            steps.push(kubeseal::sealing_step(
                &create,
                &kubeseal,
                &format!("{base}/{file}"),
            ));
            if is_kustomized {
                steps.push(kubeseal::listing_step(&base, &file));
            }
        }
        steps
    }
}

impl Secret {
    /// Returns the command that prints it. All names have been validated, so none needs quoting.
    fn create_command(&self, site: Site<'_>, namespace: &str) -> String {
        let sources = self
            .entries
            .iter()
            .map(|Entry { key, .. }| match key.as_str() {
                RCLONE_CONFIG => format!("--from-file={key}=\"$HOME/.config/rclone/{key}\""),
                _ => format!("--from-literal={key}=\"${{{key}:?}}\""),
            });
        format!(
            "{} create secret generic {} -n {namespace} {} --dry-run=client -o yaml",
            site.kubectl(),
            self.name,
            sources.collect::<Vec<_>>().join(" ")
        )
    }
}
