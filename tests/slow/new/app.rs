//! Tests the content of a new application's files.

use serde_json::{Value, json};

use super::Home;
use crate::support::uploads::assert_waits_for_uploads;

/// Runs `new app` with the `seed-lab` profile. Returns the home directory and the output.
fn seed_lab(arguments: &str) -> (Home, String) {
    let home = Home::new();
    let text = home.run(&format!("new app {arguments} --profile seed-lab"));
    (home, text)
}

fn pod_spec(home: &Home, name: &str) -> Value {
    home.object(&format!("apps/{name}/base/deployment.yaml"))["spec"]["template"]["spec"].take()
}

#[test]
fn values_come_from_the_profile_and_openshift_assigns_the_uid() {
    let (home, _) = seed_lab("web --image registry.example/web:1 --size medium");
    let pod = pod_spec(&home, "web");
    assert_eq!(
        pod["securityContext"],
        json!({"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}})
    );
    assert_eq!(
        pod["containers"][0]["resources"]["limits"],
        json!({"cpu": "2", "memory": "2Gi"})
    );
    let ingress = home.object("apps/web/base/ingress.yaml");
    assert_eq!(
        ingress["spec"]["rules"][0]["host"],
        "web.apps.ossus.sigtomtech.com"
    );
    assert_eq!(
        ingress["metadata"]["annotations"]["cert-manager.io/cluster-issuer"],
        "cloudflare-prod"
    );
    let policy = home.object("apps/web/base/networkpolicy.yaml");
    assert_eq!(
        policy["spec"]["ingress"][1]["from"][0]["namespaceSelector"]["matchLabels"],
        json!({"policy-group.network.openshift.io/ingress": ""})
    );
    let application = home.object("argocd-apps/web.yaml");
    assert_eq!(application["metadata"]["namespace"], "openshift-gitops");
}

#[test]
fn a_database_gets_local_storage_a_query_as_its_probe_and_no_ingress() {
    let (home, _) = seed_lab("db --image registry.example/postgres:17 --storage 5Gi --mount /pg");
    let claim = home.object("apps/db/base/pvc.yaml");
    assert_eq!(claim["spec"]["storageClassName"], "lvms-vg1");
    assert_eq!(claim["spec"]["accessModes"], json!(["ReadWriteOnce"]));
    let container = &pod_spec(&home, "db")["containers"][0];
    assert_eq!(
        container["livenessProbe"]["exec"]["command"],
        json!(["pg_isready"])
    );
    assert_eq!(container["ports"][0]["containerPort"], 5432);
    assert!(!home.checkout().join("apps/db/base/ingress.yaml").exists());
}

#[test]
fn a_media_application_of_the_profile_gets_sidecars_and_prefers_fast_nodes() {
    let (home, text) = seed_lab("sonarr --image registry.example/sonarr:4");
    let pod = pod_spec(&home, "sonarr");
    let sidecar = &pod["initContainers"][0];
    assert_eq!(sidecar["name"], "rclone-zurg");
    assert_eq!(sidecar["restartPolicy"], "Always");
    assert!(
        sidecar["lifecycle"]["preStop"]
            .to_string()
            .contains("umount -l")
    );
    assert_eq!(sidecar["env"][1]["value"], "/mnt/media/__all__");
    assert_eq!(
        pod["initContainers"][1]["env"][1]["value"],
        "/mnt/media/torrents"
    );
    let preferred =
        &pod["affinity"]["nodeAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"];
    assert_eq!(
        preferred[0]["preference"]["matchExpressions"][0]["values"],
        json!(["wow-ocp-node2", "wow-ocp-node3"])
    );
    assert_eq!(
        home.object("apps/sonarr/base/pvc.yaml")["spec"]["storageClassName"],
        "truenas-nfs"
    );
    let binding = home.object("apps/sonarr/base/rolebinding.yaml");
    assert_eq!(
        binding["roleRef"]["name"],
        "system:openshift:scc:privileged"
    );
    assert!(
        text.contains("oc create secret generic sonarr-rclone -n sonarr"),
        "{text}"
    );
}

#[test]
fn a_remote_is_read_only_unless_its_uploads_have_a_pvc_and_time() {
    let (home, _) = seed_lab("sonarr --image registry.example/sonarr:4 --writable torbox");
    let pod = pod_spec(&home, "sonarr");
    let [zurg, torbox] = [0, 1].map(|nth| &pod["initContainers"][nth]);
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    assert!(text(&zurg["command"][2]).ends_with("--allow-other --read-only"));
    assert!(text(&torbox["command"][2]).ends_with("--cache-dir \"$CACHE\""));

    let cache = text(&torbox["env"][2]["value"]);
    let mount = &torbox["volumeMounts"][2];
    assert!(cache.starts_with(&text(&mount["mountPath"])), "{torbox:#}");
    let volume =
        json!({"name": mount["name"], "persistentVolumeClaim": {"claimName": "sonarr-uploads"}});
    assert!(pod["volumes"].as_array().unwrap().contains(&volume));
    let pvcs = std::fs::read_to_string(home.checkout().join("apps/sonarr/base/pvc.yaml")).unwrap();
    assert!(pvcs.contains("name: sonarr-uploads"), "{pvcs}");

    let hook = text(&torbox["lifecycle"]["preStop"]["exec"]["command"][2]);
    assert_waits_for_uploads(&hook, &cache);
    assert_eq!(pod["terminationGracePeriodSeconds"], 300);
}

#[test]
fn a_secret_is_an_external_secret_or_a_kubeseal_command() {
    let (home, text) = seed_lab("web --image registry.example/web:1 --secret API_KEY");
    assert!(
        text.contains(
            "--from-literal=API_KEY=\"${API_KEY:?}\" --dry-run=client -o yaml) && sealed="
        ),
        "{text}"
    );
    assert!(!format!("{:?}", home.tree()).contains("kind: Secret"));
    let (home, text) =
        seed_lab("web --image registry.example/web:1 --secret API_KEY --secret-store vault");
    assert!(!text.contains("kubeseal"), "{text}");
    let secret = home.object("apps/web/base/externalsecret.yaml");
    let used = &pod_spec(&home, "web")["containers"][0]["envFrom"][0]["secretRef"];
    assert_eq!(secret["spec"]["target"], *used);
    assert_eq!(
        secret["spec"]["data"],
        json!([{"secretKey": "API_KEY", "remoteRef": {"key": "WEB_API_KEY"}}])
    );
}

#[test]
fn a_printed_manifest_has_no_mask() {
    let options = "--secret API_KEY --secret-store vault --print";
    let (_, text) = seed_lab(&format!("web --image registry.example/web:1 {options}"));
    assert!(text.contains("secretKey: API_KEY"), "{text}");
}

#[test]
fn values_stay_strings() {
    let (home, _) = seed_lab(
        "web --image registry.example/web:1 --env Y=1.10 --env 'A={{ name }}\n---\nb: \"c\"'",
    );
    assert_eq!(
        home.object("apps/web/base/configmap.yaml")["data"],
        json!({"A": "{{ name }}\n---\nb: \"c\"", "Y": "1.10"})
    );
}

#[test]
fn a_namespace_that_is_in_use_gets_no_limit_range() {
    let (home, _) = seed_lab("web --image registry.example/web:1 -n media --dump ../dump");
    assert!(
        !home
            .checkout()
            .join("apps/web/base/limitrange.yaml")
            .exists()
    );
}

#[test]
fn invalid_options_are_named_and_secrets_are_not_repeated() {
    let home = Home::new();
    for (arguments, expected) in [
        ("../web --image a:1", "NAME: expected"),
        ("1web --image a:1", "NAME: expected"),
        ("web --image a:1 -n A", "--namespace: expected"),
        ("web --image a:1 --overlay ../..", "--overlay: expected"),
        ("web --image 'a: 1'", "--image: expected an image"),
        ("web --image a:latest", "a version tag or a digest"),
        ("web --image a:1 --size huge", "small, medium, large"),
        ("web --image a:1 --storage 10", "--storage: expected"),
        ("web --image a:1 --mount /data", "--storage is needed"),
        ("web --image a:1 --host 'a b'", "--host: expected"),
        ("web --image a:1 --secret KEY=hunter2", "--secret: expected"),
        (
            "web --image a:1 --env DB_PASSWORD=hunter2",
            "use --secret DB_PASSWORD",
        ),
        (
            "web --image a:1 --replicas 2 --storage 1Gi --storage-class lvms-vg1",
            "is node-local",
        ),
        (
            "db --image redis:8 --replicas 2 --storage 1Gi --mount /data",
            "--replicas: expected 1",
        ),
        ("db --image postgres:17 --storage 1Gi", "--mount is needed"),
        (
            "db --image cassandra:5 --port 9042",
            "--probe-command is needed",
        ),
        ("sonarr --image a:1 --writable drive", "--remote adds one"),
        (
            "sonarr --image a:1 --writable zurg --replicas 2",
            "cannot share rclone's cache",
        ),
        ("plex --image a:1 --size large", "--why is needed"),
        (
            "plex --image a:1 --mount /mnt/media/x",
            "the sidecars or the library mount there",
        ),
    ] {
        let error = home.refused(&format!("new app {arguments} --profile seed-lab"), 64);
        assert!(
            error.contains(expected) && !error.contains("hunter2"),
            "{arguments}: {error}"
        );
    }
}
