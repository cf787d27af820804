//! The whole loop in the simulated lab: fix, commit, push, sync, and the incident closes.

use std::{
    fs,
    io::{BufRead, BufReader},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Instant,
};

use serde_json::Value;

use crate::common::{pty::TIMEOUT, run::Run, skip::is_installed, system::search_path};

pub(super) const PROGRAM: &str = env!("CARGO_BIN_EXE_redbutton");
const WORKER: &str = "apps/nautobot/base/nautobot-worker-deployment.yaml";

fn serve(dir: &Path, faults: &str) -> Command {
    let mut command = Command::new(PROGRAM);
    command
        .args(["lab", "serve", "--git", "--fault", faults, "--dir"])
        .arg(dir)
        .env("HOME", dir)
        .stdout(Stdio::piped());
    command
}

/// `lab serve --git`, for a user whose Git settings would fail every commit and divert every push.
pub struct Lab {
    pub home: tempfile::TempDir,
    server: Child,
}

impl Drop for Lab {
    fn drop(&mut self) {
        self.server.kill().ok();
        self.server.wait().ok();
    }
}

impl Lab {
    pub fn start(faults: &str) -> Option<Self> {
        if !is_installed("git") {
            return None;
        }
        let home = tempfile::tempdir().unwrap();
        for hook in ["pre-commit", "pre-push", "pre-receive"] {
            let file = home.path().join(hook);
            fs::write(&file, "#!/bin/sh\nexit 1\n").unwrap();
            fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).unwrap();
        }
        let dir = home.path().display();
        let settings = format!(
            "[core]\nhooksPath = {dir}\n[commit]\ngpgSign = true\n[gpg]\nprogram = false\n\
             [url \"{dir}/elsewhere\"]\npushInsteadOf = file://\n"
        );
        fs::write(home.path().join(".gitconfig"), settings).unwrap();
        let server = serve(home.path(), faults).spawn().unwrap();
        let mut lab = Self { home, server };
        lab.wait_until_ready();
        Some(lab)
    }

    fn restart(&mut self, faults: &str) {
        self.server.kill().unwrap();
        self.server.wait().unwrap();
        self.server = serve(self.home.path(), faults).spawn().unwrap();
        self.wait_until_ready();
    }

    fn wait_until_ready(&mut self) {
        let mut lines = BufReader::new(self.server.stdout.take().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap().starts_with("checkout: ")));
    }

    pub fn checkout(&self) -> PathBuf {
        self.home.path().join("checkout")
    }

    /// A program in the checkout, which finds the lab.
    pub fn command(&self, program: &str) -> Command {
        let home = self.home.path();
        let mut command = Command::new(program);
        command
            .current_dir(self.checkout())
            .env_clear()
            .env("PATH", search_path())
            .env("HOME", home)
            .env("KUBECONFIG", home.join("kubeconfig"))
            .env("REDBUTTON_CONFIG", home.join("config.toml"));
        command
    }

    pub fn run(&self, program: &str, args: &[&str]) -> Run {
        Run::of(self.command(program).args(args))
    }

    #[track_caller]
    pub fn succeed(&self, program: &str, args: &[&str]) -> Run {
        let run = self.run(program, args);
        assert_eq!(run.code, 0, "{args:?}: {run:?}");
        run
    }

    fn edit_and_push(&self, file: &str, from: &str, to: &str) {
        let path = self.checkout().join(file);
        let text = fs::read_to_string(&path).unwrap();
        assert!(text.contains(from), "{text}");
        fs::write(path, text.replace(from, to)).unwrap();
        self.succeed("git", &["commit", "--all", "-m", "Edit"]);
        self.succeed("git", &["push"]);
    }

    /// Diagnoses the cluster until its incidents, as JSON text, meet the condition.
    #[track_caller]
    fn wait_for_incidents(&self, condition: impl Fn(&str) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let run = self.run(PROGRAM, &["diagnose", "-o", "json"]);
            let incidents = serde_json::from_str::<Value>(&run.stdout).unwrap()["incidents"].take();
            if condition(&incidents.to_string()) {
                return;
            }
            assert!(Instant::now() < deadline, "{incidents:#}");
        }
    }
}

#[test]
fn each_pushed_fix_closes_its_own_incident() {
    let Some(lab) = Lab::start("oom,node-selector,home-denied,crd-too-long") else {
        return;
    };
    let mut open = vec![
        ("deploy/nautobot/nautobot-worker", "nautobot-worker"),
        ("app/external-secrets", "crd-annotation-too-long"),
        ("deploy/external-secrets/bitwarden-cli", "bitwarden-cli"),
        ("deploy/media/tdarr", "tdarr"),
    ];
    lab.wait_for_incidents(|all| open.iter().all(|(_, sign)| all.contains(sign)));
    while let Some((subject, sign)) = open.pop() {
        let mut arguments = vec!["fix", subject, "--commit", "-o", "json"];
        if sign == "tdarr" {
            let default = lab.run(PROGRAM, &arguments);
            assert!(
                default.code == 1 && default.stdout.contains("empties nodeSelector"),
                "{default:?}"
            );
            arguments.extend(["--choice", "1"]);
        }
        let run = lab.succeed(PROGRAM, &arguments);
        let report: Value = serde_json::from_str(&run.stdout).unwrap();
        let mut checks = report["fix"]["checks"].as_array().unwrap().iter();
        let dry_run = checks.find(|check| check["name"].to_string().contains("dry run"));
        assert_eq!(dry_run.unwrap()["ran"], true, "{report:#}");
        lab.succeed("git", &["push"]);
        lab.wait_for_incidents(|all| {
            !all.contains(sign) && open.iter().all(|(_, sign)| all.contains(sign))
        });
    }
}

#[test]
fn the_drivers_new_tag_binds_the_pending_pvc() {
    const PVC: &str = "pvc/nautobot/nautobot-media";
    let Some(lab) = Lab::start("csi-api-mismatch") else {
        return;
    };
    lab.wait_for_incidents(|all| {
        all.contains("provisioner-api-version-mismatch") && all.contains("nautobot-media")
    });
    let run = lab.succeed(PROGRAM, &["fix", PVC, "--commit"]);
    assert!(run.stdout.contains("democratic-csi:next"), "{run:?}");
    lab.succeed("git", &["push"]);
    lab.wait_for_incidents(|all| all == "[]");
    lab.succeed(PROGRAM, &["diagnose", PVC]);
}

#[test]
fn the_fault_follows_the_manifest() {
    let Some(lab) = Lab::start("oom") else {
        return;
    };
    lab.wait_for_incidents(|all| all.contains("300Mi") && !all.contains("OutOfSync"));
    lab.edit_and_push(WORKER, "memory: 300Mi", "memory: 320Mi");
    lab.wait_for_incidents(|all| all.contains("320Mi"));
    lab.edit_and_push(WORKER, "memory: 320Mi", "memory: 1Gi");
    lab.wait_for_incidents(|all| !all.contains("nautobot"));
    lab.edit_and_push(WORKER, "memory: 1Gi", "memory: 200Mi");
    lab.wait_for_incidents(|all| all.contains("200Mi"));
    lab.edit_and_push(WORKER, "kind: Deployment", "kind: [");
    lab.wait_for_incidents(|all| all.contains(WORKER));
}

#[test]
fn the_demo_has_a_repository_if_git_is_installed_and_leaves_nothing_behind() {
    let home = tempfile::tempdir().unwrap();
    let temporary = tempfile::tempdir().unwrap();
    let demo = |args: &[&str]| {
        let mut command = Command::new(PROGRAM);
        command.arg("--demo").args(args).env_clear();
        command
            .env("HOME", home.path())
            .env("TMPDIR", temporary.path());
        command
    };
    let run = Run::of(demo(&["diagnose"]).env("PATH", home.path()));
    assert!(run.stdout.contains("nautobot-worker"), "{run:?}");
    assert_eq!(run.stderr, "");
    if is_installed("git") {
        let mut fix = demo(&["fix", "deploy/nautobot/nautobot-worker"]);
        let run = Run::of(fix.env("PATH", search_path()));
        assert!(run.stdout.contains(&format!("+++ b/{WORKER}")), "{run:?}");
    }
    assert_eq!(fs::read_dir(temporary.path()).unwrap().count(), 0);
}

#[test]
fn a_push_that_deletes_nothing_needs_only_the_flag() {
    let Some(lab) = Lab::start("oom").filter(|_| is_installed("kustomize")) else {
        return;
    };
    let run = lab.succeed(
        PROGRAM,
        &["fix", "deploy/nautobot/nautobot-worker", "--push"],
    );
    for expected in ["app nautobot syncs this automatically", WORKER, "pushed "] {
        assert!(run.stderr.contains(expected), "{run:?}");
    }
    assert_eq!(run.stderr.matches("syncs this").count(), 1, "{run:?}");
    lab.wait_for_incidents(|all| !all.contains("nautobot"));
}

#[test]
fn the_flag_does_not_confirm_a_push_that_breaks_another_application() {
    let Some(lab) = Lab::start("oom") else {
        return;
    };
    lab.succeed("git", &["rm", "-r", "--quiet", "apps/forgejo"]);
    lab.succeed("git", &["commit", "-m", "Tidy up"]);
    let before = lab.succeed("git", &["ls-remote", "origin"]).stdout;
    let run = lab.run(
        PROGRAM,
        &["fix", "deploy/nautobot/nautobot-worker", "--push"],
    );
    assert_eq!(run.code, 1, "{run:?}");
    for expected in [
        "It deletes apps/forgejo/",
        "forgejo does not build",
        "nothing was pushed",
    ] {
        assert!(run.stderr.contains(expected), "{run:?}");
    }
    assert_eq!(lab.succeed("git", &["ls-remote", "origin"]).stdout, before);
}

#[test]
fn the_demo_writes_nothing_to_the_home_or_the_working_directory() {
    let home = tempfile::tempdir().unwrap();
    // the checkout that the demo's profile names
    let checkout = home.path().join("wow-ocp");
    fs::create_dir(&checkout).unwrap();
    for (line, code) in [
        ("new app shop --image example.com/shop:1 --port 80", 0),
        (
            "new app shop --image example.com/shop:1 --port 80 --repo .",
            64,
        ),
        ("fix deploy/nautobot/nautobot-worker --write --repo .", 64),
        ("journal add Task Description", 0),
        ("config init --force", 0),
        ("run -- true", 0),
    ] {
        let mut command = Command::new(PROGRAM);
        command.arg("--demo").args(line.split(' ')).env_clear();
        command.env("PATH", search_path());
        let run = Run::of(command.env("HOME", home.path()).current_dir(&checkout));
        assert_eq!(run.code, code, "{line}: {run:?}");
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 1, "{line}");
        assert_eq!(fs::read_dir(&checkout).unwrap().count(), 0, "{line}");
    }
}

#[test]
fn the_lab_starts_again_and_keeps_the_earlier_work() {
    let Some(mut lab) = Lab::start("oom") else {
        return;
    };
    lab.edit_and_push(WORKER, "memory: 300Mi", "memory: 1Gi");
    fs::write(lab.checkout().join("notes"), "mine").unwrap();
    let second = Run::of(&mut serve(lab.home.path(), "oom"));
    assert!(
        second.stderr.contains("another lab is running"),
        "{second:?}"
    );

    lab.restart("oom");
    lab.restart("oom");
    let notes = lab.home.path().join("previous-1/checkout/notes");
    assert_eq!(fs::read_to_string(notes).unwrap(), "mine");
    let kept = "../previous-1/checkout";
    lab.succeed("git", &["-C", kept, "fetch"]);
    let log = lab.succeed("git", &["-C", kept, "log", "--format=%s", "origin/main"]);
    assert!(log.stdout.starts_with("Edit\n"), "{log:?}");
    lab.edit_and_push(WORKER, "memory: 300Mi", "memory: 320Mi");
    lab.wait_for_incidents(|all| all.contains("320Mi"));
}

#[test]
fn the_lab_leaves_the_users_own_files_where_they_are() {
    if !is_installed("git") {
        return;
    }
    for name in ["checkout/notes", "origin.git", "kubeconfig", "config.toml"] {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, "mine").unwrap();
        let run = Run::of(&mut serve(dir.path(), "oom"));
        assert!(
            run.code == 64 && run.stderr.contains("move it away"),
            "{run:?}"
        );
        assert_eq!(fs::read_to_string(file).unwrap(), "mine");
    }
}

#[test]
fn a_revert_of_a_pruned_pvc_is_not_green() {
    const KUSTOMIZATION: &str = "apps/forgejo/base/kustomization.yaml";
    let Some(lab) = Lab::start("none") else {
        return;
    };
    if !is_installed("kustomize") {
        return;
    }
    lab.edit_and_push(KUSTOMIZATION, "- forgejo-data-pvc.yaml", "# no PVC");
    lab.wait_for_incidents(|incidents| incidents.contains("forgejo-data"));
    lab.succeed("git", &["revert", "--no-edit", "HEAD"]);
    let run = lab.run(PROGRAM, &["check"]);
    let advice = "First run `redbutton volumes keep forgejo/forgejo-data`";
    assert!(run.code == 1 && run.stdout.contains(advice), "{run:?}");
}

#[test]
fn invalid_yaml_gets_a_patch() {
    let Some(lab) = Lab::start("oom") else {
        return;
    };
    lab.wait_for_incidents(|all| all.contains("300Mi") && !all.contains("OutOfSync"));
    lab.edit_and_push(WORKER, "kind: Deployment", "kind: [");
    lab.wait_for_incidents(|all| all.contains(WORKER));
    let run = lab.succeed(PROGRAM, &["fix", "app/nautobot"]);
    assert!(
        run.stdout.contains("-kind: [\n+kind: Deployment"),
        "{run:?}"
    );
}
