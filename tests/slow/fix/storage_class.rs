//! `fix` gives a StorageClass the reclaim policy Retain.

use serde_json::{Value, json};

use super::repository::Repository;
use crate::{
    common::{run::Run, skip::is_installed},
    support::charts::METADATA,
};

const OPTIONS: &str = "argocd.argoproj.io/sync-options";
const TEMPLATE: &str = "{{- range .Values.storageClasses }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
provisioner: csi.example
reclaimPolicy: {{ .reclaimPolicy | default \"Delete\" }}
metadata:
  name: {{ .name }}
  annotations: {{ .annotations | toJson }}
{{- end }}
";

fn class(mut metadata: Value) -> Value {
    metadata["name"] = "fast".into();
    json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": metadata, "provisioner": "csi.example"})
}

/// Fixes the class, and returns the first of the files as it is then.
fn fixed(files: &[(&str, &str)], mut live: Value) -> Option<(Value, Run)> {
    let repo = Repository::with_files(files)?;
    if live["reclaimPolicy"].is_null() {
        live["reclaimPolicy"] = "Delete".into();
    }
    repo.dump(&[&repo.application("storage", "storage", &[&live]), &live]);
    let run = repo.fix(&["sc/fast", "--write"]);
    Some((serde_saphyr::from_str(&repo.read(files[0].0)).unwrap(), run))
}

#[test]
fn a_manifest_gets_the_policy_and_no_sync_option() {
    let class = class(json!({"annotations": {OPTIONS: "Prune=false, Replace=false"}}));
    let text = serde_saphyr::to_string(&class).unwrap();
    let Some((file, run)) = fixed(&[("storage/class.yaml", &text)], class.clone()) else {
        return;
    };
    assert_eq!(file["reclaimPolicy"], "Retain", "{run:?}");
    assert_eq!(file["metadata"], class["metadata"]);
    assert!(
        run.stderr.contains("redbutton fix sc/fast --push"),
        "{run:?}"
    );
}

#[test]
fn helm_values_get_the_policy() {
    if !is_installed("helm") {
        return;
    }
    let files = [
        (
            "storage/values.yaml",
            "storageClasses:\n  - name: slow\n  - name: fast\n",
        ),
        ("storage/Chart.yaml", METADATA),
        ("storage/templates/all.yaml", TEMPLATE),
    ];
    let Some((values, run)) = fixed(&files, class(json!({}))) else {
        return;
    };
    assert_eq!(
        values["storageClasses"],
        json!([{"name": "slow"}, {"name": "fast", "reclaimPolicy": "Retain"}]),
        "{run:?}"
    );
}

#[test]
fn force_and_replace_are_taken_from_a_class_that_has_retain() {
    for (options, rest) in [
        ("Prune=false,Replace=true,Force=true", json!("Prune=false")),
        ("Replace=true,Force=true", Value::Null),
    ] {
        let mut class = class(json!({"annotations": {OPTIONS: options}}));
        class["reclaimPolicy"] = "Retain".into();
        let text = serde_saphyr::to_string(&class).unwrap();
        let Some((file, run)) = fixed(&[("storage/class.yaml", &text)], class) else {
            return;
        };
        assert_eq!(file["metadata"]["annotations"][OPTIONS], rest, "{run:?}");
        assert_eq!(file["reclaimPolicy"], "Retain");
    }
}

#[test]
fn the_class_of_an_operator_is_not_patched() {
    let class = class(json!({"labels": {"owned-by.topolvm.io/name": "disks"}}));
    let text = serde_saphyr::to_string(&class).unwrap();
    let Some((file, run)) = fixed(&[("storage/class.yaml", &text)], class.clone()) else {
        return;
    };
    assert_eq!(file, class);
    assert!(
        run.stderr
            .contains("an operator owns it (LVMCluster disks)"),
        "{run:?}"
    );
}

#[test]
fn a_class_of_lvm_storage_gets_a_copy_beside_its_lvm_cluster() {
    let lvm = json!({"apiVersion": "lvm.topolvm.io/v1alpha1", "kind": "LVMCluster", "metadata": {"name": "local", "namespace": "storage"}});
    let Some(repo) =
        Repository::with_files(&[("storage/lvm.yaml", &serde_saphyr::to_string(&lvm).unwrap())])
    else {
        return;
    };
    let mut live = class(json!({"labels": {"owned-by.topolvm.io/name": "local"}}));
    live["provisioner"] = "topolvm.io".into();
    live["parameters"] = json!({"topolvm.io/device-class": "fast"});
    repo.dump(&[
        &repo.application("storage", "storage", &[&lvm]),
        &lvm,
        &live,
    ]);
    let run = repo.fix(&["sc/fast", "--write"]);
    assert!(
        format!("{run:?}").contains("New PVCs must name fast-retain"),
        "{run:?}"
    );
    let file = repo.git(&["ls-files", "--others"]);
    live["metadata"] = json!({"name": "fast-retain"});
    live["reclaimPolicy"] = "Retain".into();
    assert_eq!(
        serde_saphyr::from_str::<Value>(&repo.read(file.trim())).unwrap(),
        live
    );
}
