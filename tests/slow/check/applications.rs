//! Which Applications a change reaches, and whether they build.

use super::shop::{
    KUSTOMIZATION, PVC, WEB, WEB_FILE, application, assert_first, assert_passes, check, replace,
    shop,
};
use crate::{
    common::{run::Run, skip::is_installed},
    fix::repository::URL,
};

const NOTE: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: note}\n";

#[test]
fn a_build_error_is_the_headline() {
    let Some(repository) = shop(PVC) else { return };
    replace(&repository, KUSTOMIZATION, "more", "note");
    repository.commit_all("List a file");
    repository.write("shop/note.yaml", NOTE);
    let printed = check(&repository, &[]).stdout;
    assert_eq!(
        printed,
        "✖ shop/kustomization.yaml:3: shop does not build: note.yaml does not exist. The working tree has it: run `git add shop/note.yaml` and commit.\n"
    );
    repository.write("shop/note.yaml", WEB);
    assert_first(&repository, "critical shop/note.yaml", "already registered");

    let reach_out = || {
        replace(
            &repository,
            KUSTOMIZATION,
            "- more",
            "- ../note.yaml\n- more",
        );
        repository.write("note.yaml", NOTE);
    };
    reach_out();
    assert_first(
        &repository,
        "critical shop/kustomization.yaml:3 ",
        "../note.yaml is outside",
    );
    reach_out();
    repository.write(
        "argocd.yaml",
        "kustomize.buildOptions: --load-restrictor LoadRestrictionsNone",
    );
    assert_passes(&repository);
}

#[test]
fn an_app_of_apps_passes_its_changes_on() {
    let Some(repository) = shop(PVC) else { return };
    let notes = application("notes", "notes");
    for (app, start, part) in [
        (
            application("notes", "nots"),
            "critical apps/notes.yaml:8 ",
            "its path nots does not exist",
        ),
        (
            application("notes", "shop"),
            "warning",
            "notes and shop both deploy",
        ),
        (
            notes.replace("/lab/", "/labs/"),
            "warning apps/notes.yaml:8 ",
            "another repository",
        ),
        (
            notes.replace("openshift-gitops", "argocd"),
            "warning apps/notes.yaml:5 ",
            "are in openshift-gitops",
        ),
        (
            notes.replace("kind:", "Kind:"),
            "warning apps/notes.yaml",
            "Argo CD skips this file: expected the field kind",
        ),
        (
            "apiVersion: v1\nkind: ConfigMap\n".into(),
            "critical apps/notes.yaml",
            "expected a metadata.name in the ConfigMap",
        ),
    ] {
        repository.write("notes/note.yaml", NOTE);
        repository.write("apps/notes.yaml", &app);
        assert_first(&repository, start, part);
    }
    repository.git(&["rm", "apps/shop.yaml"]);
    assert_first(&repository, "critical shop/more.yaml:1 ", "PVC data");
    repository.git(&["mv", "shop", "store"]);
    repository.write("apps/shop.yaml", &application("shop", "store"));
    assert_passes(&repository);
}

#[test]
fn an_application_set_follows_its_directories() {
    let Some(repository) = shop("").filter(|_| is_installed("helm")) else {
        return;
    };
    let git = format!("{{git: {{repoURL: '{URL}', directories: [{{path: sites/*}}]}}}}");
    let template = format!(
        "{{metadata: {{name: '{{{{path.basename}}}}'}}, spec: {{source: {{repoURL: '{URL}', path: '{{{{path}}}}'}}, destination: {{namespace: sites}}}}}}"
    );
    repository.write("apps/set.yaml", &format!("apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {{name: sites, namespace: openshift-gitops}}\nspec: {{generators: [{git}], template: {template}}}"));
    repository.write(
        "sites/a/Chart.yaml",
        "{apiVersion: v2, name: a, version: 1.0.0}",
    );
    repository.write("sites/a/templates/pvc.yaml", PVC);
    repository.write("sites/b/note.yaml", NOTE);
    assert_passes(&repository);
    repository.write(
        "sites/a/templates/note.yaml",
        &format!("{NOTE}data: {{{{ .Values.none.deeper }}}}"),
    );
    assert_first(
        &repository,
        "critical sites/a/templates/note.yaml:4 ",
        "nil pointer",
    );
    repository.git(&["rm", "-r", "sites/a"]);
    assert_first(
        &repository,
        "critical sites/a/templates/pvc.yaml",
        "PVC data",
    );
    repository.git(&["rm", "-r", "sites/b"]);
    assert!(assert_passes(&repository).contains("Argo CD deletes ConfigMap note"));
}

#[test]
fn what_cannot_be_rendered_is_named_and_a_branch_is_judged_as_merged() {
    let Some(repository) = shop("") else { return };
    repository.git(&["switch", "-c", "feature"]);
    repository.git(&["remote", "remove", "origin"]);
    replace(
        &repository,
        KUSTOMIZATION,
        "more.yaml",
        "https://git.example.com/base",
    );
    repository.commit_all("Add a remote base");
    assert_eq!(check(&repository, &[]).code, 64);
    let run = check(&repository, &["--base", "main"]);
    assert!(
        run.code == 3 && run.stdout.contains("shop was checked only in part"),
        "{run:?}"
    );
}

#[test]
fn policy_judges_only_what_is_deployed_and_names_an_invalid_manifest() {
    let Some(repository) = shop("") else { return };
    repository.write("shop/retired.yaml", &WEB.replace("web", "ancient"));
    replace(&repository, WEB_FILE, "kind: Service", "kind: SERVICE");
    let printed = Run::of(
        repository
            .redbutton()
            .args(["policy", "--dump"])
            .arg(repository.checkout()),
    )
    .stdout;
    assert!(
        !printed.contains("ancient") && printed.contains("left out: shop/retired.yaml"),
        "{printed}"
    );
    assert!(
        printed.contains("shop/web.yaml: line 25: expected the kind Service"),
        "{printed}"
    );
}

#[test]
fn policy_names_a_no_break_space_in_a_single_file() {
    let Some(repository) = shop(&WEB.replacen(' ', "\u{a0}", 1)) else {
        return;
    };
    let run = Run::of(
        repository
            .redbutton()
            .args(["policy", "--dump"])
            .arg(repository.checkout().join("shop/more.yaml")),
    );
    assert!(
        run.stdout.contains("more.yaml: line 1: expected a space"),
        "{run:?}"
    );
}

#[test]
fn an_application_that_is_already_broken_is_not_named_again() {
    let Some(repository) = shop("") else { return };
    repository.write(KUSTOMIZATION, "resources: [");
    repository.commit_all("Break it");
    assert_eq!(check(&repository, &[]).code, 2);
    repository.git(&["push"]);
    repository.write("README", "");
    assert_passes(&repository);
}
