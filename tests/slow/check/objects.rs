//! What the manifests of one Application show.

use super::shop::{PVC, WEB_FILE, assert_first, assert_passes, check, replace, shop};

const MORE: &str = "shop/more.yaml";

fn object(version: &str, kind: &str, name: &str, fields: &str) -> String {
    format!("---\napiVersion: {version}\nkind: {kind}\nmetadata: {{name: {name}}}\n{fields}\n")
}

fn ingress(name: &str) -> String {
    let spec = format!(
        "spec: {{tls: [{{hosts: [{name}.test], secretName: tls}}], rules: [{{http: {{paths: [{{backend: {{service: {{name: web, port: {{number: 80}}}}}}}}]}}}}]}}"
    );
    object(
        "networking.k8s.io/v1",
        "Ingress",
        &format!("{name}, annotations: {{cert-manager.io/issuer: ca}}"),
        &spec,
    )
}

fn external_secret(name: &str, policy: &str) -> String {
    object(
        "external-secrets.io/v1",
        "ExternalSecret",
        name,
        &format!(
            "spec: {{target: {{name: login, creationPolicy: {policy}}}, data: [{{secretKey: {name}}}]}}"
        ),
    )
}

#[test]
fn a_bad_edit_is_named_with_its_line() {
    let quota = object(
        "v1",
        "ResourceQuota",
        "team",
        "spec: {hard: {limits.memory: 300Mi}}",
    );
    let Some(repository) = shop(&(ingress("front") + &quota + &external_secret("user", "Owner")))
    else {
        return;
    };
    #[rustfmt::skip]
    let cases = [
        ("[serve]", "[{remote: }]", "critical shop/web.yaml:12 ", "args[0] is a map"),
        ("kind: Deployment", "kind: DEPLOYMENT", "critical shop/web.yaml:2 ", "expected the kind Deployment"),
        ("apiVersion: apps", "apiVersion:\u{a0}apps", "critical shop/web.yaml:1 ", "no-break space"),
        ("key: mode", "key: speed", "critical shop/web.yaml:15 ", "key speed is missing from ConfigMap settings"),
        ("configMapKeyRef: {name: settings", "secretKeyRef: {name: login", "critical shop/web.yaml:15 ", "key mode is missing from Secret login"),
        ("{name: settings}", "{name: options}", "critical shop/web.yaml:15 ", "ConfigMap settings, which this change removes"),
        ("Service\nmetadata: {name: web}", "Service\nmetadata: {name: www}", "critical shop/more.yaml:5 ", "Ingress front routes to Service web"),
        ("port: 80", "port: 81", "critical shop/more.yaml:5 ", "port 80"),
        ("selector: {app: web}", "selector: {app: wbe}", "critical shop/web.yaml:27 ", "selects no pod"),
        ("100Mi", "250Mi", "critical shop/web.yaml:13 ", "needs 350Mi"),
        ("args: [serve]", "volumeMounts: [{name: scratch, mountPath: /a, mountPropagation: Bidirectional}]", "critical shop/web.yaml:12 ", "mountPropagation"),
        ("args: [serve]", "securityContext: {runAsUser: 0}", "warning shop/web.yaml:12 ", "runAsUser 0"),
        ("emptyDir: {}", "secret: {secretName: by-hand}", "warning shop/web.yaml:17 ", "Secret by-hand, which was not found in Git"),
        ("{name: settings}", "{name: settings, ownerReferences: [{kind: Job, name: old, uid: a}]}", "warning shop/web.yaml:21 ", "garbage collector"),
    ];
    for (old, new, start, part) in cases {
        replace(&repository, WEB_FILE, old, new);
        assert_first(&repository, start, part);
    }
}

#[test]
fn new_objects_are_compared_with_each_other() {
    let Some(repository) = shop("") else { return };
    let policy = object(
        "networking.k8s.io/v1",
        "NetworkPolicy",
        "ports",
        "spec: {podSelector: {}, ingress: [{ports: [{port: 81}]}]}",
    );
    let pv = object(
        "v1",
        "PersistentVolume",
        "small",
        "spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1000Mi}}",
    );
    let hook = object(
        "batch/v1",
        "Job",
        "setup, annotations: {argocd.argoproj.io/hook: PreSync}",
        "spec: {template: {spec: {serviceAccountName: setup, containers: [{name: a}]}}}",
    );
    let binding = object(
        "rbac.authorization.k8s.io/v1",
        "RoleBinding",
        "read",
        "roleRef: {kind: ClusterRole, name: reader}",
    );
    for (more, severity, part) in [
        (
            ingress("a") + &ingress("b"),
            "warning",
            "both claim Secret tls",
        ),
        (
            ingress("a") + &policy,
            "warning",
            "ports admits nobody to port 80",
        ),
        (
            external_secret("a", "Merge"),
            "warning",
            "Merge, and so needs Secret login",
        ),
        (
            external_secret("a", "Merge") + &external_secret("b", "Owner"),
            "warning",
            "both claim Secret login",
        ),
        (
            pv + "---\n" + &PVC.replace("spec: {", "spec: {volumeName: small, "),
            "critical",
            "1000Mi is less than 1Gi",
        ),
        (
            hook + &object("v1", "ServiceAccount", "setup", ""),
            "warning",
            "later phase or wave",
        ),
        (binding, "warning", "ClusterRole reader"),
        (
            object(
                "v1",
                "ConfigMap",
                "big",
                &format!("data: {{a: {}}}", "x".repeat(300_000)),
            ),
            "critical",
            "ServerSideApply=true",
        ),
    ] {
        repository.write(MORE, &more);
        assert_first(&repository, &format!("{severity} {MORE}"), part);
    }
}

#[test]
fn a_removal_is_judged_by_what_still_needs_it() {
    let Some(repository) = shop(&object("v1", "Namespace", "shop", "")) else {
        return;
    };
    repository.write(MORE, "");
    assert_first(
        &repository,
        "critical shop/more.yaml",
        "Namespace shop: it is pruned",
    );
    repository.write(MORE, &(repository.read(MORE) + "---\n" + PVC));
    replace(
        &repository,
        WEB_FILE,
        "emptyDir: {}",
        "persistentVolumeClaim: {claimName: data}",
    );
    assert_passes(&repository);
    replace(&repository, MORE, PVC, "");
    let run = check(&repository, &["--uncommitted"]);
    assert!(
        run.stdout.contains(
            "✖ shop/web.yaml:17: Deployment web mounts PVC data, which this change removes"
        ),
        "{run:?}"
    );
    assert_eq!(check(&repository, &[]).code, 0);
}

#[test]
fn old_findings_and_generated_objects_are_not_reported() {
    let Some(repository) = shop(&(ingress("a") + &ingress("b"))) else {
        return;
    };
    repository.write(
        MORE,
        &(repository.read(MORE) + &object("postgresql.cnpg.io/v1", "Cluster", "db", "spec: {}")),
    );
    replace(
        &repository,
        WEB_FILE,
        "emptyDir: {}",
        "secret: {secretName: db-app}",
    );
    let printed = assert_passes(&repository);
    assert!(
        printed
            .starts_with("● shop: Cluster db is new, Deployment web rolls out, nothing is pruned."),
        "{printed}"
    );
}

#[test]
fn no_value_of_a_secret_is_printed() {
    let Some(repository) = shop("") else { return };
    let secret = |name, value| {
        object(
            "v1",
            "Secret",
            name,
            &format!("stringData: {{word: {value}}}"),
        )
    };
    for more in [
        secret("a", "73915528"),
        secret("", "'73915528'"),
        secret("a", "'73915528'").repeat(2),
        secret("a", "[73915528"),
    ] {
        repository.write(MORE, &more);
        let run = check(&repository, &["--uncommitted"]);
        assert!(
            run.code == 2 && !format!("{run:?}").contains("73915528"),
            "{run:?}"
        );
    }
}

#[test]
fn removing_an_lvm_cluster_or_forcing_a_wipe_stops_the_push() {
    let spec =
        "spec: {storage: {deviceClasses: [{name: vg1, deviceSelector: {paths: [/dev/sdb]}}]}}";
    let cluster = object("lvm.topolvm.io/v1alpha1", "LVMCluster", "disks", spec);
    let Some(repository) = shop(&(cluster.clone() + &object("v1", "ConfigMap", "more", ""))) else {
        return;
    };
    let wipe = "[/dev/sdb], forceWipeDevicesAndDestroyAllData: true";
    for (old, new, part) in [
        (
            &*cluster,
            "",
            "removes the volume groups of LVMCluster disks",
        ),
        ("name: vg1", "name: vg2", "device class vg1"),
        ("[/dev/sdb]", wipe, "wipes /dev/sdb"),
    ] {
        replace(&repository, MORE, old, new);
        assert_first(&repository, "critical", part);
    }
    replace(&repository, MORE, "[/dev/sdb]", "[/dev/sdb, /dev/sdc]");
    assert_passes(&repository);
}
