//! A workload on a new volume, while the volume of its former PVC is kept.

use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};
use redbutton::internal::insight::incidents::Severity;

const PV: &str = "PersistentVolume";
const PVC: &str = "PersistentVolumeClaim";

fn volume(pvc_uid: &str, phase: &str, seconds: i64) -> Value {
    json!({
        "spec": {
            "capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Retain",
            "claimRef": {"namespace": "shop", "name": "data", "uid": pvc_uid},
        },
        "status": {"phase": phase, "lastPhaseTransitionTime": ago(seconds)},
    })
}

fn replaced() -> Cluster {
    let pvc = json!({"spec": {"volumeName": "new"}, "status": {"phase": "Bound"}});
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    let bound = volume("PersistentVolumeClaim-data", "Bound", 500);
    Cluster::healthy()
        .add("v1", PVC, "data", pvc)
        .add("v1", PV, "new", bound)
        .add("v1", PV, "old", volume("former", "Released", 600))
        .patch("Pod", "api-1-a", json!({"spec": {"volumes": volumes}}))
}

fn annotated(name: &str, value: &str) -> Value {
    json!({"metadata": {"annotations": {name: value}}})
}

#[test]
fn the_incident_names_the_last_volume_and_both_ways_out() {
    let cluster = replaced().add("v1", PV, "ancient", volume("first", "Released", 3000));
    let cause = cluster.assert_one_incident("volume-replaced", "PersistentVolume/old");
    let advice = cause.fix.steps.join("\n");
    for command in ["volumes rebind old", "volumes free old"] {
        assert!(advice.contains(command), "{advice}");
    }
    let workload = cluster.diagnose("Deployment", "api");
    assert!(workload.fault && workload.causes[0].id == "volume-replaced");
    assert!(!cluster.diagnose("Deployment", "web").fault);
}

#[test]
fn a_volume_that_was_replaced_on_purpose_or_is_scratch_is_no_incident() {
    for (kind, name, patch) in [
        (PV, "old", annotated("redbutton.io/displaced", "former")),
        (PV, "new", annotated("redbutton.io/rebound", "shop/data")),
        (PVC, "data", annotated("redbutton.io/keep", "false")),
        (PV, "old", json!({"spec": {"claimRef": {"name": "other"}}})),
        ("Pod", "api-1-a", json!({"spec": {"volumes": null}})),
    ] {
        replaced().patch(kind, name, patch).assert_no_incidents();
    }
}

#[test]
fn the_mark_of_an_earlier_displacement_does_not_hide_a_new_loss() {
    replaced()
        .patch(PV, "old", annotated("redbutton.io/displaced", "earlier"))
        .assert_one_incident("volume-replaced", "PersistentVolume/old");
}

#[test]
fn a_new_ephemeral_volume_is_no_incident() {
    let name = "api-1-a-tmp";
    let owner = json!({"apiVersion": "v1", "kind": "Pod", "name": "api-1-a", "uid": "Pod-api-1-a"});
    let claim = json!({"spec": {"claimRef": {"name": name}}});
    let volumes = json!([{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": {}}}}]);
    let cluster = replaced()
        .patch(PVC, "data", json!({"metadata": {"name": name}}))
        .patch(PV, "old", claim.clone())
        .patch(PV, "new", claim)
        .patch("Pod", "api-1-a", json!({"spec": {"volumes": volumes}}));
    cluster.assert_one_incident("volume-replaced", "PersistentVolume/old");
    let owned = json!({"metadata": {"ownerReferences": [owner]}});
    cluster.patch(PVC, name, owned).assert_no_incidents();
}

#[test]
fn a_terminating_pvc_leads_with_the_rebind_only_if_its_volume_is_kept() {
    let deleted = json!({"metadata": {"deletionTimestamp": ago(900), "finalizers": ["kubernetes.io/pvc-protection"]}});
    for (policy, first) in [
        ("Retain", "volumes rebind shop/data"),
        ("Delete", "volumes keep shop/data"),
    ] {
        let cluster = replaced()
            .without(PV, "old")
            .patch(PVC, "data", deleted.clone());
        let cluster = cluster.patch(
            PV,
            "new",
            json!({"spec": {"persistentVolumeReclaimPolicy": policy}}),
        );
        let cause = cluster.diagnose(PVC, "data").causes.remove(0);
        assert_eq!(cause.id, "pvc-protection-in-use");
        assert!(cause.fix.summary.contains(first), "{cause:#?}");
        assert_eq!(
            cause.fix.steps.concat().contains("can lose all data"),
            policy == "Delete"
        );
    }
}

#[test]
fn a_missing_pvc_with_a_kept_volume_leads_with_the_rebind() {
    let message = r#"0/1 nodes are available: persistentvolumeclaim "data" not found."#;
    let condition = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
    let pending = json!({"spec": {"nodeName": null}, "status": {"phase": "Pending", "conditions": [condition], "containerStatuses": null}});
    let cluster = replaced()
        .without(PVC, "data")
        .without(PV, "new")
        .patch("Pod", "api-1-a", pending);
    let cause = cluster.diagnose("Pod", "api-1-a").causes.remove(0);
    assert_eq!(cause.id, "pvc-missing");
    assert!(
        cause.title.contains("its data is kept on PV old"),
        "{cause:#?}"
    );
    assert!(
        cause.fix.summary.contains("volumes rebind shop/data"),
        "{cause:#?}"
    );
}

fn just_deleted() -> Cluster {
    let deleted =
        json!({"deletionTimestamp": ago(1), "finalizers": ["kubernetes.io/pvc-protection"]});
    replaced().patch(PVC, "data", json!({"metadata": deleted}))
}

fn at_risk() -> Cluster {
    just_deleted().without(PV, "old").patch(
        PV,
        "new",
        json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}}),
    )
}

#[test]
fn a_pruned_pvc_in_use_is_one_critical_incident_at_once() {
    let pvc = |status: &str| json!([{"kind": PVC, "namespace": "shop", "name": "data", "status": status, "requiresPruning": true}]);
    let sync = json!({"phase": "Succeeded", "operation": {"sync": {"autoHealAttemptsCount": 5}}, "syncResult": {"revision": "1234567", "resources": pvc("Pruned")}});
    let app = json!({"spec": {"destination": {"server": "https://kubernetes.default.svc", "namespace": "shop"}},
        "status": {"sync": {"status": "OutOfSync"}, "health": {"status": "Progressing"}, "resources": pvc("OutOfSync"), "operationState": sync}});
    let cluster = at_risk().add("argoproj.io/v1alpha1", "Application", "birch", app);
    let incidents = cluster.scan().incidents;
    assert!(
        matches!(&incidents[..], [it] if it.severity == Severity::Critical),
        "{incidents:#?}"
    );
    for (kind, name) in [(PVC, "data"), ("Pod", "api-1-a"), ("Application", "birch")] {
        let cause = cluster.diagnose(kind, name).causes.remove(0);
        assert!(
            cause.title.contains("was pruned by Argo CD app birch"),
            "{cause:#?}"
        );
        assert!(
            cause.fix.summary.contains("volumes keep shop/data"),
            "{cause:#?}"
        );
    }
}

#[test]
fn a_pvc_that_goes_with_its_pod_is_no_fault() {
    let cluster = at_risk().patch(
        "Pod",
        "api-1-a",
        json!({"metadata": {"deletionTimestamp": ago(1)}}),
    );
    assert!(!cluster.diagnose(PVC, "data").fault);
}

#[test]
fn an_interrupted_rebind_is_one_incident_that_names_the_volume_with_the_data() {
    for cluster in [replaced(), just_deleted()] {
        let cluster = cluster.patch(PV, "old", volume("", "Available", 5)).patch(
            PV,
            "old",
            annotated("redbutton.io/rebound", "shop/data"),
        );
        let cause = cluster.assert_one_incident("rebind-unfinished", "PersistentVolume/old");
        assert!(cause.fix.summary.contains("volumes rebind old"));
        assert_eq!(cluster.diagnose(PVC, "data").causes[0].id, cause.id);
    }
}

#[test]
fn a_terminating_namespace_is_a_critical_incident_at_once_unless_its_volumes_are_kept() {
    let deleted = json!({"metadata": {"namespace": null, "deletionTimestamp": ago(1)}, "status": {"phase": "Terminating"}});
    let kept = || {
        replaced()
            .without(PV, "old")
            .add("v1", "Namespace", "shop", deleted.clone())
    };
    kept().assert_no_incidents();
    let cluster = kept().patch(
        PV,
        "new",
        json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}}),
    );
    let cause = cluster.assert_one_incident("namespace-deletes-pvcs", "Namespace/shop");
    assert!(
        cause.fix.summary.contains("volumes keep shop/data"),
        "{cause:#?}"
    );
    assert_eq!(cluster.scan().incidents[0].severity, Severity::Critical);
}

#[test]
fn a_kept_pv_that_is_deleted_in_use_leads_with_the_rebind() {
    let deleted = json!({"metadata": {"deletionTimestamp": ago(1), "finalizers": ["kubernetes.io/pv-protection"]}});
    let cluster = replaced().without(PV, "old").patch(PV, "new", deleted);
    let cause = cluster.assert_one_incident("finalizer-stuck", "PersistentVolume/new");
    assert!(
        cause.fix.summary.contains("volumes rebind new"),
        "{cause:#?}"
    );
}
