//! Without a server, a fix is checked against the admission rules that a dump shows.

use serde_json::{Value, json};

use super::repository::Repository;

const APP: &str = "spec.template.spec.containers[name=app]";

fn yaml(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap()
}

/// Returns the Deployment `shop/web`, given fields of its pod and of its container as YAML.
pub fn deployment(pod: &str, container: &str) -> Value {
    let mut spec = yaml(pod);
    let mut container = yaml(container);
    let labels = json!({"app": "web"});
    container["name"] = "app".into();
    container["image"] = "registry.example/web:1".into();
    spec["containers"] = json!([container]);
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": "shop", "name": "web"},
        "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}},
    })
}

/// Each case is a change, whether it is offered, and a part of the explanation.
fn check(mut web: Value, others: &[&str], cases: &[(&str, bool, &str)]) {
    let Some(repository) =
        Repository::with_files(&[("web.yaml", &serde_saphyr::to_string(&web).unwrap())])
    else {
        return;
    };
    web["status"] = json!({"replicas": 1});
    let others: Vec<Value> = others
        .iter()
        .map(|fields| yaml(&format!("{{apiVersion: v1, {fields}}}")))
        .collect();
    repository.dump(&Vec::from_iter(others.iter().chain([&web])));
    for (change, is_offered, expected) in cases {
        let run = repository.fix(&["deploy/shop/web", "--set", &change.replace("APP", APP)]);
        assert!(
            (run.code == 0) == *is_offered
                && run.stdout.is_empty() != *is_offered
                && run.stderr.contains(expected),
            "{change}: {run:?}"
        );
    }
}

#[test]
fn the_scc_of_the_running_pod_has_to_admit_the_new_one() {
    let under = |scc: &str| {
        format!(
            "kind: Pod, metadata: {{namespace: shop, name: web-1-a, annotations: {{openshift.io/scc: {scc}}}, ownerReferences: [{{kind: ReplicaSet, name: web-1}}]}}"
        )
    };
    let seccomp = "APP.securityContext.seccompProfile.type=RuntimeDefault";
    let root = || deployment("{}", "{securityContext: {runAsUser: 0}}");
    check(
        root(),
        &[&under("anyuid")],
        &[
            (seccomp, false, "anyuid refuses seccompProfile"),
            ("APP.image=web:2", true, "anyuid admits the pod"),
            (
                "spec.template.spec.serviceAccountName=web",
                false,
                "it would need anyuid",
            ),
        ],
    );
    check(
        root(),
        &[&under("custom")],
        &[(seccomp, true, "Not run: SCC: SCC custom was not read")],
    );
    check(
        deployment("{}", "{}"),
        &[&under("anyuid")],
        &[
            (seccomp, false, "no longer run as its image's user"),
            (
                "APP.securityContext.runAsNonRoot=true",
                true,
                "Not run: SCC: anyuid admits the pod but assigns no UID",
            ),
        ],
    );
    check(
        deployment("{}", "{}"),
        &[&under("restricted-v2")],
        &[(
            "APP.securityContext.runAsUser=0",
            false,
            "restricted-v2 refuses runAsUser 0",
        )],
    );
}

#[test]
fn pod_security_limit_ranges_and_quotas_apply() {
    let web = || {
        deployment(
            "{}",
            "{resources: {requests: {memory: 100Mi}, limits: {memory: 200Mi}}}",
        )
    };
    let double = "APP.resources.limits.memory=400Mi";
    let sixfold = "APP.resources.limits.memory=1200Mi";
    check(
        web(),
        &[],
        &[
            (double, true, "Not run: Pod Security"),
            (double, true, "Not run: ResourceQuotas"),
        ],
    );
    let namespace = "kind: Namespace, metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: baseline}}";
    check(
        web(),
        &[namespace],
        &[
            (double, true, "meets level baseline"),
            (
                "spec.template.spec.hostPID=true",
                false,
                "baseline forbids hostPID",
            ),
        ],
    );
    let range = "kind: LimitRange, metadata: {namespace: shop, name: bounds}, spec: {limits: [{type: Container, maxLimitRequestRatio: {memory: 4}, default: {cpu: 500m}}]}";
    check(
        web(),
        &[range],
        &[
            (double, true, "within the bounds"),
            (sixfold, false, "the ratio of 4"),
            (
                "APP.resources.requests.cpu=600m",
                false,
                "above its limit (500m)",
            ),
        ],
    );
    let quota = |scope: &str| {
        format!(
            "kind: ResourceQuota, metadata: {{namespace: shop, name: team}}, spec: {{scopes: [{scope}], hard: {{limits.memory: 1300Mi}}}}, status: {{used: {{limits.memory: 200Mi}}}}"
        )
    };
    // The old pod stays until the new one is ready, unless the strategy is Recreate.
    check(
        web(),
        &[&quota("")],
        &[
            (double, true, "there is room"),
            (sixfold, false, "needs 1400Mi"),
            ("spec.replicas=7", false, "needs 1400Mi"),
        ],
    );
    check(
        web(),
        &[&quota("Terminating")],
        &[(sixfold, true, "there is room")],
    );
    let mut recreated = web();
    recreated["spec"]["strategy"] = json!({"type": "Recreate"});
    check(
        recreated,
        &[&quota("")],
        &[(sixfold, true, "there is room")],
    );
}
