//! Finds the last writer of a workload's replicas and pod template in `managedFields`.

use serde::{Deserialize, de::IgnoredAny};

use super::{Translator, timestamp, wire};
use crate::domain::{FieldWrite, Meta, Time, WorkloadExtras};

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
    pub(super) fn managed_meta(
        &mut self,
        wire: Option<wire::ManagedMeta>,
        fields: WorkloadExtras,
    ) -> Meta {
        let wire = wire.unwrap_or_default();
        let entries = wire.managed_fields.iter();
        let owners: Vec<_> = entries
            .filter(|entry| entry.subresource != "status")
            .filter_map(|entry| {
                let fields: Fields = serde_json::from_slice(&entry.fields.as_ref()?.raw).ok()?;
                Some((entry, fields.spec))
            })
            .collect();
        let mut last = |owns: fn(&SpecFields) -> bool| {
            let owners = owners.iter().filter(|(_, fields)| owns(fields));
            // A write to the scale subresource has no timestamp, and takes the field from all
            // previous managers.
            let last = owners.max_by_key(|(entry, _)| timestamp(entry.time).unwrap_or(Time::MAX));
            last.map(|(entry, _)| FieldWrite {
                manager: self.text(&entry.manager),
                at: timestamp(entry.time).into(),
            })
        };
        let fields = WorkloadExtras {
            replicas_write: last(|fields| fields.replicas.is_some()),
            template_write: last(|fields| fields.template.is_some()),
            ..fields
        };
        let extras = self.extras(fields);
        let meta = self.meta_with(Some(wire.meta), extras);
        self.share_uid(meta)
    }
}
