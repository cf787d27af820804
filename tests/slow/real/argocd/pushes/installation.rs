//! Pushes that the API server accepts, and that this Argo CD still cannot sync.

use futures::FutureExt;
use serde_json::{Value, json};

use super::{
    kubelet::add_node,
    shop::{APPLICATION, OBJECTS, Shop, run_all, service, web, widget, yaml},
    site::{MANAGED_BY, has_condition, pvc},
};
use crate::real::argocd::{app::config_map, check::define_widgets, server::ArgoCd, setup::Setup};

impl Shop<'_> {
    /// Commits new contents without a push, and asserts the exit code and a text of the check.
    async fn checks(&mut self, changes: &[(&str, String)], code: i32, text: &str) {
        let changed = changes
            .iter()
            .map(|(file, text)| ((*file).into(), text.clone()));
        self.files.extend(changed);
        self.site.commit(&self.files);
        let run = self.site.redbutton("check").await;
        assert!(
            run.code == code && run.stdout.contains(text),
            "expected {code} and {text}: {run:?}"
        );
    }

    /// Returns the Application's file with a merge patch.
    fn patched(&self, patch: &Value) -> (&'static str, String) {
        let mut app: Value = serde_saphyr::from_str(&self.files[APPLICATION]).unwrap();
        json_patch::merge(&mut app, patch);
        (APPLICATION, yaml(&[app]))
    }

    /// Pushes, and returns the live Application.
    async fn pushed(&self) -> Value {
        self.site.push().await;
        let mut apps = self.site.applications().await.into_iter();
        apps.find(|app| app["metadata"]["name"] == self.namespace())
            .unwrap()
    }
}

fn objects(all: &[Value]) -> (&'static str, String) {
    (OBJECTS, yaml(all))
}

fn with(mut object: Value, patch: &Value) -> Value {
    json_patch::merge(&mut object, patch);
    object
}

fn annotated(object: Value, key: &str, value: &str) -> Value {
    let annotations = json!({format!("argocd.argoproj.io/{key}"): value});
    with(object, &json!({"metadata": {"annotations": annotations}}))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_namespace_without_its_label_is_stopped_and_gets_a_patch() {
    let setup = Setup {
        is_3_1: true,
        is_limited: true,
        ..Setup::default()
    };
    let Some(argo) = ArgoCd::start_as(setup).await else {
        return;
    };
    add_node(&argo).await;
    let settings = config_map("settings", "1");
    let mut shop = Shop::deployed(&argo, "label", std::slice::from_ref(&settings)).await;
    shop.checks(&[objects(&[settings, web()])], 2, MANAGED_BY)
        .await;
    let message = &shop.pushed().await["status"]["operationState"]["message"];
    assert!(message.to_string().contains("is forbidden"), "{message}");

    shop.says("fix app/NS --write", &[MANAGED_BY]).await;
    let patched = shop.site.read(APPLICATION);
    assert!(patched.contains("managedNamespaceMetadata"), "{patched}");
    shop.site.manage(&shop.namespace()).await;
    shop.checks(&[(APPLICATION, patched)], 0, "●").await;
    shop.site.push().await;
    assert!(shop.site.becomes_healthy().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_version_is_remembered_for_an_expired_login() {
    let setup = Setup {
        is_3_1: true,
        ..Setup::default()
    };
    let Some(argo) = ArgoCd::start_as(setup).await else {
        return;
    };
    let settings = config_map("settings", "1");
    let mut shop = Shop::new(&argo, "old", &[settings.clone(), pvc("data", &json!({}))]);
    shop.site = shop.site.with_account();
    shop.deploy().await;
    let options = ["CreateNamespace=true", "Delete=false"];
    let option = shop.patched(&json!({"spec": {"syncPolicy": {"syncOptions": options}}}));
    shop.checks(&[option], 1, "protects nothing there").await;
    shop.site.push().await;

    shop.files.remove(APPLICATION);
    shop.site.commit(&shop.files);
    let report = shop.site.check("bad").await.to_string();
    assert!(report.contains("PVC data: Argo CD deletes it"), "{report}");
    shop.site.push().await;
    assert!(shop.site.pvcs().await.is_empty());
}

async fn a_copy_of_the_repository_is_only_assumed_to_be_it(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "copy", &[web()]).await;
    let copy = format!("{}-copy", shop.site.url);
    let path = copy.trim_start_matches("file://");
    shop.site.git(&["clone", "--bare", &shop.site.url, path]);
    shop.site.git(&["remote", "set-url", "origin", &copy]);
    let change = objects(&[web(), service("web", 80)]);
    shop.checks(&[change], 0, "If that is this repository")
        .await;
}

async fn a_project_and_a_destination_must_exist(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "spec", &[web()]).await;
    let elsewhere = json!({"spec": {"destination": {"server": null, "name": "incluster"}}});
    let cases = [
        (
            json!({"spec": {"project": "medai"}}),
            "project medai does not exist",
        ),
        (elsewhere, "has no cluster incluster"),
    ];
    for (change, text) in cases.map(|(patch, text)| (shop.patched(&patch), text)) {
        shop.checks(&[change], 2, text).await;
    }
    assert!(has_condition(&shop.pushed().await, "InvalidSpecError"));
}

async fn a_node_port_serves_one_service(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "port", &[web()]).await;
    let on = |name, port: u16| {
        let ports = json!([{"port": 80, "nodePort": port}]);
        let spec = json!({"type": "NodePort", "clusterIP": null, "ports": ports});
        with(service(name, 80), &json!({"spec": spec}))
    };
    let both = |second| objects(&[web(), on("a", 30777), on("b", second)]);
    shop.checks(&[both(30778)], 0, "●").await;
    shop.checks(&[both(30777)], 2, "has nodePort 30777 too")
        .await;
    assert!(
        shop.pushed()
            .await
            .to_string()
            .contains("already allocated")
    );
}

async fn a_pvc_that_waits_for_its_pod_cannot_be_in_an_earlier_wave(argo: &ArgoCd) {
    let class = json!({"metadata": {"name": "local"}, "provisioner": "csi.example", "volumeBindingMode": "WaitForFirstConsumer"});
    let classes = "/apis/storage.k8s.io/v1/storageclasses";
    argo.cluster.create(classes, class).await;
    let mut shop = Shop::deployed(argo, "wave", &[web()]).await;
    let mut claim = pvc("data", &json!({"sync-wave": "-1"}));
    claim["spec"]["storageClassName"] = "local".into();
    let mut user = web();
    user["spec"]["template"]["spec"]["volumes"] =
        json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    shop.checks(&[objects(&[claim, user])], 2, "the sync waits for ever")
        .await;
}

async fn a_skipped_dry_run_is_not_green(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "skip", &[web()]).await;
    let toy = json!({"apiVersion": "toys.example/v1", "kind": "Toy", "metadata": {"name": "one"}});
    let toy = annotated(toy, "sync-options", "SkipDryRunOnMissingResource=true");
    let operator = subscription("toys", "stable");
    let all = objects(&[
        web(),
        operator,
        group(&[]),
        annotated(toy, "sync-wave", "1"),
    ]);
    shop.checks(&[all], 3, "Toy one").await;
}

fn subscription(package: &str, channel: &str) -> Value {
    let spec = json!({"name": package, "channel": channel, "source": "community", "sourceNamespace": "default"});
    json!({"apiVersion": "operators.coreos.com/v1", "kind": "Subscription", "metadata": {"name": "toys"}, "spec": spec})
}

fn group(targets: &[&str]) -> Value {
    let spec = json!({"targetNamespaces": targets});
    json!({"apiVersion": "operators.coreos.com/v1", "kind": "OperatorGroup", "metadata": {"name": "toys"}, "spec": spec})
}

/// Stands in for OLM and its package server, with the package `toys`.
async fn offer_toys(argo: &ArgoCd) {
    for (group, kind) in [
        ("operators.coreos.com", "Subscription"),
        ("operators.coreos.com", "OperatorGroup"),
        ("packages.operators.coreos.com", "PackageManifest"),
    ] {
        argo.cluster.define(group, "v1", kind).await;
    }
    let modes = json!([{"type": "AllNamespaces", "supported": true}, {"type": "OwnNamespace", "supported": false}]);
    let status = json!({
        "catalogSource": "community",
        "catalogSourceNamespace": "default",
        "defaultChannel": "stable",
        "channels": [{"name": "stable", "currentCSVDesc": {"installModes": modes}}],
    });
    let package = json!({"apiVersion": "packages.operators.coreos.com/v1", "kind": "PackageManifest", "metadata": {"name": "toys"}, "status": status});
    let path = "/apis/packages.operators.coreos.com/v1/namespaces/default/packagemanifests";
    argo.cluster.create(path, package).await;
}

async fn a_subscription_must_fit_its_package(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "olm", &[web()]).await;
    for (package, channel, targets, code, text) in [
        ("toy", "stable", &[][..], 2, "has no package toy"),
        ("toys", "fast", &[], 2, "has no channel fast"),
        ("toys", "stable", &["olm-shop"], 2, "mode OwnNamespace"),
        ("toys", "stable", &[], 0, "●"),
    ] {
        let all = objects(&[web(), subscription(package, channel), group(targets)]);
        shop.checks(&[all], code, text).await;
    }
}

async fn a_crd_that_never_synced_is_no_baseline(argo: &ArgoCd) {
    let crd = |version: &str, description: String| {
        let schema = json!({"type": "object", "description": description});
        let one = |name: &str| json!({"name": name, "served": name == version, "storage": name == version, "schema": {"openAPIV3Schema": schema}});
        let spec = json!({"group": "shop.example", "scope": "Namespaced", "names": {"kind": "Store", "plural": "stores"}, "versions": [one("v1beta1"), one("v1")]});
        json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "stores.shop.example"}, "spec": spec})
    };
    let mut shop = Shop::deployed(argo, "crd", &[crd("v1beta1", "x".into())]).await;
    // That is too large for the annotation of a client-side apply.
    let large = crd("v1", "x".repeat(140_000));
    shop.push_objects(std::slice::from_ref(&large)).await;
    let store =
        json!({"apiVersion": "shop.example/v1", "kind": "Store", "metadata": {"name": "main"}});
    let large = annotated(large, "sync-options", "ServerSideApply=true");
    shop.checks(&[objects(&[large, store])], 3, "Store main")
        .await;
}

async fn defaults_are_news_for_an_object_that_never_synced(argo: &ArgoCd) {
    let mut shop = Shop::deployed(argo, "fill", &[web()]).await;
    let good = widget(&json!({"parts": [{"name": "a"}]}));
    let good = annotated(good, "sync-options", "ServerSideApply=true");
    let unserved = with(good.clone(), &json!({"apiVersion": "example.com/v2"}));
    shop.push_objects(&[web(), unserved]).await;
    shop.checks(&[objects(&[web(), good])], 1, "fills in shape")
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_object_needs_a_passed_check() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    add_node(&argo).await;
    define_widgets(&argo).await;
    offer_toys(&argo).await;
    let cases = [
        a_project_and_a_destination_must_exist(&argo).boxed_local(),
        a_copy_of_the_repository_is_only_assumed_to_be_it(&argo).boxed_local(),
        a_node_port_serves_one_service(&argo).boxed_local(),
        a_pvc_that_waits_for_its_pod_cannot_be_in_an_earlier_wave(&argo).boxed_local(),
        a_skipped_dry_run_is_not_green(&argo).boxed_local(),
        a_subscription_must_fit_its_package(&argo).boxed_local(),
        a_crd_that_never_synced_is_no_baseline(&argo).boxed_local(),
        defaults_are_news_for_an_object_that_never_synced(&argo).boxed_local(),
    ];
    run_all(cases).await;
}
