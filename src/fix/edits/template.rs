//! The pod template in a workload's manifest.

use serde_json::Value;

use super::target::Target;
use crate::{
    domain::{
        edit::FieldPath,
        json::{items, text},
    },
    insight::admission::template,
};

/// A container in a manifest.
pub(super) struct TemplateContainer<'t> {
    pub name: &'t str,
    pub spec: &'t Value,
    path: FieldPath,
}

impl TemplateContainer<'_> {
    /// Returns the path of one of its fields.
    pub(super) fn field(&self, keys: &[&str]) -> FieldPath {
        self.path.clone().keys(keys)
    }

    pub(super) fn is_privileged(&self) -> bool {
        self.spec["securityContext"]["privileged"] == true
    }

    pub(super) fn mounts(&self) -> &[Value] {
        items(&self.spec["volumeMounts"])
    }
}

impl Target {
    /// Returns the path of a field of the pod spec.
    pub(super) fn pod_field(&self, keys: &[&str]) -> FieldPath {
        template::path(&self.object.kind).keys(&["spec"]).keys(keys)
    }

    /// Returns all containers, regular ones first.
    pub(super) fn containers(&self) -> impl Iterator<Item = TemplateContainer<'_>> {
        ["containers", "initContainers"]
            .into_iter()
            .flat_map(move |list| {
                let path = self.pod_field(&[list]);
                items(self.at(&path)).iter().map(move |spec| {
                    let name = text(&spec["name"]);
                    let path = path.clone().item("name", name);
                    TemplateContainer { name, spec, path }
                })
            })
    }

    pub(super) fn container(&self, name: &str) -> Option<TemplateContainer<'_>> {
        self.containers().find(|container| container.name == name)
    }

    /// Names a container in a summary: `web`, or `web/proxy` if the pod has several.
    pub(super) fn label(&self, container: &str) -> String {
        if container == self.name() || self.containers().count() == 1 {
            self.name().to_owned()
        } else {
            format!("{}/{container}", self.name())
        }
    }

    /// Returns `stem`, with a number added if a volume has that name.
    pub(super) fn unused_volume_name(&self, stem: &str) -> String {
        let volumes = items(self.at(&self.pod_field(&["volumes"])));
        let numbered = (2..).map(|number| format!("{stem}-{number}"));
        std::iter::once(stem.to_owned())
            .chain(numbered)
            .find(|name| volumes.iter().all(|volume| volume["name"] != **name))
            .unwrap_or_default()
    }
}
