//! Each source is rendered by itself, as Argo CD renders it.

use super::shop::{KUSTOMIZATION, PVC, application, assert_says, check, publish, replace, shop};
use crate::{
    common::skip::is_installed,
    fix::repository::{Repository, URL},
};

const APP: &str = "apps/shop.yaml";
const MORE: &str = "shop/more.yaml";
const LOSS: &str = "PVC data: Argo CD deletes it";
const CHART: &str = "helmCharts: [{name: tiny, repo: 'http://127.0.0.1:1', version: 1.0.0}]\n";

fn add_source(repository: &Repository, source: &str) {
    replace(
        repository,
        APP,
        &format!("source: {{repoURL: '{URL}', path: shop}}"),
        &format!("sources: [{{repoURL: '{URL}', path: shop}}, {source}]"),
    );
}

#[test]
fn a_revision_that_the_checkout_has_is_rendered() {
    let Some(repository) = shop("") else { return };
    repository.git(&["tag", "v1"]);
    repository.write(MORE, PVC);
    publish(&repository);
    replace(
        &repository,
        APP,
        "path: shop",
        "path: shop, targetRevision: v1",
    );
    assert_says(&repository, 2, &[LOSS]);
    replace(
        &repository,
        APP,
        "path: shop",
        "path: shop, targetRevision: v2",
    );
    assert_says(&repository, 3, &["at v2 is not in the checkout"]);
}

#[test]
fn a_remote_part_hides_nothing_of_the_own_files() {
    if !is_installed("helm") {
        return;
    }
    let Some(repository) = shop(PVC) else { return };
    let kustomization = repository.read(KUSTOMIZATION);
    repository.write(KUSTOMIZATION, &format!("{kustomization}{CHART}"));
    add_source(
        &repository,
        "{repoURL: 'http://127.0.0.1:1/base.git', path: base}",
    );
    publish(&repository);
    replace(&repository, KUSTOMIZATION, "1.0.0", "2.0.0");
    replace(&repository, KUSTOMIZATION, "- more.yaml\n", "");
    assert_says(&repository, 2, &[LOSS, "checked only in part"]);
    replace(
        &repository,
        KUSTOMIZATION,
        "resources:",
        "commonLables: {}\nresources:",
    );
    assert_says(&repository, 2, &["unknown field \"commonLables\""]);
}

#[test]
fn a_chart_that_cannot_be_rendered_shows_a_removed_pvc_and_invalid_values() {
    if !is_installed("helm") {
        return;
    }
    let Some(repository) = shop("") else { return };
    repository.write("apps/notes.yaml", &application("notes", "notes"));
    repository.write("notes/Chart.yaml", "{apiVersion: v2, name: notes, version: 1.0.0, dependencies: [{name: tiny, version: 1.0.0, repository: 'http://127.0.0.1:1'}]}");
    repository.write(
        "notes/templates/pvc.yaml",
        "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata:\n  name: data\n",
    );
    publish(&repository);
    repository.git(&["rm", "notes/templates/pvc.yaml"]);
    assert_says(&repository, 2, &["notes/templates/pvc.yaml:2", LOSS]);
    repository.git(&[
        "mv",
        "notes/templates/pvc.yaml",
        "notes/templates/disk.yaml",
    ]);
    assert_says(&repository, 3, &["notes was not checked"]);
    repository.write("notes/values.yaml", "size: [");
    assert_says(
        &repository,
        2,
        &["notes/values.yaml:1: notes does not build: invalid YAML"],
    );
}

#[test]
fn fetch_gets_a_remote_base_and_a_git_source() {
    let Some(repository) = shop("") else { return };
    let upstream = Repository::with_files(&[
        ("base/kustomization.yaml", "resources: [pvc.yaml]"),
        ("base/pvc.yaml", PVC),
    ])
    .unwrap();
    upstream.git(&["tag", "v1"]);
    upstream.write(
        "base/pvc.yaml",
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: note}}",
    );
    upstream.commit_all("Drop the PVC");
    upstream.git(&["tag", "v2"]);
    let url = format!("file://{}", upstream.checkout().display());
    let assert_bump_is_stopped = |file: &str| {
        publish(&repository);
        replace(&repository, file, "=v1", "=v2");
        repository.commit_all("Take the next version");
        assert_eq!(check(&repository, &[]).code, 3);
        let run = check(&repository, &["--fetch"]);
        assert!(run.code == 2 && run.stdout.contains(LOSS), "{run:?}");
        repository.git(&["reset", "--hard", "origin/main~"]);
        repository.git(&["push", "--force"]);
    };
    replace(
        &repository,
        KUSTOMIZATION,
        "more.yaml",
        &format!("{url}//base?ref=v1"),
    );
    assert_bump_is_stopped(KUSTOMIZATION);
    for version in ["v1", "v2"] {
        upstream.git(&["branch", &format!("at={version}"), version]);
    }
    add_source(
        &repository,
        &format!("{{repoURL: '{url}', path: base, targetRevision: at=v1}}"),
    );
    assert_bump_is_stopped(APP);
}

#[test]
fn a_source_is_read_as_argo_cd_reads_it() {
    let Some(repository) = shop(PVC) else { return };
    repository.write("shop/.argocd-source.yaml", "kustomize: {namePrefix: a-}");
    assert_says(&repository, 2, &[LOSS]);
    replace(
        &repository,
        APP,
        "path: shop",
        "path: shop, kustomize: {namePrefix: a-}, directory: {recurse: true}",
    );
    assert_says(&repository, 2, &["it sets both kustomize and directory"]);
    replace(
        &repository,
        APP,
        "path: shop",
        "path: shop, directory: {recurse: true}",
    );
    replace(
        &repository,
        KUSTOMIZATION,
        "resources:",
        "apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\nresources:",
    );
    assert_says(&repository, 2, &["applies this kustomization as an object"]);
    repository.write("apps/panels.json", "[]");
    assert_says(&repository, 2, &["apps/panels.json:1: root does not build"]);
    repository.write(
        "apps/note.yaml",
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: note}\ndata:\n  on: yes\n",
    );
    assert_says(
        &repository,
        2,
        &["apps/note.yaml:5: ConfigMap note: data.true is a boolean"],
    );
    repository.write(MORE, "password to be filled in");
    let printed = assert_says(&repository, 2, &["more.yaml is not a manifest"]);
    assert!(!printed.contains("password"), "{printed}");
}

#[test]
fn the_applications_that_a_chart_renders_are_found() {
    let files = [
        (
            "bootstrap/kustomization.yaml",
            "helmCharts: [{name: list, valuesInline: {names: [shop]}}]",
        ),
        (
            "bootstrap/charts/list/Chart.yaml",
            "{apiVersion: v2, name: list, version: 1.0.0}",
        ),
        (
            "bootstrap/charts/list/templates/all.yaml",
            &format!(
                "{{{{- range .Values.names }}}}\n---\n{}{{{{- end }}}}",
                application("shop", "shop")
            ),
        ),
        ("shop/pvc.yaml", PVC),
        (
            "shop/note.yaml",
            "{apiVersion: v1, kind: ConfigMap, metadata: {name: note}}",
        ),
    ];
    if !(is_installed("helm") && is_installed("kustomize")) {
        return;
    }
    let Some(repository) = Repository::with_files(&files) else {
        return;
    };
    repository.git(&["rm", "shop/pvc.yaml"]);
    assert_says(&repository, 2, &[LOSS]);
}
