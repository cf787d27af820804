//! Offered patches leave every overlay and release valid, as the real API server judges it.

use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets},
    redbutton, text,
};
use crate::fix::{
    admission::deployment,
    overlays::{Layout, SITES},
    repository::Repository,
};

const JSON: &str = "application/json";

async fn add_namespace(cluster: &Cluster, name: &str, labels: Value) {
    cluster
        .create(
            "/api/v1/namespaces",
            json!({"metadata": {"name": name, "labels": labels}}),
        )
        .await;
    cluster
        .create(
            &format!("/api/v1/namespaces/{name}/serviceaccounts"),
            json!({"metadata": {"name": "default"}}),
        )
        .await;
}

fn deployments(namespace: &str) -> String {
    format!("/apis/apps/v1/namespaces/{namespace}/deployments")
}

/// The patches come from a dump, so that the server is an independent judge.
#[tokio::test(flavor = "multi_thread")]
async fn what_rendered_validly_is_still_accepted_after_each_offered_patch() {
    let Some(assets) = assets(&["kustomize", "helm"]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    for site in SITES {
        add_namespace(&cluster, site, json!({})).await;
    }
    let mut offered = 0;
    let mut for_others = 0;
    for seed in 0..4 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut sizes = [300, 600, 900];
        rng.shuffle(&mut sizes);
        let layout = Layout::new(sizes).unwrap();
        for _ in 0..8 {
            let site = SITES[rng.usize(..SITES.len())];
            let list = ["requests", "limits"][rng.usize(..2)];
            let change = match rng.bool() {
                true => format!("resources.{list}.memory={}Mi", rng.u32(1..12) * 100),
                false => format!("resources.{list}.cpu={}m", rng.u32(1..9) * 100),
            };
            let run = layout.set(site, &change);
            for_others += usize::from(run.stderr.contains("would break"));
            if run.code != 0 {
                continue;
            }
            offered += 1;
            layout.deploy(&run.stdout);
            for other in SITES {
                let path = format!("{}?dryRun=All", deployments(other));
                let verdict = cluster
                    .request("POST", &path, JSON, &layout.render(other))
                    .await;
                assert!(
                    verdict.is_ok(),
                    "seed {seed}: {change} in {site} breaks {other}: {verdict:?}\n{}",
                    run.stdout
                );
            }
        }
    }
    assert!(
        offered >= 10 && for_others > 0,
        "{offered} offered, {for_others} withheld for another source"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_server_judges_the_new_pods_and_the_other_overlays() {
    let Some(assets) = assets(&["kustomize"]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    add_namespace(
        &cluster,
        "shop",
        json!({"pod-security.kubernetes.io/enforce": "baseline"}),
    )
    .await;
    let range = json!({"metadata": {"name": "bounds"}, "spec": {"limits": [{"type": "Container", "max": {"memory": "1Gi"}}]}});
    cluster
        .create("/api/v1/namespaces/shop/limitranges", range)
        .await;
    let web = deployment("{}", "{resources: {limits: {memory: 256Mi}}}");
    let trial = "namespace: trial\nresources: [../base]\npatches:\n- target: {kind: Deployment}\n  patch: '[{\"op\": \"add\", \"path\": \"/spec/progressDeadlineSeconds\", \"value\": 60}]'\n";
    let repository = Repository::with_files(&[
        ("base/web.yaml", &serde_saphyr::to_string(&web).unwrap()),
        ("base/kustomization.yaml", "resources: [web.yaml]\n"),
        ("trial/kustomization.yaml", trial),
    ])
    .unwrap();
    cluster.create(&deployments("shop"), web).await;
    let checkout = repository.checkout().display().to_string();
    let limit = "spec.template.spec.containers[name=app].resources.limits.memory";
    for (change, is_offered, expected) in [
        (format!("{limit}=512Mi"), true, "Passed:  dry run of a pod"),
        (
            format!("{limit}=2Gi"),
            false,
            "maximum memory usage per Container",
        ),
        (
            "spec.template.spec.hostNetwork=true".into(),
            false,
            "violates PodSecurity",
        ),
        ("spec.minReadySeconds=90".into(), false, "would break trial"),
    ] {
        let output = redbutton(
            &cluster,
            "admin",
            &[
                "fix",
                "deploy/shop/web",
                "--repo",
                &checkout,
                "--set",
                &change,
            ],
        )
        .await;
        assert!(
            output.status.success() == is_offered && text(&output).contains(expected),
            "{change}: {}",
            text(&output)
        );
    }
}
