//! Seeded random clusters that use every scheduling rule that the capacity forecast models.

use fastrand::Rng;
use serde_json::{Value, json};

const HOST: &str = "kubernetes.io/hostname";
const ZONE: &str = "topology.kubernetes.io/zone";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";
pub const NAMESPACES: [&str; 2] = ["red", "blue"];
const ZONES: [&str; 3] = ["z0", "z1", "z2"];

/// Nodes, and pods that are bound to them. The first node is the one to lose.
pub struct RandomCluster {
    pub nodes: Vec<Value>,
    pub pods: Vec<Value>,
}

/// The objects that all random clusters refer to, each with the path of its collection.
pub fn shared_objects() -> Vec<(String, Value)> {
    let mut objects = Vec::new();
    for (name, value, policy) in [
        ("low", -10, "PreemptLowerPriority"),
        ("high", 100, "PreemptLowerPriority"),
        ("polite", 100, "Never"),
    ] {
        let class = json!({"metadata": {"name": name}, "value": value, "preemptionPolicy": policy});
        objects.push(("/apis/scheduling.k8s.io/v1/priorityclasses".into(), class));
    }
    let sandbox = json!({"metadata": {"name": "sandbox"}, "handler": "sandbox", "overhead": {"podFixed": {"memory": "512Mi"}}});
    objects.push(("/apis/node.k8s.io/v1/runtimeclasses".into(), sandbox));
    for namespace in NAMESPACES {
        objects.push((
            "/api/v1/namespaces".into(),
            json!({"metadata": {"name": namespace, "labels": {"team": namespace}}}),
        ));
        for zone in ZONES {
            let name = format!("{namespace}-{zone}");
            let modes = ["ReadWriteMany"];
            let size = json!({"storage": "1Gi"});
            let volume = json!({"metadata": {"name": name}, "spec": {
                "accessModes": modes, "capacity": size, "csi": {"driver": "disk.example", "volumeHandle": name},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [label_in(ZONE, zone)]}},
            }});
            let claim = json!({"metadata": {"name": zone, "annotations": {"pv.kubernetes.io/bind-completed": "yes"}},
                "spec": {"accessModes": modes, "resources": {"requests": size}, "volumeName": name}});
            objects.push(("/api/v1/persistentvolumes".into(), volume));
            objects.push((
                format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims"),
                claim,
            ));
        }
    }
    objects
}

fn label_in(key: &str, value: &str) -> Value {
    json!({"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]})
}

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.usize(..choices.len())]
}

fn one_in(rng: &mut Rng, cases: u32) -> bool {
    rng.u32(..cases) == 0
}

impl RandomCluster {
    pub fn new(seed: u64) -> Self {
        let rng = &mut Rng::with_seed(seed);
        let zones = &ZONES[..rng.usize(2..=3)];
        let nodes: Vec<_> = (0..rng.usize(3..=6))
            .map(|nth| node(rng, &format!("s{seed}-n{nth}"), zones[nth % zones.len()]))
            .collect();
        let apps = rng.usize(3..=8);
        let mut pods = Vec::new();
        for app in 0..apps {
            let namespace = pick(rng, &NAMESPACES);
            let spec = pod_spec(rng, app, apps);
            // every second workload has a pod on the node that is lost
            let first = app % 2 * rng.usize(..nodes.len());
            let stride = pick(rng, &[0, 1, 1, 1]);
            for nth in 0..rng.usize(1..=3) {
                let name = format!("s{seed}-app{app}-{nth}");
                let labels =
                    json!({"app": format!("app{app}"), "revision": pick(rng, &["a", "a", "b"])});
                let owner = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": format!("app{app}"), "uid": format!("app{app}"), "controller": true});
                let mut pod = json!({"metadata": {"name": name, "namespace": namespace, "labels": labels, "ownerReferences": [owner]}, "spec": spec});
                pod["spec"]["nodeName"] =
                    nodes[(first + nth * stride) % nodes.len()]["metadata"]["name"].clone();
                pods.push(pod);
            }
        }
        rng.shuffle(&mut pods);
        Self { nodes, pods }
    }
}

fn node(rng: &mut Rng, name: &str, zone: &str) -> Value {
    let size = json!({
        "cpu": pick(rng, &["4", "6", "8"]), "memory": pick(rng, &["8Gi", "12Gi", "16Gi"]),
        "pods": pick(rng, &["5", "110", "110"]), "example.com/gpu": pick(rng, &["0", "2", "4"]),
    });
    let taints = one_in(rng, 10).then(|| json!({"key": "dedicated", "effect": "NoSchedule"}));
    json!({
        "metadata": {"name": name, "labels": {HOST: name, ZONE: zone, "disk": pick(rng, &["ssd", "ssd", "hdd"])}},
        "spec": {"taints": Vec::from_iter(taints), "unschedulable": one_in(rng, 15)},
        "status": {"capacity": size, "allocatable": size, "conditions": [{"type": "Ready", "status": "True"}]},
    })
}

fn container(rng: &mut Rng, name: &str) -> Value {
    let requests = json!({"cpu": pick(rng, &["100m", "500m", "1", "2"]), "memory": pick(rng, &["256Mi", "1Gi", "2Gi", "3Gi", "5Gi"])});
    json!({"name": name, "image": "registry.example/app:1", "resources": {"requests": requests}})
}

fn pod_spec(rng: &mut Rng, app: usize, apps: usize) -> Value {
    let mut spec =
        json!({"containers": [container(rng, "app")], "terminationGracePeriodSeconds": 0});
    let other = rng.usize(..apps);
    for _ in 0..pick(rng, &[0, 1, 1, 2]) {
        match rng.u32(..17) {
            0 => spec["initContainers"] = json!([container(rng, "init")]),
            1 => {
                spec["initContainers"] = json!([container(rng, "sidecar")]);
                spec["initContainers"][0]["restartPolicy"] = json!("Always");
            }
            2 => spec["runtimeClassName"] = json!("sandbox"),
            3 => spec["resources"] = json!({"requests": {"memory": "10Gi"}}),
            4 => spec["containers"][0]["ports"] = json!([{"containerPort": 80, "hostPort": 80}]),
            5 => spec["containers"][0]["resources"]["limits"] = json!({"example.com/gpu": "1"}),
            6 => spec["nodeSelector"] = json!({"disk": "ssd"}),
            7 => spec["tolerations"] = json!([{"key": "dedicated", "operator": "Exists"}]),
            8 => {
                spec["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": pick(rng, &ZONES[..2])}}])
            }
            9 | 10 => {
                spec["affinity"]["podAntiAffinity"] =
                    json!({REQUIRED: [affinity_term(rng, app, other)]})
            }
            11 => {
                spec["affinity"]["podAffinity"] =
                    json!({REQUIRED: [affinity_term(rng, app, other)]})
            }
            12 | 13 => spec["topologySpreadConstraints"] = json!([spread(rng, app, ZONE)]),
            14 => spec["topologySpreadConstraints"] = json!([spread(rng, app, HOST)]),
            15 => {
                spec["topologySpreadConstraints"] =
                    json!([spread(rng, app, ZONE), spread(rng, app, HOST)])
            }
            // draws the scheduler away from the emptiest node
            _ => {
                let preference =
                    json!({"weight": 100, "preference": label_in(ZONE, pick(rng, &ZONES))});
                spec["affinity"]["nodeAffinity"] =
                    json!({"preferredDuringSchedulingIgnoredDuringExecution": [preference]});
            }
        }
    }
    if one_in(rng, 4) {
        spec["priorityClassName"] = json!(pick(rng, &["low", "high", "high", "polite"]));
    }
    spec
}

fn affinity_term(rng: &mut Rng, own: usize, other: usize) -> Value {
    let app = format!("app{}", pick(rng, &[own, other]));
    let mut term = json!({"labelSelector": {"matchLabels": {"app": app}}, "topologyKey": pick(rng, &[HOST, HOST, ZONE])});
    match rng.u32(..6) {
        0 => term["namespaces"] = json!(NAMESPACES),
        1 => term["namespaceSelector"] = json!({}),
        2 => term["namespaceSelector"] = label_in("team", pick(rng, &NAMESPACES)),
        3 => term[pick(rng, &["matchLabelKeys", "mismatchLabelKeys"])] = json!(["revision"]),
        _ => {}
    }
    term
}

fn spread(rng: &mut Rng, app: usize, key: &str) -> Value {
    json!({
        "labelSelector": {"matchLabels": {"app": format!("app{app}")}},
        "topologyKey": key,
        "whenUnsatisfiable": "DoNotSchedule",
        "maxSkew": pick(rng, &[1, 1, 2]),
        "minDomains": pick(rng, &[1, 1, 3]),
        "nodeAffinityPolicy": pick(rng, &["Honor", "Ignore"]),
        "nodeTaintsPolicy": pick(rng, &["Honor", "Ignore"]),
        "matchLabelKeys": Vec::from_iter(one_in(rng, 3).then_some("revision")),
    })
}
