//! `/nodes/N/vzdump` and `/storage`: making a backup, reading its configuration, and retention.

use axum::http::Method;
use serde_json::{Value, json};

use super::{
    action::GuestAction,
    fault::Faults,
    guest::Guest,
    host::Host,
    request::PveRequest,
    response::{PveError, PveResult},
    setup::LOCAL_NODE,
    storage,
};

/// The limits on the backups of each guest, on every storage that holds backups.
#[derive(Clone, Copy, Debug)]
pub(super) struct Retention {
    keep_last: usize,
    max_protected: usize,
}

/// A requested backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct BackupJob {
    pub storage: String,
    pub is_protected: bool,
    /// The error if the storage takes no further backup of the guest.
    pub over_limit: Option<String>,
}

/// A backup that was made since the lab started.
#[derive(Debug)]
pub(super) struct MadeBackup {
    pub storage: String,
    pub at: i64,
    pub is_protected: bool,
}

impl Retention {
    pub(super) fn parse(keep_last: &str, max_protected: &str) -> Option<Self> {
        Some(Self {
            keep_last: keep_last.parse().ok()?,
            max_protected: max_protected.parse().ok()?,
        })
    }

    fn prune_backups(self) -> String {
        format!("keep-last={}", self.keep_last)
    }

    /// Returns the error for a backup that prunes nothing, given the guest's backups on the storage.
    fn error(self, job: &BackupJob, backups: &[Value]) -> Option<String> {
        let protected = backups.iter().filter(|row| row["protected"] == 1).count();
        let keep = self.keep_last;
        let max = self.max_protected;
        let storage = &job.storage;
        if job.is_protected {
            return (protected >= max).then(|| {
                format!(
                    "The number of protected backups per guest is limited to {max} on storage '{storage}'"
                )
            });
        }
        (backups.len() - protected >= keep).then(|| {
            format!(
                "There is a max backup limit of {keep} enforced by the target storage or the vzdump parameters. Either increase the limit or delete old backups."
            )
        })
    }
}

/// Handles `/nodes/N/vzdump` and the routes below it.
pub(super) fn route(host: &mut Host, request: &PveRequest<'_>, rest: &[&str]) -> PveResult {
    let reads = request.method == Method::GET;
    match rest {
        [] if request.method == Method::POST => start(host, request),
        ["defaults"] if reads => {
            let retention = request.faults.retention.map(Retention::prune_backups);
            let storage = request.parameter("storage").unwrap_or("local");
            Ok(
                json!({"storage": storage, "mode": "snapshot", "remove": 1, "prune-backups": retention.as_deref().unwrap_or("keep-all=1")}),
            )
        }
        ["extractconfig"] if reads => extract_config(host.guests(), request),
        _ => Err(PveError::not_implemented(request.method, rest)),
    }
}

/// Starts the backup of one guest.
fn start(host: &mut Host, request: &PveRequest<'_>) -> PveResult {
    request.allow_parameters(&[
        "vmid",
        "storage",
        "mode",
        "compress",
        "remove",
        "protected",
        "prune-backups",
        "notes-template",
    ])?;
    let id = request.parameter("vmid").unwrap_or_default();
    let name = request.parameter("storage").unwrap_or("local");
    request.require(&format!("/vms/{id}"), "VM.Backup")?;
    storage::accept_backup(request, name)?;
    let has_own_retention = request.parameter("prune-backups").is_some();
    if has_own_retention {
        request.require(&format!("/storage/{name}"), "Datastore.Allocate")?;
    }
    let found = ["lxc", "qemu"]
        .into_iter()
        .find_map(|kind| host.guest(LOCAL_NODE, kind, id));
    // A guest of another host is skipped without a task.
    let Some(id) = found.map(|guest| guest.id) else {
        return Ok(json!("OK"));
    };
    let mut job = BackupJob {
        storage: name.to_owned(),
        is_protected: request.parameter("protected") == Some("1"),
        over_limit: None,
    };
    let is_limited =
        job.is_protected || (request.parameter("remove") == Some("0") && !has_own_retention);
    if is_limited && let Some(retention) = request.faults.retention {
        let mut backups = backups_on(name, host.guests(), request)?;
        backups.retain(|row| row["vmid"] == id);
        job.over_limit = retention.error(&job, &backups);
    }
    let action = GuestAction::Backup(job);
    Ok(json!(host.start_task(
        id,
        action,
        &request.login.user,
        request.now
    )))
}

fn backups_on(
    name: &str,
    guests: &[Guest],
    request: &PveRequest<'_>,
) -> Result<Vec<Value>, PveError> {
    let rows = storage::route(request, guests, &[name, "content"])?;
    Ok(rows.as_array().cloned().unwrap_or_default())
}

/// Returns the configuration file in a backup, as text.
fn extract_config(guests: &[Guest], request: &PveRequest<'_>) -> PveResult {
    request.allow_parameters(&["volume"])?;
    let volume = request.parameter("volume").unwrap_or_default();
    let (name, _) = volume.split_once(':').unwrap_or_default();
    request.require(&format!("/storage/{name}"), "Datastore.AllocateSpace")?;
    let backups = backups_on(name, guests, request)?;
    let found = backups.iter().find(|row| row["volid"] == volume);
    let Some((guest, at)) = found.and_then(|row| {
        let guest = guests.iter().find(|guest| row["vmid"] == guest.id)?;
        Some((guest, row["ctime"].as_i64()?))
    }) else {
        let message = format!("volume '{volume}' does not exist");
        return Err(PveError::new(500, message));
    };
    request.require(&format!("/vms/{}", guest.id), "VM.Backup")?;
    let config = guest.config_at(at);
    let entries = config.as_object().into_iter().flatten();
    let lines = entries.map(|(key, value)| match value.as_str() {
        Some(text) => format!("{key}: {text}\n"),
        None => format!("{key}: {value}\n"),
    });
    Ok(json!(lines.collect::<Vec<String>>().concat()))
}

/// Handles `/storage` and `/storage/NAME`. Only the list is open to an auditor.
pub(super) fn storage_config(request: &PveRequest<'_>, rest: &[&str]) -> PveResult {
    let listed = storage::route(request, &[], &[])?;
    let mut rows = listed.as_array().into_iter().flatten();
    match rest {
        [] => {
            let wanted = request.parameter("type");
            let rows = rows.filter(|row| wanted.is_none_or(|kind| row["type"] == kind));
            Ok(rows.map(|row| config_row(row, &request.faults)).collect())
        }
        [name] => {
            request.require(&format!("/storage/{name}"), "Datastore.Allocate")?;
            let row = rows.find(|row| row["storage"] == *name);
            row.map(|row| config_row(row, &request.faults))
                .ok_or_else(|| PveError::new(500, format!("storage '{name}' does not exist")))
        }
        _ => Err(PveError::not_implemented(request.method, rest)),
    }
}

/// Returns the configuration of a storage, given its status.
fn config_row(status: &Value, faults: &Faults) -> Value {
    let mut row = json!({"storage": status["storage"], "type": status["type"], "content": status["content"], "digest": "7d1c0a9be4f3526870aa41c95be2d3f6081c47e9"});
    if status["shared"] == 1 {
        row["shared"] = json!(1);
    }
    match status["type"].as_str() {
        Some("dir") => row["path"] = json!("/var/lib/vz"),
        Some("zfspool") => row["pool"] = json!("rpool/data"),
        Some("lvmthin") => (row["vgname"], row["thinpool"]) = (json!("pve"), json!("data")),
        _ => {}
    }
    if faults
        .volume_chains
        .contains(status["storage"].as_str().unwrap_or_default())
    {
        row["snapshot-as-volume-chain"] = json!(1);
    }
    let content = status["content"].as_str().unwrap_or_default();
    if content.contains("backup")
        && let Some(retention) = faults.retention
    {
        row["prune-backups"] = json!(retention.prune_backups());
        row["max-protected-backups"] = json!(retention.max_protected);
    }
    row
}
