//! A repository with an app of apps and the Application `shop`.

use serde_json::Value;

use crate::{
    common::{run::Run, skip::is_installed},
    fix::repository::{Repository, URL},
};

pub const WEB_FILE: &str = "shop/web.yaml";
pub const WEB: &str = "apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: web
        image: web:1
        args: [serve]
        resources: {limits: {memory: 100Mi}}
        env:
        - {name: MODE, valueFrom: {configMapKeyRef: {name: settings, key: mode}}}
      volumes:
      - {name: scratch, emptyDir: {}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {mode: fast}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
";
pub const PVC: &str = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}\n";
pub const KUSTOMIZATION: &str = "shop/kustomization.yaml";

pub fn application(name: &str, path: &str) -> String {
    format!(
        "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: {name}
  namespace: openshift-gitops
  finalizers: [resources-finalizer.argocd.argoproj.io]
spec:
  source: {{repoURL: '{URL}', path: {path}}}
  destination: {{namespace: shop}}
  syncPolicy: {{automated: {{prune: true}}}}
"
    )
}

/// `more` has further manifests of the shop.
pub fn shop(more: &str) -> Option<Repository> {
    let files = [
        // Without that option, Argo CD refuses to prune the only Application.
        (
            "root.yaml",
            &*application("root", "apps").replace("prune: true", "prune: true, allowEmpty: true"),
        ),
        ("apps/shop.yaml", &application("shop", "shop")),
        ("apps/README", ""),
        (KUSTOMIZATION, "resources:\n- web.yaml\n- more.yaml\n"),
        (WEB_FILE, WEB),
        ("shop/more.yaml", more),
    ];
    Repository::with_files(&files).filter(|_| is_installed("kustomize"))
}

pub fn check(repository: &Repository, arguments: &[&str]) -> Run {
    Run::of(
        repository
            .redbutton()
            .current_dir(repository.checkout())
            .args(["check", "--offline"])
            .args(arguments),
    )
}

#[track_caller]
pub fn replace(repository: &Repository, file: &str, old: &str, new: &str) {
    let text = repository.read(file);
    assert!(text.contains(old), "{file} lacks {old}");
    repository.write(file, &text.replacen(old, new, 1));
}

/// Commits everything, expects the first finding to begin with `start` and to have `part`, and takes the commit back.
#[track_caller]
pub fn assert_first(repository: &Repository, start: &str, part: &str) {
    repository.commit_all("Change");
    let run = check(repository, &["-o", "json"]);
    let report: Value = serde_json::from_str(&run.stdout).expect(&run.stderr);
    let field = |name: &str| report["findings"][0][name].to_string().replace('"', "");
    let first = format!(
        "{} {}:{} {}",
        field("severity"),
        field("file"),
        field("line"),
        field("message")
    );
    assert!(
        first.starts_with(start) && first.contains(part),
        "expected {start} … {part}: {report:#}"
    );
    assert_eq!(run.code == 2, start.starts_with("critical"));
    repository.git(&["reset", "--hard", "origin/main"]);
}

/// Commits and pushes everything, and expects the check to have no objection.
#[track_caller]
pub fn assert_passes(repository: &Repository) -> String {
    repository.commit_all("Change");
    let run = check(repository, &[]);
    assert!(run.code == 0 && run.stdout.lines().count() <= 3, "{run:?}");
    repository.git(&["push"]);
    run.stdout
}

/// Commits everything, expects an exit code and some texts, and takes the commit back. Returns the output.
#[track_caller]
pub fn assert_says(repository: &Repository, code: i32, texts: &[&str]) -> String {
    repository.commit_all("Change");
    let run = check(repository, &[]);
    let has_texts = texts.iter().all(|text| run.stdout.contains(text));
    assert!(
        run.code == code && has_texts,
        "expected {code} and {texts:?}: {run:?}"
    );
    // Only beside the gap of another Application may a push that does not pass have one.
    let may_be_green = code == 0 || texts.iter().any(|text| text.starts_with('●'));
    assert!(may_be_green || !run.stdout.contains('●'), "{run:?}");
    repository.git(&["reset", "--hard", "origin/main"]);
    run.stdout
}

/// Commits and pushes everything without a check.
pub fn publish(repository: &Repository) {
    repository.commit_all("Change");
    repository.git(&["push", "--no-verify"]);
}
