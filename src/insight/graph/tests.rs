//! The graph, what evidence finds with it, and the reads that are recorded on the way.

use serde_json::{Value, json};

use super::{Relation::*, *};
use crate::{
    assistant::evidence::Collector,
    domain::{Key, LogKey, Profile},
    insight::diagnosis::{DiagnosisInput, Inputs, Recording, Runbooks, diagnose},
    inventory::{ObjectChange, Update},
    sources::dump::{self, Dump},
};

const POD: &str = "Pod/shop/db-0";
const PVC: &str = "PersistentVolumeClaim/shop/data-db-0";

fn at(path: &str) -> ObjectRef {
    let parts: Vec<&str> = path.split('/').collect();
    ObjectRef::new(parts[0], parts[1], parts[2])
}

fn cluster() -> Dump {
    let owner = json!({"kind": "StatefulSet", "name": "db", "uid": "db", "controller": true});
    let pod = json!({"metadata": {"labels": {"app": "db"}, "ownerReferences": [owner]}, "spec": {
        "nodeName": "n1",
        "containers": [{"name": "a", "envFrom": [{"configMapRef": {"name": "settings"}}]}],
        "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data-db-0"}}],
    }});
    let templates = json!({"spec": {"volumeClaimTemplates": [{"metadata": {"name": "data"}}]}});
    let pvc = |pv: &str| json!({"spec": {"storageClassName": "fast", "volumeName": pv}});
    let pv = json!({"status": {"phase": "Bound"}, "spec": {
        "storageClassName": "fast", "claimRef": {"namespace": "games", "name": "scores"}}});
    let owned = json!({"kind": "StatefulSet", "group": "apps", "namespace": "shop", "name": "db"});
    let app = json!({"metadata": {"ownerReferences": [{"kind": "ApplicationSet", "name": "all"}]},
        "status": {"resources": [owned]}});
    let route =
        json!({"spec": {"rules": [{"backendRefs": [{"name": "db"}]}], "caSecretName": "ca"}});
    let objects = [
        ("v1", POD, pod),
        ("v1", "Node//n1", json!({})),
        ("apps/v1", "StatefulSet/shop/db", templates),
        ("v1", PVC, pvc("")),
        ("v1", "PersistentVolumeClaim/games/scores", pvc("pv-1")),
        ("v1", "PersistentVolume//pv-1", pv),
        ("storage.k8s.io/v1", "StorageClass//fast", json!({})),
        (
            "v1",
            "ConfigMap/shop/settings",
            json!({"data": {"url": "http://ledger.books.svc"}}),
        ),
        (
            "v1",
            "Service/shop/db",
            json!({"spec": {"selector": {"app": "db"}}}),
        ),
        ("v1", "Service/books/ledger", json!({})),
        (
            "gateway.networking.k8s.io/v1",
            "HTTPRoute/shop/front",
            route,
        ),
        ("argoproj.io/v1alpha1", "Application/argocd/shop", app),
        (
            "argoproj.io/v1alpha1",
            "ApplicationSet/argocd/all",
            json!({}),
        ),
    ];
    let items = objects.map(|(api, path, mut fields): (_, _, Value)| {
        let ObjectRef { kind, key } = at(path);
        (fields["apiVersion"], fields["kind"]) = (json!(api), json!(kind));
        fields["metadata"]["namespace"] = json!(key.namespace);
        fields["metadata"]["name"] = json!(key.name);
        fields["metadata"]["uid"] = json!(key.name);
        fields
    });
    let folder = tempfile::tempdir().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    dump::read(folder.path()).unwrap()
}

fn with_case<T>(dump: &Dump, work: impl FnOnce(&DiagnosisInput<'_>) -> T) -> T {
    work(&DiagnosisInput {
        inventory: &dump.inventory,
        logs: &dump.logs,
        runbooks: &Runbooks::new(Vec::new()),
        profile: &Profile::default(),
        now: dump.now,
    })
}

#[test]
fn every_relation_is_walked_in_both_directions() {
    let dump = cluster();
    let graph = Graph::new(&dump.inventory);
    for (source, relation, target) in [
        ("StatefulSet/shop/db", Owns, POD),
        ("Service/shop/db", Selects, POD),
        (POD, Mounts, PVC),
        (POD, RefersTo, "ConfigMap/shop/settings"),
        (PVC, RefersTo, "StorageClass//fast"),
        ("HTTPRoute/shop/front", RefersTo, "Service/shop/db"),
        ("HTTPRoute/shop/front", RefersTo, "Secret/shop/ca"),
        (POD, RunsOn, "Node//n1"),
        (PVC, MadeFrom, "StatefulSet/shop/db"),
        ("StatefulSet/shop/db", DeployedBy, "Application/argocd/shop"),
    ] {
        let source = at(source);
        let target = at(target);
        assert!(
            graph.targets(&source, relation).contains(&target),
            "{source} to {target}"
        );
        assert!(
            graph.sources(&target, relation).contains(&source),
            "{target} from {source}"
        );
    }
    assert_eq!(graph.targets(&at(POD), Calls), [at("Service/books/ledger")]);
    assert_eq!(graph.sources(&at("Secret/books/ca"), RefersTo), []);
}

#[test]
fn evidence_reaches_what_is_called_and_not_what_shares_a_class() {
    let found = with_case(&cluster(), |input| {
        let diagnosis = diagnose(input, &at(POD)).unwrap();
        Collector::new(input, diagnosis).wanted(input).manifests
    });
    for wanted in [
        "Service/books/ledger",
        "StorageClass//fast",
        "Application/argocd/shop",
    ] {
        assert!(found.contains(&at(wanted)), "{wanted} in {found:?}");
    }
    let unwanted = ["scores", "pv-1", "all"];
    assert!(
        !found.iter().any(|one| unwanted.contains(&&*one.key.name)),
        "{found:?}"
    );
}

/// Returns whether the result of a rule stays valid when a Service, and when a log, in `books` changes.
fn outlasts_changes(rule: impl Fn(&DiagnosisInput<'_>, &Graph<'_>) -> bool) -> [bool; 2] {
    [true, false].map(|is_service| {
        let mut dump = cluster();
        let indexes = Arc::default();
        let stamp = with_case(&dump, |input| {
            let recording = Recording::new(input);
            let run = |input: &DiagnosisInput<'_>| {
                assert!(rule(input, &Graph::sharing(input.inventory, &indexes)));
                ((), Inputs::default())
            };
            // The second run finds the indexes built.
            recording.run(run);
            recording
                .run(run)
                .1
                .stamp(input, &Default::default(), &"shop".into())
        });
        let key = Key::new("books", "ledger");
        if is_service {
            dump.inventory
                .apply(Update::Changes(vec![ObjectChange::Gone(
                    Kind::Service,
                    key,
                )]))
        } else {
            dump.logs
                .put(LogKey::of(&key, &"a".into(), false), Ok("up".into()))
        }
        with_case(&dump, |input| {
            stamp.is_current(input, &Default::default(), false)
        })
    })
}

#[test]
fn a_result_is_outdated_by_changes_to_whatever_its_rule_read() {
    let local = outlasts_changes(|input, graph| {
        input.inventory.nodes.iter().count() == 1 && graph.targets(&at(POD), Mounts).len() == 1
    });
    assert_eq!(local, [true, true]);
    let direct = outlasts_changes(|input, _| input.inventory.services.find("books", "x").is_none());
    assert_eq!(direct, [false, true]);
    let indexed = outlasts_changes(|_, graph| graph.namespace("books").slices("x").is_empty());
    assert_eq!(indexed, [false, true]);
    assert_eq!(
        outlasts_changes(|input, _| input.inventory.pods.iter().count() > 0),
        [true, true]
    );
    for (pod, outlasts) in [("ledger", false), ("other", true)] {
        let logs = outlasts_changes(|input, _| input.logs.of_pod("books", pod).count() == 0);
        assert_eq!(logs, [true, outlasts]);
    }
    assert!(!outlasts_changes(|_, graph| graph.service_at("10.0.0.1").is_none())[0]);
    assert_eq!(
        outlasts_changes(|input, _| input.logs.is_empty()),
        [true, false]
    );
}

#[test]
fn a_result_that_names_an_application_outlasts_a_refresh_but_not_a_new_revision() {
    let mut dump = cluster();
    let stamp = with_case(&dump, |input| {
        let read = |input: &DiagnosisInput<'_>| {
            let apps = Graph::new(input.inventory).targets(&at("StatefulSet/shop/db"), DeployedBy);
            (apps, Inputs::default())
        };
        Recording::new(input)
            .run(read)
            .1
            .stamp(input, &Default::default(), &"shop".into())
    });
    for (revision, is_current) in [("", true), ("3f2c1ab", false)] {
        let mut app = dump.inventory.apps.iter().next().unwrap().clone();
        Arc::make_mut(&mut app).revision = revision.into();
        dump.inventory.put(Object::App(app));
        assert_eq!(
            with_case(&dump, |input| stamp.is_current(
                input,
                &Default::default(),
                false
            )),
            is_current
        );
    }
}

#[test]
fn the_indexes_of_namespaces_are_dropped_only_if_there_are_many() {
    let inventory = Inventory::new();
    let graph = Graph::new(&inventory);
    let first = graph.namespace("books");
    for (count, is_kept) in [(100, true), (1000, false)] {
        for number in 0..count {
            graph.namespace(&format!("team-{number}"));
        }
        graph.indexes.trim();
        assert_eq!(Arc::ptr_eq(&first, &graph.namespace("books")), is_kept);
    }
}
