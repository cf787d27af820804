//! Keeping volumes against the real API server and PV controller.

use std::{fs, os::unix::fs::PermissionsExt};

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    cluster::{Cluster, assets, until},
    container, populate, redbutton, report, text,
};
use crate::common::{lines::flat, pty::Screen};

const JSON: &str = "application/json";
const PVS: &str = "/api/v1/persistentvolumes";

async fn start() -> Option<Cluster> {
    let assets = assets(&["kube-controller-manager"])?;
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    Some(cluster.with_controller_manager().await)
}

async fn pv_in_phase(cluster: &Cluster, name: &str, phase: &str) -> Value {
    until(phase, async || {
        let path = format!("{PVS}/{name}");
        let pv = cluster.request("GET", &path, JSON, &Value::Null).await?;
        (pv["status"]["phase"] == phase)
            .then(|| pv.clone())
            .ok_or_else(|| pv.to_string())
    })
    .await
}

/// Creates a PV with the policy Delete for a PVC, and waits until they are bound.
async fn provision(cluster: &Cluster, namespace: &str, pvc: &str) {
    let name = format!("{namespace}-{pvc}");
    let csi = json!({"driver": "csi.example", "volumeHandle": format!("handle-{name}"), "volumeAttributes": {"password": "hunter2"}});
    let spec = json!({"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Delete", "csi": csi, "claimRef": {"namespace": namespace, "name": pvc}});
    cluster
        .create(PVS, json!({"metadata": {"name": name}, "spec": spec}))
        .await;
    pv_in_phase(cluster, &name, "Bound").await;
    until("the PVC is bound", async || {
        let path = format!("{}/{pvc}", pvcs(namespace));
        let pvc = cluster.request("GET", &path, JSON, &Value::Null).await?;
        (pvc["status"]["phase"] == "Bound")
            .then_some(())
            .ok_or_else(|| pvc.to_string())
    })
    .await;
}

fn pvcs(namespace: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims")
}

fn pvc_spec() -> Value {
    json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
}

async fn bind(cluster: &Cluster, namespace: &str, metadata: Value) {
    let pvc = json!({"metadata": metadata, "spec": pvc_spec()});
    cluster.create(&pvcs(namespace), pvc).await;
    provision(cluster, namespace, metadata["name"].as_str().unwrap()).await;
}

async fn keep(cluster: &Cluster) {
    let kept = redbutton(cluster, "admin", &["volumes", "keep", "--yes"]).await;
    assert!(kept.status.success(), "{}", text(&kept));
}

async fn release(cluster: &Cluster, namespace: &str, pvc: &str) {
    let path = format!("{}/{pvc}", pvcs(namespace));
    cluster
        .request("DELETE", &path, JSON, &json!({}))
        .await
        .unwrap();
    pv_in_phase(cluster, &format!("{namespace}-{pvc}"), "Released").await;
}

async fn explain(cluster: &Cluster, line: &str) -> Value {
    let arguments = ["run", "--explain", "--impact", "-o", "json", "--", line];
    report(&redbutton(cluster, "admin", &arguments).await)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_volume_bound_after_the_choice_outlives_a_script() {
    let Some(cluster) = start().await else { return };
    let folder = cluster.folder.path();
    bind(&cluster, "media", json!({"name": "old"})).await;
    let refused = redbutton(&cluster, "reader", &["volumes", "keep", "--yes"]).await;
    assert!(
        !refused.status.success() && text(&refused).contains("forbidden"),
        "{}",
        text(&refused)
    );
    keep(&cluster).await;
    bind(&cluster, "media", json!({"name": "new"})).await;

    let script = folder.join("tidy");
    fs::write(&script, "#!/bin/sh\n").unwrap();
    fs::set_permissions(&script, fs::Permissions::from_mode(0o755)).unwrap();
    let kubeconfig = folder.join("kubeconfig");
    let in_terminal = |user: &str, arguments: &[&str], prompt: &str, answer: &str| {
        let arguments = [&["--context", user], arguments].concat();
        block_in_place(|| {
            let mut screen = Screen::with_kubeconfig(&arguments, folder, Some(&kubeconfig));
            screen.wait(prompt);
            if answer != "yes" {
                // the cool-down is a time by definition
                std::thread::sleep(std::time::Duration::from_secs(6));
            }
            screen.send(&format!("{answer}\r"));
            screen.end()
        })
    };
    // the choice holds for the other contexts of the server, whose user may not be able to follow it
    let run = ["run", "--", script.to_str().unwrap()];
    let (code, printed) = in_terminal("reader", &run, "Proceed?", "yes");
    assert!(
        code != 0 && flat(&printed).contains("volumes could not be kept"),
        "{printed}"
    );
    let dialog = flat(&printed);
    assert!(
        dialog.contains("redbutton first sets Retain") && !dialog.contains("their data stays"),
        "{printed}"
    );
    let deletion = "kubectl delete pvc new -n media";
    assert_eq!(explain(&cluster, deletion).await["override_required"], true);
    let typed = "delete without a backup";
    assert_eq!(in_terminal("admin", &run, typed, typed).0, 0);
    assert_eq!(
        explain(&cluster, deletion).await["override_required"],
        false
    );

    release(&cluster, "media", "new").await;
    let journal = fs::read_to_string(folder.join("redbutton/journal.jsonl")).unwrap();
    assert!(
        journal.contains("handle-media-new") && !journal.contains("hunter2"),
        "{journal}"
    );

    // nothing can delete a share that was added by hand
    let former = json!({"namespace": "media", "name": "share", "uid": "deleted"});
    let spec = json!({"accessModes": ["ReadWriteMany"], "capacity": {"storage": "1Gi"}, "nfs": {"server": "nas.example", "path": "/share"}, "claimRef": former});
    cluster
        .create(PVS, json!({"metadata": {"name": "share"}, "spec": spec}))
        .await;
    pv_in_phase(&cluster, "share", "Released").await;
    let typed = "lose the data of share";
    let (code, printed) = in_terminal("admin", &["volumes", "free", "share"], typed, typed);
    assert!(
        code != 0 && printed.contains("no deletable volume plugin matched"),
        "{printed}"
    );
    pv_in_phase(&cluster, "share", "Failed").await;
}

/// Everyday commands that delete no data. `DIR` has their files.
const HARMLESS: &str = r#"kubectl get pods -n media
kubectl logs deploy/web -n media --tail=5
kubectl top pods -n media
kubectl rollout status deploy/web -n media
kubectl get pods -n media | grep web
helm history charts -n media
git -C DIR pull
kubectl rollout restart deploy/web -n media
kubectl scale deploy/web -n media --replicas=2
kubectl set image deploy/web app=app:2 -n media
kubectl delete pod db-0 -n media
kubectl label ns media team=a
kubectl apply -f DIR/map.yaml
kubectl apply -f DIR/set.json
kubectl apply -k DIR/tree
kubectl apply -R -f DIR/tree
kubectl create cm x -n media --from-literal=a=b --dry-run=client -o yaml | kubectl apply -f -
kubectl apply -f DIR/map.yaml && kubectl rollout restart deploy/web -n media
kubectl apply -f DIR/map.yaml --context admin
kubectl delete -f DIR/map.yaml
kubectl edit deploy web -n media
kubectl edit sts db -n media
kubectl edit pvc files -n media
kubectl edit ns media
kubectl patch pvc files -n media -p '{"spec":{"resources":{"requests":{"storage":"2Gi"}}}}'
kubectl patch cluster pg -n media --type=merge -p '{"spec":{"instances":2}}'
helm upgrade charts DIR/chart -n media --set image=app:2
helm upgrade --install other DIR/chart -n media
helm uninstall charts -n media
argocd app sync manual
argocd app set auto --kustomize-image app:2
kubectl create job once --from=cronjob/nightly -n media
kubectl rollout restart deploy/cache -n other
gh pr merge 12"#;

/// Commands that can destroy data although it is kept.
const DESTRUCTIVE: &str = r#"kubectl patch pv media-lost -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'
kubectl patch pv media-files -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'
kubectl patch pv media-lost -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}' && kubectl rollout restart deploy/web -n media
kubectl delete pvc unkept -n media
kubectl delete pvc files -n media --context elsewhere
ssh bastion kubectl delete pvc files -n media"#;

async fn add_everyday_objects(cluster: &Cluster) -> Value {
    let workload = |kind: &str, name: &str, pod: Value| {
        let labels = json!({"app": name});
        let spec = json!({"replicas": 1, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
        json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": spec})
    };
    let path =
        |namespace: &str, plural: &str| format!("/apis/apps/v1/namespaces/{namespace}/{plural}");
    let pod = json!({"containers": [container()]});
    let web = workload("Deployment", "web", pod.clone());
    cluster.create(&path("media", "deployments"), web).await;
    let mut set = workload("StatefulSet", "db", pod);
    set["spec"]["volumeClaimTemplates"] =
        json!([{"metadata": {"name": "data"}, "spec": pvc_spec()}]);
    set["spec"]["persistentVolumeClaimRetentionPolicy"] = json!({"whenScaled": "Delete"});
    for namespace in ["media", "other"] {
        cluster
            .create(&path(namespace, "statefulsets"), set.clone())
            .await;
        provision(cluster, namespace, "data-db-0").await;
    }
    set["metadata"]["namespace"] = json!("media");

    let volumes =
        json!([{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": pvc_spec()}}}]);
    let cache = workload(
        "Deployment",
        "cache",
        json!({"containers": [container()], "volumes": volumes}),
    );
    cluster.create(&path("other", "deployments"), cache).await;
    let ephemeral = until("the ephemeral PVC", async || {
        let all = cluster
            .request("GET", &pvcs("other"), JSON, &Value::Null)
            .await?;
        let mut names = all["items"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(|pvc| pvc["metadata"]["name"].as_str());
        names
            .find(|name| name.ends_with("-tmp"))
            .map(str::to_owned)
            .ok_or_else(|| all.to_string())
    })
    .await;
    provision(cluster, "other", &ephemeral).await;

    cluster.define("db.example", "v1", "Cluster").await;
    let pg = json!({"apiVersion": "db.example/v1", "kind": "Cluster", "metadata": {"name": "pg"}, "spec": {"instances": 1}});
    let pg = cluster
        .create("/apis/db.example/v1/namespaces/media/clusters", pg)
        .await;
    let owner = json!([{"apiVersion": "db.example/v1", "kind": "Cluster", "name": "pg", "uid": pg["metadata"]["uid"]}]);
    bind(
        cluster,
        "media",
        json!({"name": "pg-1", "ownerReferences": owner}),
    )
    .await;
    bind(
        cluster,
        "media",
        json!({"name": "unkept", "labels": {"redbutton.io/keep": "false"}}),
    )
    .await;
    for name in ["files", "lost"] {
        bind(cluster, "media", json!({"name": name})).await;
    }

    cluster
        .define("argoproj.io", "v1alpha1", "Application")
        .await;
    for (name, policy) in [
        ("manual", json!({})),
        ("auto", json!({"automated": {"prune": true}})),
    ] {
        let spec = json!({"project": "default", "source": {"repoURL": "https://git.example/lab.git", "path": name}, "destination": {"server": "https://kubernetes.default.svc", "namespace": "media"}, "syncPolicy": policy});
        let resources = json!([{"version": "v1", "kind": "PersistentVolumeClaim", "namespace": "media", "name": "files", "status": "OutOfSync"}]);
        let status = json!({"sync": {"status": "OutOfSync"}, "resources": resources});
        let app = json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": name}, "spec": spec, "status": status});
        cluster
            .create(
                "/apis/argoproj.io/v1alpha1/namespaces/other/applications",
                app,
            )
            .await;
    }
    set
}

#[tokio::test(flavor = "multi_thread")]
async fn with_volumes_kept_only_what_destroys_data_needs_the_override() {
    let Some(cluster) = start().await else { return };
    let set = add_everyday_objects(&cluster).await;
    let dir = cluster.folder.path().join("files");
    let map = "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings, namespace: media}}";
    for (file, content) in [
        ("map.yaml", map),
        ("set.json", &set.to_string()),
        ("tree/kustomization.yaml", "resources: [sub/map.yaml]"),
        ("tree/sub/map.yaml", map),
        (
            "chart/Chart.yaml",
            "{apiVersion: v2, name: chart, version: 1.0.0}",
        ),
    ] {
        fs::create_dir_all(dir.join(file).parent().unwrap()).unwrap();
        fs::write(dir.join(file), content).unwrap();
    }
    keep(&cluster).await;
    release(&cluster, "media", "lost").await;
    bind(&cluster, "media", json!({"name": "late"})).await;

    assert_eq!(HARMLESS.lines().count(), 34);
    let mut wrong = Vec::new();
    for (lines, needs_override) in [(HARMLESS, false), (DESTRUCTIVE, true)] {
        for line in lines.lines() {
            let found = explain(&cluster, &line.replace("DIR", dir.to_str().unwrap())).await;
            if found["override_required"] != needs_override {
                wrong.push(format!("{line}: {}", found["impact"]));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");

    for line in [
        "kubectl rollout restart deploy/cache -n other",
        "kubectl set image deploy/cache app=app:2 -n other",
        "kubectl rollout undo deploy/cache -n other",
        "kubectl delete pod -l app=cache -n other",
    ] {
        let found = explain(&cluster, line).await;
        let is_named = found["impact"]
            .to_string()
            .contains("-tmp: it is an ephemeral volume");
        assert!(
            is_named && found["override_required"] == false,
            "{line}: {found:#}"
        );
    }
    let of_pv = explain(&cluster, "kubectl delete pv media-lost").await;
    assert!(
        of_pv["impact"]
            .to_string()
            .contains("the journal has its manifest"),
        "{of_pv:#}"
    );
    assert_eq!(of_pv["override_required"], false);
}
