//! Wakes Argo CD's controller when it has missed a refresh or a sync.
//!
//! The controller stores the response to each of its own patches in its cache (`writeBackToInformer`).
//! That can replace a newer Application, so a request made right after such a patch is not seen until
//! the Application changes again. The periodic comparison would change it, but the tests turn that off.

use std::time::Duration;

use kube::api::{
    Api, ApiResource, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams, ResourceExt,
};
use serde_json::json;
use tokio::task::JoinSet;

use super::server::{NAMESPACE, REFRESH};

/// A request counts as missed if its Application has not changed for this long.
const INTERVAL: Duration = Duration::from_secs(3);

/// Annotates each Application with a missed request, until the result is dropped.
pub fn wake_controller(client: kube::Client) -> JoinSet<()> {
    let kind = GroupVersionKind::gvk("argoproj.io", "v1alpha1", "Application");
    let apps = Api::namespaced_with(client, NAMESPACE, &ApiResource::from_gvk(&kind));
    let mut task = JoinSet::new();
    task.spawn(async move {
        loop {
            let listed = apps.list(&ListParams::default()).await;
            tokio::time::sleep(INTERVAL).await;
            for app in listed.into_iter().flatten().filter(has_waiting_request) {
                annotate_if_unchanged(&apps, &app).await;
            }
        }
    });
    task
}

fn has_waiting_request(app: &DynamicObject) -> bool {
    let phase = app.data["status"]["operationState"]["phase"].as_str();
    let has_started = matches!(phase, Some("Running" | "Terminating"));
    app.annotations().contains_key(REFRESH) || (app.data["operation"].is_object() && !has_started)
}

async fn annotate_if_unchanged(apps: &Api<DynamicObject>, app: &DynamicObject) {
    let name = app.name_any();
    let version = app.resource_version();
    let metadata = json!({"resourceVersion": version, "annotations": {"test/woken-at": version}});
    let patch = Patch::Merge(json!({"metadata": metadata}));
    if apps
        .patch(&name, &PatchParams::default(), &patch)
        .await
        .is_ok()
    {
        eprintln!("woke Argo CD's controller for {name}");
    }
}
