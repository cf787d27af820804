//! Every resource of a real server opens in the console, with the rows that kubectl prints.

use regex::Regex;
use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    cluster::{Cluster, assets, unavailable},
    kubectl, populate,
};
use crate::common::{lines::flat, pty::Screen};

const WIDGETS: &str = "/apis/test.example/v1/namespaces/media/widgets";

fn console(cluster: &Cluster, user: &str) -> Screen {
    let folder = cluster.folder.path();
    let kubeconfig = folder.join("kubeconfig");
    let arguments = ["overview", "-A", "--context", user];
    let mut screen = Screen::with_kubeconfig(&arguments, folder, Some(&kubeconfig));
    block_in_place(|| screen.wait("Incidents"));
    screen
}

fn wait(screen: &mut Screen, expected: &str) {
    block_in_place(|| screen.wait_until(expected, |text| flat(text).contains(expected)));
}

/// Opens a table, and waits for a title that names `resource` and for all these rows. Ages are not
/// compared.
fn check_rows(screen: &mut Screen, name: &str, resource: &str, printed: &str) {
    let age = Regex::new(r"^(\d+[smhdy])+$").unwrap();
    let has_row = |text: &str, row: &str| {
        let cells = || row.split_whitespace().filter(|cell| !age.is_match(cell));
        text.lines()
            .any(|line| cells().all(|cell| line.contains(cell)))
    };
    let title = format!(" {resource} · {} ", printed.lines().count());
    screen.send(&format!(":{name} -A\r"));
    screen.wait_until(&format!("{title}with\n{printed}"), |text| {
        text.contains(&title) && printed.lines().all(|row| has_row(text, row))
    });
}

fn check_every_resource(cluster: &Cluster, resources: &str) {
    let mut screen = console(cluster, "admin");
    screen.resize(110, 400);
    screen.send(":pods\rv");
    assert!(resources.lines().count() > 40, "{resources}");
    for resource in resources.lines() {
        let get = |resource| kubectl(cluster, &["get", resource, "-A", "--no-headers"]).unwrap();
        match resource {
            // both groups serve the same events
            "events.events.k8s.io" => check_rows(&mut screen, resource, "events", &get("events")),
            _ if resource.contains('.') => {
                check_rows(&mut screen, resource, resource, &get(resource))
            }
            _ => check_rows(
                &mut screen,
                &format!("{resource}.v1"),
                resource,
                &get(resource),
            ),
        }
    }
}

async fn check_a_new_kind_is_followed(cluster: &Cluster) {
    let mut screen = console(cluster, "admin");
    screen.send(":crd\r");
    wait(&mut screen, "No customresourcedefinitions");
    cluster.define("test.example", "v1", "Widget").await;
    wait(&mut screen, "widgets.test.example");
    screen.send(":widget\r");
    wait(&mut screen, "No widgets.test.example.");
    let condition = json!({"type": "Ready", "status": "False", "reason": "OutOfParts"});
    let widget = json!({"apiVersion": "test.example/v1", "kind": "Widget", "metadata": {"name": "first"}, "status": {"conditions": [condition]}});
    cluster.create(WIDGETS, widget).await;
    wait(&mut screen, "media first");
    wait(&mut screen, "Ready False OutOfParts");
    let path = format!("{WIDGETS}/first");
    let deleted = cluster.request("DELETE", &path, "application/json", &Value::Null);
    deleted.await.unwrap();
    wait(&mut screen, "No widgets.test.example.");
}

async fn check_a_secret_stays_masked(cluster: &Cluster) {
    let applied = json!({"kind": "Secret", "stringData": {"key": "hunter2"}}).to_string();
    let annotations = json!({"kubectl.kubernetes.io/last-applied-configuration": applied});
    let secret = json!({"metadata": {"name": "login", "annotations": annotations}, "stringData": {"key": "hunter2"}});
    cluster
        .create("/api/v1/namespaces/media/secrets", secret)
        .await;
    let mut screen = console(cluster, "admin");
    screen.send(":secret -n media\r");
    wait(&mut screen, "login Opaque 1");
    screen.send("\ry");
    wait(&mut screen, "key: (not shown)");
    let written = String::from_utf8_lossy(&screen.raw);
    assert!(!written.contains("hunter2") && !written.contains("aHVudGVyMg"));
}

fn check_missing_permissions(cluster: &Cluster) {
    let mut screen = console(cluster, "nobody");
    screen.send(":leases\r");
    wait(
        &mut screen,
        "cannot list leases.coordination.k8s.io at cluster scope",
    );
    screen.send(":cm -n media\r");
    wait(&mut screen, "cannot list configmaps in namespace media");
    assert!(!screen.text().contains("configmaps · 0"));
    let mut screen = console(cluster, "nsuser");
    wait(&mut screen, "nsuser");
    screen.send(":secret\r");
    wait(&mut screen, "type :secret -n media");
    screen.send(":secret -n media\r");
    wait(&mut screen, "login Opaque 1");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_resource_opens_with_the_rows_of_kubectl() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    check_a_new_kind_is_followed(&cluster).await;
    check_a_secret_stays_masked(&cluster).await;
    check_missing_permissions(&cluster);
    match kubectl(&cluster, &["api-resources", "--verbs=list", "-o", "name"]) {
        Some(resources) => block_in_place(|| check_every_resource(&cluster, &resources)),
        None => unavailable("kubectl is not installed"),
    }
}
