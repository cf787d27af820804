//! While a PVC is being deleted and is not kept, a write reaches it unless it is known to stop no pod.
//! A patch is judged by its result.

use serde_json::json;

use super::{
    explain::Objects,
    stopping::{assert_loses_data, terminating, web},
};

const IN_SCOPE: [&str; 21] = [
    "oc rollout restart deploy -n db",
    "oc rollout restart deploy -n db -l app=web",
    "oc set env deploy --all -n db A=b",
    "oc scale rs --all -n db --replicas=0",
    "oc label pod web-1-a -n db app-",
    "oc annotate deploy web -n db reloader.example.org/now=1",
    "oc patch cm settings -n db -p {}",
    "oc patch widgets.example.org one -n db --type=merge -p {}",
    "oc edit pvc -n db",
    "kubectl debug web-1-a -n db --image=tools --copy-to=copy --replace -- true",
    "oc debug deploy/web -n db --keep-labels -- ls",
    "oc idle web -n db",
    "oc exec web-1-a -n db -- kill 1",
    "oc debug node/node -- chroot /host systemctl restart crio",
    "oc adm taint node node a=b:NoExecute",
    "oc adm taint node -l zone=a a=b:NoExecute",
    "oc rollout restart deploy -A",
    "helm rollback web -n db",
    "ssh core@node sudo systemctl restart crio",
    "echo web | xargs oc rollout restart deploy",
    "labctl tidy",
];

fn objects() -> Objects {
    let node = || json!({"metadata": {"labels": {"zone": "a"}}});
    web()
        .add("v1", "Node", "/node", node())
        .add("v1", "Node", "/other", json!({}))
}

fn with_policy(objects: Objects, policy: &str) -> Objects {
    objects.patch(
        "PersistentVolume",
        json!({"spec": {"persistentVolumeReclaimPolicy": policy}}),
    )
}

#[test]
fn every_write_in_its_scope_names_it_and_needs_the_override() {
    let at_risk = terminating(objects());
    for line in IN_SCOPE {
        assert_loses_data(&at_risk, line, true);
    }
}

#[test]
fn a_pvc_that_is_bound_or_kept_asks_for_nothing_more() {
    for safe in [objects(), with_policy(terminating(objects()), "Retain")] {
        for line in IN_SCOPE {
            assert_eq!(safe.explain(line)["override_required"], false, "{line}");
        }
    }
}

#[test]
fn a_write_elsewhere_or_one_that_stops_no_pod_does_not_reach_it() {
    let at_risk = terminating(objects());
    for line in [
        "oc rollout restart deploy -n shop",
        "oc adm taint node other a=b:NoExecute",
        "oc adm cordon node",
        "oc scale deploy/web -n db --replicas=2",
        "oc annotate deploy web -n db note=a",
        "oc create configmap more -n db",
        "oc delete route web -n db",
        "oc exec web-1-a -n db -- ls",
        "oc debug node/node -- chroot /host lsblk",
        "oc cp web-1-a:/srv/data/file copy -n db",
        r#"oc patch pv pv-data -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'"#,
    ] {
        assert_loses_data(&at_risk, line, false);
    }
}

#[test]
fn a_terminating_namespace_puts_a_bound_pvc_at_risk() {
    let deleted = json!({"metadata": {"deletionTimestamp": "2026-11-20T11:59:00Z"}});
    let objects = objects().add("v1", "Namespace", "/db", deleted);
    for line in [IN_SCOPE[0], "oc delete pod web-1-a -n db --force"] {
        assert_loses_data(&objects, line, true);
    }
}

#[test]
fn removing_the_finalizers_of_a_pvc_needs_the_override_in_every_spelling() {
    let finalizers = json!({"metadata": {"finalizers": ["kubernetes.io/pvc-protection"]}});
    let objects = terminating(web()).patch("PersistentVolumeClaim", finalizers);
    for (patch, is_lost) in [
        (r#"-p '{"metadata":{"finalizers":null}}'"#, true),
        (r#"--type=merge -p '{"metadata":{"finalizers":[]}}'"#, true),
        ("--type=merge -p 'metadata: {finalizers: []}'", true),
        (
            r#"--type=json -p '[{"op":"remove","path":"/metadata/finalizers/0"}]'"#,
            true,
        ),
        (
            r#"--type=json -p '[{"op":"move","from":"/metadata/finalizers","path":"/x"}]'"#,
            true,
        ),
        (
            r#"-p '{"metadata":{"$deleteFromPrimitiveList/finalizers":["kubernetes.io/pvc-protection"]}}'"#,
            true,
        ),
        (
            r#"-p '{"metadata":{"labels":{"finalizers":"none"}}}'"#,
            false,
        ),
    ] {
        assert_loses_data(
            &objects,
            &format!("oc patch pvc data -n db {patch}"),
            is_lost,
        );
    }
}

#[test]
fn the_policy_delete_on_a_released_pv_needs_the_override_in_every_spelling() {
    let released = json!({"spec": {"claimRef": {"namespace": "db", "name": "data", "uid": "former"}}, "status": {"phase": "Released"}});
    let objects = with_policy(web().without("PersistentVolumeClaim"), "Retain")
        .patch("PersistentVolume", released);
    let path = "/spec/persistentVolumeReclaimPolicy";
    for (patch, is_lost) in [
        (
            r#"-p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'"#.to_owned(),
            true,
        ),
        (
            r#"-p '{"spec":{"persistentVolumeReclaim\u0050olicy":"\u0044elete"}}'"#.into(),
            true,
        ),
        (
            format!(r#"--type=json -p '[{{"op":"replace","path":"{path}","value":"Delete"}}]'"#),
            true,
        ),
        (
            format!(r#"--type=json -p '[{{"op":"replace","path":"{path}","value":"Retain"}}]'"#),
            false,
        ),
        (
            r#"-p '{"metadata":{"labels":{"persistentVolumeReclaimPolicy":"Delete"}}}'"#.into(),
            false,
        ),
    ] {
        let explained = objects.explain(&format!("oc patch pv pv-data {patch}"));
        assert_eq!(
            explained["override_required"], is_lost,
            "{patch}: {explained}"
        );
    }
}
