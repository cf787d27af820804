//! Faults of a lab guest that show when it is read, injected with `POST /lab/proxmox/guest/ID/…`.
//!
//! | name | effect |
//! |---|---|
//! | `disk-full`, `memory-full` | a container uses all of it |
//! | `stale-lock` | it has the lock `backup` without a task |
//! | `no-agent` | a VM's guest agent is enabled but does not run |
//! | `pending-memory` | it gets twice the memory at its next start |
//! | `secrets` | its notes and a VM's `args` have [`SECRET`] |

use serde_json::{Value, json};

use super::guest::Guest;

const SECRET: &str = "lab-only-passphrase7";

/// The ways in which a guest differs from a healthy one.
#[derive(Debug, Default)]
pub(super) struct Condition {
    pub has_full_disk: bool,
    pub has_full_memory: bool,
    pub lacks_agent: bool,
    has_pending_memory: bool,
    has_secrets: bool,
}

/// Gives a guest a fault. Returns whether it is one of these.
pub(super) fn inject(guest: &mut Guest, name: &str) -> bool {
    let is_container = guest.kind == "lxc";
    let condition = &mut guest.condition;
    match name {
        "disk-full" if is_container => condition.has_full_disk = true,
        "memory-full" => condition.has_full_memory = true,
        "no-agent" if !is_container => condition.lacks_agent = true,
        "pending-memory" => condition.has_pending_memory = true,
        "secrets" => condition.has_secrets = true,
        "stale-lock" => guest.lock = Some("backup"),
        _ => return false,
    }
    true
}

impl Guest {
    /// Returns the response for `config`, which has the pending changes unless `current` is set.
    pub(super) fn listed_config(&self, is_current: bool) -> Value {
        let mut config = self.config();
        if self.condition.has_secrets {
            config["description"] = json!(format!("db password: {SECRET}\nask the DBA first\n"));
            if self.kind == "qemu" {
                config["args"] = json!(format!("-object secret,id=disk,data={SECRET}"));
            }
        }
        if self.condition.has_pending_memory && !is_current {
            let doubled = self.memory * 2;
            config["memory"] = match self.kind {
                "lxc" => json!(doubled),
                _ => json!(doubled.to_string()),
            };
        }
        config
    }

    /// Returns the response for `pending`: every setting, with its next value if that differs.
    pub(super) fn pending_rows(&self) -> Value {
        let current = self.listed_config(true);
        let next = self.listed_config(false);
        let settings = current.as_object().into_iter().flatten();
        let rows = settings.map(|(key, value)| {
            let mut row = json!({"key": key, "value": value});
            if next[key] != *value {
                row["pending"] = next[key].clone();
            }
            row
        });
        rows.collect()
    }
}
