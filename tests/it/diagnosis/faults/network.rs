//! Faults in which every pod is ready.

use serde_json::{Value, json};

use crate::common::cluster::Cluster;

fn api_ports(ports: Value) -> Cluster {
    Cluster::healthy().patch("Service", "api", json!({"spec": {"ports": ports}}))
}

fn web_calls(name: &str, value: &str) -> Cluster {
    Cluster::healthy().container("web", json!({"env": [{"name": name, "value": value}]}))
}

fn stopped(cluster: Cluster, name: &str) -> Cluster {
    let none = json!({"spec": {"replicas": 0}, "status": {"replicas": 0, "readyReplicas": 0}});
    cluster
        .without("Pod", &format!("{name}-1-a"))
        .patch("ReplicaSet", &format!("{name}-1"), none.clone())
        .patch("Deployment", name, none)
}

#[test]
fn a_healthy_namespace_has_no_incident_and_no_note() {
    let scan = Cluster::healthy().scan();
    assert!(
        scan.incidents.is_empty()
            && scan
                .diagnoses
                .values()
                .all(|diagnosis| diagnosis.causes.is_empty())
    );
}

#[test]
fn a_wrong_selector_is_one_incident_with_its_clients() {
    let cluster = Cluster::healthy().patch(
        "Service",
        "api",
        json!({"spec": {"selector": {"app": "backend"}}}),
    );
    let cause = cluster.assert_one_incident("service-selector-mismatch", "Service/api");
    assert!(
        cause.confidence >= 0.9 && cause.title.contains("spec.selector has app=backend"),
        "{cause:?}"
    );
    let refused = "ERROR dial tcp 10.96.0.97:80: connect: connection refused\n";
    cluster
        .crashing("web")
        .log("web", refused)
        .assert_one_incident("service-selector-mismatch", "Service/api");
}

#[test]
fn a_port_that_the_pods_do_not_serve_is_an_incident() {
    for target in [json!(8081), json!("web")] {
        api_ports(json!([{"port": 80, "targetPort": target}]))
            .assert_one_incident("service-target-port-mismatch", "Service/api");
    }
    api_ports(json!([{"port": 80, "targetPort": 8080, "protocol": "UDP"}]))
        .assert_one_incident("service-protocol-mismatch", "Service/api");
}

#[test]
fn merely_undeclared_ports_are_not_an_incident() {
    api_ports(json!([{"port": 80, "targetPort": 8080}, {"name": "extra", "port": 81, "targetPort": 9000}])).assert_no_incidents();
    Cluster::healthy()
        .container("api", json!({"ports": [], "readinessProbe": null}))
        .assert_no_incidents();
    api_ports(json!([{"port": 80, "targetPort": 9000}]))
        .log("api", "INFO listening on :9000\n")
        .assert_no_incidents();
}

#[test]
fn a_port_name_resolved_by_the_endpoint_slice_is_not_an_incident() {
    let slice = json!({
        "metadata": {"labels": {"kubernetes.io/service-name": "api"}},
        "endpoints": [{"addresses": ["10.0.0.1"]}], "ports": [{"name": "p", "port": 8080}],
    });
    api_ports(json!([{"name": "p", "port": 80, "targetPort": "web"}]))
        .add("discovery.k8s.io/v1", "EndpointSlice", "api-x", slice)
        .assert_no_incidents();
}

#[test]
fn selectorless_and_unused_services_are_not_incidents() {
    Cluster::healthy()
        .add(
            "v1",
            "Service",
            "outside",
            json!({"spec": {"ports": [{"port": 5432}]}}),
        )
        .add(
            "v1",
            "Service",
            "leftover",
            json!({"spec": {"selector": {"app": "gone"}, "ports": [{"port": 99}]}}),
        )
        .add(
            "v1",
            "Service",
            "api-replicas",
            json!({"spec": {"clusterIP": "None", "selector": {"app": "api", "role": "replica"}}}),
        )
        .assert_no_incidents();
}

#[test]
fn scale_to_zero_is_an_incident_only_where_a_client_needs_it() {
    stopped(Cluster::healthy(), "api").assert_one_incident("dependency-refused", "Deployment/api");
    stopped(Cluster::healthy(), "web").assert_no_incidents();
    let scaler = json!({"spec": {"scaleTargetRef": {"name": "api"}}});
    stopped(Cluster::healthy(), "api")
        .add("keda.sh/v1alpha1", "ScaledObject", "api", scaler)
        .assert_no_incidents();
}

#[test]
fn a_load_balancer_without_an_address_is_an_incident() {
    let cluster =
        Cluster::healthy().patch("Service", "web", json!({"spec": {"type": "LoadBalancer"}}));
    cluster.assert_one_incident("load-balancer-no-address", "Service/web");
    cluster
        .patch(
            "Service",
            "web",
            json!({"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}}),
        )
        .assert_no_incidents();
}

#[test]
fn routes_are_followed_to_their_service_and_port() {
    let ingress = |service: &str, port: i32| {
        let path = json!({"path": "/", "backend": {"service": {"name": service, "port": {"number": port}}}});
        Cluster::healthy().add(
            "networking.k8s.io/v1",
            "Ingress",
            "site",
            json!({"spec": {"rules": [{"http": {"paths": [path]}}]}}),
        )
    };
    ingress("web", 80).assert_no_incidents();
    ingress("www", 80).assert_one_incident("backend-service-missing", "Ingress/site");
    ingress("web", 8080).assert_one_incident("backend-port-missing", "Ingress/site");
    let route = |port: Value| {
        let spec = json!({"spec": {"to": {"kind": "Service", "name": "web"}, "port": {"targetPort": port}}});
        Cluster::healthy().add("route.openshift.io/v1", "Route", "site", spec)
    };
    route(json!("http")).assert_no_incidents();
    route(json!(8080)).assert_no_incidents();
    route(json!(80)).assert_one_incident("backend-port-missing", "Route/site");
    let api = "gateway.networking.k8s.io/v1";
    let spec = json!({"spec": {"parentRefs": [{"name": "edge"}], "rules": [{"backendRefs": [{"name": "web", "port": 80}]}]}});
    Cluster::healthy()
        .add(api, "Gateway", "other", json!({}))
        .add(api, "HTTPRoute", "site", spec)
        .assert_one_incident("gateway-missing", "HTTPRoute/site");
}

#[test]
fn an_unreachable_address_is_an_incident_only_with_further_evidence() {
    web_calls("API_ADDR", "api:8080")
        .assert_one_incident("address-port-mismatch", "Deployment/web");
    let typo = web_calls("API_ADDR", "api-v2:80")
        .assert_one_incident("service-not-found", "Deployment/web");
    assert!(
        typo.confidence < 0.9 && typo.title.contains("did you mean api?"),
        "{typo:?}"
    );
    let unused = web_calls("SEARCH_URL", "http://search:9200");
    unused.assert_no_incidents();
    assert_eq!(
        unused.diagnose("Deployment", "web").causes.len(),
        1,
        "the unused address is reported as a note"
    );
    let cause = unused
        .log("web", "ERROR query to search:9200 failed\n")
        .assert_one_incident("service-not-found", "Deployment/web");
    assert!(cause.confidence >= 0.9);
    web_calls("OTEL_ENDPOINT", "collector:4317")
        .log("web", "WARN export to collector:4317 failed\n")
        .assert_no_incidents();
}

#[test]
fn the_password_in_an_address_is_never_quoted() {
    let cause = web_calls("DB_URL", "postgres://app:hunter2@api:5432/shop")
        .assert_one_incident("address-port-mismatch", "Deployment/web");
    assert!(!format!("{cause:?}").contains("hunter2"));
}

#[test]
fn dns_settings_that_bypass_cluster_dns_are_the_cause() {
    let own_server =
        json!({"spec": {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["192.0.2.53"]}}});
    let cluster = Cluster::healthy()
        .patch("Pod", "web-1-a", own_server)
        .crashing("web")
        .log("web", "java.net.UnknownHostException: api\n");
    assert!(
        cluster
            .assert_one_incident("pod-dns-settings", "Deployment/web")
            .confidence
            >= 0.9
    );
}

#[test]
fn a_network_policy_is_blamed_only_where_no_rule_allows_the_client() {
    let from = |app: &str| {
        let rule = json!({"from": [{"podSelector": {"matchLabels": {"app": app}}}], "ports": [{"port": "http"}]});
        let spec = json!({"spec": {"podSelector": {"matchLabels": {"app": "api"}}, "policyTypes": ["Ingress"], "ingress": [rule]}});
        Cluster::healthy().add("networking.k8s.io/v1", "NetworkPolicy", "guard", spec)
    };
    from("web").assert_no_incidents();
    from("admin").assert_one_incident("network-policy-blocks", "NetworkPolicy/guard");
}

#[test]
fn on_openshift_an_egress_policy_must_allow_the_port_of_the_dns_pods() {
    let blamed = |dns_namespace: &str, port: u16| {
        let egress = json!([{"ports": [{"port": port, "protocol": "UDP"}, {"port": 8080}]}]);
        let spec =
            json!({"spec": {"podSelector": {}, "policyTypes": ["Egress"], "egress": egress}});
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace"});
        let found = Cluster::healthy()
            .add_copy(namespace, &json!({"metadata": {"name": dns_namespace}}))
            .add("networking.k8s.io/v1", "NetworkPolicy", "guard", spec)
            .crashing("web")
            .log("web", "java.net.UnknownHostException: api\n")
            .diagnose("Deployment", "web");
        let mut causes = found.causes.into_iter();
        causes.find(|cause| cause.id == "network-policy-blocks")
    };
    let title = blamed("openshift-dns", 53).unwrap().title;
    assert!(title.ends_with("cluster DNS (port 5353)"), "{title}");
    assert_eq!(blamed("openshift-dns", 5353), None);
    assert_eq!(blamed("kube-system", 53), None);
}

#[test]
fn a_variable_from_a_service_link_is_recognised() {
    let cluster = Cluster::healthy().crashing("api").log(
        "api",
        "ValueError: invalid literal for int(): 'tcp://10.96.0.97:80'\n",
    );
    assert!(
        cluster
            .assert_one_incident("service-link-variable", "Deployment/api")
            .title
            .contains("API_PORT")
    );
    cluster
        .patch(
            "Pod",
            "api-1-a",
            json!({"spec": {"enableServiceLinks": false}}),
        )
        .assert_one_incident("app-error-unknown", "Deployment/api");
}

#[test]
fn an_exhausted_quota_is_found_behind_a_missing_service() {
    let quota = json!({"spec": {"hard": {"services": "1"}}, "status": {"hard": {"services": "1"}, "used": {"services": "1"}}});
    let cluster = Cluster::healthy().without("Service", "api");
    cluster.assert_one_incident("service-missing", "Deployment/api");
    cluster
        .add("v1", "ResourceQuota", "objects", quota)
        .assert_one_incident("quota-blocks-object", "ResourceQuota/objects");
}

#[test]
fn a_service_whose_endpoints_argo_cd_excludes_is_an_incident() {
    let with_conditions = |conditions: Value| {
        let service = json!({"version": "v1", "kind": "Service", "namespace": "shop", "name": "nas", "status": "Synced"});
        let app = json!({
            "spec": {"destination": {"server": "https://kubernetes.default.svc", "namespace": "shop"}},
            "status": {"sync": {"status": "Synced"}, "health": {"status": "Healthy"}, "resources": [service], "conditions": conditions},
        });
        Cluster::healthy()
            .add(
                "v1",
                "Service",
                "nas",
                json!({"spec": {"ports": [{"port": 443}]}}),
            )
            .add("argoproj.io/v1alpha1", "Application", "edge", app)
            .add("discovery.k8s.io/v1", "EndpointSlice", "other", json!({}))
    };
    let message = "Resource /Endpoints nas is excluded in the settings";
    with_conditions(json!([{"type": "ExcludedResourceWarning", "message": message}]))
        .assert_one_incident("endpoints-excluded", "Service/nas");
    with_conditions(json!([])).assert_no_incidents();
}
