//! Velero's volume policies: the ConfigMap that a Backup names in `spec.resourcePolicy`.

use serde_json::Value;

use crate::{
    domain::{Backend, Claim, Custom, Labels, Quantity, Volume},
    inventory::Inventory,
};

/// The action of the first policy that matches a volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum VolumeAction {
    Skip,
    FsBackup,
    Snapshot,
}

/// The reason that a policy cannot be applied. The message follows the Backup's name.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum PolicyError {
    #[error("uses the volume policies in ConfigMap {0}, which was not read")]
    Unread(String),
    #[error("uses the resource policy setting `{0}`, which is not evaluated here")]
    Unsupported(String),
}

/// The policies of one Backup, in order.
#[derive(Default)]
pub(super) struct VolumePolicies(Vec<Value>);

impl VolumePolicies {
    pub(super) fn of(backup: &Custom, inventory: &Inventory) -> Result<Self, PolicyError> {
        let Some(name) = backup.text("spec.resourcePolicy.name") else {
            return Ok(Self::default());
        };
        let config_map = inventory.config_maps.find(backup.meta.namespace(), name);
        let document = config_map.and_then(|map| map.resource_policy.as_deref());
        let Some(Ok(Value::Object(document))) = document.map(serde_json::from_str) else {
            return Err(PolicyError::Unread(name.into()));
        };
        let is_known = |key: &&String| matches!(key.as_str(), "version" | "volumePolicies");
        if let Some(key) = document.keys().find(|key| !is_known(key)) {
            return Err(PolicyError::Unsupported(key.clone()));
        }
        let policies = document.get("volumePolicies").and_then(Value::as_array);
        Ok(Self(policies.cloned().unwrap_or_default()))
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The action of the first policy whose conditions all match.
    pub(super) fn action(
        &self,
        pvc: &Claim,
        pv: &Volume,
    ) -> Result<Option<VolumeAction>, PolicyError> {
        for policy in &self.0 {
            if !matches_all(&policy["conditions"], pvc, pv)? {
                continue;
            }
            return match policy["action"]["type"].as_str().unwrap_or_default() {
                "skip" => Ok(Some(VolumeAction::Skip)),
                "fs-backup" => Ok(Some(VolumeAction::FsBackup)),
                "snapshot" => Ok(Some(VolumeAction::Snapshot)),
                other => Err(PolicyError::Unsupported(format!("action {other}"))),
            };
        }
        Ok(None)
    }
}

fn matches_all(conditions: &Value, pvc: &Claim, pv: &Volume) -> Result<bool, PolicyError> {
    let mut unsupported = None;
    let conditions = conditions.as_object().into_iter().flatten();
    for (name, condition) in conditions.filter(|(_, condition)| !condition.is_null()) {
        match matches(name, condition, pvc, pv) {
            Some(true) => {}
            Some(false) => return Ok(false),
            None => unsupported = Some(name),
        }
    }
    unsupported.map_or(Ok(true), |name| Err(PolicyError::Unsupported(name.clone())))
}

/// Whether one condition matches; `None` if that cannot be decided.
fn matches(name: &str, condition: &Value, pvc: &Claim, pv: &Volume) -> Option<bool> {
    let unset_or = |field: &str, actual: &str| {
        condition[field]
            .as_str()
            .is_none_or(|wanted| wanted.is_empty() || wanted == actual)
    };
    let lists = |actual: &str| {
        let listed = condition.as_array()?;
        Some(listed.is_empty() || listed.iter().any(|wanted| wanted == actual))
    };
    match (name, &pv.backend) {
        ("capacity", _) => is_in_range(condition.as_str()?, pv.capacity),
        ("storageClass", _) => lists(&pv.class),
        ("pvcPhase", _) => lists(&pvc.phase),
        ("pvcLabels", _) => Some(has_pairs(&pvc.meta.labels, condition)),
        ("nfs", Backend::Nfs(server, path)) => {
            Some(unset_or("server", server) && unset_or("path", path))
        }
        (
            "csi",
            Backend::Csi {
                driver, attributes, ..
            },
        ) => Some(
            unset_or("driver", driver) && has_pairs(attributes, &condition["volumeAttributes"]),
        ),
        ("nfs" | "csi", _) => Some(false),
        ("volumeTypes", Backend::Csi { .. }) => lists("csi"),
        ("volumeTypes", Backend::Nfs(..)) => lists("nfs"),
        ("volumeTypes", Backend::Local(_)) => lists("local"),
        ("volumeTypes", Backend::HostPath(_)) => lists("hostPath"),
        _ => None,
    }
}

fn has_pairs(actual: &Labels, wanted: &Value) -> bool {
    let mut pairs = wanted.as_object().into_iter().flatten();
    pairs.all(|(key, value)| match value {
        Value::String(text) => actual.is(key, text),
        // An unquoted `true` or `1` in the YAML.
        other => actual.is(key, &other.to_string()),
    })
}

/// `LOW,HIGH` with both ends included. An end that is empty or zero is open.
fn is_in_range(range: &str, capacity: Quantity) -> Option<bool> {
    let (low, high) = if range.is_empty() {
        ("", "")
    } else {
        range.split_once(',')?
    };
    let parse = |text: &str| match text.trim() {
        "" => Some(Quantity::ZERO),
        text => text.parse().ok(),
    };
    let low = parse(low)?;
    let high = parse(high)?;
    Some(low <= capacity && (high == Quantity::ZERO || capacity <= high))
}
