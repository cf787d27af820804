//! `class.recreate`: deletes a StorageClass and creates it again with the reclaim policy Retain, which is
//! immutable, and without the sync options that would have every sync do the same.

use std::sync::Arc;

use futures::future::BoxFuture;
use serde_json::{Value, json};

use crate::{
    domain::{
        Key, Kind, Object, ObjectRef, StorageClass, SyncStatus,
        fate::SYNC_OPTIONS,
        json::{items, text},
    },
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Tier,
        exec::kube::{
            app_patch::REFRESH,
            session::{RequestError, Session},
        },
        model::{
            outcome::{WaitResult, not_sent},
            stakes::Stakes,
        },
        operation::{
            guided::Guided,
            requests::{Shown, create_command, find, path},
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step},
        },
    },
    insight::volumes::keeping::{
        RETAIN,
        class::{deletes_volumes, is_left_forced, operator_of, without_forcing},
    },
    inventory::Inventory,
    text::shell_word,
};

const CLASSES: &str = "/apis/storage.k8s.io/v1/storageclasses";

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "class.recreate",
        title: "recreate {} with Retain",
        tier: Tier::Disrupt,
        kinds: &["StorageClass"],
        stakes: Stakes::deletes_nothing("create the class again with the policy Delete"),
        drift: Drift::None,
    },
    label: "recreate it with Retain",
    is_listed,
    ways: |inputs, object| vec![step(inputs, object)],
};

/// Git comes first, so the menu has it only where the class differs from Git, or has the sync options.
fn is_listed(inventory: &Inventory, object: &ObjectRef) -> bool {
    selected(inventory, object).is_ok_and(|class| {
        let apps = inventory.apps_managing(&object.kind, &class.meta);
        let mut resources = apps.iter().flat_map(|app| &app.resources);
        is_left_forced(&class)
            || resources.any(|resource| {
                resource.reference() == *object && resource.sync == SyncStatus::OutOfSync
            })
    })
}

fn selected(inventory: &Inventory, object: &ObjectRef) -> Result<Arc<StorageClass>, String> {
    let Object::StorageClass(class) = find(inventory, object)? else {
        return Err(format!("{} is not a StorageClass", object.short()));
    };
    match operator_of(&class) {
        Some(operator) => Err(format!("an operator owns it ({operator})")),
        None if deletes_volumes(&class) || is_left_forced(&class) => Ok(class),
        None => Err("it deletes no volumes".into()),
    }
}

fn step(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let class = selected(inputs.inventory, object)?;
    let name = class.meta.name();
    let texts = [
        format!(
            "StorageClass {name} is deleted, and at once created again with Retain, without the sync options Force and Replace"
        ),
        "its PVs and PVCs stay as they are, and no pod restarts".into(),
    ];
    let mut impact = Vec::from(texts.map(|text| ImpactLine::new(ImpactLevel::Plain, text)));
    let mut apps = inputs.inventory.apps_managing(&object.kind, &class.meta);
    apps.retain(|app| app.deploys_beside_itself());
    impact.extend(apps.iter().map(|app| {
        let text = format!(
            "Argo CD app {} is refreshed. Its syncs fail while Git has the policy Delete",
            app.meta.name()
        );
        ImpactLine::new(ImpactLevel::Caution, text)
    }));
    let apps = apps
        .iter()
        .map(|app| Key::new(app.namespace_there(), app.meta.name()));
    let run = Recreate {
        class: Shown::of(Kind::StorageClass, &class.meta),
        apps: apps.map(|app| path(Kind::App, &app)).collect(),
    };
    Ok(Step {
        way: "delete and create".into(),
        target: run.class.target.clone(),
        command: format!("redbutton fix {} --push", shell_word(&format!("sc/{name}"))),
        impact,
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(run)),
    })
}

/// Returns the class to create in place of a live one.
fn successor(live: &Value) -> Value {
    let mut class = live.clone();
    let old = &live["metadata"];
    let mut annotations = old["annotations"].as_object().cloned().unwrap_or_default();
    match without_forcing(text(&old["annotations"][SYNC_OPTIONS])) {
        Some(rest) if rest.is_empty() => drop(annotations.shift_remove(SYNC_OPTIONS)),
        Some(rest) => drop(annotations.insert(SYNC_OPTIONS.into(), rest.into())),
        None => {}
    }
    let labels = old["labels"].as_object().cloned().unwrap_or_default();
    class["metadata"] = json!({"name": old["name"], "labels": labels, "annotations": annotations});
    class["reclaimPolicy"] = RETAIN.into();
    class
}

#[derive(Debug)]
struct Recreate {
    class: Shown,
    /// The paths of the Applications that manage it.
    apps: Vec<String>,
}

impl Recreate {
    async fn read(&self, session: &Session<'_>) -> Result<Value, DryRun> {
        let live = self.class.check(session).await?;
        if items(&live["metadata"]["finalizers"]).is_empty() {
            Ok(live)
        } else {
            Err(DryRun::Refused(
                "a finalizer would hold back its deletion".into(),
            ))
        }
    }

    async fn delete(&self, session: &Session<'_>, live: &Value) -> Result<Value, RequestError> {
        let uid = text(&live["metadata"]["uid"]);
        session.delete(&self.class.path, uid).await
    }
}

impl Procedure for Recreate {
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            let live = self.read(session).await?;
            self.delete(session, &live).await?;
            match session.create(CLASSES, successor(&live)).await {
                // the server finds that the name is taken only after it has admitted the class
                Ok(_) | Err(RequestError::Rejected { code: 409, .. }) => Ok(()),
                Err(err) => Err(err.into()),
            }
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            let live = self.read(session).await.map_err(not_sent)?;
            // Otherwise self-heal would compare the new class with the commit before the patch.
            for app in &self.apps {
                let refresh = json!({"metadata": {"annotations": {REFRESH: "normal"}}});
                if let Err(err) = session.patch(app, refresh).await {
                    tracing::debug!("{app} was not refreshed: {err}");
                }
            }
            let class = successor(&live);
            let by_hand = format!(
                "If the class is gone, run: {}",
                create_command("kubectl", &class)
            );
            let failed = |err: RequestError| WaitResult::from(err).followed_by(&by_hand);
            self.delete(session, &live).await.map_err(failed)?;
            let created = match session.create(CLASSES, class).await {
                // Argo CD was faster
                Err(RequestError::Rejected { code: 409, .. }) => {
                    session.get(&self.class.path).await?.unwrap_or_default()
                }
                created => created.map_err(failed)?,
            };
            let name = &self.class.target.object.key.name;
            let options = text(&created["metadata"]["annotations"][SYNC_OPTIONS]);
            if created["reclaimPolicy"] == RETAIN && without_forcing(options).is_none() {
                Ok(format!(
                    "StorageClass {name} has Retain, and no sync option recreates it"
                ))
            } else {
                Err(WaitResult::Failed(format!(
                    "another client has created StorageClass {name} again as it was: push the patch first"
                )))
            }
        })
    }
}
