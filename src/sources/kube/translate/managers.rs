//! Finds the last writer of a workload's replicas and pod template in `managedFields`.

use serde::{Deserialize, de::IgnoredAny};

use super::{Translator, timestamp, wire};
use crate::domain::{CollectList, FieldWriter, List, Time};

#[derive(Deserialize)]
struct Fields {
    #[serde(rename = "f:spec")]
    spec: SpecFields,
}

#[derive(Deserialize)]
struct SpecFields {
    #[serde(rename = "f:replicas")]
    replicas: Option<IgnoredAny>,
    #[serde(rename = "f:template")]
    template: Option<IgnoredAny>,
}

impl Translator {
    pub(super) fn field_writers(&mut self, wire: &wire::ManagedMeta) -> List<FieldWriter> {
        let entries = wire.managed_fields.iter();
        let owners: Vec<_> = entries
            .filter(|entry| entry.subresource != "status")
            .filter_map(|entry| {
                let fields: Fields = serde_json::from_slice(&entry.fields.as_ref()?.raw).ok()?;
                Some((entry, fields.spec))
            })
            .collect();
        let mut last = |field, owns: fn(&SpecFields) -> bool| {
            let owners = owners.iter().filter(|(_, fields)| owns(fields));
            // A write to the scale subresource has no timestamp, and takes the field from all
            // previous managers.
            let last = owners.max_by_key(|(entry, _)| timestamp(entry.time).unwrap_or(Time::MAX));
            last.map(|(entry, _)| FieldWriter {
                field,
                manager: self.text(&entry.manager),
                at: timestamp(entry.time).into(),
            })
        };
        let replicas = last("spec.replicas", |fields| fields.replicas.is_some());
        let template = last("spec.template", |fields| fields.template.is_some());
        replicas.into_iter().chain(template).collect_list()
    }
}
