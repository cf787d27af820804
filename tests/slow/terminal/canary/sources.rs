//! Objects, logs and servers that are full of secrets.

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use serde_json::{Value, json};
use tokio::runtime::Runtime;

use crate::{
    common::world::World,
    support::mock_server::{MockServer, Response},
    terminal::session::Session,
};

const LOG: &str = r#"starting with password=CANARYl1
{"level":"error","msg":"GET /?a=1\u0026token=CANARYl2","token":"CANARYl3"}
config:
  smtp_password:
    CANARYl6
Authorization: Bearer CANARYl4abcdefghijklmnop
FATAL: could not connect to postgres://u:CANARYl5@db:5432/x: connection refused
"#;

pub fn config_map() -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata("leaky"), "data": {
        "DB_PASSWORD": "CANARYc1",
        "app.ini": "[db]\npass = CANARYc2\nurl = postgres://u:CANARYc3@db:5432/x\nmode = fast\n",
        "app.yaml": "api_keys:\n- CANARYc4\ntokens:\n  ci: CANARYc5\n",
        "app.xml": "<add key=\"SmtpPassword\" value=\"CANARYc6\"/>\n",
        "output.conf": "[OUTPUT]\n  HTTP_Passwd CANARYc7\n",
        ".pgpass": "db:5432:app:app:CANARYc8\n",
    }})
}

pub fn pod() -> Value {
    let variable = |name: &str, value: &str| json!({"name": name, "value": value});
    let ended = json!({"exitCode": 1, "reason": "Error", "message": "login with token=CANARYp1"});
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata("leaky"),
    "spec": {"nodeName": "node2", "containers": [{
        "name": "web", "image": "registry.example/web:1",
        "args": ["--password=CANARYa1", "--token", "CANARYa2", "--db=db:5432"],
        "env": [
            variable("DB_PASSWORD", "CANARYe1"),
            variable("DATABASE_URL", "postgres://u:CANARYe2@db:5432/x"),
            variable("MYSQL_PWD", "CANARYe3"),
        ],
        "envFrom": [{"configMapRef": {"name": "leaky"}}],
        "livenessProbe": {"httpGet": {"path": "/?apikey=CANARYh1", "port": 80,
            "httpHeaders": [variable("Authorization", "Basic CANARYh2")]}},
    }]},
    "status": {"phase": "Running", "containerStatuses": [{
        "name": "web", "ready": false, "restartCount": 5,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": ended},
    }]}})
}

fn metadata(name: &str) -> Value {
    json!({"name": name, "namespace": "homer", "uid": name, "creationTimestamp": now(),
        "annotations": {"example.com/api-token": "CANARYn1", "link": "https://u:CANARYn2@a.example"}})
}

fn now() -> String {
    format!("{:.0}", jiff::Timestamp::now())
}

fn objects() -> Vec<Value> {
    let repository = "https://bob:CANARYu1@git.example/r.git";
    let refused = "failed to list refs: Get \"https://CANARYu2abcdef@git.example/r.git/info/refs\": \
        dial tcp 192.0.2.1:443: connect: connection refused";
    vec![
        pod(),
        config_map(),
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata("leaky"),
            "data": {"blob": "Q0FOQVJZczE="}}),
        json!({"apiVersion": "v1", "kind": "Event", "metadata": metadata("leaky.1"),
            "involvedObject": {"kind": "Pod", "namespace": "homer", "name": "leaky", "uid": "leaky"},
            "type": "Warning", "reason": "Unhealthy", "lastTimestamp": now(),
            "message": "Liveness probe failed: amqp://app:CANARYv1@mq refused"}),
        json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
            "metadata": {"name": "leaky", "namespace": "openshift-gitops", "uid": "app"},
            "spec": {"project": "default", "source": {"repoURL": repository, "path": "x"},
                "destination": {"server": "https://kubernetes.default.svc", "namespace": "leaky"}},
            "status": {"sync": {"status": "Unknown"}, "health": {"status": "Healthy"},
                "conditions": [{"type": "ComparisonError", "message": refused, "lastTransitionTime": now()}]}}),
    ]
}

/// Writes the objects and the log as a dump.
pub fn write_dump(folder: &Path) {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": objects()});
    let logs = folder.join("logs/homer/leaky");
    fs::create_dir_all(&logs).unwrap();
    fs::write(folder.join("objects.json"), list.to_string()).unwrap();
    for name in ["web.log", "web.previous.log"] {
        fs::write(logs.join(name), LOG).unwrap();
    }
}

fn alertmanager(_: &str) -> Response {
    let labels =
        json!({"alertname": "Leaky", "severity": "critical", "instance": "https://u:CANARYm1@nas"});
    let annotations = json!({"summary": "cannot write to redis://:CANARYm2@cache"});
    let alerts =
        json!([{"labels": labels, "annotations": annotations, "startsAt": now(), "status": {}}]);
    Response::Status(200, alerts.to_string())
}

fn proxmox(request: &str) -> Response {
    let path = request.split([' ', '?']).nth(1).unwrap_or_default();
    let at = jiff::Timestamp::now().as_second() - 60;
    let failed = "command 'mount -o password=CANARYt1 //nas' failed";
    let data = match path.rsplit('/').next().unwrap_or_default() {
        "permissions" => json!({"/": {"VM.Audit": 1, "Sys.Audit": 1, "Datastore.Audit": 1}}),
        "resources" => json!([{"type": "node", "node": "leaky", "status": "online"}]),
        "tasks" => json!([{"upid": "UPID:leaky:1:2:3:vzdump::root@pam:", "node": "leaky",
            "type": "vzdump", "user": "root@pam", "starttime": at, "endtime": at, "status": failed}]),
        "log" => json!([{"n": 1, "t": "ERROR: cannot reach smb://u:CANARYt2@nas"}]),
        "status" => json!({"status": "stopped"}),
        _ => json!([]),
    };
    Response::Status(200, json!({"data": data}).to_string())
}

/// A console on a lab with the secrets, and on servers that add more.
pub struct Live {
    pub session: Session,
    _servers: ([MockServer; 2], tempfile::TempDir, Runtime),
}

impl Live {
    pub fn open() -> Self {
        let runtime = Runtime::new().unwrap();
        let folder = tempfile::tempdir().unwrap();
        let alerts = runtime.block_on(MockServer::start(alertmanager));
        let host = runtime.block_on(MockServer::start_tls(proxmox));
        let [ca, token] = ["ca.pem", "token"].map(|name| folder.path().join(name));
        fs::write(&ca, &host.certificate).unwrap();
        fs::write(&token, "madeup").unwrap();
        fs::set_permissions(&token, fs::Permissions::from_mode(0o600)).unwrap();
        let config = format!(
            "[alertmanager]\nurl = {:?}\n[[proxmox]]\nname = 'leaky'\nurl = {:?}\nca-file = {ca:?}\n\
             token-id = 'a@pve!b'\ntoken = {{ file = {token:?} }}\n",
            alerts.url(),
            host.url(),
        );
        Self {
            session: Session::with_setup(plant, &config, &[]),
            _servers: ([alerts, host], folder, runtime),
        }
    }
}

/// Adds the secrets to the lab, and removes its own Alertmanager from the configuration.
fn plant(world: &World) {
    // The lab's kubelet would start any other pod, and replace its log.
    let mut objects = objects();
    let status = &mut objects[0]["status"];
    status["phase"] = "Failed".into();
    let container = &mut status["containerStatuses"][0];
    container["state"] = container["lastState"].clone();
    world.lab.bring_in(&objects);
    world.lab.set_log("homer", "leaky", "web", LOG);
    let file = world.folder.path().join("config.toml");
    let mut config: toml::Table = fs::read_to_string(&file).unwrap().parse().unwrap();
    config.remove("alertmanager");
    fs::write(file, config.to_string()).unwrap();
}
