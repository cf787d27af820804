//! Reads the data that policy rules need in addition to the inventory, from the dump or from the
//! cluster.

use std::path::Path;

use crate::{
    domain::{CompactSort, Kind, Object},
    insight::policy::Extras,
    inventory::Inventory,
    sources::{
        dump,
        kube::{KubeReader, ManifestReader, each_manifest, read_list},
    },
};

const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";
const TYPES: &str = "/apis/instancetype.kubevirt.io/v1beta1";

/// The input of a policy check.
pub(super) struct PolicyInputs {
    /// The inventory, extended with kinds that the console does not watch.
    pub inventory: Inventory,
    /// Data extracted from full manifests.
    pub extras: Extras,
}

/// Reads the data that the rules need. Read errors are recorded and reported with the results.
pub(super) async fn read(
    inventory: Inventory,
    reader: Option<KubeReader>,
    dump: Option<&Path>,
    namespace: Option<String>,
) -> PolicyInputs {
    let mut inputs = PolicyInputs {
        inventory,
        extras: Extras::default(),
    };
    match (reader, dump) {
        (Some(reader), _) => {
            let mut live = LiveReader {
                inputs,
                reader,
                namespace,
            };
            live.read().await;
            return live.inputs;
        }
        (None, Some(path)) => from_dump(path, &mut inputs),
        (None, None) => {}
    }
    inputs
}

fn from_dump(path: &Path, inputs: &mut PolicyInputs) {
    let PolicyInputs { inventory, extras } = inputs;
    let take = &mut |kind: &str, text: &str| extras.take(kind, text, inventory);
    // the dump was opened just before, and unreadable files were reported then
    dump::manifests(path, &Extras::KINDS, take).ok();
}

impl PolicyInputs {
    /// Adds a page of objects that the console does not watch, and the data extracted from their
    /// manifests.
    fn take_page(&mut self, kind: &str, page: &str, manifests: &mut ManifestReader) {
        self.take_manifests(kind, page);
        match manifests.read(page) {
            Ok(read) => {
                for object in read.objects {
                    self.inventory.put(object);
                }
                if !read.errors.is_empty() {
                    let reason = format!("a {kind} is malformed");
                    self.extras.could_not_read_one(kind, reason);
                }
            }
            Err(err) => self
                .extras
                .could_not_read_one(kind, format!("{kind}: {err}")),
        }
    }

    /// Extracts the data that is only available from the full manifests of a page.
    fn take_manifests(&mut self, kind: &str, page: &str) {
        let Self { inventory, extras } = self;
        let take = &mut |kind: &str, text: &str| extras.take(kind, text, inventory);
        if let Err(err) = each_manifest(page, take) {
            extras.could_not_read_one(kind, format!("{kind}: {err}"));
        }
    }
}

/// Reads the inputs from a live cluster.
struct LiveReader {
    inputs: PolicyInputs,
    reader: KubeReader,
    /// The selected namespace. Lists are limited to it, so that a user with access to only this
    /// namespace can run the check.
    namespace: Option<String>,
}

impl LiveReader {
    async fn read(&mut self) {
        self.secrets().await;
        self.objects("/api/v1", "ServiceAccount", true).await;
        self.objects(RBAC, "RoleBinding", true).await;
        self.objects(RBAC, "Role", true).await;
        self.objects(RBAC, "ClusterRoleBinding", false).await;
        self.objects(RBAC, "ClusterRole", false).await;
        // read last: ConfigMap data is compared with the names of the objects above
        self.objects("/api/v1", "ConfigMap", true).await;
        self.pull_secret().await;
        self.definitions().await;
        if !self.inputs.inventory.vms.is_empty() {
            self.objects("/apis/kubevirt.io/v1", "VirtualMachine", true)
                .await;
            self.objects(TYPES, "VirtualMachineClusterInstancetype", false)
                .await;
            self.objects(TYPES, "VirtualMachineInstancetype", true)
                .await;
        }
    }

    /// Returns the API path of a list. Every kind read here forms its plural by appending `s`.
    fn path(&self, prefix: &str, kind: &str, namespaced: bool) -> String {
        let plural = format!("{}s", kind.to_lowercase());
        match self.namespace.as_deref() {
            Some(namespace) if namespaced => format!("{prefix}/namespaces/{namespace}/{plural}"),
            _ => format!("{prefix}/{plural}"),
        }
    }

    /// Reads all objects of a kind.
    async fn objects(&mut self, prefix: &str, kind: &str, namespaced: bool) {
        let path = self.path(prefix, kind, namespaced);
        let mut manifests = ManifestReader::default();
        let inputs = &mut self.inputs;
        let take = |page: &str| inputs.take_page(kind, page, &mut manifests);
        if let Err(err) = self.reader.pages(&path, "", false, take).await {
            self.inputs.extras.could_not_read(kind, err);
        }
    }

    /// Reads the names of Secrets, and which of them are of type Opaque. Their data is not
    /// requested.
    async fn secrets(&mut self) {
        match self.list_secret_metadata("").await {
            Ok(secrets) => {
                for secret in secrets {
                    self.inputs.inventory.put(secret);
                }
            }
            Err(err) => self.inputs.extras.could_not_read("Secret", err),
        }
        // if this request fails, all Secrets count as Opaque
        if let Ok(opaque) = self
            .list_secret_metadata("fieldSelector=type%3DOpaque")
            .await
        {
            let keys = opaque.iter().map(|secret| secret.meta().key.clone());
            self.inputs.extras.opaque_secrets(keys.collect());
        }
    }

    /// Lists Secrets without their data, filtered by `query`.
    async fn list_secret_metadata(&self, query: &str) -> Result<Vec<Object>, String> {
        let path = self.path("/api/v1", "Secret", true);
        let mut pages = Vec::new();
        let take = |page: &str| {
            let page = page.as_bytes().to_vec().into();
            pages.push(read_list(Kind::Secret, false, page));
        };
        self.reader.pages(&path, query, true, take).await?;
        let pages: Result<Vec<_>, _> = pages.into_iter().collect();
        Ok(pages?.into_iter().flatten().collect())
    }

    /// Reads which registries the global pull secret has credentials for.
    async fn pull_secret(&mut self) {
        let (namespace, name) = Extras::PULL_SECRET;
        let path = format!("/api/v1/namespaces/{namespace}/secrets");
        // the rule reports it if the secret could not be read
        self.read_named("Secret", &path, name).await.ok();
    }

    /// Measures the CRDs that applications deploy with client-side apply.
    async fn definitions(&mut self) {
        let apps = self.inputs.inventory.apps.iter();
        let client_side = apps.filter(|app| {
            !app.sync_options
                .iter()
                .any(|option| &**option == "ServerSideApply=true")
        });
        let kind = "CustomResourceDefinition";
        let mut names: Vec<String> = client_side
            .flat_map(|app| &app.resources)
            .filter(|resource| &*resource.kind == kind)
            .map(|resource| resource.name.to_string())
            .collect();
        names.compact_sort();
        names.dedup();
        let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        for name in names {
            if let Err(err) = self.read_named(kind, path, &name).await {
                self.inputs.extras.could_not_read_one(kind, err);
            }
        }
    }

    /// Reads one object by name and extracts the data that the rules need.
    async fn read_named(&mut self, kind: &str, path: &str, name: &str) -> Result<(), String> {
        let inputs = &mut self.inputs;
        let take = |page: &str| inputs.take_manifests(kind, page);
        let query = format!("fieldSelector=metadata.name%3D{name}");
        self.reader.pages(path, &query, false, take).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{Profile, Time},
        insight::policy::{Question, judge},
    };

    #[test]
    fn malformed_items_are_reported_and_the_rest_is_checked() {
        let mut inputs = PolicyInputs {
            inventory: Inventory::new(),
            extras: Extras::default(),
        };
        let page = r#"{"apiVersion": "v1", "kind": "ConfigMapList", "items": [
            {"metadata": 7},
            {"metadata": {"namespace": "a", "name": "b"}, "data": {"password": "hunter2"}}
        ]}"#;
        inputs.take_page("ConfigMap", page, &mut ManifestReader::default());
        inputs.take_page("RoleBinding", "{", &mut ManifestReader::default());
        let found = judge(&Question {
            inventory: &inputs.inventory,
            extras: &inputs.extras,
            profile: &Profile::default(),
            suppressions: &[],
            namespace: None,
            now: Time::UNIX_EPOCH,
        });
        let gaps = found.gaps().join("\n");
        for (expected, rule) in [
            ("ConfigMap", "(secret-in-configmap)"),
            ("RoleBinding: EOF", "(service-account-too-broad)"),
        ] {
            let is_match = |line: &str| line.contains(expected) && line.contains(rule);
            assert!(gaps.lines().any(is_match), "no {expected} in\n{gaps}");
        }
        let ids: Vec<&str> = found.findings.iter().map(|finding| &*finding.id).collect();
        assert!(ids.contains(&"secret-in-configmap"), "{ids:?}");
    }
}
