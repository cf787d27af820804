//! The PVCs that Argo CD takes for its own once their StatefulSet is gone.
//!
//! A StatefulSet copies the labels of its selector to its PVCs. With tracking by label, Argo CD leaves such
//! a PVC alone only while it has that parent.

use std::sync::Arc;

use crate::{
    domain::{
        Claim, Meta, Workload,
        installation::{Installation, Tracking},
    },
    inventory::Inventory,
};

const TRACKING_ID: &str = "argocd.argoproj.io/tracking-id";

/// The label with which an Application may track objects.
pub(crate) struct Mark<'a> {
    key: &'a str,
    value: String,
    /// Whether it is known to track by that label.
    pub is_certain: bool,
}

impl<'a> Mark<'a> {
    /// Returns `None` if Argo CD tracks by annotation. `owned` is an object of the Application, whose own
    /// mark tells where the settings do not.
    pub(crate) fn of(
        argocd: &'a Installation,
        (namespace, name): (&str, &str),
        owned: Option<&Meta>,
    ) -> Option<Self> {
        let is_annotated = owned.is_some_and(|meta| meta.annotations.has(TRACKING_ID));
        let tracking = argocd
            .tracking()
            .or(is_annotated.then_some(Tracking::Annotation));
        let value = if ["", &*argocd.namespace].contains(&namespace) {
            name.into()
        } else {
            format!("{namespace}_{name}")
        };
        (tracking != Some(Tracking::Annotation)).then(|| Self {
            key: argocd.settings.label_key(),
            value,
            is_certain: tracking.is_some(),
        })
    }

    pub(crate) fn is_on(&self, meta: &Meta) -> bool {
        meta.labels.is(self.key, &self.value)
    }

    /// Like [`Self::is_on`], for the labels in a manifest.
    pub(crate) fn is_among(&self, labels: &serde_json::Value) -> bool {
        labels[self.key] == *self.value
    }
}

/// Returns the PVCs of a StatefulSet that have a mark, and no owner.
pub(crate) fn marked_pvcs<'i>(
    inventory: &'i Inventory,
    set: &Workload,
    mark: &Mark<'_>,
) -> Vec<&'i Arc<Claim>> {
    let pvcs = inventory.claims.in_namespace(set.meta.namespace());
    pvcs.filter(|pvc| {
        set.number_of_claim(pvc.meta.name()).is_some()
            && pvc.meta.owners.is_empty()
            && mark.is_on(&pvc.meta)
    })
    .collect()
}
