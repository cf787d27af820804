//! Backing up and restoring with a real Velero. `.ci/node/velero/run` starts it in a cluster of its own.

mod gitops;
mod guard;
mod loss;

use std::{
    fs,
    path::{Path, PathBuf},
};

use serde_json::{Value, json};

use super::{Namespace, Node, eventually, text, with_whole_node};
use crate::common::{lines::flat, pty::binary, skip::skip};

const BACK_UP: &str = "\u{e}";

/// Adds an empty volume, as a provisioner would, and returns its folder. Velero copies no files from
/// the host-path volumes that the node provisions by itself.
fn add_volume(node: &Node, name: &str) -> PathBuf {
    let folder = node.home.path().join(name);
    fs::create_dir(&folder).unwrap();
    let on_node = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": ["node1"]});
    let spec = json!({
        "storageClassName": "by-hand",
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "64Mi"},
        "persistentVolumeReclaimPolicy": "Delete",
        "local": {"path": folder},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
    });
    let pv = json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": spec});
    let file = folder.with_extension("json");
    fs::write(&file, pv.to_string()).unwrap();
    node.kubectl(&["create", "-f", file.to_str().unwrap()]);
    folder
}

fn checksum(namespace: &Namespace<'_>) -> String {
    namespace.kubectl(&["exec", "deploy/ledger", "--", "sha256sum", "/data/book"])
}

/// Deletes a namespace from the console, by way of "back up now".
fn back_up_and_delete(node: &Node, name: &str) {
    let mut screen = node.console(&["-A"]);
    screen.break_glass("a test");
    screen.row("pvc", "data");
    screen.send(&format!(":kubectl delete ns {name}\r"));
    screen.wait("ctrl-n to back up now");
    screen.send(BACK_UP);
    screen.wait("▶ Velero Backup");
    screen.send("\r");
    let whole = format!("holds the whole namespace {name}, because it is being deleted");
    screen.wait_in_dialog(&whole);
    screen.proceed();
    screen.wait_in_dialog("has a backup from");
    assert!(!screen.text().contains("lose the data"));
    screen.proceed();
    eventually(
        || match node.kubectl(&["get", "ns", name, "--ignore-not-found"]) {
            left if left.is_empty() => Ok(()),
            left => Err(left),
        },
    );
}

/// Runs `volumes restore`, and returns whether it succeeded and what it printed.
fn restore(node: &Node, pvc: &str, options: &[&str]) -> (bool, String) {
    let arguments = [&["volumes", "restore", pvc, "--yes"], options].concat();
    let output = node.run(binary(), &arguments);
    (output.status.success(), flat(&text(&output)))
}

fn first_cause(node: &Node, arguments: &[&str]) -> Value {
    let output = node.run(binary(), &[arguments, &["-o", "json"]].concat());
    let diagnosis: Value = serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|err| panic!("{err}: {}", text(&output)));
    assert_eq!(diagnosis["fault"], true, "{diagnosis:#}");
    diagnosis["causes"][0]["id"].clone()
}

fn a_lost_repository_is_diagnosed(node: &Node, bucket: &Path, name: &str) {
    fs::remove_dir_all(bucket.join("kopia").join(name)).unwrap();
    add_volume(node, "fourth");
    let (is_done, printed) = restore(node, &format!("{name}/data"), &["--as", "trial"]);
    assert!(
        !is_done && printed.contains("repository not initialized"),
        "{printed}"
    );
    let (_, advice) = printed.rsplit_once("`redbutton diagnose ").unwrap();
    let (failed, _) = advice.split_once('`').unwrap();
    let pod = node.kubectl(&["-n", "trial", "get", "pods", "-o", "name"]);
    let capture = node.home.path().join("capture");
    let capture = capture.to_str().unwrap();
    let output = node.run(binary(), &["capture", capture]);
    assert!(output.status.success(), "{}", text(&output));
    for source in [&[][..], &["--dump", capture]] {
        for subject in [
            &["diagnose", failed][..],
            &["-n", "trial", "diagnose", pod.trim()],
        ] {
            let cause = first_cause(node, &[source, subject].concat());
            assert_eq!(cause, "velero-repository-missing", "{source:?} {subject:?}");
        }
    }
}

#[test]
fn a_deleted_namespace_is_restored_with_the_same_bytes() {
    with_whole_node(|node| {
        let Some(bucket) = std::env::var_os("REDBUTTON_NODE_BUCKET") else {
            return skip("there is no real Velero; .ci/node/velero/run starts one");
        };
        let first = add_volume(node, "first");
        let namespace = node.deploy("ledger").ready();
        let name = &namespace.name;
        let pvc = format!("{}/data", namespace.name);
        let bytes: Vec<u8> = std::iter::repeat_with(|| fastrand::u8(..))
            .take(300_000)
            .collect();
        fs::write(first.join("book"), &bytes).unwrap();
        let before = checksum(&namespace);

        back_up_and_delete(node, name);
        node.kubectl(&["delete", "pv", "first"]);
        fs::remove_dir_all(first).unwrap();

        let second = add_volume(node, "second");
        let (is_done, printed) = restore(node, &pvc, &[]);
        assert!(is_done && printed.contains("1 pod Ready"), "{printed}");
        assert!(printed.contains("later writes are not in it"), "{printed}");
        let namespace = namespace.ready();
        assert_eq!(checksum(&namespace), before);

        // What is written now survives both --yes, which replaces no PVC, and a restore beside it.
        fs::write(second.join("book"), "later").unwrap();
        let (is_done, printed) = restore(node, &pvc, &[]);
        assert!(!is_done && printed.contains("is kept first"), "{printed}");
        let third = add_volume(node, "third");
        let (is_done, printed) = restore(node, &pvc, &["--beside"]);
        assert!(
            is_done && printed.contains("of the idle pod ledger-"),
            "{printed}"
        );
        assert!(fs::read(third.join("book")).unwrap() == bytes);
        assert_eq!(fs::read_to_string(second.join("book")).unwrap(), "later");
        let beside = format!("{}-restored", namespace.name);
        assert_eq!(
            node.kubectl(&["-n", &beside, "get", "deploy", "-o", "name"]),
            ""
        );

        let copies = node.kubectl(&[
            "-n",
            &beside,
            "get",
            "pvc,cm",
            "-o",
            "jsonpath={..labels} {..argocd\\.argoproj\\.io/tracking-id}",
        ]);
        assert!(
            copies.contains("velero.io") && !copies.contains("tracked"),
            "{copies}"
        );

        a_lost_repository_is_diagnosed(node, Path::new(&bucket), &namespace.name);
    });
}
