//! Plain directories.

use serde_json::{Value, json};

use super::repo::*;
use crate::{domain::edit::EditOp, yaml};

#[test]
fn a_field_is_found_in_a_file_of_several_documents() {
    let repo = repo!["web/all.yaml" => format!("# web\n---\n{SERVICE}---\n---\n{DEPLOYMENT}")];
    let live = Live::new(DEPLOYMENT, "./web/");
    assert_eq!(live.locate(&repo.checkouts(), ""), "web/all.yaml:15");
    assert_eq!(live.locate(&repo.checkouts(), MEMORY), "web/all.yaml:35");
    let patch = live.fix(&repo, &[set(MEMORY, "256Mi")]);
    assert_eq!(
        changes(&patch),
        [
            "web/all.yaml",
            "-memory: 128Mi # measured",
            "+memory: 256Mi # measured"
        ]
    );
    assert_eq!(
        (patch.location.line, &*patch.location.repository),
        (35, URL)
    );
    assert_eq!(patch.rendered.unwrap()["metadata"]["namespace"], "prod");
}

#[test]
fn recurse_include_and_exclude_choose_the_files() {
    let repo = repo![
        "web/a/b/web.yaml" => DEPLOYMENT,
        "web/old/web.yml" => DEPLOYMENT,
        "web/skipped.yaml" => format!("# +argocd:skip-file-rendering\n{DEPLOYMENT}"),
        "web/notes.yaml" => "a: [",
    ];
    let found = |options: Value| {
        let live = Live::new(DEPLOYMENT, "web").with_app("spec.source.directory", options);
        live.locate(&repo.checkouts(), "")
    };
    assert_has(
        &found(json!({})),
        "is not in web of https://git.example.com/lab/apps.git",
    );
    assert_has(
        &found(json!({"recurse": true})),
        "web/a/b/web.yaml:1 and web/old/web.yml:1",
    );
    assert_eq!(
        found(json!({"recurse": true, "exclude": "{x,old/*}"})),
        "web/a/b/web.yaml:1"
    );
    assert_eq!(
        found(json!({"recurse": true, "include": "*.yml"})),
        "web/old/web.yml:1"
    );
}

#[test]
fn a_list_in_a_json_file_stays_json() {
    let items = [SERVICE, DEPLOYMENT].map(|text| yaml::value(text).unwrap());
    let list = format!(
        "{:#}",
        json!({"apiVersion": "v1", "kind": "List", "items": items})
    );
    let repo = repo!["web/all.json" => list];
    let patch = Live::new(DEPLOYMENT, "web").fix(&repo, &[set(MEMORY, "1Gi")]);
    assert_eq!(patch.files[0].after, list.replace("128Mi", "1Gi"));
}

#[test]
fn a_manifest_without_a_namespace_is_in_the_destination_namespace() {
    let in_test = DEPLOYMENT.replace("  name: web\n", "  name: web\n  namespace: test\n");
    let repo = repo!["web/a.yaml" => DEPLOYMENT, "web/b.yaml" => in_test];
    let found = |namespace| {
        let live = Live::new(DEPLOYMENT, "web").with("metadata.namespace", namespace);
        live.locate(&repo.checkouts(), "")
    };
    assert_eq!(
        [found("prod"), found("test")],
        ["web/a.yaml:1", "web/b.yaml:1"]
    );
    assert_has(&found("other"), "is not in");
}

#[test]
fn positions_in_the_cluster_are_not_positions_in_the_file() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT];
    let mut live = Live::new(DEPLOYMENT, "web");
    let containers = live.object["spec"]["template"]["spec"]["containers"].as_array_mut();
    containers
        .unwrap()
        .insert(0, json!({"name": "mesh", "image": "mesh:1"}));
    let image = |index| {
        [set(
            &format!("spec.template.spec.containers[{index}].image"),
            "proxy:2",
        )]
    };
    assert_eq!(
        changes(&live.fix(&repo, &image(1))),
        ["web/web.yaml", "-image: proxy:1", "+image: proxy:2"]
    );
    assert_has(&live.error(&repo, &image(0)), "a webhook adds it");
}

#[test]
fn server_defaults_are_not_copied_into_the_file() {
    let repo = repo!["web/service.yaml" => SERVICE];
    let live = Live::new(SERVICE, "web")
        .with("spec.ports[0].protocol", "TCP")
        .with("spec.ports[0].targetPort", 80);
    let ports = json!([{"name": "http", "port": 80, "protocol": "TCP", "targetPort": 8080}]);
    assert_eq!(
        changes(&live.fix(&repo, &[set("spec.ports", ports)])),
        ["web/service.yaml", "+targetPort: 8080"]
    );
}

#[test]
fn a_new_manifest_goes_beside_the_object_and_overwrites_nothing() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT, "web/serviceaccount-taken.yaml" => "# empty\n"];
    let account = |name| json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name, "namespace": "prod"}});
    let live = Live::new(DEPLOYMENT, "web");
    let patch = live.fix_adding(&repo, &[], Some(&account("web")));
    assert_eq!(patch.files[0].file, "web/serviceaccount-web.yaml");
    assert_eq!(patch.rendered, Some(account("web")));
    let error = |live: &Live, name| {
        live.patch(&repo.checkouts(), &[], Some(&account(name)), &[])
            .unwrap_err()
            .to_string()
    };
    assert_has(&error(&live, "taken"), "the file exists");
    let live = live.with_app("spec.source.directory.include", "web.yaml");
    assert_has(&error(&live, "web"), "does not render the new file");
}

#[test]
fn nothing_outside_the_checkout_is_read() {
    let outside = repo!["web.yaml" => DEPLOYMENT];
    let repo = repo!["real/web.yaml" => DEPLOYMENT, "up/kustomization.yaml" => "resources: [../../web.yaml]\n"];
    std::os::unix::fs::symlink(outside.root(), repo.root().join("out")).unwrap();
    std::os::unix::fs::symlink("real", repo.root().join("in")).unwrap();
    let found = |path| Live::new(DEPLOYMENT, path).locate(&repo.checkouts(), "");
    for path in [
        "..",
        "real/../..",
        "out",
        "up",
        ".git",
        outside.root().to_str().unwrap(),
    ] {
        assert_has(&found(path), "leads out of the checkout");
    }
    assert_eq!(found("in"), "real/web.yaml:1");
}

#[test]
fn a_fix_that_git_already_has_is_reported() {
    let repo = repo!["web/web.yaml" => DEPLOYMENT.replace("128Mi", "1024Mi")];
    let live = Live::new(DEPLOYMENT, "web");
    assert_has(
        &live.error(&repo, &[set(MEMORY, "1Gi")]),
        "web/web.yaml:21 already has this fix",
    );
    let remove = edit("spec.template.spec.nodeSelector", EditOp::Remove);
    assert_has(&live.error(&repo, &[remove]), "already has this fix");
}
