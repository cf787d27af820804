//! Tests that the backup rule applies to every way in which Argo CD can delete a PVC.

use redbutton::internal::gate::DataAtRisk;
use serde_json::{Value, json};

use super::{claim, cluster, commands::planned, has_impact, object};

const PVC: &str = "PersistentVolumeClaim";

fn resource(kind: &str, name: &str, status: &str) -> Value {
    let (group, namespace) = match kind {
        "Application" | "ApplicationSet" => ("argoproj.io", "argocd"),
        "Cluster" => ("postgresql.cnpg.io", "db"),
        "StatefulSet" => ("apps", "db"),
        "Namespace" => ("", ""),
        _ => ("", "db"),
    };
    json!({"group": group, "kind": kind, "namespace": namespace, "name": name, "status": status})
}

fn prunable(kind: &str, name: &str) -> Value {
    let mut resource = resource(kind, name, "OutOfSync");
    resource["requiresPruning"] = json!(true);
    resource
}

fn app(name: &str, resources: &[Value]) -> Value {
    let spec = json!({"project": "default", "source": {"path": "new"}, "destination": {"server": "https://kubernetes.default.svc"}});
    let history = json!([{"id": 1, "revision": "old", "source": {"path": "new"}}, {"id": 2, "revision": "new"}]);
    let status = json!({"sync": {"status": "OutOfSync", "revision": "new"}, "resources": resources, "history": history});
    let fields = json!({"spec": spec, "status": status});
    let mut app = object(
        "argoproj.io/v1alpha1",
        "Application",
        ("argocd", name),
        fields,
    );
    app["metadata"]["labels"] = json!({"team": "x"});
    app
}

/// Whether a command needs the override. `change` edits the PVC `db/data`, which has no backup.
fn needs_override(items: &[Value], change: impl Fn(&mut Value), line: &str) -> bool {
    let [mut pvc, volume] = claim("data");
    change(&mut pvc);
    let inventory = cluster([items, &[pvc, volume]].concat());
    planned(&inventory, line).unwrap().unsaved == DataAtRisk::Lost
}

fn annotated(key: &'static str, value: &'static str) -> impl Fn(&mut Value) {
    move |pvc| pvc["metadata"]["annotations"] = json!({key: value})
}

fn with_options(options: &'static str) -> impl Fn(&mut Value) {
    annotated("argocd.argoproj.io/sync-options", options)
}

#[test]
fn a_pvc_that_matches_git_is_at_risk_only_from_these_commands() {
    let items = [app("a", &[resource(PVC, "data", "Synced")])];
    for (arguments, expected) in [
        ("sync a --prune --grpc-web", false),
        ("sync a --force", false),
        ("sync a --replace", false),
        ("sync a --force --replace", true),
        ("sync a --force --replace --dry-run", false),
        ("sync a --prune --revision v2", true),
        ("sync a --prune --local .", true),
        ("sync -l team=x --force --replace", true),
        ("sync --project default --force --replace", true),
        // A dump has no manifests.
        ("rollback a 1", true),
        ("rollback a 1 --prune", true),
        ("set a --sync-policy auto --auto-prune", false),
        ("delete argocd/a -y", true),
        ("delete -l team=x", true),
        ("delete a --cascade=false", false),
    ] {
        let line = format!("argocd app {arguments}");
        assert_eq!(needs_override(&items, |_| {}, &line), expected, "{line}");
    }
}

#[test]
fn a_pvc_that_left_git_is_at_risk_from_every_prune() {
    let items = [app(
        "a",
        &[prunable(PVC, "data"), prunable("ConfigMap", "old")],
    )];
    for (arguments, expected) in [
        ("sync a", false),
        ("sync a --prune=false", false),
        ("sync a --prune=true", true),
        ("sync a --prune --resource :ConfigMap:old", false),
        ("sync a --prune --resource '*:*:*'", true),
        ("set a --sync-policy auto", false),
        ("set a --sync-policy auto --auto-prune", true),
    ] {
        let line = format!("argocd app {arguments}");
        assert_eq!(needs_override(&items, |_| {}, &line), expected, "{line}");
    }
}

#[test]
fn the_sync_annotations_of_a_pvc_are_honored() {
    let prune = "argocd app sync a --prune";
    let delete = "argocd app delete a";
    let left = [app("a", &[prunable(PVC, "data")])];
    assert!(!needs_override(&left, with_options("Prune=false"), prune));
    assert!(needs_override(&left, with_options("Prune=false"), delete));
    assert!(!needs_override(&left, with_options("Delete=false"), delete));
    let kept = annotated("helm.sh/resource-policy", "keep");
    assert!(!needs_override(&left, kept, delete));
    let synced = [app("a", &[resource(PVC, "data", "Synced")])];
    let recreated = with_options("Force=true,Replace=true");
    assert!(needs_override(&synced, recreated, "argocd app sync a"));
    let replaced = with_options("Replace=true");
    assert!(needs_override(
        &synced,
        replaced,
        "argocd app sync a --force"
    ));
}

#[test]
fn pruning_an_owner_deletes_its_pvc() {
    let prune = "argocd app sync a --prune";
    let namespace = object("v1", "Namespace", ("", "db"), json!({}));
    let items = [app("a", &[prunable("Namespace", "db")]), namespace];
    assert!(needs_override(&items, |_| {}, prune));
    let owned = |pvc: &mut Value| {
        pvc["metadata"]["ownerReferences"] = json!([{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "name": "pg", "uid": "uid-pg"}]);
    };
    let operator = object("postgresql.cnpg.io/v1", "Cluster", ("db", "pg"), json!({}));
    let items = [app("a", &[prunable("Cluster", "pg")]), operator];
    assert!(needs_override(&items, owned, prune));
    assert!(!needs_override(&items, |_| {}, prune));
}

#[test]
fn a_stateful_set_risks_its_pvcs_only_by_its_retention_policy() {
    let named = |pvc: &mut Value| pvc["metadata"]["name"] = json!("data-pg-0");
    let changed = resource("StatefulSet", "pg", "OutOfSync");
    for (policy, resource, expected) in [
        (
            json!({"whenDeleted": "Delete"}),
            prunable("StatefulSet", "pg"),
            true,
        ),
        (json!({}), prunable("StatefulSet", "pg"), false),
        (json!({"whenScaled": "Delete"}), changed.clone(), true),
        (json!({}), changed, false),
    ] {
        let templates = json!([{"metadata": {"name": "data"}}]);
        let spec = json!({"replicas": 1, "volumeClaimTemplates": templates, "persistentVolumeClaimRetentionPolicy": policy});
        let set = object(
            "apps/v1",
            "StatefulSet",
            ("db", "pg"),
            json!({"spec": spec}),
        );
        let items = [app("a", &[resource]), set];
        let found = needs_override(&items, named, "argocd app sync a --prune");
        assert_eq!(found, expected, "{policy}");
    }
}

#[test]
fn a_command_on_applications_that_were_not_read_needs_the_override() {
    assert!(needs_override(&[], |_| {}, "argocd app sync a --prune"));
    assert!(needs_override(&[], |_| {}, "argocd app delete -l team=x"));
}

#[test]
fn a_child_application_deletes_its_resources_only_with_the_finalizer() {
    let mut child = app(
        "child",
        &[
            resource(PVC, "data", "Synced"),
            resource("Application", "a", "Synced"),
        ],
    );
    child["metadata"]["ownerReferences"] = json!([{"apiVersion": "argoproj.io/v1alpha1", "kind": "ApplicationSet", "name": "set", "uid": "u", "controller": true}]);
    let mut cascading = child.clone();
    cascading["metadata"]["finalizers"] = json!(["resources-finalizer.argocd.argoproj.io"]);
    for (kind, name) in [("Application", "child"), ("ApplicationSet", "set")] {
        let parent = app("a", &[prunable(kind, name)]);
        for line in ["argocd app sync a --prune", "argocd app delete a"] {
            let needs_override_with =
                |child: &Value| needs_override(&[parent.clone(), child.clone()], |_| {}, line);
            assert!(
                needs_override_with(&cascading) && !needs_override_with(&child),
                "{kind}: {line}"
            );
        }
    }
}

#[test]
fn data_in_another_cluster_cannot_be_checked() {
    for (kind, expected) in [
        ("Cluster", true),
        ("StatefulSet", true),
        ("ConfigMap", false),
    ] {
        let mut remote = app("a", &[prunable(kind, "pg")]);
        remote["spec"]["destination"]["server"] = json!("https://other.example");
        let found = needs_override(&[remote], |_| {}, "argocd app sync a --prune");
        assert_eq!(found, expected, "{kind}");
    }
}

#[test]
fn a_rollback_of_several_sources_names_their_paths() {
    let came_from = |old_sources: Value| {
        let mut app = app("a", &[]);
        app["spec"]["source"].take();
        app["spec"]["sources"] = json!([{"path": "web"}, {"ref": "values"}, {"path": "db"}]);
        app["status"]["history"][0] = json!({"id": 1, "revisions": ["a", "b"], "source": {"repoURL": ""}, "sources": old_sources});
        planned(&cluster(vec![app]), "argocd app rollback a 1").unwrap()
    };
    let same = came_from(json!([{"path": "web"}, {"path": "db"}]));
    assert!(!has_impact(&same, "source path was"), "{same:?}");
    let chart = came_from(json!([{"chart": "web"}]));
    assert!(!has_impact(&chart, "source path was"), "{chart:?}");
    let moved = came_from(json!([{"path": "old"}, {"path": "db"}]));
    assert!(
        has_impact(
            &moved,
            "its source path was old, db then, and is web, db now"
        ),
        "{moved:?}"
    );
}
