//! `--dump` on a checkout, whose manifests were never applied.

use std::{fs, process::Command};

use serde_json::{Value, json};

use crate::common::{run::Run, skip::is_installed, system::search_path};

const WEB: &str = "# The shop.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: web
        image: registry.example/web:latest
";

const APP: &str = "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop, namespace: argocd}
spec:
  destination: {name: in-cluster, namespace: shop}
  source: {repoURL: 'https://git.example.com/shop.git', path: shop}
";

pub(super) struct Checkout(tempfile::TempDir);

impl Checkout {
    pub(super) fn of(files: &[(&str, &str)]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = folder.path().join("repo").join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        Self(folder)
    }

    fn run(&self, args: &[&str]) -> Run {
        Run::of(
            Command::new(env!("CARGO_BIN_EXE_redbutton"))
                .args(args)
                .args(["--dump", "repo"])
                .current_dir(self.0.path())
                .env_clear()
                .env("PATH", search_path())
                .env("HOME", self.0.path()),
        )
    }

    pub(super) fn policy(&self) -> (i32, Value) {
        let run = self.run(&["policy", "-o", "json"]);
        (run.code, serde_json::from_str(&run.stdout).unwrap())
    }
}

pub(super) fn findings<'a>(report: &'a Value, id: &str) -> Vec<&'a Value> {
    let all = report["findings"].as_array().unwrap().iter();
    all.filter(|finding| finding["id"] == id).collect()
}

#[test]
fn findings_have_file_and_line_and_live_rules_are_not_checked() {
    let checkout = Checkout::of(&[
        ("shop/web.yaml", WEB),
        ("app.yaml", APP),
        ("ansible/site.yml", "- hosts: {{ group }}: x\n"),
    ]);
    let (code, report) = checkout.policy();
    assert_eq!(code, 1, "{report:#}");
    let finding = findings(&report, "image-latest-tag")[0];
    assert_eq!(
        finding["source"],
        json!({"file": "shop/web.yaml", "line": 18})
    );
    assert_eq!(finding["object"]["namespace"], "shop");
    let mut all = report["findings"].as_array().unwrap().iter();
    assert!(all.all(|finding| finding["source"]["line"].is_u64()));
    assert!(findings(&report, "not-in-git").is_empty());
    assert!(report["not_judged"].to_string().contains("not-in-git"));
    for form in ["text", "markdown"] {
        let text = checkout.run(&["policy", "-o", form]).stdout;
        assert!(text.contains("shop/web.yaml:18"), "{text}");
        assert!(text.contains("need a live cluster"), "{text}");
    }
}

#[test]
fn manifests_raise_no_incident() {
    let checkout = Checkout::of(&[("shop/web.yaml", WEB), ("app.yaml", APP)]);
    for args in [&["report"][..], &["diagnose"], &["diagnose", "pvc/data"]] {
        let run = checkout.run(args);
        assert!(run.stdout.contains("never applied"), "{run:?}");
        assert!(!run.stdout.contains('✖') && run.code != 2, "{run:?}");
    }
}

#[test]
fn objects_from_a_cluster_stay_a_dump() {
    let applied = WEB.replace("{name: data}", "{name: data, uid: a1}");
    let (_, report) = Checkout::of(&[("all.yaml", &applied)]).policy();
    assert_eq!(report["not_judged"], json!([]));
    assert_eq!(report["findings"][0].get("source"), None);
}

#[test]
fn each_overlay_is_checked_and_bases_and_patches_are_not() {
    if !is_installed("kustomize") {
        return;
    }
    let patch = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  template:\n    spec:\n      hostPID: true\n";
    let overlay = |rest: &str| format!("namePrefix: a-\nresources: [../base]\n{rest}\n");
    let checkout = Checkout::of(&[
        ("base/kustomization.yaml", "resources: [web.yaml]"),
        ("base/web.yaml", WEB),
        (
            "dev/kustomization.yaml",
            &overlay("images: [{name: registry.example/web, newTag: '2'}]"),
        ),
        (
            "prod/kustomization.yaml",
            &overlay("patches: [{path: patches/pid.yaml}]"),
        ),
        ("prod/patches/pid.yaml", patch),
    ]);
    let (_, report) = checkout.policy();
    assert!(!report["findings"].to_string().contains(r#""name":"web""#));
    for (id, file, line) in [
        ("image-latest-tag", "base/web.yaml", 18),
        ("host-namespace", "prod/patches/pid.yaml", 7),
    ] {
        let sources: Vec<_> = findings(&report, id)
            .iter()
            .map(|found| &found["source"])
            .collect();
        assert_eq!(
            sources,
            [&json!({"file": file, "line": line, "kustomization": "prod"})]
        );
    }
    assert_eq!(findings(&report, "probe-readiness-missing").len(), 1);
}

#[test]
fn what_cannot_be_rendered_is_named() {
    let checkout = Checkout::of(&[
        (
            "chart/Chart.yaml",
            "{apiVersion: v2, name: a, version: 1.0.0}",
        ),
        (
            "chart/templates/web.yaml",
            "apiVersion: v1\nkind: Pod\n{{- if .Values.a }}\n",
        ),
        (
            "remote/kustomization.yaml",
            "resources: ['https://127.0.0.1:1/base']",
        ),
        ("broken.yaml", "apiVersion: v1\nkind: [Pod\n"),
    ]);
    let (code, report) = checkout.policy();
    let gaps = report["not_judged"].to_string();
    for expected in ["chart: a Helm chart", "remote: ", "broken.yaml: "] {
        assert!(gaps.contains(expected), "{gaps}");
    }
    assert!(!gaps.contains("\"chart/templates/"), "{gaps}");
    assert_eq!((code, &report["findings"]), (3, &json!([])));
}

#[test]
fn scripts_are_not_manifests() {
    let script = "#!/bin/sh\ncat <<END\napiVersion: v1\nkind: Namespace\nmetadata:\n  name: $1\nEND\necho done\n";
    let (_, report) = Checkout::of(&[("shop/web.yaml", WEB), ("bin/create", script)]).policy();
    assert!(!report.to_string().contains("bin/create"), "{report}");
}

#[test]
fn placeholders_and_names_are_not_critical_leaks() {
    let cases = [
        ("API_KEY", "<path:kv/data/shop#key>", "none"),
        ("API_KEY", "Bearer {{ .key }}", "none"),
        ("DB_PASSWORD", "vault:kv/data/shop#db", "none"),
        ("API_KEY", "not-needed", "low"),
        ("API_KEY", "YOUR_OPENAI_KEY_HERE", "low"),
        ("DB_PASSWORD", "changeme", "low"),
        ("GIT_CREDENTIALS_SECRET", "deploy", "low"),
        ("DB_SECRET", "db-credentials", "low"),
        ("DB_PASSWORD", "do-not-tell-anyone", "critical"),
        ("DB_PASSWORD", "<k9Zw4x7Qp>", "critical"),
        ("JWT_SECRET", "my-super-secret", "critical"),
        ("TLS_SECRET", "k9Zw4x7Qp", "critical"),
    ];
    let maps = cases.iter().enumerate().map(|(nth, (key, value, _))| {
        let map = json!({"apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": format!("case-{nth}")}, "data": {*key: value}});
        format!("---\n{map}\n")
    });
    let (_, report) = Checkout::of(&[("maps.yaml", &maps.collect::<String>())]).policy();
    let found = findings(&report, "secret-in-configmap");
    for (nth, (key, value, expected)) in cases.into_iter().enumerate() {
        let name = format!("case-{nth}");
        let finding = found.iter().find(|it| it["object"]["name"] == name);
        let severity = finding.map_or("none", |it| it["severity"].as_str().unwrap());
        assert_eq!(severity, expected, "{key}: {value}");
    }
}

#[test]
fn a_secret_that_a_plugin_fills_in_is_managed() {
    let secret = |name: &str, data: &str| {
        format!("---\napiVersion: v1\nkind: Secret\nmetadata: {{name: {name}}}\n{data}\n")
    };
    let secrets = [
        secret(
            "inline",
            "stringData: {user: shop, token: '<path:kv/data/shop#token>'}",
        ),
        // <token>
        secret("encoded", "data: {token: PHRva2VuPg==}"),
        secret("mixed", "stringData: {user: <user>, password: hunter2}"),
    ];
    let (_, report) = Checkout::of(&[("secrets.yaml", &secrets.concat())]).policy();
    let found = findings(&report, "secret-unmanaged");
    let names: Vec<&Value> = found.iter().map(|it| &it["object"]["name"]).collect();
    assert_eq!(names, [&json!("mixed")]);
}
