//! Undoing a rollout and running a CronJob, compared with kubectl on the real controllers, and
//! approving an InstallPlan, where the test plays OLM.

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    cluster::{Cluster, assets, until},
    delete::console,
    kubectl, populate,
};
use crate::{
    common::pty::{ESC, Screen, is_answerable},
    support::olm::{OLM, install_plan, subscription},
};

const JSON: &str = "application/json";
const MERGE: &str = "application/merge-patch+json";
const APPS: &str = "/apis/apps/v1/namespaces/media";
const BATCH: &str = "/apis/batch/v1/namespaces/media";

async fn get(cluster: &Cluster, path: &str) -> Value {
    let found = cluster.request("GET", path, JSON, &Value::Null).await;
    found.unwrap()
}

async fn patch(cluster: &Cluster, path: &str, patch: Value) {
    cluster.request("PATCH", path, MERGE, &patch).await.unwrap();
}

/// Returns what kubectl would make of an object, without changing it.
fn by_kubectl(cluster: &Cluster, command: &str) -> Option<Value> {
    let command = format!("{command} -n media --dry-run=server -o json");
    let printed = kubectl(cluster, &command.split(' ').collect::<Vec<_>>())?;
    Some(serde_json::from_str(&printed).unwrap())
}

/// Creates a workload without pods, and gives it a second revision with more fields.
async fn roll_out_twice(cluster: &Cluster, plural: &str, name: &str) {
    let labels = json!({"app": name});
    let container = json!({"name": "app", "image": "app:1"});
    let pod = json!({"nodeSelector": {"none": "matches"}, "containers": [container]});
    let mut spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
    if plural != "daemonsets" {
        spec["replicas"] = json!(0);
    }
    let meta = json!({"name": name, "annotations": {"kubernetes.io/change-cause": "first"}});
    let all = format!("{APPS}/{plural}");
    let path = format!("{APPS}/{plural}/{name}");
    let observed = async |generation: i64| {
        until(name, async || {
            let found = get(cluster, &path).await;
            let seen = found["status"]["observedGeneration"].as_i64();
            let is_observed =
                seen >= Some(generation) && seen == found["metadata"]["generation"].as_i64();
            is_observed.then_some(()).ok_or_else(|| found.to_string())
        })
        .await;
    };
    let workload = json!({"metadata": meta, "spec": spec});
    cluster.create(&all, workload).await;
    observed(1).await;
    let container = json!({"name": "app", "image": "app:2", "env": [{"name": "A", "value": "b"}]});
    let pod = json!({"containers": [container], "terminationGracePeriodSeconds": 5});
    let annotations = json!({"kubernetes.io/change-cause": "second", "added": "later"});
    let second =
        json!({"metadata": {"annotations": annotations}, "spec": {"template": {"spec": pod}}});
    patch(cluster, &path, second).await;
    observed(2).await;
}

/// Opens the confirmation for a menu entry.
fn review(screen: &mut Screen, (view, row): (&str, &str), entry: &str, lines: &[&str]) {
    block_in_place(|| {
        screen.row(view, row);
        screen.choose(entry);
        // The ways are listed if the menu was opened before everything was read.
        let is_listed = |text: &str| text.contains("▶ previous") || text.contains("▶ OLM");
        screen.wait_until("the dialog", |text| is_answerable(text) || is_listed(text));
        if is_listed(&screen.text()) {
            screen.send("\r");
        }
        screen.show_details();
        lines.iter().for_each(|line| screen.wait_in_dialog(line));
    });
}

fn confirm(screen: &mut Screen, outcome: &str) {
    block_in_place(|| {
        screen.proceed();
        screen.wait_tray(outcome);
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_and_a_manual_job_are_those_of_kubectl() {
    const KINDS: [&str; 3] = ["deployments", "statefulsets", "daemonsets"];
    let Some(assets) = assets(&["kube-controller-manager"]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    let cluster = cluster.with_controller_manager().await;
    for plural in KINDS {
        for owner in ["ours", "theirs"] {
            roll_out_twice(&cluster, plural, &format!("{owner}-{plural}")).await;
        }
    }
    let pod = json!({"restartPolicy": "Never", "containers": [super::container()]});
    let job = json!({"metadata": {"labels": {"a": "b"}, "annotations": {"c": "d"}}, "spec": {"template": {"spec": pod}}});
    let spec = json!({"schedule": "0 3 29 2 *", "suspend": true, "concurrencyPolicy": "Forbid", "jobTemplate": job});
    let cron_job = json!({"metadata": {"name": "nightly"}, "spec": spec});
    cluster.create(&format!("{BATCH}/cronjobs"), cron_job).await;
    let (mut screen, _state) = console(&cluster, "admin");

    let lines = [
        "returns from revision 2 to revision 1",
        "image: app:2 → app:1",
        "terminationGracePeriodSeconds: 5 → 30",
        "the server would accept it",
    ];
    for plural in KINDS {
        let name = format!("ours-{plural}");
        review(&mut screen, (plural, &name), "undo the rollout", &lines);
        confirm(
            &mut screen,
            &format!("{name} was rolled back to revision 1"),
        );
        let ours = get(&cluster, &format!("{APPS}/{plural}/{name}")).await;
        assert_eq!(
            ours["spec"]["template"]["spec"]["containers"][0]["image"],
            "app:1"
        );
        let twin = format!("{plural}/theirs-{plural}");
        if kubectl(&cluster, &["rollout", "undo", &twin, "-n", "media"]).is_some() {
            let theirs = get(&cluster, &format!("{APPS}/{twin}")).await;
            let [ours, theirs] = [ours, theirs].map(|workload| {
                let notes = &workload["metadata"]["annotations"];
                let fields = [
                    &workload["spec"],
                    &notes["kubernetes.io/change-cause"],
                    &notes["added"],
                ];
                json!(fields).to_string().replace("theirs-", "ours-")
            });
            assert_eq!(ours, theirs);
        }
    }

    let row = ("cronjobs", "nightly");
    review(&mut screen, row, "run it once now", &["it is suspended"]);
    confirm(&mut screen, "nightly-manual-");
    let jobs = format!("{BATCH}/jobs");
    until("the Job", async || {
        let list = get(&cluster, &jobs).await;
        list["items"]
            .get(0)
            .map(drop)
            .ok_or_else(|| list.to_string())
    })
    .await;
    let ours = get(&cluster, &jobs).await["items"][0].clone();
    if let Some(theirs) = by_kubectl(&cluster, "create job twin --from=cronjob/nightly") {
        for field in [
            "/metadata/annotations",
            "/metadata/labels",
            "/metadata/ownerReferences",
            "/spec/template/spec",
        ] {
            assert_eq!(ours.pointer(field), theirs.pointer(field), "{field}");
        }
    }
    // The CronJob controller does not count that Job as active.
    let name = ours["metadata"]["name"].as_str().unwrap();
    let active = format!("Job {name} is still active");
    review(&mut screen, row, "run it once now", &[&active]);
    block_in_place(|| screen.send(ESC));
}

/// Installs a CRD of OLM, creates the object, and sets its status.
async fn install(cluster: &Cluster, object: Value) {
    let kind = object["kind"].as_str().unwrap();
    let plural = format!("{}s", kind.to_lowercase());
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let version = json!({"name": "v1alpha1", "served": true, "storage": true, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": schema}});
    let definition = json!({
        "metadata": {"name": format!("{plural}.operators.coreos.com")},
        "spec": {"group": "operators.coreos.com", "scope": "Namespaced", "names": {"plural": plural, "kind": kind}, "versions": [version]},
    });
    let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    cluster.create(definitions, definition).await;
    let all = format!("{OLM}/{plural}");
    until(kind, async || {
        cluster.request("POST", &all, JSON, &object).await
    })
    .await;
    let name = object["metadata"]["name"].as_str().unwrap();
    let status = json!({"status": object["status"]});
    patch(cluster, &format!("{all}/{name}/status"), status).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_install_plan_is_approved_only_as_shown() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    install(&cluster, install_plan("lvms")).await;
    install(&cluster, subscription("lvms")).await;

    let (mut screen, _state) = console(&cluster, "admin");
    let path = format!("{OLM}/installplans/lvms");
    let row = ("installplans", "lvms");
    let entry = "approve the InstallPlan";
    review(&mut screen, row, entry, &["installs CSV helper.v0.3.0"]);
    let other = json!({"spec": {"clusterServiceVersionNames": ["lvms-operator.v2.0.0"]}});
    patch(&cluster, &path, other).await;
    block_in_place(|| screen.proceed_until_stopped("changed since it was shown"));
    assert_eq!(get(&cluster, &path).await["spec"]["approved"], false);

    review(
        &mut screen,
        row,
        entry,
        &["installs CSV lvms-operator.v2.0.0"],
    );
    confirm(&mut screen, "is approved and waits for OLM");
    assert_eq!(get(&cluster, &path).await["spec"]["approved"], true);
    let failed = json!({"type": "Installed", "status": "False", "message": "a CRD conflicts"});
    let status = json!({"status": {"phase": "Failed", "conditions": [failed]}});
    patch(&cluster, &format!("{path}/status"), status).await;
    block_in_place(|| screen.wait_tray("is Failed: a CRD conflicts"));

    let rule =
        json!({"apiGroups": [""], "resources": ["nodes", "pods"], "verbs": ["list", "watch"]});
    let role = "/apis/rbac.authorization.k8s.io/v1/clusterroles/reads";
    patch(&cluster, role, json!({"rules": [rule]})).await;
    let (mut screen, _state) = console(&cluster, "reader");
    block_in_place(|| {
        screen.send("0");
        screen.wait("○ operator upgrades not checked: Subscription:");
    });
}
