//! Five VMs on a server that responds with fixed rows, independent of the lab.

use axum::{Router, http::Uri};
use redbutton::internal::insight::policy::{Extras, Question, judge};
use serde_json::{Value, json};

use super::{
    states::{has_impact, symptom_lines, vm},
    *,
};

/// ID, name, status and lock.
const VMS: [(u32, &str, &str, &str); 5] = [
    (100, "frozen", "io-error", ""),
    (101, "hibernated", "stopped", "suspended"),
    (102, "corrupt", "running", ""),
    (103, "reused", "running", ""),
    (104, "unfinished", "running", ""),
];

fn vm_row(&(id, name, status, lock): &(u32, &str, &str, &str)) -> Value {
    json!({"type": "qemu", "vmid": id, "node": "pve", "name": name, "status": status, "lock": lock})
}

fn backups() -> Value {
    let row = |id: u32, group: &str, subtype: &str| json!({"volid": format!("pbs:backup/{group}/{id}/x"), "content": "backup", "vmid": id, "ctime": Time::now().as_second() - 7200, "size": 1_u64 << 34, "subtype": subtype});
    let mut rows = [
        row(100, "vm", "qemu"),
        row(101, "vm", "qemu"),
        row(102, "vm", "qemu"),
        row(103, "ct", "lxc"),
        row(104, "vm", "qemu"),
        // Only `subtype` shows that this backup belongs to a container.
        row(104, "provider", "lxc"),
    ];
    rows[2]["verification"] = json!({"state": "failed"});
    rows[4]["size"] = json!(1);
    json!(rows)
}

fn data(uri: &Uri) -> Value {
    let path: Vec<&str> = uri.path().split('/').skip(3).collect();
    match path.as_slice() {
        ["cluster", "resources"] => {
            let node = json!({"type": "node", "node": "pve", "status": "online"});
            let storage = json!({"type": "storage", "storage": "pbs", "node": "pve", "status": "available", "plugintype": "pbs", "content": "backup", "shared": 1});
            VMS.iter().map(vm_row).chain([node, storage]).collect()
        }
        ["access", "permissions"] => {
            let path = uri.query().and_then(|query| query.strip_prefix("path="));
            json!({path.unwrap_or("/"): {"VM.Audit": 1, "Datastore.Audit": 1, "Datastore.Allocate": 1, "Sys.Audit": 1, "VM.PowerMgmt": 1}})
        }
        [.., "content"] => backups(),
        [.., id, "config"] => json!({"digest": "a", "onboot": i32::from(*id != "101")}),
        [.., id, "status", "current"] => {
            let mut row = vm_row(VMS.iter().find(|vm| vm.0.to_string() == *id).unwrap());
            row["qmpstatus"] = row["status"].clone();
            if row["status"] != "stopped" {
                row["status"] = json!("running");
            }
            row
        }
        _ => json!([]),
    }
}

async fn serve() -> ProxmoxSettings {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let handler = |uri: Uri| async move { json!({"data": data(&uri)}).to_string() };
    tokio::spawn(axum::serve(listener, Router::new().fallback(handler)).into_future());
    ProxmoxSettings {
        name: "prox".into(),
        url,
        credentials: Credentials::Token {
            id: "test@pve!test".into(),
            secret: "none".to_owned().into(),
        },
        ca_file: None,
        fingerprint: Some(["00"; 32].join(":")),
        every: ProxmoxSettings::EVERY,
    }
}

#[tokio::test]
async fn the_frozen_vm_is_the_only_symptom_and_both_idle_vms_can_be_acted_on() {
    let settings = serve().await;
    let inventory = read_once(&settings).await;
    assert_eq!(
        symptom_lines(&inventory),
        ["100: frozen io-error: QEMU froze it after a disk error"]
    );
    let writer = PveWriter::connect(&settings).unwrap();
    for (action, id) in [
        (Operation::Guest(GuestOperation::Stop), 100),
        (Operation::Guest(GuestOperation::Start), 101),
    ] {
        let plan = planned(&inventory, action, vm(id)).unwrap();
        assert_eq!(dry_run_of(&writer, &plan).await, DryRun::None, "{id}");
    }
}

#[tokio::test]
async fn the_gate_and_policy_agree_on_the_backups_that_do_not_count() {
    let inventory = read_once(&serve().await).await;
    let policy = judge(&Question {
        inventory: &inventory,
        extras: &Extras::default(),
        profile: &Profile::default(),
        suppressions: &[],
        namespace: None,
        now: Time::now(),
    });
    let findings = policy.findings.iter();
    let names: Vec<&str> = findings.map(|finding| &*finding.object.name).collect();
    assert_eq!(names, ["102", "103", "104"]);
    let defects = [
        (102, "failed verification"),
        (103, "is of a container with the same ID"),
        (104, "is unfinished"),
    ];
    for ((id, defect), finding) in defects.into_iter().zip(&policy.findings) {
        let text = format!("no usable backup: the newest one {defect}");
        assert_eq!(finding.evidence[0].quote, text);
        assert!(has_impact(
            &planned(&inventory, Operation::Guest(GuestOperation::Stop), vm(id)).unwrap(),
            &text
        ));
        assert_eq!(guest(&inventory, id).last_backup, Some(None));
    }
    let stop = planned(&inventory, Operation::Guest(GuestOperation::Stop), vm(100)).unwrap();
    assert!(has_impact(&stop, "its last backup is 2h old"));
}
