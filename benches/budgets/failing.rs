//! Diagnosis of a cluster in which 4 % of the pods crash, each with the log of a Spring Boot application.

use std::{
    fmt::Write,
    hint::black_box,
    time::{Duration, Instant},
};

use redbutton::internal::{
    config::profile,
    domain::LogKey,
    insight::{
        diagnosis::{DiagnosisInput, Runbooks, bundled_runbooks},
        incidents::survey,
    },
    sources::dump::{self, Dump},
};
use serde_json::{Value, json};

use crate::{
    PODS,
    results::{Relative, ResultTable, percentile},
};

/// One in this many pods crashes.
const ONE_IN: usize = 25;
/// Number of pods in each Deployment.
const REPLICAS: usize = 2;

/// Runs these benchmarks.
pub fn measure(table: &mut ResultTable) {
    let runbooks = Runbooks::new(bundled_runbooks().unwrap());
    for (shape, per_namespace) in [("80 pods a namespace", 80), ("one namespace", PODS)] {
        let [small, large] = time_diagnoses(
            &[PODS / 10, PODS].map(|pods| cluster(pods, per_namespace)),
            &runbooks,
        );
        table.time(format!("diagnose all with logs, {shape}"), large, None);
        let growth = large.as_secs_f64() / small.as_secs_f64();
        table.number(
            format!("growth from N to 10 N pods, {shape}"),
            growth,
            "×",
            Some(12.0),
        );
    }
    let mut inputs = [cluster(PODS, 80), cluster(PODS, 80)];
    let logs = std::mem::take(&mut inputs[1].logs);
    let bytes: usize = logs.iter().map(|(_, text)| text.len()).sum();
    let [with_logs, without] = time_diagnoses(&inputs, &runbooks);
    let matching = with_logs.saturating_sub(without);
    let speed = bytes as f64 / 1e6 / matching.as_secs_f64();
    table.relative("log matching", speed, "MB/s", Relative::AtLeast(0.9));
    measure_long_log(table, &runbooks);
}

/// Times the diagnosis of one crashing pod, and of a ready one with a log of 10 MB.
fn measure_long_log(table: &mut ResultTable, runbooks: &Runbooks) {
    let mut input = cluster(ONE_IN, ONE_IN);
    let ready = input
        .inventory
        .pods
        .iter()
        .find(|pod| pod.statuses.iter().all(|status| status.ready));
    let key = LogKey::of(&ready.unwrap().meta.key, &"app".into(), false);
    let log = access_log(10_000_000);
    let megabytes = log.len() as f64 / 1e6;
    input.logs.put(key, Ok(log.into()));
    let [took] = time_diagnoses(&[input], runbooks);
    table.time("diagnose with a log of 10 MB", took, None);
    let speed = megabytes / took.as_secs_f64();
    table.relative(
        "log matching, one log",
        speed,
        "MB/s",
        Relative::AtLeast(0.9),
    );
}

/// Returns an access log in which every tenth request fails.
fn access_log(bytes: usize) -> String {
    let mut log = String::new();
    let mut request = 0;
    while log.len() < bytes {
        let status = if request % 10 == 0 { 502 } else { 200 };
        let client = request % 250;
        let second = request % 60;
        writeln!(log, "10.128.0.{client} - - [01/Mar/2026:10:00:{second:02} +0000] \"GET /orders/{request} HTTP/1.1\" {status} 1615 \"-\" \"curl/8.5.0\"").unwrap();
        request += 1;
    }
    log
}

/// Returns the median time for each input. They take turns, because a shared machine's speed drifts.
fn time_diagnoses<const N: usize>(inputs: &[Dump; N], runbooks: &Runbooks) -> [Duration; N] {
    let mut times = [const { Vec::new() }; N];
    for _ in 0..7 {
        for (input, times) in inputs.iter().zip(&mut times) {
            times.push(time_diagnosis(input, runbooks));
        }
    }
    times.map(|mut times| percentile(&mut times, 50))
}

fn time_diagnosis(input: &Dump, runbooks: &Runbooks) -> Duration {
    let profile = profile("neutral").unwrap();
    let case = DiagnosisInput {
        inventory: &input.inventory,
        logs: &input.logs,
        runbooks,
        profile: &profile,
        now: input.now,
    };
    let began = Instant::now();
    let found = black_box(survey(&case));
    assert!(found.incidents.len() >= input.inventory.pods.len() / ONE_IN);
    began.elapsed()
}

fn cluster(pods: usize, per_namespace: usize) -> Dump {
    let namespace = |pod: usize| format!("team-{}", pod / per_namespace);
    let items: Vec<Value> = (0..pods)
        .flat_map(|pod| objects(pod, &namespace(pod)))
        .collect();
    let folder = tempfile::tempdir().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("objects.json"), list.to_string()).unwrap();
    let mut read = dump::read(folder.path()).unwrap();
    for pod in read.inventory.pods.iter().filter(|pod| pod.restarts() > 0) {
        read.logs.put(
            LogKey::of(&pod.meta.key, &"app".into(), true),
            Ok(log(pod.meta.name()).into()),
        );
    }
    read
}

/// Returns a pod and, for the first replica, its Deployment, ReplicaSet and Service.
fn objects(nth: usize, namespace: &str) -> Vec<Value> {
    let name = format!("app-{}", nth / REPLICAS);
    let labels = json!({"app": name, "tier": "backend"});
    let meta = |object_name: &str, kind: &str, owner: Option<&str>| {
        let owners = owner.map(|kind| json!([{"kind": kind, "name": name, "uid": format!("{kind}-{name}"), "controller": true}]));
        json!({"name": object_name, "namespace": namespace, "uid": format!("{kind}-{object_name}"), "labels": labels, "creationTimestamp": "2026-03-01T10:00:00Z", "ownerReferences": owners})
    };
    let spec = json!({"nodeName": "n1", "restartPolicy": "Always", "containers": [{
        "name": "app", "image": "registry.example/app:1", "ports": [{"containerPort": 8080}],
        "env": [{"name": "SELF_URL", "value": format!("http://{name}:80")}],
    }]});
    let crashes = |pod: usize| pod.is_multiple_of(ONE_IN);
    let (ready, status) = if crashes(nth) {
        let end = json!({"terminated": {"exitCode": 1, "reason": "Error"}});
        (
            "False",
            json!({"name": "app", "restartCount": 9, "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": end}),
        )
    } else {
        (
            "True",
            json!({"name": "app", "ready": true, "state": {"running": {}}}),
        )
    };
    let mut all = vec![json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": meta(&format!("{name}-{nth}"), "Pod", Some("ReplicaSet")), "spec": spec,
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": ready}], "containerStatuses": [status]},
    })];
    if nth.is_multiple_of(REPLICAS) {
        let ready = (nth..nth + REPLICAS).filter(|pod| !crashes(*pod)).count();
        for (kind, owner) in [("Deployment", None), ("ReplicaSet", Some("Deployment"))] {
            all.push(json!({
                "apiVersion": "apps/v1", "kind": kind, "metadata": meta(&name, kind, owner),
                "spec": {"replicas": REPLICAS, "template": {"metadata": {"labels": labels}, "spec": spec}},
                "status": {"replicas": REPLICAS, "readyReplicas": ready},
            }));
        }
        let ports = json!([{"port": 80, "targetPort": 8080}]);
        all.push(json!({"apiVersion": "v1", "kind": "Service", "metadata": meta(&name, "Service", None), "spec": {"selector": labels, "ports": ports}}));
    }
    all
}

/// Returns a log of about 90 kB: a startup with a few warnings, then a stack trace with three
/// causes.
fn log(pod: &str) -> String {
    let mut log = String::new();
    for line in 0..250 {
        let (level, text) = match line % 50 {
            7 => (
                " WARN",
                "spring.jpa.open-in-view is enabled by default, so queries may be performed during view rendering",
            ),
            _ => (
                " INFO",
                "Bean of type [org.example.config.CacheConfiguration] was initialised and is eligible for post-processing",
            ),
        };
        writeln!(log, "2026-03-01 10:00:{:02}.{line:03} {level} 1 --- [main] o.e.context.Initializer : {text}", line % 60).unwrap();
    }
    log.push_str("2026-03-01 10:01:00.000 ERROR 1 --- [main] o.e.boot.Application : Application run failed\n");
    for head in [
        "org.example.BeanCreationException: Error creating bean with name 'entityManagerFactory'"
            .to_owned(),
        "Caused by: org.example.PersistenceException: Unable to build the session factory"
            .to_owned(),
        "Caused by: org.example.JdbcException: Unable to open a JDBC connection".to_owned(),
        format!(
            "Caused by: java.sql.SQLException: Access denied for user '{pod}' (using password: YES)"
        ),
    ] {
        writeln!(log, "{head}").unwrap();
        for frame in 0..100 {
            writeln!(log, "\tat org.example.beans.factory.support.AbstractBeanFactory.createBean(AbstractBeanFactory.java:{frame}) ~[beans-6.1.jar:6.1]").unwrap();
        }
    }
    log
}
