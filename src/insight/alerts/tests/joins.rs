//! Alerts that join an incident, stand alone or stay out.

use super::{alert, cluster, fire, incident, reference};
use crate::{
    domain::{Alert, Time},
    insight::{
        alerts::{AlertIncidents, Alerts, gap},
        incidents::{Incident, Severity, incident_of},
    },
    inventory::{FiringAlerts, MonitoringUpdate, SourceState, SourceStatus},
};

const WEB: &str = "Deployment/shop/web";
const POD: &str = "Pod/shop/web-7d4b9c-bbbbb";
const APP: &str = "Application/argocd/shop";
const PVC: &str = "PersistentVolumeClaim/shop/data";
const NODE: &str = "Node//node2";

/// An incident's cause, root and blocked objects; an alert; and whether it joins.
#[rustfmt::skip]
const CASES: &[(&str, &str, &[&str], &str, bool)] = &[
    ("oom-killed", WEB, &[POD], "KubePodCrashLooping namespace=shop pod=web-7d4b9c-bbbbb", true),
    ("oom-killed", WEB, &[POD], "KubePodCrashLooping namespace=shop pod=web-7d4b9c-ccccc", true),
    ("oom-killed", WEB, &[POD], "KubePodCrashLooping namespace=shop pod=web-5f6d8b7c9-x2x4z", true),
    ("oom-killed", WEB, &[POD], "ContainerOOMKilled namespace=shop pod=web-7d4b9c-bbbbb", true),
    ("oom-killed", WEB, &[POD], "TargetDown namespace=shop service=web", true),
    ("oom-killed", WEB, &[POD], "KubePodCrashLooping namespace=shop pod=postgres-0", false),
    ("oom-killed", WEB, &[POD], "KubePodCrashLooping namespace=other pod=web-7d4b9c-bbbbb", false),
    ("oom-killed", WEB, &[POD], "CPUThrottlingHigh namespace=shop pod=web-7d4b9c-bbbbb", false),
    ("oom-killed", WEB, &[POD], "CertificateRenewalFailed namespace=shop pod=web-7d4b9c-bbbbb", false),
    ("oom-killed", WEB, &[POD], "SlowCheckout namespace=shop pod=web-7d4b9c-bbbbb", false),
    ("oom-killed", WEB, &[POD], "KubeNodeNotReady node=node2", false),
    ("oom-killed", WEB, &[POD], "KubeQuotaAlmostFull namespace=shop", false),
    ("oom-killed", WEB, &[APP], "ArgoAppDegraded name=shop", true),
    ("oom-killed", WEB, &[APP], "ArgoCDSyncAlert name=shop", false),
    ("missing-env", WEB, &[POD], "ContainerMemoryHigh namespace=shop pod=web-7d4b9c-bbbbb", false),
    ("missing-env", POD, &[], "KubeDeploymentReplicasMismatch namespace=shop deployment=web", true),
    ("cpu-throttled", WEB, &[], "CPUThrottlingHigh namespace=shop pod=web-7d4b9c-bbbbb", true),
    ("recurring-error", WEB, &[], "KubePodNotReady namespace=shop pod=web-7d4b9c-bbbbb", false),
    ("selfheal-drift", APP, &[], "ArgoCDSyncAlert name=shop", true),
    ("selfheal-drift", APP, &[], "ArgoAppDegraded name=shop", false),
    ("disk-full", PVC, &[POD], "KubePersistentVolumeFillingUp namespace=shop persistentvolumeclaim=data", true),
    ("disk-full", PVC, &[POD], "KubePersistentVolumeFillingUp namespace=shop persistentvolumeclaim=logs", false),
    ("disk-full", PVC, &[POD], "KubePodCrashLooping namespace=shop pod=web-7d4b9c-bbbbb", true),
    ("mount-failed", PVC, &[POD], "KubePersistentVolumeFillingUp namespace=shop persistentvolumeclaim=data", false),
    ("node-not-ready", NODE, &[POD], "KubeNodeUnreachable node=node2", true),
    ("node-not-ready", NODE, &[POD], "KubePodNotReady namespace=shop pod=web-7d4b9c-bbbbb", true),
    ("node-not-ready", NODE, &[POD], "KubePodNotReady namespace=shop pod=web-7d4b9c-ccccc", false),
    ("node-not-ready", NODE, &[POD], "NodeRAIDDegraded instance=node2", false),
    ("node-not-ready", NODE, &[POD], "NodeClockNotSynchronising instance=node2", false),
    ("node-crowded", NODE, &[], "KubeNodeNotReady node=node2", false),
    ("node-disk-pressure", NODE, &[], "KubeNodePressure node=node2 condition=DiskPressure", true),
    ("node-disk-pressure", NODE, &[], "KubeNodePressure node=node2 condition=MemoryPressure", false),
    ("node-disk-pressure", NODE, &[], "NodeDiskIOSaturation instance=node2", false),
    ("node-disk-pressure", NODE, &[], "ThinPoolDataUsageAtThresholdCritical device_class=vg1 node=node2", false),
    ("not-migratable-rwo", "VirtualMachine/vms/win", &[], "VMCannotBeEvicted namespace=vms name=win", true),
    ("guest-agent-missing", "VirtualMachine/vms/win", &[], "VMCannotBeEvicted namespace=vms name=win", false),
    ("acme-dns01-failed", "Certificate/shop/web-tls", &[], "CertManagerCertExpirySoon namespace=shop name=web-tls", true),
    ("job-failed", "CronJob/shop/export", &[], "KubeJobFailed namespace=shop job_name=export-29412345", true),
    ("guest-stopped", "lxc/pve/211", &[], "GuestDown id=lxc/211", true),
    ("pve-storage-full", "storage/pve/local", &[], "ProxmoxStorageLow id=storage/prox1/local", true),
    ("pve-backup-failed", "pve-node/pve/prox1", &[], "ProxmoxNodeDown id=node/prox1", false),
];

/// Returns the incidents with those of the alerts.
fn scanned(mut incidents: Vec<Incident>, alerts: Vec<Alert>) -> (Vec<Incident>, Alerts) {
    let mut inventory = cluster();
    fire(&mut inventory, alerts);
    AlertIncidents::default().add_to(&mut incidents, &inventory);
    let alerts = Alerts::link(&inventory, &incidents).unwrap();
    (incidents, alerts)
}

#[test]
fn an_alert_joins_only_an_incident_that_explains_it() {
    for (cause, root, blocked, text, joins) in CASES {
        let (incidents, alerts) = scanned(vec![incident(cause, root, blocked)], vec![alert(text)]);
        let counts: Vec<usize> = incidents.iter().map(|one| alerts.of(one).count()).collect();
        let expected: &[usize] = if *joins { &[1] } else { &[0, 1] };
        assert_eq!(counts, expected, "{cause}: {text}");
    }
}

#[test]
fn the_summary_gives_the_topic_if_the_name_does_not() {
    let mut custom = alert("ShopBroken namespace=shop deployment=web");
    let summary = "The shop keeps crashing";
    custom.annotations.insert("summary".into(), summary.into());
    let (incidents, _) = scanned(vec![incident("oom-killed", WEB, &[])], vec![custom]);
    assert_eq!(incidents.len(), 1);
}

#[test]
fn alerts_that_report_no_problem_stay_out() {
    let silenced = Alert {
        suppressed: true,
        ..alert("NodeDown severity=critical")
    };
    let others = [
        "Watchdog severity=warning",
        "InfoInhibitor",
        "Heartbeat severity=none",
        "UpdateAvailable severity=info",
    ];
    let all = others.map(alert).into_iter().chain([silenced]);
    let (incidents, alerts) = scanned(Vec::new(), all.collect());
    assert_eq!(incidents, []);
    let names: Vec<&str> = alerts.firing.iter().map(|one| one.alert.name()).collect();
    assert_eq!((names, alerts.silenced), (vec!["UpdateAvailable"], Some(1)));
}

#[test]
fn stand_alone_alerts_are_grouped_by_name_and_never_have_a_cause() {
    let alerts = [
        "Slow namespace=a severity=warning",
        "Slow namespace=b severity=page",
        "NodeClockSkewDetected instance=node2",
    ];
    let crowded = incident("node-crowded", "Node//node3", &[NODE]);
    let (incidents, _) = scanned(vec![crowded], alerts.map(alert).into());
    let [slow, crowded, clock] = &incidents[..] else {
        panic!("{incidents:?}");
    };
    assert_eq!(slow.title, "alert Slow ×2");
    assert_eq!(slow.severity, Severity::Critical);
    assert_eq!(slow.root, reference("alert//Slow"));
    assert_eq!(clock.root, reference(NODE));
    assert_eq!(clock.since, Some(Time::UNIX_EPOCH));
    assert_eq!(clock.certainty(), "unknown");
    assert_eq!(incident_of(&incidents, &clock.root), Some(crowded));
}

#[test]
fn a_critical_alert_makes_its_incident_critical_but_no_more_certain() {
    let before = incident("oom-killed", WEB, &[]);
    let critical = alert("WebDown namespace=shop deployment=web severity=critical");
    let (incidents, _) = scanned(vec![before.clone()], vec![critical]);
    let expected = Incident {
        severity: Severity::Critical,
        ..before
    };
    assert_eq!(incidents, [expected]);
}

#[test]
fn alerts_are_linked_again_only_after_a_change() {
    let mut inventory = cluster();
    let mut cache = AlertIncidents::default();
    let mut scan = |names: &[&str]| {
        let alerts = names.iter().map(|name| alert(name));
        fire(&mut inventory, alerts.collect());
        let mut incidents = Vec::new();
        cache.add_to(&mut incidents, &inventory);
        (incidents.len(), cache.linked)
    };
    assert_eq!(scan(&["A"]), (1, 1));
    assert_eq!(scan(&["A"]), (1, 1));
    assert_eq!(scan(&["A", "B"]), (2, 2));
    assert_eq!(scan(&[]), (0, 3));
}

#[test]
fn what_could_not_be_read_is_named() {
    let mut inventory = cluster();
    assert_eq!(gap(&inventory), None);
    inventory.apply_monitoring(MonitoringUpdate::Alertmanager(SourceStatus {
        state: SourceState::Unreachable {
            why: "timed out".into(),
            retry: None,
        },
        ..SourceStatus::default()
    }));
    let reason = "Alertmanager: timed out".to_owned();
    assert_eq!(gap(&inventory), Some(("alerts", reason.clone())));
    inventory.apply_monitoring(MonitoringUpdate::Alerts(FiringAlerts::default()));
    assert_eq!(gap(&inventory), Some(("silences", reason.clone())));
    fire(&mut inventory, Vec::new());
    assert_eq!(gap(&inventory), Some(("current alerts", reason)));
}
