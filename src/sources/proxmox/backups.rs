//! Backups: what the storages hold of which guest. A list that rights have filtered looks like an
//! empty one, so nothing is said without the right that shows all.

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

/// A storage on a dead share holds the call for 30 s; the others do not wait for it.
const PATIENCE: Duration = Duration::from_secs(8);

/// What the storages told, the last time that each of them did.
#[derive(Clone, Default)]
pub(super) struct Backups {
    held: BTreeMap<Place, Holding>,
    /// All storages that may hold backups told all that they have.
    whole: bool,
}

/// A storage; one that is not shared is another one on each node.
type Place = (Text, Text);

/// What one storage holds.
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
    /// Asks each storage that may hold backups and is on a node that answers. What cannot be read stays
    /// as it was, and is given back.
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
        // this may be given up on the way: nothing is changed before all is there
        let answers = futures::future::join_all(answers).await;
        let mut failed = Vec::new();
        for (storage, answer) in answers {
            match answer {
                Ok(rows) => {
                    let holding = Holding::new(&storage.name, &rows, held);
                    self.held.insert(place(storage), holding);
                }
                Err(why) => {
                    // nothing can be restored from an inactive storage, whatever it listed before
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

    /// Gives a guest the backups listed under its ID. It is known to have no usable one only if every
    /// storage could be read.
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
