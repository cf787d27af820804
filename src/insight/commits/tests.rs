//! Which changes are tied to a failure, and which of them can be taken back.

use serde_json::{Value, json};

use super::*;
use crate::{
    check::rules::future::empty_cluster,
    domain::{
        App, BeforeAfter, Claim, Deployed, Freshness, Key, Kind, Meta, Object, ObjectRef, Time,
        Volume,
        declared::manifest::{Rendered, object_of},
        edit::{PatchMethod, Proposal},
    },
    fix::edits::{NoFix, in_order},
    insight::diagnosis::{Cause, Diagnosis, Evidence, Fix, Origin},
    inventory::{Inventory, Update},
};

fn at(minutes: i64) -> Time {
    Time::from_second(1_700_000_000 + 60 * minutes).unwrap()
}

fn rendered(manifest: Value) -> Rendered {
    Rendered::from_iter(
        manifest
            .is_object()
            .then(|| (object_of(&manifest), manifest)),
    )
}

fn deployment(name: &str, container: &Value) -> Value {
    let mut manifest = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": "shop"}, "spec": {"template": {"spec": {"containers": [container]}}}});
    manifest["spec"]["template"]["spec"]["containers"][0]["name"] = "app".into();
    manifest
}

/// `web` has logged an error since minute 0.
fn failure(inventory: &Inventory) -> Failure {
    let object = ObjectRef::new("Deployment", "shop", "web");
    let evidence = Evidence {
        from: Origin::Log,
        reference: String::new(),
        quote: "cannot weave satin".into(),
        supports: true,
        context: None,
        telling: None,
        object: object.clone(),
        log: None,
    };
    let cause = Cause {
        id: "oom-killed".into(),
        title: String::new(),
        confidence: 0.4,
        object: object.clone(),
        evidence: vec![evidence],
        fix: Fix::default(),
        why: String::new(),
        runbook: "oom-killed".into(),
        seen: Vec::new(),
    };
    let diagnosis = Diagnosis {
        subject: object,
        state: String::new(),
        fault: true,
        on_its_way: false,
        causes: Vec::new(),
        checks: Vec::new(),
        wanted: Vec::new(),
    };
    let mut failure = Failure::new(inventory, &diagnosis, &cause, &Rendered::new(), at(0));
    failure.began = Some(at(0));
    failure
}

/// A commit that changes a container was synced at `minute`.
fn strength(name: &str, containers: [Value; 2], minute: i64) -> Option<Strength> {
    strength_for(&failure(&empty_cluster(at(0))), name, containers, minute)
}

fn strength_for(
    failure: &Failure,
    name: &str,
    containers: [Value; 2],
    minute: i64,
) -> Option<Strength> {
    let [before, after] = containers.map(|container| rendered(deployment(name, &container)));
    failure
        .change(BeforeAfter::new(&before, &after), &after, at(minute))
        .map(|link| link.strength)
}

#[test]
fn time_alone_blames_no_commit() {
    let args = |new: &str| [json!({"args": ["twill"]}), json!({"args": [new]})];
    assert_eq!(strength("web", args("satin"), -300), Some(Strength::Named));
    assert_eq!(strength("web", args("plain"), -1), Some(Strength::Changed));
    assert_eq!(strength("other", args("satin"), -1), None);
    for minute in [-300, 5] {
        assert_eq!(strength("web", args("plain"), minute), None);
    }
    assert_eq!(strength("web", args("satin"), -3000), None);
    assert_eq!(
        strength(
            "web",
            ["1Gi", "2Gi"].map(|limit| json!({"resources": {"limits": {"memory": limit}}})),
            -1
        ),
        None
    );
}

#[test]
fn a_commit_after_which_the_object_worked_is_not_blamed() {
    let args = || [json!({"args": ["twill"]}), json!({"args": ["satin"]})];
    for (started, expected) in [(-310, Some(Strength::Named)), (-290, None)] {
        let mut failure = failure(&empty_cluster(at(0)));
        failure.worked.last_start = Some(at(started));
        assert_eq!(strength_for(&failure, "web", args(), -300), expected);
    }
    for (serving, expected) in args().iter().zip([Some(Strength::Named), None]) {
        let mut failure = failure(&empty_cluster(at(0)));
        failure.worked.serving = rendered(deployment("web", serving));
        assert_eq!(strength_for(&failure, "web", args(), -300), expected);
    }
}

#[test]
fn an_application_that_has_synced_is_not_blamed_for_being_new() {
    let added = rendered(
        json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": "satin", "namespace": "argocd"}}),
    );
    let object = added.keys().next().unwrap();
    for (history, is_blamed) in [(Vec::new(), true), (vec![Deployed::default()], false)] {
        let mut inventory = empty_cluster(at(0));
        let meta = Meta {
            key: object.key.clone(),
            ..Meta::default()
        };
        inventory.put(Object::App(
            App {
                meta,
                history,
                ..App::default()
            }
            .into(),
        ));
        let mut failure = failure(&inventory);
        failure.add_application(object.clone());
        assert_eq!(
            failure
                .change(BeforeAfter::new(&Rendered::new(), &added), &added, at(-1))
                .is_some(),
            is_blamed
        );
    }
}

fn take_back(manifests: [Value; 2], live: Vec<Object>) -> Result<Proposal, String> {
    let mut inventory = empty_cluster(at(0));
    inventory.apply(Update::Freshness(Kind::Volume, Freshness::Live(at(0))));
    live.into_iter().for_each(|object| inventory.put(object));
    let [before, after] = manifests.map(rendered);
    let versions = BeforeAfter { before, after };
    let object = versions.iter().flat_map(Rendered::keys).next().unwrap();
    let fields = differences(object, versions.as_ref())
        .into_iter()
        .map(|path| (object.clone(), path))
        .collect();
    let commit = BlamedCommit {
        app: object.clone(),
        id: String::new(),
        subject: String::new(),
        at: at(0),
        deployed: at(0),
        also_broken: Vec::new(),
        head: versions.after.clone(),
        last_good: None,
        range: Default::default(),
        link: Link {
            strength: Strength::Named,
            fields,
        },
        versions,
        place: None,
    };
    let trace = GitTrace {
        commit: Some(commit),
        ..GitTrace::default()
    };
    let no_edit = NoFix::NoEdit {
        id: String::new(),
        step: String::new(),
    };
    in_order(&inventory, &trace, Err(no_edit)).map_err(|err| err.to_string())
}

#[test]
fn going_back_minds_the_data() {
    let pvc = |size: &str| json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data", "namespace": "shop"}, "spec": {"resources": {"requests": {"storage": size}}}});
    let meta = |namespace, name| Meta {
        key: Key::new(namespace, name),
        ..Meta::default()
    };
    let live = |reclaim: &str| {
        vec![
            Object::Claim(
                Claim {
                    meta: meta("shop", "data"),
                    requested: "2Gi".parse().unwrap(),
                    volume: "pv-1".into(),
                    ..Claim::default()
                }
                .into(),
            ),
            Object::Volume(
                Volume {
                    meta: meta("", "pv-1"),
                    reclaim: reclaim.into(),
                    ..Volume::default()
                }
                .into(),
            ),
        ]
    };
    for (manifests, reason) in [
        ([pvc("1Gi"), pvc("2Gi")], "cannot be shrunk"),
        ([Value::Null, pvc("2Gi")], "could delete data"),
        ([pvc("2Gi"), Value::Null], "volumes keep shop/data"),
    ] {
        assert!(
            take_back(manifests, live("Delete"))
                .unwrap_err()
                .contains(reason),
            "{reason}"
        );
    }
    let restored = take_back([pvc("2Gi"), Value::Null], live("Retain")).unwrap();
    assert!(
        matches!(restored.method, PatchMethod::Revert(revert) if revert.volumes[0].1 == "pv-1")
    );
    assert!(
        take_back([pvc("2Gi"), Value::Null], Vec::new())
            .unwrap()
            .notes[0]
            .contains("comes back empty")
    );
    let images = ["web:1", "web:2"].map(|image| deployment("web", &json!({"image": image})));
    assert!(take_back(images, Vec::new()).unwrap().notes[0].contains("migrated data"));
}

#[test]
fn a_confirmed_cause_blames_the_field_that_its_evidence_names() {
    let mut failure = failure(&empty_cluster(at(0)));
    failure.cause.confidence = 0.97;
    failure.words.insert("runAsNonRoot".into());
    let adds = |field: &str| [json!({}), json!({"securityContext": {field: true}})];
    assert_eq!(
        strength_for(&failure, "web", adds("runAsNonRoot"), -1),
        Some(Strength::Named)
    );
    assert_eq!(
        strength_for(&failure, "web", adds("allowPrivilegeEscalation"), -1),
        None
    );

    // A tag may be too short to count as a word.
    failure.cause.id = "image-not-found".into();
    failure.cause.evidence[0].quote = "cannot pull app:2".into();
    let tags = |new: &str| [json!({"image": "app:1"}), json!({"image": new})];
    assert_eq!(
        strength_for(&failure, "web", tags("app:2"), -1),
        Some(Strength::Named)
    );
    assert_eq!(strength_for(&failure, "web", tags("app:3"), -1), None);
}
