//! `kubectl apply`, `replace`, `patch` and `edit` are judged by the fields that they may set.

use serde_json::{Value, json};

use super::{
    explain::Objects,
    object,
    reach::{application, assert_explained, volume},
};

/// The PVC `db/data`, which belongs to an Application that the ApplicationSet `apps` generates.
pub fn generated() -> Objects {
    let mut app = application(&json!({}), true);
    app["metadata"]["ownerReferences"] = json!([{"apiVersion": "argoproj.io/v1alpha1", "kind": "ApplicationSet", "name": "apps", "uid": "apps", "controller": true}]);
    let mut objects = volume();
    objects.0.push(app);
    objects
}

fn assert_reaches(objects: &Objects, command: &str, is_reached: bool) {
    let explained = objects.explain(command);
    let found = (
        explained["override_required"] == true,
        explained["volumes"][0]["pvc"] == "db/data",
    );
    assert_eq!(found, (is_reached, is_reached), "{command}: {explained}");
}

#[test]
fn a_file_is_judged_by_its_manifests() {
    let pvc = |meta: Value| {
        let mut pvc = object("v1", "PersistentVolumeClaim", ("db", "data"), json!({}));
        pvc["metadata"]["ownerReferences"] = meta;
        pvc
    };
    let mut unowned = pvc(Value::Null);
    unowned["metadata"] = json!({"namespace": "db", "name": "data"});
    let pruning = application(&json!({"automated": {"prune": true}}), true);
    let mut new = pruning.clone();
    new["metadata"]["name"] = "new".into();
    let set = ("argocd", "apps");
    let spec = json!({"spec": {"generators": []}});
    for (manifest, is_reached) in [
        (object("v1", "ConfigMap", ("db", "a"), json!({})), false),
        (unowned, false),
        (new, false),
        (application(&json!({}), true), false),
        (pvc(json!([{"kind": "Pod", "name": "gone"}])), true),
        (json!({"kind": "List", "items": [pruning]}), true),
        (
            object("argoproj.io/v1alpha1", "ApplicationSet", set, spec),
            true,
        ),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("manifest.yaml");
        std::fs::write(&file, manifest.to_string()).unwrap();
        for command in [
            format!("kubectl apply -f {}", folder.path().display()),
            format!("oc replace --filename={}", file.display()),
        ] {
            assert_reaches(&generated(), &command, is_reached);
        }
    }
}

#[test]
fn manifests_that_cannot_be_read_reach_every_pvc() {
    for command in [
        "kubectl apply -k overlay",
        "kubectl apply -f https://example.com/all.yaml",
        "kubectl apply -f -",
    ] {
        assert_reaches(&volume(), command, true);
    }
    assert_reaches(
        &volume(),
        "kubectl apply -k overlay --dry-run=server",
        false,
    );
    let needs_override = |line: &str| volume().explain(line)["override_required"] == true;
    assert!(needs_override("make all.yaml && kubectl apply -f all.yaml"));
    let document = |kind: &str, api: &str| {
        format!(
            "kubectl apply -f - <<EOF\napiVersion: {api}\nkind: {kind}\nmetadata: {{name: a}}\nspec: {{}}\nEOF"
        )
    };
    assert!(!needs_override(&document("Service", "v1")));
    assert!(needs_override(&document("StatefulSet", "apps/v1")));
}

#[test]
fn a_patch_is_judged_by_its_fields_and_an_edit_by_its_kind() {
    for (command, is_reached) in [
        (
            r#"patch pvc data -n db -p '{"metadata": {"labels": {"a": "b"}}}'"#,
            false,
        ),
        (
            r#"patch pvc data -n db -p '{"metadata": {"owner\u0052eferences": []}}'"#,
            true,
        ),
        (
            r#"patch ns db -p '[{"op": "add", "path": "/metadata/ownerReferences"}]'"#,
            true,
        ),
        (
            r#"patch appset apps -n argocd -p '{"spec": {"generators": []}}'"#,
            true,
        ),
        (
            r#"patch appset other -n argocd -p '{"spec": {"generators": []}}'"#,
            false,
        ),
        (
            r#"patch deploy web -n db -p '{"spec": {"replicas": 2}}'"#,
            false,
        ),
        ("edit pvc data -n db", false),
        ("edit application demo -n argocd", true),
        ("edit cm settings -n db", false),
        ("edit deploy web --context other", false),
    ] {
        assert_reaches(&generated(), &format!("kubectl {command}"), is_reached);
    }
    assert_reaches(&generated(), "argocd appset create set.yaml --upsert", true);
}

#[test]
fn removing_a_claim_ref_puts_the_data_at_risk_but_removing_its_uid_does_not() {
    let spec = json!({"persistentVolumeReclaimPolicy": "Retain", "claimRef": {"namespace": "db", "name": "old", "uid": "1"}});
    let objects = volume().patch(
        "PersistentVolume",
        json!({"spec": spec, "status": {"phase": "Released"}}),
    );
    for (patch, is_at_risk) in [
        (r#"'{"spec":{"claimRef":null}}'"#, true),
        (
            r#"'[{"op":"remove","path":"/spec/claimRef"}]' --type=json"#,
            true,
        ),
        (r#"'{"spec":{"claimRef":{"uid":null}}}'"#, false),
        (
            r#"'[{"op":"remove","path":"/spec/claimRef/uid"}]' --type=json"#,
            false,
        ),
    ] {
        let text = if is_at_risk {
            "volumes rebind pv-data"
        } else {
            ""
        };
        assert_explained(
            &objects,
            &format!("kubectl patch pv pv-data -p {patch}"),
            is_at_risk,
            text,
        );
    }
}

#[test]
fn an_autoscaler_reaches_the_pvcs_of_a_stateful_set_that_it_can_scale_down() {
    let spec = json!({"replicas": 3, "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]});
    let objects = Objects(super::claim("data-pg-2").into()).add(
        "apps/v1",
        "StatefulSet",
        "db/pg",
        json!({"spec": spec}),
    );
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("hpa.json");
    for (minimum, reached) in [(1, &["db/data-pg-2"][..]), (3, &[])] {
        let spec = json!({"scaleTargetRef": {"kind": "StatefulSet", "name": "pg"}, "minReplicas": minimum, "maxReplicas": 5});
        let hpa = object(
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            ("db", "pg"),
            json!({"spec": spec}),
        );
        std::fs::write(&file, hpa.to_string()).unwrap();
        for command in [
            format!("kubectl autoscale sts pg -n db --min={minimum} --max=5"),
            format!("kubectl autoscale --min {minimum} --max 5 sts/pg -n db"),
            format!("kubectl apply -f {}", file.display()),
        ] {
            assert_eq!(objects.deleted_by(&command), reached, "{command}");
        }
    }
}
