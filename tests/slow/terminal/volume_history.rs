//! What the history makes of a PV that is gone, from its last sighting by a console or a subcommand.

use std::{fs, path::PathBuf};

use serde_json::{Value, json};

use super::Session;
use crate::{
    common::lines::flat,
    support::{requests::connect, wait::until},
};

const PVS: &str = "/api/v1/persistentvolumes";
const PVCS: &str = "/api/v1/namespaces/shop/persistentvolumeclaims";
const PODS: &str = "/api/v1/namespaces/shop/pods";
const BACKUPS: &str = "/apis/velero.io/v1/namespaces/openshift-adp/backups";
const LOST: &str = "the data of PVC shop/data was deleted";

/// The lab with the namespace `shop`.
struct Shop(Session);

impl Shop {
    fn with_console() -> Self {
        let session = Session::with_working_nas();
        session.create("/api/v1/namespaces", json!({"metadata": {"name": "shop"}}));
        Self(session)
    }

    /// No console has ever run there.
    fn without_console() -> Self {
        let mut shop = Self::with_console();
        shop.quit();
        shop.forget_history();
        shop
    }

    fn quit(&mut self) {
        self.0.screen.send("q");
        self.0.screen.end();
    }

    fn history(&self) -> PathBuf {
        self.0.state.path().join("redbutton/incidents")
    }

    fn forget_history(&self) {
        fs::remove_dir_all(self.history()).unwrap();
    }

    fn stored(&self, suffix: &str) -> Option<PathBuf> {
        let files = fs::read_dir(self.history()).ok()?;
        let mut paths = files.map(|file| file.unwrap().path());
        paths.find(|path| path.to_str().unwrap().ends_with(suffix))
    }

    fn summary(&self) -> Value {
        let text = self.stored(".summary.json").map(fs::read_to_string);
        text.map_or(Value::Null, |text| text.unwrap().parse().unwrap())
    }

    /// Returns its PV.
    fn add_pvc(&self, name: &str) -> String {
        let spec = json!({"storageClassName": "truenas-nfs", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
        self.0
            .create(PVCS, json!({"metadata": {"name": name}, "spec": spec}));
        self.0.volume_of(&format!("shop/{name}"), "")
    }

    /// Adds the PVC `data` with the pod `db`, and returns its PV.
    fn deploy(&self) -> String {
        let pv = self.add_pvc("data");
        let mounts = json!([{"name": "data", "mountPath": "/data"}]);
        let spec = json!({
            "nodeName": "wow-ocp-node3",
            "containers": [{"name": "db", "image": "db:1", "volumeMounts": mounts}],
            "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
        });
        self.0
            .create(PODS, json!({"metadata": {"name": "db"}, "spec": spec}));
        self.0.until("the pod runs", &format!("{PODS}/db"), |pod| {
            pod.unwrap()["status"]["phase"] == "Running"
        });
        pv
    }

    fn delete(&self, path: &str) {
        self.0.delete(path);
        self.until_gone(path);
    }

    fn until_gone(&self, path: &str) {
        self.0.until("it is gone", path, |found| found.is_none());
    }

    fn undeploy(&self) {
        self.delete(&format!("{PODS}/db"));
        self.delete(&format!("{PVCS}/data"));
    }

    fn destroy(&self, pv: &str) {
        self.undeploy();
        self.until_gone(&format!("{PVS}/{pv}"));
    }

    fn set_policy(&self, pv: &str, policy: &str) {
        let patch = json!({"spec": {"persistentVolumeReclaimPolicy": policy}});
        self.0.patch(&format!("{PVS}/{pv}"), &patch);
    }

    fn back_up(&self, name: &str) {
        let spec = json!({"includedNamespaces": ["shop"], "defaultVolumesToFsBackup": true, "storageLocation": "default"});
        let backup = json!({"apiVersion": "velero.io/v1", "kind": "Backup", "metadata": {"name": name}, "spec": spec});
        self.0.create(BACKUPS, backup);
        self.0
            .until("the Backup", &format!("{BACKUPS}/{name}"), |it| {
                it.unwrap()["status"]["phase"] == "Completed"
            });
    }

    /// Returns the exit code and the output of a subcommand, and declines its question.
    fn run(&self, command: &str) -> (u32, String) {
        let mut screen = self.0.command(&Vec::from_iter(command.split(' ')));
        screen.resize(400, 400);
        if screen.question().is_some() {
            screen.send("no\r");
        }
        let (code, output) = screen.end();
        (code, flat(&output))
    }

    #[track_caller]
    fn says(&self, command: &str, part: &str) -> (u32, String) {
        let (code, output) = self.run(command);
        assert!(output.contains(part), "no `{part}` in {output}");
        (code, output)
    }

    fn keep(&self) {
        self.0.expect("volumes keep shop/data", true, &["is kept"]);
    }
}

#[test]
fn a_kept_volume_that_was_last_seen_with_delete_is_lost_and_not_created_again() {
    let shop = Shop::without_console();
    let pv = shop.deploy();
    shop.keep();
    shop.set_policy(&pv, "Delete");
    shop.says("volumes -n shop", &format!("{pv} 1 Gi Bound no"));
    shop.destroy(&pv);

    shop.says("volumes -n shop", &format!("{pv} 1 Gi Deleted no"));
    assert_eq!(shop.says("report -n shop", LOST).0, 2);
    for name in ["shop/data", &pv] {
        let command = format!("volumes rebind {name} --yes");
        let (code, _) = shop.says(&command, "last seen with the reclaim policy Delete");
        assert_eq!(code, 2);
    }
    assert_eq!(shop.0.get(&format!("{PVS}/{pv}")), None);
}

#[test]
fn a_kept_volume_that_vanished_unseen_is_unknown_and_no_data_is_promised() {
    let shop = Shop::without_console();
    let pv = shop.deploy();
    // `keep` itself has listed the PV with Delete, and only the journal knows better.
    shop.keep();
    shop.set_policy(&pv, "Delete");
    shop.destroy(&pv);

    shop.says("volumes -n shop", &format!("{pv} 1 Gi Deleted ?"));
    shop.says("volumes -n shop -o json", r#""kept": false"#);
    let line = format!("PV {pv} of PVC shop/data is gone; it was last seen with Retain");
    let (_, report) = shop.says("report -n shop", &line);
    assert!(!report.contains(LOST), "{report}");
    let (_, dialog) = shop.says("volumes rebind shop/data", "may be empty by now");
    assert!(!dialog.contains("gets its data back"), "{dialog}");

    let mut console = shop.0.another();
    console.resize(70, 250);
    console.wait_until("its first comparison", |_| {
        shop.summary()["volumes_since"].is_null()
    });
    console.send("H/cause:pv-vanished state:unknown\r");
    console.wait("history · 1 of ");
}

#[test]
fn a_console_sees_the_last_moment_of_a_kept_volume() {
    let mut shop = Shop::with_console();
    let pv = shop.deploy();
    shop.keep();
    shop.undeploy();
    shop.0.until_released(&pv);
    shop.0.screen.resize(80, 200);
    shop.0.screen.wait("shop/data kept");
    shop.set_policy(&pv, "Delete");
    shop.0.screen.wait(LOST);
    shop.quit();
    shop.says("volumes rebind shop/data --yes", "reclaim policy Delete");
}

#[test]
fn data_that_was_in_use_when_last_seen_is_lost_and_other_data_is_removed() {
    let shop = Shop::without_console();
    let pv = shop.deploy();
    let spare = shop.add_pvc("spare");
    shop.run("diagnose -n shop");
    shop.destroy(&pv);
    shop.delete(&format!("{PVCS}/spare"));
    shop.until_gone(&format!("{PVS}/{spare}"));

    let (code, report) = shop.says("report -n shop", &format!("{LOST}; Pod db used it (lost)"));
    let removed = "the data of PVC shop/spare was deleted; no workload needs it (removed)";
    assert!(code == 2 && report.contains(removed), "{report}");
    assert_eq!(shop.says("diagnose pvc/shop/data", LOST).0, 2);
}

#[test]
fn a_removed_pv_object_is_not_deleted_data() {
    let shop = Shop::without_console();
    let pv = format!("{PVS}/{}", shop.deploy());
    shop.run("volumes");
    shop.0.delete(&pv);
    shop.0
        .patch(&pv, &json!({"metadata": {"finalizers": null}}));
    shop.until_gone(&pv);
    // So far, it looks like a list of PVCs from just before their deletion.
    let (_, report) = shop.run("report -n shop");
    assert!(!report.contains(LOST), "{report}");

    let lost = json!({"status": {"phase": "Lost"}});
    shop.0.patch(&format!("{PVCS}/data/status"), &lost);
    shop.says("report -n shop", "so its data may still be there");
    shop.undeploy();
    let (_, report) = shop.says("report -n shop", "so its data may still be there");
    assert!(!report.contains(LOST), "{report}");
}

#[test]
fn neither_a_freed_volume_nor_one_that_another_machine_has_kept_is_a_loss() {
    let shop = Shop::without_console();
    let pv = shop.deploy();
    shop.run("volumes");
    shop.set_policy(&pv, "Retain");
    shop.undeploy();
    shop.0.until_released(&pv);
    shop.says("volumes -n shop", &format!("{pv} 1 Gi Released yes"));
    shop.0.expect(&format!("volumes free {pv}"), true, &[]);
    shop.until_gone(&format!("{PVS}/{pv}"));
    let (_, report) = shop.run("report -n shop");
    assert!(!report.contains("shop/data"), "{report}");
}

#[test]
fn behind_the_guard_a_lost_volume_may_have_been_kept_by_another_machine() {
    let shop = Shop::without_console();
    shop.0.expect("volumes guard --yes", true, &[]);
    let pv = shop.deploy();
    shop.run("volumes");
    shop.set_policy(&pv, "Retain");
    shop.undeploy();
    shop.delete(&format!("{PVS}/{pv}"));
    let (_, report) = shop.says("report -n shop", LOST);
    assert!(report.contains("it may have been kept first"), "{report}");
}

#[test]
fn a_volume_is_lost_after_unkeep() {
    let shop = Shop::without_console();
    let pv = shop.deploy();
    shop.keep();
    shop.0.expect("volumes unkeep", true, &[]);
    shop.destroy(&pv);
    shop.says("report -n shop", LOST);
}

#[test]
fn subcommands_record_only_whole_live_lists_and_leave_the_rest_of_the_summary() {
    let mut shop = Shop::with_console();
    until("the console's summary", || !shop.summary().is_null());
    shop.quit();
    let without_volumes = |mut summary: Value| {
        summary["volumes"].take();
        summary
    };
    let evening = without_volumes(shop.summary());
    let commands = ["report", "volumes", "diagnose", "timeline", "capacity"];
    for command in commands {
        let pv = shop.add_pvc(command);
        shop.run(command);
        assert_eq!(shop.summary()["volumes"][&pv]["policy"], "Delete");
    }
    let pv = shop.add_pvc("mcp");
    let kubeconfig = shop.0.file_path("kubeconfig");
    let client = connect(&[], shop.0.state.path(), &kubeconfig);
    until("the list of the MCP server", || {
        shop.summary()["volumes"][&pv]["phase"] == "Bound"
    });
    drop(client);
    assert_eq!(without_volumes(shop.summary()), evening);

    let dump = shop.0.file_path("pv.json");
    let alone = shop.0.get(&format!("{PVS}/{pv}")).unwrap();
    fs::write(&dump, alone.to_string()).unwrap();
    shop.run(&format!("--dump {} report", dump.display()));
    shop.run("--context nsviewer report");
    shop.run("report -n homer");
    let summary = shop.summary();
    let mut marks = summary["volumes"].as_object().unwrap().values();
    assert!(marks.all(|mark| mark["gone"].is_null()), "{summary}");
}

#[test]
fn subcommands_at_once_record_one_loss_and_the_next_console_rings_for_it() {
    let shop = Shop::without_console();
    let pv = shop.deploy();
    shop.run("volumes");
    shop.destroy(&pv);
    let running = [(); 4].map(|()| shop.0.command(&["volumes"]));
    for mut screen in running {
        screen.end();
    }
    let log = fs::read_to_string(shop.stored(".jsonl").unwrap()).unwrap();
    assert_eq!(log.matches(LOST).count(), 1, "{log}");
    let mut console = shop.0.another();
    console.wait_for_bytes(format!("\x1b]9;redbutton: admin: {LOST}").as_bytes());
}

#[test]
fn a_summary_without_policies_is_one_of_volumes_with_delete() {
    let shop = Shop::without_console();
    let pv = shop.deploy();
    shop.run("volumes");
    let own = &shop.summary()["volumes"][&pv];
    let mark = json!({"uid": own["uid"], "pvc": "shop/data", "pvc_uid": own["pvc_uid"], "is_managed": true, "seen": own["seen"]});
    let released = json!({"version": 1, "at": own["seen"], "volumes": {&pv: mark}});
    fs::write(shop.stored(".summary.json").unwrap(), released.to_string()).unwrap();
    shop.destroy(&pv);
    shop.says(
        "report -n shop",
        &format!("{LOST}; Argo CD managed its PVC"),
    );
}

#[test]
fn a_restore_takes_the_newest_backup_from_before_the_loss() {
    let shop = Shop::without_console();
    let first = shop.deploy();
    shop.back_up("before");
    shop.run("volumes");
    shop.destroy(&first);
    // Nothing sees this volume, and the loss is found only after its backup.
    let second = shop.deploy();
    shop.back_up("between");
    shop.destroy(&second);
    shop.deploy();
    shop.back_up("nightly");

    // No controller would recreate it, so it stands in the way of a restore.
    shop.delete(&format!("{PODS}/db"));
    let step = "redbutton volumes restore shop/data --backup before";
    let (_, diagnosis) = shop.says("diagnose pvc/shop/data", step);
    assert_eq!(
        diagnosis.matches("volumes restore").count(),
        1,
        "{diagnosis}"
    );
    shop.says("volumes restore shop/data", "Backup before was");
    shop.says(
        "volumes restore shop/data --backup nightly",
        "Backup nightly was",
    );

    let mut console = shop.0.another();
    console.resize(70, 200);
    console.wait(LOST);
    console.break_glass("a test");
    console.row("pvc", "shop data");
    console.choose("restore");
    console.wait("▶ Backup before");
}

#[test]
fn without_a_history_a_restore_skips_the_backup_of_a_new_volume() {
    let shop = Shop::without_console();
    let first = shop.deploy();
    shop.back_up("before");
    shop.destroy(&first);
    shop.deploy();
    shop.back_up("nightly");
    shop.delete(&format!("{PODS}/db"));
    let (_, dialog) = shop.says("volumes restore shop/data", "Backup before was");
    assert!(dialog.contains("which no longer exists"), "{dialog}");
}

#[test]
fn a_backup_from_after_the_loss_is_restored_only_by_its_name() {
    let shop = Shop::without_console();
    let first = shop.deploy();
    shop.run("volumes");
    shop.destroy(&first);
    shop.deploy();
    shop.back_up("nightly");
    let (code, _) = shop.says("volumes restore shop/data", "no copy from before");
    assert_eq!(code, 2);
}
