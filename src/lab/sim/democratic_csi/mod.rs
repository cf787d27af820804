//! The logs of democratic-csi, which echo every request and repeat every failure.

mod records;

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{
    objects::{list, mebi, text},
    world::{World, timed_line},
};
use records::Recorder;

pub(crate) use records::{DRIVER, NAMESPACE, klog_header};

/// The error of a provisioner that gives up before its driver does.
pub(super) const DEADLINE: &str =
    "rpc error: code = DeadlineExceeded desc = context deadline exceeded";
const PROVISIONER: &str = "external-provisioner";
/// Seconds that the provisioner waits for an answer.
const TIMEOUT: i64 = 90;
/// The longest pause before a retry, in seconds.
const MAX_BACK_OFF: i64 = 300;

pub(super) fn runs_in(pod: &Value) -> bool {
    pod["metadata"]["namespace"] == NAMESPACE
        && list(pod, "/spec/containers")
            .iter()
            .any(|container| container["name"] == DRIVER)
}

/// Whether a container is a CSI sidecar, which exits if the driver fails its probe.
pub(super) fn is_sidecar(container: &Value) -> bool {
    let mut args = list(container, "/args").iter().filter_map(Value::as_str);
    args.any(|arg| arg.starts_with("--csi-address"))
}

/// Begins the logs of a pod that has started.
pub(super) fn start(world: &World, pod: &Value, at: Timestamp) {
    let log = Recorder { world, pod, at };
    for container in list(pod, "/spec/containers") {
        let name = text(container, "/name");
        world.set_log(NAMESPACE, log.name(), name, false, "");
        if is_sidecar(container) {
            log.klog(
                name,
                'I',
                "common.go:143",
                "Probing CSI driver for readiness",
            );
        }
    }
    log.driver(
        "info",
        "starting csi server - socket: unix:///csi-data/csi.sock.internal",
    );
    log.call(
        "Identity",
        "Probe",
        &json!({}),
        Ok(&json!({"ready": {"value": true}})),
    );
}

/// Records that an old driver does not recognize TrueNAS. The misspelling is the driver's.
pub(super) fn fail_probe(world: &World, pod: &Value, at: Timestamp) {
    let error =
        r#"{"name":"GrpcError","code":9,"message":"driver is only availalbe with TrueNAS SCALE"}"#;
    Recorder { world, pod, at }.call("Identity", "Probe", &json!({}), Err(error));
}

/// Records the creation of a PVC's volume.
pub(super) fn create_volume(world: &World, claim: &Value, at: Timestamp) {
    let Some(pod) = &controller(world, claim) else {
        return;
    };
    let log = Recorder { world, pod, at };
    let volume = volume_name(claim);
    request_volume(&log, claim, Ok(&json!({"volume": {"volume_id": volume}})));
    let message = format!("{}: volume \"{volume}\" provisioned", operation(claim));
    log.klog(PROVISIONER, 'I', "controller.go:1449", &message);
}

/// Records an attempt that does not reach TrueNAS, once the back-off of the last one has elapsed.
pub(super) fn time_out(world: &World, claim: &Value, at: Timestamp) {
    let Some(pod) = &controller(world, claim) else {
        return;
    };
    let log = Recorder { world, pod, at };
    let uid = text(claim, "/metadata/uid");
    let retry = format!("Retrying syncing claim \"{uid}\"");
    let earlier = world
        .log(NAMESPACE, log.name(), PROVISIONER, false)
        .unwrap_or_default();
    let failures: Vec<&str> = earlier
        .lines()
        .filter(|line| line.contains(&retry))
        .collect();
    let pause = TIMEOUT + MAX_BACK_OFF.min(1 << failures.len().min(16));
    let last = failures
        .last()
        .map(|line| timed_line(line))
        .and_then(|(time, _)| time);
    if last.is_some_and(|last| at.as_second() - last.as_second() < pause) {
        return;
    }
    let error = "Error: connect ETIMEDOUT 172.16.160.100:443\n    at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1611:16)";
    request_volume(&log, claim, Err(error));
    let class = text(claim, "/spec/storageClassName");
    let failure = format!("failed to provision volume with StorageClass \"{class}\": {DEADLINE}");
    for (severity, source, message) in [
        ('I', "connection.go:250", format!("GRPC error: {DEADLINE}")),
        (
            'W',
            "controller.go:934",
            format!("{retry}, failure {}", failures.len()),
        ),
        (
            'E',
            "controller.go:957",
            format!("error syncing claim \"{uid}\": {failure}"),
        ),
    ] {
        log.klog(PROVISIONER, severity, source, &message);
    }
}

fn request_volume(log: &Recorder<'_>, claim: &Value, result: Result<&Value, &str>) {
    let mode = match text(claim, "/spec/accessModes/0") {
        "ReadWriteMany" => "MULTI_NODE_MULTI_WRITER",
        "ReadOnlyMany" => "MULTI_NODE_READER_ONLY",
        _ => "SINGLE_NODE_MULTI_WRITER",
    };
    let bytes = mebi(text(claim, "/spec/resources/requests/storage")) << 20;
    let request = json!({
        "name": volume_name(claim),
        "capacity_range": {"required_bytes": bytes.to_string()},
        "volume_capabilities": [{"access_mode": {"mode": mode}, "access_type": "mount"}],
        "parameters": {
            "csi.storage.k8s.io/pvc/name": claim["metadata"]["name"],
            "csi.storage.k8s.io/pvc/namespace": claim["metadata"]["namespace"],
        },
        "secrets": "redacted",
    });
    for (source, message) in [
        (
            "controller.go:1366",
            format!("{}: started", operation(claim)),
        ),
        (
            "connection.go:242",
            "GRPC call: /csi.v1.Controller/CreateVolume".into(),
        ),
        ("connection.go:243", format!("GRPC request: {request}")),
    ] {
        log.klog(PROVISIONER, 'I', source, &message);
    }
    log.call("Controller", "CreateVolume", &request, result);
}

/// Returns the ready controller pod of a PVC's StorageClass, which is named after its Helm release.
fn controller(world: &World, claim: &Value) -> Option<Value> {
    let name = format!(
        "{}-democratic-csi-controller",
        text(claim, "/spec/storageClassName")
    );
    let is_serving = |pod: &Value| {
        text(pod, "/metadata/labels/app") == name
            && pod["status"]["containerStatuses"][0]["ready"] == true
    };
    world.matching_in("Pod", NAMESPACE, is_serving).pop()
}

fn operation(claim: &Value) -> String {
    let [namespace, name, class] = [
        "/metadata/namespace",
        "/metadata/name",
        "/spec/storageClassName",
    ]
    .map(|path| text(claim, path));
    format!("provision \"{namespace}/{name}\" class \"{class}\"")
}

fn volume_name(claim: &Value) -> String {
    format!("pvc-{}", text(claim, "/metadata/uid"))
}
