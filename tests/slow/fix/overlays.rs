//! Fixes in a repository whose overlays share a base, and whose releases share values.

use std::{os::unix::fs::PermissionsExt, process::Command};

use serde_json::{Value, json};

use super::repository::{Repository, URL};
use crate::common::{run::Run, skip::is_installed, system::search_path_from};

/// Each is a namespace, an Application, and its way to set the memory limit.
pub const SITES: [&str; 6] = [
    "plain",
    "merge",
    "json",
    "helm-plain",
    "helm-own",
    "helm-small",
];

const DEPLOYMENT: &str = "apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: app
          image: registry.example/web:1
          resources: RESOURCES
";

pub struct Layout(Repository);

impl Layout {
    /// Takes the memory limit in Mi of what is shared, and those of two sites of each tool.
    pub fn new([shared, first, second]: [u32; 3]) -> Option<Self> {
        if !is_installed("kustomize") || !is_installed("helm") {
            return None;
        }
        let common =
            format!("{{limits: {{cpu: 900m, memory: {shared}Mi}}, requests: {{cpu: 100m}}}}");
        let small = format!("{{limits: {{cpu: 200m, memory: {first}Mi}}}}");
        let overlay = |patches: &str| format!("resources: [../base]\npatches: {patches}\n");
        let operation = format!(
            "\n  - target: {{kind: Deployment}}\n    patch: |-\n      - op: replace\n        path: /spec/template/spec/containers/0/resources/limits/memory\n        value: {second}Mi\n"
        );

        let layout = Self(Repository::with_files(&[
            ("base/kustomization.yaml", "resources: [web.yaml]\n"),
            ("base/web.yaml", &DEPLOYMENT.replace("RESOURCES", &common)),
            ("plain/kustomization.yaml", &overlay("[]")),
            ("merge/kustomization.yaml", &overlay("[path: size.yaml]")),
            ("merge/size.yaml", &DEPLOYMENT.replace("RESOURCES", &small)),
            ("json/kustomization.yaml", &overlay(&operation)),
            (
                "chart/Chart.yaml",
                "apiVersion: v2\nname: web\nversion: 1.0.0\n",
            ),
            ("chart/values.yaml", "resources: {}\n"),
            (
                "chart/templates/web.yaml",
                &DEPLOYMENT.replace("RESOURCES", "{{ toJson .Values.resources }}"),
            ),
            ("values/common.yaml", &format!("resources: {common}\n")),
            ("values/helm-plain.yaml", "site: plain\n"),
            (
                "values/helm-own.yaml",
                &format!("resources: {{limits: {{memory: {second}Mi}}}}\n"),
            ),
            ("values/helm-small.yaml", &format!("resources: {small}\n")),
        ])?);
        layout.dump();
        Some(layout)
    }

    pub fn render(&self, site: &str) -> Value {
        let line = match site.starts_with("helm") {
            true => format!("helm template chart -f values/common.yaml -f values/{site}.yaml"),
            false => format!("kustomize build {site}"),
        };
        let run = Run::of(
            Command::new("sh")
                .args(["-c", &line])
                .current_dir(self.0.checkout()),
        );
        let mut object: Value = serde_saphyr::from_str(&run.stdout).expect(&run.stderr);
        object["metadata"]["namespace"] = site.into();
        object
    }

    fn site(&self, site: &str) -> [Value; 2] {
        let mut object = self.render(site);
        object["status"] = json!({"replicas": 1});
        let mut app = self.0.application(site, site, &[&object]);
        if site.starts_with("helm") {
            app["spec"]["source"]["path"] = "chart".into();
            app["spec"]["source"]["helm"] =
                json!({"valueFiles": ["../values/common.yaml", format!("../values/{site}.yaml")]});
        }
        [object, app]
    }

    fn dump(&self) {
        self.0.dump(&Vec::from_iter(
            SITES.map(|site| self.site(site)).iter().flatten(),
        ));
    }

    /// Asks for a patch that sets a field of a site's container.
    pub fn set(&self, site: &str, change: &str) -> Run {
        self.0.fix(&[
            &format!("deploy/{site}/web"),
            "--set",
            &format!("spec.template.spec.containers[name=app].{change}"),
        ])
    }

    pub fn deploy(&self, diff: &str) {
        self.0.apply(diff);
        self.0.commit_all("Apply a fix");
        self.dump();
    }
}

#[test]
fn a_new_request_goes_beside_its_limit() {
    let Some(layout) = Layout::new([200, 800, 900]) else {
        return;
    };
    for (site, file) in [
        ("merge", "merge/size.yaml"),
        ("json", "json/kustomization.yaml"),
        ("helm-own", "values/helm-own.yaml"),
    ] {
        let run = layout.set(site, "resources.requests.memory=700Mi");
        assert!(
            run.code == 0 && run.stdout.contains(&format!("+++ b/{file}")),
            "{run:?}"
        );
    }
    for (key, limit) in [
        (
            "valuesObject",
            json!({"resources": {"limits": {"memory": "900Mi"}}}),
        ),
        (
            "parameters",
            json!([{"name": "resources.limits.memory", "value": "900Mi"}]),
        ),
    ] {
        let [object, mut app] = layout.site("helm-own");
        app["spec"]["source"]["helm"] =
            json!({"valueFiles": ["../values/common.yaml"], key: limit});
        layout
            .0
            .write("app.yaml", &serde_saphyr::to_string(&app).unwrap());
        layout.0.commit_all("Set the limit in the Application");
        layout.0.dump(&[&object, &app]);
        let run = layout.set("helm-own", "resources.requests.memory=700Mi");
        assert!(run.stdout.contains("+++ b/app.yaml"), "{key}: {run:?}");
    }
}

#[test]
fn a_shared_file_changes_only_if_all_that_it_reaches_stays_valid() {
    let Some(layout) = Layout::new([200, 800, 900]) else {
        return;
    };
    for (site, other) in [("plain", "merge"), ("helm-plain", "helm-small")] {
        let harmless = layout.set(site, "resources.requests.cpu=150m");
        assert!(
            harmless.code == 0
                && harmless
                    .stderr
                    .lines()
                    .any(|line| line.starts_with("Passed:") && line.contains(other)),
            "{harmless:?}"
        );
        let harmful = layout.set(site, "resources.requests.cpu=500m");
        assert!(
            harmful.stdout.is_empty()
                && harmful
                    .stderr
                    .contains(&format!("would break Application {other}")),
            "{harmful:?}"
        );
    }
}

#[test]
fn an_oci_url_names_the_chart_itself() {
    let Some(layout) = Layout::new([200, 800, 900]) else {
        return;
    };
    let helm = layout.0.path("helm");
    let url = "oci://registry.example/charts/web";
    let script = format!(
        "#!/bin/sh\n[ $1 = pull ] || PATH=${{PATH#*:}} exec helm \"$@\"\n[ \"$3 $4\" = '{url} --version=1.0.0' ] && cp -r ~/checkout/chart web\n"
    );
    std::fs::write(&helm, script).unwrap();
    std::fs::set_permissions(&helm, PermissionsExt::from_mode(0o755)).unwrap();
    for (key, value, expected) in [
        ("path", ".", "values/common.yaml"),
        ("chart", "web", "values/common.yaml"),
        ("path", "manifests", "comes from an OCI registry"),
    ] {
        let [object, mut app] = layout.site("helm-plain");
        app["spec"]["sources"] = json!([
            {"repoURL": url, key: value, "targetRevision": "1.0.0", "helm": {"valueFiles": ["$git/values/common.yaml"]}},
            {"repoURL": URL, "targetRevision": "main", "ref": "git"},
        ]);
        layout.0.dump(&[&object, &app]);
        let mut fix = layout.0.fix_command(&[
            "deploy/helm-plain/web",
            "--fetch",
            "--set",
            "spec.template.spec.containers[name=app].resources.limits.memory=1Gi",
        ]);
        let run = Run::of(
            fix.current_dir(layout.0.checkout())
                .env("PATH", search_path_from(&layout.0.path(""))),
        );
        assert!(
            run.stderr.contains(expected) && (run.code == 0) == (value != "manifests"),
            "{run:?}"
        );
    }
}

#[test]
fn a_diagnosis_leaves_it_to_the_fix_to_name_the_file() {
    let Some(repository) = Repository::with_files(&[("README", "")]) else {
        return;
    };
    let run = Run::of(repository.redbutton().args([
        "--demo",
        "diagnose",
        "deploy/nautobot/nautobot-worker",
    ]));
    assert!(
        run.stdout.contains("prints the patch") && !run.stdout.contains("push under"),
        "{run:?}"
    );
}
