//! PVCs, PVs and StorageClasses.

use super::{
    columns::{age, labels, name, namespace, object_ref, pairs},
    trends::{basis_cell, forecast, forecast_cell},
};
use crate::{
    domain::{Backend, Claim, Quantity, StorageClass, Store, Volume, VolumeUsage, short_modes},
    insight::{
        capacity::Level,
        trends::{FillForecast, age_remark, class_forecasts},
        volumes::{
            backup::{BackupStatus, Backups, Coverage},
            released::{describe_release, former_pvc},
            terminating::is_at_risk,
        },
    },
    inventory::Inventory,
    text::bytes,
    tui::{
        detail::builder::Lines,
        table::{
            data::TableData,
            spec::{Cell, ColumnSpec, Dependency, RowAccessors, TableSpec},
        },
    },
};

fn size<'a>(quantity: Quantity) -> Cell<'a> {
    let value = quantity.value();
    Cell::number(bytes(value.unsigned_abs()), quantity.as_f64())
}

/// Returns the phase of a PVC, or `Terminating` while it is being deleted, because its phase then
/// stays `Bound`.
pub(crate) fn claim_status(claim: &Claim) -> &str {
    if claim.meta.deleting.is_some() {
        "Terminating"
    } else {
        &claim.phase
    }
}

/// Returns the level of a PVC. A PVC that waits for its first consumer is `Off`.
pub(crate) fn claim_level(inventory: &Inventory, claim: &Claim) -> Level {
    match &*claim.phase {
        _ if is_at_risk(inventory, claim) => Level::Critical,
        "Bound" if claim.meta.deleting.is_none() => Level::Ok,
        "Pending" => {
            let class = claim
                .class_name()
                .and_then(|name| inventory.classes.find("", name));
            let waits = class.is_some_and(|class| class.waits_for_consumer());
            if waits
                && inventory
                    .indexes
                    .pods_by_claim
                    .get(&claim.meta.key)
                    .is_empty()
            {
                Level::Off
            } else {
                Level::Critical
            }
        }
        "Lost" => Level::Critical,
        _ => Level::Warning,
    }
}

/// Returns the used fraction of a PVC's volume, and its level.
fn fill(source: &TableData<'_>, claim: &Claim) -> (Option<f64>, Level) {
    let bounds = &source.profile.thresholds;
    let usage = source.inventory.volume_usage.get(&claim.meta.key);
    let share = usage.and_then(VolumeUsage::share);
    let level = Level::of(share, bounds.storage_warning, bounds.storage_critical);
    (share, level)
}

fn used_cell<'a>(source: &TableData<'a>, claim: &'a Claim) -> Cell<'a> {
    let mut cell = percent_cell(fill(source, claim));
    if let Some(usage) = source.inventory.volume_usage.get(&claim.meta.key) {
        cell.text
            .to_mut()
            .push_str(&age_remark(usage.at, source.now));
    }
    cell
}

fn claim_forecast(source: &TableData<'_>, claim: &Claim) -> Option<FillForecast> {
    forecast(source, &Store::Claim(claim.meta.key.clone()))
}

/// Returns a percentage cell with a level.
pub(super) fn percent_cell<'a>((share, level): (Option<f64>, Level)) -> Cell<'a> {
    share
        .map_or_else(Cell::no_number, |share| {
            Cell::number(format!("{:.0}%", share * 100.0), share)
        })
        .level(level)
}

pub(super) static CLAIMS: TableSpec<Claim> = TableSpec {
    fields: &[
        namespace(),
        name(),
        ColumnSpec::<Claim>::new("STATUS", |source, claim| {
            Cell::text(claim_status(claim)).level(claim_level(source.inventory, claim))
        })
        .between(7, 12)
        .essential(16)
        .detail("phase"),
        ColumnSpec::<Claim>::new("CLASS", |_, claim| {
            Cell::text(claim.class_name().map_or("(default)", |class| class))
        })
        .between(10, 32)
        .rank(1)
        .detail("class"),
        ColumnSpec::<Claim>::number("SIZE", |_, claim| {
            size(if claim.capacity.is_zero() {
                claim.requested
            } else {
                claim.capacity
            })
        }),
        ColumnSpec::<Claim>::number("USED", used_cell),
        ColumnSpec::<Claim>::since("FORECAST", |source, claim| {
            forecast_cell(claim_forecast(source, claim))
        })
        .rank(2),
        ColumnSpec::<Claim>::new("HISTORY FROM", |source, claim| {
            basis_cell(source, claim_forecast(source, claim))
        })
        .between(23, 29)
        .rank(6),
        ColumnSpec::<Claim>::new("MODE", |_, claim| Cell::text(claim.short_modes()))
            .between(4, 11)
            .rank(2),
        age(),
        ColumnSpec::<Claim>::new("USED BY", |source, claim| {
            let users: Vec<&str> = source
                .inventory
                .pods_of_claim(&claim.meta.key)
                .map(|pod| &**pod.meta.name())
                .collect();
            Cell::text(if users.is_empty() {
                "-".into()
            } else {
                users.join(", ")
            })
        })
        .middle()
        .between(16, 70)
        .rank(3),
        ColumnSpec::<Claim>::new("VOLUME", |_, claim| Cell::text(&*claim.volume))
            .middle()
            .between(20, 48)
            .rank(6),
        labels(),
    ],
    each: |source, _, row| source.inventory.claims.iter().for_each(row),
    level: |source, claim| {
        let trend = claim_forecast(source, claim).map(|forecast| forecast.level());
        let (_, fill_level) = fill(source, claim);
        let level = claim_level(source.inventory, claim).max(fill_level);
        level.max(trend.unwrap_or_default())
    },
    cacheable: false,
    worst_first: true,
    accessors: RowAccessors::of_object(|claim| object_ref("PersistentVolumeClaim", claim)),
};

pub(super) static VOLUMES: TableSpec<Volume> = TableSpec {
    fields: &[
        ColumnSpec::<Volume>::new("NAME", |_, volume| Cell::text(&**volume.meta.name()))
            .middle()
            .between(14, 60),
        ColumnSpec::<Volume>::new("STATUS", |_, volume| {
            Cell::text(&*volume.phase).level(volume_level(volume))
        })
        .between(8, 10)
        .essential(16)
        .detail("phase"),
        ColumnSpec::<Volume>::new("PVC", |_, volume| {
            Cell::text(
                volume
                    .claim
                    .as_ref()
                    .map_or_else(|| "-".into(), |(key, _)| key.to_string()),
            )
        })
        .middle()
        .between(14, 60),
        ColumnSpec::<Volume>::number("SIZE", |_, volume| size(volume.capacity)).detail("size"),
        ColumnSpec::<Volume>::new("CLASS", |_, volume| Cell::text(&*volume.class))
            .between(10, 32)
            .rank(2),
        ColumnSpec::<Volume>::new("RECLAIM", |_, volume| Cell::text(&*volume.reclaim))
            .between(7, 8)
            .rank(2)
            .detail("reclaim"),
        ColumnSpec::<Volume>::new("MODE", |_, volume| Cell::text(short_modes(&volume.modes)))
            .between(4, 11)
            .rank(3)
            .detail("modes"),
        age(),
        ColumnSpec::<Volume>::new("REASON", |_, volume| match former_pvc(volume) {
            Some(_) if volume.message.is_empty() => Cell::text(describe_release(volume, None)),
            _ => Cell::text(&*volume.message),
        })
        .between(20, 100)
        .rank(6)
        .detail("reason"),
        labels(),
    ],
    each: |source, _, row| source.inventory.volumes.iter().for_each(row),
    level: |_, volume| volume_level(volume),
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|volume| object_ref("PersistentVolume", volume)),
};

pub(super) fn volume_level(volume: &Volume) -> Level {
    match &*volume.phase {
        "Bound" | "Available" => Level::Ok,
        "Failed" => Level::Critical,
        _ => Level::Warning,
    }
}

pub(super) static CLASSES: TableSpec<StorageClass> = TableSpec {
    fields: &[
        name(),
        ColumnSpec::<StorageClass>::new("DEFAULT", |_, class| {
            Cell::text(if class.is_default() { "yes" } else { "" })
        })
        .between(7, 7)
        .detail("default"),
        ColumnSpec::<StorageClass>::new("PROVISIONER", |_, class| Cell::text(&*class.provisioner))
            .middle()
            .between(16, 44)
            .detail("provisioner"),
        ColumnSpec::<StorageClass>::number("PVCS", |source, class| {
            let by_class = &source.inventory.indexes.claims_by_class;
            let used = by_class.get(&**class.meta.name()).len();
            Cell::count(i64::try_from(used).unwrap_or(i64::MAX))
        })
        .depending_on(Dependency::Inventory),
        ColumnSpec::<StorageClass>::since("FORECAST", |source, class| {
            forecast_cell(
                class_forecasts(source.inventory, class, source.now)
                    .into_iter()
                    .next(),
            )
        })
        .depending_on(Dependency::Inventory)
        .rank(1),
        ColumnSpec::<StorageClass>::new("RECLAIM", |_, class| Cell::text(&*class.reclaim))
            .between(7, 8)
            .rank(1)
            .detail("reclaim"),
        ColumnSpec::<StorageClass>::new("EXPANDS", |_, class| {
            Cell::text(if class.expandable { "yes" } else { "no" })
        })
        .between(7, 7)
        .rank(2)
        .detail("expandable"),
        ColumnSpec::<StorageClass>::new("BINDING", |_, class| Cell::text(&*class.binding))
            .between(9, 20)
            .rank(3)
            .detail("binding"),
        age().rank(4),
        ColumnSpec::<StorageClass>::new("PARAMETERS", |_, class| {
            Cell::text(pairs(&class.parameters))
        })
        .between(24, 160)
        .rank(6),
    ],
    each: |source, _, row| source.inventory.classes.iter().for_each(row),
    level: |_, _| Level::Ok,
    cacheable: true,
    worst_first: true,
    accessors: RowAccessors::of_object(|class| object_ref("StorageClass", class)),
};

impl Lines<'_> {
    pub(crate) fn claim(&mut self, claim: &Claim) {
        let size = |quantity: Quantity| bytes(quantity.value().unsigned_abs());
        self.head("Status");
        self.columns(&CLAIMS, claim);
        self.field(
            "request",
            format!(
                "{} {} {}",
                size(claim.requested),
                claim.short_modes(),
                claim.volume_mode
            ),
        );
        if !claim.capacity.is_zero() {
            self.field("capacity", size(claim.capacity));
        }
        if let Some(usage) = self.inventory.volume_usage.get(&claim.meta.key) {
            let share = usage.share().unwrap_or_default();
            let level = Level::of(Some(share), 0.8, 0.9);
            self.field_at(
                "used",
                format!(
                    "{:.0}% ({} of {}){}",
                    share * 100.0,
                    bytes(usage.used),
                    bytes(usage.capacity),
                    age_remark(usage.at, self.now)
                ),
                level,
            );
        }
        self.forecast(&Store::Claim(claim.meta.key.clone()));
        self.field("provisioner", claim.provisioner().map_or("", |name| name));
        self.last_backup(claim);
        self.conditions(&claim.conditions);
    }

    /// Adds whether the PVC's data is in a backup, with the evidence.
    fn last_backup(&mut self, claim: &Claim) {
        if claim.volume.is_empty() {
            return;
        }
        let backups = Backups::new(self.inventory, self.profile.backup_max_age_days, self.now);
        let Coverage { status, reason, .. } = backups.check(claim);
        let text = format!("{}: {reason}", status.as_str());
        match status {
            BackupStatus::Proven => self.field("backup", text),
            _ => self.field_at("backup", text, Level::Warning),
        }
    }

    pub(crate) fn class(&mut self, class: &StorageClass) {
        self.head("StorageClass");
        self.columns(&CLASSES, class);
        self.field("mount opts", class.mount_options.join(" "));
        self.settings(&class.parameters);
        self.pools(class_forecasts(self.inventory, class, self.now));
    }

    pub(crate) fn volume(&mut self, volume: &Volume) {
        self.head("Status");
        self.columns(&VOLUMES, volume);
        match &volume.backend {
            Backend::Csi { driver, handle, .. } => self.field("CSI", format!("{driver} {handle}")),
            Backend::Local(path) | Backend::HostPath(path) => self.field("path", path.as_str()),
            Backend::Nfs(..) | Backend::Other => {}
        }
        if let Some((server, path)) = volume.backend.nfs() {
            self.field("NFS", format!("{server}:{path}"));
        }
        if let Some((claim, _)) = &volume.claim {
            self.link(
                "PVC",
                "PersistentVolumeClaim",
                &claim.namespace,
                &claim.name,
            );
        }
    }
}
