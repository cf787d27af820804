//! Incidents in the lab's dump: every fault of the standard scenario has an incident with the right
//! root, and healthy objects have none.

use crate::common::{dump, runbooks};
use dump::{dump, now};
use redbutton::internal::{
    config::profile,
    domain::{
        App, AppResource, Conditions, Health, Object, ObjectRef, ProbeOutcome, ProbeResult,
        ProbeState, Profile,
    },
    insight::{
        diagnosis::{Check, Diagnosis, DiagnosisInput, Origin, Runbooks, diagnose},
        incidents::survey,
    },
    inventory::{ObjectChange, Update},
    sources::dump::Dump,
};

struct Lab {
    dump: Dump,
    runbooks: &'static Runbooks,
    profile: Profile,
}

impl Lab {
    fn read() -> Self {
        Self {
            dump: dump(),
            runbooks: runbooks::runbooks(),
            profile: profile("seed-lab").unwrap(),
        }
    }

    fn input(&self) -> DiagnosisInput<'_> {
        DiagnosisInput {
            inventory: &self.dump.inventory,
            logs: &self.dump.logs,
            runbooks: self.runbooks,
            profile: &self.profile,
            now: now(),
        }
    }

    /// Replaces the existing application with `app` and diagnoses it.
    fn diagnose(&mut self, app: App) -> Diagnosis {
        let object = app.reference();
        let change = ObjectChange::Put(Object::App(app.into()));
        self.dump.inventory.apply(Update::Changes(vec![change]));
        diagnose(&self.input(), &object).unwrap()
    }
}

#[test]
fn every_lab_fault_has_an_incident_with_the_right_root() {
    let lab = Lab::read();
    let input = lab.input();
    let found = survey(&input);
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
        let incident = found
            .incidents
            .iter()
            .find(|incident| *incident.cause == *cause);
        let incident = incident.unwrap_or_else(|| panic!("no incident {cause}"));
        assert_eq!(&*incident.root.kind, kind, "{cause}");
        assert!(
            incident.confidence >= 0.8 && !incident.evidence.is_empty(),
            "{incident:?}"
        );
    }
    let unreachable = found
        .incidents
        .iter()
        .find(|incident| &*incident.cause == "provisioner-unreachable-backend")
        .unwrap();
    assert!(
        unreachable.holds_up_words().contains("2 PVCs"),
        "{}",
        unreachable.holds_up_words()
    );
}

/// An application's sync options are not in the manifests that it deploys.
#[test]
fn a_fix_points_to_where_the_changed_field_is_declared() {
    let found = survey(&Lab::read().input());
    let fix = |id: &str| {
        let mut causes = found
            .diagnoses
            .values()
            .flat_map(|diagnosis| &diagnosis.causes);
        &causes.find(|cause| *cause.id == *id).unwrap().fix
    };
    assert_eq!(
        fix("oom-killed").path.as_deref(),
        Some("apps/nautobot/overlays/prod")
    );
    let options = fix("crd-annotation-too-long");
    assert_eq!(options.path, None);
    assert!(
        options.summary.contains("Application itself"),
        "{options:?}"
    );
}

/// If a list or an incident flags an object, the diagnosis of that object explains why.
#[test]
fn every_flagged_object_has_a_diagnosis_with_a_cause() {
    let lab = Lab::read();
    let input = lab.input();
    let found = survey(&input);
    assert!(found.incidents.len() > 10);
    for incident in &found.incidents {
        let diagnosis = &found.diagnoses[&incident.subject];
        assert!(
            diagnosis.fault && !diagnosis.causes.is_empty(),
            "{incident:?}"
        );
        assert!(!diagnosis.checks.is_empty(), "{diagnosis:?}");
        let all_evidence = diagnosis.causes.iter().flat_map(|cause| &cause.evidence);
        for evidence in all_evidence {
            let raw = evidence.quote.contains(" of ") && evidence.quote.contains(" bytes");
            assert!(!raw, "{}", evidence.quote);
        }
    }
    let class = ObjectRef::new("StorageClass", "", "truenas-nfs");
    let class = diagnose(&input, &class).unwrap();
    assert_eq!(
        class.first().map(|cause| &*cause.id),
        Some("provisioner-unreachable-backend"),
        "{class:?}"
    );
    let mut causes = found
        .diagnoses
        .values()
        .flat_map(|diagnosis| &diagnosis.causes);
    let full = causes.find(|cause| &*cause.id == "disk-full").unwrap();
    assert_eq!(&*full.object.kind, "PersistentVolumeClaim");
    let verify = &full.fix.verify;
    assert_eq!(verify[0], "oc exec prometheus-0 -n monitoring -- df -h");
}

/// Argo CD refreshes health on its own schedule, so a workload with all pods ready is no longer at
/// fault.
#[test]
fn stale_argo_cd_health_is_not_a_fault() {
    let mut lab = Lab::read();
    let is_ready = |resource: &AppResource| {
        let object = ObjectRef::new(&resource.kind, &resource.namespace, &resource.name);
        matches!(lab.dump.inventory.object(&object), Some(Object::Workload(workload)) if workload.ready > 0 && workload.ready == workload.desired)
    };
    let apps = &lab.dump.inventory.apps;
    let app = apps.iter().find(|app| &**app.meta.name() == "monitoring");
    let mut app = App::clone(app.unwrap());
    assert_eq!(app.health, Health::Degraded);
    app.resources = app
        .resources
        .iter()
        .filter(|resource| is_ready(resource))
        .cloned()
        .collect();
    assert!(!app.resources.is_empty());
    for resource in &mut app.resources {
        resource.health = Some(Health::Degraded);
    }
    let diagnosis = lab.diagnose(app.clone());
    assert!(
        !diagnosis.fault && diagnosis.causes.is_empty(),
        "{diagnosis:?}"
    );
    let mentions_degraded = |check: &Check| check.detail.contains("Argo CD reports Degraded");
    assert!(
        diagnosis.checks.iter().any(mentions_degraded),
        "{diagnosis:?}"
    );
    // Only a few resources are inspected, so a long list cannot be declared healthy.
    app.resources = app.resources.iter().cycle().take(100).cloned().collect();
    let diagnosis = lab.diagnose(app);
    assert!(
        diagnosis.fault && !diagnosis.checks.iter().any(mentions_degraded),
        "{diagnosis:?}"
    );
}

#[test]
fn healthy_objects_have_no_fault() {
    let lab = Lab::read();
    let input = lab.input();
    let mut checked = 0;
    for pod in lab
        .dump
        .inventory
        .pods
        .iter()
        .filter(|pod| pod.conditions.as_slice().holds("Ready"))
    {
        let diagnosis = diagnose(&input, &pod.reference()).unwrap();
        assert!(
            !diagnosis.fault && diagnosis.causes.is_empty(),
            "{diagnosis:?}"
        );
        checked += 1;
    }
    for claim in lab
        .dump
        .inventory
        .claims
        .iter()
        .filter(|claim| &*claim.phase == "Bound" && &*claim.meta.key.name != "prometheus-data")
    {
        let diagnosis = diagnose(&input, &claim.reference()).unwrap();
        assert!(!diagnosis.fault, "{diagnosis:?}");
        checked += 1;
    }
    assert!(checked > 20);
}

#[test]
fn only_a_probe_of_the_storage_backend_counts_as_evidence() {
    let mut lab = Lab::read();
    let timed_out = |name: &str, target: &str| ProbeState {
        name: name.into(),
        target: target.into(),
        history: vec![ProbeResult {
            at: now(),
            outcome: ProbeOutcome::TimedOut,
        }],
        certificate_until: None,
    };
    lab.dump.inventory.apply(Update::Probes(vec![
        timed_out("a printer", "172.16.160.10:631"),
        timed_out("the NAS", "172.16.160.100:443"),
    ]));
    let claim = ObjectRef::new("PersistentVolumeClaim", "media", "overseerr-config");
    // The address comes from the driver's log, regardless of the profile.
    for name in ["neutral", "seed-lab"] {
        lab.profile = profile(name).unwrap();
        let found = diagnose(&lab.input(), &claim).unwrap();
        let first = found.first().unwrap();
        assert_eq!(&*first.id, "provisioner-unreachable-backend");
        let evidence = first.evidence.iter();
        let probes: Vec<&str> = evidence
            .filter(|evidence| evidence.from == Origin::Probe)
            .map(|evidence| &*evidence.object.key.name)
            .collect();
        assert_eq!(probes, ["the NAS"]);
        let printer = found
            .checks
            .iter()
            .find(|check| check.title.contains("printer"));
        assert_eq!(printer, None);
    }
}

#[test]
fn driver_without_a_log_is_not_confused_with_another_failing_driver() {
    let mut lab = Lab::read();
    let driver_log = lab
        .dump
        .logs
        .iter()
        .find(|(key, _)| key.pod.starts_with("truenas-nfs"));
    let log_key = driver_log.unwrap().0.clone();
    lab.dump.logs.forget(&log_key);
    let claim = ObjectRef::new("PersistentVolumeClaim", "media", "riven-data");
    let found = diagnose(&lab.input(), &claim).unwrap();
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
