//! The marks by which Argo CD takes an object for its own, and prunes it if Git lacks it.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::{
    domain::{Text, json::text},
    gate::{
        exec::kube::session::Session,
        keep::pvc_record::{PRUNING_LABELS, TRACKING_ID},
        operation::requests::core,
    },
    insight::installation::{home_of, settings_of},
    inventory::Inventory,
};

/// The instances of Argo CD, each of which may track by a label of its own choice.
#[derive(Clone, Debug, Default)]
pub(in crate::gate::operation) struct Tracking {
    /// The namespaces with their settings.
    homes: BTreeSet<Text>,
    /// The values that such a label can have.
    apps: BTreeSet<String>,
}

impl Tracking {
    pub(in crate::gate::operation) fn of(inventory: &Inventory) -> Self {
        let mut tracking = Self::default();
        for app in inventory.apps.iter() {
            let namespace = app.namespace_there();
            let name = app.meta.name();
            let home = home_of(app);
            tracking.homes.insert(home.into());
            tracking.apps.insert(if home == namespace {
                name.to_string()
            } else {
                format!("{namespace}_{name}")
            });
        }
        tracking
    }

    /// Returns the names of the tracking labels. If the settings of an instance cannot be read, each of the
    /// `present` labels that names an Application counts too.
    pub(in crate::gate::operation) async fn labels(
        &self,
        session: &Session<'_>,
        present: &[(String, String)],
    ) -> BTreeSet<String> {
        let mut names = BTreeSet::from(PRUNING_LABELS.map(String::from));
        for home in &self.homes {
            let path = format!("{}/argocd-cm", core(home, "configmaps"));
            if let Ok(Some(settings)) = session.get(&path).await {
                names.extend(settings_of(&settings["data"]).label_key);
            } else {
                let naming = present
                    .iter()
                    .filter(|(_, value)| self.apps.contains(value));
                names.extend(naming.map(|(name, _)| name.clone()));
            }
        }
        names
    }

    /// Takes the marks from a manifest.
    pub(super) async fn remove_from(&self, session: &Session<'_>, object: &mut Value) {
        if let Some(Value::Object(annotations)) = object.pointer_mut("/metadata/annotations") {
            annotations.retain(|name, _| name != TRACKING_ID);
        }
        if let Some(Value::Object(labels)) = object.pointer_mut("/metadata/labels") {
            let present = labels.iter();
            let present: Vec<_> = present
                .map(|(name, value)| (name.clone(), text(value).to_owned()))
                .collect();
            let marks = self.labels(session, &present).await;
            labels.retain(|name, _| !marks.contains(name));
        }
    }
}
