//! A temporary repository, and the objects that the tests share.

use std::{fs, io::Write, path::Path, process::Command};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{
    domain::edit::{EditOp, FieldEdit, Proposal},
    gitops::{
        Checkouts, Patch, SourceError, Target, locate,
        patch::build::patch_with,
        repository::git,
        source::{rendering::Renderer, target::reference},
    },
    yaml,
};

pub(in crate::gitops) const URL: &str = "https://git.example.com/lab/apps.git";
pub(super) const APP: &str = "spec.template.spec.containers[name=app]";
pub(super) const MEMORY: &str = "spec.template.spec.containers[name=app].resources.limits.memory";
pub(super) const IMAGE: &str = "spec.template.spec.containers[name=app].image";

pub(super) const DEPLOYMENT: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels:
      app: web
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
        - name: proxy
          image: proxy:1
        - name: app
          image: web:1.0
          resources:
            limits:
              memory: 128Mi # measured
";

pub(super) const SERVICE: &str = "\
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector:
    app: wbe
  ports:
    - name: http
      port: 80
";

/// Whether a program is installed. If not, the test is reported as skipped, or fails in CI.
pub(in crate::gitops) fn is_installed(program: &str) -> bool {
    let found = Command::new(program).arg("version").output().is_ok();
    if !found {
        let is_required = std::env::var_os("REDBUTTON_REQUIRE_SERVERS").is_some();
        assert!(!is_required, "{program} is not installed");
        let test = std::thread::current();
        let test = test.name().unwrap_or("test");
        writeln!(
            std::io::stderr(),
            "SKIPPED {test}: {program} is not installed"
        )
        .unwrap();
    }
    found
}

/// Creates a [`Repo`] with these files, or skips the test if git is not installed.
macro_rules! repo {
    ($($file:expr => $contents:expr),* $(,)?) => {
        match $crate::gitops::tests::repo::Repo::new(&[$(($file, &*$contents)),*]) {
            Some(repo) => repo,
            None => return,
        }
    };
}
pub(in crate::gitops) use repo;

/// A repository on the branch `main`, whose remote is [`URL`] in another form.
pub(in crate::gitops) struct Repo(TempDir);

impl Repo {
    pub(in crate::gitops) fn new(files: &[(&str, &str)]) -> Option<Self> {
        let repo = is_installed("git").then(|| Self(TempDir::new().unwrap()))?;
        repo.git(&["init", "--quiet", "--initial-branch=main"]);
        repo.git(&["config", "core.autocrlf", "false"]);
        repo.git(&["remote", "add", "origin", "git@git.example.com:Lab/apps"]);
        for (file, contents) in files {
            repo.write(file, contents);
        }
        repo.commit();
        Some(repo)
    }

    pub(in crate::gitops) fn root(&self) -> &Path {
        self.0.path()
    }

    pub(in crate::gitops) fn git(&self, args: &[&str]) -> String {
        let settings = [
            "user.name=Test",
            "user.email=test@example.com",
            "commit.gpgsign=false",
        ];
        let mut all: Vec<&str> = settings
            .iter()
            .flat_map(|setting| ["-c", setting])
            .collect();
        all.extend(args);
        git::run(self.root(), &all).unwrap().trim().into()
    }

    pub(in crate::gitops) fn write(&self, file: &str, contents: &str) {
        let path = self.root().join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, contents).unwrap();
    }

    pub(in crate::gitops) fn commit(&self) -> String {
        self.git(&["add", "--all"]);
        self.git(&["commit", "--quiet", "--allow-empty", "--message=Change"]);
        self.git(&["rev-parse", "HEAD"])
    }

    pub(in crate::gitops) fn checkouts(&self) -> Checkouts {
        Checkouts {
            explicit: None,
            configured: vec![(String::new(), self.root().into())],
            ..Checkouts::default()
        }
    }

    /// Requires that `git apply`, run in `dir`, gives exactly the patch's files. Then undoes it.
    pub(in crate::gitops) fn assert_applies(&self, patch: &Patch, dir: &str, flags: &[&str]) {
        assert_eq!(self.git(&["status", "--porcelain"]), "");
        let diff = self.root().join(".git/fix.diff");
        fs::write(&diff, patch.diff()).unwrap();
        self.git(&[&["-C", dir, "apply"], flags, &[diff.to_str().unwrap()]].concat());
        for change in &patch.files {
            let written = fs::read_to_string(self.root().join(&change.file));
            assert_eq!(written.unwrap(), change.after);
        }
        self.git(&["stash", "--quiet", "--include-untracked"]);
    }
}

/// A live object and its Application.
pub(super) struct Live {
    pub object: Value,
    pub application: Option<Value>,
}

impl Live {
    /// The manifest in the namespace `prod`, managed by an Application whose path is `path`.
    pub(super) fn new(manifest: &str, path: &str) -> Self {
        let mut object: Value = yaml::value(manifest).unwrap();
        object["metadata"]["namespace"] = "prod".into();
        let application = Some(json!({
            "metadata": {"name": "shop", "namespace": "argocd"},
            "spec": {
                "source": {"repoURL": URL, "path": path, "targetRevision": "main"},
                "destination": {"namespace": "prod"},
            },
        }));
        Self {
            object,
            application,
        }
    }

    pub(super) fn with(mut self, path: &str, value: impl Into<Value>) -> Self {
        set(path, value).apply(&mut self.object).unwrap();
        self
    }

    pub(super) fn with_app(mut self, path: &str, value: impl Into<Value>) -> Self {
        set(path, value)
            .apply(self.application.as_mut().unwrap())
            .unwrap();
        self
    }

    pub(super) fn without_app(self) -> Self {
        Self {
            application: None,
            ..self
        }
    }

    fn as_target<T>(&self, then: impl FnOnce(&Target<'_>) -> T) -> T {
        then(&Target {
            object: &reference(&self.object),
            live: &self.object,
            application: self.application.as_ref(),
            parents: &[],
        })
    }

    /// Returns `file:line`, or the error's message.
    pub(super) fn locate(&self, checkouts: &Checkouts, path: &str) -> String {
        let path = if path.is_empty() {
            Default::default()
        } else {
            path.parse().unwrap()
        };
        match self.as_target(|target| locate(checkouts, target, &path)) {
            Ok(location) => format!("{}:{}", location.file, location.line),
            Err(err) => err.to_string(),
        }
    }

    pub(super) fn patch(
        &self,
        checkouts: &Checkouts,
        edits: &[FieldEdit],
        new_manifest: Option<&Value>,
        renderers: &[Renderer],
    ) -> Result<Patch, SourceError> {
        let proposal = Proposal {
            object: reference(&self.object),
            summary: "Fix it".into(),
            reason: String::new(),
            edits: edits.to_vec(),
            new_manifest: new_manifest.cloned(),
            notes: Vec::new(),
            method: crate::domain::edit::PatchMethod::Trace,
            ends: None,
            alternative: None,
            explains_recreation: false,
            fallbacks: Vec::new(),
            drops: Vec::new(),
            risks: Vec::new(),
            is_guess: false,
            is_chosen: false,
        };
        self.as_target(|target| patch_with(checkouts, target, &proposal, renderers))
    }

    /// Builds a patch without a renderer.
    pub(super) fn try_fix(&self, repo: &Repo, edits: &[FieldEdit]) -> Result<Patch, SourceError> {
        self.patch(&repo.checkouts(), edits, None, &[])
    }

    pub(super) fn error(&self, repo: &Repo, edits: &[FieldEdit]) -> String {
        self.try_fix(repo, edits).unwrap_err().to_string()
    }

    pub(super) fn fix(&self, repo: &Repo, edits: &[FieldEdit]) -> Patch {
        self.fix_adding(repo, edits, None)
    }

    /// Builds a patch that has no blockers and applies. kustomize must agree with reading the files.
    pub(super) fn fix_adding(
        &self,
        repo: &Repo,
        edits: &[FieldEdit],
        new: Option<&Value>,
    ) -> Patch {
        let patch = self.patch(&repo.checkouts(), edits, new, &[]).unwrap();
        assert_eq!(patch.blockers, [""; 0]);
        repo.assert_applies(&patch, ".", &[]);
        if !patch.checks[0].ran && is_installed("kustomize") {
            let checked = self.patch(&repo.checkouts(), edits, new, &[("kustomize", "build")]);
            let checked = checked.unwrap();
            assert!(checked.checks[0].ran, "{:?}", checked.checks);
            assert_eq!(checked.blockers, [""; 0]);
            assert_eq!(checked.files, patch.files);
            let output = checked.rendered.unwrap().to_string().replace(HASH, "");
            assert_eq!(serde_json::from_str::<Value>(&output).ok(), patch.rendered);
        }
        patch
    }
}

/// The hash of the ConfigMap `settings` with the literal `a=b`.
pub(super) const HASH: &str = "-4h2mbtbbt6";

pub(super) fn edit(path: &str, op: EditOp) -> FieldEdit {
    let path = path.parse().unwrap();
    FieldEdit { path, op }
}

pub(super) fn set(path: &str, value: impl Into<Value>) -> FieldEdit {
    edit(path, EditOp::Set(value.into()))
}

/// Returns the file names and the changed lines of a diff, without their indentation.
pub(super) fn changes(patch: &Patch) -> Vec<String> {
    let diff = patch.diff();
    let lines = diff.lines().filter(|line| !line.starts_with("--- "));
    let lines = lines.filter_map(|line| match line.strip_prefix("+++ b/") {
        Some(file) => Some(file.trim().into()),
        None => line
            .starts_with(['+', '-'])
            .then(|| format!("{}{}", &line[..1], line[1..].trim())),
    });
    lines.collect()
}

#[track_caller]
pub(super) fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "{text}");
}
