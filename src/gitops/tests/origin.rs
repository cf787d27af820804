//! The choice of the checkout and of the source.

use serde_json::json;

use super::{kustomize::overlay, repo::*};
use crate::gitops::Checkouts;

const OTHER_URL: &str = "https://git.example.com/lab/other";
const APPLICATION: &str = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata:\n  name: child\nspec:\n  project: lab\n";

#[test]
fn the_repository_decides_the_checkout() {
    let ours = repo!["web/a.yaml" => DEPLOYMENT];
    let other = repo!["web/b.yaml" => DEPLOYMENT];
    other.git(&["remote", "set-url", "origin", OTHER_URL]);
    let live = Live::new(DEPLOYMENT, "web");
    let mut checkouts = other.checkouts();
    assert_has(
        &live.locate(&checkouts, ""),
        "no local checkout of https://git.example.com/lab/apps.git",
    );
    checkouts.configured.extend(ours.checkouts().configured);
    assert_eq!(live.locate(&checkouts, ""), "web/a.yaml:1");
    checkouts.configured.push((
        "ssh://git@git.example.com/lab/apps".into(),
        other.root().into(),
    ));
    assert_eq!(live.locate(&checkouts, ""), "web/b.yaml:1");
}

#[test]
fn an_explicit_checkout_wins_with_a_note_if_it_is_another_repository() {
    let ours = repo!["web/a.yaml" => DEPLOYMENT];
    let other = repo!["web/b.yaml" => DEPLOYMENT];
    other.git(&["remote", "set-url", "origin", OTHER_URL]);
    let checkouts = Checkouts {
        explicit: Some(other.root().into()),
        ..ours.checkouts()
    };
    let live = Live::new(DEPLOYMENT, "web").with_app(
        "spec.source.repoURL",
        "https://t0ken@git.example.com/lab/apps.git",
    );
    let patch = live
        .patch(&checkouts, &[set(MEMORY, "1Gi")], None, &[])
        .unwrap();
    assert_eq!(
        (&*patch.location.file, &*patch.location.repository),
        ("web/b.yaml", URL)
    );
    assert_has(
        &patch.notes[0],
        &format!("is {URL}, which the Application follows"),
    );
}

#[test]
fn the_last_source_that_renders_the_object_wins() {
    let repo =
        repo!["a/web.yaml" => DEPLOYMENT, "b/web.yaml" => DEPLOYMENT, "c/service.yaml" => SERVICE];
    let mut sources = ["a", "b", "c"]
        .map(|path| json!({"repoURL": URL, "path": path}))
        .to_vec();
    sources.push(json!({"repoURL": OTHER_URL, "ref": "values"}));
    let live = Live::new(DEPLOYMENT, "a").with_app("spec.sources", sources.clone());
    let patch = live.fix(&repo, &[set(MEMORY, "1Gi")]);
    assert_eq!(
        (&*patch.location.file, patch.notes.len()),
        ("b/web.yaml", 0)
    );

    sources.push(json!({"repoURL": OTHER_URL, "path": "d"}));
    let live = live.with_app("spec.sources", sources);
    assert_has(
        &live.fix(&repo, &[set(MEMORY, "1Gi")]).notes[0],
        "A later source, which would win, was not read",
    );
    let message = "Resource apps/Deployment/prod/web appeared 2 times among application resources.";
    let live = live.with_app(
        "status.conditions",
        json!([{"type": "RepeatedResourceWarning", "message": message}]),
    );
    assert_has(
        &live.locate(&repo.checkouts(), ""),
        "no local checkout of https://git.example.com/lab/other",
    );
}

#[test]
fn an_application_is_found_through_its_parent_or_by_a_search() {
    let repo =
        repo!["apps/child.yaml" => APPLICATION, "chart/templates/child.yaml" => "{{ child }}: ["];
    let root = Live::new(APPLICATION, "apps").without_app();
    assert_eq!(
        root.locate(&repo.checkouts(), "spec.project"),
        "apps/child.yaml:6"
    );
    repo.write("old/child.yaml", APPLICATION);
    assert_has(
        &root.locate(&repo.checkouts(), ""),
        "apps/child.yaml:1 and old/child.yaml:1",
    );
    assert_eq!(
        Live::new(APPLICATION, "apps").locate(&repo.checkouts(), ""),
        "apps/child.yaml:1"
    );
}

#[test]
fn a_search_accepts_exactly_one_overlay() {
    let repo = overlay!(
        "namespace: prod\n",
        "test/kustomization.yaml" => "resources: [../base]\nnamespace: test\n",
        "kustomization.yaml" => "resources: [prod, test]\n",
    );
    let live = Live::new(DEPLOYMENT, "").without_app();
    let patch = live.fix(&repo, &[set(MEMORY, "1Gi")]);
    assert_eq!(
        (&*patch.location.file, &*patch.location.revision),
        ("base/deployment.yaml", "main")
    );
    repo.write(
        "east/kustomization.yaml",
        "resources: [../base]\nnamespace: prod\n",
    );
    assert_has(
        &live.locate(&repo.checkouts(), ""),
        "east/kustomization.yaml and ",
    );
    assert_has(
        &live
            .with("metadata.name", "db")
            .locate(&repo.checkouts(), ""),
        "no Application is known",
    );
}

#[test]
fn a_plugin_and_a_missing_path_are_explained() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT];
    let live = Live::new(DEPLOYMENT, "web").with_app("spec.source.plugin.name", "cue");
    assert_has(
        &live.locate(&repo.checkouts(), ""),
        "a config management plugin renders it",
    );
    assert_has(
        &Live::new(DEPLOYMENT, "gone").locate(&repo.checkouts(), ""),
        "the checkout may be outdated",
    );
}

#[test]
fn a_file_of_parameter_overrides_is_noted() {
    let repo = overlay!("", "prod/.argocd-source-shop.yaml" => "kustomize: {}\n");
    let patch = Live::new(DEPLOYMENT, "prod").fix(&repo, &[set(MEMORY, "1Gi")]);
    assert_has(&patch.notes[0], "prod/.argocd-source-shop.yaml overrides");
}
