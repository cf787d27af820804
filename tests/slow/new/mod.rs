//! Tests `redbutton new`, and the manifests that `advise` prints.

mod app;
pub mod cases;
mod checkout;
mod conventions;
mod files;
mod layout;
mod permissions;
mod policy;
mod secrets;
mod vm;

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use serde_json::Value;
use tempfile::TempDir;

use crate::common::{lines::flat, system::search_path};

/// The options of an application in the repository that [`application`] and [`set`] name.
const WIKI: &str = "--image registry.example/wiki:3 --repo-url https://git.example/home.git";

const PUBLIC_KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIExample me: #laptop";

/// A home directory without a kubeconfig. Commands run in its `wow-ocp`, the checkout of the
/// `seed-lab` profile. `../key.pub` is an SSH public key, and `../dump` is a dump of the lab.
pub struct Home(TempDir);

impl Home {
    pub fn new() -> Self {
        let home = Self(tempfile::tempdir().unwrap());
        fs::create_dir(home.checkout()).unwrap();
        fs::write(home.0.path().join("key.pub"), format!("{PUBLIC_KEY}\n")).unwrap();
        let dump = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/dump");
        std::os::unix::fs::symlink(dump, home.0.path().join("dump")).unwrap();
        home
    }

    /// Creates a home with these files, whose paths are relative to the checkout.
    pub fn with_files(files: &[(&str, &str)]) -> Self {
        let home = Self::new();
        for (path, text) in files {
            let path = home.checkout().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        home
    }

    pub fn checkout(&self) -> PathBuf {
        self.0.path().join("wow-ocp")
    }

    /// Runs a command line. Returns the exit code, standard output and standard error.
    fn output(&self, line: &str) -> (Option<i32>, String, String) {
        let output = Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(shlex::split(line).unwrap())
            .env_clear()
            .env("HOME", self.0.path())
            .env("PATH", search_path())
            .current_dir(self.checkout())
            .stdin(Stdio::null())
            .output()
            .unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        (
            output.status.code(),
            text(output.stdout),
            text(output.stderr),
        )
    }

    /// Runs a command line that must succeed, and returns its standard output.
    #[track_caller]
    pub fn run(&self, line: &str) -> String {
        let (code, stdout, stderr) = self.output(line);
        assert_eq!(code, Some(0), "{line}: {stdout}{stderr}");
        stdout
    }

    /// Runs a command line that must fail with this code and change no file, and returns the error.
    #[track_caller]
    fn refused(&self, line: &str, expected: i32) -> String {
        let before = self.tree();
        let (code, stdout, stderr) = self.output(line);
        assert_eq!(code, Some(expected), "{line}: {stdout}{stderr}");
        assert_eq!(self.tree(), before, "{line}");
        stderr
    }

    /// Returns every path in the checkout, with the text of those that are files.
    fn tree(&self) -> Vec<(PathBuf, Option<String>)> {
        let pattern = format!("{}/**/*", self.checkout().display());
        let paths = glob::glob(&pattern).unwrap().map(Result::unwrap);
        paths
            .map(|path| (path.clone(), fs::read_to_string(path).ok()))
            .collect()
    }

    /// Runs a command line that must succeed, and returns its output on one line.
    #[track_caller]
    fn said(&self, line: &str) -> String {
        flat(&self.run(line))
    }

    fn has(&self, path: &str) -> bool {
        self.checkout().join(path).exists()
    }

    /// Returns the first object in a file of the checkout.
    #[track_caller]
    fn object(&self, path: &str) -> Value {
        objects(&fs::read_to_string(self.checkout().join(path)).unwrap()).remove(0)
    }
}

/// Returns a Deployment with the fields of `metadata` besides its name.
fn deployment(name: &str, metadata: &str) -> String {
    format!(
        "{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: {name}, {metadata}}}, spec: {{template: {{spec: {{containers: [{{name: main}}]}}}}}}}}\n"
    )
}

/// Returns an Application for a path, with further lines of its spec.
fn application(name: &str, path: &str, more: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {{name: {name}, namespace: argocd}}
spec:
  source: {{repoURL: 'https://git.example/home.git', path: {path}}}
  destination: {{name: in-cluster, namespace: {name}}}
  {more}
"
    )
}

/// Returns an ApplicationSet with one generator, and these templates of the name and the path.
fn set(generator: &str, name: &str, path: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {{name: all, namespace: argocd}}
spec:
  generators: [{generator}]
  template:
    metadata: {{name: '{name}'}}
    spec:
      project: home
      source: {{repoURL: 'https://git.example/home.git', path: '{path}'}}
      destination: {{name: in-cluster, namespace: '{name}'}}
"
    )
}

/// Parses a stream of YAML documents.
pub fn objects(text: &str) -> Vec<Value> {
    let mut bytes = text.as_bytes();
    let documents = serde_saphyr::read::<_, Value>(&mut bytes);
    documents
        .map(|document| document.unwrap_or_else(|err| panic!("{err}\n{text}")))
        .collect()
}
