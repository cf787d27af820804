//! A mode that is too open is one cause for every program, and the volume decides the steps.

use redbutton::internal::insight::diagnosis::Cause;
use serde_json::{Value, json};

use super::resolve::{crash, mount};
use crate::common::cluster::Cluster;

const KEY: &str = "FATAL permissions 0660 for '/data/key' are too open\n";

fn with_fs_group(log: &str, volume: Value) -> Cluster {
    let security = json!({"spec": {"securityContext": {"runAsUser": 1000, "fsGroup": 1000}}});
    mount(crash(log), volume, json!({"mountPath": "/data"})).patch("Pod", "web-1-a", security)
}

fn on_pv(log: &str, mut source: Value) -> Cluster {
    source["accessModes"] = json!(["ReadWriteOnce"]);
    let pvc = json!({"spec": {"volumeName": "pv"}, "status": {"phase": "Bound"}});
    let pv = json!({"spec": source, "status": {"phase": "Bound"}});
    with_fs_group(log, json!({"persistentVolumeClaim": {"claimName": "data"}}))
        .add("v1", "PersistentVolumeClaim", "data", pvc)
        .add("v1", "PersistentVolume", "pv", pv)
}

fn cause(cluster: &Cluster) -> Cause {
    cluster.assert_one_incident("mode-too-open", "Deployment/web")
}

#[test]
fn fs_group_is_the_cause_in_the_words_of_any_program() {
    for (log, command) in [
        (KEY, "chmod go-rwx /data/key"),
        (
            "ERROR permissions 660 for /data/acme.json are too open, please use 600\n",
            "chmod 600 /data/acme.json",
        ),
        (
            "ERROR Cookie file /data/.cookie must be accessible by owner only\n",
            "chmod go-rwx /data/.cookie",
        ),
        (
            "FATAL:  data directory \"/data/db\" has invalid permissions\nDETAIL:  Permissions should be u=rwx (0700) or u=rwx,g=rx (0750).\n",
            "chmod 0700 /data/db",
        ),
    ] {
        let cause = cause(&on_pv(log, json!({"local": {"path": "/srv"}})));
        assert_eq!(cause.certainty(), "confirmed", "{cause:#?}");
        let step = &cause.fix.summary;
        assert!(
            step.contains(command) && step.contains("OnRootMismatch"),
            "{step}"
        );
    }
}

#[test]
fn fs_group_is_not_blamed_for_what_it_does_not_do() {
    let csi = |policy: &str| {
        let driver = json!({"spec": {"fsGroupPolicy": policy}});
        on_pv(KEY, json!({"csi": {"driver": "nas", "volumeHandle": "a"}})).add(
            "storage.k8s.io/v1",
            "CSIDriver",
            "nas",
            driver,
        )
    };
    assert_eq!(cause(&csi("File")).runbook, "fsgroup-opens-mode");
    for cluster in [
        csi("None"),
        csi("ReadWriteOnceWithFSType"),
        on_pv(KEY, json!({"nfs": {"server": "nas", "path": "/a"}})),
        on_pv(
            "FATAL /data/key is world-readable\n",
            json!({"local": {"path": "/srv"}}),
        ),
    ] {
        let cause = cause(&cluster);
        assert_eq!(
            (&*cause.runbook, cause.certainty()),
            ("mode-too-open", "likely")
        );
    }
}

#[test]
fn a_secret_needs_a_copy_unless_the_group_may_read_it() {
    let secret = json!({"secret": {"secretName": "keys"}});
    let step = |log: &str| cause(&with_fs_group(log, secret.clone())).fix.summary;
    assert!(step(KEY).contains("copies /data/key"));
    let lenient = "FATAL key file /data/key has group or world access; it must have 0600, or 0640 if root owns it\n";
    assert!(step(lenient).contains("defaultMode: 0440"));
}
