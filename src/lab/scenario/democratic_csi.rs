//! Gives the workloads of democratic-csi the containers of its Helm chart.

use serde_json::{Value, json};

use crate::lab::{
    sim::democratic_csi::{DRIVER, NAMESPACE},
    world::World,
};

pub(super) fn configure(world: &World) {
    for release in ["truenas-nfs", "truenas-iscsi"] {
        let name = format!("{release}-democratic-csi-controller");
        world.edit("Deployment", NAMESPACE, &name, |object| {
            let containers = &mut object["spec"]["template"]["spec"]["containers"];
            let driver = driver(containers[0].take(), release, "controller");
            *containers = json!([
                sidecar("external-provisioner", "csi-provisioner:v5.3.0"),
                sidecar("external-resizer", "csi-resizer:v1.14.0"),
                sidecar("external-snapshotter", "csi-snapshotter:v8.2.1"),
                driver,
                proxy(),
            ]);
        });
    }
    world.edit(
        "DaemonSet",
        NAMESPACE,
        "truenas-nfs-democratic-csi-node",
        |object| {
            let containers = &mut object["spec"]["template"]["spec"]["containers"];
            let driver = driver(containers[0].take(), "truenas-nfs", "node");
            *containers = json!([
                driver,
                proxy(),
                sidecar("driver-registrar", "csi-node-driver-registrar:v2.14.0"),
                {"name": "cleanup", "image": "docker.io/library/busybox:1.37.0", "resources": {}},
            ]);
        },
    );
}

fn driver(mut container: Value, release: &str, mode: &str) -> Value {
    container["name"] = json!(DRIVER);
    container["args"] = json!([
        format!("--csi-name=org.democratic-csi.{release}"),
        "--driver-config-file=/config/driver-config-file.yaml",
        "--log-level=info",
        format!("--csi-mode={mode}"),
        "--server-socket=/csi-data/csi.sock.internal",
    ]);
    container
}

fn sidecar(name: &str, image: &str) -> Value {
    let image = format!("registry.k8s.io/sig-storage/{image}");
    json!({"name": name, "image": image, "args": ["--v=5", "--csi-address=/csi-data/csi.sock"], "resources": {}})
}

fn proxy() -> Value {
    json!({"name": "csi-proxy", "image": "docker.io/democraticcsi/csi-grpc-proxy:v0.5.7", "resources": {}})
}
