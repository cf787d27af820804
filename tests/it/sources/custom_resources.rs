//! Custom resources as `oc describe` and the `argocd` program print them.

use redbutton::internal::sources::dump::{self, Dump};
use serde_json::{Value, json};

use super::run_on;

const APPLICATION: &str = include_str!("../../fixtures/describe/application.txt");

fn read(name: &str, text: &str) -> Dump {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(name), text).unwrap();
    let dump = dump::read(folder.path()).unwrap();
    assert!(dump.skipped.is_empty(), "{:?}", dump.skipped);
    dump
}

#[test]
fn described_application_keeps_its_lists_types_and_messages() {
    let indented = APPLICATION.replace('\n', "\n    ");
    for text in [APPLICATION, &APPLICATION.replace('\n', "\r\n"), &indented] {
        let dump = read("app.txt", text);
        let app = dump.inventory.apps.find("argocd", "shop").unwrap();
        assert_eq!(app.meta.resource_version, "4711");
        assert_eq!(app.meta.finalizers.len(), 1);
        assert_eq!(app.sources[0].repo, "https://git.example/shop.git");
        assert_eq!(app.sources[0].revision, "2026");
        assert!(app.auto_sync.is_some());
        assert_eq!(app.history[0].revision, "1234567");
        let resources = app.resources.iter().map(|one| (&*one.group, &*one.kind));
        assert_eq!(
            Vec::from_iter(resources),
            [("", "Service"), ("apps", "Deployment")]
        );
        let operation = app.operation.as_ref().unwrap();
        assert_eq!(operation.retries, 5);
        assert!(operation.message.ends_with("see above"), "{operation:?}");
    }
    let run = run_on("app.txt", APPLICATION, &["diagnose"]);
    assert!(
        run.stdout.contains("immutable-field · app/argocd/shop"),
        "{run:?}"
    );
}

#[test]
fn description_of_an_unknown_kind_is_judged_by_its_conditions() {
    let text = "\
Name:         main
Namespace:    shop
Labels:       <none>
Annotations:  <none>
API Version:  example.com/v1
Kind:         Queue
Metadata:
  Creation Timestamp:  2026-03-03T08:00:00Z
Spec:
  Password:  made-up-secret
  Selector:
    Match Labels:
      App - Tier:              1
      app.kubernetes.io/name:  queue
  Replicas:                    3
Status:
  Conditions:
    Last Transition Time:  2026-03-03T08:30:00Z
    Message:               no broker answers
    Reason:                Unreachable
    Status:                False
    Type:                  Ready
Events:       <none>
";
    let dump = read("queue.txt", text);
    let queue = dump.inventory.custom("Queue").unwrap();
    let spec = &queue.find("shop", "main").unwrap().body["spec"];
    assert_eq!(spec["replicas"], 3);
    assert_eq!(
        spec["selector"]["matchLabels"],
        json!({"app-tier": "1", "app.kubernetes.io/name": "queue"})
    );
    let run = run_on("queue.txt", text, &["diagnose", "queue/shop/main"]);
    assert_eq!(run.code, 2, "{run:?}");
    assert!(run.stdout.contains("no broker answers"), "{run:?}");
    let just_created = text.replace("08:30", "08:00");
    let run = run_on("queue.txt", &just_created, &["diagnose"]);
    assert_ne!(run.code, 0, "{run:?}");
    assert!(run.stdout.contains("no broker answers"), "{run:?}");
    let run = run_on("queue.txt", text, &["evidence", "queue/shop/main"]);
    assert!(run.stdout.contains("no broker answers"), "{run:?}");
    assert!(!run.stdout.contains("made-up-secret"), "{run:?}");
}

#[test]
fn events_of_a_kind_that_is_not_read_belong_to_its_object() {
    let text = "\
Name:          web
Namespace:     shop
Min replicas:  1
Events:
  Type     Reason                   Age  From                       Message
  Warning  FailedGetResourceMetric  5m   horizontal-pod-autoscaler  missing request for cpu
";
    let run = run_on("hpa.txt", text, &["diagnose", "-o", "json"]);
    let report: Value = serde_json::from_str(&run.stdout).unwrap();
    assert_eq!(
        report["incidents"][0]["subject"],
        json!({"kind": "HorizontalPodAutoscaler", "namespace": "shop", "name": "web"})
    );
}

#[test]
fn output_of_the_argocd_program_is_read_without_its_kind() {
    let object = |name: &str, spec: Value| json!({"metadata": {"name": name, "namespace": "argocd", "uid": name}, "spec": spec});
    let spec = json!({"project": "default", "destination": {"namespace": "shop"}});
    let project = object("default", json!({"sourceRepos": ["*"]}));
    let set = object("all", json!({"generators": [], "template": {"spec": spec}}));
    let app = object("services", spec);
    for (object, kind) in [
        (app, "Application"),
        (project, "AppProject"),
        (set, "ApplicationSet"),
    ] {
        for printed in [json!([object]), object] {
            let yaml = serde_saphyr::to_string(&printed).unwrap();
            for (name, text) in [("services.json", format!("{printed:#}")), ("a.yaml", yaml)] {
                let inventory = read(name, &text).inventory;
                let others = inventory.custom(kind).map_or(0, |all| all.len());
                assert_eq!(inventory.apps.len() + others, 1, "{text}");
                assert_eq!(inventory.apps.len() == 1, kind == "Application", "{text}");
            }
        }
    }
}
