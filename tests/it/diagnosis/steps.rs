//! Titles and steps that depend on the kind and the state of an object, and on the values that exist.

use std::collections::BTreeSet;

use redbutton::internal::insight::diagnosis::{Cause, CheckResult};
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago, storage::PVC, wording};

const HOSTNAME: &str = "kubernetes.io/hostname";

#[track_caller]
fn assert_has(text: &str, phrases: &[&str]) {
    for phrase in phrases {
        assert!(text.contains(phrase), "no `{phrase}` in: {text}");
    }
}

#[test]
fn the_check_of_the_suite_rejects_vague_steps_and_repeated_names() {
    let names = BTreeSet::from(["web", "n1", "n1.example.org"]);
    for (step, is_specific) in [
        ("Make n1.example.org available to the pod again", false),
        ("Restore node n1", false),
        ("Correct spec.nodeSelector", false),
        ("Raise resources.limits.memory of web", false),
        ("Run `oc get pods`", false),
        ("Raise resources.limits.memory of Deployment web", true),
        ("Correct line 4 of a.conf in ConfigMap web", true),
        ("Run `oc adm uncordon n1`", true),
    ] {
        assert_eq!(wording::is_specific(step, &names), is_specific, "{step}");
    }
    for (title, repeats) in [
        ("web: web is OOMKilled", true),
        ("web rejects the args of web", true),
        ("web: Ingress web has no address", true),
        ("Ingress web routes to Service web", false),
        ("web exits: cannot start web here", false),
    ] {
        let quotes = ["cannot start web here"];
        assert_eq!(wording::repeats(title, "web", &quotes), repeats, "{title}");
    }
}

/// Leaves the pod of `web` unscheduled, with this patch to its spec and this reason.
fn unscheduled(cluster: Cluster, spec: &Value, reason: &str) -> Cluster {
    let message = format!("0/1 nodes are available: 1 {reason}.");
    let condition = json!({"type": "PodScheduled", "status": "False", "message": message, "lastTransitionTime": ago(900)});
    let status = json!({"phase": "Pending", "conditions": [condition], "containerStatuses": null});
    let labels = json!({HOSTNAME: "n1", "example.org/disk": "hdd"});
    cluster
        .patch("Node", "n1", json!({"metadata": {"labels": labels}}))
        .patch(
            "Pod",
            "web-1-a",
            json!({"spec": {"nodeName": null}, "status": status}),
        )
        .patch("Pod", "web-1-a", json!({"spec": spec}))
        .patch(
            "Deployment",
            "web",
            json!({"spec": {"template": {"spec": spec}}}),
        )
        .patch("Deployment", "web", json!({"status": {"readyReplicas": 0}}))
}

#[test]
fn a_selector_is_shown_with_the_labels_that_exist_and_in_the_template() {
    let step = |spec: Value| {
        let reason = "node(s) didn't match Pod's node affinity/selector";
        let cluster = unscheduled(Cluster::healthy(), &spec, reason);
        let cause = cluster.assert_one_incident("node-selector-mismatch", "Deployment/web");
        cause.fix.summary
    };
    assert_has(
        &step(json!({"nodeSelector": {"example.org/disk": "ssd", "gpu": "yes"}})),
        &[
            "spec.template.spec.nodeSelector of Deployment web",
            "the nodes have example.org/disk=hdd; no node has the label gpu",
        ],
    );
    let required = json!({"requiredDuringSchedulingIgnoredDuringExecution": terms("disk", "hdd")});
    assert_has(
        &step(json!({"affinity": {"nodeAffinity": required}})),
        &[
            "spec.template.spec.affinity.nodeAffinity of Deployment web",
            "no node has the label disk, but there is example.org/disk=hdd",
        ],
    );
}

fn terms(key: &str, value: &str) -> Value {
    json!({"nodeSelectorTerms": [{"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]}]})
}

fn with_bound_pvc(cluster: Cluster, host: &str) -> Cluster {
    let volume = json!({"spec": {
        "persistentVolumeReclaimPolicy": "Retain", "storageClassName": "fast", "local": {"path": "/srv/files"},
        "nodeAffinity": {"required": terms(HOSTNAME, host)},
        "claimRef": {"namespace": "shop", "name": "files", "uid": format!("{PVC}-files")},
    }, "status": {"phase": "Bound"}});
    let claim = json!({
        "spec": {"storageClassName": "fast", "volumeName": "disk-a", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "5Gi"}}},
        "status": {"phase": "Bound", "capacity": {"storage": "5Gi"}},
    });
    cluster
        .add("v1", "PersistentVolume", "disk-a", volume)
        .add("v1", PVC, "files", claim)
}

fn pinned_to(host: &str) -> Cluster {
    let spec = json!({"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "files"}}]});
    let reason = "node(s) didn't match PersistentVolume's node affinity";
    unscheduled(with_bound_pvc(Cluster::healthy(), host), &spec, reason)
}

#[test]
fn a_pv_for_no_node_is_corrected_before_its_data_is_given_up() {
    let cause = |host| {
        pinned_to(host).assert_one_incident("pv-node-affinity-conflict", "PersistentVolume/disk-a")
    };
    let near = cause("n1.example.org");
    assert_has(&near.title, &["n1.example.org, but no node has"]);
    assert_has(
        &near.fix.steps[0],
        &["If the data is on n1, recreate PV disk-a", "(now Retain)"],
    );
    assert_has(&near.fix.steps[1], &["Warning: this can lose"]);
    let gone = cause("n2");
    assert_has(
        &gone.fix.summary,
        &[
            "Bring back the node",
            "the nodes have kubernetes.io/hostname=n1",
        ],
    );
}

#[test]
fn a_pv_on_a_node_that_exists_is_not_given_up() {
    let steps = |cluster: Cluster| {
        let causes = cluster.diagnose("Deployment", "web").causes;
        let mut causes = causes.into_iter();
        let cause = causes.find(|cause| cause.id == "pv-node-affinity-conflict");
        let steps = cause.unwrap().fix.steps;
        assert!(!steps.concat().contains("backup"), "{steps:?}");
        steps
    };
    let other = json!({"metadata": {"labels": {HOSTNAME: "n2"}}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
    let cluster = || pinned_to("n2").add("v1", "Node", "n2", other.clone());
    let cordoned = cluster().patch("Node", "n2", json!({"spec": {"unschedulable": true}}));
    assert_has(&steps(cordoned)[0], &["oc adm uncordon n2"]);
    let selector = json!({"spec": {"nodeSelector": {HOSTNAME: "n1"}}});
    assert_has(
        &steps(cluster().patch("Pod", "web-1-a", selector))[0],
        &["Let the pod run on n2", "spec.template.spec.nodeSelector"],
    );
}

#[test]
fn a_missing_object_is_shown_with_those_that_exist() {
    let step = |wanted: &str| {
        let spec =
            json!({"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": wanted}}]});
        let reason = format!("persistentvolumeclaim \"{wanted}\" not found");
        let cluster = unscheduled(with_bound_pvc(Cluster::healthy(), "n1"), &spec, &reason);
        cluster
            .diagnose("Deployment", "web")
            .causes
            .remove(0)
            .fix
            .summary
    };
    assert_has(
        &step("uploads"),
        &[
            "spec.template.spec.volumes of Deployment web",
            "The names that exist are files",
        ],
    );
    assert_has(
        &step("filez"),
        &["Check whether PVC files, which exists, was meant"],
    );
}

/// Returns the cause of an Application whose sync the API server refuses with this error.
fn refused(cluster: Cluster, error: &str) -> Cause {
    let app = json!({
        "spec": {"source": {"path": "apps/store"}, "destination": {"namespace": "shop"}},
        "status": {
            "sync": {"status": "OutOfSync"}, "health": {"status": "Healthy"},
            "operationState": {"phase": "Failed", "message": format!("one or more objects failed to apply, reason: {error}")},
        },
    });
    let cluster = cluster.add("argoproj.io/v1alpha1", "Application", "store", app);
    cluster.diagnose("Application", "store").causes.remove(0)
}

#[test]
fn a_bound_pvc_keeps_its_live_value_and_is_never_replaced() {
    let start = "PersistentVolumeClaim \"files\" is invalid: spec: Forbidden: spec is immutable after creation except resources.requests for bound claims";
    let bound = || with_bound_pvc(Cluster::healthy(), "n1");
    for (difference, live) in [
        (
            "\n- \"StorageClassName\": \"fast\",\n+ \"StorageClassName\": null,",
            "(spec.storageClassName: fast)",
        ),
        (
            "\n-\u{a0}\tVolumeName: \"disk-a\",\n+\u{a0}\tVolumeName: \"\",",
            "(spec.volumeName: disk-a)",
        ),
        (
            "\n-  \"ReadWriteOnce\"\n+  \"ReadWriteMany\"",
            "(spec.accessModes: ReadWriteOnce)",
        ),
        ("", "(spec.storageClassName: fast; "),
    ] {
        let fix = refused(bound(), &format!("{start}{difference}")).fix;
        assert_has(&fix.summary, &["PVC files", live]);
        assert_has(&fix.steps[1], &["Do not replace the PVC"]);
        assert_eq!(fix.steps.len(), 2, "{:?}", fix.steps);
        assert_eq!(fix.path.as_deref(), Some("apps/store"));
    }
    let pending = json!({"spec": {"volumeName": null}, "status": {"phase": "Pending"}});
    let unbound = refused(bound().patch(PVC, "files", pending), start);
    assert_has(&unbound.fix.summary, &["oc delete pvc files -n shop"]);
    let smaller = "PersistentVolumeClaim \"files\" is invalid: spec.resources.requests.storage: Forbidden: field can not be less than status.capacity";
    assert_has(
        &refused(bound(), smaller).fix.summary,
        &["spec.resources.requests.storage: 5Gi"],
    );
}

#[test]
fn the_steps_for_an_immutable_field_depend_on_the_kind() {
    let class = json!({"provisioner": "example.org/disk", "parameters": {"tier": "gold", "password": "hunter2-hunter2"}});
    let cluster = with_bound_pvc(Cluster::healthy(), "n1")
        .add(
            "batch/v1",
            "Job",
            "seed",
            json!({"status": {"succeeded": 1}}),
        )
        .add("storage.k8s.io/v1", "StorageClass", "fast", class)
        .patch(
            "Deployment",
            "web",
            json!({"spec": {"selector": {"matchLabels": {"app": "web"}}}}),
        );
    for (error, first, second) in [
        (
            r#"Job.batch "seed" is invalid: spec.template: Invalid value: {}: field is immutable"#,
            "Replace=true",
            "which is not running, and apply it again: `oc delete job seed -n shop`",
        ),
        (
            r#"Service "api" is invalid: spec.ports[0].port: Invalid value: 0: too low, Deployment.apps "web" is invalid: spec.selector: Invalid value: {}: field is immutable"#,
            "Deployment web has now into its manifest (spec.selector.matchLabels: app=web)",
            "Its pods stop",
        ),
        (
            r#"StatefulSet.apps "db" is invalid: spec: Forbidden: updates to statefulset spec for fields other than 'replicas' are forbidden"#,
            "spec.volumeClaimTemplates",
            "oc delete sts db -n shop --cascade=orphan",
        ),
        (
            r#"Service "web" is invalid: spec.clusterIPs[0]: Invalid value: ["None"]: may not change once set"#,
            "(spec.clusterIP: 10.96.0.119)",
            "another cluster IP",
        ),
        (
            r#"StorageClass.storage.k8s.io "fast" is invalid: parameters: Forbidden: updates to parameters are forbidden."#,
            "tier=gold",
            "`oc delete sc fast` and apply it again. Existing volumes stay",
        ),
        (
            r#"PersistentVolume "disk-a" is invalid: nodeAffinity: Invalid value: {}: field is immutable"#,
            "(spec.nodeAffinity: kubernetes.io/hostname In n1)",
            "Warning: this can lose the volume",
        ),
        (
            r#"ConfigMap "rules" is invalid: data: Forbidden: field is immutable when `immutable` is set"#,
            "`oc get cm rules -n shop -o yaml`",
            "a new name",
        ),
    ] {
        let steps = refused(cluster.clone(), error).fix.steps;
        assert_has(&steps[0], &[first]);
        assert_has(&steps[1], &[second]);
        assert!(
            steps.len() == 2 && !steps.concat().contains("hunter2"),
            "{steps:?}"
        );
    }
}

#[test]
fn a_title_has_a_name_once_that_namespace_workload_and_container_share() {
    let container = json!({"name": "shop", "args": ["--colour"]});
    let crashing = json!({"status": {"containerStatuses": [{
        "name": "shop", "restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"reason": "Error", "exitCode": 1, "finishedAt": ago(60)}},
    }]}});
    let cluster = Cluster::healthy()
        .application("shop", json!([]))
        .crashing("shop")
        .container("shop", container)
        .patch("Pod", "shop-1-a", crashing)
        .log_file("shop-1-a/shop.log", "Error: unknown flag: --colour");
    let cause = cluster.assert_one_incident("app-config-error", "Deployment/shop");
    assert!(
        cause.title.starts_with("shop rejects its command and args"),
        "{}",
        cause.title
    );
    assert_has(
        &cause.fix.summary,
        &["the command and args of Deployment shop"],
    );
}

#[test]
fn a_check_does_not_repeat_the_state() {
    let diagnosis = Cluster::healthy()
        .crashing("web")
        .diagnose("Deployment", "web");
    let mut failed = diagnosis
        .checks
        .iter()
        .filter(|check| check.result == CheckResult::Fail)
        .peekable();
    assert!(failed.peek().is_some());
    assert!(
        failed.all(|check| check.detail != diagnosis.state),
        "{:?}",
        diagnosis.checks
    );
}
