//! Plans for the deletion of objects of any kind.

use serde_json::{Value, json};

use crate::{
    domain::{ApiKind, Custom, Key, KindStatus, Object, ObjectRef, Profile, ReadState, Time},
    gate::{DataAtRisk, OperationPlan, Tier, operation::Operation, plan_operation},
    inventory::Inventory,
    sources::dump,
};

const CRD: &str = "CustomResourceDefinition";

fn object(api: &str, kind: &str, key: &str, mut fields: Value) -> Value {
    let (namespace, name) = key.split_once('/').unwrap_or(("", key));
    (fields["apiVersion"], fields["kind"]) = (json!(api), json!(kind));
    for (field, value) in [
        ("namespace", namespace),
        ("name", name),
        ("uid", name),
        ("resourceVersion", "1"),
    ] {
        fields["metadata"][field] = json!(value);
    }
    fields
}

/// PVC db/data with these owners and no backup, and its PV.
fn volume(owners: Value) -> Vec<Value> {
    let pvc = json!({"metadata": {"ownerReferences": owners}, "spec": {"volumeName": "pv-1"}, "status": {"phase": "Bound"}});
    let pv = json!({"spec": {"persistentVolumeReclaimPolicy": "Delete", "claimRef": {"namespace": "db", "name": "data"}}});
    vec![
        object("v1", "PersistentVolumeClaim", "db/data", pvc),
        object("v1", "PersistentVolume", "pv-1", pv),
    ]
}

fn cluster(items: Vec<Value>) -> Inventory {
    let folder = tempfile::tempdir().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    dump::read(folder.path()).unwrap().inventory
}

/// Adds a discovered kind and one object of it, as the console does after reading the object.
fn discover(inventory: &mut Inventory, name: &str, group: &str, key: &str) -> ObjectRef {
    let (namespace, object_name) = key.split_once('/').unwrap_or(("", key));
    let kind = ApiKind {
        version: "v1".into(),
        namespaced: !namespace.is_empty(),
        ..ApiKind::guessed(name, group)
    };
    inventory.put_kind(KindStatus {
        kind,
        state: ReadState::Listed,
    });
    let mut custom = Custom {
        kind: name.into(),
        ..Custom::default()
    };
    custom.meta.key = Key::new(namespace, object_name);
    (custom.meta.uid, custom.meta.resource_version) = (object_name.into(), "1".into());
    let reference = custom.reference();
    inventory.put(Object::Custom(custom.into()));
    reference
}

fn deletion(inventory: &Inventory, object: &ObjectRef) -> OperationPlan {
    let operation = Operation::deleting(&inventory.object(object).unwrap());
    let objects = std::slice::from_ref(object);
    plan_operation(
        inventory,
        &Profile::default(),
        operation,
        objects,
        Time::now(),
    )
    .unwrap()
}

#[track_caller]
fn assert_says(plan: &OperationPlan, expected: &str) {
    let lines: Vec<&str> = plan.impact.iter().map(|line| &*line.text).collect();
    assert!(
        lines.iter().any(|line| line.contains(expected)),
        "{expected}: {lines:#?}"
    );
}

#[test]
fn pods_that_use_a_secret_are_listed_by_how_they_need_it() {
    let pod = |name: &str, spec: Value| object("v1", "Pod", name, json!({"spec": spec}));
    let env = json!([{"name": "a", "envFrom": [{"secretRef": {"name": "key", "optional": true}}]}]);
    let inventory = cluster(vec![
        object(
            "v1",
            "Secret",
            "db/key",
            json!({"stringData": {"password": "hunter2"}}),
        ),
        pod(
            "db/mounts",
            json!({"volumes": [{"name": "v", "secret": {"secretName": "key"}}]}),
        ),
        pod("db/optional", json!({"containers": env})),
        pod("db/pulls", json!({"imagePullSecrets": [{"name": "key"}]})),
        pod(
            "db/other-kind",
            json!({"volumes": [{"name": "v", "configMap": {"name": "key"}}]}),
        ),
        pod(
            "web/other-namespace",
            json!({"imagePullSecrets": [{"name": "key"}]}),
        ),
    ]);
    let plan = deletion(&inventory, &ObjectRef::new("Secret", "db", "key"));
    assert_says(&plan, "1 pod (mounts): containers keep running");
    assert_says(&plan, "1 pod (optional): it is optional");
    assert_says(&plan, "1 pod (pulls): image pulls");
    let all = format!("{plan:?}");
    assert!(!all.contains("hunter2") && !all.contains("other-"), "{all}");
    assert_eq!(plan.tier, Tier::Destroy);
}

#[test]
fn unread_pods_are_not_reported_as_none() {
    let mut inventory = Inventory::new();
    let account = discover(&mut inventory, "ServiceAccount", "", "db/backup");
    let plan = deletion(&inventory, &account);
    assert_says(&plan, "not checked: which pods use it");
    assert!(!format!("{plan:?}").contains("no pod uses it"));
}

#[test]
fn of_two_kinds_with_one_name_only_the_owner_takes_the_pvc() {
    let owner =
        json!([{"apiVersion": "pg.example/v1", "kind": "Cluster", "name": "main", "uid": "main"}]);
    let mut inventory = cluster(volume(owner));
    let plain = discover(&mut inventory, "Cluster", "capi.example", "db/main");
    let owner = discover(
        &mut inventory,
        "Cluster.pg.example",
        "pg.example",
        "db/main",
    );
    for (object, group, data) in [
        (plain, "capi", DataAtRisk::Nothing),
        (owner, "pg", DataAtRisk::Lost),
    ] {
        let plan = deletion(&inventory, &object);
        assert_eq!(plan.unsaved, data, "{group}");
        assert_eq!(
            plan.commands,
            [format!(
                "kubectl delete clusters.{group}.example main -n db"
            )]
        );
        let path = plan.resource_of(&plan.targets[0]).unwrap().path(&object);
        assert_eq!(
            path,
            format!("/apis/{group}.example/v1/namespaces/db/clusters/main")
        );
    }
}

#[test]
fn a_project_is_its_namespace_and_gets_no_dry_run() {
    let mut inventory = cluster(volume(json!([])));
    let settings = discover(&mut inventory, "Project", "config.openshift.io", "db");
    let project = discover(
        &mut inventory,
        "Project.project.openshift.io",
        "project.openshift.io",
        "db",
    );
    assert_eq!(deletion(&inventory, &settings).unsaved, DataAtRisk::Nothing);
    let plan = deletion(&inventory, &project);
    assert_says(&plan, "everything in the namespace is deleted");
    assert_eq!(plan.needs().typed, "lose the data of db");
    assert!(
        plan.resource_of(&plan.targets[0])
            .unwrap()
            .may_be_aggregated
    );
}

#[test]
fn a_storage_operators_volume_and_its_crd_need_a_backup() {
    let mut inventory = cluster(volume(json!([])));
    let backing = discover(
        &mut inventory,
        "Volume.longhorn.io",
        "longhorn.io",
        "longhorn/pv-1",
    );
    let crd = discover(
        &mut inventory,
        CRD,
        "apiextensions.k8s.io",
        "volumes.longhorn.io",
    );
    for object in [&backing, &crd] {
        assert_eq!(
            deletion(&inventory, object).unsaved,
            DataAtRisk::Lost,
            "{object}"
        );
    }
    assert_says(
        &deletion(&inventory, &crd),
        "is removed with 1 object: longhorn/pv-1",
    );
}

#[test]
fn the_crd_of_applications_takes_what_they_manage() {
    let resources = json!([{"kind": "PersistentVolumeClaim", "namespace": "db", "name": "data"}]);
    let app = json!({
        "metadata": {"finalizers": ["resources-finalizer.argocd.argoproj.io"]},
        "spec": {"destination": {"server": "https://kubernetes.default.svc"}},
        "status": {"resources": resources},
    });
    let mut items = volume(json!([]));
    items.push(object(
        "argoproj.io/v1alpha1",
        "Application",
        "argocd/db",
        app,
    ));
    let mut inventory = cluster(items);
    let group = "apiextensions.k8s.io";
    let crd = discover(&mut inventory, CRD, group, "applications.argoproj.io");
    assert_eq!(deletion(&inventory, &crd).unsaved, DataAtRisk::Lost);
    let unknown = discover(&mut inventory, CRD, group, "widgets.example.com");
    let plan = deletion(&inventory, &unknown);
    assert_says(&plan, "not checked: which objects");
    assert_eq!(
        (plan.tier, plan.unsaved),
        (Tier::Catastrophe, DataAtRisk::Nothing)
    );
}

#[test]
fn a_name_cannot_change_the_path() {
    let mut inventory = Inventory::new();
    let role = discover(
        &mut inventory,
        "ClusterRole",
        "rbac.authorization.k8s.io",
        "a b?c",
    );
    let plan = deletion(&inventory, &role);
    let path = plan.resource_of(&plan.targets[0]).unwrap().path(&role);
    assert!(path.ends_with("/clusterroles/a%20b%3Fc"), "{path}");
}
