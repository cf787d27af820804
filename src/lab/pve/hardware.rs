//! `/nodes/N/disks` and `/nodes/N/apt`: the pools, disks and packages of the lab's host.

use serde_json::{Value, json};

use super::{
    fault::HostFault,
    request::PveRequest,
    response::{PveError, PveResult},
    setup::LOCAL_NODE,
    storage,
};

/// The size of the thin pool's metadata in bytes.
const METADATA_SIZE: u64 = 1 << 30;

/// Handles the routes below `/nodes/N/disks`.
pub(super) fn disks(request: &PveRequest<'_>, rest: &[&str]) -> PveResult {
    request.require("/", "Sys.Audit")?;
    let has = |fault: HostFault| request.faults.host.contains(&fault);
    let is_degraded = has(HostFault::ZfsDegraded);
    let health = if is_degraded { "DEGRADED" } else { "ONLINE" };
    match rest {
        ["zfs"] => Ok(
            json!([{"name": "rpool", "health": health, "size": 476_u64 << 30, "alloc": 221_u64 << 30, "free": 255_u64 << 30, "frag": 11, "dedup": 1}]),
        ),
        ["zfs", "rpool"] => {
            let second = if is_degraded { "FAULTED" } else { "ONLINE" };
            let leaves = vec![
                device("/dev/sda3", "ONLINE", Vec::new()),
                device("/dev/sdb3", second, Vec::new()),
            ];
            let errors = if has(HostFault::ZfsDataErrors) {
                "3 data errors, use '-v' for a list"
            } else {
                "No known data errors"
            };
            let pool = device("rpool", health, vec![device("mirror-0", health, leaves)]);
            Ok(
                json!({"name": "rpool", "state": health, "errors": errors, "leaf": 0, "children": [pool]}),
            )
        }
        ["zfs", name] => Err(PveError::new(
            500,
            format!("command '/sbin/zpool status -P {name}' failed: exit code 1"),
        )),
        ["lvmthin"] => {
            let percent = if has(HostFault::ThinMetadataFull) {
                96
            } else {
                4
            };
            let pool = storage::thin_pool_size(&request.faults).map(|(used, size)| {
                json!({"lv": "data", "vg": "pve", "lv_type": "t", "lv_size": size, "used": used, "metadata_size": METADATA_SIZE, "metadata_used": METADATA_SIZE * percent / 100})
            });
            Ok(pool.into_iter().collect())
        }
        ["list"] => {
            let second = if has(HostFault::DiskFailing) {
                "FAILED!"
            } else {
                "PASSED"
            };
            Ok(json!([disk('a', "PASSED"), disk('b', second)]))
        }
        _ => Err(PveError::not_implemented(request.method, rest)),
    }
}

fn device(name: &str, state: &str, children: Vec<Value>) -> Value {
    let mut row = json!({"name": name, "state": state, "read": 0, "write": 0, "cksum": 0, "msg": "", "leaf": i32::from(children.is_empty())});
    if !children.is_empty() {
        row["children"] = Value::Array(children);
    }
    row
}

fn disk(letter: char, health: &str) -> Value {
    json!({"devpath": format!("/dev/sd{letter}"), "model": "LAB_SSD_480G", "serial": format!("LAB0{}", u32::from(letter)), "vendor": "ATA", "type": "ssd", "size": 480_103_981_056_u64, "rpm": 0, "gpt": 1, "used": "BIOS boot", "osdid": -1, "health": health, "wearout": 97})
}

/// Handles the routes below `/nodes/N/apt`. An auditor may list only the main packages.
pub(super) fn apt(request: &PveRequest<'_>, rest: &[&str]) -> PveResult {
    let acl_path = format!("/nodes/{LOCAL_NODE}");
    let has_updates = request.faults.host.contains(&HostFault::Updates);
    let version = request.version();
    let installed = version["version"].as_str().unwrap_or_default();
    let newer = format!("{}.30", version["release"].as_str().unwrap_or_default());
    let package = |name: &str, old: &str, new: &str| json!({"Package": name, "OldVersion": old, "Version": if has_updates { new } else { old }, "Arch": "amd64", "Priority": "optional"});
    let manager = package("pve-manager", installed, &newer);
    match rest {
        ["update"] => {
            request.require(&acl_path, "Sys.Modify")?;
            if !has_updates {
                return Ok(json!([]));
            }
            Ok(json!([manager, package("openssl", "3.5.1-1", "3.5.4-1")]))
        }
        ["versions"] => {
            request.require(&acl_path, "Sys.Audit")?;
            let mut rows = vec![manager, package("lxc-pve", "6.0.5-3", "6.0.5-3")];
            for row in &mut rows {
                row["CurrentState"] = json!("Installed");
            }
            rows.push(
                json!({"Package": "ifupdown", "Version": "0.8.44", "CurrentState": "NotInstalled"}),
            );
            Ok(json!(rows))
        }
        _ => Err(PveError::not_implemented(request.method, rest)),
    }
}
