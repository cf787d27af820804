//! A report in the Prometheus text format, for node-exporter's textfile collector. What was not
//! checked has no series.

use std::collections::{BTreeMap, BTreeSet};

use super::exposition::Exposition;
use crate::{
    cli::output::report::collect::Report,
    domain::{Freshness, Health, Key, Kind, PoolKey, Profile, Store, SyncStatus, Time},
    insight::{
        capacity,
        incidents::{Incident, Severity},
        trends,
        volumes::backup::Gaps,
    },
    inventory::Inventory,
};

const SECONDS_PER_DAY: f64 = 86_400.0;

/// The data that the metrics are computed from.
pub(super) struct Metrics<'a> {
    pub report: &'a Report,
    /// The incidents of the report.
    pub incidents: Vec<&'a Incident>,
    pub inventory: &'a Inventory,
    pub profile: &'a Profile,
}

/// Returns the metrics of a run that could not read `source` at all.
pub(super) fn unreadable(source: &str, now: Time) -> String {
    let mut out = Exposition::default();
    run(&mut out, now, [(source, false)]);
    out.into_text()
}

/// Writes the time of the run and whether each source could be read.
fn run<'a>(out: &mut Exposition, now: Time, sources: impl IntoIterator<Item = (&'a str, bool)>) {
    out.gauge("report_timestamp_seconds", "The time of the report.")
        .set(&[], seconds(now));
    let mut gauge = out.gauge("source_up", "Whether a source could be read.");
    for (source, is_up) in sources {
        let (source, name) = source.split_once(' ').unwrap_or((source, ""));
        gauge.set(&[("source", source), ("name", name)], is_up);
    }
}

fn seconds(time: Time) -> f64 {
    time.as_duration().as_secs_f64().floor()
}

fn pvc_labels(key: &Key) -> [(&'static str, &str); 2] {
    [
        ("namespace", &key.namespace),
        ("persistentvolumeclaim", &key.name),
    ]
}

impl Metrics<'_> {
    /// Returns the metrics as text.
    pub(super) fn text(&self) -> String {
        let mut out = Exposition::default();
        let sources = self.report.sources.iter();
        // an API that the cluster does not have is not down
        let sources = sources.filter(|source| source.state != "absent" || source.name == "k8s");
        let sources = sources.map(|source| {
            let is_up = matches!(source.state, "live" | "limited" | "silent");
            (source.name.as_str(), is_up)
        });
        run(&mut out, self.report.time, sources);
        self.incidents(&mut out);
        self.nodes(&mut out);
        self.volumes(&mut out);
        self.forecasts(&mut out);
        self.backups(&mut out);
        self.applications(&mut out);
        self.certificates(&mut out);
        out.into_text()
    }

    fn includes(&self, namespace: &str) -> bool {
        let only = self.report.namespace.as_deref();
        only.is_none_or(|only| only == namespace)
    }

    /// Stand-alone alerts are left out: an alert on these metrics would keep itself firing.
    fn incidents(&self, out: &mut Exposition) {
        let mut totals: BTreeMap<&str, u32> = BTreeMap::new();
        let mut by_cause: BTreeMap<(&str, &str), u32> = BTreeMap::new();
        let record = &self.report.scope.record;
        let is_listed = !self.inventory.has_cluster()
            || matches!(
                self.inventory.freshness(Kind::Pod),
                Freshness::Live(_) | Freshness::Partial(..)
            );
        for incident in self.incidents.iter().filter(|one| !one.is_alert()) {
            let severity = match incident.severity {
                Severity::Critical => "critical",
                Severity::Warning => "warning",
            };
            let cause = incident.known_cause().unwrap_or("unknown");
            *totals.entry(severity).or_default() += 1;
            *by_cause.entry((severity, cause)).or_default() += 1;
        }
        if is_listed && record.dump_gap.is_none() && self.report.scope.checked > 0 {
            let mut gauge = out.gauge("incidents", "Number of incidents.");
            for severity in ["critical", "warning"] {
                let count = totals.get(severity).copied().unwrap_or_default();
                // a source that has not answered may have some
                if count > 0 || record.is_complete() {
                    gauge.set(&[("severity", severity)], count);
                }
            }
        }
        let mut gauge = out.gauge("incidents_by_cause", "Number of incidents with a cause.");
        for ((severity, cause), count) in by_cause {
            gauge.set(&[("severity", severity), ("cause", cause)], count);
        }
    }

    fn nodes(&self, out: &mut Exposition) {
        let nodes = capacity::nodes(self.inventory, self.profile);
        let mut gauge = out.gauge("node_ready", "Whether a node is Ready.");
        for node in &nodes {
            gauge.set(&[("node", &node.node)], node.ready);
        }
        // the pods of some namespaces would add up to too little
        if !self.inventory.freshness(Kind::Pod).is_complete() {
            return;
        }
        let help = "Requests of a node's pods, as a share of its allocatable resources.";
        let mut gauge = out.gauge("node_requested_ratio", help);
        for node in &nodes {
            for (resource, share) in [("cpu", &node.cpu), ("memory", &node.memory)] {
                if let Some(ratio) = share.requested_share() {
                    gauge.set(&[("node", &node.node), ("resource", resource)], ratio);
                }
            }
        }
    }

    fn volumes(&self, out: &mut Exposition) {
        let mut gauge = out.gauge("pvc_used_ratio", "The used share of a PVC's file system.");
        for (key, usage) in self.inventory.volume_usage.iter() {
            if self.includes(&key.namespace)
                && let Some(ratio) = usage.share()
            {
                gauge.set(&pvc_labels(key), ratio);
            }
        }
    }

    fn forecasts(&self, out: &mut Exposition) {
        let forecasts = trends::forecasts(self.inventory, self.report.time);
        let filling = || {
            let all = forecasts.iter();
            all.filter_map(|one| Some((&one.store, (one.days_left()? * SECONDS_PER_DAY).round())))
        };
        let help = "The time until a PVC that fills steadily is full.";
        let mut gauge = out.gauge("pvc_time_to_full_seconds", help);
        for (store, seconds) in filling() {
            if let Store::Claim(key) = store
                && self.includes(&key.namespace)
            {
                gauge.set(&pvc_labels(key), seconds);
            }
        }
        let help = "The time until a storage pool that fills steadily is full.";
        let mut gauge = out.gauge("pool_time_to_full_seconds", help);
        for (store, seconds) in filling() {
            let (kind, node, pool) = match store {
                Store::Pool(_, PoolKey::Lvm { node, device_class }) => ("lvm", node, device_class),
                Store::Pool(_, PoolKey::Proxmox { node, storage }) => ("proxmox", node, storage),
                Store::Claim(_) => continue,
            };
            gauge.set(&[("type", kind), ("node", node), ("pool", pool)], seconds);
        }
    }

    fn backups(&self, out: &mut Exposition) {
        let Some(gaps) = Gaps::of(self.inventory, self.profile, self.report.time) else {
            return;
        };
        let gaps: BTreeSet<&Key> = gaps.without.iter().chain(&gaps.unproven).collect();
        let help = "Whether a recent backup is proven to hold the data of a bound PVC.";
        let mut gauge = out.gauge("pvc_backup_proven", help);
        for pvc in self.inventory.claims.iter() {
            let key = &pvc.meta.key;
            if pvc.phase == "Bound" && self.includes(&key.namespace) {
                gauge.set(&pvc_labels(key), !gaps.contains(key));
            }
        }
    }

    fn applications(&self, out: &mut Exposition) {
        let apps = self.inventory.apps.iter();
        let apps: Vec<_> = apps.filter(|app| self.includes(&app.namespace)).collect();
        let mut gauge = out.gauge("app_synced", "Whether an Argo CD application is Synced.");
        for app in apps.iter().filter(|app| app.sync != SyncStatus::Unknown) {
            gauge.set(&labels(&app.meta.key), app.sync == SyncStatus::Synced);
        }
        let mut gauge = out.gauge("app_healthy", "Whether an Argo CD application is Healthy.");
        for app in &apps {
            let health = app.true_health();
            if health != Health::Unknown {
                gauge.set(&labels(&app.meta.key), health == Health::Healthy);
            }
        }
    }

    fn certificates(&self, out: &mut Exposition) {
        let help = "The time at which a cert-manager Certificate expires.";
        let mut gauge = out.gauge("certificate_expiration_timestamp_seconds", help);
        let table = self.inventory.custom(Kind::Certificate.as_str());
        for certificate in table.into_iter().flat_map(|table| table.iter()) {
            let key = &certificate.meta.key;
            let end = certificate.text("status.notAfter");
            let end = end.and_then(|text| text.parse().ok());
            if self.includes(&key.namespace)
                && let Some(end) = end
            {
                gauge.set(&labels(key), seconds(end));
            }
        }
    }
}

fn labels(key: &Key) -> [(&'static str, &str); 2] {
    [("namespace", &key.namespace), ("name", &key.name)]
}
