//! The states from which `redbutton volumes rebind` brings a volume back, and those that it refuses.

use serde_json::json;

use super::{
    sequence::Loss,
    stage::{FILE, Stage, Written},
    tenant::Tenant,
    user::User,
};
use crate::{
    common::pty::binary,
    node::{text, with_node},
};

/// Fills the tenant's volume and sets Retain on it alone.
fn fill_and_keep(tenant: &Tenant<'_>) -> Written {
    let written = tenant.stage.fill(&tenant.name, tenant.pvc());
    let patch = json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}});
    tenant
        .stage
        .run(&format!("kubectl patch pv {} -p {patch}", written.pv));
    written
}

fn delete_pvc(tenant: &Tenant<'_>, written: &Written) {
    let stage = tenant.stage;
    let name = &tenant.name;
    stage.run(&match tenant.loss {
        Loss::Scale => format!("kubectl scale sts db -n {name} --replicas=0"),
        _ => format!("kubectl delete pvc data -n {name}"),
    });
    stage.in_phase(name, &format!("pv/{}", written.pv), "Released");
}

/// Runs a rebind without a terminal. Returns whether it succeeded, and its output.
fn rebind(stage: &Stage<'_>, name: &str) -> (bool, String) {
    let output = stage
        .node
        .run(binary(), &["volumes", "rebind", name, "--yes"]);
    (output.status.success(), text(&output))
}

#[track_caller]
fn assert_refused(stage: &Stage<'_>, name: &str, reason: &str) {
    let (succeeded, output) = rebind(stage, name);
    assert!(!succeeded && output.contains(reason), "{output}");
    assert!(stage.node.journal("intent").is_empty());
}

#[track_caller]
fn assert_brought_back(tenant: &Tenant<'_>, written: &Written) {
    let (succeeded, output) = rebind(tenant.stage, &written.pv);
    assert!(succeeded, "{output}");
    tenant.stage.start_reader(&tenant.name, tenant.pvc());
    assert_eq!(
        tenant.stage.read(&tenant.name, tenant.pvc()),
        written.checksum
    );
}

#[test]
fn a_stateful_set_on_a_new_volume_is_an_incident_and_can_swap_volumes_both_ways() {
    with_node(|node| {
        let stage = &Stage::new(node);
        let tenant = Tenant::new(stage, 0, Loss::Scale);
        let name = &tenant.name;
        let old = fill_and_keep(&tenant);
        delete_pvc(&tenant, &old);
        tenant.deploy();
        let new = stage.fill(name, tenant.pvc());
        let diagnosis = || text(&node.run(binary(), &["diagnose", "-n", name, "sts/db"]));
        assert!(
            diagnosis().contains(&format!("volumes rebind {}", old.pv)),
            "{}",
            diagnosis()
        );
        // --yes does not stand for a typed name.
        assert!(!rebind(stage, &old.pv).0 && node.journal("intent").is_empty());

        for wanted in [&old, &new] {
            let dialog = User(stage).shell(&["volumes", "rebind", &wanted.pv]);
            assert!(
                dialog.contains("restarts pod db-0 of StatefulSet db"),
                "{dialog}"
            );
            tenant.deploy();
            let read = stage.run(&format!(
                "kubectl exec -n {name} db-0 -- sha256sum /data/{FILE}"
            ));
            assert!(read.starts_with(&wanted.checksum), "{read}");
            assert!(!diagnosis().contains("volumes rebind"), "{}", diagnosis());
        }
        assert!(old.is_intact());
    });
}

#[test]
fn the_user_chooses_between_predecessors_and_a_pending_pvc_binds_to_the_choice() {
    with_node(|node| {
        let stage = &Stage::new(node);
        let tenant = Tenant::new(stage, 0, Loss::DeletePvc);
        let name = &tenant.name;
        let [first, second] = [(); 2].map(|()| {
            tenant.deploy();
            let written = fill_and_keep(&tenant);
            delete_pvc(&tenant, &written);
            written
        });
        for written in [&first, &second] {
            assert_refused(stage, &format!("{name}/data"), &written.pv);
        }

        // Nothing provisions for it.
        let mut pending = stage.pvc("data");
        pending["spec"]["storageClassName"] = "absent".into();
        let mut larger = pending.clone();
        larger["spec"]["resources"]["requests"]["storage"] = "1Gi".into();
        stage.apply(name, &[larger]);
        assert_refused(stage, &first.pv, "requests 1");
        stage.run(&format!("kubectl delete pvc data -n {name}"));

        stage.apply(name, &[pending]);
        let uid = || stage.get(name, "pvc/data")["metadata"]["uid"].take();
        let before = uid();
        assert_brought_back(&tenant, &first);
        assert!(uid() == before && second.is_intact());
    });
}

#[test]
fn a_rebind_that_is_stopped_halfway_says_so_and_can_be_run_again() {
    with_node(|node| {
        let stage = &Stage::new(node);
        let tenant = Tenant::new(stage, 0, Loss::DeletePvc);
        let name = &tenant.name;
        let old = fill_and_keep(&tenant);
        delete_pvc(&tenant, &old);
        tenant.deploy();
        let new = stage.fill(name, "data");
        // The dry run cannot see that the quota will refuse the PVC that replaces this one.
        stage.run(&format!(
            "kubectl create quota none -n {name} --hard=persistentvolumeclaims=0"
        ));
        let used = "--for=jsonpath={.status.used.persistentvolumeclaims}=1";
        stage.run(&format!(
            "kubectl wait quota/none -n {name} {used} --timeout=3m"
        ));

        let (code, output) = User(stage).attempt(&["volumes", "rebind", &old.pv]);
        assert_ne!(code, 0, "{output}");
        for state in [
            "exceeded quota",
            &format!("the present PV {} is kept", new.pv),
            &format!("PV {} is reserved", old.pv),
            "/data was deleted",
            "can be run again",
        ] {
            assert!(output.contains(state), "{state}: {output}");
        }
        stage.run(&format!("kubectl delete quota none -n {name}"));
        assert_brought_back(&tenant, &old);
        assert!(new.is_intact());
    });
}

#[test]
fn a_rebind_waits_for_a_terminating_namespace() {
    with_node(|node| {
        let stage = &Stage::new(node);
        let tenant = Tenant::new(stage, 0, Loss::DeleteNamespace);
        let name = &tenant.name;
        let written = fill_and_keep(&tenant);
        let metadata = json!({"name": "slow", "finalizers": ["example.org/slow"]});
        stage.apply(
            name,
            &[json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata})],
        );
        stage.run(&format!("kubectl delete namespace {name} --wait=false"));
        stage.in_phase(name, &format!("pv/{}", written.pv), "Released");

        let mut screen = User(stage).start(&["volumes", "rebind", &written.pv, "--yes"]);
        screen.wait("is still Terminating");
        let patch = json!({"metadata": {"finalizers": null}});
        stage.run(&format!("kubectl patch cm slow -n {name} -p {patch}"));
        let (code, output) = screen.end();
        assert_eq!(code, 0, "{output}");
        stage.start_reader(name, "data");
        assert_eq!(stage.read(name, "data"), written.checksum);
    });
}
