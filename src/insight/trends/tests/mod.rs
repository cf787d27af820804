//! A small cluster with a history, and the tests of everything that is derived from it.

mod forecasts;
mod resources;

use serde_json::{Value, json};

use crate::{
    domain::{
        FillHistory, Key, LogBook, ObjectRef, PoolKey, Profile, Sample, Time, UsageHistory,
        edit::Proposal,
    },
    fix::edits::{FixInput, NoFix, Peak, for_cause},
    insight::diagnosis::{DiagnosisInput, Runbooks, bundled_runbooks, conclusion_of},
    inventory::{Inventory, MonitoringUpdate},
    sources::dump,
};

pub(crate) const GIB: u64 = 1 << 30;
const NOW: i64 = 1_795_176_000;

/// Returns a time relative to 2026-11-20 12:00 UTC.
pub(crate) fn at(minutes: i64) -> Time {
    Time::from_second(NOW + minutes * 60).unwrap()
}

/// Returns hourly samples of the last `hours`, of a function from days (0 is now).
pub(crate) fn hourly(hours: i64, value: impl Fn(f64) -> f64) -> Vec<Sample> {
    let sample = |hour: i64| Sample {
        at: at(hour * 60),
        value: value(hour as f64 / 24.0),
    };
    (-hours..=0).map(sample).collect()
}

/// Returns a week of a volume of 100 GiB that has `used` GiB and grows by `rate` GiB a day.
fn week(used: f64, rate: f64) -> FillHistory {
    FillHistory {
        used: hourly(168, |day| (used + rate * day) * GIB as f64),
        capacity: 100 * GIB,
    }
}

/// Returns the history of the PVCs and the pool of [`storage`].
pub(crate) fn fill_history() -> UsageHistory {
    let volumes = [
        ("db", week(70.0, 10.0)),
        ("uploads", week(40.0, 3.0)),
        ("config", week(20.0, 0.0)),
        ("deleted", week(90.0, 10.0)),
    ];
    let pool = PoolKey::Lvm {
        node: "node1".into(),
        device_class: "vg1".into(),
    };
    UsageHistory {
        volumes: volumes
            .map(|(name, fill)| (Key::new("shop", name), fill))
            .into(),
        pools: [(pool, week(76.0, 2.0))].into(),
        ..UsageHistory::default()
    }
}

/// Returns two nodes, a StorageClass and three PVCs.
pub(crate) fn storage() -> Vec<Value> {
    let node = |name: &str| {
        json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name},
            "status": {"allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"},
                "conditions": [{"type": "Ready", "status": "True"}]}})
    };
    let claim = |name: &str| {
        json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": name},
            "spec": {"storageClassName": "lvms", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "100Gi"}}},
            "status": {"phase": "Bound", "capacity": {"storage": "100Gi"}}})
    };
    let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "lvms"},
        "provisioner": "topolvm.io", "allowVolumeExpansion": true, "parameters": {"topolvm.io/device-class": "vg1"}});
    let claims = ["db", "uploads", "config"].map(claim);
    [node("node1"), node("node2"), class]
        .into_iter()
        .chain(claims)
        .collect()
}

/// Objects with everything that a diagnosis or a fix needs.
pub(crate) struct Cluster {
    pub inventory: Inventory,
    objects: Vec<Value>,
    logs: LogBook,
    runbooks: Runbooks,
    profile: Profile,
}

impl Cluster {
    pub(crate) fn new(objects: Vec<Value>, history: Option<UsageHistory>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
        let mut inventory = dump::read(folder.path()).unwrap().inventory;
        if let Some(history) = history {
            inventory.apply_monitoring(MonitoringUpdate::History(history));
        }
        Self {
            inventory,
            objects,
            logs: LogBook::new(),
            runbooks: Runbooks::new(bundled_runbooks().unwrap()),
            profile: Profile::default(),
        }
    }

    pub(crate) fn input(&self) -> DiagnosisInput<'_> {
        DiagnosisInput {
            inventory: &self.inventory,
            logs: &self.logs,
            runbooks: &self.runbooks,
            profile: &self.profile,
            now: at(0),
        }
    }

    /// Returns the fix for the first cause of a subject.
    fn fix(&self, subject: &ObjectRef, peak: &Peak) -> Result<Proposal, NoFix> {
        let diagnosis = conclusion_of(&self.input(), subject, &Default::default()).unwrap();
        let manifest = |object: &ObjectRef| {
            let is_it = |one: &&Value| {
                one["kind"] == *object.kind && one["metadata"]["name"] == *object.key.name
            };
            self.objects.iter().find(is_it).cloned()
        };
        let fix_input = FixInput {
            container: None,
            inventory: &self.inventory,
            profile: &self.profile,
            runbooks: &self.runbooks,
            now: at(0),
            peak,
            manifest: &manifest,
        };
        for_cause(&fix_input, &diagnosis, &diagnosis.causes[0])
    }
}
