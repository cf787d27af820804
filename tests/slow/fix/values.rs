//! Where a new value goes, which chart version is read, and `--value` for a field that is absent.

use serde_json::json;

use super::{
    deployed::Deployed,
    derived::deployed,
    edits::{container, deploy, killed_with},
    repository::{Repository, URL},
};
use crate::{
    common::{cluster::Cluster, skip::is_installed},
    support::charts::METADATA,
};

const API: &str = "deploy/shop/api";

/// A chart that loops over its values, after merging those of its library.
const GENERIC: &str = r#"{{- $all := mergeOverwrite (deepCopy .Values.base) (omit .Values "base") }}
{{- range $name, $it := $all.controllers }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }}}
spec:
  replicas: {{ $it.replicas | default 1 }}
  revisionHistoryLimit: {{ $it.history | default 10 }}
  template:
    spec:
      nodeSelector: {{ dig "pod" "nodeSelector" dict $it | toJson }}
      containers:
      {{- range $name, $container := $it.containers }}
      - {name: {{ $name }}, image: {{ quote $container.image }}}
      {{- end }}
{{- end }}
"#;

const PLAIN: &str = r#"apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Values.name | default "api" }}}
spec:
  replicas: {{ .Values.scale.replicas | default 1 }}
  template:
    spec:
      containers:
      - name: app
        resources: {{ .Values.resources | default (dict "requests" (dict "cpu" "50m")) | toJson }}
"#;
const DEFAULTS: &str = "scale: {}\nresources: {}\n";

/// Writes a field, and returns the file's new text and the explanation. The change is then undone.
#[track_caller]
fn written(repository: &Repository, assignment: &str, file: &str) -> (String, String) {
    let run = repository.fix(&[API, "--set", assignment, "--write"]);
    assert_eq!(run.code, 0, "{}", run.stderr);
    assert_eq!(repository.git(&["diff", "--name-only"]), file);
    let text = repository.read(file);
    repository.git(&["checkout", "."]);
    (text, run.stderr)
}

#[test]
fn a_new_value_goes_beside_the_keys_of_its_workload() {
    let controller =
        |name| format!("    {name}:\n      containers:\n        app:\n          image: app:1\n");
    let values = format!(
        "web:\n  controllers:\n{}{}",
        controller("jobs"),
        controller("api")
    );
    let files = [
        (
            "app/Chart.yaml",
            "{apiVersion: v2, name: all, version: 0.1.0}",
        ),
        ("app/values.yaml", values.as_str()),
        ("app/charts/web/Chart.yaml", METADATA),
        ("app/charts/web/templates/all.yaml", GENERIC),
        (
            "app/charts/web/charts/base/Chart.yaml",
            "{apiVersion: v2, name: base, version: 1.0.0, type: library}",
        ),
        (
            "app/charts/web/charts/base/values.yaml",
            "controllers: {api: {history: 7}}",
        ),
    ];
    let history = json!({"spec": {"revisionHistoryLimit": 7}});
    let cluster = Cluster::healthy().patch("Deployment", "api", history);
    let Some(repository) = deployed(cluster, &files) else {
        return;
    };
    for (assignment, added) in [
        // Only the library's defaults have this key.
        ("spec.revisionHistoryLimit=3", "      history: 3\n"),
        ("spec.replicas=2", "      replicas: 2\n"),
        (
            "spec.template.spec.nodeSelector.disk=ssd",
            "      pod:\n        nodeSelector:\n          disk: ssd\n",
        ),
    ] {
        let (text, _) = written(&repository, assignment, "app/values.yaml");
        assert_eq!(text, format!("{values}{added}"));
    }
}

#[test]
fn a_value_that_replaces_a_preset_keeps_the_rest_of_it() {
    let files = [
        ("app/Chart.yaml", METADATA),
        ("app/values.yaml", DEFAULTS),
        ("app/templates/all.yaml", PLAIN),
    ];
    let Some(repository) = deployed(Cluster::healthy(), &files) else {
        return;
    };
    let limit = "spec.template.spec.containers[name=app].resources.limits.memory=1Gi";
    let (text, _) = written(&repository, limit, "app/values.yaml");
    assert!(
        text.contains("cpu: 50m") && text.contains("memory: 1Gi"),
        "{text}"
    );
}

#[test]
fn a_chart_that_a_kustomization_uses_twice_adds_its_crds_only_on_request() {
    let kustomization = "helmCharts:
  - name: web
    includeCRDs: true
    valuesInline: {name: other}
  - name: web
    valuesFile: values.yaml
    valuesInline:
      scale:
        zones: 2
";
    let crd = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: a.example.com}}";
    let files = [
        ("app/kustomization.yaml", kustomization),
        ("app/values.yaml", "name: api\n"),
        ("app/charts/web/Chart.yaml", METADATA),
        ("app/charts/web/values.yaml", DEFAULTS),
        ("app/charts/web/crds/a.yaml", crd),
        ("app/charts/web/templates/all.yaml", PLAIN),
    ];
    let repository = deployed(Cluster::healthy(), &files);
    let Some(repository) = repository.filter(|_| is_installed("kustomize")) else {
        return;
    };
    let (text, explanation) = written(&repository, "spec.replicas=2", "app/kustomization.yaml");
    assert_eq!(text, format!("{kustomization}        replicas: 2\n"));
    assert!(
        explanation.contains("Passed:  kustomize build"),
        "{explanation}"
    );
}

#[test]
fn the_lock_gives_each_dependency_its_version_also_under_an_alias() {
    let metadata = format!(
        "{METADATA}dependencies:\n- {{name: queue, alias: a, version: ^1.0.0, repository: 'file://../queue'}}\n\
         - {{name: queue, alias: b, version: ^4.0.0, repository: '@main'}}\n"
    );
    let lock = "dependencies:\n- {name: queue, version: 1.0.0, repository: 'file://../queue'}\n\
                - {name: queue, version: 4.2.0, repository: 'https://charts.example'}\n";
    let files = [
        ("app/Chart.yaml", metadata.as_str()),
        ("app/Chart.lock", lock),
        (
            "queue/Chart.yaml",
            "{apiVersion: v2, name: queue, version: 1.0.0}",
        ),
    ];
    let Some(repository) = deployed(Cluster::healthy(), &files) else {
        return;
    };
    let run = repository.fix(&[API, "--set", "spec.replicas=2"]);
    assert!(
        run.stderr.contains("the chart queue 4.2.0 of @main"),
        "{run:#?}"
    );
}

#[test]
fn inline_values_are_found_through_the_parent_application() {
    let manifest = format!(
        "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {{name: shop}}\nspec:\n  source:\n    \
         repoURL: {URL}\n    path: app\n    helm:\n      values: |\n        scale: {{replicas: 1}}\n"
    );
    let files = [
        ("app/Chart.yaml", METADATA),
        ("app/templates/all.yaml", PLAIN),
        ("apps/kustomization.yaml", "resources:\n- shop.yaml\n"),
        ("apps/shop.yaml", manifest.as_str()),
        ("retired/shop.yaml", manifest.as_str()),
    ];
    let Some(repository) = Repository::with_files(&files).filter(|_| is_installed("helm")) else {
        return;
    };
    let cluster = Cluster::healthy();
    let mut app = repository.application("shop", "app", &[cluster.object("Deployment", "api")]);
    app["spec"]["source"]["helm"] = json!({"values": "scale: {replicas: 1}\n"});
    let root = repository.application("root", "apps", &[&app]);
    let cluster = cluster.add("argoproj.io/v1alpha1", "Application", "shop", app);
    let with_root = cluster
        .clone()
        .add("argoproj.io/v1alpha1", "Application", "root", root);
    with_root.write(&repository.path("dump"));
    let (text, explanation) = written(&repository, "spec.replicas=2", "apps/shop.yaml");
    assert_eq!(text, manifest.replace("replicas: 1", "replicas: 2"));
    assert!(!explanation.contains("No Application"), "{explanation}");

    repository.git(&["rm", "retired/shop.yaml"]);
    repository.write(
        "apps/kustomization.yaml",
        "resources:\n- shop.yaml\n- old.yaml\n",
    );
    for cluster in [with_root, cluster] {
        cluster.write(&repository.path("dump"));
        let run = repository.fix(&[API, "--set", "spec.replicas=2"]);
        let reason = "apps/kustomization.yaml:3 lists old.yaml, which does not exist";
        assert!(run.code == 1 && run.stderr.contains(reason), "{run:#?}");
    }
}

#[test]
fn a_first_memory_limit_is_offered_and_takes_a_value() {
    let deployed = deploy!(
        killed_with(json!({"requests": {"memory": "384Mi"}})),
        "Deployment/api"
    );
    for words in ["Set the memory limit of api to 768Mi", "--value V"] {
        deployed.assert_no_fix(&[API], words);
    }
    deployed.assert_no_fix(&[API, "--value", "256Mi"], "would be above its limit");
    let fixed = deployed.fix(&[API, "--value", "1Gi"]);
    fixed.assert_changes(
        &[(&container("resources/limits"), json!({"memory": "1Gi"}))],
        0,
    );
    assert!(
        !fixed.explanation.contains("is a guess"),
        "{}",
        fixed.explanation
    );
}

#[test]
fn an_amount_of_bytes_is_never_taken_for_the_cpu() {
    let deployed = deploy!(Cluster::healthy(), "Deployment/api");
    let fixed = deployed.fix(&[
        API,
        "--rule",
        "resources-missing-requests",
        "--value",
        "300Mi",
    ]);
    let manifest = fixed.cluster.object("Deployment", "api");
    let requests = manifest.pointer(&container("resources/requests"));
    assert_eq!(requests, Some(&json!({"cpu": "100m", "memory": "300Mi"})));
}
