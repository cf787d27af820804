//! Faults of a lab guest that show when it is changed, injected with `POST /lab/proxmox/guest/ID/…`.
//!
//! | name | effect |
//! |---|---|
//! | `next-start-fails`, `start-warns` | its next start fails, or every start ends with a warning |
//! | `ignores-shutdown` | a shutdown holds its lock file until it times out |
//! | `fills-storage` | its backups run out of space, and a disk error outlasts an unpause |
//! | `on-directory` | its first volume is a raw image on a directory, without snapshots |
//! | `twin-snapshots` | it gets the snapshots `alpha` and `beta`, both of the same second |
//! | `snapshot-after-backup` | its only snapshot, `fresh`, is newer than its backups |
//! | `recreated` | the same, and its backups are of an earlier guest with other MAC addresses |
//! | `volume-included`, `volume-excluded` | it has always had a further volume, which backups include or skip |
//! | `volume-included-late` | backups include that volume only from now on |
//! | `volume-new`, `bind-mount` | it gets a volume that backups skip, or a container a bind mount |

use super::{
    guest::{Guest, Snapshot},
    volume::Volume,
};

/// The ways in which a guest misbehaves.
#[derive(Debug, Default)]
pub(super) struct Quirks {
    pub next_start_fails: bool,
    pub start_warns: bool,
    pub ignores_shutdown: bool,
    pub fills_storage: bool,
    pub is_on_directory: bool,
    /// When it took the ID of an earlier guest.
    pub recreated_at: Option<i64>,
}

/// Gives a guest a fault. Returns whether it is one of these.
pub(super) fn inject(guest: &mut Guest, name: &str) -> bool {
    let now = jiff::Timestamp::now().as_second();
    match name {
        "next-start-fails" => guest.quirks.next_start_fails = true,
        "start-warns" => guest.quirks.start_warns = true,
        "ignores-shutdown" => guest.quirks.ignores_shutdown = true,
        "fills-storage" => guest.quirks.fills_storage = true,
        "on-directory" => guest.quirks.is_on_directory = true,
        "twin-snapshots" => {
            let twins = ["alpha", "beta"].map(|name| Snapshot {
                name: name.into(),
                at: now - 3600,
                vmstate: false,
            });
            guest.snapshots.extend(twins);
        }
        "snapshot-after-backup" | "recreated" => {
            guest.quirks.recreated_at = (name == "recreated").then_some(now - 120);
            guest.snapshots = vec![Snapshot {
                name: "fresh".into(),
                at: now - 60,
                vmstate: false,
            }];
        }
        "volume-included" => attach(guest, None, 0, Some(0)),
        "volume-excluded" => attach(guest, None, 0, None),
        "volume-included-late" => attach(guest, None, 0, Some(now)),
        "volume-new" => attach(guest, None, now, None),
        "bind-mount" if guest.kind == "lxc" => attach(guest, Some("/mnt/share"), now, None),
        _ => return false,
    }
    true
}

fn attach(guest: &mut Guest, host_path: Option<&str>, since: i64, backed_up_since: Option<i64>) {
    let id = guest.id;
    let nth = guest.volumes.len();
    let (key, volume) = match guest.kind {
        "lxc" => (format!("mp{nth}"), "subvol"),
        _ => (format!("scsi{}", nth + 1), "vm"),
    };
    let on_pool = || format!("local-zfs:{volume}-{id}-disk-{}", nth + 1);
    guest.volumes.push(Volume {
        key,
        id: host_path.map_or_else(on_pool, str::to_owned),
        since,
        backed_up_since,
    });
}
