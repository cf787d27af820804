//! Large clusters for measuring against the performance budgets.

mod objects;

use std::time::Duration;

use serde_json::{Value, json};

use crate::lab::{
    kube::kinds::{ServedKind, of_kind},
    objects::{event, namespace, node, put, stamp},
    state::Lab,
    world::{World, object_key},
};
use objects::{App, REPLICAS};

/// Interval between batches of changes. Each batch makes its share of the changes per second.
const CHURN_INTERVAL: Duration = Duration::from_millis(50);
/// Interval between checks for deleted pods.
const REAP_INTERVAL: Duration = Duration::from_secs(2);
/// Above this number of pods, objects are stored as text. A parsed pod takes about 100 kB.
const MAX_UNPACKED_PODS: usize = 30_000;
/// Distance in the pod list from one changed pod to the next.
const STRIDE: usize = 97;

/// The size and change rate of a large simulated cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scale {
    /// Number of nodes.
    pub nodes: usize,
    /// Number of pods.
    pub pods: usize,
    /// Pod changes per second.
    pub churn: usize,
    /// Number of Argo CD applications.
    pub apps: usize,
}

impl std::str::FromStr for Scale {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let mut scale = Self {
            nodes: 50,
            pods: 1000,
            churn: 0,
            apps: 0,
        };
        for part in text.split(',') {
            let (name, number) = part
                .split_once('=')
                .ok_or_else(|| format!("`{part}`: expected nodes=N, pods=N, apps=N or churn=N"))?;
            let number: usize = number
                .parse()
                .map_err(|_| format!("`{number}` is not a number"))?;
            match name {
                "nodes" => scale.nodes = number.max(1),
                "pods" => scale.pods = number,
                "churn" => scale.churn = number,
                "apps" => scale.apps = number,
                other => {
                    return Err(format!("`{other}`: expected nodes, pods, apps or churn"));
                }
            }
        }
        Ok(scale)
    }
}

/// Builds the cluster. The controllers are not simulated, because with so many objects they would
/// dominate the load.
pub(crate) fn build(world: &World, scale: &Scale, seed: u64) {
    if scale.pods > MAX_UNPACKED_PODS {
        world.pack();
    }
    let mut rng = fastrand::Rng::with_seed(seed);
    let now = jiff::Timestamp::now();
    for nth in 0..scale.nodes {
        put(
            world,
            node(
                &format!("node-{nth:05}"),
                &format!("10.0.{}.{}", nth / 250, nth % 250),
                "10g",
            ),
            now,
        );
    }
    applications(world, scale.apps, now);
    let namespaces = (scale.pods / 100).max(1);
    for nth in 0..namespaces {
        put(world, team_namespace(&format!("team-{nth:04}")), now);
    }
    for nth in 0..scale.pods.div_ceil(REPLICAS) {
        let app = App::new(nth, namespaces, &stamp(now));
        let first = nth * REPLICAS;
        let pods: Vec<Value> = (first..scale.pods.min(first + REPLICAS))
            .map(|number| {
                let node = format!("node-{:05}", rng.usize(..scale.nodes));
                app.pod(number, &node, rng.u8(..) > 3)
            })
            .collect();
        for object in app.supporting_objects(pods.len()) {
            put(world, object, now);
        }
        put(world, app.endpoints(&pods), now);
        for pod in pods {
            let unhealthy = pod["status"]["conditions"][2]["status"] != "True";
            put(world, pod.clone(), now);
            if unhealthy {
                event(
                    world,
                    &pod,
                    true,
                    "BackOff",
                    "Back-off restarting failed container app",
                    now,
                );
            }
        }
    }
}

/// Generates churn until the lab stops: restarts containers one after another and removes deleted
/// pods.
pub(crate) async fn keep_busy(lab: &Lab, scale: &Scale) {
    let mut ticker = tokio::time::interval(CHURN_INTERVAL);
    let Some(kind) = of_kind("Pod") else { return };
    let pods = lab.world.keys(kind);
    let began = std::time::Instant::now();
    let mut made = 0;
    let mut next = 0;
    let mut reaped = began;
    let mut version = lab.world.version();
    loop {
        tokio::select! {
            _ = ticker.tick() => {}
            () = lab.stopped() => return,
        }
        let due = began.elapsed().as_millis() * scale.churn as u128 / 1000;
        while made < due && !pods.is_empty() {
            made += 1;
            // Jump far from the last pod, so that the changes are spread over the table.
            next = (next + STRIDE) % pods.len();
            let (namespace, name) = &pods[next];
            lab.world.edit("Pod", namespace, name, restart);
        }
        if reaped.elapsed() >= REAP_INTERVAL {
            reaped = std::time::Instant::now();
            version = reap(lab, kind, version);
        }
    }
}

/// Removes the pods that were marked for deletion since a version. Returns the current version.
fn reap(lab: &Lab, kind: &ServedKind, since: u64) -> u64 {
    let now = lab.world.version();
    let is_terminating = |pod: &Value| pod["metadata"]["deletionTimestamp"].is_string();
    let pods = match lab.world.since(kind, since) {
        Some(changes) => changes.into_iter().map(|change| change.object).collect(),
        // The history no longer reaches back that far.
        None => lab.world.shared(kind.kind, is_terminating),
    };
    for (namespace, name) in pods
        .iter()
        .filter(|pod| is_terminating(pod))
        .map(|pod| object_key(kind, pod))
    {
        lab.world.remove(kind, &namespace, &name);
    }
    now
}

fn restart(pod: &mut Value) {
    let now = json!(stamp(jiff::Timestamp::now()));
    let container = &mut pod["status"]["containerStatuses"][0];
    let restarts = container["restartCount"].as_i64().unwrap_or_default();
    container["restartCount"] = json!(restarts + 1);
    container["lastState"] = json!({"terminated": {"exitCode": 0, "reason": "Completed", "startedAt": now, "finishedAt": now}});
    if container["ready"] == true {
        container["state"] = json!({"running": {"startedAt": now}});
    }
}

/// Number of resources in each application. A few are simulated, and the rest are only listed by
/// name.
const RESOURCES: usize = 40;
/// Number of entries in each application's history.
const HISTORY_ENTRIES: i64 = 10;

/// Creates applications of realistic size: forty resources and ten history entries each.
fn applications(world: &World, count: usize, now: jiff::Timestamp) {
    for nth in 0..count {
        let name = format!("app-{nth:05}");
        let app_namespace = format!("scale-{nth:05}");
        put(world, team_namespace(&app_namespace), now);
        let config = format!("{name}-config");
        put(
            world,
            json!({"kind": "ConfigMap", "metadata": {"namespace": app_namespace, "name": config}, "data": {"mode": "production", "level": "info"}}),
            now,
        );
        let rest: Vec<String> = (1..RESOURCES).map(|at| format!("{name}-{at:02}")).collect();
        let mut resources = vec![("", "ConfigMap", config.as_str())];
        resources.extend(
            rest.iter()
                // The lab does not simulate this kind, so these resources cost nothing.
                .map(|resource| ("monitoring.coreos.com", "PrometheusRule", resource.as_str())),
        );
        let path = format!("apps/{name}");
        let mut app = crate::lab::sim::apps::application(
            world.began,
            &name,
            &app_namespace,
            &path,
            &resources,
        );
        let newest = app["status"]["history"][1].clone();
        app["status"]["history"] = (0..HISTORY_ENTRIES)
            .map(|id| {
                let mut past = newest.clone();
                past["id"] = json!(id);
                past
            })
            .collect();
        app["status"]["operationState"] = crate::lab::sim::apps::past_operation(world);
        put(world, app, now);
    }
    crate::lab::argocd::git::seed_commits(world);
    // Compare once so that the applications are stable, then drop the change history of the setup.
    crate::lab::argocd::controller::tick(world, now);
    world.compact();
}

/// Returns a namespace whose UID range has the user of the generated pods.
fn team_namespace(name: &str) -> serde_json::Value {
    let mut object = namespace(name);
    object["metadata"]["annotations"]["openshift.io/sa.scc.uid-range"] = "1000660000/10000".into();
    object
}
