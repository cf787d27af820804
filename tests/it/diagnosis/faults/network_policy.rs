//! An `ipBlock` is compared with the address that a policy sees.

use redbutton::internal::insight::diagnosis::{Cause, CheckResult, Diagnosis};
use serde_json::{Value, json};

use crate::common::cluster::Cluster;

const BLOCKS: &str = "network-policy-blocks";
const PRIVATE: [&str; 3] = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];
const GO_LOOKUP: &str = "dial tcp: lookup mail.example.org on 10.96.0.10:53: read udp 10.244.1.5:40000->10.96.0.10:53: i/o timeout";
const PYTHON_LOOKUP: &str = "socket.gaierror: [Errno -3] Temporary failure in name resolution";

/// The verdict on the policy `guard`.
#[derive(Debug, PartialEq)]
enum Verdict {
    Confirmed,
    /// The first cause, with a check that could not be made.
    Suspected,
    NotChecked,
    Cleared,
}
use Verdict::{Cleared, Confirmed, NotChecked, Suspected};

fn block(cidr: &str, except: &[&str]) -> Value {
    json!({"ipBlock": {"cidr": cidr, "except": except}})
}

fn cluster() -> Cluster {
    let at = |ip: &str| json!({"status": {"podIP": ip}});
    Cluster::healthy()
        .patch("Pod", "web-1-a", at("10.244.1.5"))
        .patch("Pod", "api-1-a", at("10.244.2.7"))
}

fn guarded(cluster: Cluster, app: &str, direction: &str, rules: Value) -> Cluster {
    let spec = json!({"podSelector": {"matchLabels": {"app": app}}, "policyTypes": [direction], direction.to_lowercase(): rules});
    cluster.add(
        "networking.k8s.io/v1",
        "NetworkPolicy",
        "guard",
        json!({"spec": spec}),
    )
}

/// `web` may reach `api` and these peers, and ends with this error.
fn diagnosis(cluster: Cluster, peers: &[Value], error: &str) -> Diagnosis {
    let rules = json!([{"to": [{"podSelector": {"matchLabels": {"app": "api"}}}]}, {"to": peers}]);
    guarded(cluster, "web", "Egress", rules)
        .crashing("web")
        .log("web", &format!("FATAL cannot start: {error}\n"))
        .diagnose("Deployment", "web")
}

fn verdict(found: &Diagnosis) -> Verdict {
    let is_policy = |cause: &Cause| cause.id == BLOCKS && cause.object.key.name == "guard";
    let mut checks = found.checks.iter();
    let is_open =
        checks.any(|check| check.result == CheckResult::Unknown && check.title.contains("guard"));
    match (found.causes.iter().position(is_policy), is_open) {
        (Some(0), false) if found.causes[0].certainty() == "confirmed" => Confirmed,
        (Some(0), true) if found.causes[0].certainty() != "confirmed" => Suspected,
        (None, true) => NotChecked,
        (None, false) => Cleared,
        _ => panic!("{found:#?}"),
    }
}

fn with_dns_pod(cluster: Cluster) -> Cluster {
    let pod = cluster.object("Pod", "api-1-a").clone();
    let meta = json!({"namespace": "kube-system", "name": "coredns-1-a", "uid": "dns", "ownerReferences": null,
        "labels": {"app": null, "k8s-app": "kube-dns"}});
    cluster.add_copy(
        pod,
        &json!({"metadata": meta, "status": {"podIP": "10.244.0.3"}}),
    )
}

#[test]
fn an_address_outside_the_cluster_is_compared_with_the_block_and_its_exceptions() {
    let internet = block("0.0.0.0/0", &PRIVATE);
    let lan = block("192.168.7.0/24", &[]);
    for (peers, error, expected) in [
        (
            vec![internet.clone()],
            "Connect to nas.lan:9000 [nas.lan/192.168.7.20] failed: connect timed out",
            Confirmed,
        ),
        (
            vec![internet.clone()],
            "dial tcp 192.168.7.20:5432: i/o timeout",
            Confirmed,
        ),
        (
            vec![internet.clone()],
            "Error: connect ETIMEDOUT 10.9.0.4:6379",
            Confirmed,
        ),
        (
            vec![internet.clone()],
            r#"connection to server at "db.example.org" (192.168.7.20), port 5432 failed: Connection timed out"#,
            Confirmed,
        ),
        (
            vec![internet.clone()],
            "user lookup failed: dial tcp 192.168.7.20:389: i/o timeout",
            Confirmed,
        ),
        (
            vec![internet.clone(), lan],
            "dial tcp 192.168.7.20:5432: i/o timeout",
            Cleared,
        ),
        (
            vec![internet.clone()],
            "dial tcp 203.0.113.9:5432: i/o timeout",
            Cleared,
        ),
        (
            vec![internet.clone()],
            "dial tcp 10.244.2.7:8080: i/o timeout",
            Cleared,
        ),
        (
            vec![internet.clone()],
            "dial tcp 10.96.0.1:443: i/o timeout",
            Suspected,
        ),
        (
            vec![internet],
            "connection to db.example.org:5432 timed out",
            NotChecked,
        ),
        (
            vec![block("0.0.0.0/0", &[])],
            "connection to db.example.org:5432 timed out",
            Cleared,
        ),
    ] {
        let found = diagnosis(cluster(), &peers, error);
        assert_eq!(verdict(&found), expected, "{error}: {found:#?}");
    }
}

#[test]
fn the_evidence_names_the_exception_that_has_the_address() {
    let error = "dial tcp 192.168.7.20:5432: i/o timeout";
    let found = diagnosis(cluster(), &[block("0.0.0.0/0", &PRIVATE)], error);
    let reason = "ipBlock 0.0.0.0/0 excepts 192.168.0.0/16, which has 192.168.7.20";
    let mut quotes = found.causes[0].evidence.iter();
    assert!(
        quotes.any(|item| item.quote.ends_with(reason)),
        "{found:#?}"
    );
}

#[test]
fn a_pod_is_compared_by_its_own_address_in_both_directions() {
    for (app, direction, side, subnet) in [
        ("web", "Egress", "to", "10.244.2.0/24"),
        ("api", "Ingress", "from", "10.244.1.0/24"),
    ] {
        let with = |cluster, peer| guarded(cluster, app, direction, json!([{side: [peer]}]));
        with(cluster(), block(subnet, &[])).assert_no_incidents();
        with(cluster(), block("0.0.0.0/0", &["10.96.0.0/16"])).assert_no_incidents();
        for peer in [block("10.0.0.0/8", &[subnet]), block("10.96.0.0/16", &[])] {
            with(cluster(), peer.clone()).assert_one_incident(BLOCKS, "NetworkPolicy/guard");
            let unknown = with(Cluster::healthy(), peer);
            unknown.assert_no_incidents();
            let failing = unknown
                .crashing("web")
                .log("web", "FATAL dial tcp api:80: i/o timeout\n");
            assert_eq!(verdict(&failing.diagnose("Deployment", "web")), NotChecked);
        }
    }
}

#[test]
fn a_lost_lookup_leads_to_the_policy_in_any_wording() {
    let other_pods = json!({"podSelector": {}});
    for error in [
        GO_LOOKUP,
        PYTHON_LOOKUP,
        "dial tcp: lookup mail.example.org: i/o timeout",
        "lookup mail on 10.96.0.10:53: write udp 10.244.1.5:40000->10.96.0.10:53: write: operation not permitted",
        "curl: (28) Resolving timed out after 5000 milliseconds",
        "socket.gaierror: [Errno -3] Try again",
        "java.net.UnknownHostException: mail.example.org",
        "Error: queryA ETIMEOUT mail.example.org",
    ] {
        let found = diagnosis(cluster(), std::slice::from_ref(&other_pods), error);
        assert_eq!(verdict(&found), Confirmed, "{error}: {found:#?}");
    }
    let answered = "getaddrinfo ENOTFOUND mail.example.org";
    assert_eq!(
        verdict(&diagnosis(cluster(), &[other_pods], answered)),
        Cleared
    );
}

#[test]
fn dns_is_compared_by_the_address_of_its_pods() {
    let selector = |app: &str| json!({"namespaceSelector": {}, "podSelector": {"matchLabels": {"k8s-app": app}}});
    // Each peer with its verdict if the DNS pods were read, and if they were not.
    for (peer, read, unread) in [
        (block("192.168.50.0/24", &[]), Confirmed, Suspected),
        (block("0.0.0.0/0", &PRIVATE), Confirmed, Suspected),
        (block("10.244.0.0/16", &[]), Cleared, NotChecked),
        (block("0.0.0.0/0", &[]), Cleared, Cleared),
        (selector("kube-dns"), Cleared, Cleared),
        (selector("metrics"), Confirmed, Cleared),
    ] {
        let peers = [peer];
        for error in [GO_LOOKUP, PYTHON_LOOKUP] {
            let found = [with_dns_pod(cluster()), cluster()]
                .map(|cluster| verdict(&diagnosis(cluster, &peers, error)));
            assert_eq!(
                (&found[0], &found[1]),
                (&read, &unread),
                "{peers:?}: {error}"
            );
        }
    }
}

#[test]
fn a_pods_own_name_server_is_compared_by_its_address() {
    let own =
        json!({"spec": {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["192.168.7.53"]}}});
    let cluster = cluster()
        .patch("Pod", "web-1-a", own)
        .container("web", json!({"env": []}));
    let error = "dial tcp: lookup mail.example.org: i/o timeout";
    let with = |except: &[&str]| {
        verdict(&diagnosis(
            cluster.clone(),
            &[block("0.0.0.0/0", except)],
            error,
        ))
    };
    assert_eq!(with(&PRIVATE), Confirmed);
    assert_eq!(with(&["10.0.0.0/8"]), Cleared);
}
