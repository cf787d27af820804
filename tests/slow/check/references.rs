//! Selectors, references and names that the server accepts, and that cannot work.

use serde_json::json;

use super::shop::{assert_says, publish, shop};
use crate::common::run::Run;

const MORE: &str = "shop/more.yaml";

fn manifest(api_version: &str, kind: &str, spec: &str) -> String {
    format!(
        "---\n{{apiVersion: {api_version}, kind: {kind}, metadata: {{name: web}}, spec: {spec}}}\n"
    )
}

#[test]
fn a_selector_or_a_reference_that_matches_nothing_is_a_warning() {
    let Some(repository) = shop("") else { return };
    let selector = "{matchLabels: {app: NAME}}";
    for (api_version, kind, spec, message) in [
        (
            "policy/v1",
            "PodDisruptionBudget",
            format!("{{maxUnavailable: 1, selector: {selector}}}"),
            "spec.selector selects no pod",
        ),
        (
            "monitoring.coreos.com/v1",
            "PodMonitor",
            format!("{{selector: {selector}}}"),
            "spec.selector selects no pod",
        ),
        (
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            "{maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: NAME}}"
                .into(),
            "Deployment wbe",
        ),
    ] {
        let text = manifest(api_version, kind, &spec);
        repository.write(MORE, &text.replace("NAME", "wbe"));
        assert_says(&repository, 1, &[message]);
        repository.write(MORE, &text.replace("NAME", "web"));
        assert_says(&repository, 0, &["● shop"]);
    }
}

#[test]
fn a_network_policy_must_let_the_router_in() {
    let route = manifest(
        "route.openshift.io/v1",
        "Route",
        "{to: {kind: Service, name: web}}",
    );
    let Some(repository) = shop(&route) else {
        return;
    };
    let admit = |peer: &str| {
        let spec = format!("{{podSelector: {{}}, ingress: [{{from: [{peer}]}}]}}");
        let policy = manifest("networking.k8s.io/v1", "NetworkPolicy", &spec);
        repository.write(MORE, &format!("{route}{policy}"));
    };
    admit("{podSelector: {}}");
    assert_says(&repository, 1, &["keeps OpenShift's router from the pods"]);
    admit("{namespaceSelector: {matchLabels: {policy-group.network.openshift.io/ingress: ''}}}");
    assert_says(&repository, 0, &["● shop"]);
}

#[test]
fn an_ip_block_must_have_the_address_of_a_router() {
    let route = manifest(
        "route.openshift.io/v1",
        "Route",
        "{to: {kind: Service, name: web}}",
    );
    let Some(repository) = shop(&route) else {
        return;
    };
    let pod = |namespace: &str, name: &str, ip: &str| {
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": namespace, "name": name, "labels": {"app": name}},
            "spec": {"containers": [{"name": name, "image": "a:1"}]}, "status": {"phase": "Running", "podIP": ip}})
    };
    let web = pod("shop", "web", "10.128.2.9");
    let router = pod("openshift-ingress", "router-default", "10.128.0.4");
    let mut app = repository.application("shop", "shop", &[]);
    app["spec"]["destination"]["namespace"] = "shop".into();
    repository.dump(&[&app, &web, &router]);
    for (except, is_blocked) in [("10.128.0.0/23", true), ("10.128.2.0/23", false)] {
        let block = format!("{{ipBlock: {{cidr: 10.0.0.0/8, except: [{except}]}}}}");
        let spec = format!("{{podSelector: {{}}, ingress: [{{from: [{block}]}}]}}");
        let policy = manifest("networking.k8s.io/v1", "NetworkPolicy", &spec);
        repository.write(MORE, &format!("{route}{policy}"));
        repository.commit_all("Change");
        let mut check = repository.redbutton();
        check.current_dir(repository.checkout());
        let run = Run::of(check.args(["check", "--dump"]).arg(repository.path("dump")));
        let is_found = run.stdout.contains("keeps OpenShift's router");
        assert_eq!(is_found, is_blocked, "{run:?}");
    }
}

#[test]
fn a_public_acme_server_issues_no_internal_name() {
    let Some(repository) = shop("") else { return };
    for (server, name, code) in [
        ("acme-v02.api.letsencrypt.org", "web.home.lan", 2),
        ("acme-v02.api.letsencrypt.org", "web.example.com", 0),
        ("ca.home.lan", "web.home.lan", 0),
    ] {
        let acme = format!("{{acme: {{server: 'https://{server}/{name}'}}}}");
        let issuer = manifest("cert-manager.io/v1", "Issuer", &acme);
        repository.write(MORE, &issuer);
        publish(&repository);
        let spec = format!("{{secretName: tls, issuerRef: {{name: web}}, dnsNames: [{name}]}}");
        let certificate = manifest("cert-manager.io/v1", "Certificate", &spec);
        repository.write(MORE, &(issuer + &certificate));
        let said = assert_says(&repository, code, &[]);
        assert_eq!(said.contains("is an internal name"), code == 2, "{said}");
    }
}
