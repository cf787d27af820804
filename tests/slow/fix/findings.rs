//! The edit for each policy rule that has a patch.

use serde_json::{Value, json};

use super::{
    deployed::{Deployed, Fixed},
    edits::{POD, claim, container, deploy},
};
use crate::common::cluster::Cluster;

const PREFERRED: &str = "preferredDuringSchedulingIgnoredDuringExecution";

/// Fixes a finding of `name`, and asserts that `policy` stops reporting it.
#[track_caller]
fn fix(deployed: &Deployed, subject: &str, rule: &str) -> Fixed {
    let fixed = deployed.fix(&[subject, "--rule", rule]);
    let name = subject.rsplit('/').next().unwrap();
    let remaining = deployed.violated_rules(&fixed.cluster, name);
    let id = rule.split(':').next().unwrap();
    assert!(!remaining.iter().any(|other| other == id), "{rule} remains");
    fixed
}

fn with_pod_spec(cluster: Cluster, spec: Value) -> Cluster {
    cluster.patch(
        "Deployment",
        "api",
        json!({"spec": {"template": {"spec": spec}}}),
    )
}

#[test]
fn container_findings_are_removed() {
    let security = |fields: Value| json!({"securityContext": fields});
    let tcp = json!({"image": "postgres:17", "readinessProbe": {"httpGet": null, "tcpSocket": {"port": 5432}}});
    let live = json!({"livenessProbe": {"tcpSocket": {"port": 8080}}, "readinessProbe": null});
    #[rustfmt::skip]
    let cases = [
        ("resources-missing-requests", json!({}), "resources", json!({"requests": {"cpu": "100m", "memory": "128Mi"}}), 0),
        ("resources-missing-limits", json!({"resources": {"requests": {"cpu": "250m", "memory": "256Mi"}}}), "resources/limits", json!({"cpu": "1", "memory": "1Gi"}), 0),
        ("privileged-container", security(json!({"privileged": true})), "securityContext/privileged", json!(false), 1),
        ("runs-as-root", security(json!({"runAsUser": 0})), "securityContext", json!({"runAsNonRoot": true}), 1),
        ("privilege-escalation-allowed", json!({}), "securityContext", json!({"allowPrivilegeEscalation": false}), 0),
        ("capabilities-not-dropped", security(json!({"capabilities": {"add": ["NET_ADMIN"]}})), "securityContext/capabilities", json!({"drop": ["ALL"]}), 2),
        ("probe-tcp-on-database", tcp, "readinessProbe", json!({"exec": {"command": ["pg_isready"]}}), 2),
        ("probe-readiness-missing", live, "readinessProbe", json!({"tcpSocket": {"port": 8080}, "periodSeconds": 10}), 0),
        ("probe-liveness-missing", json!({}), "livenessProbe", json!({"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 10, "failureThreshold": 6}), 0),
    ];
    for (rule, broken, field, value, lines) in cases {
        let deployed = deploy!(
            Cluster::healthy().container("api", broken),
            "Deployment/api"
        );
        fix(&deployed, "deploy/shop/api", rule)
            .assert_changes(&[(&container(field), value)], lines);
    }
}

#[test]
fn pod_findings_are_removed() {
    let rule = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": ["n1"]});
    let pinned = json!({"weight": 100, "preference": {"matchExpressions": [rule]}});
    let own = json!({"weight": 5, "preference": {"matchExpressions": [{"key": "gpu", "operator": "Exists"}]}});
    let affinity = |terms: Value| json!({"nodeAffinity": {PREFERRED: terms}});
    let seccomp = |kind: &str| json!({"seccompProfile": {"type": kind}});
    let unconfined =
        json!([{"name": "app", "image": "app:1", "securityContext": seccomp("Unconfined")}]);
    #[rustfmt::skip]
    let cases = [
        ("host-namespace", json!({"hostPID": true}), vec![("hostPID", json!(false))], 1),
        ("image-pull-secret-per-pod", json!({"imagePullSecrets": [{"name": "hub"}]}), vec![("imagePullSecrets", json!(null))], 2),
        ("default-service-account", json!({}), vec![("serviceAccountName", json!("api"))], 0),
        ("seccomp-missing", json!({"containers": unconfined}), vec![("securityContext", seccomp("RuntimeDefault")), ("containers/0/securityContext", seccomp("RuntimeDefault"))], 1),
        ("runs-as-root", json!({"securityContext": {"runAsUser": 0, "fsGroup": 1}}), vec![("securityContext/runAsUser", json!(null)), ("containers/0/securityContext", json!({"runAsNonRoot": true}))], 1),
        ("node-selector-hard", json!({"nodeSelector": {"kubernetes.io/hostname": "n1"}, "affinity": affinity(json!([own]))}), vec![("nodeSelector", json!(null)), ("affinity", affinity(json!([own, pinned])))], 2),
    ];
    for (rule, broken, changes, lines) in cases {
        let deployed = deploy!(with_pod_spec(Cluster::healthy(), broken), "Deployment/api");
        let pointers: Vec<String> = changes
            .iter()
            .map(|(field, _)| format!("{POD}/{field}"))
            .collect();
        let values = changes.into_iter().map(|(_, value)| value);
        let changes: Vec<_> = pointers.iter().map(String::as_str).zip(values).collect();
        let fixed = fix(&deployed, "deploy/shop/api", rule);
        fixed.assert_changes(&changes, lines);
        if rule == "default-service-account" {
            assert_eq!(
                fixed.cluster.object("ServiceAccount", "api")["apiVersion"],
                "v1"
            );
        }
    }
}

#[test]
fn a_floating_tag_is_pinned_to_the_running_digest() {
    let status = json!({"ready": true, "imageID": "registry.example/app@sha256:abc", "state": {"running": {}}});
    let cluster =
        Cluster::healthy().container("api", json!({"image": "registry.example/app:latest"}));
    let deployed = deploy!(cluster.status("api", status), "Deployment/api");
    fix(&deployed, "deploy/shop/api", "image-latest-tag").assert_changes(
        &[(
            &container("image"),
            json!("registry.example/app@sha256:abc"),
        )],
        1,
    );
}

#[test]
fn findings_of_other_kinds_are_removed() {
    let app = ("argoproj.io/v1alpha1", "Application");
    let ingress = ("networking.k8s.io/v1", "Ingress");
    let sync = |automated: Value| json!({"spec": {"project": "default", "syncPolicy": {"automated": automated}}});
    let rules = json!([{"host": "x.example", "http": {"paths": [{"backend": {"service": {"name": "api"}}}]}}]);
    let tls = json!([{"hosts": ["x.example"], "secretName": "x-tls"}]);
    let insecure = |policy: &str| json!({"route.openshift.io/insecure-policy": policy});
    let domain = json!({"cpu": {"sockets": 2, "cores": 1}, "memory": {"guest": "2Gi"}});
    let windows = json!({"spec": {"preference": {"name": "windows.11"}, "template": {"spec": {"domain": domain}}}});
    let library = json!({"spec": {"persistentVolumeReclaimPolicy": "Delete", "nfs": {"server": "172.16.160.100", "path": "/mnt/tank/media"}}});
    let balancer =
        json!({"spec": {"type": "LoadBalancer", "ports": [{"port": 80, "protocol": "TCP"}]}});
    #[rustfmt::skip]
    let cases = [
        ("app-not-automated", app, sync(json!({"enabled": false})), "/spec/syncPolicy/automated", json!({"enabled": true, "selfHeal": true}), 1),
        ("app-self-heal-off", app, sync(json!({"prune": false})), "/spec/syncPolicy/automated/selfHeal", json!(true), 0),
        ("ingress-no-tls", ingress, json!({"spec": {"rules": rules}}), "/spec/tls", tls.clone(), 0),
        ("ingress-no-cert-manager", ingress, json!({"spec": {"rules": rules}}), "/metadata/annotations", json!({"cert-manager.io/cluster-issuer": "cloudflare-prod"}), 0),
        ("ingress-tls-not-redirected", ingress, json!({"metadata": {"annotations": insecure("Allow")}, "spec": {"tls": tls}}), "/metadata/annotations", insecure("Redirect"), 1),
        ("service-loadbalancer-for-http", ("v1", "Service"), balancer, "/spec/type", json!("ClusterIP"), 1),
        ("vm-windows-too-small", ("kubevirt.io/v1", "VirtualMachine"), windows, "/spec/template/spec/domain/memory/guest", json!("4Gi"), 1),
        ("storage-media-not-retain", ("v1", "PersistentVolume"), library, "/spec/persistentVolumeReclaimPolicy", json!("Retain"), 1),
    ];
    for (rule, (api, kind), body, pointer, value, lines) in cases {
        let object = format!("{kind}/x");
        let deployed =
            deploy!(Cluster::healthy().add(api, kind, "x", body), &object).with_lab_profile();
        fix(&deployed, &object, rule).assert_changes(&[(pointer, value)], lines);
    }
}

#[test]
fn a_databases_pvc_gets_the_backup_label() {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    let database = json!({"image": "postgres:17", "volumeMounts": [{"name": "data", "mountPath": "/var/lib/postgresql"}]});
    let cluster = with_pod_spec(
        Cluster::healthy().container("api", database),
        json!({"volumes": volumes}),
    )
    .add(
        "v1",
        "PersistentVolumeClaim",
        "data",
        claim("block", "Bound"),
    );
    let deployed = deploy!(cluster, "PersistentVolumeClaim/data");
    fix(&deployed, "pvc/shop/data", "storage-backup-label-missing").assert_changes(
        &[("/metadata/labels", json!({"velero.io/backup": "true"}))],
        0,
    );
}

#[test]
fn missing_objects_are_added_beside_a_workload() {
    let selector = json!({"matchLabels": {"app": "api"}});
    let cluster = Cluster::healthy()
        .add(
            "v1",
            "Namespace",
            "shop",
            json!({"metadata": {"namespace": null}}),
        )
        .patch(
            "Deployment",
            "api",
            json!({"spec": {"replicas": 2, "selector": selector}}),
        );
    for (subject, rule) in [
        ("namespace/shop", "networkpolicy-missing"),
        ("namespace/shop", "namespace-no-limitrange"),
        ("deploy/shop/api", "pdb-missing"),
    ] {
        fix(&deploy!(cluster.clone(), "Deployment/api"), subject, rule).assert_changes(&[], 0);
    }
}

/// Makes `api` a media app whose container and FUSE sidecar have these mounts.
fn media_app(own: Value, of_sidecar: Value) -> Cluster {
    let containers = json!([
        {"name": "app", "image": "app:1", "volumeMounts": own},
        {"name": "rclone-zurg", "image": "rclone:1", "securityContext": {"privileged": true}, "volumeMounts": of_sidecar},
    ]);
    let volumes = json!([{"name": "media", "emptyDir": {}}, {"name": "films", "nfs": {"server": "nas", "path": "/films"}}]);
    let labels = json!({"metadata": {"labels": {"app.kubernetes.io/name": "sonarr"}}});
    let cluster = Cluster::healthy()
        .patch("Deployment", "api", labels)
        .without("Pod", "api-1-a");
    with_pod_spec(
        cluster,
        json!({"containers": containers, "volumes": volumes}),
    )
}

#[test]
fn media_findings_are_removed() {
    let mount = |path: &str, mode: &str| json!({"name": "media", "mountPath": path, "mountPropagation": mode});
    let consumer = mount("/mnt/media", "HostToContainer");
    let sidecar = mount("/mnt/media", "Bidirectional");
    let below = json!({"name": "media", "mountPath": "/mnt/media/__all__", "subPath": "__all__"});
    let films = json!({"name": "films", "mountPath": "/mnt/media/films"});
    let unpropagated = json!({"name": "media", "mountPath": "/mnt/media"});
    for (rule, own, expected, lines) in [
        ("media-mount-not-parent", below, json!([consumer]), 2),
        (
            "media-mount-not-parent",
            films.clone(),
            json!([films, consumer]),
            0,
        ),
        (
            "media-mount-propagation",
            unpropagated,
            json!([consumer]),
            0,
        ),
    ] {
        let deployed =
            deploy!(media_app(json!([own]), json!([sidecar])), "Deployment/api").with_lab_profile();
        fix(&deployed, "deploy/shop/api", rule)
            .assert_changes(&[(&container("volumeMounts"), expected)], lines);
    }

    let deployed = deploy!(
        media_app(json!([consumer]), json!([sidecar])),
        "Deployment/api"
    )
    .with_lab_profile();
    let rule = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": ["wow-ocp-node2", "wow-ocp-node3"]});
    let affinity = json!({"nodeAffinity": {PREFERRED: [{"weight": 100, "preference": {"matchExpressions": [rule]}}]}});
    fix(&deployed, "deploy/shop/api", "media-app-on-slow-blade")
        .assert_changes(&[(&format!("{POD}/affinity"), affinity)], 0);
}

#[test]
fn a_guess_or_an_invalid_patch_is_not_offered() {
    #[rustfmt::skip]
    let cases = [
        ("secret-in-env-literal", json!({"env": [{"name": "DB_PASSWORD", "value": "kT9x2mQ7vLp4"}]}), "secret store"),
        ("resources-large-undocumented", json!({"resources": {"limits": {"memory": "64Gi"}}}), "needs this much"),
        ("probe-liveness-missing", json!({"readinessProbe": null}), "choose the path and port"),
        ("privilege-escalation-allowed", json!({"securityContext": {"privileged": true}}), "remove that first"),
    ];
    for (rule, broken, words) in cases {
        deploy!(
            Cluster::healthy().container("api", broken),
            "Deployment/api"
        )
        .assert_no_fix(&["deploy/shop/api", "--rule", rule], words);
    }
}
