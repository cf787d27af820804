//! Data that the inventory does not keep, taken from manifests that are read for one policy check
//! and then dropped.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use base64::Engine;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::Value;

use super::{
    plaintext::{Suspect, is_substituted},
    read_failure::{ReadGap, Reliable},
    secret_patterns,
};
use crate::{
    domain::{
        AnsibleSources, Key, Text,
        json::{items, text},
    },
    inventory::Inventory,
};

/// Facts from manifests. Values of Secrets and ConfigMaps are never among them.
#[derive(Clone, Debug, Default)]
pub struct Extras {
    /// ConfigMap keys that may hold a secret.
    pub(super) suspects: BTreeMap<Key, Vec<(Text, Suspect)>>,
    /// Secrets whose values a plugin fills in or decrypts when it deploys them.
    pub(super) templates: BTreeSet<Key>,
    /// What Ansible says about the guests, if it was looked up.
    pub(crate) ansible: Option<AnsibleSources>,
    /// Registries that the global pull secret has credentials for; `None` if it could not be read.
    pub(super) logins: Option<Vec<Text>>,
    /// CustomResourceDefinitions by name.
    pub(super) definitions: BTreeMap<Text, CrdFacts>,
    /// Facts about each VirtualMachine.
    pub(super) vms: BTreeMap<Key, VmFacts>,
    /// Secrets of type `Opaque`, for when the inventory has only their metadata.
    pub(super) opaque: Option<BTreeSet<Key>>,
    /// Read failures by kind.
    pub(super) gaps: BTreeMap<Text, ReadGap>,
}

/// Facts about a CustomResourceDefinition.
#[derive(Clone, Debug, Default)]
pub(super) struct CrdFacts {
    /// Size in bytes of the compact manifest, as it would be stored in Git.
    pub bytes: usize,
    /// Whether its own sync options enable server-side apply.
    pub server_side: bool,
    /// The Application named by its tracking annotation or label; may be empty.
    pub app: Text,
}

/// The disks and operating system declared in a VM's manifest.
#[derive(Clone, Debug, Default)]
pub(super) struct VmFacts {
    /// Its DataVolume templates: name, StorageClass, access modes.
    pub volumes: Vec<(Text, Text, Vec<Text>)>,
    /// Operating systems named by its labels and annotations.
    pub systems: Vec<Text>,
}

#[derive(Deserialize)]
struct ManifestHead<'a> {
    #[serde(borrow, default)]
    metadata: ManifestName<'a>,
}

#[derive(Default, Deserialize)]
struct ManifestName<'a> {
    #[serde(borrow, default)]
    namespace: Cow<'a, str>,
    #[serde(borrow, default)]
    name: Cow<'a, str>,
}

#[derive(Deserialize)]
struct ConfigMap {
    #[serde(default)]
    data: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
struct PullSecret {
    #[serde(default)]
    data: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct Logins {
    auths: BTreeMap<String, IgnoredAny>,
}

impl Extras {
    /// Namespace and name of the global pull secret on OpenShift.
    pub const PULL_SECRET: (&'static str, &'static str) = ("openshift-config", "pull-secret");

    /// The kinds whose manifests are needed.
    pub const KINDS: [&'static str; 4] = [
        "ConfigMap",
        "Secret",
        "CustomResourceDefinition",
        "VirtualMachine",
    ];

    /// Extracts the needed facts from an object's JSON manifest. Other kinds are ignored. A
    /// malformed manifest is recorded as a read failure.
    pub fn take(&mut self, kind: &str, manifest: &str, inventory: &Inventory) {
        let result = match kind {
            "ConfigMap" => self.config_map(manifest, inventory),
            "Secret" => self.secret(manifest),
            "CustomResourceDefinition" => {
                serde_json::from_str(manifest).map(|object| self.definition(object))
            }
            "VirtualMachine" => serde_json::from_str(manifest).map(|object| self.add_vm(&object)),
            _ => Ok(()),
        };
        if result.is_err() {
            // the parser's error message may quote a secret value
            let name =
                key_of(manifest).map_or_else(|_| "without a name".into(), |key| key.to_string());
            self.could_not_read_one(kind, format!("{kind} {name} has a malformed manifest"));
        }
    }

    /// Records which Secrets are of type `Opaque`.
    pub fn opaque_secrets(&mut self, keys: Vec<Key>) {
        self.opaque = Some(keys.into_iter().collect());
    }

    /// Records that a kind could not be read.
    pub fn could_not_read(&mut self, kind: &str, reason: String) {
        let left = Reliable::Nothing;
        self.gaps.insert(
            kind.into(),
            ReadGap {
                reason,
                reliable: left,
            },
        );
    }

    /// Records that one object of a kind could not be read, while others could. The first reason is
    /// kept.
    pub fn could_not_read_one(&mut self, kind: &str, reason: String) {
        let left = Reliable::All;
        let gaps = self.gaps.entry(kind.into());
        gaps.or_insert(ReadGap {
            reason,
            reliable: left,
        });
    }

    fn config_map(
        &mut self,
        manifest: &str,
        inventory: &Inventory,
    ) -> Result<(), serde_json::Error> {
        let key = key_of(manifest)?;
        let data = serde_json::from_str::<ConfigMap>(manifest)?
            .data
            .unwrap_or_default();
        let suspects: Vec<_> = data
            .iter()
            .filter_map(|(name, value)| {
                let by_name = || Suspect::by_name(inventory, &key.namespace, name, value);
                let by_form = secret_patterns::looks_like(value).map(Suspect::Secret);
                Some((Text::from(name.as_str()), by_form.or_else(by_name)?))
            })
            .collect();
        if !suspects.is_empty() {
            self.suspects.insert(key, suspects);
        }
        Ok(())
    }

    fn secret(&mut self, manifest: &str) -> Result<(), serde_json::Error> {
        let key = key_of(manifest)?;
        if is_template(&serde_json::from_str(manifest)?) {
            self.templates.insert(key.clone());
        }
        if (&*key.namespace, &*key.name) != Self::PULL_SECRET {
            return Ok(());
        }
        let secret: PullSecret = serde_json::from_str(manifest)?;
        self.logins = secret.data.get(".dockerconfigjson").and_then(|value| {
            let text = base64::engine::general_purpose::STANDARD
                .decode(value)
                .ok()?;
            let logins: Logins = serde_json::from_slice(&text).ok()?;
            Some(
                logins
                    .auths
                    .keys()
                    .map(|host| host.as_str().into())
                    .collect(),
            )
        });
        Ok(())
    }

    fn definition(&mut self, mut object: Value) {
        let name: Text = text(&object["metadata"]["name"]).into();
        let annotations = &object["metadata"]["annotations"];
        let server_side = text(&annotations["argocd.argoproj.io/sync-options"])
            .split(',')
            .any(|option| option.trim() == "ServerSideApply=true");
        let tracked = text(&annotations["argocd.argoproj.io/tracking-id"]);
        let app = match tracked.split(':').next() {
            Some("") | None => text(&object["metadata"]["labels"]["argocd.argoproj.io/instance"]),
            Some(app) => app,
        };
        let app = app.into();
        if let Some(fields) = object.as_object_mut() {
            fields.remove("status");
        }
        if let Some(fields) = object["metadata"].as_object_mut() {
            fields.remove("managedFields");
        }
        let bytes = object.to_string().len();
        let definition = CrdFacts {
            bytes,
            server_side,
            app,
        };
        self.definitions.insert(name, definition);
    }

    fn add_vm(&mut self, object: &Value) {
        let metadata = &object["metadata"];
        let key = Key::new(text(&metadata["namespace"]), text(&metadata["name"]));
        let facts = VmFacts {
            volumes: items(&object["spec"]["dataVolumeTemplates"])
                .iter()
                .map(volume)
                .collect(),
            systems: [metadata, &object["spec"]["template"]["metadata"]]
                .into_iter()
                .flat_map(|meta| [&meta["labels"], &meta["annotations"]])
                .flat_map(systems)
                .collect(),
        };
        self.vms.insert(key, facts);
    }
}

fn key_of(manifest: &str) -> Result<Key, serde_json::Error> {
    let head: ManifestHead<'_> = serde_json::from_str(manifest)?;
    Ok(Key::new(&head.metadata.namespace, &head.metadata.name))
}

/// Whether a Secret has placeholders for a plugin, and no secret of its own beside them.
fn is_template(secret: &Value) -> bool {
    let mut values = Vec::new();
    for field in ["data", "stringData"] {
        for (name, value) in secret[field].as_object().into_iter().flatten() {
            let decoded = base64::engine::general_purpose::STANDARD.decode(text(value));
            let content = match decoded {
                Ok(bytes) if field == "data" => String::from_utf8_lossy(&bytes).into_owned(),
                _ => text(value).into(),
            };
            values.push((name, content));
        }
    }
    let (filled, literal): (Vec<_>, Vec<_>) = values.iter().partition(|(_, value)| {
        // the plugin's syntax is unmistakable, even within a file
        is_substituted(value) || value.contains("<path:")
    });
    let is_secret = |(name, value): &(&String, String)| {
        secret_patterns::is_secret(name, value) || secret_patterns::looks_generated(value)
    };
    !filled.is_empty() && !literal.into_iter().any(is_secret)
}

/// Parses a DataVolume template, whose PVC is given under either `pvc` or `storage`.
fn volume(template: &Value) -> (Text, Text, Vec<Text>) {
    let spec = &template["spec"];
    let claim = if spec["pvc"].is_object() {
        &spec["pvc"]
    } else {
        &spec["storage"]
    };
    (
        text(&template["metadata"]["name"]).into(),
        text(&claim["storageClassName"]).into(),
        items(&claim["accessModes"])
            .iter()
            .map(|mode| text(mode).into())
            .collect(),
    )
}

/// Operating systems that labels or annotations name: `vm.kubevirt.io/os`, or a template's own label.
fn systems(labels: &Value) -> Vec<Text> {
    let fields = labels.as_object().into_iter().flatten();
    fields
        .filter_map(|(name, value)| {
            if name == "vm.kubevirt.io/os" {
                Some(text(value).into())
            } else {
                name.strip_prefix("os.template.kubevirt.io/")
                    .map(Text::from)
            }
        })
        .collect()
}
