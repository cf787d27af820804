//! Lists the backups of each guest on each storage. A list that was filtered by privileges looks
//! like an empty one, so a guest is only reported as having no backup if the user may see all
//! backups.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use serde_json::Value;

use super::{
    client::{Client, PveError},
    rights,
    translate::{self, ListedBackup},
};
use crate::domain::{Backup, Guest, PveState, PveStorage, Text};

/// A storage on an unreachable share blocks the request for 30 s. This timeout keeps it from
/// delaying the others.
const PATIENCE: Duration = Duration::from_secs(8);

/// The last successful backup listing of each storage.
#[derive(Clone, Default)]
pub(super) struct Backups {
    held: BTreeMap<Place, Holding>,
    /// Whether every storage that can hold backups returned a complete list.
    whole: bool,
}

/// Storage name and node. The node is empty for a shared storage; any other storage is distinct on
/// each node.
type Place = (Text, Text);

/// The backups on one storage.
#[derive(Clone, Default)]
struct Holding {
    of: BTreeMap<u32, Vec<ListedBackup>>,
    whole: bool,
}

fn place(storage: &PveStorage) -> Place {
    let node = if storage.shared {
        Text::default()
    } else {
        storage.node.clone()
    };
    (storage.name.clone(), node)
}

impl Backups {
    /// Lists the backups on each storage that can hold them and whose node is online. A storage
    /// that cannot be read keeps its previous listing, and its error is returned.
    pub(super) async fn read(
        &mut self,
        client: &Client,
        state: &PveState,
        held: &Value,
        online: &BTreeSet<&str>,
    ) -> Vec<PveError> {
        let holders = || {
            let all = state.storages.iter();
            all.filter(|one| one.content.iter().any(|kind| &**kind == "backup"))
        };
        let asked = holders().filter(|one| online.contains(&*one.node));
        let answers = asked.map(|one| async move {
            let path = format!(
                "/nodes/{}/storage/{}/content?content=backup",
                one.node, one.name
            );
            (one, client.get_within(&path, PATIENCE).await)
        });
        // This future may be cancelled, so change nothing until all responses have arrived.
        let answers = futures::future::join_all(answers).await;
        let mut failed = Vec::new();
        for (storage, answer) in answers {
            match answer {
                Ok(rows) => {
                    let holding = Holding::new(&storage.name, &rows, held);
                    self.held.insert(place(storage), holding);
                }
                Err(why) => {
                    // Nothing can be restored from an inactive storage, whatever it listed before.
                    if storage.active == Some(false) {
                        self.held.remove(&place(storage));
                    }
                    failed.push(why);
                }
            }
        }
        let known: BTreeSet<Place> = holders().map(place).collect();
        self.held.retain(|place, _| known.contains(place));
        self.whole = !known.is_empty()
            && known.len() == self.held.len()
            && self.held.values().all(|one| one.whole);
        failed
    }

    /// Assigns a guest the backups listed under its ID. The guest is only known to have no usable
    /// backup if every storage could be read.
    pub(super) fn give(&self, guest: &mut Guest) {
        let listed = self.held.values().filter_map(|held| held.of.get(&guest.id));
        // Another type's backup is kept, to be shown with its defect, unless it would pass for usable:
        // a storage plugin need not put the type into the name.
        let kept = listed.flatten().filter(|row| {
            let is_own_type = ["", "unknown", guest.kind.as_str()].contains(&&*row.subtype);
            is_own_type || guest.backup_defect(&row.backup).is_some()
        });
        let mut backups: Vec<Backup> = kept.map(|row| row.backup.clone()).collect();
        backups.sort_by_key(|backup| std::cmp::Reverse(backup.at));
        guest.backups = backups;
        let newest = guest.newest_usable_backup();
        guest.last_backup = (newest.is_some() || self.whole).then_some(newest);
    }
}

impl Holding {
    fn new(storage: &str, rows: &Value, held: &Value) -> Self {
        let path = format!("/storage/{storage}");
        let mut of: BTreeMap<u32, Vec<ListedBackup>> = BTreeMap::new();
        for (id, backup) in translate::backups(storage, rows) {
            of.entry(id).or_default().push(backup);
        }
        Self {
            of,
            whole: rights::has(held, &path, "Datastore.Allocate")
                || (rights::has(held, &path, "Datastore.AllocateSpace")
                    && rights::has(held, "/vms", "VM.Backup")),
        }
    }
}
