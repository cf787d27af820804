//! A push is green only if every file that it changes is accounted for, and nothing still fails.

use super::shop::{KUSTOMIZATION, PVC, WEB_FILE, assert_says, check, publish, replace, shop};

#[test]
fn a_manifest_that_no_application_reads_is_named_and_built() {
    let Some(repository) = shop("") else { return };
    repository.write("README.md", "Notes");
    repository.write("ansible/site.yaml", "- hosts: all");
    assert_says(&repository, 0, &["● Nothing changes"]);
    repository.write("east/pvc.yaml", PVC);
    assert_says(
        &repository,
        3,
        &["? No known Application reads east/pvc.yaml."],
    );
    repository.write("east/kustomization.yaml", "resources: [absent.yaml]");
    assert_says(
        &repository,
        2,
        &["east does not build: absent.yaml does not exist"],
    );
    repository.write("templates/one/kustomization.yaml", "resources: [NAME.yaml]");
    let texts = [
        "· templates/one",
        "does not build",
        "? No known Application",
    ];
    assert_says(&repository, 3, &texts);

    repository.write(
        "east/kustomization.yaml",
        "resources: [../shop]\nreplicas: [{name: web, count: 2}]",
    );
    publish(&repository);
    replace(&repository, WEB_FILE, "web:1", "web:2");
    assert_says(&repository, 0, &["● shop: Deployment web rolls out"]);
    replace(&repository, WEB_FILE, "{name: web}", "{name: site}");
    assert_says(&repository, 2, &["east does not build"]);
}

#[test]
fn a_kustomization_that_built_without_its_plugin_must_still_build() {
    let Some(repository) = shop("") else { return };
    replace(
        &repository,
        "apps/shop.yaml",
        "path: shop",
        "path: shop, plugin: {name: vault}",
    );
    publish(&repository);
    replace(&repository, WEB_FILE, "web:1", "web:2");
    assert_says(&repository, 3, &["a config management plugin renders it"]);
    replace(&repository, KUSTOMIZATION, "more.yaml", "generated.yaml");
    assert_says(
        &repository,
        2,
        &["shop does not build: generated.yaml does not exist"],
    );
    replace(&repository, KUSTOMIZATION, "more.yaml", "generated.yaml");
    publish(&repository);
    replace(&repository, WEB_FILE, "web:1", "web:2");
    assert_says(&repository, 3, &["a config management plugin renders it"]);
}

#[test]
fn a_mistyped_application_or_kind_is_named() {
    let Some(repository) = shop(PVC) else { return };
    replace(
        &repository,
        WEB_FILE,
        "kind: Deployment",
        "kind: Deployment.",
    );
    assert_says(
        &repository,
        2,
        &["expected the kind Deployment, but found Deployment."],
    );
    let written = repository.read("apps/shop.yaml");
    for mistyped in [
        written.replace("  ", "\t"),
        format!("```yaml\n{written}```\n"),
        written.replace("kind: ", "kind:\u{a0}"),
    ] {
        repository.write("apps/shop.yaml", &mistyped);
        publish(&repository);
        repository.write("shop/more.yaml", "");
        assert_says(
            &repository,
            2,
            &["? No Application could be read from apps/shop.yaml:"],
        );
    }
}

#[test]
fn a_fault_that_remains_stops_nothing_and_is_not_green() {
    let service = "{apiVersion: v1, kind: Service, metadata: {name: admin}, spec: {selector: {app: web}, ports: [{port: 80000}]}}";
    let Some(repository) = shop(service) else {
        return;
    };
    replace(&repository, WEB_FILE, "web:1", "web:2");
    assert_says(
        &repository,
        1,
        &["shop/more.yaml:1: shop still fails: Service admin"],
    );

    replace(
        &repository,
        KUSTOMIZATION,
        "- web.yaml",
        "- one.yaml\n- two.yaml\n- web.yaml",
    );
    publish(&repository);
    replace(&repository, KUSTOMIZATION, "- one.yaml\n", "");
    assert_says(
        &repository,
        1,
        &["shop still fails to build: two.yaml does not exist"],
    );
    replace(&repository, KUSTOMIZATION, "one.yaml", "three.yaml");
    assert_says(
        &repository,
        2,
        &["shop does not build: three.yaml does not exist"],
    );
}

#[test]
fn taking_back_an_immutable_field_is_no_certain_failure() {
    let Some(repository) = shop("") else { return };
    let working = repository.read(WEB_FILE);
    repository.write(WEB_FILE, &working.replace("app: web", "app: site"));
    publish(&repository);
    repository.write(WEB_FILE, &working);
    assert_says(&repository, 1, &["is immutable"]);
}

#[test]
fn a_branch_is_compared_with_the_one_that_is_followed() {
    let Some(repository) = shop(PVC) else { return };
    repository.git(&["switch", "-c", "feature"]);
    repository.write("shop/more.yaml", "");
    repository.commit_all("Drop the PVC");
    repository.git(&["push", "--set-upstream", "origin", "feature"]);
    let run = check(&repository, &[]);
    assert!(
        run.code == 2
            && run.stdout.contains("does not follow feature. Once merged")
            && run.stdout.contains("PVC data"),
        "{run:?}"
    );
}
