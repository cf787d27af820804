//! Finds the last writer of a workload's replicas and pod template in `managedFields`.

use serde::{Deserialize, de::IgnoredAny};

use super::{Translator, extra::Extras, timestamp, wire};
use crate::domain::{Extra, Meta, Time};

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
        mut extras: Extras,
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
        let last = |owns: fn(&SpecFields) -> bool| {
            let owners = owners.iter().filter(|(_, fields)| owns(fields));
            // A write to the scale subresource has no timestamp, and takes the field from all
            // previous managers.
            let last = owners.max_by_key(|(entry, _)| timestamp(entry.time).unwrap_or(Time::MAX));
            last.map_or_else(String::new, |(entry, _)| {
                let time = timestamp(entry.time).map(|time| time.as_second().to_string());
                format!("{} {}", time.unwrap_or_default(), entry.manager)
            })
        };
        let writers = self.extras([
            (
                Extra::ReplicasWriter,
                &last(|fields| fields.replicas.is_some()),
            ),
            (
                Extra::TemplateWriter,
                &last(|fields| fields.template.is_some()),
            ),
        ]);
        extras.extend(writers);
        self.meta_with(Some(wire.meta), extras)
    }
}
