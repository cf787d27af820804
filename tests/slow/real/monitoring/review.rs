//! The capacity review against a real Prometheus with 40 days of samples, and then without it.

use std::{fs, process::Command};

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    PODS, configure, create_node,
    series::{AHEAD, GIB, Samples},
    servers::Programs,
    set_status,
};
use crate::real::{
    cluster::{Cluster, assets},
    redbutton, report, text,
};

const DAYS: f64 = 40.0;
const POD: &str = "web-7d9c5b-x2x9q";
const FORMER_POD: &str = "web-66f4d8c7b9-k8s7p";

/// Creates a node of 16Gi, a PVC, and the Deployment `web`, whose pod requests 1 core and 10Gi.
/// Returns its manifest.
async fn populate(cluster: &Cluster) -> Value {
    create_node(cluster, "one").await;
    let image = "registry.example/app:1";
    let resources = json!({"requests": {"cpu": "1", "memory": "10Gi"}, "limits": {"cpu": "1"}});
    let mut spec = json!({"containers": [{"name": "app", "image": image, "resources": resources}]});
    let labels = json!({"app": "web"});
    let workload = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}});
    let owned = |name: &str, kind: &str, owner: &Value| {
        let meta = &owner["metadata"];
        let owner = json!({"apiVersion": "apps/v1", "kind": kind, "name": meta["name"], "uid": meta["uid"], "controller": true});
        json!({"name": name, "labels": labels, "ownerReferences": [owner]})
    };
    let apps = "/apis/apps/v1/namespaces/default";
    let manifest = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "default"}, "spec": workload});
    let deployment = cluster
        .create(&format!("{apps}/deployments"), manifest.clone())
        .await;
    let set = json!({"metadata": owned("web-7d9c5b", "Deployment", &deployment), "spec": workload});
    let set = cluster.create(&format!("{apps}/replicasets"), set).await;
    spec["nodeName"] = "one".into();
    let pod = json!({"metadata": owned(POD, "ReplicaSet", &set), "spec": spec});
    cluster.create(PODS, pod).await;
    let running = json!({"name": "app", "image": image, "imageID": "", "ready": true, "restartCount": 0, "state": {"running": {}}});
    let ready = json!([{"type": "Ready", "status": "True"}]);
    let status = json!({"phase": "Running", "conditions": ready, "containerStatuses": [running]});
    set_status(cluster, &format!("{PODS}/{POD}"), status).await;

    let class = json!({"metadata": {"name": "fast"}, "provisioner": "example.com/fast"});
    cluster
        .create("/apis/storage.k8s.io/v1/storageclasses", class)
        .await;
    let claims = "/api/v1/namespaces/default/persistentvolumeclaims";
    let size = json!({"storage": "105Gi"});
    let spec = json!({"storageClassName": "fast", "accessModes": ["ReadWriteOnce"], "resources": {"requests": size}});
    cluster
        .create(claims, json!({"metadata": {"name": "data"}, "spec": spec}))
        .await;
    let status = json!({"phase": "Bound", "capacity": size});
    set_status(cluster, &format!("{claims}/data"), status).await;
    manifest
}

/// Memory requests grow by 0.1Gi a day, and the PVC by 0.5Gi. The peaks are 2Gi and 0.95 cores.
fn history(now: i64) -> String {
    let mut samples = Samples::new(now);
    // The review reads these once a day, at the present time of day.
    let mut daily = |name: &str, labels: &str, since: f64, value: &dyn Fn(f64) -> f64| {
        for day in since as i32..=0 {
            let day = f64::from(day);
            samples.add(name, labels, day - 0.002..day + AHEAD, |_| value(day));
        }
    };
    let requests = "kube_pod_container_resource_requests";
    for replica in ["a", "b"] {
        for (pod, node, phase) in [
            (POD, "one", "Running"),
            ("finished", "one", "Succeeded"),
            ("unscheduled", "", "Pending"),
        ] {
            let pod = format!("namespace='default',pod='{pod}',replica='{replica}'");
            let of = |name: &str| format!("{pod},container='app',node='{node}',resource='{name}'");
            daily(requests, &of("memory"), -DAYS, &|day| {
                (10.0 + 0.1 * day) * GIB
            });
            daily(requests, &of("cpu"), -DAYS, &|_| 1.0);
            for one in ["Pending", "Running", "Succeeded"] {
                let labels = format!("{pod},phase='{one}'");
                daily("kube_pod_status_phase", &labels, -DAYS, &|_| {
                    f64::from(one == phase)
                });
            }
        }
    }
    for (name, since, gibs, released) in [
        ("pv-data", -20.0, 105.0, 1.0),
        ("pv-released", -DAYS, 50.0, -10.0),
    ] {
        let volume = format!("persistentvolume='{name}'");
        daily(
            "kube_persistentvolume_capacity_bytes",
            &volume,
            since,
            &|_| gibs * GIB,
        );
        let info = format!("{volume},storageclass='fast'");
        daily("kube_persistentvolume_info", &info, since, &|_| 1.0);
        let phase = format!("{volume},phase='Bound'");
        daily(
            "kube_persistentvolume_status_phase",
            &phase,
            since,
            &|day| f64::from(day < released),
        );
    }
    samples.volume("data", "one", -20.5..AHEAD, |day| 60.0 + 0.5 * day);
    for (pod, days, gibs, cores) in [
        (FORMER_POD, -35.5..-35.4, 2.0, 0.95),
        (POD, -9.5..AHEAD, 1.0, 0.2),
        ("web-worker-k8s7p", -1.0..AHEAD, 9.0, 2.0),
    ] {
        let labels = format!("namespace='default',pod='{pod}',container='app'");
        samples.add(
            "container_memory_working_set_bytes",
            &labels,
            days.clone(),
            |_| gibs * GIB,
        );
        samples.add("container_cpu_usage_seconds_total", &labels, days, |day| {
            (day + DAYS) * 86_400.0 * cores
        });
    }
    samples.finish()
}

async fn review(cluster: &Cluster) -> Value {
    let output = redbutton(cluster, "admin", &["capacity", "-o", "json"]).await;
    report(&output)["review"].take()
}

fn trend<'a>(review: &'a Value, id: &str) -> &'a Value {
    let mut all = review["trends"].as_array().unwrap().iter();
    let found = all.find(|trend| trend["id"] == id);
    found.unwrap_or_else(|| panic!("no {id}: {review:#}"))
}

/// Returns the changes of 7, 30 and 90 days in Gi, to one decimal.
fn changes(trend: &Value) -> [Option<f64>; 3] {
    ["7d", "30d", "90d"].map(|period| {
        let amount = trend["changes"][period]["amount"].as_f64();
        amount.map(|amount| (amount / GIB * 10.0).round() / 10.0)
    })
}

fn check_requests(review: &Value, now: Timestamp) {
    for scope in ["node/one", "namespace/default"] {
        let memory = trend(review, &format!("{scope}/memory"));
        assert_eq!(changes(memory), [Some(0.7), Some(3.0), None], "{review:#}");
        assert_eq!(memory["days"], DAYS as u64);
        let cpu = trend(review, &format!("{scope}/cpu"));
        assert_eq!(cpu["changes"]["30d"]["amount"], 0.0);
    }
    // 85 % of 16Gi are 3.6Gi more
    let date = (now + jiff::SignedDuration::from_hours(36 * 24)).strftime("%F");
    assert_eq!(
        trend(review, "node/one/memory")["reached_on"],
        date.to_string()
    );
    assert_eq!(trend(review, "node/one/cpu")["outlook"], "no_trend");
}

fn check_storage(review: &Value) {
    let pvc = trend(review, "pvc/default/data");
    assert_eq!(changes(pvc), [Some(3.5), None, None]);
    let per_day = pvc["pace"]["per_day"].as_f64().unwrap();
    assert!((per_day / GIB - 0.5).abs() < 0.01, "{pvc}");
    assert_eq!(
        (&pvc["days"], &pvc["outlook"]),
        (&json!(20), &json!("dated"))
    );
    assert_eq!(
        changes(trend(review, "class/fast")),
        [Some(0.0), Some(55.0), None]
    );
}

async fn check_resizes(cluster: &Cluster, review: &Value, manifest: &Value) {
    let [cpu, memory] = &review["resizes"].as_array().unwrap()[..] else {
        panic!("{review:#}");
    };
    assert_eq!(
        (&cpu["field"], &cpu["proposed"]),
        (&json!("limit"), &json!(1.25))
    );
    assert!(
        (cpu["peak"].as_f64().unwrap() - 0.95).abs() < 0.002,
        "{cpu}"
    );
    assert_eq!(memory["peak"], 2.0 * GIB);
    // ten periods of the present pod and one of the former, of which the oldest does not count
    assert_eq!(memory["days"], 10);

    let checkout = cluster.folder.path().join("checkout");
    let created = Command::new("git")
        .args(["init", "-q"])
        .arg(&checkout)
        .status();
    assert!(created.unwrap().success());
    let yaml = serde_saphyr::to_string(manifest).unwrap();
    fs::write(checkout.join("web.yaml"), yaml).unwrap();
    let words = shlex::split(memory["command"].as_str().unwrap()).unwrap();
    let mut arguments = Vec::from_iter(words[1..].iter().map(String::as_str));
    arguments.extend(["--repo", checkout.to_str().unwrap()]);
    let patch = text(&redbutton(cluster, "admin", &arguments).await);
    let is_new = |line: &str| line.starts_with('+') && line.contains("memory: 2560Mi");
    assert!(patch.lines().any(is_new), "{patch}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_review_agrees_with_prometheus_and_outlives_it() {
    let Some((assets, programs)) = assets(&[]).zip(Programs::find()) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let manifest = populate(&cluster).await;
    let folder = cluster.folder.path();
    programs.backfill(folder, &history(Timestamp::now().as_second()));
    let prometheus = programs.prometheus(folder, &json!({})).await;
    configure(
        &cluster,
        &format!("[prometheus]\nurl = '{}'\n", prometheus.url),
    );
    let now = Timestamp::now();
    let first = review(&cluster).await;
    configure(&cluster, "[prometheus]\nenabled = false\n");
    let second = review(&cluster).await;

    assert_eq!(first["not_checked"], json!([]), "{first:#}");
    check_storage(&first);
    check_resizes(&cluster, &first, &manifest).await;
    // At midnight in UTC, the same samples belong to other days.
    if now.strftime("%F").to_string() == Timestamp::now().strftime("%F").to_string() {
        check_requests(&first, now);
        check_requests(&second, now);
        assert_eq!(
            (&second["prometheus_days"], &second["stored_days"]),
            (&json!(0), &json!(40))
        );
    }
    assert_eq!(second["resizes"], json!([]));
}
