//! The real Velero under the guard, while a console keeps each new volume.

use std::fs;

use serde_json::{Value, json};

use super::{add_volume, checksum};
use crate::{
    common::{pty::binary, skip::skip},
    node::{
        Namespace, Node, eventually,
        volumes::{stage::Stage, user::User},
        with_whole_node,
    },
};

/// Takes the guard away when it is dropped, because the other tests share the cluster.
struct Guarded<'a>(&'a Node);

impl Drop for Guarded<'_> {
    fn drop(&mut self) {
        let kinds = "validatingadmissionpolicybindings,validatingadmissionpolicies";
        self.0.run("kubectl", &["delete", kinds, "--all"]);
    }
}

fn until_kept(stage: &Stage<'_>, pv: &str) {
    eventually(
        || match stage.pv(pv)["spec"]["persistentVolumeReclaimPolicy"].take() {
            policy if policy == "Retain" => Ok(()),
            policy => Err(format!("PV {pv} has {policy}")),
        },
    );
}

/// At its end, Velero sets the policy that the original had: Delete, on a PV that was kept meanwhile.
fn restore_without_the_program(stage: &Stage<'_>, original: &str, expected: &str) {
    add_volume(stage.node, "guarded-own");
    let name = format!("{original}-own");
    stage.run(&format!("velero restore create {name} --from-backup {original} --namespace-mappings {original}:{name} --wait"));
    let restore = stage.get("velero", &format!("restores.velero.io/{name}"));
    assert_eq!(restore["status"]["phase"], "Completed", "{restore:#}");
    let node = stage.node;
    assert_eq!(checksum(&Namespace { node, name }.ready()), expected);
    until_kept(stage, "guarded-own");
}

fn restore_beside(stage: &Stage<'_>, original: &str, expected: &str) {
    add_volume(stage.node, "guarded-beside");
    User(stage).shell(&[
        "volumes",
        "restore",
        &format!("{original}/data"),
        "--beside",
    ]);
    let copy = Namespace {
        node: stage.node,
        name: format!("{original}-restored"),
    };
    let pods = stage.get(&copy.name, "pods")["items"].take();
    let [pod] = pods.as_array().unwrap().as_slice() else {
        panic!("{pods:#}");
    };
    let names = |list: &str| {
        let containers = pod["spec"][list].as_array().unwrap().iter();
        Value::from_iter(containers.map(|it| it["name"].clone()))
    };
    assert_eq!(names("initContainers"), json!(["restore-wait"]));
    assert_eq!(names("containers"), json!(["idle"]));
    let name = pod["metadata"]["name"].as_str().unwrap();
    let read = copy.kubectl(&["exec", name, "--", "sha256sum", "/restores/data/book"]);
    assert_eq!(read.replace("/restores", ""), expected);
    until_kept(stage, "guarded-beside");
}

fn restore_in_place(stage: &Stage<'_>, original: &Namespace<'_>, expected: &str) {
    add_volume(stage.node, "guarded-copy");
    let staging = format!("{}-restoring", original.name);
    let output = User(stage).shell(&["volumes", "restore", &format!("{}/data", original.name)]);
    assert!(!output.contains("is left"), "{output}");
    eventually(|| {
        let read = [
            "exec",
            "-n",
            &original.name,
            "deploy/ledger",
            "--",
            "sha256sum",
            "/data/book",
        ];
        let read = stage.node.run("kubectl", &read).stdout;
        (read == expected.as_bytes())
            .then_some(())
            .ok_or(String::from_utf8_lossy(&read).into_owned())
    });
    // The empty twin of the other PVC goes with the temporary namespace.
    eventually(|| {
        let left = stage.run("kubectl get ns,pv");
        (!left.contains(&staging)).then_some(()).ok_or(left)
    });
    until_kept(stage, "guarded-copy");
}

#[test]
fn velero_backs_up_and_restores_under_the_guard() {
    with_whole_node(|node| {
        if std::env::var_os("REDBUTTON_NODE_BUCKET").is_none() {
            return skip("there is no real Velero; .ci/node/velero/run starts one");
        }
        let stage = &Stage::new(node);
        let _guarded = Guarded(node);
        let applied = node.run(binary(), &["volumes", "guard", "--yes"]);
        assert!(applied.status.success(), "{applied:?}");

        let folder = add_volume(node, "guarded");
        let original = node.deploy("ledger").ready();
        let name = &original.name;
        stage.apply(name, &[stage.pvc("scratch")]);
        stage.in_phase(name, "pvc/scratch", "Bound");
        let bytes: Vec<u8> = (0..300_000).map(|_| fastrand::u8(..)).collect();
        fs::write(folder.join("book"), bytes).unwrap();
        let expected = &checksum(&original);
        let deletion = node.run(
            "kubectl",
            &["delete", "-n", name, "pvc/data", "--dry-run=server"],
        );
        let refusal = String::from_utf8_lossy(&deletion.stderr);
        assert!(refusal.contains("redbutton volumes keep"), "{deletion:?}");

        stage.run(&format!("velero backup create {name} --include-namespaces {name} --default-volumes-to-fs-backup --wait"));
        fs::write(folder.join("book"), "damaged").unwrap();

        let _console = node.console(&["-A"]);
        until_kept(stage, "guarded");
        restore_without_the_program(stage, name, expected);
        restore_beside(stage, name, expected);
        restore_in_place(stage, &original, expected);
        assert_eq!(fs::read_to_string(folder.join("book")).unwrap(), "damaged");
    });
}
