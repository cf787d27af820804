//! Deletions that wait for the guard, in the words of Kubernetes 1.34 and Argo CD 3.4.

use redbutton::internal::insight::{diagnosis::Cause, incidents::Severity};
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

const CAUSE: &str = "waits-for-guard";
const PV: &str = "PersistentVolume";
const PVC: &str = "PersistentVolumeClaim";
const APP: &str = "Application";
const KEEP_BOTH: &str = "`redbutton volumes keep shop/data shop/wal`";
const POLICIES: [&str; 2] = [
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
];

fn denial(resource: &str, name: &str, policy: &str, message: &str) -> String {
    format!(
        "{resource} \"{name}\" is forbidden: ValidatingAdmissionPolicy 'redbutton-guard-{policy}' with binding 'redbutton-guard-{policy}' denied request: {message}"
    )
}

fn refusal(pvc: &str) -> String {
    let message = format!(
        "this would delete the data of PVC shop/{pvc}. Keep its volume first: redbutton volumes keep shop/{pvc}"
    );
    denial("persistentvolumeclaims", pvc, "pvcs", &message)
}

fn with_pvc(cluster: Cluster, name: &str) -> Cluster {
    let pv = json!({
        "spec": {
            "capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Delete",
            "claimRef": {"namespace": "shop", "name": name, "uid": format!("{PVC}-{name}")},
        },
        "status": {"phase": "Bound"},
    });
    let pvc = json!({"spec": {"volumeName": format!("pv-{name}")}, "status": {"phase": "Bound"}});
    cluster
        .add("v1", PV, &format!("pv-{name}"), pv)
        .add("v1", PVC, name, pvc)
}

fn with_policies(cluster: Cluster, name: &str) -> Cluster {
    POLICIES.into_iter().fold(cluster, |cluster, kind| {
        let policy = json!({"metadata": {"namespace": null}, "spec": {}});
        cluster.add("admissionregistration.k8s.io/v1", kind, name, policy)
    })
}

fn guarded() -> Cluster {
    let cluster = ["data", "wal", "other"]
        .into_iter()
        .fold(Cluster::healthy(), with_pvc);
    with_policies(cluster, "redbutton-guard-pvcs")
}

fn kept(cluster: Cluster, pvcs: &[&str]) -> Cluster {
    pvcs.iter().fold(cluster, |cluster, pvc| {
        cluster.patch(
            PV,
            &format!("pv-{pvc}"),
            json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}}),
        )
    })
}

fn resource(name: &str, is_pruned: bool) -> Value {
    let status = if is_pruned { "OutOfSync" } else { "Synced" };
    json!({"version": "v1", "kind": PVC, "namespace": "shop", "name": name, "status": status, "requiresPruning": is_pruned})
}

fn with_app(cluster: Cluster, status: Value) -> Cluster {
    let spec = json!({
        "source": {"repoURL": "https://git.example.com/apps.git", "path": "store"},
        "destination": {"server": "https://kubernetes.default.svc", "namespace": "shop"},
        "syncPolicy": {"automated": {"prune": true, "selfHeal": true}},
    });
    let usual = json!({"sync": {"status": "OutOfSync", "revision": "b".repeat(40)}, "health": {"status": "Healthy"}});
    cluster
        .add(
            "argoproj.io/v1alpha1",
            APP,
            "store",
            json!({"spec": spec, "status": usual}),
        )
        .patch(APP, "store", json!({"status": status}))
}

/// A sync that has failed on one object.
fn sync(phase: &str, (kind, name): (&str, &str), error: &str, resources: Value) -> Cluster {
    let revision = "b".repeat(40);
    let message = format!("one or more objects failed to apply, reason: {error}");
    let result = json!({"kind": kind, "namespace": "shop", "name": name, "status": "SyncFailed", "hookPhase": "Failed", "message": error});
    let condition = json!({"type": "SyncError", "message": format!("Failed last sync attempt to [{revision}]: {message}")});
    with_app(
        guarded(),
        json!({
            "resources": resources,
            "conditions": Vec::from_iter((phase == "Failed").then_some(condition)),
            "operationState": {
                "phase": phase, "message": message, "retryCount": 3, "startedAt": ago(600), "finishedAt": ago(10),
                "operation": {"initiatedBy": {"automated": true}, "sync": {"prune": true, "revision": revision}},
                "syncResult": {"revision": revision, "resources": [result]},
            },
        }),
    )
}

/// `wal` is in a later wave, so only `data` was refused.
fn prune(phase: &str) -> Cluster {
    let resources = json!([
        resource("data", true),
        resource("wal", true),
        resource("other", false)
    ]);
    sync(phase, (PVC, "data"), &refusal("data"), resources)
}

fn owned(cluster: Cluster, pvc: &str, api: &str, kind: &str, name: &str) -> Cluster {
    let owner =
        json!({"apiVersion": api, "kind": kind, "name": name, "uid": format!("{kind}-{name}")});
    cluster.patch(PVC, pvc, json!({"metadata": {"ownerReferences": [owner]}}))
}

fn in_foreground() -> Value {
    json!({"metadata": {"deletionTimestamp": ago(900), "finalizers": ["foregroundDeletion"]}})
}

#[track_caller]
fn assert_step(cluster: &Cluster, root: &str, step: &str) -> Cause {
    let cause = cluster.assert_one_incident(CAUSE, root);
    assert!(cause.fix.summary.contains(step), "{cause:#?}");
    assert_eq!(cluster.scan().incidents[0].severity, Severity::Warning);
    let keeps = cause.fix.steps.iter().any(|it| it.contains("volumes keep"));
    assert_eq!(keeps, step.contains("volumes keep"), "{cause:#?}");
    cause
}

#[test]
fn a_prune_keeps_all_its_volumes_first_and_then_takes_the_step_that_is_left() {
    for (phase, last_step) in [
        ("Running", "Wait for Argo CD's next retry"),
        ("Failed", "argocd app sync store --prune"),
    ] {
        let cause = assert_step(&prune(phase), "Application/store", KEEP_BOTH);
        assert!(
            cause.title.contains("PVCs shop/data, shop/wal is safe"),
            "{cause:#?}"
        );
        assert!(
            cause
                .fix
                .steps
                .iter()
                .any(|step| step.contains("revert its commit"))
        );
        assert_eq!(
            prune(phase).diagnose(PVC, "wal").causes[0].title,
            cause.title
        );
        assert!(!prune(phase).diagnose(PVC, "other").fault);

        assert_step(
            &kept(prune(phase), &["data"]),
            "Application/store",
            "`redbutton volumes keep shop/wal`",
        );
        assert_step(
            &kept(prune(phase), &["data", "wal"]),
            "Application/store",
            last_step,
        );
    }
}

#[test]
fn a_prune_that_git_has_taken_back_is_no_incident() {
    let status = json!({"sync": {"status": "Synced", "revision": "c".repeat(40)}, "resources": [resource("data", false)]});
    prune("Failed")
        .patch(APP, "store", json!({"status": status}))
        .assert_no_incidents();
}

#[test]
fn force_with_replace_waits_for_its_own_pvc_and_is_synced_again_without_pruning() {
    let error = format!("error when deleting \"/dev/shm/1\": {}", refusal("data"));
    let manual = json!({"spec": {"syncPolicy": null}});
    let resources = json!([resource("data", false), resource("wal", false)]);
    let cluster = sync("Failed", (PVC, "data"), &error, resources).patch(APP, "store", manual);
    assert_step(
        &cluster,
        "Application/store",
        "`redbutton volumes keep shop/data`",
    );
    assert_step(
        &kept(cluster, &["data"]),
        "Application/store",
        "argocd app sync store`",
    );
}

#[test]
fn a_pruned_namespace_waits_for_all_its_volumes() {
    let message = "this would delete the data of PVC shop/data. Keep the volumes first: redbutton volumes keep";
    let resources = json!([{"kind": "Namespace", "name": "shop", "status": "OutOfSync", "requiresPruning": true}]);
    let cluster = sync(
        "Running",
        ("Namespace", "shop"),
        &denial("namespaces", "shop", "namespaces", message),
        resources,
    );
    let cluster = kept(cluster, &["other"]).add(
        "v1",
        "Namespace",
        "shop",
        json!({"metadata": {"namespace": null}}),
    );
    assert_step(&cluster, "Application/store", KEEP_BOTH);
    let exempt = json!({"metadata": {"labels": {"redbutton.io/keep": "false"}}});
    assert_step(
        &cluster.patch(PVC, "wal", exempt),
        "Application/store",
        "`redbutton volumes keep`",
    );
}

#[test]
fn a_cascade_also_waits_for_the_pvcs_of_its_resources() {
    let status = json!({
        "conditions": [{"type": "DeletionError", "message": refusal("data")}],
        "resources": [resource("data", false), resource("other", false), {"kind": "ConfigMap", "namespace": "shop", "name": "db"}],
    });
    let deleted = json!({"metadata": {"deletionTimestamp": ago(900), "finalizers": ["resources-finalizer.argocd.argoproj.io"]}});
    let stays =
        json!({"metadata": {"annotations": {"argocd.argoproj.io/sync-options": "Delete=false"}}});
    let cluster = with_app(owned(guarded(), "wal", "v1", "ConfigMap", "db"), status)
        .add("v1", "ConfigMap", "db", in_foreground())
        .patch(APP, "store", deleted)
        .patch(PVC, "other", stays);
    assert_step(&cluster, "Application/store", KEEP_BOTH);
    assert_step(
        &kept(cluster, &["data", "wal"]),
        "Application/store",
        "next refresh",
    );
}

#[test]
fn a_terminating_namespace_is_safe_only_while_the_guard_refuses() {
    let condition = json!({
        "type": "NamespaceDeletionContentFailure", "status": "True",
        "message": format!("Failed to delete all resource types, 1 remaining: {}", refusal("data")),
    });
    let namespace = |conditions: Value| {
        let status = json!({"phase": "Terminating", "conditions": conditions});
        let namespace = json!({"metadata": {"namespace": null, "deletionTimestamp": ago(900)}, "status": status});
        kept(guarded(), &["other"]).add("v1", "Namespace", "shop", namespace)
    };
    let cluster = namespace(json!([condition]));
    assert_step(&cluster, "Namespace/shop", KEEP_BOTH);
    assert_step(
        &kept(cluster.clone(), &["data", "wal"]),
        "Namespace/shop",
        "within a minute",
    );

    // These policies differ from the guard's, and have not refused anything.
    namespace(json!([])).assert_one_incident("namespace-deletes-pvcs", "Namespace/shop");
    let removed = with_policies(cluster, "another").without(POLICIES[1], "redbutton-guard-pvcs");
    removed.assert_one_incident("namespace-deletes-pvcs", "Namespace/shop");
}

#[test]
fn pvcs_that_have_outlived_their_owners_are_one_incident_until_they_are_kept() {
    let cluster = owned(guarded(), "data", "apps/v1", "Deployment", "gone");
    let cluster = owned(cluster, "wal", "v1", "Service", "web").patch(
        "Service",
        "web",
        json!({"metadata": {"uid": "new"}}),
    );
    let cause = assert_step(&cluster, "PersistentVolumeClaim/data", KEEP_BOTH);
    assert!(
        cause.fix.steps[1].contains("remove metadata.ownerReferences"),
        "{cause:#?}"
    );
    kept(cluster, &["data", "wal"]).assert_no_incidents();
}

#[test]
fn an_owner_that_is_deleted_in_the_foreground_has_no_stuck_finalizer() {
    let cluster =
        owned(guarded(), "data", "v1", "Service", "web").patch("Service", "web", in_foreground());
    assert_step(
        &cluster,
        "PersistentVolumeClaim/data",
        "`redbutton volumes keep shop/data`",
    );
    assert_step(
        &kept(cluster, &["data"]),
        "PersistentVolumeClaim/data",
        "17 minutes",
    );
}

#[test]
fn a_stateful_set_that_is_scaled_up_again_waits_for_the_pvc_of_its_former_pod() {
    let set = json!({
        "spec": {
            "replicas": 1, "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
        },
        "status": {"replicas": 0},
    });
    let cluster = owned(
        with_pvc(guarded(), "data-db-0"),
        "data-db-0",
        "v1",
        "Pod",
        "db-0",
    )
    .add("apps/v1", "StatefulSet", "db", set);
    assert_step(
        &cluster,
        "PersistentVolumeClaim/data-db-0",
        "`redbutton volumes keep shop/data-db-0`",
    );
}

#[test]
fn an_owner_that_may_exist_an_exempt_pvc_and_a_cluster_without_the_guard_are_no_incident() {
    let orphan = || owned(guarded(), "data", "apps/v1", "Deployment", "gone");
    let two_owners = json!([
        {"apiVersion": "apps/v1", "kind": "Deployment", "name": "gone", "uid": "gone"},
        {"apiVersion": "v1", "kind": "Service", "name": "web", "uid": "Service-web"},
    ]);
    for cluster in [
        guarded(),
        owned(guarded(), "data", "apps/v1", "Deployment", "web"),
        owned(guarded(), "data", "example.com/v1", "Database", "not-read"),
        owned(
            with_pvc(guarded(), "job-cache"),
            "job-cache",
            "v1",
            "Pod",
            "job",
        ),
        orphan().patch(
            PVC,
            "data",
            json!({"metadata": {"ownerReferences": two_owners}}),
        ),
        orphan().patch(
            PVC,
            "data",
            json!({"metadata": {"labels": {"redbutton.io/keep": "false"}}}),
        ),
        orphan().without(POLICIES[1], "redbutton-guard-pvcs"),
    ] {
        cluster.assert_no_incidents();
    }
}

#[test]
fn the_message_alone_gives_the_step_if_the_volume_was_not_read() {
    let unread = prune("Failed").without(PV, "pv-data").without(PV, "pv-wal");
    assert_step(
        &unread,
        "Application/store",
        "`redbutton volumes keep shop/data`",
    );
}

#[test]
fn a_sync_that_takes_retain_is_fixed_in_git() {
    let message = "this would take Retain from the kept PV pv-data. To stop keeping volumes: redbutton volumes unkeep";
    let error = format!(
        "error when patching \"/dev/shm/1\": {}",
        denial("persistentvolumes", "pv-data", "retain", message)
    );
    for phase in ["Running", "Failed"] {
        let resources = json!([{"kind": PV, "name": "pv-data", "status": "OutOfSync"}]);
        let cluster = kept(sync(phase, (PV, "pv-data"), &error, resources), &["data"]);
        let cause = cluster.assert_one_incident("sync-takes-retain", "PersistentVolume/pv-data");
        assert!(
            cause
                .fix
                .summary
                .contains("Retain in the manifest of PV pv-data"),
            "{cause:#?}"
        );
    }
}
