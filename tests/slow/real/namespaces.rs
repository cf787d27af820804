//! A user who may read some namespaces, which nothing tells the console about.

use serde_json::json;
use tokio::task::block_in_place;

use super::{
    cluster::{Cluster, assets},
    pod, populate,
};
use crate::common::{lines::flat, pty::Screen};

fn expect(screen: &mut Screen, keys: &str, expected: &str) {
    screen.send(keys);
    block_in_place(|| screen.wait_until(expected, |text| flat(text).contains(expected)));
}

async fn allow(cluster: &Cluster, user: &str, namespace: &str) {
    let group = "rbac.authorization.k8s.io";
    let role = json!({"apiGroup": group, "kind": "ClusterRole", "name": "reads"});
    let subject = json!({"apiGroup": group, "kind": "User", "name": user});
    let binding = json!({"metadata": {"name": user}, "roleRef": role, "subjects": [subject]});
    let path = format!("/apis/{group}/v1/namespaces/{namespace}/rolebindings");
    cluster.create(&path, binding).await;
    cluster.wait_for_list_permission(user, namespace).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_limited_user_switches_to_any_namespace_that_they_may_read() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    for name in ["empty", "closed"] {
        let namespace = json!({"metadata": {"name": name}});
        cluster.create("/api/v1/namespaces", namespace).await;
    }
    pod(&cluster, "closed", "closed-app").await;
    // `nsuser` may read the namespace of its context, and `nobody` may not
    for user in ["nsuser", "nobody"] {
        allow(&cluster, user, "other").await;
        allow(&cluster, user, "empty").await;
        let folder = cluster.folder.path();
        let kubeconfig = folder.join("kubeconfig");
        let screen = &mut Screen::with_kubeconfig(&["--context", user], folder, Some(&kubeconfig));
        expect(screen, "", "Incidents");
        expect(screen, ":pods\r:ns other\r", "other-app");
        let created = format!("later-{user}");
        pod(&cluster, "other", &created).await;
        expect(screen, "", &created);
        expect(screen, "d", "Checks");

        expect(
            screen,
            ":pods -n closed\r",
            "cannot list pods in namespace closed",
        );
        let text = screen.text();
        assert!(
            !text.contains("pods · 0")
                && ["? scanning", "? not checked"]
                    .iter()
                    .any(|state| text.contains(state)),
            "{text}"
        );
        expect(
            screen,
            ":cm\r",
            "cannot list configmaps in namespace closed",
        );
        expect(screen, "0", "cannot list pods in namespace closed");
        assert!(!screen.text().contains("No incidents"), "{}", screen.text());

        expect(screen, ":pods -n empty\r", "No pods in namespace empty.");
        expect(screen, ":ns all\r", "other-app");
        assert!(!screen.text().contains("closed-app"), "{}", screen.text());
    }

    // a permission that is granted later works when the namespace is selected again
    let folder = cluster.folder.path();
    let arguments = ["overview", "--context", "nsuser", "-n", "closed"];
    let kubeconfig = folder.join("kubeconfig");
    let screen = &mut Screen::with_kubeconfig(&arguments, folder, Some(&kubeconfig));
    expect(screen, "", "cannot list pods in namespace closed");
    allow(&cluster, "nsuser", "closed").await;
    expect(screen, ":pods -n media\r", "media-app");
    expect(screen, ":ns closed\r", "closed-app");
}
