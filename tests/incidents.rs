//! Incidents in the lab's dump: every fault of the standard scenario has an incident with the right
//! root, and healthy objects have none.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

mod common;
#[path = "common/dumped.rs"]
mod dumped;

use dumped::{dump, now};
use redbutton::{
    config::profile,
    domain::{
        App, AppResource, Conditions, Health, Object, ObjectRef, ProbeOutcome, ProbeResult,
        ProbeState, Profile,
    },
    insight::{
        diagnosis::{Case, Check, Diagnosis, Origin, Runbooks, diagnose},
        incidents::survey,
    },
    inventory::{Change, Update},
    sources::dump::Dump,
};

struct Lab {
    read: Dump,
    books: Runbooks,
    profile: Profile,
}

impl Lab {
    fn read() -> Self {
        Self {
            read: dump(),
            books: common::runbooks(),
            profile: profile("seed-lab").unwrap(),
        }
    }

    fn case(&self) -> Case<'_> {
        Case {
            inventory: &self.read.inventory,
            logs: &self.read.logs,
            runbooks: &self.books,
            profile: &self.profile,
            now: now(),
        }
    }

    /// Replaces the existing application with `app` and diagnoses it.
    fn diagnose(&mut self, app: App) -> Diagnosis {
        let object = app.reference();
        let change = Change::Put(Object::App(app.into()));
        self.read.inventory.apply(Update::Changes(vec![change]));
        diagnose(&self.case(), &object).unwrap()
    }
}

#[test]
fn every_fault_of_the_lab_has_its_root() {
    let lab = Lab::read();
    let case = lab.case();
    let found = survey(&case);
    for (cause, kind) in [
        ("provisioner-unreachable-backend", "Deployment"),
        ("provisioner-api-version-mismatch", "Deployment"),
        ("lvm-thin-pool-leftover", "LVMCluster"),
        ("disk-full", "PersistentVolumeClaim"),
        ("oom-killed", "Deployment"),
        ("permission-denied-home", "Deployment"),
        ("node-selector-mismatch", "Deployment"),
        ("crd-annotation-too-long", "Application"),
        ("selfheal-drift", "Application"),
        ("not-migratable-rwo", "VirtualMachineInstance"),
        ("image-pull-rate-limited", "Deployment"),
        ("missing-secret", "Secret"),
        ("dependency-refused", "StatefulSet"),
    ] {
        let incident = found.incidents.iter().find(|one| *one.cause == *cause);
        let incident = incident.unwrap_or_else(|| panic!("no incident {cause}"));
        assert_eq!(&*incident.root.kind, kind, "{cause}");
        assert!(
            incident.confidence >= 0.8 && !incident.evidence.is_empty(),
            "{incident:?}"
        );
    }
    let held = found
        .incidents
        .iter()
        .find(|one| &*one.cause == "provisioner-unreachable-backend")
        .unwrap();
    assert!(
        held.holds_up_words().contains("2 PVCs"),
        "{}",
        held.holds_up_words()
    );
}

/// An application's sync options are not in the manifests that it deploys.
#[test]
fn a_fix_is_committed_where_what_it_changes_is_declared() {
    let found = survey(&Lab::read().case());
    let last_step = |id: &str| {
        let mut causes = found.diagnoses.values().flat_map(|one| &one.causes);
        let steps = &causes.find(|cause| *cause.id == *id).unwrap().fix.steps;
        let commits: Vec<&String> = steps
            .iter()
            .filter(|step| step.starts_with("Commit"))
            .collect();
        assert_eq!(commits.len(), 1, "{steps:?}");
        commits[0]
    };
    assert!(last_step("oom-killed").contains("apps/nautobot"));
    let step = last_step("crd-annotation-too-long");
    assert!(
        step.contains("Application itself") && !step.contains("external-secrets"),
        "{step}"
    );
}

/// If a list or an incident flags an object, the diagnosis of that object explains why.
#[test]
fn what_is_accused_is_explained() {
    let lab = Lab::read();
    let case = lab.case();
    let found = survey(&case);
    assert!(found.incidents.len() > 10);
    for incident in &found.incidents {
        let answer = &found.diagnoses[&incident.subject];
        assert!(answer.fault && !answer.causes.is_empty(), "{incident:?}");
        assert!(!answer.checks.is_empty(), "{answer:?}");
        let said = answer.causes.iter().flat_map(|cause| &cause.evidence);
        for one in said {
            let raw = one.quote.contains(" of ") && one.quote.contains(" bytes");
            assert!(!raw, "{}", one.quote);
        }
    }
    let class = ObjectRef::new("StorageClass", "", "truenas-nfs");
    let class = diagnose(&case, &class).unwrap();
    assert_eq!(
        class.first().map(|cause| &*cause.id),
        Some("provisioner-unreachable-backend"),
        "{class:?}"
    );
    let mut causes = found.diagnoses.values().flat_map(|one| &one.causes);
    let full = causes.find(|cause| &*cause.id == "disk-full").unwrap();
    assert_eq!(&*full.object.kind, "PersistentVolumeClaim");
    let verify = &full.fix.verify;
    assert_eq!(verify[0], "oc exec prometheus-0 -n monitoring -- df -h");
}

/// Argo CD refreshes health on its own schedule, so a workload with all pods ready is no longer at
/// fault.
#[test]
fn what_argo_cd_has_not_seen_yet_is_no_fault() {
    let mut lab = Lab::read();
    let whole = |one: &AppResource| {
        let object = ObjectRef::new(&one.kind, &one.namespace, &one.name);
        matches!(lab.read.inventory.object(&object), Some(Object::Workload(one)) if one.ready > 0 && one.ready == one.desired)
    };
    let apps = &lab.read.inventory.apps;
    let app = apps.iter().find(|app| &**app.meta.name() == "monitoring");
    let mut app = App::clone(app.unwrap());
    assert_eq!(app.health, Health::Degraded);
    app.resources = app
        .resources
        .iter()
        .filter(|one| whole(one))
        .cloned()
        .collect();
    assert!(!app.resources.is_empty());
    for one in &mut app.resources {
        one.health = Some(Health::Degraded);
    }
    let answer = lab.diagnose(app.clone());
    assert!(!answer.fault && answer.causes.is_empty(), "{answer:?}");
    let told = |check: &Check| check.detail.contains("Argo CD reports Degraded");
    assert!(answer.checks.iter().any(told), "{answer:?}");
    // Only a few resources are inspected, so a long list cannot be declared healthy.
    app.resources = app.resources.iter().cycle().take(100).cloned().collect();
    let answer = lab.diagnose(app);
    assert!(
        answer.fault && !answer.checks.iter().any(told),
        "{answer:?}"
    );
}

#[test]
fn what_is_in_order_is_no_fault() {
    let lab = Lab::read();
    let case = lab.case();
    let mut looked = 0;
    for pod in lab
        .read
        .inventory
        .pods
        .iter()
        .filter(|pod| pod.conditions.as_slice().holds("Ready"))
    {
        let answer = diagnose(&case, &pod.reference()).unwrap();
        assert!(!answer.fault && answer.causes.is_empty(), "{answer:?}");
        looked += 1;
    }
    for claim in lab
        .read
        .inventory
        .claims
        .iter()
        .filter(|claim| &*claim.phase == "Bound" && &*claim.meta.key.name != "prometheus-data")
    {
        let answer = diagnose(&case, &claim.reference()).unwrap();
        assert!(!answer.fault, "{answer:?}");
        looked += 1;
    }
    assert!(looked > 20);
}

#[test]
fn only_a_probe_of_the_back_end_speaks_for_it() {
    let mut lab = Lab::read();
    let silent = |name: &str, target: &str| ProbeState {
        name: name.into(),
        target: target.into(),
        history: vec![ProbeResult {
            at: now(),
            outcome: ProbeOutcome::TimedOut,
        }],
        certificate_until: None,
    };
    lab.read.inventory.apply(Update::Probes(vec![
        silent("a printer", "172.16.160.10:631"),
        silent("the NAS", "172.16.160.100:443"),
    ]));
    let claim = ObjectRef::new("PersistentVolumeClaim", "media", "overseerr-config");
    // The address comes from the driver's log, regardless of the profile.
    for name in ["neutral", "seed-lab"] {
        lab.profile = profile(name).unwrap();
        let found = diagnose(&lab.case(), &claim).unwrap();
        let first = found.first().unwrap();
        assert_eq!(&*first.id, "provisioner-unreachable-backend");
        let proof = first.evidence.iter();
        let probes: Vec<&str> = proof
            .filter(|one| one.from == Origin::Probe)
            .map(|one| &*one.object.key.name)
            .collect();
        assert_eq!(probes, ["the NAS"]);
        let printer = found
            .checks
            .iter()
            .find(|one| one.title.contains("printer"));
        assert_eq!(printer, None);
    }
}

#[test]
fn a_driver_without_a_log_is_not_taken_for_the_sick_one_beside_it() {
    let mut lab = Lab::read();
    let own = lab
        .read
        .logs
        .iter()
        .find(|(key, _)| key.pod.starts_with("truenas-nfs"));
    let own = own.unwrap().0.clone();
    lab.read.logs.forget(&own);
    let claim = ObjectRef::new("PersistentVolumeClaim", "media", "riven-data");
    let found = diagnose(&lab.case(), &claim).unwrap();
    let first = found.first().unwrap();
    assert_eq!(&*first.id, "provisioner-unreachable-backend");
    assert!(first.confidence < 0.7, "{first:?}");
    assert!(
        found
            .checks
            .iter()
            .any(|check| check.title == "the provisioner's logs were not checked")
    );
}
