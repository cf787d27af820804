//! Faults in which every pod is ready.

use serde_json::{Value, json};

use crate::cluster::Cluster;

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
    let survey = Cluster::healthy().survey();
    assert!(
        survey.incidents.is_empty() && survey.diagnoses.values().all(|one| one.causes.is_empty())
    );
}

#[test]
fn a_wrong_selector_is_one_incident_with_its_clients() {
    let cluster = Cluster::healthy().patch(
        "Service",
        "api",
        json!({"spec": {"selector": {"app": "backend"}}}),
    );
    let cause = cluster.has_one("service-selector-mismatch", "Service/api");
    assert!(
        cause.confidence >= 0.9 && cause.title.contains("spec.selector has app=backend"),
        "{cause:?}"
    );
    let refused = "ERROR dial tcp 10.96.0.97:80: connect: connection refused\n";
    cluster
        .crashing("web")
        .log("web", refused)
        .has_one("service-selector-mismatch", "Service/api");
}

#[test]
fn a_port_that_the_pods_do_not_serve_is_an_incident() {
    for target in [json!(8081), json!("web")] {
        api_ports(json!([{"port": 80, "targetPort": target}]))
            .has_one("service-target-port-mismatch", "Service/api");
    }
    api_ports(json!([{"port": 80, "targetPort": 8080, "protocol": "UDP"}]))
        .has_one("service-protocol-mismatch", "Service/api");
}

#[test]
fn ports_that_are_only_undeclared_stay_silent() {
    api_ports(json!([{"port": 80, "targetPort": 8080}, {"name": "extra", "port": 81, "targetPort": 9000}])).is_silent();
    Cluster::healthy()
        .container("api", json!({"ports": [], "readinessProbe": null}))
        .is_silent();
    api_ports(json!([{"port": 80, "targetPort": 9000}]))
        .log("api", "INFO listening on :9000\n")
        .is_silent();
}

#[test]
fn a_port_name_that_the_endpoint_slice_has_resolved_stays_silent() {
    let slice = json!({
        "metadata": {"labels": {"kubernetes.io/service-name": "api"}},
        "endpoints": [{"addresses": ["10.0.0.1"]}], "ports": [{"name": "p", "port": 8080}],
    });
    api_ports(json!([{"name": "p", "port": 80, "targetPort": "web"}]))
        .add("discovery.k8s.io/v1", "EndpointSlice", "api-x", slice)
        .is_silent();
}

#[test]
fn selectorless_and_unused_services_stay_silent() {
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
        .is_silent();
}

#[test]
fn scale_to_zero_is_an_incident_only_where_a_client_needs_it() {
    stopped(Cluster::healthy(), "api").has_one("dependency-refused", "Deployment/api");
    stopped(Cluster::healthy(), "web").is_silent();
    let scaler = json!({"spec": {"scaleTargetRef": {"name": "api"}}});
    stopped(Cluster::healthy(), "api")
        .add("keda.sh/v1alpha1", "ScaledObject", "api", scaler)
        .is_silent();
}

#[test]
fn a_load_balancer_without_an_address_is_an_incident() {
    let cluster =
        Cluster::healthy().patch("Service", "web", json!({"spec": {"type": "LoadBalancer"}}));
    cluster.has_one("load-balancer-no-address", "Service/web");
    cluster
        .patch(
            "Service",
            "web",
            json!({"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}}),
        )
        .is_silent();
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
    ingress("web", 80).is_silent();
    ingress("www", 80).has_one("backend-service-missing", "Ingress/site");
    ingress("web", 8080).has_one("backend-port-missing", "Ingress/site");
    let route = |port: Value| {
        let spec = json!({"spec": {"to": {"kind": "Service", "name": "web"}, "port": {"targetPort": port}}});
        Cluster::healthy().add("route.openshift.io/v1", "Route", "site", spec)
    };
    route(json!("http")).is_silent();
    route(json!(8080)).is_silent();
    route(json!(80)).has_one("backend-port-missing", "Route/site");
    let api = "gateway.networking.k8s.io/v1";
    let spec = json!({"spec": {"parentRefs": [{"name": "edge"}], "rules": [{"backendRefs": [{"name": "web", "port": 80}]}]}});
    Cluster::healthy()
        .add(api, "Gateway", "other", json!({}))
        .add(api, "HTTPRoute", "site", spec)
        .has_one("gateway-missing", "HTTPRoute/site");
}

#[test]
fn an_address_that_leads_nowhere_is_an_incident_where_more_shows_it() {
    web_calls("API_ADDR", "api:8080").has_one("address-port-mismatch", "Deployment/web");
    let typo = web_calls("API_ADDR", "api-v2:80").has_one("service-not-found", "Deployment/web");
    assert!(
        typo.confidence < 0.9 && typo.title.contains("did you mean api?"),
        "{typo:?}"
    );
    let unused = web_calls("SEARCH_URL", "http://search:9200");
    unused.is_silent();
    assert_eq!(
        unused.diagnose("Deployment", "web").causes.len(),
        1,
        "the unused address is reported as a note"
    );
    let cause = unused
        .log("web", "ERROR query to search:9200 failed\n")
        .has_one("service-not-found", "Deployment/web");
    assert!(cause.confidence >= 0.9);
    web_calls("OTEL_ENDPOINT", "collector:4317")
        .log("web", "WARN export to collector:4317 failed\n")
        .is_silent();
}

#[test]
fn the_password_in_an_address_is_never_quoted() {
    let cause = web_calls("DB_URL", "postgres://app:hunter2@api:5432/shop")
        .has_one("address-port-mismatch", "Deployment/web");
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
            .has_one("pod-dns-settings", "Deployment/web")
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
    from("web").is_silent();
    from("admin").has_one("network-policy-blocks", "NetworkPolicy/guard");
}

#[test]
fn a_variable_from_a_service_link_is_recognised() {
    let cluster = Cluster::healthy().crashing("api").log(
        "api",
        "ValueError: invalid literal for int(): 'tcp://10.96.0.97:80'\n",
    );
    assert!(
        cluster
            .has_one("service-link-variable", "Deployment/api")
            .title
            .contains("API_PORT")
    );
    cluster
        .patch(
            "Pod",
            "api-1-a",
            json!({"spec": {"enableServiceLinks": false}}),
        )
        .has_one("app-error-unknown", "Deployment/api");
}

#[test]
fn an_exhausted_quota_is_found_behind_a_missing_service() {
    let quota = json!({"spec": {"hard": {"services": "1"}}, "status": {"hard": {"services": "1"}, "used": {"services": "1"}}});
    let cluster = Cluster::healthy().without("Service", "api");
    cluster.has_one("service-missing", "Deployment/api");
    cluster
        .add("v1", "ResourceQuota", "objects", quota)
        .has_one("quota-blocks-object", "ResourceQuota/objects");
}
