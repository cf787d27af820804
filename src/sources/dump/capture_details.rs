//! The file of a capture that holds what was read on demand: ConfigMaps, digests of Secrets, bindings.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    domain::{ConfigData, Custom, Key, LogBook, LogKey, Lookup, SecretData, Text},
    inventory::{Detail, DetailKey, Inventory, KeyList},
    sources::kube::Translator,
};

/// File format version.
const FORMAT_VERSION: u32 = 1;

/// The details of a capture. All of them were masked when they were read.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CaptureDetails {
    redbutton_details: u32,
    config_maps: Vec<Entry<ConfigData>>,
    secrets: Vec<Entry<SecretData>>,
    /// Each is named after its kind.
    lists: Vec<Entry<Vec<Value>>>,
    /// The logs whose older lines were not read: namespace, pod, container, and whether it is the
    /// previous one.
    partial_logs: Vec<(Text, Text, Text, bool)>,
    /// The names, labels and ages of the keys of Sealed Secrets.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sealing: Vec<KeyList>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Entry<T> {
    namespace: Text,
    name: Text,
    answer: Lookup<T>,
}

impl<T> Entry<T> {
    fn new(namespace: &Text, name: &Text, answer: Lookup<T>) -> Self {
        let namespace = namespace.clone();
        let name = name.clone();
        Self {
            namespace,
            name,
            answer,
        }
    }

    fn key(&self) -> Key {
        Key::new(&self.namespace, &self.name)
    }
}

impl CaptureDetails {
    pub(crate) fn of(inventory: &Inventory, logs: &LogBook) -> Self {
        let partial = logs
            .iter()
            .map(|(key, _)| key.clone())
            .filter(|key| logs.is_partial(key));
        let mut file = Self {
            redbutton_details: FORMAT_VERSION,
            partial_logs: partial
                .map(|key| (key.namespace, key.pod, key.container, key.previous))
                .collect(),
            sealing: inventory.key_lists().cloned().collect(),
            ..Self::default()
        };
        for (key, _) in inventory.details().iter() {
            match key {
                DetailKey::ConfigMap(key) => {
                    let answer = inventory.config_data(key).map(Clone::clone);
                    file.config_maps
                        .push(Entry::new(&key.namespace, &key.name, answer));
                }
                DetailKey::Secret(key) => {
                    let answer = inventory
                        .secret_data(key)
                        .map(|data| with_known_hosts(inventory, data));
                    file.secrets
                        .push(Entry::new(&key.namespace, &key.name, answer));
                }
                DetailKey::List { kind, namespace } => {
                    let answer = inventory.list_of(kind, namespace);
                    let answer = answer.map(|list| list.into_iter().map(manifest).collect());
                    file.lists.push(Entry::new(namespace, kind, answer));
                }
            }
        }
        file
    }

    /// Parses the file; `None` if the text is another one.
    pub(super) fn read(text: &str) -> serde_json::Result<Option<Self>> {
        #[derive(Deserialize)]
        struct Head {
            redbutton_details: u32,
        }
        match serde_json::from_str(text) {
            Ok(Head {
                redbutton_details: FORMAT_VERSION,
            }) => serde_json::from_str(text).map(Some),
            Ok(Head { redbutton_details }) => Err(serde::de::Error::custom(format!(
                "written by a newer redbutton (format {redbutton_details}; this version reads format {FORMAT_VERSION})"
            ))),
            Err(_) => Ok(None),
        }
    }

    /// Adds the contents to a dump whose other files have been read.
    pub(super) fn apply(self, inventory: &mut Inventory, logs: &mut LogBook) {
        for list in self.sealing {
            inventory.put_key_list(list);
        }
        let details = inventory.details_mut();
        for entry in self.config_maps {
            let key = DetailKey::ConfigMap(entry.key());
            details.put(
                key,
                entry
                    .answer
                    .map(|data| Detail::config_map(data, std::convert::identity)),
            );
        }
        for entry in self.secrets {
            let key = DetailKey::Secret(entry.key());
            details.put(key, entry.answer.map(|data| Detail::Secret(data.into())));
        }
        let mut translator = Translator::default();
        for Entry {
            namespace,
            name: kind,
            answer,
        } in self.lists
        {
            let answer = answer.map(|list| {
                Detail::List(
                    list.into_iter()
                        .map(|object| Arc::new(translator.custom(object)))
                        .collect(),
                )
            });
            details.put(DetailKey::List { kind, namespace }, answer);
        }
        for (namespace, pod, container, previous) in self.partial_logs {
            logs.mark_partial(LogKey {
                namespace,
                pod,
                container,
                previous,
            });
        }
    }
}

/// Drops the addresses whose host the capture does not name anyway, because they are part of a value.
fn with_known_hosts(inventory: &Inventory, data: &SecretData) -> SecretData {
    let is_known = |host: &str| {
        let mut labels = host.split('.');
        let name = labels.next().unwrap_or_default();
        let namespace = labels.next();
        let is_named =
            |key: &Key| key.name == name && namespace.is_none_or(|label| key.namespace == label);
        let is_cluster_name = labels.next().is_none_or(|label| label == "svc");
        matches!(host, "localhost" | "127.0.0.1")
            || (is_cluster_name && inventory.services.keys().any(is_named))
    };
    let mut data = data.clone();
    for value in data.values.values_mut().flatten() {
        value.address.take_if(|(host, _)| !is_known(host));
    }
    data
}

fn manifest(object: &Custom) -> Value {
    let meta = &object.meta;
    let labels = meta
        .labels
        .iter()
        .map(|(name, value)| (name.to_string(), json!(value)));
    let mut fields = object.body.as_object().cloned().unwrap_or_default();
    fields.insert("apiVersion".into(), json!(object.api_version));
    fields.insert("kind".into(), json!(object.kind));
    let metadata = json!({
        "namespace": meta.namespace(),
        "name": meta.name(),
        "creationTimestamp": meta.created.time(),
        "labels": Value::Object(labels.collect()),
    });
    fields.insert("metadata".into(), metadata);
    fields.into()
}
