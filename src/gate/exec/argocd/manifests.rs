//! The rendered manifests of one revision, as Argo CD's API returns them.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::{
    domain::{CompactSort, fate::ObjectOptions, json::text},
    gate::model::app_preview::{Hazard, HazardKind, Manifests},
};

/// Each manifest as JSON text.
#[derive(PartialEq, Eq)]
pub(in crate::gate) struct Rendered(BTreeSet<String>);

impl Rendered {
    pub(crate) fn from_response(response: &Value) -> Self {
        let manifests = response["manifests"].as_array().into_iter().flatten();
        Self(
            manifests
                .filter_map(Value::as_str)
                .map(str::to_owned)
                .collect(),
        )
    }

    /// Takes manifests that were rendered from a checkout.
    pub(crate) fn from_objects(objects: &[Value]) -> Self {
        Self(objects.iter().map(Value::to_string).collect())
    }

    fn objects(&self) -> impl Iterator<Item = Value> {
        let texts = self.0.iter();
        texts.filter_map(|text| serde_json::from_str(text).ok())
    }

    fn names(&self) -> BTreeSet<String> {
        let name = |object: Value| {
            let kind = text(&object["kind"]);
            let name = text(&object["metadata"]["name"]);
            format!("{kind} {name}")
        };
        self.objects().map(name).collect()
    }

    /// Kind and name of each manifest that `newer` no longer has.
    pub(crate) fn removed_in(&self, newer: &Self) -> Vec<String> {
        self.names().difference(&newer.names()).cloned().collect()
    }

    /// Kind and name of each manifest that `other` lacks, or has in another form.
    pub(crate) fn changed_since(&self, other: &Self) -> Vec<String> {
        Vec::from_iter(Self(&self.0 - &other.0).names())
    }

    /// The manifests that can delete something. `forced` says that the whole sync uses force.
    pub(crate) fn hazards(&self, forced: bool) -> Manifests {
        let mut hazards = Vec::new();
        for object in self.objects() {
            let meta = &object["metadata"];
            hazards.extend(effects(&object, forced).map(|effect| Hazard {
                kind: text(&object["kind"]).into(),
                namespace: text(&meta["namespace"]).into(),
                name: text(&meta["name"]).into(),
                effect,
            }));
        }
        hazards.compact_sort();
        if hazards.is_empty() {
            Manifests::Plain
        } else {
            Manifests::Hazards(hazards)
        }
    }
}

fn effects(object: &Value, forced: bool) -> impl Iterator<Item = HazardKind> + use<> {
    let options = ObjectOptions::from_manifest(object);
    let force = options.option("Force") == Some("true");
    // without force, a replace is an update
    let replace = options.option("Replace") == Some("true") && (force || forced);
    let spec = &object["spec"];
    let number = |value: &Value| i32::try_from(value.as_i64()?).ok();
    let scales = object["kind"] == "StatefulSet"
        && spec["persistentVolumeClaimRetentionPolicy"]["whenScaled"] == "Delete";
    let start = number(&spec["ordinals"]["start"]).unwrap_or(0);
    let replicas = if scales {
        number(&spec["replicas"])
    } else {
        None
    };
    [
        force.then_some(HazardKind::Force),
        replace.then_some(HazardKind::Replace),
        replicas.map(|replicas| HazardKind::KeepsOrdinals {
            start,
            end: start.saturating_add(replicas),
        }),
    ]
    .into_iter()
    .flatten()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::fate::SYNC_OPTIONS;
    use serde_json::json;

    fn effects_of(object: &Value, forced: bool) -> Vec<HazardKind> {
        effects(object, forced).collect()
    }

    #[test]
    fn replace_is_a_hazard_only_with_force() {
        let with = |options: &str| json!({"metadata": {"annotations": {SYNC_OPTIONS: options}}});
        assert_eq!(effects_of(&with("Replace=true"), false), []);
        assert_eq!(
            effects_of(&with("Replace=true"), true),
            [HazardKind::Replace]
        );
        assert_eq!(
            effects_of(&with("Replace=true, Force=true"), false),
            [HazardKind::Force, HazardKind::Replace]
        );
    }

    #[test]
    fn a_stateful_set_is_a_hazard_only_if_it_deletes_pvcs_on_scale_down() {
        let with = |policy: &str| json!({"kind": "StatefulSet", "spec": {"replicas": 2, "ordinals": {"start": 1}, "persistentVolumeClaimRetentionPolicy": {"whenScaled": policy}}});
        assert_eq!(effects_of(&with("Retain"), false), []);
        assert_eq!(
            effects_of(&with("Delete"), false),
            [HazardKind::KeepsOrdinals { start: 1, end: 3 }]
        );
    }
}
