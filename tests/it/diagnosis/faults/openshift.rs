//! OpenShift: updates, resources in progress, OLM's extensions, and Ingresses without a Route.

use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago, owned_by};

fn condition(kind: &str, status: &str, reason: &str, seconds: i64) -> Value {
    json!({"type": kind, "status": status, "reason": reason, "message": format!("about {kind}"), "lastTransitionTime": ago(seconds)})
}

fn cluster_scoped(conditions: &[Value]) -> Value {
    json!({"metadata": {"namespace": null}, "status": {"conditions": conditions}})
}

/// A cluster whose node was cordoned for an update some seconds ago.
fn updating(state: &str, seconds: i64) -> Cluster {
    let taint = json!({"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule", "timeAdded": ago(seconds)});
    let node = json!({
        "metadata": {"annotations": {"machineconfiguration.openshift.io/state": state}},
        "spec": {"unschedulable": true, "taints": [taint]},
    });
    Cluster::healthy().patch("Node", "n1", node)
}

#[test]
fn an_update_is_a_note_until_it_fails_or_takes_too_long() {
    let scan = updating("Working", 600).scan();
    assert!(scan.incidents.is_empty(), "{:?}", scan.incidents);
    let notes = Vec::from_iter(scan.diagnoses.values().flat_map(|found| &found.causes));
    assert_eq!(notes[0].title, "node n1 is being updated");
    assert!(!format!("{notes:?}").contains("uncordon"));
    updating("Working", 5000).assert_one_incident("node-update-slow", "Node/n1");
    updating("Degraded", 600).assert_one_incident("machine-config-degraded", "Node/n1");
    assert_eq!(updating("Done", 600).scan().incidents.len(), 1, "by hand");
}

#[test]
fn a_node_and_its_pods_may_be_down_while_it_reboots() {
    let down = |seconds: i64| {
        let ready = condition("Ready", "Unknown", "NodeStatusUnknown", seconds);
        updating("Working", 2400)
            .patch("Node", "n1", json!({"status": {"conditions": [ready]}}))
            .without("Deployment", "web")
            .without("Service", "api")
            .status(
                "api",
                json!({"state": {"running": {"startedAt": ago(3000)}}}),
            )
    };
    down(240).assert_no_incidents();
    assert_eq!(down(2000).scan().incidents[0].cause, "node-not-ready");
}

#[test]
fn a_pod_that_waits_for_an_updated_node_is_an_incident_only_without_a_ready_replica() {
    let message = "0/1 nodes are available: 1 node(s) were unschedulable.";
    let unscheduled = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
    let pod = json!({
        "metadata": {"creationTimestamp": ago(400)},
        "spec": {"containers": [{"name": "app"}]},
        "status": {"phase": "Pending", "conditions": [unscheduled]},
    });
    let waiting = updating("Working", 600).add("v1", "Pod", "moved", pod);
    let cause = waiting.assert_one_incident("node-cordoned", "Node/n1");
    assert!(!format!("{cause:?}").contains("uncordon"), "{cause:?}");
    let replica = waiting.patch("Pod", "moved", owned_by("ReplicaSet", "api-1"));
    replica.assert_no_incidents();
}

#[test]
fn an_operator_may_be_degraded_briefly_during_an_update() {
    let incidents = |cluster: Cluster, seconds: i64| {
        let operator = cluster_scoped(&[condition("Degraded", "True", "NodeDown", seconds)]);
        let cluster = cluster.add(
            "config.openshift.io/v1",
            "ClusterOperator",
            "etcd",
            operator,
        );
        cluster.scan().incidents.len()
    };
    assert_eq!(incidents(updating("Working", 600), 200), 0);
    assert_eq!(incidents(updating("Working", 600), 2000), 1);
    assert_eq!(incidents(Cluster::healthy(), 200), 1);
}

#[test]
fn a_resource_in_progress_is_an_incident_once_that_has_lasted() {
    let incidents = |state: &str, seconds: i64| {
        let waiting = condition(
            "ResourcesAvailable",
            "False",
            "ResourcesIncomplete",
            seconds,
        );
        let body = json!({"status": {"state": state, "conditions": [waiting]}});
        let cluster =
            Cluster::healthy().add("lvm.topolvm.io/v1alpha1", "LVMCluster", "disks", body);
        cluster.scan().incidents.len()
    };
    assert_eq!(incidents("Progressing", 200), 0);
    assert_eq!(incidents("Progressing", 2000), 1);
    assert_eq!(incidents("Failed", 200), 1);
}

#[test]
fn an_extension_or_a_catalog_fails_by_its_progressing_condition() {
    let olm = |kind: &str, main: (&str, &str, &str), (status, reason): (&str, &str)| {
        let main = condition(main.0, main.1, main.2, 3000);
        let body = cluster_scoped(&[main, condition("Progressing", status, reason, 3000)]);
        Cluster::healthy().add("olm.operatorframework.io/v1", kind, "tools", body)
    };
    let extension = "ClusterExtension";
    let catalog = "ClusterCatalog";
    let installed = ("Installed", "True", "Succeeded");
    for (kind, main, progressing) in [
        (
            extension,
            ("Installed", "False", "Failed"),
            ("True", "Retrying"),
        ),
        (extension, installed, ("False", "Blocked")),
        (
            catalog,
            ("Serving", "False", "Unavailable"),
            ("True", "Retrying"),
        ),
    ] {
        let cause = olm(kind, main, progressing)
            .assert_one_incident("resource-health-degraded", &format!("{kind}/tools"));
        assert!(cause.title.ends_with("about Progressing"), "{cause:?}");
    }
    olm(extension, installed, ("True", "Succeeded")).assert_no_incidents();
    olm(
        extension,
        ("Installed", "False", "Absent"),
        ("True", "RollingOut"),
    )
    .assert_no_incidents();
    let switched_off = ("Serving", "False", "UserSpecifiedUnavailable");
    olm(catalog, switched_off, ("True", "Succeeded")).assert_no_incidents();
}

fn rule(host: &str, path: &str, path_type: &str) -> Value {
    let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
    json!({"host": host, "http": {"paths": [{"path": path, "pathType": path_type, "backend": backend}]}})
}

/// An Ingress of a controller that has published its address.
fn ingress(controller: &str, spec: Value) -> Cluster {
    let class = json!({"metadata": {"namespace": null}, "spec": {"controller": controller}});
    let status = json!({"loadBalancer": {"ingress": [{"hostname": "router.example"}]}});
    Cluster::healthy()
        .add("networking.k8s.io/v1", "IngressClass", "edge", class)
        .add(
            "networking.k8s.io/v1",
            "Ingress",
            "site",
            json!({"spec": spec, "status": status}),
        )
        .patch(
            "Ingress",
            "site",
            json!({"spec": {"ingressClassName": "edge"}}),
        )
}

const OPENSHIFT: &str = "openshift.io/ingress-to-route";

#[test]
fn a_path_that_no_route_can_express_is_an_incident_on_openshift() {
    let served = rule("a.example", "/", "Prefix");
    ingress(OPENSHIFT, json!({"rules": [served]})).assert_no_incidents();
    let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
    for (spec, words) in [
        (
            json!({"rules": [served, rule("a.example", "/in", "Exact")]}),
            "for a.example/in: pathType Exact",
        ),
        (json!({"rules": [rule("", "/", "Prefix")]}), "no host"),
        (json!({"defaultBackend": backend}), "only a defaultBackend"),
        (
            json!({"rules": [served], "tls": [{"hosts": ["a.example"]}]}),
            "without a Secret",
        ),
    ] {
        ingress("k8s.io/ingress-nginx", spec.clone()).assert_no_incidents();
        let cause =
            ingress(OPENSHIFT, spec).assert_one_incident("ingress-no-route", "Ingress/site");
        assert!(cause.title.contains(words), "{cause:?}");
    }
}

#[test]
fn a_tls_secret_without_a_route_is_followed_to_its_certificate() {
    let tls = json!([{"hosts": ["a.example"], "secretName": "site-tls"}]);
    let spec = json!({"rules": [rule("a.example", "/", "Prefix")], "tls": tls});
    let served = ingress(OPENSHIFT, spec);
    served.assert_no_incidents();
    let unserved = served.patch("Ingress", "site", json!({"status": null}));
    let unread = unserved.assert_one_incident("ingress-no-route", "Ingress/site");
    assert!(unread.confidence < 0.9 && unread.title.contains("site-tls may be"));

    let secret = |name: &str| {
        unserved
            .clone()
            .add("v1", "Secret", name, json!({"type": "Opaque"}))
    };
    for (name, words) in [("other", "does not exist"), ("site-tls", "no valid TLS")] {
        let cause = secret(name).assert_one_incident("ingress-no-route", "Ingress/site");
        assert!(
            cause.confidence >= 0.9 && cause.title.contains(words),
            "{cause:?}"
        );
    }
    let failing = [condition("Ready", "False", "Failed", 3000)];
    let certificate =
        json!({"spec": {"secretName": "site-tls"}, "status": {"conditions": failing}});
    secret("other")
        .add("cert-manager.io/v1", "Certificate", "site", certificate)
        .assert_one_incident("resource-health-degraded", "Certificate/site");
}

#[test]
fn api_services_with_one_backend_are_one_incident() {
    let mut cluster = Cluster::healthy();
    for (group, backend) in [("apps", "api"), ("route", "api"), ("user", "oauth")] {
        let body = json!({
            "spec": {"service": {"namespace": "platform", "name": backend}},
            "status": {"conditions": [condition("Available", "False", "FailedDiscoveryCheck", 900)]},
        });
        cluster = cluster.add(
            "apiregistration.k8s.io/v1",
            "APIService",
            &format!("v1.{group}.openshift.io"),
            body,
        );
    }
    assert_eq!(cluster.scan().incidents.len(), 2);
}

#[test]
fn an_idled_workload_is_called_idled() {
    let stopped = json!({"spec": {"replicas": 0}, "status": null});
    let idled =
        json!({"metadata": {"annotations": {"idling.alpha.openshift.io/idled-at": ago(900)}}});
    let cluster = Cluster::healthy()
        .patch("Deployment", "web", stopped)
        .patch("Service", "web", idled)
        .without("Pod", "web-1-a");
    let causes = format!("{:?}", cluster.diagnose("Service", "web").causes);
    assert!(causes.contains("has been idled"), "{causes}");
}

#[test]
fn root_is_not_advised_under_an_scc_that_forbids_it() {
    let restricted = json!({"metadata": {"annotations": {"openshift.io/scc": "restricted-v2"}}});
    let cluster = Cluster::healthy()
        .container(
            "web",
            json!({"securityContext": {"runAsUser": 1_000_700_000}}),
        )
        .patch("Pod", "web-1-a", restricted)
        .crashing("web")
        .log(
            "web",
            "chown: changing ownership of '/srv': Operation not permitted",
        );
    let steps = cluster.diagnose("Deployment", "web").causes[0]
        .fix
        .steps
        .join("\n");
    assert!(
        steps.contains("forbids root") && !steps.contains("runAsUser: 0"),
        "{steps}"
    );
}

fn tls_ingress() -> Cluster {
    let tls = json!([{"hosts": ["a.example"], "secretName": "site-tls"}]);
    ingress(
        OPENSHIFT,
        json!({"rules": [rule("a.example", "/", "Prefix")], "tls": tls}),
    )
}

#[test]
fn the_fix_for_a_generated_route_is_in_its_ingress_or_secret() {
    let routed = |status: &str, reason: &str| {
        let spec = json!({"host": "a.example", "path": "/"});
        let status =
            json!({"ingress": [{"conditions": [condition("Admitted", status, reason, 3000)]}]});
        tls_ingress()
            .add(
                "route.openshift.io/v1",
                "Route",
                "first",
                json!({"metadata": {"namespace": "blog"}, "spec": spec}),
            )
            .add(
                "route.openshift.io/v1",
                "Route",
                "site-x",
                json!({"spec": spec, "status": status}),
            )
            .patch("Route", "site-x", owned_by("Ingress", "site"))
    };
    routed("True", "").assert_no_incidents();
    routed("False", "ExtendedValidationFailed")
        .assert_one_incident("route-tls-invalid", "Secret/site-tls");
    let cause = routed("False", "HostAlreadyClaimed")
        .assert_one_incident("ingress-host-conflict", "Ingress/site");
    assert!(cause.title.ends_with("blog/first"), "{cause:?}");
}

#[test]
fn a_new_ingress_may_wait_for_its_secret_only_if_that_is_being_issued() {
    let waiting = tls_ingress()
        .patch(
            "Ingress",
            "site",
            json!({"metadata": {"creationTimestamp": ago(200)}, "status": null}),
        )
        .warning(
            "Ingress",
            "site",
            "IncompleteIngressToRouteRules",
            "no TLS secret",
        )
        .patch(
            "Event",
            "site.IncompleteIngressToRouteRules",
            json!({"type": "Normal"}),
        );
    waiting.assert_one_incident("ingress-no-route", "Ingress/site");
    let issued = waiting.patch(
        "Ingress",
        "site",
        json!({"metadata": {"annotations": {"cert-manager.io/issuer": "ca"}}}),
    );
    issued.assert_no_incidents();
    assert_eq!(
        issued.diagnose("Ingress", "site").causes[0].id,
        "ingress-awaits-secret"
    );
}

#[test]
fn an_empty_list_of_classes_shows_that_a_class_is_missing() {
    let unread = tls_ingress().without("IngressClass", "edge").patch(
        "Ingress",
        "site",
        json!({"status": null}),
    );
    unread.assert_no_incidents();
    let none =
        json!({"apiVersion": "networking.k8s.io/v1", "kind": "IngressClassList", "items": []});
    unread
        .log_file("../../classes.json", &none.to_string())
        .assert_one_incident("ingress-class-missing", "Ingress/site");
}
