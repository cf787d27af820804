//! Commands whose effect cannot be computed, approved commands, and the last backup of a volume.

use std::process::{Command, Output, Stdio};

use serde_json::{Value, json};

use super::{
    claim,
    explain::{NOW, Objects},
    object,
};

const DELETE_POLICY: &str = r#"-p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'"#;

/// The PVC `db/data`, its PV and its namespace.
pub fn volume() -> Objects {
    let mut objects = Vec::from(claim("data"));
    objects.push(object("v1", "Namespace", ("", "db"), json!({})));
    Objects(objects)
}

/// A ready snapshot of the PVC `db/data`.
pub fn snapshot(name: &str, taken: &str) -> Value {
    let spec = json!({"source": {"persistentVolumeClaimName": "data"}});
    let fields = json!({"spec": spec, "status": {"readyToUse": true, "creationTime": taken}});
    object(
        "snapshot.storage.k8s.io/v1",
        "VolumeSnapshot",
        ("db", name),
        fields,
    )
}

fn with(mut objects: Objects, more: impl IntoIterator<Item = Value>) -> Objects {
    objects.0.extend(more);
    objects
}

/// The Application `demo`, which manages the PVC `db/data`.
pub fn application(sync_policy: &Value, is_in_git: bool) -> Value {
    let status = if is_in_git { "Synced" } else { "OutOfSync" };
    let pvc = json!({"kind": "PersistentVolumeClaim", "namespace": "db", "name": "data", "status": status, "requiresPruning": !is_in_git});
    let spec = json!({"destination": {"server": "https://kubernetes.default.svc"}, "syncPolicy": sync_policy});
    let fields = json!({"spec": spec, "status": {"resources": [pvc]}});
    object(
        "argoproj.io/v1alpha1",
        "Application",
        ("argocd", "demo"),
        fields,
    )
}

/// Asserts whether a command needs the override, and that its impact has a text.
#[track_caller]
pub fn assert_explained(objects: &Objects, command: &str, needs_override: bool, text: &str) {
    let explained = objects.explain(command);
    assert_eq!(
        explained["override_required"], needs_override,
        "{command}: {explained}"
    );
    assert!(
        explained["impact"].to_string().contains(text),
        "{command}: {explained}"
    );
}

/// Runs the program without a terminal and without a cluster, with one approved pattern.
fn run_approved(pattern: &str, arguments: &[&str]) -> Output {
    let home = tempfile::tempdir().unwrap();
    let config = home.path().join("redbutton");
    std::fs::create_dir(&config).unwrap();
    std::fs::write(config.join("approved.txt"), pattern).unwrap();
    Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(arguments)
        .envs(["HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"].map(|name| (name, home.path())))
        .env("PATH", home.path())
        .env_remove("KUBECONFIG")
        .env_remove("KUBERNETES_SERVICE_HOST")
        .stdin(Stdio::null())
        .output()
        .unwrap()
}

#[test]
fn an_approved_command_that_a_shell_expands_is_explained_as_asked() {
    let verdict = |command| {
        let arguments = ["run", "--explain", "-o", "json", "--", command];
        let output = run_approved("git add *", &arguments);
        serde_json::from_slice::<Value>(&output.stdout).unwrap()["verdict"].clone()
    };
    assert_eq!(verdict("git add README.md"), "allowed");
    assert_eq!(verdict("git add $FILE"), "ask");
}

#[test]
fn changing_an_application_with_auto_sync_is_a_sync() {
    let automated = with(volume(), [application(&json!({"automated": {}}), false)]);
    for flags in [
        "--auto-prune",
        "--sync-policy automated --auto-prune",
        "--path other",
    ] {
        let command = format!("argocd app set demo {flags}");
        assert_explained(&automated, &command, true, "PVC db/data");
    }
    let patch = r#"kubectl patch application demo -n argocd -p '{"spec":{"source":{"path":"x"}}}'"#;
    assert_explained(&automated, patch, true, "PVC db/data");
    assert_explained(
        &automated,
        "argocd app set demo --revision-history-limit 5",
        false,
        "",
    );
    let manual = with(volume(), [application(&json!({}), false)]);
    assert_explained(&manual, "argocd app set demo --path other", false, "");
    assert_explained(
        &manual,
        "argocd app set demo --path other --sync-policy auto",
        true,
        "PVC db/data",
    );
}

#[test]
fn helm_reaches_the_pvcs_of_its_release() {
    let of_release = |name: &str| {
        let meta = json!({"metadata": {"annotations": {"meta.helm.sh/release-name": name}}});
        volume().patch("PersistentVolumeClaim", meta)
    };
    for command in ["helm upgrade x ./chart -n db", "helm -n db rollback x 1"] {
        assert_explained(&of_release("x"), command, true, "can delete 1 PVC: db/data");
        assert_explained(&volume(), command, false, "not known whether");
        assert_explained(&of_release("other"), command, false, "");
        let saved = with(of_release("x"), [snapshot("copy", NOW)]);
        assert_explained(&saved, command, false, "PVC db/data: backup proven");
    }
    assert_explained(&volume(), "helm upgrade x ./chart -n web", false, "");
    assert_explained(
        &volume(),
        "helm upgrade x ./chart -n db --dry-run",
        false,
        "",
    );
    for elsewhere in [
        "helm upgrade x ./c --kube-context b",
        "ssh host helm upgrade x ./c",
    ] {
        assert_explained(&volume(), elsewhere, true, "cannot be checked");
    }
}

#[test]
fn a_forced_apply_needs_the_override() {
    assert_explained(
        &volume(),
        "kubectl apply --force -f pvc.yaml",
        true,
        "db/data",
    );
    assert_explained(
        &volume(),
        "kubectl apply --server-side --force-conflicts -f pvc.yaml",
        false,
        "",
    );
}

#[test]
fn a_reclaim_policy_deletes_the_data_of_a_released_pv() {
    let pv = |phase: &str| {
        let spec = json!({"persistentVolumeReclaimPolicy": "Retain", "claimRef": {"namespace": "db", "name": "data"}});
        volume().patch(
            "PersistentVolume",
            json!({"spec": spec, "status": {"phase": phase}}),
        )
    };
    let command = format!("kubectl patch pv pv-data {DELETE_POLICY}");
    assert_explained(&pv("Released"), &command, true, "PV pv-data is Released");
    assert_explained(&pv("Bound"), &command, true, "without Retain on PV pv-data");
}

#[test]
fn an_approval_does_not_cover_a_command_that_reaches_data() {
    let dump = with(volume(), [application(&json!({}), false)]).write();
    let verdict = |command: &str| {
        let dump = dump.path().to_str().unwrap();
        let arguments = [
            "--dump",
            dump,
            "run",
            "--explain",
            "--impact",
            "-o",
            "json",
            "--",
            command,
        ];
        let output = run_approved("argocd app set *", &arguments);
        serde_json::from_slice::<Value>(&output.stdout).unwrap()["verdict"].clone()
    };
    assert_eq!(
        verdict("argocd app set demo --revision-history-limit 5"),
        "allowed"
    );
    assert_eq!(
        verdict("argocd app set demo --sync-policy automated --auto-prune"),
        "ask"
    );
}

#[test]
fn an_approved_command_does_not_run_if_its_reach_cannot_be_read() {
    for (pattern, command) in [
        ("helm upgrade *", "helm upgrade x ./chart"),
        ("git push *", "git push origin main"),
        ("kubectl replace *", "kubectl replace -k overlay"),
    ] {
        let output = run_approved(pattern, &["run", "--", command]);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(stderr.contains("which no approval covers"), "{stderr}");
        assert_eq!(output.status.code(), Some(2));
    }
}

#[test]
fn read_only_mode_refuses_a_refresh_and_a_dry_run_sync() {
    for command in [
        "argocd app sync demo --dry-run",
        "argocd app get demo --refresh",
        "argocd app diff demo --hard-refresh",
    ] {
        let output = run_approved("", &["--read-only", "run", "--", command]);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(stderr.contains("read-only: "), "{command}: {stderr}");
        assert_eq!(volume().explain(command)["tier"], "nudge");
    }
    assert_eq!(volume().explain("argocd app get demo")["tier"], "observe");
}

#[test]
fn deleting_the_only_snapshot_needs_the_override() {
    let command = "kubectl delete volumesnapshot copy -n db";
    let saved = || with(volume(), [snapshot("copy", NOW)]);
    assert_explained(&saved(), command, true, "PVC db/data loses its only backup");
    let gone = || {
        saved().patch(
            "PersistentVolumeClaim",
            json!({"metadata": {"name": "other"}}),
        )
    };
    assert_explained(&gone(), command, true, "PVC db/data no longer exists");
    assert_explained(
        &gone(),
        "kubectl delete ns db",
        true,
        "last copy of its data",
    );
    assert_explained(&with(gone(), [snapshot("second", NOW)]), command, false, "");
    let both = with(gone(), [snapshot("second", NOW)]);
    assert_explained(
        &both,
        "kubectl delete volumesnapshot --all -n db",
        true,
        "last copy",
    );
    let spec = json!({"deletionPolicy": "Retain", "volumeSnapshotRef": {"namespace": "db", "name": "copy"}});
    let retained = gone().add(
        "snapshot.storage.k8s.io/v1",
        "VolumeSnapshotContent",
        "/content",
        json!({"spec": spec}),
    );
    assert_explained(&retained, command, false, "");
}

#[test]
fn deleting_the_only_velero_backup_of_a_deleted_pvc_needs_the_override() {
    let completed = json!({"phase": "Completed", "completionTimestamp": NOW});
    let upload = json!({"metadata": {"labels": {"velero.io/backup-name": "daily"}}, "spec": {"sourceNamespace": "db", "sourcePVC": "old"}, "status": completed});
    let objects = volume()
        .add(
            "velero.io/v1",
            "Backup",
            "velero/daily",
            json!({"status": completed}),
        )
        .add("velero.io/v2alpha1", "DataUpload", "velero/upload", upload);
    for command in [
        "kubectl delete backup daily -n velero",
        "velero backup delete daily",
    ] {
        assert_explained(&objects, command, true, "PVC db/old no longer exists");
    }
}

#[test]
fn an_unknown_effect_on_several_applications_is_stated_once() {
    let mut first = application(&json!({"automated": {"prune": true}}), true);
    first["spec"]["source"] = json!({"repoURL": "https://git.example/lab.git", "path": "demo"});
    let mut second = first.clone();
    second["metadata"]["name"] = json!("other");
    second["metadata"]["uid"] = json!("other");
    second["status"]["resources"][0]["name"] = json!("logs");
    let objects = with(with(volume(), claim("logs")), [first, second]);
    let explained = objects.explain("git commit -am x && git push");
    let impact = explained["impact"].to_string();
    assert_eq!(impact.matches("data is at risk").count(), 1, "{impact}");
    assert!(
        impact.contains("2 applications") && impact.contains("logs"),
        "{impact}"
    );
    assert_eq!(explained["override_required"], true);
}
