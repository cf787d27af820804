//! A deletion names the Secrets that it affects, and guards those that exist nowhere else.

use serde_json::{Value, json};

use super::{
    confirmation::{console, type_command},
    explain::Objects,
};
use crate::common::{dialog, render::drawn};

const KEY_LABEL: &str = "sealedsecrets.bitnami.com/sealed-secrets-key";
const DELETE_KEY: &str = "kubectl delete secret seal-x7k2p -n vault";
const DELETE_LOGIN: &str = "kubectl delete secret login -n wiki";
const DELETE_MAIL: &str = "kubectl delete secret mail -n wiki";
const DELETE_TLS: &str = "kubectl delete secret wiki-tls -n wiki";
const OUTAGE: &str = "new pods cannot start for deploy/wiki/app";
const CREATED: &str = "2026-11-01T00:00:00Z";

fn deployment(container: Value) -> Value {
    json!({
        "spec": {"replicas": 1, "template": {"spec": {"containers": [container]}}},
        "status": {"replicas": 1, "readyReplicas": 1},
    })
}

fn condition(kind: &str, status: &str, message: &str) -> Value {
    let condition = json!({"type": kind, "status": status, "message": message, "lastTransitionTime": "2026-11-10T00:00:00Z"});
    json!({"status": {"conditions": [condition]}})
}

/// The wiki uses a Secret of each operator. The issuer's token is sealed.
fn cluster() -> Objects {
    let from = |name: &str| json!({"secretRef": {"name": name}});
    let app = json!({"name": "app", "envFrom": [from("login"), from("mail")]});
    let sealing = json!({"name": "controller", "image": "example/sealed-secrets-controller:1", "args": ["--key-prefix", "seal-"]});
    let issuing =
        json!({"name": "cert-manager-controller", "args": ["--cluster-resource-namespace=certs"]});
    let mut synced = condition("Synced", "True", "");
    synced["metadata"] = json!({"creationTimestamp": CREATED, "generation": 1});
    let ready = || condition("Ready", "True", "");
    let solver =
        json!({"dns01": {"cloudflare": {"apiTokenSecretRef": {"name": "dns", "key": "token"}}}});
    let mut objects = Objects(Vec::new());
    for name in ["wiki", "vault", "certs", "stores"] {
        objects = objects.add("v1", "Namespace", &format!("/{name}"), json!({}));
    }
    objects
        .add("v1", "PersistentVolumeClaim", "other/unbound", json!({}))
        .add("v1", "Pod", "other/idle", json!({}))
        .add("apps/v1", "Deployment", "vault/unsealer", deployment(sealing))
        .add("apps/v1", "Deployment", "certs/issuing", deployment(issuing))
        .add("apps/v1", "Deployment", "stores/fetcher", deployment(json!({"name": "external-secrets"})))
        .add("apps/v1", "Deployment", "wiki/app", deployment(app))
        .add("networking.k8s.io/v1", "Ingress", "wiki/front", json!({"spec": {"tls": [{"secretName": "wiki-tls"}]}}))
        .add("bitnami.com/v1alpha1", "SealedSecret", "wiki/login", synced.clone())
        .add("bitnami.com/v1alpha1", "SealedSecret", "certs/dns", synced)
        .add("external-secrets.io/v1", "ClusterSecretStore", "/safe", ready())
        .add("external-secrets.io/v1", "ExternalSecret", "wiki/smtp", ready())
        .patch("ExternalSecret", json!({
            "spec": {"target": {"name": "mail"}, "secretStoreRef": {"kind": "ClusterSecretStore", "name": "safe"}},
            "status": {"refreshTime": "2026-11-10T00:00:00Z"},
        }))
        .add("cert-manager.io/v1", "ClusterIssuer", "/acme", ready())
        .patch("ClusterIssuer", json!({"spec": {"acme": {"solvers": [solver]}}}))
        .add("cert-manager.io/v1", "Certificate", "wiki/front", ready())
        .patch("Certificate", json!({
            "spec": {"secretName": "wiki-tls", "issuerRef": {"kind": "ClusterIssuer", "name": "acme"}},
            "status": {"notAfter": "2099-01-15T00:00:00Z"},
        }))
}

fn failing(message: &str) -> Objects {
    cluster().patch("SealedSecret", condition("Synced", "False", message))
}

fn with_key(objects: Objects, key: &str, state: &str) -> Objects {
    let metadata = json!({"labels": {KEY_LABEL: state}, "creationTimestamp": CREATED});
    objects.add("v1", "Secret", key, json!({"metadata": metadata}))
}

fn with_backup(objects: Objects) -> Objects {
    let taken = "2026-11-20T01:00:00Z";
    let status =
        json!({"phase": "Completed", "startTimestamp": taken, "completionTimestamp": taken});
    let location = json!({"status": {"phase": "Available"}});
    objects
        .add(
            "velero.io/v1",
            "Backup",
            "velero/nightly",
            json!({"status": status}),
        )
        .add(
            "velero.io/v1",
            "BackupStorageLocation",
            "velero/default",
            location,
        )
}

/// Expects texts in the impact; one after `!` must be missing. Returns whether the override is needed.
#[track_caller]
fn overrides(objects: &Objects, command: &str, texts: &[&str]) -> bool {
    let explained = objects.explain(command);
    let impact = explained["impact"].to_string();
    for text in texts {
        let is_right = match text.strip_prefix('!') {
            Some(missing) => !impact.contains(missing),
            None => impact.contains(text),
        };
        assert!(is_right, "{command}: {text}: {explained:#}");
    }
    explained["override_required"] == true
}

#[track_caller]
fn assert_says(objects: &Objects, command: &str, texts: &[&str]) {
    assert!(
        !overrides(objects, command, texts),
        "{command} needs the override"
    );
}

#[track_caller]
fn assert_guarded(objects: &Objects, command: &str, texts: &[&str]) {
    assert!(
        overrides(objects, command, texts),
        "{command} needs no override"
    );
}

#[test]
fn a_secret_goes_with_the_writer_that_owns_it() {
    let objects = cluster();
    let gone = "Secret wiki/login is deleted with SealedSecret login";
    for command in [
        "kubectl delete sealedsecret login -n wiki",
        "kubectl delete sealedsecrets --all -n wiki",
        "kubectl delete crd sealedsecrets.bitnami.com",
    ] {
        assert_says(&objects, command, &[gone, OUTAGE]);
    }
    let delete = "kubectl delete externalsecret smtp -n wiki";
    assert_says(
        &objects,
        delete,
        &["Secret wiki/mail is deleted with", OUTAGE],
    );
    let stays = [
        "Secret wiki/mail stays",
        "used by deploy/wiki/app",
        "!cannot start",
    ];
    assert_says(&objects, &format!("{delete} --cascade=orphan"), &stays);
    let orphaning = json!({"spec": {"target": {"creationPolicy": "Orphan"}}});
    assert_says(&objects.patch("ExternalSecret", orphaning), delete, &stays);
}

#[test]
fn a_namespace_names_its_secrets_but_no_user_that_goes_with_it() {
    let texts = [
        "Secret wiki/login is deleted with its namespace",
        "!cannot start",
        "!sealing key",
    ];
    assert_says(&cluster(), "kubectl delete ns wiki", &texts);
}

#[test]
fn a_secret_is_no_longer_renewed_without_any_stage_before_it() {
    let objects = cluster();
    let renewal = [
        "no longer renewed, and is valid until 2099-01-15",
        "wiki/front",
        "!wiki/mail",
    ];
    for command in [
        "kubectl delete certificate front -n wiki",
        "kubectl delete clusterissuer acme",
        "kubectl delete crd clusterissuers.cert-manager.io",
        "kubectl delete sealedsecret dns -n certs",
        "kubectl delete deploy issuing -n certs",
        "kubectl delete ns certs",
    ] {
        assert_says(&objects, command, &renewal);
    }
    for command in [
        "kubectl delete clustersecretstore safe",
        "kubectl delete deploy fetcher -n stores",
    ] {
        assert_says(
            &objects,
            command,
            &["ExternalSecret smtp no longer refreshes it", "!wiki-tls"],
        );
    }
    // This token comes back.
    assert_says(
        &objects,
        "kubectl delete secret dns -n certs",
        &["!renewed"],
    );
    assert_says(&objects, "kubectl delete deploy app -n wiki", &["!Secret"]);
}

#[test]
fn a_working_writer_brings_its_secret_back() {
    let objects = cluster();
    let is_back = [
        "comes back within seconds",
        "!cannot start",
        "!may recreate",
    ];
    assert_says(&objects, DELETE_LOGIN, &is_back);
    assert_says(&objects, DELETE_MAIL, &is_back);
    assert_says(&objects, DELETE_TLS, &["a new certificate", "rate limits"]);
    let once = json!({"spec": {"refreshPolicy": "CreatedOnce"}});
    assert_says(
        &objects.patch("ExternalSecret", once),
        DELETE_MAIL,
        &is_back,
    );
}

#[test]
fn some_working_writers_do_not_bring_the_same_secret_back_at_once() {
    let policy =
        |name: &str| json!({"spec": {"target": {"creationPolicy": name}, "refreshInterval": "6h"}});
    let generated =
        json!({"spec": {"dataFrom": [{"sourceRef": {"generatorRef": {"kind": "Password"}}}]}});
    for (patch, texts) in [
        (policy("Merge"), ["only adds keys", OUTAGE]),
        (
            policy("Orphan"),
            [
                "at the next refresh of ExternalSecret smtp, within 6h",
                OUTAGE,
            ],
        ),
        (generated, ["with other values", "!cannot start"]),
    ] {
        assert_says(
            &cluster().patch("ExternalSecret", patch),
            DELETE_MAIL,
            &texts,
        );
    }
    let stopped = cluster().patch("Deployment", json!({"status": {"readyReplicas": 0}}));
    assert_says(
        &stopped,
        DELETE_LOGIN,
        &["until the controller of Sealed Secrets runs", OUTAGE],
    );
    let skipping = json!({"name": "sealed-secrets-controller", "args": ["--skip-recreate"]});
    let skipping = cluster().patch("Deployment", deployment(skipping));
    assert_says(&skipping, DELETE_LOGIN, &["--skip-recreate", OUTAGE]);
}

#[test]
fn a_secret_whose_writer_fails_is_data() {
    let objects = failing("no key could decrypt secret (password)");
    for command in [
        DELETE_LOGIN,
        "kubectl delete sealedsecret login -n wiki",
        "kubectl delete secrets --all -n wiki",
        "kubectl delete ns wiki",
    ] {
        assert_guarded(&objects, command, &["only copy", "no key could decrypt"]);
    }
    assert_says(
        &objects,
        "kubectl delete secrets -l team=docs -n wiki",
        &["!no pod uses it"],
    );
    assert_says(&objects, DELETE_MAIL, &[]);
    assert_says(
        &with_backup(objects),
        DELETE_LOGIN,
        &["nightly", "includes it"],
    );

    let locked = cluster().patch("ClusterSecretStore", condition("Ready", "False", "locked"));
    assert_guarded(
        &locked,
        DELETE_MAIL,
        &["ClusterSecretStore safe is not ready"],
    );
    let unrenewed = cluster().patch(
        "Certificate",
        json!({"status": {"lastFailureTime": CREATED}}),
    );
    assert_guarded(&unrenewed, DELETE_TLS, &["last renewal has failed"]);
    let expired = unrenewed.patch("Certificate", json!({"status": {"notAfter": CREATED}}));
    assert_says(&expired, DELETE_TLS, &["!only copy"]);
}

#[test]
fn a_writer_that_never_wrote_its_secret_takes_nothing_with_it() {
    let delete = "kubectl delete sealedsecret login -n wiki";
    let new = json!({"metadata": {"creationTimestamp": "2026-11-10T00:00:00Z"}});
    let never = failing("no key could decrypt secret").patch("SealedSecret", new);
    assert_says(&never, delete, &["!only copy"]);
    assert_says(&never, "kubectl delete ns wiki", &["!only copy"]);
    let unmanaged = failing("Resource \"login\" already exists and is not managed by SealedSecret");
    assert_says(&unmanaged, delete, &["!is deleted with SealedSecret"]);
    assert_guarded(&unmanaged, DELETE_LOGIN, &["does not come back by itself"]);
}

#[test]
fn a_sealing_key_is_data_whether_or_not_secrets_were_read() {
    for objects in [cluster(), with_key(cluster(), "vault/seal-x7k2p", "active")] {
        for command in [
            DELETE_KEY,
            &format!("{DELETE_KEY} --cascade=orphan"),
            &format!("kubectl delete secret -A -l {KEY_LABEL}"),
            "kubectl delete secret --all -n vault",
            "kubectl delete ns vault",
            "kubectl get pods && kubectl delete ns vault",
        ] {
            assert_guarded(
                &objects,
                command,
                &["sealing key", "2 SealedSecrets", "!no pod uses"],
            );
        }
        for command in [
            "kubectl delete secret other -n vault",
            "kubectl delete secret seal-x7k2p -n wiki",
            "kubectl delete secret -l app=other -n vault",
            "kubectl delete deploy unsealer -n vault",
        ] {
            assert_says(&objects, command, &["!sealing key"]);
        }
    }
}

#[test]
fn a_retired_key_and_a_copy_need_no_override() {
    let retired = with_key(cluster(), "vault/seal-x7k2p", "compromised");
    assert_says(&retired, DELETE_KEY, &["not labelled active"]);
    let original = with_key(cluster(), "vault/seal-x7k2p", "active");
    let copied = with_key(original, "wiki/seal-x7k2p", "active");
    assert_says(
        &copied,
        "kubectl delete secret seal-x7k2p -n wiki",
        &["same name"],
    );
}

#[test]
fn only_a_backup_that_has_the_key_spares_the_override() {
    let saved = || with_backup(with_key(cluster(), "vault/seal-x7k2p", "active"));
    assert_says(&saved(), DELETE_KEY, &["there is a backup"]);
    assert_says(&saved(), "kubectl delete ns vault", &["there is a backup"]);
    for patch in [
        json!({"spec": {"includedNamespaces": ["wiki"]}}),
        json!({"spec": {"excludedResources": ["secrets"]}}),
        json!({"spec": {"labelSelector": {"matchLabels": {"backup": "yes"}}}}),
        json!({"status": {"startTimestamp": "2026-10-31T00:00:00Z"}}),
        json!({"status": {"phase": "PartiallyFailed"}}),
    ] {
        assert_guarded(&saved().patch("Backup", patch), DELETE_KEY, &[]);
    }
    assert_guarded(
        &with_backup(cluster()),
        DELETE_KEY,
        &["not known whether the Secret is newer"],
    );
}

#[test]
fn an_application_that_prunes_the_namespace_of_the_keys_needs_the_override() {
    let pruning = |resource: Value| {
        let spec = json!({"destination": {"server": "https://kubernetes.default.svc"}});
        let status = json!({"sync": {"status": "OutOfSync"}, "resources": [resource]});
        let metadata = json!({"finalizers": ["resources-finalizer.argocd.argoproj.io"]});
        let fields = json!({"metadata": metadata, "spec": spec, "status": status});
        cluster().add("argoproj.io/v1alpha1", "Application", "argocd/base", fields)
    };
    let namespace = pruning(
        json!({"kind": "Namespace", "name": "vault", "status": "OutOfSync", "requiresPruning": true}),
    );
    let writer = pruning(
        json!({"group": "bitnami.com", "kind": "SealedSecret", "namespace": "wiki", "name": "login", "status": "OutOfSync", "requiresPruning": true}),
    );
    for command in ["argocd app sync base --prune", "argocd app delete base"] {
        assert_guarded(&namespace, command, &["sealing keys in namespace vault"]);
        assert_says(&writer, command, &[OUTAGE]);
    }
    assert_says(&namespace, "argocd app sync base", &["!sealing key"]);
}

#[test]
fn the_way_back_is_not_a_manifest_that_does_not_exist() {
    let generated =
        json!({"spec": {"dataFrom": [{"sourceRef": {"generatorRef": {"kind": "Password"}}}]}});
    for (objects, command, undo) in [
        (cluster(), DELETE_LOGIN, "Nothing needs undoing"),
        (
            cluster(),
            "kubectl delete secret login mail -n wiki",
            "Nothing needs undoing",
        ),
        (
            cluster(),
            DELETE_KEY,
            "Data without a backup cannot be brought back",
        ),
        (
            cluster(),
            "kubectl delete sealedsecret login -n wiki",
            "again from its manifest",
        ),
        (
            cluster().patch("ExternalSecret", generated),
            "kubectl delete es smtp -n wiki",
            "present values cannot be brought back",
        ),
    ] {
        let mut app = console(&objects, "");
        assert!(!type_command(&mut app, command));
        let shown = dialog::text(&drawn(&mut app, 160, 50));
        assert!(shown.contains(undo), "{shown}");
    }
}

#[test]
fn the_provider_of_a_store_is_on_the_path() {
    let with_provider = |ready: i32| {
        let labels = json!({"app": "cli"});
        let store = json!({"spec": {"provider": {"webhook": {"url": "http://cli:8087/item/{{ .remoteRef.key }}"}}}});
        let mut provider = deployment(json!({"name": "cli"}));
        provider["spec"]["template"]["metadata"] = json!({"labels": labels});
        provider["status"]["readyReplicas"] = ready.into();
        cluster()
            .patch("ClusterSecretStore", store)
            .add(
                "v1",
                "Service",
                "stores/cli",
                json!({"spec": {"selector": labels}}),
            )
            .add("apps/v1", "Deployment", "stores/cli", provider)
    };
    let stale = ["no longer refreshes it: the provider of ClusterSecretStore safe is deleted"];
    assert!(!overrides(
        &with_provider(1),
        "kubectl delete deploy cli -n stores",
        &stale
    ));
    assert!(!overrides(
        &with_provider(1),
        DELETE_MAIL,
        &["comes back within seconds"]
    ));
    assert!(overrides(
        &with_provider(0),
        DELETE_MAIL,
        &["has no ready pod", OUTAGE]
    ));
}
