//! Forecasts of when PVCs and pools will be full, as lines and as JSON.

use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::capacity::mark;
use crate::{
    domain::{Outlook, PoolKey, Profile, Store, Time},
    insight::{
        Level,
        trends::{self, Basis, FillForecast},
    },
    inventory::Inventory,
    text::{clean, markdown},
};

/// The forecasts that a command prints, the soonest first.
#[derive(Debug)]
pub(crate) struct Forecasts {
    all: Vec<FillForecast>,
    /// The used shares from which a line is marked as a warning and as critical.
    thresholds: (f64, f64),
    now: Time,
}

impl Forecasts {
    /// Returns the forecasts for all PVCs and pools, or only for the PVCs of a namespace.
    pub(crate) fn of(
        inventory: &Inventory,
        profile: &Profile,
        namespace: Option<&str>,
        now: Time,
    ) -> Self {
        let mut all = trends::forecasts(inventory, now);
        if let Some(namespace) = namespace {
            all.retain(|one| matches!(&one.store, Store::Claim(key) if key.namespace == namespace));
        }
        let bounds = &profile.thresholds;
        let thresholds = (bounds.storage_warning, bounds.storage_critical);
        Self {
            all,
            thresholds,
            now,
        }
    }

    pub(crate) fn urgency(&self) -> Level {
        self.all.first().map_or(Level::Ok, FillForecast::urgency)
    }

    /// Returns the sentences, each after its symbol.
    pub(crate) fn lines(&self) -> Vec<(Level, String)> {
        let sentences = self.sentences().into_iter();
        sentences
            .map(|(level, text, _)| (level, format!("{} {text}", mark(level))))
            .collect()
    }

    /// Returns each forecast that has a date with its sentence, and sentences that count the others.
    pub(crate) fn sentences(&self) -> Vec<(Level, String, Option<&FillForecast>)> {
        let dated = self.all.partition_point(|one| one.days_left().is_some());
        let (dated, others) = self.all.split_at(dated);
        let mut lines = Vec::new();
        for one in dated {
            let percent = one.share() * 100.0;
            let age = one.age_remark();
            let text = format!("{}: {percent:.0}% used{age}, {}", one.store, one.describe());
            let (warning, critical) = self.thresholds;
            let fill = Level::of(Some(one.share()), warning, critical);
            lines.push((one.level().max(fill), text, Some(one)));
        }
        for group in others.chunk_by(|a, b| outlook(a) == outlook(b)) {
            let noun = if group.len() == 1 {
                "PVC or pool"
            } else {
                "PVCs or pools"
            };
            let basis = Basis::describe_all(group.iter().map(|one| one.basis), self.now);
            let text = format!("{} {noun}: {} ({basis})", group.len(), group[0].summary());
            let is_known = group[0].growth.outlook == Outlook::NotFilling;
            lines.push((if is_known { Level::Ok } else { Level::Off }, text, None));
        }
        lines
    }

    /// Returns the lines after an empty one, or nothing if there are none.
    pub(crate) fn text(&self) -> String {
        self.joined("\n", |line| clean(line).into_owned())
    }

    /// Returns the lines as a section, or nothing if there are none.
    pub(crate) fn markdown(&self) -> String {
        self.joined("\n## Storage forecast\n\n", |line| {
            format!("- {}", markdown::text(line))
        })
    }

    fn joined(&self, head: &str, render: fn(&str) -> String) -> String {
        let lines = self.lines().into_iter();
        let body: String = lines.map(|(_, line)| render(&line) + "\n").collect();
        if body.is_empty() {
            body
        } else {
            format!("{head}{body}")
        }
    }
}

impl Serialize for Forecasts {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.all.iter().map(to_json))
    }
}

const fn outlook(forecast: &FillForecast) -> &'static str {
    match forecast.growth.outlook {
        Outlook::Full => "full",
        Outlook::Filling { .. } => "filling",
        Outlook::NotFilling => "not_filling",
        Outlook::Unknown(_) => "not_enough_history",
    }
}

/// `used` is that of the last sample, and `capacity` the usable bytes. `since` and `until` are the
/// first and the last sample that count. `full_at`, `days_left` and `bytes_per_day` are null without
/// a date, except that `days_left` is 0 for what is full.
fn to_json(forecast: &FillForecast) -> Value {
    let (kind, namespace, node, name) = match &forecast.store {
        Store::Claim(key) => ("pvc", Some(&key.namespace), None, &key.name),
        Store::Pool(_, PoolKey::Lvm { node, device_class }) => {
            ("lvm", None, Some(node), device_class)
        }
        Store::Pool(_, PoolKey::Proxmox { node, storage }) => {
            ("proxmox", None, Some(node), storage)
        }
    };
    let growth = &forecast.growth;
    let (full_at, bytes_per_day) = match growth.outlook {
        Outlook::Filling {
            full_at,
            bytes_per_day,
        } => (Some(full_at), Some(bytes_per_day as u64)),
        _ => (None, None),
    };
    json!({
        "kind": kind, "namespace": namespace, "node": node, "name": name,
        "used": growth.used, "capacity": growth.capacity,
        "outlook": outlook(forecast), "level": forecast.urgency().as_str(), "text": forecast.statement(),
        "full_at": full_at, "days_left": forecast.days_left(), "bytes_per_day": bytes_per_day,
        "source": forecast.basis.source(), "since": growth.since, "until": growth.until,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::trends::tests::{Cluster, at, fill_history, storage};

    fn forecasts(namespace: Option<&str>) -> Forecasts {
        let cluster = Cluster::new(storage(), Some(fill_history()));
        Forecasts::of(&cluster.inventory, &Profile::default(), namespace, at(0))
    }

    #[test]
    fn dates_are_listed_and_the_rest_is_counted() {
        assert_eq!(
            forecasts(Some("shop")).text(),
            "
▲ PVC shop/db: 70% used, full in 3 days, on 2026-11-23, at 10 Gi a day (Prometheus, last 7d)
● PVC shop/uploads: 40% used, full in 20 days, on 2026-12-10, at 3 Gi a day (Prometheus, last 7d)
● 1 PVC or pool: not filling (Prometheus, last 7d)
"
        );
        assert_eq!(forecasts(Some("other")).markdown(), "");
    }

    #[test]
    fn json_has_the_date_and_its_source() {
        let all = json!(forecasts(None));
        assert!(
            all[0]["full_at"]
                .as_str()
                .unwrap()
                .starts_with("2026-11-23T1")
        );
        let fields = |at: usize| {
            ["kind", "name", "outlook", "level", "source"].map(|name| all[at][name].clone())
        };
        assert_eq!(fields(0), ["pvc", "db", "filling", "warning", "prometheus"]);
        assert_eq!(fields(1), ["lvm", "vg1", "filling", "ok", "prometheus"]);
        assert!(all[3]["full_at"].is_null());
    }
}
