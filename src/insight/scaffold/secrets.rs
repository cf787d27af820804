//! An application's secrets: ExternalSecrets, or the commands that seal them. No value is read.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::{Value, json};

use super::{ScaffoldError, Site, Syntax, neighbours::origin};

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
    /// The name of the value in the store.
    item: String,
}

/// The Secrets of an application, and where their values come from.
#[derive(Debug)]
pub(super) struct Secrets<'a> {
    pub all: Vec<Secret>,
    /// `None` if they are sealed.
    pub store: Option<&'a str>,
    /// The API version of the ExternalSecrets.
    pub api_version: Option<String>,
}

impl SecretOptions {
    pub(super) fn resolve<'a>(
        &'a self,
        site: Site<'a>,
        (namespace, name): (&str, &str),
        has_rclone: bool,
        notes: &mut Vec<String>,
    ) -> Result<Secrets<'a>, ScaffoldError> {
        let keys = self
            .keys
            .iter()
            .map(|key| Syntax::Variable.check("--secret", key));
        let keys: BTreeSet<&str> = keys.collect::<Result<_, _>>()?;
        let secret = |suffix: &str, keys: BTreeSet<&str>| {
            let entry = |key: &str| Entry {
                key: key.to_owned(),
                item: format!("{name}_{key}")
                    .replace(['-', '.'], "_")
                    .to_uppercase(),
            };
            (!keys.is_empty()).then(|| Secret {
                name: format!("{name}-{suffix}"),
                entries: keys.into_iter().map(entry).collect(),
            })
        };
        let rclone_keys = has_rclone.then_some(RCLONE_CONFIG).into_iter().collect();
        let all = [secret("secret", keys), secret("rclone", rclone_keys)];
        let all: Vec<Secret> = all.into_iter().flatten().collect();
        let store = Syntax::Subdomain.check_optional("--secret-store", self.store.as_deref())?;
        let store = store.filter(|_| !all.is_empty()).or_else(|| {
            let is_needed = !self.sealed && !all.is_empty();
            is_needed.then(|| usual_store(site, namespace, notes))?
        });
        let api_version =
            store.map(|_| site.api_version("ExternalSecret", "external-secrets.io/v1", notes));
        if let Some(store) = store {
            let entries = all.iter().flat_map(|secret| &secret.entries);
            let items: Vec<&str> = entries.map(|entry| entry.item.as_str()).collect();
            notes.push(format!(
                "ClusterSecretStore {store} must have these items: {}.",
                items.join(", ")
            ));
        }
        Ok(Secrets {
            all,
            store,
            api_version,
        })
    }
}

/// Returns the ClusterSecretStore of the neighbours, otherwise the cluster's only one.
fn usual_store<'a>(site: Site<'a>, namespace: &str, notes: &mut Vec<String>) -> Option<&'a str> {
    let usual = site.usual(namespace, |object| {
        let is_cluster_wide =
            object.text("/spec/secretStoreRef/kind") == Some("ClusterSecretStore");
        let name = object.text("/spec/secretStoreRef/name");
        name.filter(|name| is_cluster_wide && Syntax::Subdomain.accepts(name))
    });
    let (store, source) = match usual {
        Some(usual) => (usual.value, usual.file),
        None => (site.only("ClusterSecretStore")?, "the cluster"),
    };
    notes.push(origin(&format!("ClusterSecretStore {store}"), source));
    Some(store)
}

impl Secrets<'_> {
    /// Returns the SealedSecrets that [`Self::sealing_steps`] create, without their data.
    pub(super) fn sealed_secrets(&self) -> Vec<Value> {
        let sealed = self.all.iter().filter(|_| self.store.is_none());
        let objects = sealed.map(|Secret { name, .. }| {
            json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": name}})
        });
        objects.collect()
    }

    /// Returns the commands that seal the Secrets into the base. The plain Secret exists only in the
    /// pipe. All names have been validated, so none needs quoting.
    pub(super) fn sealing_steps(&self, site: Site<'_>, namespace: &str, base: &str) -> Vec<String> {
        let sealed = self.all.iter().filter(|_| self.store.is_none());
        let steps = sealed.flat_map(|Secret { name, entries }| {
            let sources = entries.iter().map(|Entry { key, .. }| match key.as_str() {
                RCLONE_CONFIG => format!("--from-file={key}=\"$HOME/.config/rclone/{key}\""),
                _ => format!("--from-literal={key}=\"${{{key}:?}}\""),
            });
            let sources = sources.collect::<Vec<_>>().join(" ");
            let (kubectl, file) = (site.kubectl(), format!("sealed-{name}.yaml"));
            [
                format!("{kubectl} create secret generic {name} -n {namespace} {sources} --dry-run=client -o yaml | kubeseal --format yaml > {base}/{file}"),
                format!("echo '  - {file}' >> {base}/kustomization.yaml"),
            ]
        });
        steps.collect()
    }
}
