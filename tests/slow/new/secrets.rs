//! Tests that `--secret` fits the checkout's controller and stores, and that its steps fail safely.

use std::{fs, os::unix::fs::PermissionsExt, process::Command};

use serde_json::json;

use super::{Home, WIKI, application};
use crate::common::system::search_path;

const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

fn sealed_app(home: &Home, options: &str) -> String {
    home.output(&format!(
        "new app wiki --secret WORD --sealed {WIKI} {options}"
    ))
    .1
}

fn service(name: &str) -> String {
    format!(
        "---\n{{apiVersion: v1, kind: Service, metadata: {{name: {name}, namespace: keys}}, spec: {{selector: {{app: a}}}}}}\n"
    )
}

fn controller() -> String {
    let pod = "{metadata: {labels: {app: a}}, spec: {containers: [{name: a, image: 'r.example/sealed-secrets-controller:1'}]}}";
    service("locker-metrics")
        + &service("locker")
        + &format!(
            "---\n{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: a, namespace: keys}}, spec: {{template: {pod}}}}}\n"
        )
}

fn chart(helm: &str) -> String {
    let source =
        format!("{{repoURL: 'https://charts.example', chart: sealed-secrets, helm: {{{helm}}}}}");
    application("keys", "x", "").replace(
        "{repoURL: 'https://git.example/home.git', path: x}",
        &source,
    )
}

#[test]
fn kubeseal_is_led_to_the_controller_in_the_checkout() {
    let local = application("keys", "keys", "");
    let umbrella = "{apiVersion: v2, name: all, dependencies: [{name: sealed-secrets}]}";
    let remote = "{namespace: keys, resources: ['https://git.example/sealed-secrets/releases/download/v1/controller.yaml']}";
    let cases: [(&[(&str, &str)], &str); 9] = [
        (&[("a.yaml", &controller())], "locker"),
        (
            &[(
                "a.yaml",
                &(service("sealed-secrets-web") + &service("sealed-secrets")),
            )],
            "sealed-secrets",
        ),
        (&[("a.yaml", &chart(""))], "keys-sealed-secrets"),
        (
            &[("a.yaml", &chart("releaseName: sealed-secrets"))],
            "sealed-secrets",
        ),
        (
            &[("a.yaml", &chart("values: 'fullnameOverride: locker'"))],
            "locker",
        ),
        (
            &[
                ("a.yaml", &chart("valueFiles: [$git/v.yaml]")),
                ("v.yaml", "fullnameOverride: locker"),
            ],
            "locker",
        ),
        (
            &[
                ("a.yaml", &local),
                ("keys/Chart.yaml", umbrella),
                ("keys/values.yaml", "sealed-secrets: {nameOverride: b}"),
            ],
            "keys-b",
        ),
        (
            &[
                ("a.yaml", &local),
                (
                    "keys/kustomization.yaml",
                    "helmCharts: [{name: sealed-secrets, releaseName: b}]",
                ),
            ],
            "b-sealed-secrets",
        ),
        (
            &[("a.yaml", &local), ("keys/kustomization.yaml", remote)],
            "sealed-secrets-controller",
        ),
    ];
    for (files, name) in cases {
        let text = sealed_app(&Home::with_files(files), "");
        let command =
            format!("kubeseal --controller-namespace keys --controller-name {name} --format");
        assert!(text.contains(&command), "{files:?}: {text}");
    }
    let text = sealed_app(
        &Home::with_files(&[("a.yaml", &service("sealed-secrets-web"))]),
        "",
    );
    assert!(
        text.contains("No Sealed Secrets controller was found")
            && text.contains("| kubeseal --format"),
        "{text}"
    );
}

#[test]
fn the_cluster_outranks_a_chart() {
    let home = Home::with_files(&[("a.yaml", &chart("")), ("../live/all.yaml", &controller())]);
    let text = sealed_app(&home, "--dump ../live");
    assert!(text.contains("--controller-name locker --format"), "{text}");
}

#[test]
fn only_a_certificate_for_sealing_is_given_to_kubeseal() {
    let key = CERTIFICATE.replace("CERTIFICATE", "PRIVATE KEY");
    for (file, contents, is_used) in [
        ("pub-sealed-secrets.pem", CERTIFICATE, true),
        ("infra/sealed-secrets/public.crt", CERTIFICATE, true),
        ("infra/sealed-secrets/ca.crt", CERTIFICATE, false),
        ("sealed-secrets.pem", &key, false),
    ] {
        let text = sealed_app(&Home::with_files(&[(file, contents)]), "");
        assert_eq!(
            text.contains(&format!("kubeseal --cert {file} ")),
            is_used,
            "{text}"
        );
    }
}

#[test]
fn a_failed_step_changes_no_file() {
    for shell in ["sh", "bash"] {
        let home = Home::new();
        let text = sealed_app(&home, "");
        let steps: Vec<&str> = text
            .lines()
            .filter(|line| line.contains("sealed-wiki-secret.yaml"))
            .collect();
        let tools = home.checkout().with_file_name("bin");
        fs::create_dir(&tools).unwrap();
        let run = |kubectl: &str, kubeseal: &str, value: &str| {
            for (name, script) in [("kubectl", kubectl), ("kubeseal", kubeseal)] {
                fs::write(tools.join(name), format!("#!/bin/sh\n{script}\n")).unwrap();
                fs::set_permissions(tools.join(name), fs::Permissions::from_mode(0o755)).unwrap();
            }
            let script = format!("PATH={}:$PATH\n{}", tools.display(), steps.join("\n"));
            let mut command = Command::new(shell);
            command
                .args(["-c", &script])
                .env_clear()
                .env("PATH", search_path())
                .env("WORD", value);
            command
                .current_dir(home.checkout())
                .output()
                .unwrap()
                .status
                .success()
        };
        let assert_harmless = || {
            let before = home.tree();
            run("echo half; exit 1", "echo other", "a");
            run("echo plain", "echo half; exit 1", "a");
            run("echo plain", "true", "a");
            run("echo plain", "echo other", "");
            assert_eq!(home.tree(), before, "{shell}");
        };
        assert_harmless();
        for _ in 0..2 {
            assert!(
                run("echo plain", "sed 's/plain/kind: SealedSecret/'", "a"),
                "{text}"
            );
        }
        assert_eq!(
            home.object("apps/wiki/base/sealed-wiki-secret.yaml")["kind"],
            "SealedSecret"
        );
        let listed = home.object("apps/wiki/base/kustomization.yaml")["resources"].to_string();
        assert_eq!(listed.matches("sealed-wiki-secret.yaml").count(), 1);
        assert_harmless();
    }
}

fn store(name: &str, provider: &str) -> String {
    format!(
        "---\n{{apiVersion: external-secrets.io/v1, kind: ClusterSecretStore, metadata: {{name: {name}}}, spec: {{provider: {{{provider}}}}}}}\n"
    )
}

fn webhook(path: &str) -> String {
    format!(
        "webhook: {{url: 'http://bw/{{{{ .remoteRef.key }}}}', result: {{jsonPath: '$.data.{path}'}}}}"
    )
}

#[test]
fn an_external_secret_fits_its_store() {
    let neighbour = "---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: db, namespace: mail}
spec:
  secretStoreRef: {kind: ClusterSecretStore, name: box}
  data: [{secretKey: password, remoteRef: {key: shared, property: password}}]
";
    let by_field = json!({"key": "wiki", "property": "DB_PASS"});
    for (provider, expected, step) in [
        (
            webhook("login.{{ .remoteRef.property }}"),
            json!({"key": "WIKI_DB_PASS", "property": "password"}),
            "the login item WIKI_DB_PASS, whose password is",
        ),
        (
            webhook("login.password"),
            json!({"key": "WIKI_DB_PASS"}),
            "the login item WIKI_DB_PASS",
        ),
        (
            webhook("notes"),
            json!({"key": "WIKI_DB_PASS"}),
            "the item WIKI_DB_PASS, whose notes",
        ),
        (
            webhook(r#"fields[?@.name=="{{ .remoteRef.property }}"].value"#),
            by_field.clone(),
            "the item wiki, whose custom field DB_PASS",
        ),
        (
            "vault: {}".into(),
            by_field,
            "the item wiki, whose field DB_PASS",
        ),
        (
            "onepasswordSDK: {}".into(),
            json!({"key": "wiki/DB_PASS"}),
            "the item wiki/DB_PASS",
        ),
    ] {
        for others in ["", neighbour] {
            let home = Home::with_files(&[("box.yaml", &(store("box", &provider) + others))]);
            let text = home.run(&format!(
                "new app wiki --secret DB_PASS --secret TOKEN {WIKI}"
            ));
            let secret = home.object("apps/wiki/base/externalsecret.yaml");
            assert_eq!(
                secret["spec"]["data"][0]["remoteRef"], expected,
                "{provider}{others}"
            );
            assert_ne!(secret["spec"]["data"][1]["remoteRef"], expected);
            let (_, steps) = text.split_once("Next steps").unwrap();
            assert!(
                steps.contains(step) && steps.contains("the value of TOKEN"),
                "{text}"
            );
        }
    }
}

#[test]
fn among_several_stores_the_one_for_passwords_is_chosen() {
    let others = store("notes", &webhook("notes")) + &store("cloud", "azurekv: {}");
    let login = store("login", &webhook("login.{{ .remoteRef.property }}"));
    let command = format!("new app wiki --secret DB_PASS {WIKI}");
    let text = Home::with_files(&[("a.yaml", &(others.clone() + &login))]).said(&command);
    assert!(
        text.contains("For ClusterSecretStore login, create"),
        "{text}"
    );
    let text = Home::with_files(&[("a.yaml", &others)]).said(&command);
    assert!(
        text.contains("--secret-store chooses one of notes, cloud") && text.contains("kubeseal"),
        "{text}"
    );
    let text =
        Home::with_files(&[("a.yaml", &others)]).said(&format!("{command} --secret-store cloud"));
    assert!(text.contains("the item WIKI-DB-PASS"), "{text}");
}
