//! What the check makes of how Argo CD is installed, and of what it cannot know about that.

use std::fs;

use super::shop::{PVC, WEB_FILE, application, assert_passes, assert_says, publish, replace, shop};
use crate::fix::repository::{Repository, URL};

const APP: &str = "apps/shop.yaml";
const MORE: &str = "shop/more.yaml";
const DATABASE: &str = "apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app.kubernetes.io/instance: shop}}
  template:
    metadata: {labels: {app.kubernetes.io/instance: shop}}
    spec: {containers: [{name: db, image: 'db:1'}]}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
";

/// Publishes the ConfigMap `argocd-cm` with one key.
fn set(repository: &Repository, key: &str, value: &str) {
    let metadata = "{name: argocd-cm, namespace: openshift-gitops}";
    let text = format!(
        "{{apiVersion: v1, kind: ConfigMap, metadata: {metadata}, data: {{{key}: {value:?}}}}}"
    );
    repository.write("bootstrap/argocd-cm.yaml", &text);
    publish(repository);
}

fn configure(repository: &Repository, text: &str) {
    let folder = repository.path(".config/redbutton");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("config.toml"), text).unwrap();
}

#[test]
fn the_tracking_method_decides_whether_a_stateful_set_takes_its_pvc_along() {
    let Some(repository) = shop(DATABASE) else {
        return;
    };
    let rename = || replace(&repository, MORE, "{name: db}", "{name: postgres}");
    rename();
    assert_says(
        &repository,
        3,
        &["data-db-0", "tracks by label is not known"],
    );
    set(&repository, "application.resourceTrackingMethod", "label");
    rename();
    assert_says(&repository, 2, &["PVC data-db-0"]);
    set(
        &repository,
        "application.resourceTrackingMethod",
        "annotation",
    );
    rename();
    assert_says(&repository, 0, &["● shop"]);
}

#[test]
fn an_unknown_version_matters_only_where_the_versions_differ() {
    let Some(repository) = shop(PVC) else { return };
    replace(
        &repository,
        APP,
        "true}",
        "true}, syncOptions: [Prune=false]",
    );
    publish(&repository);
    repository.write(MORE, "");
    let said = assert_says(&repository, 2, &["the version of this one is not known"]);
    assert!(!said.contains("PVC data stays"), "{said}");
    replace(&repository, WEB_FILE, "web:1", "web:2");
    assert_passes(&repository);
}

#[test]
fn options_that_only_some_versions_read_make_no_failure_certain() {
    let Some(repository) = shop("") else { return };
    let options =
        "{name: web, annotations: {argocd.argoproj.io/sync-options: 'Force=true,Replace=true'}}";
    let plain = repository.read(WEB_FILE);
    replace(&repository, WEB_FILE, "{name: web}", options);
    publish(&repository);
    let selector = plain.replace("abels: {app: web}", "abels: {app: web, tier: front}");
    repository.write(WEB_FILE, &selector);
    assert_says(&repository, 3, &["the version of this one is not known"]);
}

#[test]
fn an_excluded_kind_is_not_applied() {
    let Some(repository) = shop("") else { return };
    let endpoints = "{apiVersion: v1, kind: Endpoints, metadata: {name: nas}}";
    repository.write(MORE, endpoints);
    assert_says(&repository, 3, &["excludes that kind by default"]);
    set(&repository, "resource.exclusions", "- kinds: [Endpoints]");
    repository.write(MORE, endpoints);
    assert_says(&repository, 1, &["Argo CD does not apply it"]);
    set(&repository, "resource.exclusions", "- kinds: [Lease]");
    repository.write(MORE, endpoints);
    assert_says(&repository, 0, &["● shop"]);
}

#[test]
fn a_change_that_argo_cd_does_not_make_is_a_warning() {
    let Some(repository) = shop("") else { return };
    let both = "{name: a, port: 80}, {name: b, port: 80, protocol: UDP}";
    replace(&repository, WEB_FILE, "{port: 80}", both);
    assert_says(&repository, 1, &["does not add a second protocol"]);

    let ignored = "true}, syncOptions: [RespectIgnoreDifferences=true]}
  ignoreDifferences: [{group: apps, kind: Deployment, jsonPointers: [/spec/template/spec/containers/0/image]}]";
    replace(&repository, APP, "true}}", ignored);
    publish(&repository);
    replace(&repository, WEB_FILE, "web:1", "web:2");
    assert_says(&repository, 1, &["the live object keeps its value"]);
    replace(&repository, WEB_FILE, "100Mi", "200Mi");
    assert_passes(&repository);
}

#[test]
fn openshift_gitops_needs_its_label_on_a_new_namespace() {
    let Some(repository) = shop("") else { return };
    let namespace = |name: &str, labels: &str| {
        format!(
            "{{apiVersion: v1, kind: Namespace, metadata: {{name: {name}, labels: {{{labels}}}}}}}"
        )
    };
    let label = "argocd.argoproj.io/managed-by: openshift-gitops";
    repository.write(MORE, &namespace("shop", label));
    publish(&repository);
    let add_wiki = |labels| {
        let app = application("wiki", "wiki").replace("namespace: shop", "namespace: wiki");
        repository.write("apps/wiki.yaml", &app);
        repository.write("wiki/web.yaml", &repository.read(WEB_FILE));
        repository.write("wiki/namespace.yaml", &namespace("wiki", labels));
    };
    add_wiki("");
    assert_says(
        &repository,
        1,
        &["argocd.argoproj.io/managed-by", "--patch"],
    );
    add_wiki(label);
    assert_says(&repository, 0, &["●"]);
}

#[test]
fn a_generated_application_is_checked_like_any_other() {
    let Some(repository) = shop("") else { return };
    let set = format!(
        "apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {{name: tenants, namespace: openshift-gitops}}
spec:
  generators: [{{git: {{repoURL: '{URL}', revision: main, directories: [{{path: 'tenants/*/*'}}]}}}}]
  template:
    metadata: {{name: '{{{{path.basename}}}}'}}
    spec:
      source: {{repoURL: '{URL}', path: '{{{{path}}}}', helm: {{}}}}
      destination: {{namespace: shop}}
      syncPolicy: {{automated: {{prune: true}}}}
"
    );
    let add = |dir: &str, name: &str| {
        let text = format!("{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}}}");
        repository.write(&format!("tenants/{dir}/settings.yaml"), &text);
    };
    repository.write("apps/tenants.yaml", &set);
    add("east/one", "one");
    publish(&repository);
    add("east/Home_Assistant", "two");
    assert_says(&repository, 2, &["metadata.name is invalid"]);
    add("west/one", "two");
    assert_says(&repository, 2, &["several Applications named one"]);
    // An empty `helm` selects no tool.
    add("west/two", "two");
    assert_says(&repository, 0, &["● two: ConfigMap two is new"]);
}

#[test]
fn the_gap_of_a_plugin_is_said_only_for_a_change_that_can_reach_it() {
    let Some(repository) = shop("") else { return };
    let tenants = application("tenants", "., plugin: {name: render}");
    repository.write("apps/tenants.yaml", &tenants);
    publish(&repository);
    let gap = "? Application tenants was not checked";
    let bump = || replace(&repository, WEB_FILE, "web:1", "web:2");
    bump();
    assert_says(&repository, 3, &[gap, "● shop: Deployment web rolls out"]);

    let accepted =
        "[[check.suppress]]\napplication = \"ten*\"\nreason = \"CI renders it\"\nuntil = ";
    for (day, code) in [("2999-01-01", 0), ("2020-01-01", 3)] {
        configure(&repository, &format!("{accepted}{day}"));
        bump();
        assert_says(&repository, code, &["● shop"]);
    }

    configure(
        &repository,
        "[[plugin]]\nname = \"render\"\npaths = [\"tenants\"]",
    );
    bump();
    assert_says(&repository, 0, &["● shop"]);
    repository.write("tenants/one.txt", "one");
    assert_says(&repository, 3, &[gap]);

    configure(&repository, "");
    let paths =
        "  annotations: {argocd.argoproj.io/manifest-generate-paths: /tenants}\n  finalizers";
    replace(&repository, "apps/tenants.yaml", "  finalizers", paths);
    publish(&repository);
    bump();
    assert_says(&repository, 0, &["● shop"]);
}
