//! The ways in which data is lost on the lab, and the subcommands that prevent it or bring it back.

use serde_json::{Value, json};

use super::Session;
use crate::{
    common::{pty::DELETE, world::World},
    support::kubevirt::{SUBRESOURCES, VMS, vm},
};

const NAMESPACES: &str = "/api/v1/namespaces";
const PVS: &str = "/api/v1/persistentvolumes";
const UID_RANGE: &str = "openshift.io/sa.scc.uid-range";

fn path(pvc: &str) -> String {
    format!(
        "{NAMESPACES}/{}",
        pvc.replace('/', "/persistentvolumeclaims/")
    )
}

fn storage(class: &str) -> Value {
    json!({"storageClassName": class, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
}

fn repair_nas(world: &World) {
    assert!(world.lab.set_fault("csi-unreachable", false));
}

impl Session {
    pub(super) fn with_working_nas() -> Self {
        Self::with_setup(repair_nas, "", &[])
    }

    /// Runs a subcommand, confirms it, and checks whether it succeeds and what it prints.
    #[track_caller]
    pub(super) fn expect(&self, command: &str, succeeds: bool, parts: &[&str]) -> String {
        let mut screen = self.command(&Vec::from_iter(command.split(' ')));
        screen.resize(150, 400);
        let (code, output) = screen.answer_and_end();
        assert_eq!(code == 0, succeeds, "{output}");
        for part in parts {
            assert!(output.contains(part), "no `{part}` in {output}");
        }
        output
    }

    /// Waits until a PVC is bound to another PV than `former`, and returns that PV's name.
    pub(super) fn volume_of(&self, pvc: &str, former: &str) -> String {
        self.until("the PVC is bound", &path(pvc), |pvc| {
            pvc.is_some_and(|it| {
                it["status"]["phase"] == "Bound" && it["spec"]["volumeName"] != former
            })
        });
        let pvc = self.get(&path(pvc)).unwrap();
        pvc["spec"]["volumeName"].as_str().unwrap().into()
    }

    pub(super) fn add_pvc(&self, pvc: &str, class: &str, labels: Value) -> String {
        let path = path(pvc);
        let (collection, name) = path.rsplit_once('/').unwrap();
        self.create(
            collection,
            json!({"metadata": {"name": name, "labels": labels}, "spec": storage(class)}),
        );
        self.volume_of(pvc, "")
    }

    pub(super) fn until_released(&self, pv: &str) {
        self.until("the PV is Released", &format!("{PVS}/{pv}"), |pv| {
            pv.unwrap()["status"]["phase"] == "Released"
        });
    }

    pub(super) fn remove(&self, path: &str) {
        self.delete(path);
        self.until("it is gone", path, |found| found.is_none());
    }

    fn snapshot(&self, pvc: &str, class: &str) {
        self.snapshot_as(pvc.split_once('/').unwrap().1, pvc, class);
    }

    fn snapshot_as(&self, name: &str, pvc: &str, class: &str) {
        let (namespace, pvc) = pvc.split_once('/').unwrap();
        let all =
            format!("/apis/snapshot.storage.k8s.io/v1/namespaces/{namespace}/volumesnapshots");
        let spec =
            json!({"volumeSnapshotClassName": class, "source": {"persistentVolumeClaimName": pvc}});
        self.create(&all, json!({"metadata": {"name": name}, "spec": spec}));
        self.until("the snapshot", &format!("{all}/{name}"), |it| {
            it.unwrap()["status"]["readyToUse"] == true
        });
    }
}

#[test]
fn a_new_volume_is_a_warning_until_it_is_kept_and_temporary_ones_are_freed_together() {
    // A console that may write would keep the new volume at once.
    let mut session = Session::with_setup(repair_nas, "", &["--read-only"]);
    let cron = json!({"cdi.kubevirt.io/dataImportCron": "fedora"});
    let class = json!({"metadata": {"name": "lasting"}, "provisioner": "topolvm.io", "reclaimPolicy": "Retain"});
    session.create("/apis/storage.k8s.io/v1/storageclasses", class);
    session.add_pvc("vms/fedora-00000000000a", "lvms-vg1", cron.clone());
    let noted = session.add_pvc("vms/centos-00000000000b", "lasting", cron.clone());
    let clone = session.add_pvc("vms/cloned-root", "lasting", cron.clone());
    let remedies = [
        "`redbutton fix sc/truenas-nfs`",
        // no Application deploys the LVMCluster or a class, so `fix` has no place for the copy
        "LVM Storage cannot change that, so add a copy",
    ];
    let refused = session.expect("--context viewer volumes guard --yes", false, &remedies);
    assert!(!refused.contains("StorageClass lasting"), "{refused}");
    let left_alone = ["fedora-00000000000a (it is a boot image"];
    session.expect("volumes keep", true, &left_alone);
    session.expect("volumes", true, &["a new PVC would not come back"]);

    session.add_pvc("homer/notes", "lvms-vg1", json!({}));
    session.screen.resize(60, 130);
    session.screen.wait("▲ not kept: homer/notes");
    session.screen.resize(60, 80);
    session.screen.wait("▲ not kept: homer");
    session.expect(
        "doctor",
        false,
        &["▲ not kept: homer/notes", "`redbutton volumes guard`"],
    );

    let unseen = session.add_pvc("vms/fedora-00000000000c", "lasting", cron);
    for (pvc, pv) in [
        ("centos-00000000000b", &noted),
        ("fedora-00000000000c", &unseen),
        ("cloned-root", &clone),
    ] {
        session.delete(&path(&format!("vms/{pvc}")));
        session.until_released(pv);
    }
    let dialog = session.expect("volumes free --temporary", true, &["in use for"]);
    assert!(!dialog.contains("lose the data"), "{dialog}");
    let left = [noted, unseen, clone].map(|pv| session.get(&format!("{PVS}/{pv}")).is_some());
    // Only its name says that the unseen one was temporary.
    assert_eq!(left, [false, true, true]);
}

#[test]
fn a_copy_with_retain_is_good_news_only_if_its_original_is_not_the_default() {
    const CLASSES: &str = "/apis/storage.k8s.io/v1/storageclasses";
    let session = Session::open("");
    for class in session.list(CLASSES) {
        session.delete(&format!(
            "{CLASSES}/{}",
            class["metadata"]["name"].as_str().unwrap()
        ));
    }
    let add_with_copy = |name: &str, is_default: bool| {
        let annotations =
            json!({"storageclass.kubernetes.io/is-default-class": is_default.to_string()});
        let original = json!({"metadata": {"name": name, "annotations": annotations}, "provisioner": "csi.example", "reclaimPolicy": "Delete"});
        let copy = json!({"metadata": {"name": format!("{name}-retain")}, "provisioner": "csi.example", "reclaimPolicy": "Retain"});
        session.create(CLASSES, original);
        session.create(CLASSES, copy);
    };
    add_with_copy("fast", false);
    add_with_copy("slow", false);
    let exception = "● a new PVC would come back, unless it names StorageClass fast, slow";
    session.expect("volumes", true, &[exception]);

    add_with_copy("usual", true);
    let warning = [
        "▲ a new PVC that names no class would not come back",
        "run `redbutton volumes guard`",
    ];
    session.expect("volumes", true, &warning);
}

#[test]
fn a_namespace_gets_its_uid_range_back_under_any_name_of_the_context() {
    let session = Session::with_working_nas();
    let ranges = json!({UID_RANGE: "1000770000/10000", "openshift.io/sa.scc.mcs": "s0:c28,c7"});
    let wiki = format!("{NAMESPACES}/wiki");
    session.create(
        NAMESPACES,
        json!({"metadata": {"name": "wiki", "annotations": ranges}}),
    );
    let [db, files, logs] = ["wiki/db", "wiki/files", "wiki/logs"]
        .map(|pvc| session.add_pvc(pvc, "truenas-nfs", json!({})));
    session.expect("volumes keep", true, &[]);
    session.remove(&wiki);
    for pv in [&db, &files, &logs] {
        session.until_released(pv);
    }
    session.remove(&format!("{PVS}/{db}"));

    let file = session.file_path("kubeconfig");
    let text = std::fs::read_to_string(&file).unwrap();
    let mut config: Value = serde_saphyr::from_str(&text).unwrap();
    let current = config["current-context"].clone();
    let mut contexts = config["contexts"].as_array_mut().unwrap().iter_mut();
    contexts.find(|it| it["name"] == current).unwrap()["name"] = "wiki/lab/admin".into();
    std::fs::write(file, config.to_string()).unwrap();

    let rebind = |rest: &str, part| {
        session.expect(
            &format!("--context wiki/lab/admin volumes rebind {rest}"),
            true,
            &[part],
        )
    };
    rebind("wiki/db", "gets its former UID range");
    assert_eq!(
        session.get(&wiki).unwrap()["metadata"]["annotations"],
        ranges
    );
    rebind(
        "wiki/files --to homer/files",
        "not 1000770000/10000: its pods will run as another user",
    );
    rebind(
        "wiki/logs --to pages/logs",
        "Namespace wiki has the UID range 1000770000/10000 now",
    );
    assert!(
        session
            .journal()
            .contains(r#"/spec/claimRef/namespace \"pages\""#)
    );
    let pages = session.get(&format!("{NAMESPACES}/pages")).unwrap();
    assert_ne!(
        pages["metadata"]["annotations"][UID_RANGE],
        ranges[UID_RANGE]
    );
}

#[test]
fn the_disk_of_a_vm_comes_back_although_its_data_volume_was_recreated() {
    let session = Session::with_working_nas();
    let mut ledger = vm("ledger", "Manual");
    ledger["spec"]["dataVolumeTemplates"] = json!([{"metadata": {"name": "root"}, "spec": {"source": {"blank": {}}, "storage": storage("lvms-vg1")}}]);
    ledger["spec"]["template"]["spec"]["volumes"] =
        json!([{"name": "root", "dataVolume": {"name": "root"}}]);
    session.create(VMS, ledger);
    let old = session.volume_of("vms/root", "");
    session.expect("volumes keep", true, &[]);
    session.delete("/apis/cdi.kubevirt.io/v1beta1/namespaces/vms/datavolumes/root");
    let empty = session.volume_of("vms/root", &old);
    session.until_released(&old);
    session.expect(
        "diagnose vm/vms/ledger",
        false,
        &[&format!("volumes rebind {old}")],
    );
    session.expect(
        "volumes rebind vms/root",
        true,
        &["of VM ledger adopts the new PVC"],
    );
    let pvc = session.get(&path("vms/root")).unwrap();
    assert_eq!(pvc["spec"]["volumeName"], old);
    assert_eq!(
        pvc["metadata"]["annotations"]["cdi.kubevirt.io/storage.populatedFor"],
        "root"
    );

    session.call(
        "PUT",
        &format!("{SUBRESOURCES}/virtualmachines/ledger/start"),
        &json!({}),
    );
    session.until("it runs", &format!("{VMS}/ledger"), |vm| {
        vm.unwrap()["status"]["printableStatus"] == "Running"
    });
    session.expect(
        &format!("volumes rebind {empty}"),
        false,
        &["VM vms/ledger runs on PVC vms/root: stop it first"],
    );
}

#[test]
fn a_snapshot_is_swapped_in_under_self_heal_and_the_displaced_volume_is_never_chosen() {
    let session = Session::with_working_nas();
    let pvc = "media/sonarr-config";
    let damaged = session.volume_of(pvc, "");
    session.snapshot(pvc, "truenas-nfs");
    session.expect(
        &format!("volumes restore {pvc}"),
        true,
        &["is kept first", "restarts pod sonarr-", "DESTRUCTIVE"],
    );
    let restored = session.volume_of(pvc, &damaged);
    session.until_released(&damaged);
    assert_eq!(session.get(&path(&format!("{pvc}-restored"))), None);
    session.expect("volumes", true, &["displaced by a rebind"]);
    session.expect(
        &format!("volumes rebind {pvc}"),
        false,
        &["already has its data", &damaged],
    );
    session.delete(&path(pvc));
    session.expect(
        &format!("volumes rebind {pvc}"),
        true,
        &[&format!("is Bound to PV {restored} again")],
    );

    let small = session.add_pvc("media/small", "truenas-nfs", json!({}));
    session.expect("volumes keep", true, &[]);
    session.delete(&path("media/small"));
    session.until_released(&small);
    let steps = [
        "1. Set spec.resources.requests.storage to 1Gi in apps/",
        "(Argo CD app media-stack)",
        "4. Set it to",
    ];
    session.expect(
        &format!("volumes rebind media/small --to {pvc}"),
        false,
        &steps,
    );
}

#[test]
fn a_zfs_snapshot_is_neither_offered_nor_counted_and_goes_with_its_volume() {
    let mut session = Session::with_working_nas();
    let pv = session.add_pvc("homer/orders", "truenas-nfs", json!({}));
    session.snapshot("homer/orders", "truenas-nfs");
    let screen = &mut session.screen;
    screen.resize(60, 200);
    screen.break_glass("a test");
    screen.row("pv", &pv);
    screen.row("pvc", "homer orders");
    screen.wait("proven: ");
    screen.send(DELETE);
    screen.wait("lose the data of orders");
    assert!(!screen.text().contains("ctrl-n"), "{}", screen.text());
    screen.wait_in_dialog("destroys with its snapshots");
    session.remove(&path("homer/orders"));
    session.until("the PV is gone", &format!("{PVS}/{pv}"), |pv| pv.is_none());
    let mut restore = session.command(&["volumes", "restore", "homer/orders", "--yes"]);
    restore.wait("stays Pending");
}

/// Deletes a PVC with a kept volume and creates it again. Returns its earlier PV and its new one.
fn recreated(session: &Session, pvc: &str) -> (String, String) {
    let earlier = session.add_pvc(pvc, "truenas-nfs", json!({}));
    session.snapshot(pvc, "truenas-nfs");
    session.expect(&format!("volumes keep {pvc}"), true, &["is kept"]);
    session.remove(&path(pvc));
    session.until_released(&earlier);
    (earlier, session.add_pvc(pvc, "truenas-nfs", json!({})))
}

#[test]
fn all_pvcs_of_a_workload_come_back_and_a_restore_skips_the_copy_of_the_stand_in() {
    let session = Session::with_working_nas();
    let [data, wal] = ["media/data", "media/wal"].map(|pvc| recreated(&session, pvc));
    let volumes =
        ["data", "wal"].map(|it| json!({"name": it, "persistentVolumeClaim": {"claimName": it}}));
    let template = json!({"metadata": {"labels": {"app": "db"}}, "spec": {"containers": [{"name": "db", "image": "db:1"}], "volumes": volumes}});
    let spec =
        json!({"replicas": 0, "selector": {"matchLabels": {"app": "db"}}, "template": template});
    session.create(
        "/apis/apps/v1/namespaces/media/deployments",
        json!({"metadata": {"name": "db"}, "spec": spec}),
    );
    session.snapshot_as("of-empty", "media/data", "truenas-nfs");

    session.expect(
        "volumes rebind media/data",
        true,
        &["PVC media/wal gets its data back"],
    );
    assert_eq!(session.volume_of("media/data", &data.1), data.0);
    assert_eq!(session.volume_of("media/wal", &wal.1), wal.0);

    session.expect(
        "volumes restore media/data --beside",
        true,
        &["VolumeSnapshot data was"],
    );
    let source = format!("a copy of PV {} (in use for", data.1);
    session.expect(
        "volumes restore --snapshot media/of-empty --beside",
        true,
        &[&source],
    );
}

#[test]
fn an_interrupted_rebind_says_how_to_go_on_and_is_closed_by_the_next() {
    let session = Session::with_working_nas();
    let (earlier, _) = recreated(&session, "media/data");
    let hold = |finalizers| {
        session.patch(
            &path("media/data"),
            &json!({"metadata": {"finalizers": finalizers}}),
        )
    };
    hold(json!(["lab/keeps"]));
    let start = || {
        let mut shell = session.command(&["volumes", "rebind", "media/data"]);
        shell.resize(150, 900);
        shell.wait("Type data to run it");
        shell.send("data\r");
        shell.wait("is Terminating");
        shell
    };
    let mut shell = start();
    shell.send("\u{3}");
    let (code, output) = shell.end();
    assert!(
        code == 1 && output.contains(&format!("run again: `redbutton volumes rebind {earlier}")),
        "{output}"
    );
    assert!(session.journal().contains("stopped: "));

    let mut killed = start();
    let mut second = start();
    assert!(
        second
            .text()
            .contains("Another change has been in progress")
    );
    second.send("\u{3}");
    second.end();
    killed.child.kill().unwrap();
    killed.end();
    session
        .another()
        .wait("The rebind of PVC media/data has not finished");

    hold(Value::Null);
    session.until("it is gone", &path("media/data"), |it| it.is_none());
    session.expect("volumes rebind media/data", true, &["is Bound"]);
    assert!(session.journal().contains("a later rebind has brought"));
}
