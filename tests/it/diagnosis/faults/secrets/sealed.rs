//! Sealed Secrets.

use super::*;

const UNDECRYPTABLE: &str = "no key could decrypt secret (password)";

/// Adds a SealedSecret that fails with an error, or without one is synced.
fn sealed(cluster: Cluster, name: &str, error: &str) -> Cluster {
    let status = if error.is_empty() { "True" } else { "False" };
    let body = json!({
        "metadata": {"generation": 2},
        "spec": {"encryptedData": {"password": "AAAA"}, "template": {"metadata": {"name": name, "namespace": "shop"}}},
        "status": {"observedGeneration": 2, "conditions": [condition("Synced", status, "", error, 1000)]},
    });
    cluster.add("bitnami.com/v1alpha1", "SealedSecret", name, body)
}

fn with_db(error: &str) -> Cluster {
    let cluster = sealed(with_controller("sealed-secrets-controller"), "mail", "");
    sealed(cluster, "db", error)
}

fn template(metadata: Value) -> Value {
    json!({"spec": {"template": {"metadata": metadata}}})
}

#[test]
fn a_moved_sealed_secret_names_what_it_was_sealed_for() {
    let moved = without_secret(with_db(UNDECRYPTABLE)).patch(
        "SealedSecret",
        "db",
        template(json!({"namespace": "staging"})),
    );
    let cause = assert_from_both_ends(&moved, "sealed-secret-undecryptable", "SealedSecret/db");
    assert_says(&cause, "sealed for namespace staging");

    let wide =
        json!({"metadata": {"annotations": {"sealedsecrets.bitnami.com/cluster-wide": "true"}}});
    let cause = moved
        .patch("SealedSecret", "db", wide)
        .assert_one_incident("sealed-secret-undecryptable", "SealedSecret/db");
    assert!(!cause.title.contains("staging"), "{}", cause.title);
}

#[test]
fn a_failed_update_is_a_warning_while_the_old_secret_works() {
    let cluster = with_db(UNDECRYPTABLE);
    let cause = assert_from_both_ends(&cluster, "sealed-secret-undecryptable", "SealedSecret/db");
    assert_says(&cause, "the old Secret still works for web");
    assert_eq!(severity(&cluster), Severity::Warning);

    let cause = without_secret(cluster)
        .assert_one_incident("sealed-secret-undecryptable", "SealedSecret/db");
    assert!(!cause.title.contains("old Secret"), "{}", cause.title);
    with_db("").assert_no_incidents();
}

#[test]
fn a_missing_key_leads_to_the_writer_only_if_that_fails() {
    let lacks_key = |error| {
        not_starting(
            with_db(error),
            "couldn't find key password in Secret shop/db",
            5,
        )
    };
    let unmanaged = lacks_key(
        r#"failed update: Resource "db" already exists and is not managed by SealedSecret"#,
    );
    let cause = assert_from_both_ends(&unmanaged, "secret-owned-by-another", "SealedSecret/db");
    assert_says(&cause, "sealedsecrets.bitnami.com/managed=true");

    let other_key = json!({"spec": {"encryptedData": {"password": null, "pass": "AAAA"}}});
    let cause = lacks_key("")
        .patch("SealedSecret", "db", other_key)
        .assert_one_incident("missing-config-key", "Deployment/web");
    assert_says(&cause, "which has pass");
    assert_says(&cause, "SealedSecret db");
}

#[test]
fn sealed_secrets_that_fail_when_the_controller_starts_have_lost_their_key() {
    let both = sealed(
        sealed(
            with_controller("sealed-secrets-controller"),
            "db",
            UNDECRYPTABLE,
        ),
        "mail",
        UNDECRYPTABLE,
    );
    let both = sealed(both, "sealed-again", "");
    assert_eq!(both.scan().incidents.len(), 2);

    let restarted = both.status(
        "operator",
        json!({"ready": true, "state": {"running": {"startedAt": ago(1002)}}}),
    );
    let cause = assert_from_both_ends(
        &restarted,
        "sealed-secret-undecryptable",
        "Deployment/operator",
    );
    assert_says(
        &cause,
        "lacks the sealing key, and cannot decrypt 2 SealedSecrets",
    );
}

#[test]
fn a_stopped_controller_is_the_cause_once_something_waits_for_it() {
    let stopped = scaled_to_zero(with_db(""), "operator");
    stopped.assert_no_incidents();
    let edited =
        stopped
            .clone()
            .patch("SealedSecret", "db", json!({"metadata": {"generation": 3}}));
    assert_from_both_ends(&edited, "secret-controller-stopped", "Deployment/operator");
    assert_from_both_ends(
        &without_secret(stopped),
        "secret-controller-stopped",
        "Deployment/operator",
    );
}

#[test]
fn a_secret_is_awaited_only_if_it_was_written_after_the_error() {
    let repaired = not_starting(with_db(""), r#"secret "db" not found"#, 1010);
    let cause = repaired.assert_one_incident("waiting-for-retry", "Deployment/web");
    assert_says(&cause, "SealedSecret db is ready now");
    let cause =
        without_secret(with_db("")).assert_one_incident("secret-not-rewritten", "SealedSecret/db");
    assert_says(&cause, "Restart the controller");
}

#[test]
fn an_unused_writer_of_the_wanted_name_is_the_cause() {
    let cluster = without_secret(with_controller("sealed-secrets-controller"));
    let renamed = sealed(cluster.clone(), "database", "").patch(
        "SealedSecret",
        "database",
        template(json!({"name": "db"})),
    );
    let cause = assert_from_both_ends(
        &renamed,
        "secret-written-elsewhere",
        "SealedSecret/database",
    );
    assert_says(&cause, "writes Secret database");

    let moved = sealed(cluster.clone(), "db", "").patch(
        "SealedSecret",
        "db",
        json!({"metadata": {"namespace": "default"}}),
    );
    assert_says(
        &moved.assert_one_incident("secret-written-elsewhere", "SealedSecret/db"),
        "is in namespace default",
    );
    let reflected =
        json!({"annotations": {"reflector.v1.k8s.emberstack.com/reflection-allowed": "true"}});
    moved
        .patch("SealedSecret", "db", template(reflected))
        .assert_one_incident("missing-secret", "Secret/db");
    sealed(cluster, "mail", "").assert_one_incident("missing-secret", "Secret/db");
}

#[test]
fn a_broken_writer_does_not_explain_a_crash_for_another_reason() {
    let killed = json!({"reason": "OOMKilled", "exitCode": 137, "startedAt": ago(70), "finishedAt": ago(60)});
    let status = json!({"restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": killed}});
    let scan = with_db(UNDECRYPTABLE).status("web", status).scan();
    let causes: Vec<_> = scan
        .incidents
        .iter()
        .map(|incident| &*incident.cause)
        .collect();
    assert_eq!(causes, ["oom-killed", "sealed-secret-undecryptable"]);
}
