//! Proxmox VE storages and their content.

use super::{PveItem, guests::guest_level};
use crate::{
    domain::{Backup, CompactSort, Guest, ObjectRef, Profile, PveState, PveStorage},
    insight::capacity::Level,
    text::{age, bytes},
    tui::{
        detail::{builder::Lines, line::DetailLine},
        kinds::{
            hosts::used_fraction,
            storage::percent_cell,
            trends::{basis_cell, forecast, forecast_cell},
        },
        table::spec::{Cell, ColumnSpec, RowAccessors, TableSpec},
    },
};

/// Maximum number of backups listed.
const BACKUPS: usize = 20;

fn amount<'a>(value: Option<u64>) -> Cell<'a> {
    value.map_or_else(Cell::no_number, |value| {
        Cell::number(bytes(value), value as f64)
    })
}

/// Returns the used fraction of a storage, if known, and its level.
pub(crate) fn storage_fill(profile: &Profile, storage: &PveStorage) -> (Option<f64>, Level) {
    let bounds = &profile.thresholds;
    let share = used_fraction(storage.used, storage.total);
    let level = match storage.active {
        // an inactive storage reports no usage, and nothing on it can be used
        Some(false) => Level::Critical,
        _ => Level::of(share, bounds.storage_warning, bounds.storage_critical),
    };
    (share, level)
}

pub(crate) static STORAGES: TableSpec<PveItem<PveStorage>> = TableSpec {
    fields: &[
        ColumnSpec::<PveItem<PveStorage>>::new("NODE", |_, storage| {
            Cell::text(&*storage.item().node)
        })
        .middle()
        .between(8, 24),
        ColumnSpec::<PveItem<PveStorage>>::name("STORAGE", |_, storage| {
            Cell::text(&*storage.item().name)
        }),
        ColumnSpec::<PveItem<PveStorage>>::new("TYPE", |_, storage| {
            Cell::text(&*storage.item().kind)
        })
        .between(4, 12)
        .detail("type"),
        ColumnSpec::<PveItem<PveStorage>>::number("USED", |_, storage| amount(storage.item().used)),
        ColumnSpec::<PveItem<PveStorage>>::number("SIZE", |_, storage| {
            amount(storage.item().total)
        }),
        ColumnSpec::<PveItem<PveStorage>>::number("USED", |source, storage| {
            percent_cell(storage_fill(source.profile, storage.item()))
        }),
        ColumnSpec::<PveItem<PveStorage>>::since("FORECAST", |source, storage| {
            forecast_cell(forecast(source, &storage.item().into()))
        })
        .rank(1),
        ColumnSpec::<PveItem<PveStorage>>::new("HISTORY FROM", |source, storage| {
            basis_cell(source, forecast(source, &storage.item().into()))
        })
        .between(23, 29)
        .rank(4),
        ColumnSpec::<PveItem<PveStorage>>::new("STATE", |_, storage| match storage.item().active {
            Some(true) => Cell::text("active"),
            Some(false) => Cell::text("inactive").level(Level::Critical),
            None => Cell::text("-"),
        })
        .between(6, 8),
        ColumnSpec::<PveItem<PveStorage>>::new("SHARED", |_, storage| {
            Cell::text(if storage.item().shared { "yes" } else { "no" })
        })
        .between(6, 6)
        .rank(2)
        .detail("shared"),
        ColumnSpec::<PveItem<PveStorage>>::new("CONTENT", |_, storage| {
            Cell::text(storage.item().content.join(" "))
        })
        .between(12, 60)
        .rank(3)
        .detail("content"),
    ],
    each: |source, _, row| PveItem::each(source, |state| &state.storages, row),
    level: |source, storage| {
        let trend = forecast(source, &storage.item().into()).map(|forecast| forecast.level());
        let (_, level) = storage_fill(source.profile, storage.item());
        level.max(trend.unwrap_or_default())
    },
    cacheable: false,
    worst_first: true,
    accessors: RowAccessors {
        object: |storage| ObjectRef::new("storage", &storage.item().host, &storage.item().name),
        same: |a, b| {
            let identity = |storage: &PveStorage| {
                (
                    storage.host.clone(),
                    storage.node.clone(),
                    storage.name.clone(),
                )
            };
            identity(a.item()) == identity(b.item())
        },
        namespace: |_| "",
        labels: |_| None,
    },
};

impl Lines<'_> {
    /// Adds the details of a storage, for each host that has one with this name.
    pub(crate) fn pve_storage(&mut self, object: &ObjectRef) {
        let Some(state) = self.inventory.proxmox.get(&object.key.namespace) else {
            return self.not_found();
        };
        let name = &*object.key.name;
        if !state.storages.iter().any(|storage| &*storage.name == name) {
            return self.not_found();
        }
        let storages = state.storages.iter().enumerate();
        for (at, storage) in storages.filter(|(_, storage)| &*storage.name == name) {
            self.storage_status(state, storage);
            self.columns(
                &STORAGES,
                &PveItem::<PveStorage>::new(state, |state| &state.storages, at),
            );
        }
        self.disks_on(state, name);
        self.backups_on(state, name);
    }

    fn storage_status(&mut self, state: &PveState, storage: &PveStorage) {
        self.head(format!("On {}", storage.node));
        match storage.active {
            Some(false) => self.field_at("state", "cannot be reached", Level::Critical),
            Some(true) => self.field("state", "active"),
            None => self.field_at("state", "its host reports nothing", Level::Warning),
        }
        let reason = state.offline_reason(storage).unwrap_or_default();
        self.field_at("reason", reason, Level::Critical);
        if let Some((used, total)) = storage.used.zip(storage.total) {
            let free = total.saturating_sub(used);
            let text = format!("{} of {}, {} free", bytes(used), bytes(total), bytes(free));
            self.field("used", text);
        }
        self.forecast(&storage.into());
    }

    /// Adds the guests whose configuration has disks on this storage.
    fn disks_on(&mut self, state: &PveState, storage: &str) {
        let start = format!("{storage}:");
        let disks = |guest: &Guest| -> Vec<String> {
            let config = guest.config.iter();
            config
                .filter(|(_, value)| value.starts_with(&start))
                .map(|(name, value)| {
                    let size = value.split(',').find_map(|part| part.strip_prefix("size="));
                    format!("{name} {}", size.unwrap_or_default())
                })
                .collect()
        };
        let found: Vec<(&Guest, Vec<String>)> = state
            .guests
            .iter()
            .map(|guest| (guest, disks(guest)))
            .filter(|(_, disks)| !disks.is_empty())
            .collect();
        self.head(format!("Guests with disks here · {}", found.len()));
        for (guest, disks) in found {
            self.out.push(DetailLine::Link(
                guest.name.to_string(),
                ObjectRef::new(guest.kind.as_str(), &guest.host, &guest.id.to_string()),
                disks.join("  "),
                guest_level(state, guest),
            ));
        }
    }

    fn backups_on(&mut self, state: &PveState, storage: &str) {
        let mut found: Vec<(&Guest, &Backup)> = state
            .guests
            .iter()
            .flat_map(|guest| guest.backups.iter().map(move |backup| (guest, backup)))
            .filter(|(_, backup)| &*backup.storage == storage)
            .collect();
        if found.is_empty() {
            return;
        }
        found.compact_sort_by_key(|(_, backup)| std::cmp::Reverse(backup.at));
        let size: u64 = found.iter().filter_map(|(_, backup)| backup.size).sum();
        self.head(format!("Backups · {} · {}", found.len(), bytes(size)));
        for (guest, backup) in found.into_iter().take(BACKUPS) {
            let size = backup.size.map_or_else(String::new, bytes);
            let mut text = format!("{:>4} ago {size:>9}", age(backup.at, self.now));
            if let Some(defect) = guest.backup_defect(backup) {
                text.push_str(&format!(" not usable: it {defect}"));
            }
            self.field(&guest.name, text);
        }
    }
}
