//! An application's secrets: ExternalSecrets, or the commands that seal them. No value is read.

use std::collections::BTreeSet;

use serde::Serialize;

use super::{ScaffoldError, Site, Syntax};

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
}

impl SecretOptions {
    pub(super) fn resolve<'a>(
        &'a self,
        site: Site<'a>,
        name: &str,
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
        let store = store.or_else(|| site.only("ClusterSecretStore").filter(|_| !self.sealed));
        if let Some(store) = store.filter(|_| !all.is_empty()) {
            let entries = all.iter().flat_map(|secret| &secret.entries);
            let items: Vec<&str> = entries.map(|entry| entry.item.as_str()).collect();
            notes.push(format!(
                "ClusterSecretStore {store} must have these items: {}.",
                items.join(", ")
            ));
        }
        Ok(Secrets { all, store })
    }
}

impl Secrets<'_> {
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
