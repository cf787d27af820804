//! The review of a small cluster, for given days and peaks.

use serde_json::{Value, json};

use super::*;
use crate::{
    domain::{
        Compute, ContainerKey, DailySeries, Key, Measure, PeakUse, PodPeaks, Quantity, RequestScope,
    },
    insight::trends::tests::{Cluster, GIB, at, storage},
};

const NODE_MEMORY: &str = "node/node1/memory";

fn today() -> Day {
    Day::of(at(0))
}

fn gibs(amount: f64) -> f64 {
    amount * GIB as f64
}

/// Returns the StatefulSet `shop/db` and its pod on `node1`, which has 32Gi.
fn database(resources: Value) -> Vec<Value> {
    let spec = json!({"containers": [{"name": "db", "resources": resources}]});
    let set = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db", "uid": "set"},
        "spec": {"replicas": 1, "template": {"spec": spec}}});
    let owner = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "set", "controller": true});
    let status = json!({"name": "db", "ready": true, "state": {"running": {}}});
    let mut pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "shop", "name": "db-0", "ownerReferences": [owner]},
        "spec": spec, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [status]}});
    pod["spec"]["nodeName"] = "node1".into();
    vec![set, pod, autoscaler("other")]
}

fn autoscaler(target: &str) -> Value {
    json!({"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"namespace": "shop", "name": target},
        "spec": {"scaleTargetRef": {"kind": "StatefulSet", "name": target}}})
}

fn requesting(memory: &str) -> Vec<Value> {
    database(json!({"requests": {"memory": memory}}))
}

fn review(objects: Vec<Value>, fill: impl FnOnce(&mut Past, &Inventory)) -> CapacityReview {
    let cluster = Cluster::new([storage(), objects].concat(), None);
    let mut past = Past::default();
    fill(&mut past, &cluster.inventory);
    CapacityReview::of(&cluster.inventory, &Profile::default(), &past, at(0))
}

fn trend<'a>(review: &'a CapacityReview, id: &str) -> &'a Trend {
    let mut all = review.trends.iter();
    all.find(|trend| trend.reading.measure.to_string() == id)
        .unwrap()
}

/// The memory requests of these days ago, which grow by 0.1Gi a day to 20Gi.
fn growing(ages: impl IntoIterator<Item = i64>) -> impl Iterator<Item = (Day, f64)> {
    let ages = ages.into_iter();
    ages.map(|age| (today().plus(-age), gibs(20.0 - 0.1 * age as f64)))
}

fn store(past: &mut Past, ages: impl IntoIterator<Item = i64>) {
    let days = growing(ages).map(|(day, value)| (day, [(NODE_MEMORY.to_owned(), value)].into()));
    past.add_stored(days.collect());
}

/// Adds 15 days of the node and the cluster, and 3 of the namespace.
fn ask_prometheus(past: &mut Past, inventory: &Inventory) {
    let scopes = [
        (RequestScope::Cluster, 15),
        (RequestScope::Node("node1".into()), 15),
        (RequestScope::Namespace("shop".into()), 3),
    ];
    let series = scopes.map(|(scope, days)| {
        let measure = Measure::Requested(scope, Compute::Memory);
        (measure, growing(0..=days).collect())
    });
    let readings = Readings::of(inventory, &Profile::default(), at(0));
    past.add_series(&readings, &DailySeries::from(series), today());
}

#[test]
fn prometheus_and_the_stored_days_make_one_history() {
    let review = review(requesting("20Gi"), |past, inventory| {
        ask_prometheus(past, inventory);
        store(past, 10..=120);
    });
    let node = trend(&review, NODE_MEMORY);
    assert_eq!(node.describe_changes(), ["+717 Mi", "+3 Gi", "+9 Gi"]);
    // 85 % of 32Gi are 7.2Gi more
    assert_eq!(node.describe_reach(), "85% in 72 days");
    assert_eq!(node.date().unwrap().to_string(), "2027-01-31");
    assert_eq!((review.prometheus_days, review.stored_days), (15, 75));
    assert_eq!(review.soonest(), [node]);
    let new = trend(&review, "namespace/shop/memory");
    assert_eq!(new.describe_changes(), ["+20 Gi", "?", "?"]);
    let unmeasured = trend(&review, "node/node2/memory");
    assert_eq!(
        (unmeasured.days(), unmeasured.reach),
        (0, Reach::TooFewDays)
    );
}

#[test]
fn a_period_needs_a_sample_from_its_start_or_just_before() {
    let changes = |ages: Vec<i64>| {
        let review = review(requesting("20Gi"), |past, _| store(past, ages));
        trend(&review, NODE_MEMORY).describe_changes()
    };
    assert_eq!(changes((1..=29).collect()), ["+717 Mi", "?", "?"]);
    assert_eq!(changes(vec![6, 9, 40, 100]), ["~+922 Mi", "?", "~+10 Gi"]);
    assert_eq!(changes(vec![-7, -30]), ["?", "?", "?"]);
}

#[test]
fn a_prometheus_that_disagrees_with_the_cluster_is_not_used() {
    let review = review(requesting("10Gi"), ask_prometheus);
    assert_eq!(trend(&review, NODE_MEMORY).days(), 0);
    assert!(review.trend_gaps[0].starts_with("Prometheus is not used for cluster memory"));
}

#[test]
fn overhead_counts_against_the_threshold_but_is_no_change() {
    let mut objects = requesting("20Gi");
    objects[1]["spec"]["overhead"] = json!({"memory": "4Gi"});
    let review = review(objects, ask_prometheus);
    let node = trend(&review, NODE_MEMORY);
    assert_eq!(node.describe_changes()[0], "+717 Mi");
    assert_eq!(node.describe_reach(), "85% in 32 days");
}

#[test]
fn a_pod_from_the_future_shows_a_wrong_clock() {
    let mut objects = requesting("1Gi");
    objects[1]["metadata"]["creationTimestamp"] = json!(at(0));
    let inventory = Cluster::new(objects, None).inventory;
    assert_eq!(clock_error(&inventory, at(-5)), None);
    assert!(clock_error(&inventory, at(-24 * 60)).is_some());
}

/// Reviews the memory peak of a pod that is gone. That of another workload is far higher.
fn resizes(objects: Vec<Value>, peak: f64, days: i64) -> Vec<Resize> {
    let of_pod = |name: &str, peak: f64| {
        let key = ContainerKey {
            pod: Key::new("shop", name),
            container: "db".into(),
        };
        let days = (0..=days).map(|age| today().plus(-age)).collect();
        let value = gibs(peak);
        (key, PeakUse { value, days })
    };
    let peaks = PodPeaks::from([of_pod("db-1", peak), of_pod("db-backup-0", 30.0)]);
    let review = review(objects, |past, inventory| {
        let workloads = ReviewedWorkloads::of(inventory);
        past.add_peaks(&workloads, &[(Compute::Memory, peaks)]);
    });
    review.resizes
}

#[test]
fn a_request_is_lowered_only_far_above_a_peak_of_a_week() {
    let found = resizes(requesting("4Gi"), 1.0, 7);
    assert_eq!(found[0].describe(), "memory request 4Gi → 1280Mi");
    assert_eq!(
        found[0].command().unwrap(),
        "redbutton fix sts/shop/db --set 'spec.template.spec.containers[name=db].resources.requests.memory=1280Mi'"
    );
    assert_eq!(resizes(requesting("4Gi"), 1.0, 6), []);
    assert_eq!(resizes(requesting("4Gi"), 2.1, 7), []);
    assert_eq!(resizes(requesting("256Mi"), 0.01, 7), []);
    let mut failing = requesting("4Gi");
    failing[1]["status"]["conditions"][0]["status"] = "False".into();
    failing[1]["status"]["containerStatuses"][0]["ready"] = false.into();
    assert_eq!(resizes(failing, 1.0, 7), []);
}

#[test]
fn a_limit_is_raised_without_its_implied_request() {
    let found = resizes(database(json!({"limits": {"memory": "4Gi"}})), 3.7, 1);
    let (values, reason) = found[0].new_values().unwrap();
    let values = Vec::from_iter(values.iter().map(|one| one.value.as_str().unwrap()));
    assert_eq!(values, ["5Gi", "4Gi"]);
    assert!(reason.contains("peaked at 3.7 Gi in 1 day"), "{reason}");
}

#[test]
fn an_autoscaler_an_operator_and_an_oom_kill_leave_no_patch() {
    let mut scaled = requesting("4Gi");
    scaled.push(autoscaler("db"));
    let mut owned = requesting("4Gi");
    owned[0]["metadata"]["ownerReferences"] = json!([{"kind": "Postgres", "name": "db"}]);
    let mut killed = requesting("4Gi");
    killed[1]["status"]["containerStatuses"][0]["lastState"] =
        json!({"terminated": {"reason": "OOMKilled", "exitCode": 137}});
    for (objects, word) in [(scaled, "autoscaler"), (owned, "operator"), (killed, "OOM")] {
        let found = resizes(objects, 1.0, 30);
        assert!(found[0].proposed.unwrap_err().contains(word), "{found:?}");
        assert_eq!((found[0].new_values(), found[0].command()), (None, None));
    }
}

#[test]
fn a_new_amount_is_a_quarter_above_its_base() {
    let mut random = fastrand::Rng::with_seed(1);
    for _ in 0..1000 {
        let peak = Quantity::from_milli(random.i64(0..1 << 46) >> random.u32(0..46));
        for resource in Compute::ALL {
            let new = with_headroom(resource, peak);
            assert!(new.times(4) >= peak.times(5) && !new.is_zero(), "{peak}");
        }
    }
}
