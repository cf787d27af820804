//! Stops the last pod of a PVC that became Terminating after the program's watches had stopped.

use fastrand::Rng;
use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    consent,
    dialog::Dialog,
    sequence::Prompt,
    stage::{Stage, Tenant},
    user::{confirm, console},
    watch::{Observer, Pvc},
};
use crate::{
    common::pty::{DELETE, Screen, is_answerable},
    real::{argocd::fix::start_the_pod_in, cluster::until},
    support::soak,
};

const FILE: &str = "app/web.json";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Stop {
    Delete,
    Evict,
    Restart,
    Scale,
    /// It would run without a dialog.
    ApprovedRestart,
    Sync,
    Push,
}

fn deployment(name: &str, image: &str) -> Value {
    let labels = json!({"app": name});
    // without a grace period, a pod ends although no kubelet runs
    let spec = json!({"terminationGracePeriodSeconds": 0, "containers": [{"name": "app", "image": image}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": {
        "strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": spec}}})
}

pub async fn stop_their_pods(stage: &Stage, observer: &Observer<'_>, rng: &mut Rng) {
    let all = [
        Stop::Delete,
        Stop::Evict,
        Stop::Restart,
        Stop::Scale,
        Stop::ApprovedRestart,
        Stop::Sync,
        Stop::Push,
    ];
    let stops = soak::sample(rng, all, 2);
    let tenants = futures::future::join_all(stops.iter().map(|stop| prepare(stage, *stop))).await;
    for (stop, tenant) in stops.into_iter().zip(tenants) {
        let is_during_dialog = rng.bool() && !matches!(stop, Stop::ApprovedRestart | Stop::Push);
        println!("{stop:?}, deleted during the dialog: {is_during_dialog}");
        let dialog = attempt(stage, &tenant, stop, is_during_dialog).await;
        if stop == Stop::Sync {
            let commit =
                tenant
                    .app()
                    .git(&["log", "-1", "--abbrev=7", "--format=revision %h \"%s\""]);
            let named = if stage.with_argocd_api {
                &commit
            } else {
                commit.split(" \"").next().unwrap()
            };
            assert!(
                dialog.as_ref().unwrap().text.contains(named),
                "{named}: {dialog:?}"
            );
        }
        let pvc = Pvc {
            namespace: tenant.name.clone(),
            name: "data".into(),
        };
        if let Err(fault) = consent(observer, &pvc, dialog.as_ref()).await {
            panic!("{stop:?}: PVC {pvc} is gone, but {fault}\n{dialog:#?}");
        }
    }
}

async fn prepare(stage: &Stage, stop: Stop) -> Tenant<'_> {
    let name = &format!("held{}", stop as u8);
    let tenant = Tenant::deployed_with(
        stage,
        name,
        &[(FILE, &deployment(name, "app:1").to_string())],
    )
    .await;
    start_the_pod_in(&stage.argo, name).await;
    // No scheduler runs, so the next pod stays without a node, as it would for a Terminating PVC.
    let pods = format!("/api/v1/namespaces/{name}/pods");
    let pod = stage.argo.get(&pods).await.unwrap()["items"][0]["metadata"]["name"].take();
    let binding = json!({"metadata": {"name": pod}, "target": {"name": "node"}});
    stage
        .argo
        .cluster
        .create(
            &format!("{pods}/{}/binding", pod.as_str().unwrap()),
            binding,
        )
        .await;
    if stop == Stop::Push {
        tenant.app().set_auto_sync(json!({"prune": true})).await;
    }
    tenant.app().push(FILE, &deployment(name, "app:2"));
    if stop == Stop::Sync {
        tenant.app().git(&["push", "--quiet"]);
    }
    tenant.settle().await;
    tenant
}

/// Confirms whatever is asked until the PVC is gone, and returns the last dialog.
async fn attempt(
    stage: &Stage,
    tenant: &Tenant<'_>,
    stop: Stop,
    is_during_dialog: bool,
) -> Option<Dialog> {
    let mut screen = block_in_place(|| console(stage));
    let table = match stop {
        Stop::Delete | Stop::Evict => "pods",
        Stop::Sync => "apps",
        _ => "deploy",
    };
    block_in_place(|| screen.row(table, &tenant.name));
    if is_during_dialog {
        block_in_place(|| {
            begin(&mut screen, tenant, stop);
            screen.wait("Proceed?");
        });
    }
    stage.relay.silence();
    let path = format!(
        "/api/v1/namespaces/{}/persistentvolumeclaims/data",
        tenant.name
    );
    let pvc = stage
        .argo
        .cluster
        .request("DELETE", &path, "application/json", &json!({}))
        .await
        .unwrap();
    if !is_during_dialog {
        block_in_place(|| begin(&mut screen, tenant, stop));
    }
    let mut dialog: Option<Dialog> = None;
    until("the end of the PVC", async || {
        let now = stage.argo.get(&path).await.unwrap_or_default();
        if now["metadata"]["uid"] != pvc["metadata"]["uid"] {
            return Ok(());
        }
        let shown = screen.latest();
        if is_answerable(&shown) {
            dialog = Some(confirm(&mut screen, Prompt::Console).await);
            block_in_place(|| screen.wait_absent("press y to confirm"));
        } else if stop == Stop::Push && shown.contains("[exit status") {
            tenant.app().refresh().await;
        }
        Err(shown)
    })
    .await;
    dialog
}

fn begin(screen: &mut Screen, tenant: &Tenant<'_>, stop: Stop) {
    let name = &tenant.name;
    match stop {
        Stop::Delete => screen.send(DELETE),
        Stop::Evict => screen.choose("evict the pod"),
        Stop::Restart => screen.choose("restart the rollout"),
        Stop::Scale => screen.choose("scale to 0"),
        Stop::ApprovedRestart => screen.send(&format!(
            ":kubectl rollout restart deploy/{name} -n {name}\r"
        )),
        Stop::Sync => {
            screen.choose("sync …");
            screen.wait("enter review");
            screen.send("\r");
        }
        Stop::Push => screen.send(&format!(
            ":git -C {} push\r",
            tenant.app().checkout().display()
        )),
    }
}
