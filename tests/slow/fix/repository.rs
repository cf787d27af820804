//! A temporary checkout with a bare remote, a dump that it was deployed to, and a home directory.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use serde_json::{Value, json};

use crate::common::{run::Run, skip::is_installed, system::search_path};

/// The `repoURL` of the Applications. The checkout rewrites it to the bare remote.
pub const URL: &str = "https://git.example.com/lab/gitops.git";

pub struct Repository {
    folder: tempfile::TempDir,
}

impl Repository {
    /// Commits these files on `main` and pushes them. Returns `None` if git is not installed.
    pub fn with_files(files: &[(&str, &str)]) -> Option<Self> {
        if !is_installed("git") {
            return None;
        }
        let repository = Self {
            folder: tempfile::tempdir().unwrap(),
        };
        for name in ["checkout", "dump"] {
            fs::create_dir(repository.path(name)).unwrap();
        }
        let remote = repository.path("remote.git").display().to_string();
        repository.git(&["init", "--bare", "--initial-branch=main", &remote]);
        repository.git(&["init", "--initial-branch=main"]);
        repository.git(&["config", "user.name", "Test"]);
        repository.git(&["config", "user.email", "test@example.com"]);
        repository.git(&["config", &format!("url.{remote}.insteadOf"), URL]);
        repository.git(&["remote", "add", "origin", URL]);
        for (file, text) in files {
            repository.write(file, text);
        }
        repository.commit_all("Add the manifests");
        repository.git(&["push", "--set-upstream", "origin", "main"]);
        Some(repository)
    }

    /// A path in the temporary directory, which is also the home directory.
    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn checkout(&self) -> PathBuf {
        self.path("checkout")
    }

    pub fn read(&self, file: &str) -> String {
        fs::read_to_string(self.checkout().join(file)).unwrap()
    }

    pub fn write(&self, file: &str, text: &str) {
        let path = self.checkout().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    pub fn commit_all(&self, message: &str) {
        self.git(&["add", "--all"]);
        self.git(&["commit", "-m", message]);
    }

    /// Runs git in the checkout, expects it to succeed, and returns its output.
    #[track_caller]
    pub fn git(&self, args: &[&str]) -> String {
        let mut git = self.isolated("git");
        let run = Run::of(git.current_dir(self.checkout()).args(args));
        assert_eq!(run.code, 0, "git {args:?}: {}", run.stderr);
        run.stdout.trim_end().to_owned()
    }

    /// Applies a diff with `git apply`.
    #[track_caller]
    pub fn apply(&self, diff: &str) {
        let file = self.path("fix.diff");
        fs::write(&file, diff).unwrap();
        self.git(&["apply", file.to_str().unwrap()]);
    }

    /// An Application `argocd/NAME` that has deployed `path` at the current commit. It lists the
    /// `managed` objects as its resources.
    pub fn application(&self, name: &str, path: &str, managed: &[&Value]) -> Value {
        let resources = managed.iter().map(|object| {
            let api_version = object["apiVersion"].as_str().unwrap();
            let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
            let metadata = &object["metadata"];
            json!({"group": group, "version": version, "kind": object["kind"], "status": "Synced",
                "namespace": metadata["namespace"], "name": metadata["name"]})
        });
        let namespace = managed
            .first()
            .map(|object| &object["metadata"]["namespace"]);
        json!({
            "apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
            "metadata": {"name": name, "namespace": "argocd"},
            "spec": {
                "project": "default",
                "source": {"repoURL": URL, "path": path, "targetRevision": "main"},
                "destination": {"server": "https://kubernetes.default.svc", "namespace": namespace},
            },
            "status": {
                "sync": {"status": "Synced", "revision": self.git(&["rev-parse", "HEAD"])},
                "health": {"status": "Healthy"},
                "resources": resources.collect::<Vec<_>>(),
            },
        })
    }

    /// Replaces the objects of the dump.
    pub fn dump(&self, objects: &[&Value]) {
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects});
        fs::write(self.path("dump/objects.json"), list.to_string()).unwrap();
    }

    /// The program, with the temporary directory as its home.
    pub fn redbutton(&self) -> Command {
        self.isolated(env!("CARGO_BIN_EXE_redbutton"))
    }

    /// `redbutton fix` for the dump, without `--repo`.
    pub fn fix_command(&self, args: &[&str]) -> Command {
        let mut command = self.redbutton();
        command.arg("fix").args(args);
        command.arg("--dump").arg(self.path("dump"));
        command
    }

    /// Runs `redbutton fix` for the dump and the checkout.
    pub fn fix(&self, args: &[&str]) -> Run {
        Run::of(self.fix_command(args).arg("--repo").arg(self.checkout()))
    }

    pub fn isolated(&self, program: impl AsRef<Path>) -> Command {
        let mut command = Command::new(program.as_ref());
        command
            .env_clear()
            .env("PATH", search_path())
            .env("HOME", self.folder.path())
            .env("GIT_CONFIG_NOSYSTEM", "1");
        command
    }
}
