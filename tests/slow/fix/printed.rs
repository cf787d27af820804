//! Printed patches, manifests and commands pass the masking unchanged, so that they can be used.

use serde_json::json;

use super::repository::Repository;
use crate::common::run::Run;

const VARIABLES: [&str; 3] = ["DB_PASSWORD", "DB1PASSWORD", "auth0ClientSecret"];

/// Runs a subcommand on a dump whose names all resemble those of secrets.
fn printed(repository: &Repository, args: &[&str]) -> String {
    let labels = json!({"app": "api-token"});
    let env = VARIABLES.map(|name| json!({"name": name, "value": "CANARYp1"}));
    let container = json!({"name": "password", "image": "vault-token:latest", "env": env});
    repository.dump(&[&json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": "api-token", "namespace": "external-secrets"},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
        },
    })]);
    let run = Run::of(
        repository
            .redbutton()
            .args(args)
            .arg("--dump")
            .arg(repository.path("dump")),
    );
    assert!(!run.stdout.is_empty(), "{run:#?}");
    assert!(
        !run.stdout.contains("***") && !run.stdout.contains("CANARY"),
        "{run:#?}"
    );
    run.stdout
}

#[test]
fn a_policy_patch_keeps_the_keys_that_it_refers_to() {
    let Some(repository) = Repository::with_files(&[("README.md", "\n")]) else {
        return;
    };
    for format in ["json", "markdown"] {
        let output = printed(&repository, &["policy", "-o", format]);
        for name in VARIABLES {
            assert!(output.contains(&format!("key: {name}")), "{output}");
        }
    }
}

#[test]
fn an_advised_manifest_has_no_mask() {
    let Some(repository) = Repository::with_files(&[("README.md", "\n")]) else {
        return;
    };
    for format in ["text", "json", "yaml"] {
        let subject = "deploy/external-secrets/api-token";
        let output = printed(
            &repository,
            &["advise", "scheduling", subject, "-o", format],
        );
        assert!(output.contains("api-token"), "{output}");
    }
}
