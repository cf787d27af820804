//! External Secrets.

use std::process::Command;

use super::*;

const API: &str = "external-secrets.io/v1";
const REFUSED: &str = "endpoint gave error 400 Bad Request";

pub(super) fn with_store() -> Cluster {
    let store = json!({
        "spec": {"provider": {"webhook": {"url": "http://api:80/items"}}},
        "status": {"conditions": [condition("Ready", "True", "Valid", "store validated", 3000)]},
    });
    with_controller("external-secrets").add(API, "ClusterSecretStore", "vault", store)
}

/// Adds an ExternalSecret that was last synced `age` seconds ago.
pub(super) fn synced(cluster: Cluster, name: &str, age: i64) -> Cluster {
    let body = json!({
        "spec": {
            "refreshInterval": "1h0m0s",
            "secretStoreRef": {"kind": "ClusterSecretStore", "name": "vault"},
            "data": [{"secretKey": "password", "remoteRef": {"key": name}}],
        },
        "status": {"refreshTime": ago(age), "conditions": [condition("Ready", "True", "SecretSynced", "secret synced", 2900)]},
    });
    cluster.add(API, "ExternalSecret", name, body)
}

/// Adds an ExternalSecret that has never been synced.
pub(super) fn failing(cluster: Cluster, name: &str, error: &str) -> Cluster {
    let ready = condition(
        "Ready",
        "False",
        "SecretSyncedError",
        "could not get secret data from provider",
        600,
    );
    let cluster = synced(cluster, name, 0).patch(
        "ExternalSecret",
        name,
        json!({"status": {"refreshTime": null, "conditions": [ready]}}),
    );
    let message = format!("error processing spec.data[0] (key: {name}), err: {error}");
    warned(
        cluster,
        ["ExternalSecret", name],
        "UpdateFailed",
        &message,
        20,
    )
}

fn worked_before(cluster: Cluster, name: &str) -> Cluster {
    cluster.patch(
        "ExternalSecret",
        name,
        json!({"status": {"refreshTime": ago(900)}}),
    )
}

fn store_not_ready(cluster: Cluster, error: &str) -> Cluster {
    let ready = condition(
        "Ready",
        "False",
        "InvalidProviderConfig",
        "unable to validate store",
        700,
    );
    let cluster = cluster.patch(
        "ClusterSecretStore",
        "vault",
        json!({"status": {"conditions": [ready]}}),
    );
    let cluster = warned(
        cluster,
        ["ClusterSecretStore", "vault"],
        "InvalidProviderConfig",
        error,
        30,
    );
    let echo = r#"ClusterSecretStore "vault" is not ready"#;
    without_secret(failing(failing(cluster, "db", echo), "mail", echo))
}

#[test]
fn one_answer_for_all_is_the_providers_fault_unless_another_still_syncs() {
    let both = failing(failing(with_store(), "db", REFUSED), "mail", REFUSED);
    let both = without_secret(worked_before(both, "mail"));
    let earlier = r#"error processing spec.data[0] (key: mail), err: ClusterSecretStore "vault" is not ready"#;
    let both = warned(
        both,
        ["ExternalSecret", "mail"],
        "UpdateFailed",
        earlier,
        1000,
    );
    let cause = assert_from_both_ends(&both, "secret-provider-fails", "Deployment/api");
    assert_says(
        &cause,
        "fails 2 ExternalSecrets, of which 1 worked before: endpoint gave error 400",
    );

    let scan = synced(both, "cache", 10).scan();
    let roots: Vec<_> = scan
        .incidents
        .iter()
        .map(|incident| &*incident.root.kind)
        .collect();
    assert_eq!(roots, ["ExternalSecret"; 2]);
}

#[test]
fn a_missing_item_or_property_is_named() {
    for (error, phrase) in [
        (
            "failed to get response path $.data[0].login: index 0 out of bounds",
            "finds no item db",
        ),
        (
            "failed to get response path $.data.login.token: unknown key token",
            "item db lacks property token",
        ),
        ("the moon is full", "fails: the moon is full"),
    ] {
        let cluster = without_secret(failing(with_store(), "db", error));
        let cause =
            assert_from_both_ends(&cluster, "external-secret-sync-failed", "ExternalSecret/db");
        assert_says(&cause, phrase);
    }
}

#[test]
fn a_store_that_is_not_ready_leads_to_its_provider() {
    let cluster = store_not_ready(
        with_store(),
        "error accessing external store: dial tcp 10.96.0.97:80: connect: connection refused",
    );
    let crashing = cluster.clone().crashing("api");
    let rejected = crashing
        .clone()
        .log_file("api-1-a/app.previous.log", "Invalid master password.\n");
    assert_from_both_ends(&rejected, "bitwarden-login-rejected", "Deployment/api");
    let unknown = crashing.log_file("api-1-a/app.previous.log", "error: the moon is full\n");
    assert_from_both_ends(&unknown, "app-error-unknown", "Deployment/api");
    assert_from_both_ends(
        &scaled_to_zero(cluster.clone(), "api"),
        "secret-provider-stopped",
        "Deployment/api",
    );

    let wrong_port =
        json!({"spec": {"provider": {"webhook": {"url": "http://api.shop.svc:8087/items"}}}});
    let cluster = cluster.patch("ClusterSecretStore", "vault", wrong_port);
    let cause = assert_from_both_ends(
        &cluster,
        "secret-store-unreachable",
        "ClusterSecretStore/vault",
    );
    assert_says(&cause, "calls port 8087, but Service shop/api has 80");
}

#[test]
fn a_stores_token_has_a_path_of_its_own() {
    let token = json!([{"name": "auth", "secretRef": {"name": "token", "namespace": "shop", "key": "token"}}]);
    let cluster = with_store().patch(
        "ClusterSecretStore",
        "vault",
        json!({"spec": {"provider": {"webhook": {"secrets": token}}}}),
    );
    let cluster = store_not_ready(
        cluster,
        r#"could not get provider client: secrets "token" not found"#,
    );
    assert_from_both_ends(&cluster, "missing-secret", "Secret/token");
    let circular = failing(
        cluster,
        "token",
        r#"ClusterSecretStore "vault" is not ready"#,
    );
    assert_from_both_ends(
        &circular,
        "secret-needed-by-own-source",
        "ExternalSecret/token",
    );
}

#[test]
fn a_reference_without_a_kind_is_told_from_a_missing_store() {
    let refers_to = |reference: Value, error: &str| {
        without_secret(failing(with_store(), "db", error)).patch(
            "ExternalSecret",
            "db",
            json!({"spec": {"secretStoreRef": reference}}),
        )
    };
    let no_kind = refers_to(
        json!({"kind": null}),
        r#"SecretStore.external-secrets.io "vault" not found"#,
    );
    let cause = assert_from_both_ends(&no_kind, "secret-source-missing", "ExternalSecret/db");
    assert_says(
        &cause,
        "Set spec.secretStoreRef.kind of ExternalSecret db to ClusterSecretStore",
    );
    let typo = refers_to(
        json!({"name": "valt"}),
        r#"ClusterSecretStore.external-secrets.io "valt" not found"#,
    );
    assert_says(
        &assert_from_both_ends(&typo, "secret-source-missing", "ExternalSecret/db"),
        "did you mean vault?",
    );
}

#[test]
fn merge_is_a_fault_only_without_a_secret() {
    let merging = synced(with_store(), "db", 10).patch(
        "ExternalSecret",
        "db",
        json!({"spec": {"target": {"creationPolicy": "Merge"}}}),
    );
    merging.assert_no_incidents();
    let ready = condition(
        "Ready",
        "True",
        "SecretMissing",
        "secret will not be created due to CreationPolicy=Merge",
        600,
    );
    let cluster = without_secret(merging).patch(
        "ExternalSecret",
        "db",
        json!({"status": {"conditions": [ready]}}),
    );
    assert_from_both_ends(
        &cluster,
        "external-secret-merges-into-nothing",
        "ExternalSecret/db",
    );
}

#[test]
fn an_overdue_refresh_shows_a_stopped_controller() {
    let stopped = |age| scaled_to_zero(synced(with_store(), "db", age), "operator");
    stopped(1800).assert_no_incidents();
    assert_from_both_ends(
        &stopped(7200),
        "secret-controller-stopped",
        "Deployment/operator",
    );
}

#[test]
fn an_error_about_a_store_that_is_ready_again_awaits_a_retry() {
    let cluster = without_secret(failing(
        with_store(),
        "db",
        r#"ClusterSecretStore "vault" is not ready"#,
    ));
    assert_from_both_ends(&cluster, "waiting-for-retry", "ExternalSecret/db");
}

#[test]
fn a_new_key_does_not_arrive_if_the_secret_is_synced_only_once() {
    let edited = |spec: Value| {
        let patch = json!({"metadata": {"generation": 2}, "spec": spec, "status": {"syncedResourceVersion": "1-abc"}});
        synced(with_store(), "db", 2000).patch("ExternalSecret", "db", patch)
    };
    let lacks_key =
        |cluster| not_starting(cluster, "couldn't find key password in Secret shop/db", 5);
    for spec in [
        json!({"refreshPolicy": "CreatedOnce"}),
        json!({"refreshInterval": "0s"}),
    ] {
        edited(spec.clone()).assert_no_incidents();
        assert_from_both_ends(
            &lacks_key(edited(spec)),
            "external-secret-not-refreshed",
            "ExternalSecret/db",
        );
    }
    let other_key = json!({"refreshPolicy": "CreatedOnce", "data": [{"secretKey": "user", "remoteRef": {"key": "db"}}]});
    let cause =
        lacks_key(edited(other_key)).assert_one_incident("missing-config-key", "Deployment/web");
    assert_says(&cause, "which has user");
}

#[test]
fn a_connection_error_is_over_once_another_secret_has_synced() {
    let error = "failed to call endpoint: dial tcp 10.96.0.97:80: i/o timeout";
    let cluster = worked_before(failing(with_store(), "db", error), "db");
    assert_from_both_ends(
        &cluster,
        "secret-store-unreachable",
        "ClusterSecretStore/vault",
    );
    assert_from_both_ends(
        &synced(cluster, "mail", 10),
        "waiting-for-retry",
        "ExternalSecret/db",
    );
}

#[test]
fn a_rejected_credential_is_changed_in_its_secret() {
    let token = json!([{"name": "auth", "secretRef": {"name": "token", "namespace": "shop"}}]);
    let cluster = with_store().patch(
        "ClusterSecretStore",
        "vault",
        json!({"spec": {"provider": {"webhook": {"secrets": token}}}}),
    );
    let error = "endpoint gave error 401 Unauthorized";
    let cluster = without_secret(failing(failing(cluster, "db", error), "mail", error));
    let cause = assert_from_both_ends(&cluster, "external-secret-sync-failed", "Secret/token");
    assert_says(&cause, "rejects the credential of ClusterSecretStore vault");
}

#[test]
fn the_stages_show_where_the_secret_is_stuck() {
    let stages = |cluster: &Cluster| {
        let folder = tempfile::tempdir().unwrap();
        cluster.write(folder.path());
        let home = tempfile::tempdir().unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
        command.env_clear().env("HOME", home.path());
        command.args([
            "diagnose",
            "deploy/shop/web",
            "--now",
            Cluster::NOW,
            "--dump",
        ]);
        let output = command.arg(folder.path()).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        text.lines().nth(1).unwrap().to_owned()
    };
    let cluster = store_not_ready(with_store(), "the moon is full");
    assert_eq!(
        stages(&cluster),
        "controller ● ─ store ✖ ─ ExternalSecret ○ ─ Secret ○ ─ users ○"
    );
    let unseen =
        failing(with_store(), "db", "Secret does not exist").without("Deployment", "operator");
    assert_eq!(
        stages(&unseen),
        "store ● ─ ExternalSecret ✖ ─ Secret ○ ─ users ○"
    );
}

#[test]
fn the_log_of_a_ready_provider_says_why_it_fails() {
    let log = "ERROR Vault is sealed\n".repeat(3);
    let not_ready = store_not_ready(with_store(), "status 500").log("api", &log);
    assert_from_both_ends(&not_ready, "vault-sealed", "Deployment/api");
    let ready =
        without_secret(failing(with_store(), "db", "endpoint gave error 500")).log("api", &log);
    assert_from_both_ends(&ready, "vault-sealed", "Deployment/api");
}

#[test]
fn a_new_writer_is_a_fault_once_it_has_failed_several_times() {
    let new = json!({"metadata": {"creationTimestamp": ago(30)}});
    let repeated =
        failing(with_store(), "db", "Secret does not exist").patch("ExternalSecret", "db", new);
    assert_from_both_ends(
        &without_secret(repeated.clone()),
        "external-secret-sync-failed",
        "ExternalSecret/db",
    );

    let once = repeated.patch("Event", "ExternalSecret.db.20", json!({"count": 1}));
    once.assert_no_incidents();
    let cause = without_secret(once).assert_one_incident("waiting-for-retry", "Deployment/web");
    assert_says(&cause, "its first attempts fail: Secret does not exist");
}

#[test]
fn a_writer_that_is_ready_may_still_leave_no_secret() {
    let with = |patch: Value| {
        without_secret(synced(with_store(), "db", 1000)).patch("ExternalSecret", "db", patch)
    };
    let policy = |name: &str| with(json!({"spec": {"target": {"creationPolicy": name}}}));
    assert_from_both_ends(
        &policy("None"),
        "secret-written-elsewhere",
        "ExternalSecret/db",
    );
    let cause = assert_from_both_ends(
        &policy("Orphan"),
        "secret-not-rewritten",
        "ExternalSecret/db",
    );
    assert_says(&cause, "creationPolicy of ExternalSecret db to Owner");
    let deleted = condition(
        "Ready",
        "True",
        "SecretDeleted",
        "secret deleted due to DeletionPolicy=Delete",
        900,
    );
    let emptied = with(json!({"status": {"conditions": [deleted]}}));
    assert_from_both_ends(&emptied, "external-secret-empty", "ExternalSecret/db");
}

#[test]
fn a_store_may_exclude_a_namespace_or_belong_to_another_controller() {
    let error = r#"using cluster store "vault" is not allowed from namespace "shop": denied by spec.condition"#;
    let conditions = json!({"spec": {"conditions": [{"namespaces": ["blog"]}]}});
    let denied = without_secret(failing(with_store(), "db", error)).patch(
        "ClusterSecretStore",
        "vault",
        conditions,
    );
    assert_from_both_ends(
        &denied,
        "secret-store-denies-namespace",
        "ClusterSecretStore/vault",
    );

    let skipped = without_secret(synced(with_store(), "db", 0))
        .patch("ExternalSecret", "db", json!({"status": null}))
        .patch(
            "ClusterSecretStore",
            "vault",
            json!({"spec": {"controller": "staging"}}),
        );
    assert_from_both_ends(
        &skipped,
        "secret-store-of-other-controller",
        "ClusterSecretStore/vault",
    );
}
