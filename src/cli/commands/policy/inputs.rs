//! What the rules need beside the inventory, read for one judgement: from the dump, or from the cluster.

use std::path::Path;

use crate::{
    domain::{Kind, Object},
    insight::policy::Extras,
    inventory::Inventory,
    sources::{
        dump,
        kube::{KubeReader, ManifestReader, each_manifest, read_list},
    },
};

const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";
const TYPES: &str = "/apis/instancetype.kubevirt.io/v1beta1";

/// What is judged.
pub(super) struct Facts {
    /// The inventory, and the kinds that the console does not follow.
    pub inventory: Inventory,
    /// What manifests told.
    pub extras: Extras,
}

/// Reads what the rules need. What cannot be read is noted, and said where the rules are told.
pub(super) async fn read(
    inventory: Inventory,
    reader: Option<KubeReader>,
    dump: Option<&Path>,
    namespace: Option<String>,
) -> Facts {
    let mut facts = Facts {
        inventory,
        extras: Extras::default(),
    };
    match (reader, dump) {
        (Some(reader), _) => {
            let mut live = Live {
                facts,
                reader,
                namespace,
            };
            live.read().await;
            return live.facts;
        }
        (None, Some(path)) => from_dump(path, &mut facts),
        (None, None) => {}
    }
    facts
}

fn from_dump(path: &Path, facts: &mut Facts) {
    let Facts { inventory, extras } = facts;
    let take = &mut |kind: &str, text: &str| extras.take(kind, text, inventory);
    // the path was opened a moment ago, and a file that cannot be read was named then
    dump::manifests(path, &Extras::KINDS, take).ok();
}

impl Facts {
    /// Takes in a page of objects that the console does not follow, and what only their manifests tell.
    fn take_page(&mut self, kind: &str, page: &str, manifests: &mut ManifestReader) {
        self.take_manifests(kind, page);
        match manifests.read(page) {
            Ok(read) => {
                for object in read.objects {
                    self.inventory.put(object);
                }
                if !read.broken.is_empty() {
                    let why = format!("a {kind} has not the form of its kind");
                    self.extras.could_not_read_one(kind, why);
                }
            }
            Err(why) => self
                .extras
                .could_not_read_one(kind, format!("{kind}: {why}")),
        }
    }

    /// Takes what only the manifests of a page tell.
    fn take_manifests(&mut self, kind: &str, page: &str) {
        let Self { inventory, extras } = self;
        let take = &mut |kind: &str, text: &str| extras.take(kind, text, inventory);
        if let Err(why) = each_manifest(page, take) {
            extras.could_not_read_one(kind, format!("{kind}: {why}"));
        }
    }
}

/// Reads from a cluster.
struct Live {
    facts: Facts,
    reader: KubeReader,
    /// The one namespace that is asked for: whoever may read no other can still ask for it.
    namespace: Option<String>,
}

impl Live {
    async fn read(&mut self) {
        self.secrets().await;
        self.objects("/api/v1", "ServiceAccount", true).await;
        self.objects(RBAC, "RoleBinding", true).await;
        self.objects(RBAC, "Role", true).await;
        self.objects(RBAC, "ClusterRoleBinding", false).await;
        self.objects(RBAC, "ClusterRole", false).await;
        // what they hold is compared with the names of all that
        self.objects("/api/v1", "ConfigMap", true).await;
        self.pull_secret().await;
        self.definitions().await;
        if !self.facts.inventory.vms.is_empty() {
            self.objects("/apis/kubevirt.io/v1", "VirtualMachine", true)
                .await;
            self.objects(TYPES, "VirtualMachineClusterInstancetype", false)
                .await;
            self.objects(TYPES, "VirtualMachineInstancetype", true)
                .await;
        }
    }

    /// The path of a list. The plurals of all kinds that are read here are made in the same way.
    fn path(&self, prefix: &str, kind: &str, namespaced: bool) -> String {
        let plural = format!("{}s", kind.to_lowercase());
        match self.namespace.as_deref().filter(|_| namespaced) {
            Some(namespace) => format!("{prefix}/namespaces/{namespace}/{plural}"),
            None => format!("{prefix}/{plural}"),
        }
    }

    /// Reads all objects of a kind.
    async fn objects(&mut self, prefix: &str, kind: &str, namespaced: bool) {
        let path = self.path(prefix, kind, namespaced);
        let mut manifests = ManifestReader::default();
        let facts = &mut self.facts;
        let take = |page: &str| facts.take_page(kind, page, &mut manifests);
        if let Err(why) = self.reader.pages(&path, "", false, take).await {
            self.facts.extras.could_not_read(kind, why);
        }
    }

    /// Learns the names of Secrets, and which of them are of no special type. What they hold is not asked for.
    async fn secrets(&mut self) {
        match self.names("").await {
            Ok(secrets) => {
                for secret in secrets {
                    self.facts.inventory.put(secret);
                }
            }
            Err(why) => self.facts.extras.could_not_read("Secret", why),
        }
        // where that is not told, all count as plain ones
        if let Ok(opaque) = self.names("fieldSelector=type%3DOpaque").await {
            let keys = opaque.iter().map(|secret| secret.meta().key.clone());
            self.facts.extras.opaque_secrets(keys.collect());
        }
    }

    /// Secrets without what they hold; `query` may choose among them.
    async fn names(&self, query: &str) -> Result<Vec<Object>, String> {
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

    /// Learns for which registries the whole cluster has a login.
    async fn pull_secret(&mut self) {
        let (namespace, name) = Extras::PULL_SECRET;
        let path = format!("/api/v1/namespaces/{namespace}/secrets");
        // the rule itself says so where it could not be read
        self.one("Secret", &path, name).await.ok();
    }

    /// Measures the definitions of custom kinds that applications bring by a client-side apply.
    async fn definitions(&mut self) {
        let apps = self.facts.inventory.apps.iter();
        let plain = apps.filter(|app| {
            !app.sync_options
                .iter()
                .any(|option| &**option == "ServerSideApply=true")
        });
        let kind = "CustomResourceDefinition";
        let mut names: Vec<String> = plain
            .flat_map(|app| &app.resources)
            .filter(|one| &*one.kind == kind)
            .map(|one| one.name.to_string())
            .collect();
        names.sort();
        names.dedup();
        let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        for name in names {
            if let Err(why) = self.one(kind, path, &name).await {
                self.facts.extras.could_not_read_one(kind, why);
            }
        }
    }

    /// Takes what the rules need from the one object of a name.
    async fn one(&mut self, kind: &str, path: &str, name: &str) -> Result<(), String> {
        let facts = &mut self.facts;
        let take = |page: &str| facts.take_manifests(kind, page);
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
    fn what_is_broken_on_a_page_is_told_and_the_rest_is_judged() {
        let mut facts = Facts {
            inventory: Inventory::new(),
            extras: Extras::default(),
        };
        let page = r#"{"apiVersion": "v1", "kind": "ConfigMapList", "items": [
            {"metadata": 7},
            {"metadata": {"namespace": "a", "name": "b"}, "data": {"password": "hunter2"}}
        ]}"#;
        facts.take_page("ConfigMap", page, &mut ManifestReader::default());
        facts.take_page("RoleBinding", "{", &mut ManifestReader::default());
        let found = judge(&Question {
            inventory: &facts.inventory,
            extras: &facts.extras,
            profile: &Profile::default(),
            suppressions: &[],
            namespace: None,
            now: Time::UNIX_EPOCH,
        });
        let gaps = found.gaps().join("\n");
        for (words, rule) in [
            ("ConfigMap", "(secret-in-configmap)"),
            ("RoleBinding: EOF", "(service-account-too-broad)"),
        ] {
            let told = |line: &str| line.contains(words) && line.contains(rule);
            assert!(gaps.lines().any(told), "no {words} in\n{gaps}");
        }
        let ids: Vec<&str> = found.findings.iter().map(|one| &*one.id).collect();
        assert!(ids.contains(&"secret-in-configmap"), "{ids:?}");
    }
}
