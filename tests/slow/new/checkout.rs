//! Tests that `new` follows what the checkout and the cluster already have.

use std::fs;

use super::{Home, objects};
use crate::common::skip::is_installed;

const APP: &str = "--image registry.example/app:1 --profile seed-lab";
const SHARED: &str = "
{apiVersion: v1, kind: LimitRange, metadata: {name: usual}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: films}, spec: {accessModes: [ReadWriteMany], storageClassName: filer}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: player, annotations: {cert-manager.io/cluster-issuer: acme}}
spec: {rules: [{host: player.home.example}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: player}
spec:
  template:
    spec:
      containers:
        - {name: cloud, image: rclone/rclone, args: [mount, 'drive:', /srv/cloud], volumeMounts: [{name: all, mountPath: /srv}]}
      volumes: [{name: all, persistentVolumeClaim: {claimName: films}}]
---
apiVersion: kubevirt.io/v1
kind: VirtualMachine
metadata: {name: old}
spec: {template: {spec: {networks: [{name: a, multus: {networkName: vlan}}], domain: {devices: {interfaces: [{name: a, bridge: {}}]}}}}}
";

fn with_neighbours() -> Home {
    Home::with_files(&[
        ("den/base/all.yaml", SHARED),
        ("den/base/kustomization.yaml", "resources: [all.yaml]"),
        (
            "den/live/kustomization.yaml",
            "{namespace: den, resources: [../base]}",
        ),
    ])
}

#[test]
fn a_duplicate_is_refused_only_in_its_namespace() {
    let home = with_neighbours();
    let error = home.refused(&format!("new app player -n den {APP}"), 1);
    assert!(
        error.contains("Deployment den/player in den/base/all.yaml"),
        "{error}"
    );
    home.run(&format!("new app player --no-ingress {APP}"));
}

#[test]
fn a_media_application_follows_its_neighbours() {
    let home = with_neighbours();
    let text = home.run(&format!("new app songs --media {APP}"));
    assert!(
        text.contains("Domain home.example: from den/base/all.yaml"),
        "{text}"
    );
    let base = |name: &str| format!("apps/songs/base/{name}.yaml");
    for absent in ["limitrange", "library"] {
        assert!(!home.checkout().join(base(absent)).exists(), "{absent}");
    }
    let pod = &home.object(&base("deployment"))["spec"]["template"]["spec"];
    assert_eq!(pod["initContainers"][0]["env"][1]["value"], "/srv/cloud");
    assert_eq!(
        pod["volumes"][2]["persistentVolumeClaim"]["claimName"],
        "films"
    );
    assert!(pod["securityContext"]["fsGroup"].is_null());
    assert_eq!(
        home.object(&base("pvc"))["spec"]["storageClassName"],
        "filer"
    );
    let annotations = &home.object(&base("ingress"))["metadata"]["annotations"];
    assert_eq!(annotations["cert-manager.io/cluster-issuer"], "acme");
    let spec = &home.object("argocd-apps/songs.yaml")["spec"];
    assert_eq!(spec["destination"]["namespace"], "den");
    let labels = &spec["syncPolicy"]["managedNamespaceMetadata"]["labels"];
    assert_eq!(labels["argocd.argoproj.io/managed-by"], "openshift-gitops");
}

#[test]
fn a_vm_gets_the_network_of_its_neighbours_and_may_clone() {
    let home = with_neighbours();
    home.run("new vm dev -n den --clone images/base --ssh-key ../key.pub --profile seed-lab");
    let vm = home.object("apps/vms/dev/base/virtualmachine.yaml");
    assert_eq!(
        vm["spec"]["template"]["spec"]["networks"][0]["multus"]["networkName"],
        "vlan"
    );
    let role = home.object("apps/vms/dev/overlays/prod/clone-permission.yaml");
    assert_eq!(role["metadata"]["namespace"], "images");
    assert_eq!(role["rules"][0]["resourceNames"][0], "base");
    assert!(home.object("apps/vms/dev/overlays/prod/kustomization.yaml")["namespace"].is_null());
}

#[test]
fn an_external_secret_has_the_version_of_the_cluster() {
    let store = r#"{"apiVersion": "external-secrets.io/v1beta1", "kind": "ClusterSecretStore", "metadata": {"name": "safe"}}"#;
    let home = Home::with_files(&[("dump.json", store)]);
    home.run(&format!("new app web --secret KEY --dump dump.json {APP}"));
    let secret = home.object("apps/web/base/externalsecret.yaml");
    assert_eq!(secret["apiVersion"], "external-secrets.io/v1beta1");
}

#[test]
fn an_operator_is_rendered_without_secrets_or_a_fixed_uid() {
    if !is_installed("helm") {
        return;
    }
    let template = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {securityContext: {{ toJson .Values.context }}}\n---\napiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {key: hunter2}\n";
    let crd = format!(
        "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata:\n  name: a.example.com\nspec:\n  group: {}\n",
        "x".repeat(300_000)
    );
    let home = Home::with_files(&[
        (
            "chart/Chart.yaml",
            "{apiVersion: v2, name: a, version: 1.0.0}",
        ),
        (
            "chart/values.yaml",
            "context: {runAsUser: 1000, runAsNonRoot: true}",
        ),
        ("chart/templates/all.yaml", template),
        ("chart/crds/a.yaml", crd.as_str()),
    ]);
    let line = "new operator op --chart ./chart --profile seed-lab";
    let error = home.refused(&format!("{line} --set db.password=hunter2"), 64);
    assert!(
        error.contains("db.password") && !error.contains("hunter2"),
        "{error}"
    );
    let text = home.run(line);
    assert!(text.contains("Secret a is left out"), "{text}");
    let install = home
        .checkout()
        .join("infrastructure/operators/op/base/install.yaml");
    let installed = objects(&fs::read_to_string(install).unwrap());
    assert_eq!(installed.len(), 2);
    assert_eq!(
        installed[1]["spec"]["securityContext"],
        serde_json::json!({"runAsNonRoot": true})
    );
    let policy = &home.object("argocd-apps/op.yaml")["spec"]["syncPolicy"];
    assert_eq!(policy["syncOptions"][1], "ServerSideApply=true");
}

#[test]
fn a_limit_range_is_reused_and_checked_against_the_size() {
    let range = r#"{"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "v1", "kind": "LimitRange",
        "metadata": {"name": "tight", "namespace": "den"}, "spec": {"limits": [{"type": "Container", "max": {"cpu": 1}}]}}]}"#;
    let home = Home::with_files(&[("den.json", range)]);
    let text = home.run(&format!("new app small -n den {APP}"));
    assert!(
        text.contains("LimitRange tight: from den.json") && !text.contains("reject"),
        "{text}"
    );
    assert!(
        !home
            .checkout()
            .join("apps/small/base/limitrange.yaml")
            .exists()
    );
    let text = home.run(&format!("new app wide -n den --size medium {APP}"));
    assert!(
        text.contains("the cpu limit is above the maximum"),
        "{text}"
    );
}

#[test]
fn the_namespace_of_a_manifest_comes_from_its_application_or_application_set() {
    let set = "
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: all}
spec:
  generators: [{git: {directories: [{path: 'apps/*'}, {path: apps/off, exclude: true}]}}]
  template:
    spec: {source: {path: '{{ .path.path }}'}, destination: {namespace: 'team-{{ .path.basename }}'}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: other}
spec: {source: {path: other, kustomize: {namespace: attic, namePrefix: old-}}, destination: {namespace: charts}}";
    let service = "{apiVersion: v1, kind: Service, metadata: {name: door}}";
    let home = Home::with_files(&[
        ("root.yaml", set),
        ("apps/red/service.yaml", service),
        ("other/service.yaml", service),
        ("other/kustomization.yaml", "resources: [service.yaml]"),
    ]);
    for (arguments, duplicate) in [
        (
            "door -n team-red",
            "Service team-red/door in apps/red/service.yaml",
        ),
        (
            "old-door -n attic",
            "Service attic/old-door in other/service.yaml",
        ),
    ] {
        let error = home.refused(&format!("new app {arguments} {APP}"), 1);
        assert!(error.contains(duplicate), "{error}");
    }
    let text = home.run(&format!("new app door -n charts {APP}"));
    assert!(text.contains("ApplicationSet all in root.yaml"), "{text}");
    assert!(text.contains("There is no LimitRange"), "{text}");
    let text = home.run(&format!("new app off {APP}"));
    assert!(home.has("argocd-apps/off.yaml"), "{text}");
}

#[test]
fn the_patches_of_an_overlay_win_over_its_base() {
    let overlay = "
namespace: den
resources: [../base]
patches:
  - {path: host.yaml, target: {kind: Ingress}}
  - patch: '{kind: Ingress, metadata: {name: player, annotations: {cert-manager.io/cluster-issuer: live}}}'";
    let host = "- {op: replace, path: /spec/rules/0/host, value: player.live.example}";
    let home = Home::with_files(&[
        ("den/base/all.yaml", SHARED),
        ("den/base/kustomization.yaml", "resources: [all.yaml]"),
        ("den/live/kustomization.yaml", overlay),
        ("den/live/host.yaml", host),
    ]);
    let text = home.run(&format!("new app web {APP}"));
    assert!(
        text.contains("from den/base/all.yaml, patched in den/live/"),
        "{text}"
    );
    let ingress = home.object("apps/web/base/ingress.yaml");
    assert_eq!(ingress["spec"]["rules"][0]["host"], "web.live.example");
    let annotations = &ingress["metadata"]["annotations"];
    assert_eq!(annotations["cert-manager.io/cluster-issuer"], "live");
}

#[test]
fn a_component_patches_its_parent_even_beside_a_broken_entry() {
    let component = "
kind: Component
patches:
  - target: {kind: Ingress, name: 'play.*'}
    patch: '[{op: replace, path: /spec/rules/0/host, value: player.live.example}]'";
    let overlay = "{resources: [missing.yaml, ., ../base], components: [../hosts]}";
    let home = Home::with_files(&[
        ("den/base/all.yaml", SHARED),
        ("den/base/kustomization.yaml", "resources: [all.yaml]"),
        ("den/hosts/kustomization.yaml", component),
        ("den/live/kustomization.yaml", overlay),
        ("start.yaml", &super::application("den", "den/live", "")),
    ]);
    let text = home.run(&format!("new app web --print {APP}"));
    assert!(text.contains("host: web.live.example"), "{text}");
}

#[test]
fn the_configured_checkout_is_used_from_another_folder() {
    use crate::{
        common::run::Run,
        fix::repository::{Repository, URL},
    };
    let Some(repository) = Repository::with_files(&[("README", "")]) else {
        return;
    };
    std::fs::write(
        repository.path("config.toml"),
        format!("[[repository]]\nurl = '{URL}'\ncheckout = 'checkout'\n"),
    )
    .unwrap();
    let line = "--config ../config.toml new app wiki --image registry.example/wiki:2.5 --print";
    let run = Run::of(
        repository
            .redbutton()
            .args(line.split(' '))
            .current_dir(repository.path("dump")),
    );
    assert!(run.stdout.contains(URL), "{run:?}");
}
