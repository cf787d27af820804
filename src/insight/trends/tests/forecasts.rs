//! Forecasts from both sources, and the incidents that they raise.

use std::sync::Arc;

use super::{Cluster, GIB, at, fill_history, storage, week};
use crate::{
    domain::{
        Key, Kind, Object, ObjectRef, PoolKey, PveState, PveStorage, Quantity, Store, VolumeUsage,
    },
    fix::edits::Peak,
    insight::{
        incidents::{Severity, survey},
        trends::{forecast, forecasts},
    },
    inventory::{Inventory, MonitoringUpdate, ObjectChange, Update},
};

fn describe(inventory: &Inventory, claim: &str, minutes: i64) -> String {
    let store = Store::Claim(Key::new("shop", claim));
    forecast(inventory, &store, at(minutes)).unwrap().describe()
}

/// Samples a volume that grows by 1 GiB an hour to 83 GiB, of which 5 of 100 are reserved.
fn sample_kubelet(inventory: &mut Inventory, claim: &str, minutes: std::ops::RangeInclusive<i64>) {
    let end = *minutes.end();
    for minute in minutes {
        let used = 83 * GIB - (end - minute).unsigned_abs() * GIB / 60;
        let usage = VolumeUsage {
            claim: Key::new("shop", claim),
            used,
            capacity: 100 * GIB,
            available: 95 * GIB - used,
            ..VolumeUsage::default()
        };
        let update = Update::NodeFill {
            node: "".into(),
            volumes: vec![usage],
        };
        inventory.sample(&update, at(minute));
    }
}

fn proxmox(used: u64) -> Update {
    let storage = PveStorage {
        host: "lab".into(),
        node: "pve1".into(),
        name: "backups".into(),
        used: Some(used),
        total: Some(100 * GIB),
        shared: true,
        ..PveStorage::default()
    };
    let state = PveState {
        storages: vec![storage],
        ..PveState::default()
    };
    Update::Proxmox("lab".into(), Arc::new(state))
}

#[test]
fn existing_volumes_and_pools_are_listed_soonest_first() {
    let cluster = Cluster::new(storage(), Some(fill_history()));
    let all = forecasts(&cluster.inventory, at(0)).into_iter();
    let all: Vec<String> = all
        .map(|one| format!("{}: {}", one.store, one.statement()))
        .collect();
    assert_eq!(
        all,
        [
            "PVC shop/db: full in 3 days, on 2026-11-23, at 10 Gi a day",
            "LVM pool vg1 on node1: full in 12 days, on 2026-12-02, at 2 Gi a day",
            "PVC shop/uploads: full in 20 days, on 2026-12-10, at 3 Gi a day",
            "PVC shop/config: not filling",
        ]
    );
}

#[test]
fn only_a_volume_that_is_full_within_days_is_a_warning_and_its_fix_expands_it() {
    let cluster = Cluster::new(storage(), Some(fill_history()));
    let incidents = survey(&cluster.input()).incidents;
    let found: Vec<_> = incidents
        .iter()
        .map(|one| (one.severity, &*one.title))
        .collect();
    assert_eq!(
        found,
        [(Severity::Warning, "shop: PVC db will be full in 3 days")]
    );
    let fix = cluster.fix(&incidents[0].subject, &Peak::NotAsked).unwrap();
    assert_eq!(fix.summary, "Expand PVC db to 150Gi");
}

#[test]
fn an_expansion_moves_the_date() {
    let mut cluster = Cluster::new(storage(), Some(fill_history()));
    assert!(describe(&cluster.inventory, "db", 0).starts_with("full in 3 days"));
    let mut history = fill_history();
    history
        .volumes
        .values_mut()
        .for_each(|fill| fill.capacity = 200 * GIB);
    cluster
        .inventory
        .apply_monitoring(MonitoringUpdate::History(history));
    assert!(describe(&cluster.inventory, "db", 0).starts_with("full in 13 days"));
}

/// Reports that the volume `db` is full at this size.
fn report_full(inventory: &mut Inventory, gib: u64, minute: i64) {
    let usage = VolumeUsage {
        claim: Key::new("shop", "db"),
        used: gib * GIB,
        capacity: gib * GIB,
        at: Some(at(minute)),
        ..VolumeUsage::default()
    };
    let update = Update::NodeFill {
        node: "".into(),
        volumes: vec![usage],
    };
    inventory.sample(&update, at(minute));
    inventory.apply(update);
}

/// Returns a cluster whose PVC `db` was full, and has just been expanded.
fn expanded() -> Cluster {
    let mut cluster = Cluster::new(storage(), Some(fill_history()));
    report_full(&mut cluster.inventory, 98, 0);
    assert_eq!(survey(&cluster.input()).incidents.len(), 1);
    let mut claim = (**cluster.inventory.claims.find("shop", "db").unwrap()).clone();
    claim.capacity = Quantity::whole(150 << 30);
    claim.requested = claim.capacity;
    cluster.inventory.put(Object::Claim(claim.into()));
    cluster
}

#[test]
fn samples_of_the_size_before_an_expansion_say_nothing() {
    let mut cluster = expanded();
    // the kubelet's cache still has the old size
    report_full(&mut cluster.inventory, 98, 1);
    assert_eq!(survey(&cluster.input()).incidents, []);
    let store = Store::Claim(Key::new("shop", "db"));
    assert_eq!(forecast(&cluster.inventory, &store, at(1)), None);
}

#[test]
fn a_new_size_counts_at_once_and_an_old_one_if_it_lasts() {
    for (gib, minute) in [(147, 1), (98, 9)] {
        let mut inventory = expanded().inventory;
        report_full(&mut inventory, gib, minute);
        assert_eq!(inventory.volume_usage.len(), 1);
    }
}

#[test]
fn a_deleted_pvc_has_no_usage() {
    let mut cluster = Cluster::new(storage(), Some(fill_history()));
    report_full(&mut cluster.inventory, 98, 0);
    let deleted = ObjectChange::Gone(Kind::Claim, Key::new("shop", "db"));
    cluster.inventory.apply(Update::Changes(vec![deleted]));
    assert!(cluster.inventory.volume_usage.is_empty());
    assert_eq!(survey(&cluster.input()).incidents, []);
}

#[test]
fn own_samples_take_over_from_an_outdated_history_and_leave_out_reserved_blocks() {
    let mut inventory = Cluster::new(storage(), Some(fill_history())).inventory;
    assert_eq!(
        describe(&inventory, "db", 240),
        "not enough history: the last sample is too old (Prometheus, last 7d)"
    );
    sample_kubelet(&mut inventory, "db", 122..=240);
    assert_eq!(
        describe(&inventory, "db", 240),
        "full in 12 hours, on 2026-11-21, at 24 Gi a day (measured here, last 118m)"
    );
}

#[test]
fn own_samples_of_a_deleted_volume_are_dropped() {
    let mut inventory = Cluster::new(storage(), None).inventory;
    sample_kubelet(&mut inventory, "deleted", 0..=1);
    assert!(describe(&inventory, "deleted", 1).starts_with("not enough history"));
    sample_kubelet(&mut inventory, "db", 2..=12);
    assert_eq!(inventory.usage_log().fills.len(), 1);
}

#[test]
fn a_proxmox_storage_is_forecast_from_own_samples() {
    let mut cluster = Cluster::new(storage(), None);
    for hour in 0..=24 {
        let update = proxmox((26 + hour) * GIB);
        cluster
            .inventory
            .sample(&update, at((hour as i64 - 24) * 60));
        cluster.inventory.apply(update);
    }
    let incidents = survey(&cluster.input()).incidents;
    assert_eq!(
        incidents[0].title,
        "storage backups on pve1 will be full in 2 days"
    );
    assert_eq!(
        incidents[0].root,
        ObjectRef::new("storage", "lab", "backups")
    );
}

#[test]
fn a_shared_storage_that_every_node_reports_is_listed_once() {
    let pool = |node: &str| PoolKey::Proxmox {
        node: node.into(),
        storage: "backups".into(),
    };
    let mut history = fill_history();
    history.volumes.clear();
    history.pools = ["pve1", "pve2"]
        .map(|node| (pool(node), week(50.0, 5.0)))
        .into();
    let mut inventory = Cluster::new(storage(), Some(history)).inventory;
    inventory.apply(proxmox(50 * GIB));
    let all = forecasts(&inventory, at(0));
    let all: Vec<String> = all.iter().map(|one| one.summary()).collect();
    assert_eq!(all, ["full in 10 days"]);
}
