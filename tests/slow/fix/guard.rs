//! `init` puts the guard into the lab's repository, or says why not and leaves the checkout as it was.

use std::{fs, os::unix::fs::PermissionsExt, time::Instant};

use serde_json::json;

use super::lab::{Lab, PROGRAM};
use crate::{
    common::{
        lines::flat,
        pty::{Screen, TIMEOUT, program},
        skip::is_installed,
    },
    support::init::answer_only,
};

const FILE: &str = "redbutton-guard.yaml";
const APPLICATIONS: &str = "applications.argoproj.io";

fn start() -> Option<Lab> {
    Lab::start("oom").filter(|_| is_installed("kubectl"))
}

fn create(lab: &Lab, object: &serde_json::Value) {
    let file = lab.home.path().join("object.json");
    fs::write(&file, object.to_string()).unwrap();
    let file = file.to_str().unwrap();
    lab.succeed("kubectl", &["create", "--validate=false", "-f", file]);
}

/// OpenShift GitOps has no such permission by default.
fn permit_argo_cd(lab: &Lab) {
    let version = "rbac.authorization.k8s.io/v1";
    let metadata = json!({"name": "gitops-admin"});
    let rules = json!([{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"]}]);
    create(
        lab,
        &json!({"apiVersion": version, "kind": "ClusterRole", "metadata": metadata, "rules": rules}),
    );
    create(
        lab,
        &json!({
            "apiVersion": version, "kind": "ClusterRoleBinding", "metadata": metadata,
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "gitops-admin"},
            "subjects": [{"kind": "ServiceAccount", "namespace": "openshift-gitops", "name": "openshift-gitops-application-controller"}],
        }),
    );
}

fn set_project(lab: &Lab, kind: &str) {
    let namespace = "openshift-gitops";
    lab.run(
        "kubectl",
        &[
            "delete",
            "appprojects.argoproj.io",
            "default",
            "-n",
            namespace,
        ],
    );
    create(
        lab,
        &json!({
            "apiVersion": "argoproj.io/v1alpha1", "kind": "AppProject",
            "metadata": {"name": "default", "namespace": namespace},
            "spec": {"clusterResourceWhitelist": [{"group": "*", "kind": kind}]},
        }),
    );
}

/// Runs `init` on a cluster without the guard, and agrees to its one question on volumes.
fn init(lab: &Lab) -> String {
    lab.run(PROGRAM, &["volumes", "guard", "--remove", "--yes"]);
    let home = lab.home.path();
    let mut command = program(&["init"], home, Some(&home.join("kubeconfig")));
    command.cwd(lab.checkout());
    command.env("REDBUTTON_CONFIG", home.join("config.toml"));
    command.env("XDG_STATE_HOME", home.join(".local/state"));
    let answers = [("Keep them?", ""), ("Install the guard?", "")];
    flat(&answer_only(&mut Screen::spawn(command), &answers))
}

/// The commits of the checkout and of its remote, and the uncommitted work.
fn git_state(lab: &Lab) -> [String; 4] {
    let commands: [&[&str]; 4] = [
        &["rev-parse", "HEAD"],
        &["ls-remote", "origin"],
        &["status", "--porcelain"],
        &["diff", "HEAD"],
    ];
    commands.map(|args| lab.succeed("git", args).stdout)
}

#[track_caller]
fn assert_not_placed(lab: &Lab, reason: &str) {
    let before = git_state(lab);
    let printed = init(lab);
    assert!(
        printed.contains("the guard holds, but is not in Git") && printed.contains(reason),
        "{printed}"
    );
    assert_eq!(git_state(lab), before);
}

fn wait_for_applications(lab: &Lab, expected: &str) {
    let deadline = Instant::now() + TIMEOUT;
    let list = ["get", APPLICATIONS, "-A", "-o", "json"];
    while !lab.succeed("kubectl", &list).stdout.contains(expected) {
        assert!(Instant::now() < deadline, "no Application has {expected}");
    }
}

fn stage_other_work(lab: &Lab) {
    fs::write(lab.checkout().join("notes.txt"), "to do\n").unwrap();
    lab.succeed("git", &["add", "notes.txt"]);
}

#[test]
fn it_stays_out_of_git_unless_it_may_be_deployed_and_pushed_alone() {
    let Some(lab) = start() else { return };
    set_project(&lab, "Namespace");
    assert_not_placed(&lab, "may not create validatingadmissionpolicies");
    permit_argo_cd(&lab);
    assert_not_placed(&lab, "AppProject default does not allow");
    set_project(&lab, "*");

    stage_other_work(&lab);
    let hook = lab.home.path().join("refusing/pre-receive");
    fs::create_dir(hook.parent().unwrap()).unwrap();
    fs::write(&hook, "#!/bin/sh\necho the branch is protected\nexit 1\n").unwrap();
    fs::set_permissions(&hook, fs::Permissions::from_mode(0o755)).unwrap();
    let hooks = hook.parent().unwrap().to_str().unwrap();
    lab.succeed(
        "git",
        &["-C", "../origin.git", "config", "core.hooksPath", hooks],
    );
    assert_not_placed(&lab, "the branch is protected");

    lab.succeed("git", &["commit", "-m", "Not ready"]);
    assert_not_placed(&lab, "other changes that would be pushed");
}

#[test]
fn it_is_pushed_updated_and_taken_out() {
    let Some(lab) = start() else { return };
    permit_argo_cd(&lab);
    set_project(&lab, "*");
    stage_other_work(&lab);
    let git = |args: &[&str]| lab.succeed("git", args).stdout;
    let first = git(&["rev-parse", "HEAD"]);

    let printed = init(&lab);
    assert!(printed.contains("the guard is in Git: pushed"), "{printed}");
    assert!(printed.contains("set Retain on 23 PVs"), "{printed}");
    let changed = git(&["diff", "--name-only", first.trim(), "@{upstream}"]);
    let file = changed.lines().find(|file| file.ends_with(FILE)).unwrap();
    let in_git = || git(&["show", &format!("@{{upstream}}:{file}")]);
    assert_eq!(in_git().matches("Prune=false,Delete=false").count(), 6);
    wait_for_applications(&lab, "redbutton-guard-pvcs");

    let config = lab.home.path().join("config.toml");
    let exclusion = "\n[volumes]\nexclude-classes = [\"scratch-disks\"]\n";
    fs::write(&config, fs::read_to_string(&config).unwrap() + exclusion).unwrap();
    for arguments in [
        &["volumes", "guard"][..],
        &["volumes", "guard", "--remove"][..],
    ] {
        let before = git_state(&lab);
        assert_ne!(lab.run(PROGRAM, arguments).code, 0);
        assert_eq!(git_state(&lab), before, "it was not confirmed");
    }
    lab.succeed(PROGRAM, &["volumes", "guard", "--yes"]);
    assert!(in_git().contains("scratch-disks"));
    wait_for_applications(&lab, git(&["rev-parse", "HEAD"]).trim());

    lab.succeed(PROGRAM, &["volumes", "guard", "--remove", "--yes"]);
    assert_eq!(git(&["diff", first.trim(), "@{upstream}"]), "");
    assert_eq!(git(&["status", "--porcelain"]), "A  notes.txt\n");
    let policies = ["get", "validatingadmissionpolicies", "-o", "name"];
    assert_eq!(lab.succeed("kubectl", &policies).stdout, "");
}
