//! The seed lab scenario: three nodes, the media stack, and VMs on both kinds of storage. The
//! cluster runs for weeks without problems, and then the faults begin.

mod configuration;
mod democratic_csi;
pub(super) mod faults;
pub(super) mod night;
mod platform;
mod policy_fixtures;
mod routine;
pub(super) mod scale;
pub(super) mod selection;
mod velero;
pub(super) mod workloads;

use jiff::{Span, Timestamp};
use serde_json::{Value, json};

use super::{
    argocd,
    objects::{claim, namespace, put, service, stamp, workload},
    sim::{apps::application, controllers, provision, revisions},
    world::World,
};
use selection::Baseline;

/// Minutes since the faults began.
const ONSET_MINUTES: i64 = 42;

/// Builds the scenario as it is some time after the faults began, with the chosen faults on.
pub(super) fn build(world: &World, wanted: &[String], baseline: Baseline) {
    let now = Timestamp::now();
    let ago = |span: Span| now.checked_sub(span).unwrap_or(now);
    let long_ago = ago(Span::new().hours(47 * 24));
    build_healthy(world, long_ago, baseline);
    routine::build(world, long_ago, now);
    policy_fixtures::build(world, long_ago, now);
    vary_ages(world, now);
    velero::build(world, long_ago, now);
    let onset = ago(Span::new().minutes(ONSET_MINUTES));
    add_late_objects(world, onset);
    add_applications(world, long_ago);
    argocd::git::seed_commits(world);
    for name in wanted {
        faults::set(world, name, true, onset);
    }
    for minutes in (2..=40).rev().step_by(2) {
        controllers::tick(world, ago(Span::new().minutes(minutes)));
    }
    for name in wanted {
        faults::set(world, name, true, ago(Span::new().minutes(5)));
    }
    configuration::build(world, long_ago);
    revisions::record(world, long_ago);
    super::kube::scc::install(world, long_ago);
}

/// Builds the healthy state that the lab was in for weeks.
fn build_healthy(world: &World, long_ago: Timestamp, baseline: Baseline) {
    platform::build(world, long_ago);
    let names: std::collections::BTreeSet<&str> = workloads::workloads()
        .iter()
        .map(|load| load.namespace)
        .chain(["default", "kube-node-lease", "kube-system", "vms"])
        .collect();
    for name in names {
        put(world, namespace(name), long_ago);
    }
    for mut store in workloads::claims()
        .into_iter()
        .filter(|store| !store.is_late())
    {
        // A VM can only migrate with a shared disk.
        if store.namespace == "vms" && baseline == Baseline::Healthy {
            (store.class, store.mode) = ("truenas-nfs", "ReadWriteMany");
        }
        put(world, claim(&store), long_ago);
        provision::bind_by_class(world, store.namespace, store.name, long_ago);
    }
    for load in workloads::workloads().iter().filter(|load| !load.is_late()) {
        put(world, workload(load), long_ago);
    }
    democratic_csi::configure(world);
    add_vms(world, long_ago, baseline);
    let mut database = service("keycloak", "keycloak-db", 5432);
    // the port of every container in the lab
    database["spec"]["ports"][0]["targetPort"] = json!(8080);
    put(world, database, long_ago);
    if baseline == Baseline::Healthy {
        // the backends of the Ingresses
        put(world, service("immich", "immich-server", 8080), long_ago);
        put(world, service("forgejo", "forgejo", 8080), long_ago);
    }
    for step in 0..4 {
        let at = long_ago.checked_add(Span::new().minutes(step));
        controllers::tick(world, at.unwrap_or(long_ago));
    }
}

/// Gives pods and VMIs varied ages and removes the events from weeks ago.
fn vary_ages(world: &World, now: Timestamp) {
    if let Some(events) = super::kube::kinds::of_kind("Event") {
        for event in world.list(events) {
            let text = |field: &str| event["metadata"][field].as_str().unwrap_or_default();
            world.remove(events, text("namespace"), text("name"));
        }
    }
    for kind in ["Pod", "VirtualMachineInstance"] {
        for object in world.all(kind) {
            let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default();
            // A namespace is deployed as a whole, so its pods start minutes apart.
            let hours = 30 + super::world::digest(text("namespace")) % 900;
            let minutes = super::world::digest(text("name")) % 55;
            let span = Span::new()
                .hours(hours.cast_signed())
                .minutes(minutes.cast_signed());
            let since = stamp(now.checked_sub(span).unwrap_or(now));
            world.edit(kind, text("namespace"), text("name"), |stored| {
                stored["metadata"]["creationTimestamp"] = json!(since);
                set_start_times(&mut stored["status"], &since);
            });
        }
    }
}

/// Sets all start and transition times in a status to `since`.
fn set_start_times(status: &mut Value, since: &str) {
    match status {
        Value::Object(fields) => {
            for (name, value) in fields.iter_mut() {
                if matches!(
                    name.as_str(),
                    "startTime" | "startedAt" | "lastTransitionTime" | "phaseTransitionTimestamp"
                ) {
                    *value = json!(since);
                } else {
                    set_start_times(value, since);
                }
            }
        }
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| set_start_times(item, since)),
        _ => {}
    }
}

/// Creates the objects that were added just before the faults began.
fn add_late_objects(world: &World, onset: Timestamp) {
    for store in workloads::claims().iter().filter(|store| store.is_late()) {
        put(world, claim(store), onset);
    }
    for load in workloads::workloads().iter().filter(|load| load.is_late()) {
        put(world, workload(load), onset);
    }
}

fn add_vms(world: &World, at: Timestamp, baseline: Baseline) {
    let (windows_cpu, windows_memory) = match baseline {
        Baseline::Healthy => ("1", "16Gi"),
        // This crowds its node.
        Baseline::Neglected => ("4", "32Gi"),
    };
    for (name, cores, cpu, memory, links, os) in [
        (
            "win2022",
            6,
            windows_cpu,
            windows_memory,
            "10g",
            "Windows Server 2022",
        ),
        (
            "rhel9-idm",
            2,
            "2",
            "16Gi",
            "10g",
            "Red Hat Enterprise Linux 9.6",
        ),
        ("technitium", 2, "2", "4Gi", "10g", "Debian GNU/Linux 13"),
        (
            "build-runner",
            4,
            "2",
            "16Gi",
            "1g",
            "Red Hat Enterprise Linux 9.6",
        ),
    ] {
        let root = format!("{name}-root");
        let disks = json!([{"name": "root", "persistentVolumeClaim": {"claimName": root}}]);
        let domain = json!({"cpu": {"cores": cores, "sockets": 1, "threads": 1}, "memory": {"guest": memory}, "resources": {"requests": {"cpu": cpu}}, "devices": {"disks": [{"name": "root", "disk": {"bus": "virtio"}}], "interfaces": [{"name": "default", "masquerade": {}}]}});
        let spec = json!({"domain": domain, "evictionStrategy": "LiveMigrate", "terminationGracePeriodSeconds": 5, "nodeSelector": {"network": links}, "volumes": disks, "networks": [{"name": "default", "pod": {}}]});
        put(
            world,
            json!({"kind": "VirtualMachine", "metadata": {"namespace": "vms", "name": name}, "spec": {"runStrategy": "Always", "template": {"metadata": {"labels": {"vm.kubevirt.io/os": os}}, "spec": spec}}, "status": {}}),
            at,
        );
    }
}

fn add_applications(world: &World, at: Timestamp) {
    for app in workloads::apps() {
        let mut object = application(
            world.began,
            app.name,
            app.namespace,
            app.path,
            &app.resources,
        );
        if app.is_manual() {
            object["spec"]["syncPolicy"] = json!({"syncOptions": ["CreateNamespace=true"]});
        }
        put(world, object, at);
    }
}
