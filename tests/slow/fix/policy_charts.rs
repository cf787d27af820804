//! `policy` on a checkout with charts, env files and large files.

use std::{fs, path::Path, process::Command};

use serde_json::{Value, json};

use super::{
    command::objects,
    repository::Repository,
    unapplied::{Checkout, findings},
};
use crate::{
    common::{
        run::Run,
        skip::{is_installed, skip},
        system::search_path,
    },
    support::charts::{ChartRepository, METADATA},
};

const DEFAULTS: &str = "tag: latest\n";
const TEMPLATE: &str = "apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
spec:
  template:
    spec:
      {{- if .Values.hostPID }}
      hostPID: true
      {{- end }}
      containers:
      - name: app
        image: registry.example/web:{{ .Values.tag }}
---
apiVersion: v1
kind: Pod
metadata: {name: probe, annotations: {helm.sh/hook: test}}
spec: {containers: [{name: probe, image: 'registry.example/probe:latest'}]}
";

fn application(name: &str, sources: &Value) -> String {
    let app = json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
        "metadata": {"name": name, "namespace": "argocd"},
        "spec": {"destination": {"namespace": "shop"}, "sources": sources}});
    serde_saphyr::to_string(&app).unwrap()
}

/// Returns `namespace/name file:line` for each finding of a rule.
fn places(report: &Value, id: &str) -> Vec<String> {
    let place = |finding: &Value| {
        let object = &finding["object"];
        let source = &finding["source"];
        let parts = [&object["namespace"], &object["name"], &source["file"]];
        let [namespace, name, file] = parts.map(|part| part.as_str().unwrap());
        format!("{namespace}/{name} {file}:{}", source["line"])
    };
    findings(report, id).into_iter().map(place).collect()
}

#[test]
fn a_chart_is_checked_with_the_values_of_what_deploys_it() {
    if !is_installed("helm") || !is_installed("kustomize") {
        return;
    }
    let url = "https://git.example.com/shop.git";
    let sources = json!([
        {"repoURL": url, "path": "web", "helm": {"valueFiles": ["$git/prod.yaml"]}},
        {"repoURL": url, "ref": "git"},
    ]);
    let checkout = Checkout::of(&[
        // The Application is itself the output of a chart.
        ("z-apps/Chart.yaml", METADATA),
        ("z-apps/templates/shop.yaml", &application("shop", &sources)),
        ("prod.yaml", "{tag: '2', hostPID: true}"),
        ("web/Chart.yaml", METADATA),
        ("web/values.yaml", DEFAULTS),
        ("web/templates/all.yaml", TEMPLATE),
        ("Alone/Chart.yaml", METADATA),
        ("Alone/values.yaml", DEFAULTS),
        ("Alone/templates/all.yaml", TEMPLATE),
        (
            "listed/kustomization.yaml",
            "helmCharts: [{name: web, valuesInline: {tag: '3'}}]",
        ),
        ("listed/charts/web/Chart.yaml", METADATA),
        ("listed/charts/web/values.yaml", DEFAULTS),
        (
            "listed/charts/web/templates/all.yaml",
            TEMPLATE.split("---").next().unwrap(),
        ),
        (
            "base/Chart.yaml",
            "{apiVersion: v2, name: base, version: 1.0.0, type: library}",
        ),
    ]);
    let (code, report) = checkout.policy();
    assert_eq!(places(&report, "image-latest-tag"), [""; 0]);
    assert_eq!(report["not_deployed"][0], "Alone");
    let alone = Checkout::of(&[
        ("Alone/Chart.yaml", METADATA),
        ("Alone/values.yaml", DEFAULTS),
        ("Alone/templates/all.yaml", TEMPLATE),
    ]);
    assert_eq!(
        places(&alone.policy().1, "image-latest-tag"),
        ["default/alone Alone/templates/all.yaml:13"]
    );
    assert_eq!(
        places(&report, "host-namespace"),
        ["shop/shop web/templates/all.yaml:9"]
    );
    assert_eq!(
        findings(&report, "host-namespace")[0]["source"]["chart"],
        "web"
    );
    assert_eq!(code, 1, "{:#}", report["not_judged"]);
}

#[test]
fn a_remote_chart_is_checked_only_if_the_cache_has_it() {
    let charts = ChartRepository::start(DEFAULTS, TEMPLATE);
    let sources = json!([{"repoURL": charts.url, "chart": "web", "targetRevision": "1.0.0"}]);
    let manifest = application("web", &sources);
    let repository = Repository::with_files(&[("web.yaml", &manifest)]);
    let Some(repository) = repository.filter(|_| is_installed("helm")) else {
        return;
    };
    let policy = || {
        let mut command = repository.redbutton();
        let run = Run::of(
            command
                .args(["policy", "-o", "json", "--dump"])
                .arg(repository.checkout()),
        );
        (
            run.code,
            serde_json::from_str::<Value>(&run.stdout).unwrap(),
        )
    };
    let (code, report) = policy();
    let gap = "web: the Helm chart of Application web, which is not rendered";
    assert!(
        code == 3 && report["not_judged"].to_string().contains(gap),
        "{report:#}"
    );
    assert!(!repository.path(".cache/redbutton/charts").exists());

    let [_, deployment, ..] = objects();
    let mut app = repository.application("web", "", &[&deployment]);
    app["spec"]["sources"] = sources;
    repository.dump(&[&deployment, &app]);
    repository.fix(&["deploy/shop/web", "--set", "spec.replicas=2", "--fetch"]);
    drop(charts);
    let (code, report) = policy();
    assert_eq!(
        (code, places(&report, "image-latest-tag")),
        (1, vec!["shop/web web.yaml:6".into()])
    );
}

#[test]
fn a_variable_of_an_env_file_is_reported_at_its_line() {
    let checkout = Checkout::of(&[
        (
            "kustomization.yaml",
            "configMapGenerator: [{name: web, envs: [web.env], options: {disableNameSuffixHash: true}}]",
        ),
        (
            "web.env",
            "COLOR=blue\n\n# login\nSIZE=2\nDB_PASSWORD=changeme\n",
        ),
    ]);
    let (_, report) = checkout.policy();
    assert_eq!(
        places(&report, "secret-in-configmap"),
        ["default/web web.env:5"]
    );
}

/// Returns a CRD with a long schema, followed by Deployments with several findings each.
fn operator(deployments: usize) -> String {
    let field = |nth| {
        format!(
            "    field{nth}:\n      description: {}\n",
            "word ".repeat(40)
        )
    };
    let deployment = |nth| {
        format!(
            "---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: d{nth}}}\nspec:\n  template:\n    spec:\n      \
             containers:\n      - name: app\n        image: registry.example/app:latest\n"
        )
    };
    format!(
        "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {{name: a.example.com}}\n\
         spec:\n  properties:\n{}{}",
        (0..300).map(field).collect::<String>(),
        (0..deployments).map(deployment).collect::<String>()
    )
}

#[test]
fn a_file_is_not_read_again_for_each_finding() {
    if !Path::new("/proc/self/io").exists() {
        return skip("the system does not count the bytes that a process reads");
    }
    let bytes_read = |deployments| {
        let home = tempfile::tempdir().unwrap();
        let repo = home.path().join("repo");
        fs::create_dir(&repo).unwrap();
        fs::write(repo.join("kustomization.yaml"), "resources: [all.yaml]").unwrap();
        fs::write(repo.join("all.yaml"), operator(deployments)).unwrap();
        // A shell's counters include the children that it has waited for.
        let script = r#""$0" policy --dump repo -o json; cat /proc/$$/io >&2; :"#;
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", script, env!("CARGO_BIN_EXE_redbutton")]);
        shell.env_clear().env("PATH", search_path());
        let run = Run::of(shell.current_dir(home.path()).env("HOME", home.path()));
        let report: Value = serde_json::from_str(&run.stdout).unwrap();
        let found = places(&report, "image-latest-tag");
        assert_eq!(
            (found.len(), &*found[0]),
            (deployments, "default/d0 all.yaml:615")
        );
        let count = run
            .stderr
            .lines()
            .find_map(|line| line.strip_prefix("rchar: "));
        count.unwrap().parse::<usize>().unwrap()
    };
    let few = bytes_read(1);
    let many = bytes_read(9);
    assert!(many < few + operator(9).len(), "{few} and {many} bytes");
}

#[test]
fn a_patch_of_a_schema_still_applies() {
    if !is_installed("kustomize") {
        return;
    }
    let kustomization = "resources: [all.yaml]
patches:
- target: {kind: CustomResourceDefinition}
  patch: '- {op: replace, path: /spec/properties/field1/description, value: short}'
";
    let checkout = Checkout::of(&[
        ("kustomization.yaml", kustomization),
        ("all.yaml", &operator(1)),
    ]);
    let (code, report) = checkout.policy();
    assert_eq!(code, 1, "{:#}", report["not_judged"]);
}
