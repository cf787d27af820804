//! Diffs apply, and show no secret.

use serde_json::json;

use super::repo::*;
use crate::gitops::{Checkouts, SourceError, patch::secret_lines::secret_lines};

#[test]
fn git_applies_a_diff_whatever_the_line_ends_and_the_name() {
    let crlf = DEPLOYMENT.replace('\n', "\r\n");
    let account =
        json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "web"}});
    for dir in ["my web", "wéb \"x\""] {
        for contents in [&*crlf, crlf.trim_end(), DEPLOYMENT.trim_end()] {
            let repo = repo![&*format!("{dir}/a b.yaml") => contents];
            let edits = [
                set(MEMORY, "1Gi"),
                set("spec.selector.matchLabels.app", "x"),
            ];
            let patch = Live::new(DEPLOYMENT, dir).fix_adding(&repo, &edits, Some(&account));
            assert_eq!(
                patch.files[0].after,
                contents
                    .replace("128Mi", "1Gi")
                    .replacen("app: web", "app: x", 1)
            );
        }
    }
}

#[test]
fn a_checkout_can_be_opened_at_a_subfolder() {
    let repo = repo!["apps/web/web.yaml" => DEPLOYMENT];
    let checkouts = Checkouts {
        explicit: Some(repo.root().join("apps")),
        ..Checkouts::default()
    };
    let patch = Live::new(DEPLOYMENT, "apps/web")
        .patch(&checkouts, &[set(MEMORY, "1Gi")], None, &[])
        .unwrap();
    assert_eq!(patch.location.checkout, repo.root().canonicalize().unwrap());
    repo.assert_applies(&patch, ".", &[]);
    repo.assert_applies(&patch, "apps", &[]);
}

#[test]
fn the_context_stops_before_a_secret() {
    let env = "          env:\n            - name: DB_PASSWORD\n              value: hunter2\n";
    let manifest = DEPLOYMENT.replace(
        "          image: web:1.0\n",
        &format!("{env}          image: web:1.0\n"),
    );
    let after = "---\nstringData: {a: hunter3}\nkind: Secret\nmetadata: {name: s}\n";
    let repo = repo!["web/web.yaml" => format!("{manifest}{after}")];
    let live = Live::new(&manifest, "web");
    let patch = live.fix(&repo, &[set(IMAGE, "web:2"), set(MEMORY, "1Gi")]);
    assert!(!patch.diff().contains("hunter"), "{}", patch.diff());
    let message = live.error(
        &repo,
        &[set(&format!("{APP}.env[name=DB_PASSWORD].value"), "x")],
    );
    assert_has(&message, "web/web.yaml:20 seems to hold a secret");
}

#[test]
fn a_secret_directly_after_the_change_is_left_out_with_a_note() {
    let manifest = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: web\ndata:\n  host: a\n  password: hunter2\n";
    let repo = repo!["web/web.yaml" => manifest];
    let patch = Live::new(manifest, "web")
        .try_fix(&repo, &[set("data.host", "b")])
        .unwrap();
    assert!(!patch.diff().contains("hunter"));
    assert_has(&patch.notes[0], "--unidiff-zero");
    repo.assert_applies(&patch, ".", &["--unidiff-zero"]);
}

#[test]
fn a_secret_is_located_but_never_patched() {
    let manifest = "apiVersion: v1\nkind: Secret\nmetadata:\n  name: web\n";
    let repo = repo!["web/web.yaml" => manifest];
    let live = Live::new(manifest, "web");
    assert_eq!(live.locate(&repo.checkouts(), ""), "web/web.yaml:1");
    assert!(matches!(
        live.try_fix(&repo, &[set("type", "Opaque")]),
        Err(SourceError::Secret(_))
    ));
}

#[test]
fn exactly_the_lines_with_secrets_are_found() {
    for text in [
        "kind: Secret\ndata:\n  a: HIDE\n  b: | # HIDE\n    HIDE\ntype: Opaque\n",
        "secretGenerator:\n- name: a\n  literals:\n  - a=HIDE\n- name: b\n",
        "- value: HIDE\n  name: API_TOKEN\n- name: HOME\n  value: /tmp\n",
        "- name: A\n  value: b\n- name: DB_PASSWORD\n  valueFrom:\n    secretKeyRef: {name: db, key: password}\n",
        "env: [{name: DB_PASSWORD, value: HIDE}]\nurl: postgres://u:HIDE@db\nb: c\n",
        "args:\n- --password\n- HIDE\n- --token=HIDE\n- -v\n",
        "apiKey: | # HIDE\n  HIDE\nsecretName: tls\nautomountServiceAccountToken: false\n",
        "password: '#HIDE'\npassword: a,HIDE\npassword: \"{HIDE\"\n\"password\": \"HIDE\",\n",
        "- name: DB_PASSWORD\n  # the old one\n  value: HIDE\n- value: a\n  name: B\n",
        "password:\n  \"HIDE\"\nimagePullSecrets:\n  - name: pull\n",
    ] {
        let expected: Vec<bool> = text.lines().map(|line| line.contains("HIDE")).collect();
        assert_eq!(secret_lines(text), expected, "{text}");
    }
}
