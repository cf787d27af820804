//! Finding the servers by their Routes, without a configuration. The API server is real, and a mock
//! stands for OpenShift's router.

use std::fs;

use serde_json::json;

use super::{configure, json_report};
use crate::{
    real::{
        cluster::{Cluster, assets},
        populate, redbutton, text,
    },
    support::{
        mock_server::{MockServer, Response},
        monitoring::{names, one_alert, source},
    },
};

async fn create_routes(cluster: &Cluster, host: &str) {
    cluster.define("route.openshift.io", "v1", "Route").await;
    for name in ["openshift-monitoring", "openshift-config-managed"] {
        let namespace = json!({"metadata": {"name": name}});
        cluster.create("/api/v1/namespaces", namespace).await;
    }
    let routes = "/apis/route.openshift.io/v1/namespaces/openshift-monitoring/routes";
    for name in ["thanos-querier", "alertmanager-main"] {
        let spec = json!({"host": host, "path": "/api", "tls": {"termination": "reencrypt"}});
        let route = json!({"apiVersion": "route.openshift.io/v1", "kind": "Route", "metadata": {"name": name}, "spec": spec});
        cluster.create(routes, route).await;
    }
}

/// Gives the user `admin` other credentials, and returns Prometheus's state.
async fn state_with_login(cluster: &Cluster, login: &str) -> String {
    let file = cluster.folder.path().join("kubeconfig");
    let original = fs::read_to_string(&file).unwrap();
    fs::write(&file, original.replace("token: admin-token", login)).unwrap();
    let report = json_report(cluster, "admin").await;
    fs::write(&file, original).unwrap();
    source(&report, "prometheus")
}

async fn check_logins(cluster: &Cluster) {
    let file = cluster.folder.path().join("token");
    fs::write(&file, "admin-token\n").unwrap();
    let version = "client.authentication.k8s.io/v1";
    let credential = json!({"apiVersion": version, "kind": "ExecCredential", "status": {"token": "admin-token"}});
    let plugin =
        json!({"apiVersion": version, "command": "echo", "args": [credential.to_string()]});
    for login in [
        format!("tokenFile: {}", file.display()),
        format!("exec: {plugin}"),
    ] {
        assert_eq!(state_with_login(cluster, &login).await, "live: ", "{login}");
    }
}

/// Returns the exit codes of `report` and `doctor`.
async fn exit_codes(cluster: &Cluster, user: &str) -> [Option<i32>; 2] {
    let report = redbutton(cluster, user, &["report", "-n", "kube-public"]).await;
    let doctor = redbutton(cluster, user, &["doctor"]).await;
    [report.status.code(), doctor.status.code()]
}

#[tokio::test(flavor = "multi_thread")]
async fn the_routes_are_read_with_the_users_token_once_their_certificate_is_trusted() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    for user in ["admin", "nsuser"] {
        assert_eq!(source(&json_report(&cluster, user).await, "prometheus"), "");
    }
    let router = MockServer::start_tls(|request| match request.contains("Bearer admin-token") {
        true => one_alert(request),
        false => Response::Status(403, String::new()),
    });
    let router = router.await;
    create_routes(&cluster, &router.address).await;
    let found = source(&json_report(&cluster, "admin").await, "prometheus");
    assert!(
        found.starts_with("refused: the certificate is not trusted"),
        "{found}"
    );
    assert_eq!(router.take_requests(), [""; 0]);

    let bundle = json!({"metadata": {"name": "default-ingress-cert"}, "data": {"ca-bundle.crt": router.certificate}});
    cluster
        .create(
            "/api/v1/namespaces/openshift-config-managed/configmaps",
            bundle,
        )
        .await;
    let report = json_report(&cluster, "admin").await;
    assert_eq!(source(&report, "alertmanager"), "live: ");
    assert_eq!(names(&report["alerts"]["firing"]), ["DiskFailing"]);
    check_logins(&cluster).await;

    let printed = text(&redbutton(&cluster, "reader", &["doctor"]).await);
    for role in ["cluster-monitoring-view", "monitoring-alertmanager-view"] {
        assert!(printed.contains(role), "{printed}");
    }
    let found = source(&json_report(&cluster, "nsuser").await, "prometheus");
    assert!(
        found.starts_with("refused: forbidden: cannot get routes"),
        "{found}"
    );

    let forbidden = exit_codes(&cluster, "reader").await;
    configure(
        &cluster,
        "[prometheus]\nenabled = false\n[alertmanager]\nenabled = false\n",
    );
    router.take_requests();
    assert_eq!(exit_codes(&cluster, "reader").await, forbidden);
    assert_eq!(router.take_requests(), [""; 0]);
}
