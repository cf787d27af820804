//! Titles and steps agree with the objects, and failures with one cause are one incident.

use redbutton::internal::insight::diagnosis::Cause;
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

fn condition(kind: &str, status: &str, reason: &str, message: &str) -> Value {
    json!({"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": ago(2000)})
}

fn steps(cause: &Cause) -> String {
    cause.fix.steps.join("\n")
}

/// The pod of `web` has no node, for the reasons that the scheduler gives.
fn unscheduled(spec: Value, reasons: &str) -> Cluster {
    let status = json!({"phase": "Pending", "conditions": null, "containerStatuses": null});
    let message = format!("0/1 nodes are available: {reasons}.");
    Cluster::healthy()
        .patch(
            "Pod",
            "web-1-a",
            json!({"spec": {"nodeName": null}, "status": status}),
        )
        .patch("Pod", "web-1-a", json!({"spec": spec}))
        .patch("Deployment", "web", json!({"status": {"readyReplicas": 0}}))
        .warning("Pod", "web-1-a", "FailedScheduling", &message)
}

/// The pod of an application is scheduled, but an event says why it does not start.
fn creating(cluster: Cluster, name: &str, reason: &str, message: &str) -> Cluster {
    let pod = format!("{name}-1-a");
    cluster
        .status(
            name,
            json!({"state": {"waiting": {"reason": "ContainerCreating"}}}),
        )
        .patch("Pod", &pod, json!({"status": {"phase": "Pending"}}))
        .warning("Pod", &pod, reason, message)
}

#[test]
fn the_blocker_that_never_clears_leads() {
    let requests = json!({"resources": {"requests": {"cpu": "6", "example.com/gpu": "1"}}});
    let cause = unscheduled(
        json!({}),
        "1 Insufficient cpu, 1 Insufficient example.com/gpu",
    )
    .container("web", requests)
    .assert_one_incident("insufficient-extended-resource", "Deployment/web");
    assert!(cause.title.contains("no eligible node offers"), "{cause:?}");
    let cause = unscheduled(json!({}), "1 Insufficient cpu, 1 Insufficient memory")
        .container(
            "web",
            json!({"resources": {"requests": {"cpu": "6", "memory": "64Gi"}}}),
        )
        .assert_one_incident("insufficient-memory", "Deployment/web");
    assert!(steps(&cause).contains("add a larger node") && !steps(&cause).contains("free"));
}

#[test]
fn an_outdated_scheduler_message_is_not_repeated() {
    let volumes =
        json!({"volumes": [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}]});
    let cluster = unscheduled(volumes, "pod has unbound immediate PersistentVolumeClaims").add(
        "v1",
        "PersistentVolumeClaim",
        "data",
        json!({"status": {"phase": "Bound"}}),
    );
    cluster.assert_one_incident("scheduler-message-outdated", "Deployment/web");
    cluster
        .container("web", json!({"resources": {"requests": {"cpu": "64"}}}))
        .assert_one_incident("insufficient-cpu", "Deployment/web");
}

#[test]
fn an_anti_affinity_conflict_names_the_other_pod_and_blames_it_if_it_is_terminating() {
    let term = json!({"labelSelector": {"matchLabels": {"app": "old"}}, "topologyKey": "host"});
    let affinity =
        json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});
    let reason = "1 node(s) didn't match pod anti-affinity rules";
    let cluster = unscheduled(json!({"affinity": affinity}), reason).patch(
        "Node",
        "n1",
        json!({"metadata": {"labels": {"host": "n1"}}}),
    );
    let other = cluster.object("Pod", "api-1-a").clone();
    let metadata =
        json!({"name": "old", "uid": "old", "labels": {"app": "old"}, "ownerReferences": null});
    let cluster = cluster.add_copy(other, &json!({"metadata": metadata}));
    let cause = cluster.assert_one_incident("affinity-conflict", "Deployment/web");
    assert!(cause.title.ends_with("because of old"), "{cause:?}");
    cluster
        .patch(
            "Pod",
            "old",
            json!({"metadata": {"deletionTimestamp": ago(900)}}),
        )
        .assert_one_incident("blocked-by-terminating-pod", "Pod/old");
}

#[test]
fn the_launcher_of_an_earlier_instance_is_no_migration_source() {
    let owned = |uid: &str| json!([{"kind": "VirtualMachineInstance", "name": "vm", "uid": uid, "controller": true}]);
    let cluster = unscheduled(json!({}), "1 Insufficient memory");
    let running = cluster.object("Pod", "api-1-a").clone();
    let earlier =
        json!({"metadata": {"name": "old", "uid": "old", "ownerReferences": owned("gone")}});
    let current = json!({"metadata": {"ownerReferences": owned("VirtualMachineInstance-vm")}});
    let found = cluster
        .add(
            "kubevirt.io/v1",
            "VirtualMachineInstance",
            "vm",
            json!({"status": {"phase": "Scheduling"}}),
        )
        .add_copy(running, &earlier)
        .patch("Pod", "web-1-a", current)
        .diagnose("VirtualMachineInstance", "vm");
    assert_eq!(found.causes[0].id, "insufficient-memory");
    assert!(
        !format!("{:?}", found.causes).contains("migration"),
        "{found:?}"
    );
}

#[test]
fn a_vm_that_does_not_start_is_an_incident_with_its_warning() {
    let vmi =
        json!({"metadata": {"creationTimestamp": ago(200)}, "status": {"phase": "Scheduled"}});
    let cause = Cluster::healthy()
        .add("kubevirt.io/v1", "VirtualMachineInstance", "vm", vmi)
        .warning(
            "VirtualMachineInstance",
            "vm",
            "SyncFailed",
            "no such socket",
        )
        .assert_one_incident("recurring-warning", "VirtualMachineInstance/vm");
    assert!(cause.title.contains("no such socket"), "{cause:?}");
}

#[test]
fn a_node_plugin_without_pods_explains_every_pvc_of_its_driver() {
    let driver = "disk.example.org";
    let plugin = json!({"serviceAccountName": "plugin", "containers": [{
        "name": "csi-driver", "args": [format!("--drivername={driver}")], "securityContext": {"privileged": true},
    }]});
    let set =
        json!({"spec": {"template": {"spec": plugin}}, "status": {"desiredNumberScheduled": 1}});
    let refusal = "Error creating: pods is forbidden: unable to validate against any security context constraint";
    let mut cluster = Cluster::healthy()
        .add(
            "storage.k8s.io/v1",
            "StorageClass",
            "fast",
            json!({"provisioner": driver}),
        )
        .add("storage.k8s.io/v1", "CSIDriver", driver, json!({}))
        .add("storage.k8s.io/v1", "CSINode", "n1", json!({"spec": {}}))
        .add("apps/v1", "DaemonSet", "plugin", set)
        .warning("DaemonSet", "plugin", "FailedCreate", refusal);
    for name in ["a", "b"] {
        let claim = json!({"spec": {"storageClassName": "fast"}, "status": {"phase": "Pending"}});
        cluster = cluster
            .add("v1", "PersistentVolumeClaim", name, claim)
            .warning(
                "PersistentVolumeClaim",
                name,
                "ProvisioningFailed",
                "no available topology found",
            );
    }
    let cause = cluster.assert_one_incident("scc-forbidden", "DaemonSet/plugin");
    assert!(
        steps(&cause).contains("add-scc-to-user privileged -z plugin"),
        "{cause:?}"
    );
    let checks = format!(
        "{:?}",
        cluster.diagnose("PersistentVolumeClaim", "a").checks
    );
    assert!(checks.contains("is not registered on any node"), "{checks}");
}

#[test]
fn pods_that_fail_for_one_fault_of_their_node_are_one_incident() {
    let message =
        "failed to setup network for sandbox: plugin type=\"bridge\" failed (add): timeout";
    let cluster = ["api", "web"]
        .into_iter()
        .fold(Cluster::healthy(), |cluster, name| {
            creating(cluster, name, "FailedCreatePodSandBox", message)
        });
    let cause = cluster.assert_one_incident("sandbox-cni-failed", "Deployment/api");
    assert!(
        cluster.scan().incidents[0]
            .holds_up_words()
            .contains("2 pods")
    );
    // That the pod is pending would be true of any other cause too.
    assert!(cause.confidence < 0.9, "{cause:?}");
}

#[test]
fn only_a_staging_path_outside_the_default_blames_the_kubelet_directory() {
    for (directory, cause) in [
        ("/srv/kubelet", "csi-kubelet-dir-wrong"),
        ("/var/lib/kubelet", "mount-failed"),
    ] {
        let message = format!(
            "staging path {directory}/plugins/kubernetes.io/csi/x/globalmount does not exist on node"
        );
        creating(Cluster::healthy(), "web", "FailedMount", &message)
            .assert_one_incident(cause, "Deployment/web");
    }
}

#[test]
fn a_store_is_named_only_if_one_depends_on_the_failing_server() {
    let cause = Cluster::healthy()
        .container("web", json!({"image": "1password/connect-api:1"}))
        .crashing("web")
        .log(
            "web",
            "ERROR failed to credentialsDataFromBase64: illegal base64 data",
        )
        .assert_one_incident("onepassword-credentials-encoding", "Deployment/web");
    assert!(
        !cause.title.contains("Store") && cause.confidence < 0.9,
        "{cause:?}"
    );
}

#[test]
fn a_job_past_its_deadline_names_the_field_unless_its_pod_was_blocked() {
    let failed = condition("Failed", "True", "DeadlineExceeded", "too long");
    let job = json!({"spec": {"activeDeadlineSeconds": 45}, "status": {"conditions": [failed]}});
    let normal = |kind: &str, name: &str, reason: &str, message: &str| json!({"involvedObject": {"kind": kind, "name": name, "namespace": "shop"}, "type": "Normal", "reason": reason, "message": message});
    let cluster = Cluster::healthy()
        .add("batch/v1", "Job", "export", job)
        .add(
            "v1",
            "Event",
            "created",
            normal("Job", "export", "SuccessfulCreate", "Created pod: export-x"),
        );
    let cause = cluster
        .clone()
        .add(
            "v1",
            "Event",
            "started",
            normal("Pod", "export-x", "Started", "Started container"),
        )
        .assert_one_incident("job-failed", "Job/export");
    assert!(
        cause
            .title
            .ends_with("of 45 while its pod was still running"),
        "{cause:?}"
    );
    assert!(
        steps(&cause).contains("Raise activeDeadlineSeconds"),
        "{cause:?}"
    );
    let cause = cluster
        .warning("Pod", "export-x", "FailedScheduling", "1 Insufficient cpu")
        .assert_one_incident("job-failed", "Job/export");
    assert!(
        cause.title.contains("Insufficient cpu") && !steps(&cause).contains("Raise"),
        "{cause:?}"
    );
}

#[test]
fn degraded_and_an_unaccepted_release_are_faults() {
    for bad in [
        condition("Degraded", "True", "PrunerFailed::Removed", "stuck"),
        condition("ReleaseAccepted", "False", "PreconditionChecks", "stuck"),
    ] {
        Cluster::healthy()
            .add(
                "example.org/v1",
                "Widget",
                "w",
                json!({"status": {"conditions": [bad]}}),
            )
            .assert_one_incident("resource-health-degraded", "Widget/w");
    }
}

#[test]
fn a_route_with_an_external_certificate_is_not_told_to_correct_an_inline_one() {
    let message = "Forbidden: router serviceaccount does not have permission to get this secret";
    let refused = condition(
        "Admitted",
        "False",
        "ExternalCertificateValidationFailed",
        message,
    );
    let route = json!({
        "spec": {"to": {"name": "web"}, "tls": {"externalCertificate": {"name": "tls"}}},
        "status": {"ingress": [{"conditions": [refused]}]},
    });
    let cause = Cluster::healthy()
        .add("route.openshift.io/v1", "Route", "site", route)
        .assert_one_incident("route-tls-invalid", "Route/site");
    assert!(
        steps(&cause).contains("watch Secret tls") && !steps(&cause).contains("Correct"),
        "{cause:?}"
    );
}

#[test]
fn a_challenge_that_has_passed_is_blamed_only_for_an_error_that_remains() {
    let with_challenge = |reason: &str, processing: bool| {
        let unready = json!({"status": {"conditions": [condition("Ready", "False", "DoesNotExist", "no Secret")]}});
        let status = json!({"state": "valid", "reason": reason, "processing": processing});
        let found = Cluster::healthy()
            .add("cert-manager.io/v1", "Certificate", "site", unready)
            .add(
                "acme.cert-manager.io/v1",
                "Challenge",
                "site-1-2-3",
                json!({"spec": {"type": "DNS-01"}, "status": status}),
            )
            .diagnose("Certificate", "site");
        found
            .causes
            .into_iter()
            .find(|cause| cause.evidence[0].object.kind == "Challenge")
    };
    assert_eq!(
        with_challenge("Successfully authorized domain", false),
        None
    );
    let cause = with_challenge("error deleting the record", true).unwrap();
    assert!(cause.title.ends_with("error deleting the record") && cause.confidence < 0.9);
    assert_eq!(cause.object.kind, "Certificate");
}

#[test]
fn a_failed_clean_up_is_matched_but_not_taken_for_a_failed_challenge() {
    let first_title = |zone: &str| {
        let reason = format!("Cloudflare API error for DELETE /zones/{zone}/dns_records/1");
        let event = format!("Error cleaning up challenge: {reason}");
        let unready = json!({"status": {"conditions": [condition("Ready", "False", "DoesNotExist", "no Secret")]}});
        let status = json!({"state": "valid", "reason": reason, "processing": true});
        let challenge = json!({"spec": {"type": "DNS-01"}, "status": status});
        let mut found = Cluster::healthy()
            .add("cert-manager.io/v1", "Certificate", "site", unready)
            .add(
                "acme.cert-manager.io/v1",
                "Challenge",
                "site-1-2-3",
                challenge,
            )
            .warning("Challenge", "site-1-2-3", "CleanUpError", &event)
            .diagnose("Certificate", "site");
        found.causes.remove(0).title
    };
    assert_eq!(
        first_title(""),
        "shop: cert-manager is too old for the Cloudflare API"
    );
    let quoted = first_title("a1");
    assert!(
        quoted.contains("Cloudflare API error for DELETE"),
        "{quoted}"
    );
}

#[test]
fn an_application_set_that_reports_an_error_is_an_incident() {
    let with_error = |status: &str, message: &str| {
        let error = condition(
            "ErrorOccurred",
            status,
            "ApplicationValidationError",
            message,
        );
        let body = json!({"status": {"conditions": [error]}});
        Cluster::healthy().add("argoproj.io/v1alpha1", "ApplicationSet", "all", body)
    };
    with_error("False", "").assert_no_incidents();
    with_error("True", "all contains applications with duplicate name: web")
        .assert_one_incident("applicationset-duplicate-name", "ApplicationSet/all");
}
