//! The role that `init --role` prints, and the settings that `init` offers, make `doctor` pass.

use redbutton::internal::domain::Kind;
use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets},
    redbutton, text,
};
use crate::common::pty::binary;

fn role() -> Value {
    let mut command = std::process::Command::new(binary());
    let output = command.args(["init", "--role"]).output().unwrap();
    serde_saphyr::from_str(&String::from_utf8(output.stdout).unwrap()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_passes_with_the_reader_role() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    cluster
        .define("argoproj.io", "v1alpha1", "Application")
        .await;
    cluster
        .create("/api/v1/nodes", json!({"metadata": {"name": "blade-1"}}))
        .await;
    let rbac = "/apis/rbac.authorization.k8s.io/v1";
    cluster
        .create(&format!("{rbac}/clusterroles"), role())
        .await;
    let binding = json!({
        "metadata": {"name": "redbutton-reader"},
        "roleRef": {"kind": "ClusterRole", "name": "redbutton-reader"},
        "subjects": [{"kind": "User", "name": "reader"}],
    });
    cluster
        .create(&format!("{rbac}/clusterrolebindings"), binding)
        .await;
    cluster.wait_for_list_permission("reader", "").await;
    let config = cluster.folder.path().join("config.toml");
    std::fs::write(
        &config,
        "[kube]\nno-kubelet-stats = true\nno-metrics = true\n",
    )
    .unwrap();

    let arguments = ["--config", config.to_str().unwrap(), "doctor"];
    let output = redbutton(&cluster, "reader", &arguments).await;
    assert_eq!(output.status.code(), Some(0), "{}", text(&output));
}

/// The test above has no OpenShift and few operators.
#[test]
fn the_reader_role_has_every_kind_that_is_watched() {
    let role = role();
    let names = |list: &Value| serde_json::from_value::<Vec<String>>(list.clone()).unwrap();
    let mut watched = Vec::new();
    for rule in role["rules"].as_array().unwrap() {
        if names(&rule["verbs"]) == ["get", "list", "watch"] {
            let group = &names(&rule["apiGroups"])[0];
            let resources = names(&rule["resources"]).into_iter();
            watched.extend(
                resources.map(|name| format!("{name}.{group}").trim_end_matches('.').to_owned()),
            );
        }
    }
    let kinds = Kind::ALL.iter().map(|kind| kind.plural_group());
    let of_olm =
        ["subscriptions", "installplans"].map(|name| format!("{name}.operators.coreos.com"));
    let kinds = kinds.chain(of_olm);
    let missing: Vec<_> = kinds.filter(|name| !watched.contains(name)).collect();
    // These are never watched.
    assert_eq!(missing, ["configmaps", "secrets"]);
}

/// A rule that follows a reference, or a runbook, names each kind that it needs.
#[test]
fn the_reader_role_has_every_kind_that_a_diagnosis_names() {
    let kinds = regex::Regex::new(
        r#"(?m)^applies = \[[^\]]*\]|\b(?:custom|list_of|list|is_listed)\(\s*"\w+""#,
    )
    .unwrap();
    let quoted = regex::Regex::new(r#""([A-Z]\w+)""#).unwrap();
    let role = role().to_string();
    let mut named = 0;
    let mut missing = std::collections::BTreeSet::new();
    for files in [
        "assets/runbooks/*.toml",
        "src/insight/diagnosis/**/*.rs",
        "src/insight/admission/**/*.rs",
    ] {
        for file in glob::glob(files).unwrap() {
            let text = std::fs::read_to_string(file.unwrap()).unwrap();
            for found in kinds
                .find_iter(&text)
                .flat_map(|place| quoted.captures_iter(place.as_str()))
            {
                named += 1;
                let kind = found[1].to_lowercase();
                let plurals = [
                    format!("{kind}s"),
                    format!("{kind}es"),
                    format!("{}ies", kind.trim_end_matches('y')),
                    kind,
                ];
                if !plurals
                    .iter()
                    .any(|plural| role.contains(&format!("\"{plural}\"")))
                {
                    missing.insert(found[1].to_owned());
                }
            }
        }
    }
    assert!(named > 50 && missing.is_empty(), "of {named}: {missing:?}");
}
