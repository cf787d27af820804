//! Faults whose errors look alike, where the advice for one would do harm in the other.

use redbutton::internal::insight::diagnosis::Cause;
use serde_json::json;

use super::{
    resolve::{crash, mount},
    vms,
};
use crate::common::cluster::{Cluster, ago};

fn causes(cluster: &Cluster) -> Vec<Cause> {
    cluster.diagnose("Pod", "web-1-a").causes
}

/// Asserts the runbook of the first cause, and returns its steps.
#[track_caller]
fn expect(cluster: &Cluster, runbook: &str) -> String {
    let all = causes(cluster);
    assert_eq!(all[0].runbook, runbook, "{all:#?}");
    all[0].fix.steps.join("\n")
}

fn with_pvc(log: &str, path: &str) -> Cluster {
    let pvc = json!({"status": {"phase": "Bound"}});
    let cluster = crash(log).add("v1", "PersistentVolumeClaim", "data", pvc);
    mount(
        cluster,
        json!({"persistentVolumeClaim": {"claimName": "data"}}),
        json!({"mountPath": path}),
    )
}

/// Asserts that each of two logs gives its own runbook, and not that of the other.
#[track_caller]
fn tell_apart(one: (&str, &str), other: (&str, &str)) {
    for ((log, runbook), (_, wrong)) in [(one, other), (other, one)] {
        let cluster = with_pvc(log, "/store");
        expect(&cluster, runbook);
        assert!(
            causes(&cluster).iter().all(|cause| cause.runbook != wrong),
            "{log}"
        );
    }
}

#[test]
fn a_read_only_path_is_judged_by_its_mount() {
    let hardened = |path: &str| {
        with_pvc(
            &format!("FATAL open {path}: read-only file system\n"),
            "/store",
        )
        .container(
            "web",
            json!({"securityContext": {"readOnlyRootFilesystem": true}}),
        )
    };
    let on_pvc = hardened("/store/index");
    assert!(!expect(&on_pvc, "volume-turned-read-only").contains("emptyDir"));
    assert!(causes(&on_pvc)[0].confidence < 0.9);
    assert!(expect(&hardened("/tmp/index"), "read-only-root").contains("can lose"));
    let relative = with_pvc("FATAL open index: read-only file system\n", "/store");
    expect(&relative, "volume-turned-read-only");
}

#[test]
fn data_beside_a_pvc_is_not_sent_to_an_empty_dir() {
    let denied = |path: &str, at| with_pvc(&format!("FATAL open {path}: permission denied\n"), at);
    for (path, at, meant) in [
        ("/srv/shop/store/index", "/store", "/srv/shop/store"),
        ("/var/lib/shop/v2", "/var/lib/shop/v1", "/var/lib/shop"),
        ("/state/shop.db", "/store", "/state"),
    ] {
        let steps = expect(&denied(path, at), "data-beside-volume");
        assert!(
            steps.contains(&format!("{at} to {meant},")) && !steps.contains("emptyDir"),
            "{steps}"
        );
    }
    expect(
        &denied("/var/cache/store/a", "/store"),
        "permission-denied-image-path",
    );
}

#[test]
fn only_the_status_says_oom_killed() {
    for (log, option) in [
        (
            "java.lang.OutOfMemoryError: GC overhead limit exceeded\n",
            "-Xmx",
        ),
        (
            "java.lang.OutOfMemoryError: Metaspace\n",
            "MaxMetaspaceSize",
        ),
        (
            "FATAL ERROR: JavaScript heap out of memory\n",
            "NODE_OPTIONS",
        ),
        (
            "fatal error: runtime: out of memory\n",
            "resources.limits.memory",
        ),
    ] {
        let cause = causes(&crash(log)).remove(0);
        assert!(
            cause.fix.summary.contains(option) && !cause.title.contains("OOMKilled"),
            "{cause:#?}"
        );
    }
    let killed = json!({
        "ready": false, "restartCount": 4, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 137, "reason": "OOMKilled", "finishedAt": ago(30)}},
    });
    expect(&Cluster::healthy().status("web", killed), "oom-killed");
}

#[test]
fn the_sender_of_wal_is_not_the_replica() {
    let sent = "ERROR:  requested WAL segment 0042 has already been removed\n";
    let received = format!("FATAL:  could not receive data from WAL stream: {sent}");
    tell_apart(
        (sent, "postgres-standby-behind"),
        (&received, "postgres-replica-diverged"),
    );
}

#[test]
fn an_unfinished_restore_is_not_damage() {
    let log = |which| {
        format!(
            "LOG:  invalid checkpoint record\nFATAL:  could not locate {which} checkpoint record\n"
        )
    };
    tell_apart(
        (&log("required"), "postgres-restore-incomplete"),
        (&log("a valid"), "postgres-wal-corrupt"),
    );
}

#[test]
fn a_wrong_key_is_not_damage() {
    let key = (
        "ERROR sqlcipher: cannot decrypt\nFATAL file is not a database\n",
        "sqlcipher-key-refused",
    );
    tell_apart(
        key,
        ("FATAL database disk image is malformed\n", "sqlite-corrupt"),
    );
    tell_apart(
        key,
        ("FATAL file is not a database\n", "sqlite-file-unrecognized"),
    );
}

#[test]
fn a_lock_in_a_database_is_no_file() {
    tell_apart(
        (
            "FATAL failed to acquire lock: pg_try_advisory_lock returned false\n",
            "db-lock-held",
        ),
        (
            "FATAL failed to acquire lock on file .lock\n",
            "stale-data-lock",
        ),
    );
}

#[test]
fn a_refused_login_is_no_missing_repository() {
    let log = |error| {
        format!(
            "Fatal: unable to open config file: Stat: {error}\nIs there a repository at the following location?\n"
        )
    };
    let missing = log("The specified key does not exist.");
    tell_apart(
        (&log("Access Denied."), "backup-repository-login-refused"),
        (&missing, "velero-repository-missing"),
    );
    assert!(!expect(&crash(&missing), "velero-repository-missing").contains("BackupRepository"));
}

#[test]
fn resolving_a_file_is_no_dns_lookup() {
    let blames_dns = |log| {
        causes(&crash(log))
            .iter()
            .any(|cause| cause.title.contains("cannot resolve"))
    };
    assert!(!blames_dns(
        "FATAL failed to resolve symlink for the disk\n"
    ));
    assert!(!blames_dns(
        "FATAL failed to resolve spool: lstat /spool: no such file or directory\n"
    ));
    assert!(blames_dns("FATAL failed to resolve spool: no such host\n"));
}

#[test]
fn a_privileged_container_is_not_told_to_become_one() {
    let cluster = crash("FATAL open /dev/net/tun: no such device\n");
    assert!(expect(&cluster, "tun-device-missing").contains("privileged: true. Warning"));
    let privileged = cluster.container("web", json!({"securityContext": {"privileged": true}}));
    assert!(!expect(&privileged, "tun-device-missing").contains("privileged: true"));
}

#[test]
fn a_vm_is_to_be_stopped_only_while_its_node_is_cordoned() {
    for is_cordoned in [true, false] {
        let message = "cannot migrate VMI: PVC root is not shared";
        let vmi = json!({"spec": {"evictionStrategy": "LiveMigrate"}, "status": {"conditions": [
            {"type": "Ready", "status": "True"},
            {"type": "LiveMigratable", "status": "False", "message": message},
        ]}});
        let cluster = vms::running()
            .patch("VirtualMachineInstance", "mail", vmi)
            .patch(
                "Node",
                "n1",
                json!({"spec": {"unschedulable": is_cordoned}}),
            );
        let fix = cluster
            .diagnose("VirtualMachine", "mail")
            .causes
            .remove(0)
            .fix;
        assert_eq!(
            fix.summary.contains("virtctl stop mail"),
            is_cordoned,
            "{fix:#?}"
        );
        assert!(fix.steps.concat().contains("LiveMigrateIfPossible"));
    }
}

#[test]
fn a_secret_is_in_a_later_wave_only_if_the_sync_waits_without_applying_it() {
    for (phase, status, is_later) in [
        ("Running", "OutOfSync", true),
        ("Running", "Synced", false),
        ("Succeeded", "OutOfSync", false),
    ] {
        let app = json!({
            "spec": {"destination": {"server": "https://kubernetes.default.svc", "namespace": "shop"}},
            "status": {
                "resources": [
                    {"group": "apps", "kind": "Deployment", "namespace": "shop", "name": "web", "status": "Synced"},
                    {"kind": "SealedSecret", "namespace": "shop", "name": "login", "status": status, "health": {"status": "Missing"}},
                ],
                "operationState": {"phase": phase, "startedAt": ago(900), "message": "waiting for healthy state of apps/Deployment/web"},
            },
        });
        let waiting = json!({"reason": "CreateContainerConfigError", "message": "secret \"login\" not found"});
        let cluster = Cluster::healthy()
            .container(
                "web",
                json!({"envFrom": [{"secretRef": {"name": "login"}}]}),
            )
            .status(
                "web",
                json!({"ready": false, "state": {"waiting": waiting}}),
            )
            .add("argoproj.io/v1alpha1", "Application", "shop", app);
        expect(
            &cluster,
            if is_later {
                "needed-in-later-wave"
            } else {
                "missing-secret"
            },
        );
    }
}

#[test]
fn a_hook_cannot_use_a_service_account_of_a_later_phase() {
    let app = json!({
        "spec": {"destination": {"server": "https://kubernetes.default.svc", "namespace": "shop"}},
        "status": {
            "resources": [
                {"group": "batch", "kind": "Job", "namespace": "shop", "name": "seed", "hook": true},
                {"kind": "ServiceAccount", "namespace": "shop", "name": "seeder", "status": "OutOfSync"},
            ],
            "operationState": {"phase": "Running", "startedAt": ago(900), "message": "waiting for completion of hook batch/Job/seed"},
        },
    });
    let refusal = "Error creating: pods \"seed-\" is forbidden: error looking up service account shop/seeder: serviceaccount \"seeder\" not found";
    let cause = Cluster::healthy()
        .add("argoproj.io/v1alpha1", "Application", "shop", app)
        .add(
            "batch/v1",
            "Job",
            "seed",
            json!({"spec": {"template": {"spec": {"serviceAccountName": "seeder"}}}}),
        )
        .warning("Job", "seed", "FailedCreate", refusal)
        .assert_one_incident("needed-in-later-wave", "Application/shop");
    assert!(
        cause.fix.summary.contains("argocd.argoproj.io/hook"),
        "{cause:#?}"
    );
}

#[test]
fn recreating_a_stateful_set_keeps_its_pvcs_only_under_retain() {
    for (policy, phrase) in [
        ("Retain", "keeps its PVCs"),
        ("Delete", "can lose all its PVCs"),
    ] {
        let labels = json!({"app": "db"});
        let set = json!({"spec": {
            "replicas": 1, "serviceName": "other", "template": {"metadata": {"labels": labels}},
            "persistentVolumeClaimRetentionPolicy": {"whenDeleted": policy},
        }, "status": {"replicas": 1, "readyReplicas": 1}});
        let cluster = crash("FATAL lookup db-0.db.shop.svc.cluster.local: no such host\n")
            .add("apps/v1", "StatefulSet", "db", set)
            .add(
                "v1",
                "Service",
                "db",
                json!({"spec": {"clusterIP": "None", "selector": labels}}),
            );
        let steps = expect(&cluster, "statefulset-service-name");
        assert!(
            steps.contains(phrase) && steps.matches("its PVCs").count() == 1,
            "{steps}"
        );
    }
}
