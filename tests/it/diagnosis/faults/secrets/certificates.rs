//! cert-manager, and the pools of MetalLB.

use super::*;

const API: &str = "cert-manager.io/v1";
const REJECTED: &str =
    "while querying the Cloudflare API for GET \"/zones\" Error: 9109: Invalid access token";

fn with_issuer() -> Cluster {
    let solver = json!({"dns01": {"cloudflare": {"apiTokenSecretRef": {"name": "token", "key": "api-token"}}}});
    let issuer = json!({
        "metadata": {"namespace": null},
        "spec": {"acme": {"privateKeySecretRef": {"name": "account"}, "solvers": [solver]}},
        "status": {"conditions": [condition("Ready", "True", "ACMEAccountRegistered", "registered", 3000)]},
    });
    with_controller("cert-manager-controller").add(API, "ClusterIssuer", "acme", issuer)
}

fn with_token(cluster: Cluster, namespace: &str, age: i64) -> Cluster {
    let body = json!({
        "metadata": {"namespace": namespace},
        "spec": {"encryptedData": {"api-token": "AAAA"}},
        "status": {"conditions": [condition("Synced", "True", "", "", age)]},
    });
    cluster.add("bitnami.com/v1alpha1", "SealedSecret", "token", body)
}

/// Adds a Certificate that writes Secret `db` and has not been issued.
fn unissued(cluster: Cluster, name: &str) -> Cluster {
    let waiting = ["Ready", "False", "Issuing", "True"];
    let conditions: Vec<_> = waiting
        .chunks(2)
        .map(|pair| {
            condition(
                pair[0],
                pair[1],
                "DoesNotExist",
                "Issuing certificate",
                2000,
            )
        })
        .collect();
    let body = json!({
        "spec": {"secretName": "db", "issuerRef": {"kind": "ClusterIssuer", "name": "acme"}},
        "status": {"conditions": conditions},
    });
    cluster.add(API, "Certificate", name, body)
}

fn issued(cluster: Cluster, name: &str, days_left: i64) -> Cluster {
    let status = json!({
        "revision": 1, "notAfter": ago(-days_left * 86_400), "renewalTime": ago((30 - days_left) * 86_400),
        "conditions": [condition("Ready", "True", "Ready", "up to date", 2000)],
    });
    unissued(cluster, name).patch("Certificate", name, json!({"status": status}))
}

fn challenge(cluster: Cluster, name: &str, reason: &str) -> Cluster {
    let solver = cluster.object("ClusterIssuer", "acme")["spec"]["acme"]["solvers"][0].clone();
    let body = json!({"spec": {"type": "DNS-01", "solver": solver}, "status": {"state": "pending", "reason": reason}});
    let cluster = cluster.add("acme.cert-manager.io/v1", "Challenge", name, body);
    warned(
        cluster,
        ["Challenge", name],
        "PresentError",
        &format!("Error presenting challenge: {reason}"),
        200,
    )
}

#[test]
fn a_rejected_token_is_changed_where_it_is_sealed_and_the_title_has_the_expiry() {
    let renewing = |days_left| {
        challenge(
            issued(with_token(with_issuer(), "shop", 3000), "site", days_left),
            "site-2-7-9",
            REJECTED,
        )
    };
    let cause = assert_from_both_ends(&renewing(20), "acme-dns01-failed", "SealedSecret/token");
    assert_says(
        &cause,
        "rejects the token of ClusterIssuer acme; certificate shop/site is valid until 2026-03-21",
    );
    assert_eq!(severity(&renewing(20)), Severity::Warning);

    let cause = renewing(-2).assert_one_incident("acme-dns01-failed", "SealedSecret/token");
    assert_says(&cause, "expired on 2026-02-27");
    assert_eq!(severity(&renewing(-2)), Severity::Critical);
}

#[test]
fn the_challenge_of_an_issued_revision_no_longer_counts() {
    challenge(issued(with_issuer(), "site", 80), "site-1-7-9", REJECTED).assert_no_incidents();
}

#[test]
fn a_token_is_looked_up_in_the_namespace_of_cert_manager() {
    let reason = r#"error getting cloudflare secret: secrets "token" not found"#;
    let waiting = without_secret(challenge(
        unissued(with_issuer(), "site"),
        "site-1-7-9",
        reason,
    ));
    assert_from_both_ends(&waiting, "missing-secret", "Secret/token");
    let misplaced = with_token(waiting.clone(), "blog", 3000);
    let cause = assert_from_both_ends(&misplaced, "secret-written-elsewhere", "SealedSecret/token");
    assert_says(&cause, "ClusterIssuer acme looks for its Secret in shop");
    assert_from_both_ends(
        &with_token(waiting, "shop", 190),
        "waiting-for-retry",
        "Certificate/site",
    );
}

#[test]
fn an_order_leads_to_the_certificate_or_to_the_issuer() {
    let with_order = |reason: &str| {
        let order = json!({"status": {"state": "errored", "reason": reason}});
        without_secret(unissued(with_issuer(), "site")).add(
            "acme.cert-manager.io/v1",
            "Order",
            "site-1-7",
            order,
        )
    };
    let internal =
        with_order("400 urn:ietf:params:acme:error:rejectedIdentifier: no public suffix");
    assert_from_both_ends(&internal, "acme-name-rejected", "Certificate/site");
    let unsolved = with_order("no configured challenge solvers can be used for this challenge");
    assert_from_both_ends(&unsolved, "acme-no-solver", "ClusterIssuer/acme");
}

#[test]
fn the_certificate_of_an_ingress_is_changed_in_the_ingress() {
    let ingress = json!({"spec": {"tls": [{"hosts": ["shop.example"], "secretName": "db"}]}, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}});
    let owners = json!([{"apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "name": "site", "uid": "Ingress-site", "controller": true}]);
    let patch =
        json!({"metadata": {"ownerReferences": owners}, "spec": {"issuerRef": {"name": "acne"}}});
    let cluster = unissued(with_issuer(), "db")
        .patch("Certificate", "db", patch)
        .add("networking.k8s.io/v1", "Ingress", "site", ingress);
    let cause = cluster.assert_one_incident("secret-source-missing", "Ingress/site");
    assert_says(&cause, "did you mean acme?");
    assert_eq!(
        cluster.diagnose("Ingress", "site").causes[0].id,
        "secret-source-missing"
    );
}

#[test]
fn of_two_certificates_for_one_secret_the_one_without_it_is_changed() {
    let ready = condition(
        "Ready",
        "False",
        "IncorrectCertificate",
        "Secret was issued for \"first\".",
        2000,
    );
    let both = issued(issued(with_issuer(), "first", 80), "second", 80);
    let both = both.patch(
        "Certificate",
        "second",
        json!({"status": {"conditions": [ready]}}),
    );
    assert_from_both_ends(&both, "secret-has-two-writers", "Certificate/second");
}

#[test]
fn a_certificate_without_a_status_points_to_the_controller() {
    let new = without_secret(unissued(with_issuer(), "site")).patch(
        "Certificate",
        "site",
        json!({"status": null}),
    );
    assert_from_both_ends(&new, "secret-writer-ignored", "Certificate/site");
    assert_from_both_ends(
        &scaled_to_zero(new, "operator"),
        "secret-controller-stopped",
        "Deployment/operator",
    );
}

#[test]
fn services_that_wait_for_a_full_pool_are_one_incident() {
    let with_pool = |free: i64| {
        let pool = json!({"spec": {"addresses": ["192.0.2.8/31"]}, "status": {"availableIPv4": free, "assignedIPv4": 2}});
        let balanced = json!({"spec": {"type": "LoadBalancer"}});
        Cluster::healthy()
            .add("metallb.io/v1beta1", "IPAddressPool", "lan", pool)
            .add("metallb.io/v1beta1", "L2Advertisement", "lan", json!({}))
            .patch("Service", "web", balanced.clone())
            .patch("Service", "api", balanced)
    };
    with_pool(0).assert_one_incident("metallb-pool-exhausted", "IPAddressPool/lan");
    let scan = with_pool(3).scan();
    assert!(
        scan.incidents
            .iter()
            .all(|incident| incident.root.kind == "Service"),
        "{:#?}",
        scan.incidents
    );
}

#[test]
fn an_ingress_that_misses_an_unused_certificate_for_its_host_is_corrected() {
    let with_ingress = |host: &str| {
        let ingress = json!({"spec": {"tls": [{"hosts": [host], "secretName": "site"}]}, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}});
        let certificate =
            json!({"spec": {"secretName": "site-tls", "dnsNames": ["*.shop.example"]}});
        issued(with_issuer(), "site", 80)
            .patch("Certificate", "site", certificate)
            .add("networking.k8s.io/v1", "Ingress", "site", ingress)
    };
    let cause = with_ingress("www.shop.example")
        .assert_one_incident("secret-written-elsewhere", "Ingress/site");
    assert_says(&cause, "secretName of Ingress site to site-tls");
    with_ingress("blog.example").assert_no_incidents();
}

#[test]
fn a_solver_that_cannot_answer_is_corrected_in_the_issuer() {
    let status = json!({"state": "pending", "reason": "Waiting for HTTP-01 challenge propagation: wrong status code '404', expected '200'"});
    let owners = json!([{"apiVersion": "acme.cert-manager.io/v1", "kind": "Challenge", "name": "site-1-7-9", "uid": "Challenge-site-1-7-9", "controller": true}]);
    let solver =
        json!({"metadata": {"ownerReferences": owners}, "spec": {"ingressClassName": "nginx"}});
    let cluster = without_secret(unissued(with_issuer(), "site"))
        .add(
            "acme.cert-manager.io/v1",
            "Challenge",
            "site-1-7-9",
            json!({"spec": {"type": "HTTP-01"}, "status": status}),
        )
        .add(
            "networking.k8s.io/v1",
            "IngressClass",
            "traefik",
            json!({"metadata": {"namespace": null}}),
        )
        .add("networking.k8s.io/v1", "Ingress", "solver", solver);
    let cause = assert_from_both_ends(&cluster, "ingress-class-missing", "ClusterIssuer/acme");
    assert_says(&cause, "http01 solver of ClusterIssuer acme");
}

#[test]
fn a_token_under_another_key_names_the_keys_that_exist() {
    let reason = r#"specified key "api-token" not found in secret shop/token"#;
    let keys = json!({"spec": {"encryptedData": {"api-token": null, "token": "AAAA"}}});
    let cluster = with_token(with_issuer(), "shop", 3000).patch("SealedSecret", "token", keys);
    let cluster = without_secret(challenge(unissued(cluster, "site"), "site-1-7-9", reason));
    let cause = assert_from_both_ends(
        &cluster,
        "secret-credential-key-missing",
        "ClusterIssuer/acme",
    );
    assert_says(&cause, "it has token");
}
