//! The command's output, what it changes, and when it refuses.

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use redbutton::internal::journal::{EntryKind, Journal, Record};
use serde_json::{Value, json};

use super::repository::{Repository, URL};
use crate::common::run::Run;

const FILE: &str = "apps/web/service.yaml";
const SERVICE: &str = "\
# The shop's front end
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: shop
spec:
  selector:
    app: wbe  # must match the pods
  ports:
    - port: 80
";

/// The objects of a Service whose selector misses its pod.
pub(super) fn objects() -> [Value; 4] {
    let labels = json!({"app": "web"});
    let pod_spec = json!({"containers": [{"name": "web", "image": "web:1", "ports": [{"containerPort": 80}]}]});
    let metadata = |name: &str| json!({"name": name, "namespace": "shop", "uid": name, "creationTimestamp": "2026-01-01T00:00:00Z"});
    let mut pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata("web-0"), "spec": pod_spec,
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2026-01-02T00:00:00Z"}],
            "containerStatuses": [{"name": "web", "ready": true, "state": {"running": {}}}]}});
    pod["metadata"]["labels"] = labels.clone();
    [
        json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata("web"),
            "spec": {"type": "ClusterIP", "selector": {"app": "wbe"}, "ports": [{"port": 80, "targetPort": 80}]}}),
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata("web"),
            "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod_spec}},
            "status": {"replicas": 1, "readyReplicas": 1, "availableReplicas": 1, "updatedReplicas": 1}}),
        json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}),
        pod,
    ]
}

/// Dumps the objects with one Application for each name, all of which manage the Service.
fn deploy(repository: &Repository, apps: &[&str]) {
    let objects = objects();
    let application = |name: &&str| repository.application(name, "apps/web", &[&objects[0]]);
    let apps: Vec<Value> = apps.iter().map(application).collect();
    repository.dump(&objects.iter().chain(&apps).collect::<Vec<_>>());
}

fn broken() -> Option<Repository> {
    let files = [
        (FILE, SERVICE),
        ("staged.txt", "1\n"),
        ("changed.txt", "1\n"),
    ];
    let repository = Repository::with_files(&files)?;
    deploy(&repository, &["web"]);
    Some(repository)
}

fn fixed() -> String {
    SERVICE.replace("wbe", "web")
}

/// The commit, the index and the working tree.
fn state(repository: &Repository) -> [String; 4] {
    [
        &["rev-parse", "HEAD"][..],
        &["status", "--porcelain"],
        &["diff"],
        &["diff", "--cached"],
    ]
    .map(|args| repository.git(args))
}

fn journal(repository: &Repository) -> Vec<Record> {
    Journal::in_folder(&repository.path(".local/state/redbutton"))
        .entries()
        .unwrap()
}

fn configure(repository: &Repository, config: &str) {
    let folder = repository.path(".config/redbutton");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("config.toml"), config).unwrap();
}

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
}

/// Expects `--write` and `--commit` to exit with 1, to give the reason and to change nothing.
#[track_caller]
fn assert_refused(repository: &Repository, args: &[&str], reason: &str) {
    let before = state(repository);
    for flag in ["--write", "--commit"] {
        let run = repository.fix(&[&["svc/web", flag], args].concat());
        assert!(run.code == 1 && run.stderr.contains(reason), "{run:#?}");
        assert_eq!(state(repository), before);
    }
}

#[test]
fn by_default_it_prints_a_diff_that_git_applies_and_changes_nothing() {
    let Some(repository) = broken() else { return };
    let before = state(&repository);
    let run = repository.fix(&["svc/web"]);
    assert_eq!(run.code, 0, "{run:#?}");
    for expected in [
        "Why:",
        "apps/web/service.yaml:9",
        "Not run: server-side dry run: this is a dump",
    ] {
        assert!(run.stderr.contains(expected), "{run:#?}");
    }
    assert_eq!(state(&repository), before);
    assert_eq!(journal(&repository), []);
    repository.apply(&run.stdout);
    assert_eq!(repository.read(FILE), fixed());
}

#[test]
fn the_diff_in_json_applies_with_secrets_and_their_look_alikes_beside_the_change() {
    for neighbour in [
        "password: CANARYf1",
        "key: auth0ClientSecret",
        "secretKey: API_KEY",
    ] {
        let service = SERVICE.replace("spec:", &format!("  annotations:\n    {neighbour}\nspec:"));
        let Some(repository) = Repository::with_files(&[(FILE, service.as_str())]) else {
            return;
        };
        deploy(&repository, &["web"]);
        let run = repository.fix(&["svc/web", "-o", "json"]);
        assert!(run.code == 0 && !run.stdout.contains("CANARY"), "{run:#?}");
        let report: Value = serde_json::from_str(&run.stdout).unwrap();
        repository.apply(report["fix"]["diff"].as_str().unwrap());
        assert_eq!(repository.read(FILE), service.replace("wbe", "web"));
    }
}

#[test]
fn json_has_the_patch_or_the_reason() {
    let Some(repository) = broken() else { return };
    let report = |args: &[&str]| {
        let run = repository.fix(&[args, &["-o", "json"]].concat());
        (
            run.code,
            serde_json::from_str::<Value>(&run.stdout).unwrap(),
        )
    };
    let (code, committed) = report(&["svc/web", "--commit"]);
    assert_eq!(
        (code, &committed["fix"]["location"]["line"]),
        (0, &json!(9))
    );
    assert_eq!(committed["commit"], repository.git(&["rev-parse", "HEAD"]));
    // Without the Service, the Deployment has findings but no fault.
    repository.dump(&objects().iter().skip(1).collect::<Vec<_>>());
    let (code, listed) = report(&["deploy/web"]);
    assert_eq!((code, &listed["fix"]), (1, &Value::Null));
    assert!(
        listed["error"]
            .as_str()
            .unwrap()
            .contains("choose one with --rule")
    );
    assert!(listed["choices"].as_array().unwrap().len() > 1);
}

#[test]
fn an_unknown_rule_lists_the_findings() {
    let Some(repository) = broken() else { return };
    let run = repository.fix(&["deploy/web", "--rule", "nonsense"]);
    assert_eq!((run.code, &*run.stdout), (1, ""));
    assert!(
        run.stderr.contains("no finding of the rule `nonsense`"),
        "{run:#?}"
    );
    assert!(run.stderr.contains("\n  --rule "), "{run:#?}");
}

#[test]
fn the_checkout_comes_from_the_configuration_or_the_profile() {
    let Some(repository) = broken() else { return };
    let run = || Run::of(&mut repository.fix_command(&["svc/web"]));
    assert_eq!(run().code, 1);
    configure(
        &repository,
        &format!("[[repository]]\nurl = '{URL}'\ncheckout = '~/checkout'\n"),
    );
    assert_eq!(run().code, 0, "{:#?}", run());
    let profile = repository.path("profile.toml");
    fs::write(&profile, "[git]\ncheckout = '~/checkout'\n").unwrap();
    configure(&repository, &format!("profile = '{}'\n", profile.display()));
    assert_eq!(run().code, 0, "{:#?}", run());
}

#[test]
fn the_current_directory_counts_only_if_it_is_a_clone_of_the_repository() {
    let Some(repository) = broken() else { return };
    let inside = repository.checkout().join("notes");
    fs::create_dir(&inside).unwrap();
    let run = || Run::of(repository.fix_command(&["svc/web"]).current_dir(&inside));
    let found = run();
    assert_eq!(found.code, 0, "{found:#?}");
    assert_eq!(found.stdout, repository.fix(&["svc/web"]).stdout);
    assert!(!repository.path(".config/redbutton").exists());

    let moved = format!("[[repository]]\nurl = '{URL}'\ncheckout = '~/moved'\n");
    configure(&repository, &moved);
    let instead = run();
    assert_eq!(instead.stdout, found.stdout);
    let note = "The current directory's checkout is used";
    assert!(instead.stderr.contains(note), "{instead:#?}");

    // A fork has the same files.
    configure(&repository, "");
    let fork = "https://git.example.com/me/gitops.git";
    repository.git(&["remote", "set-url", "origin", fork]);
    let refused = run();
    assert_eq!((refused.code, &*refused.stdout), (1, ""));
    assert!(refused.stderr.contains("no local checkout"), "{refused:#?}");

    let upstream = "git@git.example.com:lab/gitops";
    repository.git(&["remote", "add", "upstream", upstream]);
    assert_eq!(run().stdout, found.stdout);
}

#[test]
fn diagnose_points_to_the_command() {
    let Some(repository) = broken() else { return };
    let mut diagnose = repository.redbutton();
    let run = Run::of(
        diagnose
            .args(["diagnose", "svc/web", "--dump"])
            .arg(repository.path("dump")),
    );
    assert!(
        run.stdout.contains("`redbutton fix svc/shop/web`"),
        "{run:#?}"
    );
}

#[test]
fn write_keeps_the_mode_and_makes_no_commit() {
    let Some(repository) = broken() else { return };
    let path = repository.checkout().join(FILE);
    set_mode(&path, 0o640);
    assert_eq!(repository.fix(&["svc/web", "--write"]).code, 0);
    assert_eq!(repository.read(FILE), fixed());
    assert_eq!(
        fs::metadata(path).unwrap().permissions().mode() & 0o777,
        0o640
    );
    assert_eq!(
        repository.git(&["status", "--porcelain"]),
        format!(" M {FILE}")
    );
}

#[test]
fn commit_takes_only_its_files_is_journalled_and_does_not_push() {
    let Some(repository) = broken() else { return };
    repository.write("staged.txt", "2\n");
    repository.write("changed.txt", "2\n");
    repository.git(&["add", "staged.txt"]);
    let before = state(&repository);
    let remote = repository.git(&["ls-remote"]);
    let run = repository.fix(&["svc/web", "--commit"]);
    assert_eq!(run.code, 0, "{run:#?}");
    assert_eq!(repository.git(&["show", "--name-only", "--format="]), FILE);
    assert_eq!(repository.read(FILE), fixed());
    assert_eq!(state(&repository)[1..], before[1..]);
    assert_eq!(repository.git(&["ls-remote"]), remote);
    let [intent, outcome] = &journal(&repository)[..] else {
        panic!("expected two entries")
    };
    assert_eq!((intent.kind, &intent.id), (EntryKind::Intent, &outcome.id));
    assert!(intent.command.contains("commit") && intent.command.contains(FILE));
    assert!(outcome.result.starts_with("done: committed"), "{outcome:?}");
}

#[test]
fn a_commit_that_a_hook_rejects_restores_the_files() {
    let Some(repository) = broken() else { return };
    repository.write(
        ".git/hooks/pre-commit",
        "#!/bin/sh\necho lint failed\nexit 1\n",
    );
    set_mode(&repository.checkout().join(".git/hooks/pre-commit"), 0o755);
    let before = state(&repository);
    let run = repository.fix(&["svc/web", "--commit"]);
    assert!(
        run.code == 1 && run.stderr.contains("lint failed; the files were restored"),
        "{run:#?}"
    );
    assert_eq!(state(&repository), before);
    assert!(journal(&repository)[1].result.starts_with("failed: "));
}

#[test]
fn a_commit_without_an_identity_restores_the_files() {
    let Some(repository) = broken() else { return };
    repository.git(&["config", "--unset", "user.email"]);
    repository.git(&["config", "user.useConfigOnly", "true"]);
    let before = state(&repository);
    let run = repository.fix(&["svc/web", "--commit"]);
    assert!(
        run.code == 1 && run.stderr.contains("user.email"),
        "{run:#?}"
    );
    assert_eq!(state(&repository), before);
}

#[test]
fn a_dirty_file_is_refused() {
    let Some(repository) = broken() else { return };
    repository.write(FILE, &format!("{SERVICE}# work in progress\n"));
    assert_refused(&repository, &[], "uncommitted changes");
}

#[test]
fn an_outdated_checkout_is_refused() {
    let Some(repository) = broken() else { return };
    repository.write(FILE, &SERVICE.replace("wbe", "old"));
    repository.commit_all("Select other pods");
    assert_refused(&repository, &[], "it is only in the checkout");
}

#[test]
fn an_object_in_two_files_is_refused() {
    let Some(repository) = broken() else { return };
    repository.write("apps/web/copy.yaml", SERVICE);
    repository.commit_all("Copy the Service");
    deploy(&repository, &["web"]);
    assert_refused(&repository, &[], "apps/web/copy.yaml");
}

#[test]
fn an_object_of_two_applications_is_refused() {
    let Some(repository) = broken() else { return };
    deploy(&repository, &["web", "shop"]);
    assert_refused(&repository, &[], "managed by several Applications");
}

#[test]
fn read_only_mode_is_refused_but_prints_the_diff() {
    let Some(repository) = broken() else { return };
    assert_refused(&repository, &["--read-only"], "started with --read-only");
    configure(&repository, "read-only = true\n");
    assert_refused(&repository, &[], "read-only = true");
    assert_eq!(repository.fix(&["svc/web"]).code, 0);
    assert_eq!(journal(&repository), []);
}

#[test]
fn a_raised_tier_is_refused_without_a_terminal() {
    let Some(repository) = broken() else { return };
    configure(
        &repository,
        "[tiers]\n'git.write' = 'destroy'\n'git.commit' = 'destroy'\n",
    );
    assert_refused(&repository, &[], "there is no terminal");
}

#[test]
fn nothing_is_changed_if_the_journal_cannot_be_written() {
    let Some(repository) = broken() else { return };
    fs::create_dir_all(repository.path(".local/state/redbutton/journal.jsonl")).unwrap();
    assert_refused(&repository, &[], "journal.jsonl");
}

#[test]
fn a_missing_git_is_reported() {
    let Some(repository) = broken() else { return };
    let mut command = repository.fix_command(&["svc/web", "--write"]);
    command.arg("--repo").arg(repository.checkout());
    let run = Run::of(command.env("PATH", repository.path("dump")));
    assert!(
        run.code == 1 && run.stderr.contains("git is not installed"),
        "{run:#?}"
    );
    assert_eq!(
        (repository.read(FILE), run.stdout),
        (SERVICE.into(), String::new())
    );
}
