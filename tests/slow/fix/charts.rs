//! Helm charts outside the checkout or in a kustomization, and plugins.

use std::fs;

use serde_json::{Value, json};

use super::{
    command::objects,
    repository::{Repository, URL},
};
use crate::{
    common::{run::Run, skip::is_installed},
    support::charts::{ChartRepository, METADATA},
};

const DEFAULTS: &str = "selector: {}\n";
const TEMPLATE: &str = "apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: {{ toJson .Values.selector }}
  ports: [{port: 80}]
";
const SERVICE: &str = "apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector:
    app: wbe
  ports: [{port: 80}]
";
const VENDORED: [(&str, &str); 3] = [
    ("app/charts/web/Chart.yaml", METADATA),
    ("app/charts/web/values.yaml", DEFAULTS),
    ("app/charts/web/templates/all.yaml", TEMPLATE),
];

/// Commits the files, and dumps a Service with a wrong selector that `app/` has deployed.
fn deployed(files: &[(&str, impl AsRef<str>)], change: impl Fn(&mut Value)) -> Option<Repository> {
    if !is_installed("helm") || !is_installed("kustomize") {
        return None;
    }
    let files: Vec<_> = files
        .iter()
        .map(|(file, text)| (*file, text.as_ref()))
        .collect();
    let repository = Repository::with_files(&files)?;
    let objects = objects();
    let mut app = repository.application("web", "app", &[&objects[0], &objects[1]]);
    change(&mut app["spec"]);
    repository.dump(&objects.iter().chain([&app]).collect::<Vec<_>>());
    Some(repository)
}

/// Asserts that the patch corrects the selector in this file and changes nothing else.
#[track_caller]
fn assert_corrects(repository: &Repository, args: &[&str], file: &str) -> Run {
    let run = repository.fix(&[&["svc/shop/web"], args].concat());
    assert_eq!(run.code, 0, "{}", run.stderr);
    assert_eq!(repository.git(&["status", "--porcelain", "--ignored"]), "");
    let before = repository.read(file);
    repository.apply(&run.stdout);
    assert_eq!(repository.git(&["diff", "--name-only"]), file);
    assert_eq!(repository.read(file), before.replace("wbe", "web"));
    repository.git(&["checkout", "."]);
    run
}

#[track_caller]
fn assert_refuses(repository: &Repository, args: &[&str], phrases: &[&str]) {
    let run = repository.fix(&[&["svc/shop/web"], args].concat());
    assert_eq!((run.code, &*run.stdout), (1, ""), "{}", run.stderr);
    for phrase in phrases {
        assert!(run.stderr.contains(phrase), "{phrase}: {}", run.stderr);
    }
}

/// The advice comes first, then the patch with `--fetch`, then the same from the cache alone.
#[track_caller]
fn assert_fetches(repository: &Repository, charts: ChartRepository, advice: &str) {
    assert_refuses(repository, &[], &["--fetch", "not checked", advice]);
    assert!(!repository.path(".cache/redbutton").exists());
    let run = assert_corrects(repository, &["--fetch"], "app/values.yaml");
    assert!(run.stderr.contains("only the intended"), "{}", run.stderr);
    drop(charts);
    assert_corrects(repository, &[], "app/values.yaml");
}

#[test]
fn the_chart_of_a_kustomization_is_pulled_only_when_asked() {
    let charts = ChartRepository::start(DEFAULTS, TEMPLATE);
    if let Some(repository) = deployed(&charts.kustomization("wbe"), |_| {}) {
        let advice = "in app/values.yaml:2, set selector.app to web";
        assert_fetches(&repository, charts, advice);
    }
}

#[test]
fn the_dependency_of_a_wrapper_is_pulled_only_when_asked() {
    let charts = ChartRepository::start(DEFAULTS, TEMPLATE);
    if let Some(repository) = deployed(&charts.wrapper("wbe"), |_| {}) {
        let advice = "in app/values.yaml:3, set shop.selector.app to web";
        assert_fetches(&repository, charts, advice);
    }
}

#[test]
fn a_remote_chart_has_its_values_edited_in_git() {
    let charts = ChartRepository::start(DEFAULTS, TEMPLATE);
    let sources = json!([
        {"repoURL": charts.url, "chart": "web", "targetRevision": "1.0.0",
            "helm": {"valueFiles": ["$values/app/values.yaml"]}},
        {"repoURL": URL, "targetRevision": "main", "ref": "values"},
    ]);
    let files = [("app/values.yaml", "selector:\n  app: wbe\n")];
    if let Some(repository) = deployed(&files, |spec| spec["sources"] = sources.clone()) {
        assert_fetches(&repository, charts, "in app/values.yaml:2, set");
    }
}

#[test]
fn a_failed_pull_still_names_the_key() {
    let charts = ChartRepository::start(DEFAULTS, TEMPLATE);
    let files = charts.kustomization("wbe");
    let files = files.map(|(file, text)| (file, text.replace("1.0.0", "2.0.0")));
    if let Some(repository) = deployed(&files, |_| {}) {
        let phrases = ["cannot pull the chart web 2.0.0", "set selector.app to web"];
        assert_refuses(&repository, &["--fetch"], &phrases);
    }
}

#[test]
fn the_values_that_win_in_a_kustomization_are_edited() {
    let values = "selector: {app: wbe}\n";
    let inline = "valuesInline: {selector: {app: wbe}}";
    for (options, file) in [
        ("valuesFile: a.yaml", "app/a.yaml"),
        ("valuesFile: a.yaml, INLINE", "app/kustomization.yaml"),
        (
            "valuesFile: a.yaml, INLINE, valuesMerge: merge",
            "app/a.yaml",
        ),
        (
            "INLINE, additionalValuesFiles: [a.yaml, b.yaml]",
            "app/b.yaml",
        ),
    ] {
        let options = options.replace("INLINE", inline);
        let kustomization = format!("helmCharts:\n  - {{name: web, {options}}}\n");
        let own = [
            ("app/kustomization.yaml", &*kustomization),
            ("app/a.yaml", values),
            ("app/b.yaml", values),
        ];
        if let Some(repository) = deployed(&[own, VENDORED].concat(), |_| {}) {
            assert_corrects(&repository, &[], file);
        }
    }
}

#[test]
fn a_local_patch_is_edited_without_the_chart() {
    let charts = ChartRepository::start(DEFAULTS, TEMPLATE);
    let [(file, kustomization), values] = charts.kustomization("other");
    let files = [
        (file, kustomization + "patches: [{path: service.yaml}]\n"),
        ("app/service.yaml", SERVICE.into()),
        values,
    ];
    if let Some(repository) = deployed(&files, |_| {}) {
        let run = assert_corrects(&repository, &[], "app/service.yaml");
        assert!(run.stderr.contains("nor in the cache"), "{}", run.stderr);
        assert_corrects(&repository, &["--fetch"], "app/service.yaml");
    }
}

#[test]
fn a_new_value_goes_beside_the_keys_of_its_container() {
    let template = "{{- $all := mergeOverwrite (deepCopy .Values.library) .Values }}
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    spec:
      containers:
      {{- range $name, $container := $all.containers }}
        - {name: {{ $name }}, image: {{ quote $container.image }}, resources: {{ toJson $container.resources }}}
      {{- end }}
";
    let values = "web:\n  containers:\n    web:\n      image: web:1\n";
    let defaults = "library: {containers: {web: {resources: {}}}}\n";
    let wrapper = "{apiVersion: v2, name: all, version: 0.1.0}";
    let files = [
        ("app/Chart.yaml", wrapper),
        ("app/values.yaml", values),
        ("app/charts/web/Chart.yaml", METADATA),
        ("app/charts/web/values.yaml", defaults),
        ("app/charts/web/templates/all.yaml", template),
    ];
    let Some(repository) = deployed(&files, |_| {}) else {
        return;
    };
    let set = "spec.template.spec.containers[name=web].resources.limits.memory=1Gi";
    let run = repository.fix(&["deploy/shop/web", "--set", set, "--write"]);
    assert_eq!(run.code, 0, "{}", run.stderr);
    let added = "      resources:\n        limits:\n          memory: 1Gi\n";
    assert_eq!(
        repository.read("app/values.yaml"),
        format!("{values}{added}")
    );
}

#[test]
fn a_plugin_is_followed_once_the_configuration_declares_it() {
    let kustomization = [
        ("app/kustomization.yaml", "resources: [web.yaml]\n"),
        ("app/web.yaml", SERVICE),
    ];
    let chart = [
        ("app/Chart.yaml", METADATA),
        ("app/templates/all.yaml", TEMPLATE),
        ("app/web.yaml", "selector: {app: wbe}\n"),
    ];
    for (files, runs, options) in [
        (&kustomization[..], "kustomize", ""),
        (&kustomization[1..], "manifests", ""),
        (
            &chart[..],
            "helm",
            "value-files = ['web.yaml', 'absent.yaml']",
        ),
    ] {
        let plugin = |spec: &mut Value| spec["source"]["plugin"] = json!({"name": "vault"});
        let Some(repository) = deployed(files, plugin) else {
            return;
        };
        // Plain files are no evidence of what a plugin does with them.
        let advice = match runs {
            "manifests" => "the tool that it runs".into(),
            tool => format!("runs = {tool:?}"),
        };
        assert_refuses(&repository, &[], &["[[plugin]]", &advice]);
        let dir = repository.path(".config/redbutton");
        fs::create_dir_all(&dir).unwrap();
        let config = format!("[[plugin]]\nname = 'vault'\nruns = '{runs}'\n{options}");
        fs::write(dir.join("config.toml"), config).unwrap();
        let run = assert_corrects(&repository, &[], "app/web.yaml");
        assert!(run.stderr.contains("plugin was not run"), "{}", run.stderr);
    }
}

#[test]
fn a_patch_that_builds_on_a_remote_one_is_no_error() {
    let charts = ChartRepository::start(DEFAULTS, TEMPLATE);
    let kustomization = format!(
        "resources: [web.yaml]
patches:
  - path: {}/labels.yaml
  - target: {{kind: Service}}
    patch: '[{{op: replace, path: /metadata/labels/tier, value: a}}]'
",
        charts.url
    );
    let files = [
        ("app/kustomization.yaml", &*kustomization),
        ("app/web.yaml", SERVICE),
    ];
    if let Some(repository) = deployed(&files, |_| {}) {
        let run = assert_corrects(&repository, &[], "app/web.yaml");
        assert!(run.stderr.contains("was not fetched"), "{}", run.stderr);
    }
}
