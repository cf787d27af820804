//! Series with the names and labels that real exporters give them, in the OpenMetrics format.

use std::{fmt::Write, ops::Range};

pub const GIB: f64 = (1_u64 << 30) as f64;
const DAY: f64 = 86_400.0;
/// Seconds between samples.
const INTERVAL: usize = 120;
/// Samples go on for this many days after the present, so that a slow test still finds them.
pub const AHEAD: f64 = 0.02;

pub struct Samples {
    now: i64,
    text: String,
}

impl Samples {
    /// `now` is in seconds since the epoch.
    pub const fn new(now: i64) -> Self {
        let text = String::new();
        Self { now, text }
    }

    pub fn finish(self) -> String {
        self.text + "# EOF\n"
    }

    /// Adds a series for a range of days around the present. `value` gets the day.
    pub fn add(&mut self, name: &str, labels: &str, days: Range<f64>, value: impl Fn(f64) -> f64) {
        let labels = labels.replace('\'', "\"");
        for offset in ((days.start * DAY) as i64..(days.end * DAY) as i64).step_by(INTERVAL) {
            let value = value(offset as f64 / DAY);
            let at = self.now + offset;
            writeln!(self.text, "{name}{{{labels}}} {value} {at}").unwrap();
        }
    }

    fn gauge(&mut self, name: &str, labels: &str, value: f64) {
        self.add(name, labels, -1.1..AHEAD, |_| value);
    }

    fn counter(&mut self, name: &str, labels: &str, per_second: f64) {
        self.add(name, labels, -1.1..AHEAD, |day| {
            (day + 2.0) * DAY * per_second
        });
    }

    /// Adds node-exporter for a node with 2 cores and 16 GiB.
    fn node_exporter(&mut self, labels: &str, cpu_share: f64, memory_share: f64) {
        let half = cpu_share / 2.0;
        let modes = [
            ("user", half),
            ("system", half),
            ("iowait", 0.1),
            ("idle", 0.9 - cpu_share),
        ];
        for cpu in 0..2 {
            for (mode, rate) in modes {
                let labels = format!("{labels},cpu='{cpu}',mode='{mode}'");
                self.counter("node_cpu_seconds_total", &labels, rate);
            }
        }
        self.gauge("node_memory_MemTotal_bytes", labels, 16.0 * GIB);
        self.gauge(
            "node_memory_MemAvailable_bytes",
            labels,
            16.0 * GIB * (1.0 - memory_share),
        );
    }

    /// CPU and memory: `operator` 50 % and 25 %, `labelled` 30 % and 75 %, `cadvisor` 10 % and 50 %.
    fn nodes(&mut self) {
        let pod = "namespace='monitoring',pod='stack-prometheus-node-exporter-x7k2p'";
        for job in ["node-exporter", "scraped-again"] {
            self.node_exporter(
                &format!("{pod},instance='192.0.2.1:9100',job='{job}'"),
                0.5,
                0.25,
            );
        }
        self.gauge(
            "kube_pod_info",
            &format!("{pod},node='operator',job='kube-state-metrics'"),
            1.0,
        );
        self.node_exporter("node='labelled',instance='192.0.2.2:9100'", 0.3, 0.75);
        for node in ["cadvisor", "operator"] {
            let root = format!("node='{node}',id='/',job='kubelet'");
            self.counter(
                "container_cpu_usage_seconds_total",
                &format!("{root},cpu='total'"),
                0.2,
            );
            self.gauge("container_memory_working_set_bytes", &root, 8.0 * GIB);
        }
    }

    /// Adds a file system of 105 GiB, of which 5 are reserved for root.
    pub fn volume(&mut self, claim: &str, node: &str, days: Range<f64>, used: impl Fn(f64) -> f64) {
        let labels = format!(
            "namespace='default',persistentvolumeclaim='{claim}',node='{node}',job='kubelet'"
        );
        let mut add = |name: &str, gibs: &dyn Fn(f64) -> f64| {
            let name = format!("kubelet_volume_stats_{name}_bytes");
            self.add(&name, &labels, days.clone(), |day| gibs(day) * GIB);
        };
        add("used", &used);
        add("available", &|day| 100.0 - used(day));
        add("capacity", &|_| 105.0);
    }

    /// Full in: `data` 6 days, `thin` 10, `thick` 20, `local-lvm` 30.
    fn storage(&mut self) {
        // mounted on two nodes for a while, then on none, with samples that are not a number
        let filling = |day: f64| match (-2.2..-2.0).contains(&day) {
            true => f64::NAN,
            false => 70.0 + 5.0 * day,
        };
        self.volume("data", "operator", -8.0..-4.0, filling);
        self.volume("data", "labelled", -5.0..-3.5, filling);
        self.volume("data", "cadvisor", -3.0..AHEAD, filling);
        self.volume("data", "operator", -1.0..AHEAD, filling);
        self.volume("level", "operator", -8.0..AHEAD, |_| 40.0);
        self.volume("unmounted", "operator", -8.0..-1.0, filling);

        let mut week = |name: &str, labels: &str, now: f64, per_day: f64| {
            self.add(name, labels, -8.0..AHEAD, |day| now + per_day * day);
        };
        let thin = "node='operator',device_class='thin',namespace='openshift-storage'";
        week("topolvm_thinpool_size_bytes", thin, 900.0 * GIB, 0.0);
        week("topolvm_thinpool_data_percent", thin, 80.0, 2.0);
        week("topolvm_volumegroup_size_bytes", thin, 1000.0 * GIB, 0.0);
        week(
            "topolvm_volumegroup_available_bytes",
            thin,
            100.0 * GIB,
            0.0,
        );
        let thick = "node='operator',device_class='thick',namespace='openshift-storage'";
        week("topolvm_volumegroup_size_bytes", thick, 1000.0 * GIB, 0.0);
        week(
            "topolvm_volumegroup_available_bytes",
            thick,
            200.0 * GIB,
            -10.0 * GIB,
        );
        for (id, size, used, per_day) in [
            ("storage/pve/local-lvm", 500.0, 200.0, 10.0),
            ("storage/pve/offline", 0.0, 0.0, 0.0),
            ("qemu/100", 50.0, 20.0, 1.0),
        ] {
            week(
                "pve_disk_size_bytes",
                &format!("id='{id}'"),
                size * GIB,
                0.0,
            );
            week(
                "pve_disk_usage_bytes",
                &format!("id='{id}'"),
                used * GIB,
                per_day * GIB,
            );
        }
    }

    /// `slow` is throttled in 80 % of its periods. `worker` peaked at 1 GiB under an earlier limit.
    fn containers(&mut self) {
        for (pod, container, periods, share) in [
            ("slow", "app", 10.0, 0.8),
            ("slow", "", 10.0, 0.1),
            ("idle", "app", 0.01, 1.0),
        ] {
            let labels = format!("namespace='default',pod='{pod}',container='{container}'");
            self.counter("container_cpu_cfs_periods_total", &labels, periods);
            self.counter(
                "container_cpu_cfs_throttled_periods_total",
                &labels,
                periods * share,
            );
        }
        let memory = "container_memory_working_set_bytes";
        let labels = |pod: &str, container: &str, id: u8| {
            format!("namespace='default',pod='{pod}',container='{container}',id='/kubepods/{id}'")
        };
        self.add(memory, &labels("worker", "app", 1), -3.5..-2.0, |_| {
            0.5 * GIB
        });
        self.add(memory, &labels("worker", "app", 2), -2.0..-1.999, |_| GIB);
        self.gauge(memory, &labels("worker", "app", 3), 0.4 * GIB);
        self.gauge(memory, &labels("worker", "", 4), 2.0 * GIB);
        self.gauge(memory, &labels("worker-other", "app", 5), 3.0 * GIB);
    }

    /// Adds alerts that also name their scrape target. The kubelet of the first changes while it fires.
    fn ended_alerts(&mut self) {
        let firing = "alertstate='firing',severity='warning',namespace='default'";
        let volume = "alertname='VolumeFull',persistentvolumeclaim='level',service='kubelet'";
        for (node, days) in [("operator", -0.5..-0.4), ("labelled", -0.41..-0.3)] {
            let labels = format!("{firing},{volume},node='{node}'");
            self.add("ALERTS", &labels, days, |_| 1.0);
        }
        let labels = format!("{firing},alertname='JobFailed',job_name='export',pod='idle'");
        self.add("ALERTS", &labels, -0.2..-0.1, |_| 1.0);
    }
}

/// Returns all series. `now` is in seconds since the epoch.
pub fn all(now: i64) -> String {
    let mut samples = Samples::new(now);
    samples.nodes();
    samples.storage();
    samples.containers();
    samples.ended_alerts();
    samples.finish()
}
