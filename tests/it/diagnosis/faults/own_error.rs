//! The error that ended a program leads, and a cause must explain it.

use redbutton::internal::insight::diagnosis::Cause;
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago, owned_by};

const WEB: &str = "Deployment/web";
const UNKNOWN: &str = "app-error-unknown";
const TRACE: &str = "Traceback (most recent call last):\n  File \"/app/price.py\", line 9, in mean\n    return a / b\nZeroDivisionError: division by zero\n";
const BAD_SETTING: &str = "ERROR invalid configuration: theme\n";

fn crashed(log: &str) -> Cluster {
    Cluster::healthy().crashing("web").log("web", log)
}

fn listed(cluster: &Cluster) -> String {
    cluster.scan().incidents.swap_remove(0).evidence
}

fn advises(cause: &Cause, phrase: &str) -> bool {
    cause.fix.steps.iter().any(|step| step.contains(phrase))
}

#[test]
fn an_outlived_error_is_a_remark_and_asking_is_the_next_step() {
    let cluster = crashed(&format!("{BAD_SETTING}INFO loaded a shelf\n{TRACE}"));
    let cause = cluster.assert_one_incident(UNKNOWN, WEB);
    assert!(listed(&cluster).contains("ZeroDivisionError"));
    let mut remarks = cause
        .evidence
        .iter()
        .filter(|item| item.reference.contains("outlived"));
    assert!(
        remarks.any(|item| item.quote.contains("theme")),
        "{cause:#?}"
    );
    assert_eq!(
        cause.fix.steps,
        ["Ask a model: `redbutton diagnose pod/shop/web-1-a --ask`"]
    );
}

#[test]
fn a_match_is_likely_only_if_it_explains_the_fatal_error() {
    let unrelated = crashed(&format!("{BAD_SETTING}INFO retrying\n{TRACE}"));
    let cause = unrelated.assert_one_incident("app-config-error", WEB);
    assert_eq!(cause.certainty(), "possible");
    assert!(listed(&unrelated).contains("ZeroDivisionError"));
    let summed_up = crashed(&format!(
        "{BAD_SETTING}INFO shutting down\nFATAL could not start\n"
    ));
    let cause = summed_up.assert_one_incident("app-config-error", WEB);
    assert_eq!(cause.certainty(), "likely");
}

#[test]
fn the_name_of_a_logger_is_no_cause() {
    crashed("2026-03-01 11:59:00 shop.config ERROR : the shelf has collapsed\n")
        .assert_one_incident(UNKNOWN, WEB);
}

#[test]
fn a_worker_that_dies_is_the_error_of_a_program_that_then_shuts_down() {
    let stamp = |line: &str| format!("2026-03-01 11:58:55.123456789  {line}\n");
    let log =
        format!("Process worker:\n{TRACE}INFO server started\nERROR no frames\nINFO exiting\n");
    let log = log.lines().map(stamp).collect::<String>()
        + &"s6-rc: info: service a: stopping\n".repeat(8);
    let exited = |log: &str| {
        let end = json!({"reason": "Completed", "exitCode": 0, "finishedAt": ago(60)});
        let status = json!({"restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": end}});
        Cluster::healthy().status("web", status).log("web", log)
    };
    let cause = exited(&log).assert_one_incident(UNKNOWN, WEB);
    assert!(cause.title.contains("ZeroDivisionError"), "{}", cause.title);
    exited("INFO done\n").assert_one_incident("process-exits-cleanly", WEB);
}

#[test]
fn a_change_since_the_crash_is_a_remark_on_the_cause() {
    let entry = json!({"manager": "kubectl", "operation": "Update", "time": ago(10), "fieldsV1": {"f:data": {}}});
    let secret = json!({"metadata": {"managedFields": [entry]}, "data": {"PASSWORD": "eA=="}});
    let cause = crashed("FATAL: password authentication failed for user \"shop\"\n")
        .container(
            "web",
            json!({"envFrom": [{"secretRef": {"name": "login"}}]}),
        )
        .add("v1", "Secret", "login", secret)
        .diagnose("Deployment", "web")
        .causes
        .swap_remove(0);
    assert_eq!(&*cause.id, "db-auth-failed");
    assert!(
        advises(&cause, "Secret login has changed since"),
        "{cause:#?}"
    );
}

#[test]
fn the_line_that_an_error_numbers_is_named_and_no_other() {
    let rejected = |place: &str| {
        let volumes =
            json!({"spec": {"volumes": [{"name": "files", "configMap": {"name": "web"}}]}});
        crashed(&format!(
            "Error: /etc/web/web.json:{place}: unexpected token\n"
        ))
        .container(
            "web",
            json!({"volumeMounts": [{"name": "files", "mountPath": "/etc/web"}]}),
        )
        .patch("Pod", "web-1-a", volumes)
        .add(
            "v1",
            "ConfigMap",
            "web",
            json!({"data": {"web.json": "{\n  \"a\": 1,\n  # note\n\n}\n"}}),
        )
        .assert_one_incident("app-config-error", "ConfigMap/web")
    };
    assert!(advises(&rejected("3:3"), "Correct line 3 of web.json"));
    for no_line in ["4:1", "9:1"] {
        assert!(advises(&rejected(no_line), "Correct key web.json"));
    }
}

fn behind_policy(error: &str, egress: Value) -> Cluster {
    let spec = json!({"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": egress});
    let to_api = json!({"to": [{"podSelector": {}}], "ports": [{"port": 8080}]});
    let inside = json!({"podSelector": {"matchLabels": {"app": "web"}}, "policyTypes": ["Egress"], "egress": [to_api]});
    crashed(&format!("FATAL cannot start: dial tcp {error}\n"))
        .add(
            "networking.k8s.io/v1",
            "NetworkPolicy",
            "inside",
            json!({"spec": inside}),
        )
        .add(
            "networking.k8s.io/v1",
            "NetworkPolicy",
            "out",
            json!({"spec": spec}),
        )
}

#[test]
fn a_policy_blocks_an_address_that_is_no_pod_unless_a_rule_covers_it() {
    let block = |cidr: &str, port: u16| json!([{"to": [{"ipBlock": {"cidr": cidr}}], "ports": [{"port": port}]}]);
    let first = |error, egress| {
        behind_policy(error, egress)
            .diagnose("Deployment", "web")
            .causes
            .swap_remove(0)
    };
    let lan = "192.0.2.40:5432: i/o timeout";
    let api = "172.30.0.1:443: i/o timeout";
    for (error, egress) in [
        (lan, json!([])),
        (lan, block("198.51.100.0/24", 5432)),
        (lan, block("192.0.2.0/24", 443)),
        (api, json!([])),
    ] {
        let cause = first(error, egress);
        assert_eq!(&*cause.id, "network-policy-blocks", "{error}");
        assert!(advises(&cause, "ipBlock"), "{cause:#?}");
    }
    for (error, egress) in [
        (lan, block("192.0.2.0/24", 5432)),
        (api, block("192.0.2.0/24", 6443)),
        ("192.0.2.40:5432: connect: connection refused", json!([])),
    ] {
        assert_eq!(&*first(error, egress).id, "dependency-refused", "{error}");
    }
}

#[test]
fn the_error_of_a_network_plugin_is_quoted_and_leads_to_its_attachment() {
    let payload = json!({"binDir": "/var/lib/cni/bin", "logLevel": "verbose", "socket": "/run/multus/".repeat(20)});
    let waiting = |reason: &str| {
        let message = format!(
            "failed to create pod network sandbox: CNI request failed: '{reason}\n': StdinData: {payload}"
        );
        let config = json!({"name": "cameras", "type": "macvlan", "master": "eno2", "mtu": 9000})
            .to_string();
        let pod = json!({"metadata": {"annotations": {"k8s.v1.cni.cncf.io/networks": "cameras"}}, "status": {"phase": "Pending"}});
        Cluster::healthy()
            .status(
                "web",
                json!({"state": {"waiting": {"reason": "ContainerCreating"}}}),
            )
            .patch("Pod", "web-1-a", pod)
            .warning("Pod", "web-1-a", "FailedCreatePodSandBox", &message)
            .add(
                "k8s.cni.cncf.io/v1",
                "NetworkAttachmentDefinition",
                "cameras",
                json!({"spec": {"config": config}}),
            )
    };
    let cause = waiting("error adding container to network \"cameras\": invalid MTU 9000, must be [0, master MTU(1500)]")
        .assert_one_incident("sandbox-cni-failed", "NetworkAttachmentDefinition/cameras");
    assert!(
        cause.title.contains("invalid MTU 9000") && advises(&cause, "Correct mtu (9000) in"),
        "{cause:#?}"
    );
    waiting("error adding container to network \"ovn\": timed out")
        .assert_one_incident("sandbox-cni-failed", WEB);
}

#[test]
fn what_explains_a_daemon_explains_that_it_is_down() {
    let spec = json!({"nodeName": "n1", "containers": [{"name": "app", "image": "handler:1"}]});
    let counts =
        json!({"desiredNumberScheduled": 1, "currentNumberScheduled": 1, "numberReady": 0});
    let status = crashed("").object("Pod", "web-1-a")["status"].clone();
    let cluster = Cluster::healthy()
        .patch(
            "Node",
            "n1",
            json!({"metadata": {"labels": {"kubevirt.io/schedulable": "false"}}}),
        )
        .add(
            "apps/v1",
            "DaemonSet",
            "virt-handler",
            json!({"spec": {"template": {"spec": spec}}, "status": counts}),
        )
        .add(
            "v1",
            "Pod",
            "virt-handler-a",
            json!({"spec": spec, "status": status}),
        )
        .patch(
            "Pod",
            "virt-handler-a",
            owned_by("DaemonSet", "virt-handler"),
        )
        .add(
            "kubevirt.io/v1",
            "VirtualMachineInstance",
            "hass",
            json!({"status": {"phase": "Scheduling"}}),
        );
    let first = |log: &str| {
        let logged = cluster.clone().log_file("virt-handler-a/app.log", log);
        logged
            .diagnose("VirtualMachineInstance", "hass")
            .causes
            .swap_remove(0)
    };
    let explained = first("FATAL failed to create an inotify watcher: too many open files\n");
    assert_eq!(&*explained.id, "inotify-limit");
    let open = first(TRACE);
    assert_eq!(&*open.id, "virt-handler-not-running");
    assert!(
        open.evidence[0].quote.contains("ZeroDivisionError"),
        "{open:#?}"
    );
}

#[test]
fn a_new_pod_does_not_wait_for_a_pvc_that_is_gone() {
    let message = "0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.";
    let unscheduled = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
    let pod = json!({
        "metadata": {"creationTimestamp": ago(10)},
        "spec": {"nodeName": null, "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "gone"}}]},
        "status": {"phase": "Pending", "conditions": [unscheduled], "containerStatuses": null},
    });
    let found = Cluster::healthy()
        .crashing("web")
        .patch("Pod", "web-1-a", pod)
        .add(
            "v1",
            "PersistentVolumeClaim",
            "other",
            json!({"status": {"phase": "Bound"}}),
        )
        .diagnose("Deployment", "web");
    assert!(
        found.fault && found.causes[0].id == "pvc-missing",
        "{found:#?}"
    );
}
