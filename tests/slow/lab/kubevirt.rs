//! The lab's KubeVirt: what virt-api answers in each state of a VM, and what its controllers do.

use std::time::{Duration, Instant};

use http_body_util::BodyExt;
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::{Value, json};

use crate::{
    common::{pty::TIMEOUT, world::World},
    support::kubevirt::{INSTANCES, MIGRATIONS, SUBRESOURCES, VMS, migration, vm},
};

const PODS: &str = "/api/v1/namespaces/vms/pods";

/// For each VM: the status codes of start, stop, restart, pause, unpause and a new migration.
const ANSWERS: [(&str, [u16; 6]); 11] = [
    ("halted", [202, 409, 409, 404, 404, 400]),
    ("unstarted", [202, 409, 409, 404, 404, 400]),
    ("always", [409, 202, 202, 200, 409, 201]),
    ("probed", [409, 202, 202, 403, 409, 201]),
    ("bridged", [409, 202, 202, 200, 409, 400]),
    ("paused", [409, 202, 202, 409, 200, 201]),
    ("giant", [409, 202, 202, 409, 409, 201]),
    ("manual", [202, 409, 202, 409, 409, 400]),
    ("once", [409, 202, 409, 409, 409, 400]),
    ("rerun", [202, 409, 409, 404, 404, 400]),
    ("looping", [500, 409, 409, 404, 404, 400]),
];

/// Some of the reasons: a VM, the index of the request, and the end of the message.
const REASONS: [(&str, usize, &str); 8] = [
    (
        "halted",
        2,
        "RunStategy Halted does not support manual restart requests",
    ),
    ("halted", 5, "the VMI \"vms/halted\" does not exist"),
    ("unstarted", 2, "VM is not running: Halted"),
    (
        "always",
        0,
        "virtualmachine.kubevirt.io \"always\": VM is already running",
    ),
    ("once", 0, "Once does not support manual start requests"),
    ("once", 4, "VMI is not running"),
    ("manual", 5, "Cannot migrate VMI in finalized state."),
    ("looping", 0, "stop/start already underway"),
];

/// Opens a lab whose client does not repeat a request that is answered with 429.
async fn open() -> World {
    let mut world = World::open().await;
    let file = Kubeconfig::read_from(world.folder.path().join("kubeconfig")).unwrap();
    let options = KubeConfigOptions::default();
    let mut config = kube::Config::from_custom_kubeconfig(file, &options)
        .await
        .unwrap();
    config.default_retry = false;
    world.client = kube::Client::try_from(config).unwrap();
    world
}

async fn send(world: &World, method: &str, path: &str, body: Value) -> (u16, Value) {
    let request = http::Request::builder().method(method).uri(path);
    let request = request.header("content-type", "application/json");
    let body = kube::client::Body::from(body.to_string().into_bytes());
    let response = world
        .client
        .send(request.body(body).unwrap())
        .await
        .unwrap();
    let code = response.status().as_u16();
    let bytes = response.into_body().collect().await.unwrap().to_bytes();
    (code, serde_json::from_slice(&bytes).unwrap_or_default())
}

async fn ask(world: &World, name: &str, verb: &str, options: Value) -> (u16, Value) {
    let plural = match verb {
        "pause" | "unpause" => "virtualmachineinstances",
        _ => "virtualmachines",
    };
    let path = format!("{SUBRESOURCES}/{plural}/{name}/{verb}");
    send(world, "PUT", &path, options).await
}

/// Returns an object once it satisfies a condition. One that does not exist is null.
async fn until(world: &World, path: &str, condition: impl Fn(&Value) -> bool) -> Value {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let object = world.get(path).await.unwrap_or_default();
        if condition(&object) {
            return object;
        }
        assert!(Instant::now() < deadline, "{path} is {object:#}");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

async fn until_status(world: &World, name: &str, status: &str) -> Value {
    let has_status = |vm: &Value| vm["status"]["printableStatus"] == status;
    until(world, &format!("{VMS}/{name}"), has_status).await
}

/// Creates a VM, with further fields in the spec of its template.
async fn create(world: &World, name: &str, run_strategy: &str, fields: Value) {
    let mut new = vm(name, run_strategy);
    for (field, value) in fields.as_object().unwrap() {
        new["spec"]["template"]["spec"][field] = value.clone();
    }
    world.create(VMS, new).await;
}

fn bridged(eviction_strategy: &str) -> Value {
    let devices = json!({"interfaces": [{"name": "default", "bridge": {}}]});
    json!({"evictionStrategy": eviction_strategy, "domain": {"devices": devices}})
}

/// Evicts the pod of a VM once that runs. Returns the status code and the message.
async fn evict(world: &World, name: &str) -> (u16, String) {
    until_status(world, name, "Running").await;
    let selector = format!("labelSelector=vm.kubevirt.io/name%3D{name}");
    let pods = world.list(&format!("{PODS}?{selector}")).await;
    let pod = pods[0]["metadata"]["name"].as_str().unwrap();
    let (code, answer) = send(world, "POST", &format!("{PODS}/{pod}/eviction"), json!({})).await;
    (code, answer["message"].as_str().unwrap_or_default().into())
}

async fn uid_of_vmi(world: &World, name: &str) -> Value {
    let runs = |vmi: &Value| vmi["status"]["phase"] == "Running";
    until(world, &format!("{INSTANCES}/{name}"), runs).await["metadata"]["uid"].clone()
}

async fn until_replaced(world: &World, name: &str, old: &Value) {
    let is_new =
        |vmi: &Value| vmi["status"]["phase"] == "Running" && vmi["metadata"]["uid"] != *old;
    until(world, &format!("{INSTANCES}/{name}"), is_new).await;
}

/// Brings the VMs of [`ANSWERS`] into their states.
async fn prepare(world: &World) {
    world
        .control("POST", "kubevirt/vms/looping/guest-crashes")
        .await;
    for (name, run_strategy, fields) in [
        ("halted", "Halted", json!({})),
        ("unstarted", "Manual", json!({})),
        ("always", "Always", json!({})),
        (
            "probed",
            "Always",
            json!({"livenessProbe": {"tcpSocket": {"port": 22}}}),
        ),
        ("bridged", "Always", bridged("LiveMigrate")),
        ("paused", "Always", json!({})),
        (
            "giant",
            "Always",
            json!({"domain": {"memory": {"guest": "2Ti"}}}),
        ),
        ("manual", "Manual", json!({})),
        ("once", "Once", json!({})),
        (
            "rerun",
            "RerunOnFailure",
            json!({"evictionStrategy": "None"}),
        ),
        ("looping", "RerunOnFailure", json!({})),
    ] {
        create(world, name, run_strategy, fields).await;
    }
    assert_eq!(ask(world, "manual", "start", json!({})).await.0, 202);
    // Without an eviction strategy the guest is shut down, and only Always boots it again.
    let first = uid_of_vmi(world, "always").await;
    for name in ["always", "manual", "once", "rerun"] {
        assert_eq!(evict(world, name).await.0, 201, "{name}");
    }
    until_status(world, "paused", "Running").await;
    assert_eq!(ask(world, "paused", "pause", json!({})).await.0, 200);
    until_replaced(world, "always", &first).await;
    until(world, &format!("{INSTANCES}/rerun"), Value::is_null).await;
    for (name, status) in [
        ("manual", "Stopped"),
        ("once", "Stopped"),
        ("rerun", "Stopped"),
        ("probed", "Running"),
        ("bridged", "Running"),
        ("paused", "Paused"),
        ("giant", "ErrorUnschedulable"),
    ] {
        until_status(world, name, status).await;
    }
}

/// Sends the six requests as dry runs.
async fn answers(world: &World, name: &str) -> Vec<(u16, Value)> {
    let mut all = Vec::new();
    for verb in ["start", "stop", "restart", "pause", "unpause"] {
        all.push(ask(world, name, verb, json!({"dryRun": ["All"]})).await);
    }
    let path = format!("{MIGRATIONS}?dryRun=All");
    all.push(send(world, "POST", &path, migration(name)).await);
    all
}

/// The answers of the crash loop between two attempts, which a slow test can miss.
async fn answers_between_attempts(world: &World, name: &str) -> Vec<(u16, Value)> {
    loop {
        let waits = |vm: &Value| {
            vm["status"]["printableStatus"] == "CrashLoopBackOff" && vm["status"]["created"] != true
        };
        let path = format!("{VMS}/{name}");
        let before = until(world, &path, waits).await;
        let all = answers(world, name).await;
        let has_vmi = world.get(&format!("{INSTANCES}/{name}")).await.is_some();
        if !has_vmi && world.get(&path).await.as_ref() == Some(&before) {
            assert!(before["status"]["startFailure"]["consecutiveFailCount"].is_u64());
            return all;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_are_answered_by_run_strategy_and_state() {
    let world = &open().await;
    prepare(world).await;
    for (name, expected) in ANSWERS {
        let all = match name {
            "looping" => answers_between_attempts(world, name).await,
            _ => answers(world, name).await,
        };
        let codes: Vec<u16> = all.iter().map(|(code, _)| *code).collect();
        assert_eq!(codes, expected, "{name}: {all:#?}");
        for (_, index, reason) in REASONS.iter().filter(|row| row.0 == name) {
            let message = all[*index].1["message"].as_str().unwrap();
            assert!(message.ends_with(reason), "{message}");
        }
    }
    assert!(world.list(MIGRATIONS).await.is_empty());
    let details = json!({"name": "halted", "group": "kubevirt.io", "kind": "virtualmachine"});
    assert_eq!(
        ask(world, "halted", "stop", json!({})).await.1["details"],
        details
    );

    // A stop and a start turn Once into Always, and leave Manual as it is.
    for (name, verb, status, run_strategy) in [
        ("once", "stop", "Stopped", "Halted"),
        ("once", "start", "Running", "Always"),
        ("manual", "start", "Running", "Manual"),
        ("rerun", "start", "Running", "RerunOnFailure"),
    ] {
        assert_eq!(
            ask(world, name, verb, json!({})).await.0,
            202,
            "{name} {verb}"
        );
        let vm = until_status(world, name, status).await;
        assert_eq!(vm["spec"]["runStrategy"], run_strategy, "{name} {verb}");
    }
    let first = uid_of_vmi(world, "once").await;
    for name in ["manual", "rerun", "once"] {
        send(world, "DELETE", &format!("{INSTANCES}/{name}"), json!({})).await;
    }
    until_replaced(world, "once", &first).await;
    for name in ["manual", "rerun"] {
        until_status(world, name, "Stopped").await;
        assert_eq!(world.get(&format!("{INSTANCES}/{name}")).await, None);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn evictions_follow_the_eviction_strategy() {
    const TRIGGERED: &str = "request: Eviction triggered evacuation";
    let world = &open().await;
    world
        .control("POST", "kubevirt/vms/failing/migration-fails")
        .await;
    let movable = |strategy: &str| json!({"evictionStrategy": strategy});
    let rows = [
        ("live", movable("LiveMigrate"), 429, TRIGGERED),
        ("possible", movable("LiveMigrateIfPossible"), 429, TRIGGERED),
        ("failing", movable("LiveMigrate"), 429, TRIGGERED),
        ("external", movable("External"), 429, TRIGGERED),
        (
            "stuck",
            bridged("LiveMigrate"),
            429,
            "is not live-migratable",
        ),
        ("impossible", bridged("LiveMigrateIfPossible"), 201, ""),
    ];
    for (name, fields, ..) in &rows {
        create(world, name, "Always", fields.clone()).await;
    }
    for (name, _, code, reason) in rows {
        let answer = evict(world, name).await;
        assert!(
            answer.0 == code && answer.1.contains(reason),
            "{name}: {answer:?}"
        );
    }
    let (_, again) = evict(world, "external").await;
    assert!(again.contains("Evacuation in progress"), "{again}");
    for name in ["live", "possible"] {
        let has_moved = |vmi: &Value| vmi["status"]["migrationState"]["completed"] == true;
        let vmi = until(world, &format!("{INSTANCES}/{name}"), has_moved).await;
        let status = &vmi["status"];
        assert_ne!(status["nodeName"], status["migrationState"]["sourceNode"]);
        assert!(status["evacuationNodeName"].is_null());
    }
    let of = |name: &str| format!("{MIGRATIONS}?labelSelector=kubevirt.io/vmi-name%3D{name}");
    let retried = until(world, &of("failing"), |list| !list["items"][1].is_null()).await;
    let mut all = retried["items"].as_array().unwrap().iter();
    let failed = all.find(|it| it["status"]["phase"] == "Failed").unwrap();
    let reason = failed["status"]["migrationState"]["failureReason"].as_str();
    assert!(reason.unwrap().contains("has been aborted"), "{failed:#}");
    assert!(world.list(&of("external")).await.is_empty());
}
