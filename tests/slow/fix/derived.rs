//! What follows from an edit of a chart's values, and what only shares the value.

use std::fs;

use serde_json::json;

use super::{
    edits::killed_with,
    repository::{Repository, URL},
};
use crate::{
    common::{cluster::Cluster, pty::Screen, run::Run, skip::is_installed},
    support::charts::METADATA,
};

const VALUES: &str = "image:\n  tag: '1'\nlevel: info\nresources: {}\n";
const IMAGE: &str = "spec.template.spec.containers[name=app].image=registry.example/app:";
const SETTINGS: &str = "apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {LEVEL: {{ .Values.level }}}
";
const VERSION: &str = "labels: {app.kubernetes.io/version: {{ quote .Values.image.tag }}}";
const CHECKSUM: &str = "annotations: {checksum/values: {{ toJson .Values | sha256sum | quote }}}";

/// Returns the template of a Deployment with these entries in the metadata of its pods.
fn deployment(name: &str, tag: &str, metadata: &str) -> String {
    format!(
        "---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {name}
spec:
  template:
    metadata:
      {metadata}
    spec:
      containers:
      - name: app
        image: registry.example/app:{tag}
        envFrom: [configMapRef: {{name: settings}}]
"
    )
}

fn api(metadata: &str) -> String {
    let resources = "        resources: {{ toJson .Values.resources }}\n";
    deployment("api", "{{ .Values.image.tag }}", metadata) + resources
}

/// Commits the files, and dumps a cluster whose `api` and `settings` come from `app/`.
pub(super) fn deployed(cluster: Cluster, files: &[(&str, &str)]) -> Option<Repository> {
    if !is_installed("helm") {
        return None;
    }
    let repository = Repository::with_files(files)?;
    let cluster = cluster.add(
        "v1",
        "ConfigMap",
        "settings",
        json!({"data": {"LEVEL": "info"}}),
    );
    let managed = [
        cluster.object("Deployment", "api"),
        cluster.object("ConfigMap", "settings"),
    ];
    let app = repository.application("shop", "app", &managed);
    let cluster = cluster.add("argoproj.io/v1alpha1", "Application", "shop", app);
    cluster.write(&repository.path("dump"));
    Some(repository)
}

fn chart(cluster: Cluster, templates: &[&str]) -> Option<Repository> {
    let template = format!("{SETTINGS}{}", templates.concat());
    let files = [
        ("app/Chart.yaml", METADATA),
        ("app/values.yaml", VALUES),
        ("app/templates/all.yaml", template.as_str()),
    ];
    deployed(cluster, &files)
}

fn set_tag(repository: &Repository, tag: &str) -> Run {
    repository.fix(&["deploy/shop/api", "--set", &format!("{IMAGE}{tag}")])
}

#[track_caller]
fn assert_says(run: &Run, code: i32, phrases: &[&str]) {
    assert_eq!(
        (run.code, run.stdout.is_empty()),
        (code, code != 0),
        "{run:#?}"
    );
    for phrase in phrases {
        assert!(run.stderr.contains(phrase), "{phrase}: {}", run.stderr);
    }
}

#[test]
fn a_checksum_is_shown_with_the_pods_that_restart_and_those_that_do_not() {
    let web = deployment("web", "1", "labels: {app: web}");
    let Some(repository) = chart(Cluster::healthy(), &[&api(CHECKSUM), &web]) else {
        return;
    };
    let run = repository.fix(&["cm/shop/settings", "--set", "data.LEVEL=debug", "--write"]);
    let phrases = [
        "the checksum checksum/values changes in Deployment api. The pods of Deployment api restart.",
        "The pods of Deployment web use the ConfigMap too, and do not restart",
        "and what follows from them",
    ];
    assert_says(&run, 0, &phrases);
    assert!(!run.stderr.contains("restarts no pod"), "{}", run.stderr);
    assert_eq!(
        repository.read("app/values.yaml"),
        VALUES.replace("info", "debug")
    );
}

#[test]
fn a_version_label_is_shown_unless_it_becomes_invalid() {
    let web = deployment("web", "7", VERSION);
    let Some(repository) = chart(Cluster::healthy(), &[&api(VERSION), &web]) else {
        return;
    };
    let run = set_tag(&repository, "2.1");
    let phrases = [
        "app.kubernetes.io/version becomes 2.1",
        "The pods of Deployment api and Deployment web restart.",
    ];
    assert_says(&run, 0, &phrases);
    assert!(run.stdout.contains("+  tag: '2.1'"), "{}", run.stdout);
    let pinned = set_tag(&repository, &format!("1@sha256:{}", "ab".repeat(32)));
    assert_says(
        &pinned,
        1,
        &["it also changes", "app.kubernetes.io/version"],
    );
}

#[test]
fn a_field_that_only_shares_the_value_is_refused() {
    let service = "---\napiVersion: v1\nkind: Service\nmetadata: {name: api}\n\
                   spec: {selector: {app.kubernetes.io/version: '1'}}\n";
    let claims = "---\napiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: db}\n\
                  spec:\n  volumeClaimTemplates:\n  - metadata:\n      ";
    let copy =
        r#"annotations: {example.com/commit: {{ trimPrefix "1" .Values.image.tag | quote }}}"#;
    for (other, problem) in [
        (
            deployment("web", "{{ .Values.image.tag }}", VERSION),
            "image of Deployment web",
        ),
        (deployment("web", "7", copy), "commit\"] of Deployment web"),
        (service.into(), "version\"] of Deployment api"),
        (format!("{claims}{VERSION}\n"), "of StatefulSet db"),
    ] {
        let Some(repository) = chart(Cluster::healthy(), &[&api(VERSION), &other]) else {
            return;
        };
        // A commit ID looks like a checksum.
        let run = set_tag(&repository, &"3f".repeat(20));
        assert_says(&run, 1, &["it also changes", problem]);
    }
}

#[test]
fn the_console_offers_a_first_limit_and_shows_the_checksum_that_follows() {
    let cluster = killed_with(json!({}));
    let Some(repository) = chart(cluster, &[&api(CHECKSUM)]) else {
        return;
    };
    let state = repository.path("state");
    let checkout = repository.checkout();
    let config = format!(
        "[[repository]]\nurl = '{URL}'\ncheckout = '{}'\n",
        checkout.display()
    );
    fs::create_dir_all(state.join("redbutton")).unwrap();
    fs::write(state.join("redbutton/config.toml"), config).unwrap();
    let dump = repository.path("dump").display().to_string();
    let mut screen = Screen::open(
        &["--dump", &dump, "--now", Cluster::NOW, "--theme", "dark"],
        &state,
    );
    screen.wait("critical");
    screen.row("deploy", "api");
    screen.send("d");
    screen.wait("f fix");
    screen.send("f");
    screen.wait("Set the memory limit of api to 512Mi");
    screen.send("1");
    screen.wait("memory: 512Mi");
    screen.wait("the checksum checksum/values changes");
}
