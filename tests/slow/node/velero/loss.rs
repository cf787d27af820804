//! The real Velero has backed up a volume, and then the empty one that took its place.

use std::fs;

use super::{add_volume, checksum};
use crate::{
    common::{lines::flat, skip::skip},
    node::{
        eventually, text,
        volumes::{stage::Stage, user::User},
        with_whole_node,
    },
};

#[test]
fn a_restore_after_a_loss_ends_with_the_data_from_before_it() {
    with_whole_node(|node| {
        if std::env::var_os("REDBUTTON_NODE_BUCKET").is_none() {
            return skip("there is no real Velero; .ci/node/velero/run starts one");
        }
        let stage = &Stage::new(node);
        let lost = add_volume(node, "loss-first");
        let shop = node.deploy("ledger").ready();
        let name = &shop.name.clone();
        let back_up = |suffix| {
            stage.run(&format!("velero backup create {name}-{suffix} --include-namespaces {name} --default-volumes-to-fs-backup --wait"));
        };
        let bytes: Vec<u8> = (0..300_000).map(|_| fastrand::u8(..)).collect();
        fs::write(lost.join("book"), bytes).unwrap();
        let expected = checksum(&shop);
        back_up("before");
        shop.redbutton(&["volumes"]);

        shop.kubectl(&["delete", "deploy/ledger", "pvc/data"]);
        node.kubectl(&["delete", "pv", "loss-first"]);
        fs::remove_dir_all(lost).unwrap();
        let empty = add_volume(node, "loss-second");
        shop.apply("ledger");
        let shop = shop.ready();
        fs::write(empty.join("book"), "new").unwrap();
        back_up("nightly");

        let diagnosis = flat(&text(&shop.redbutton(&["diagnose", "pvc/data"])));
        let step = format!("redbutton volumes restore {name}/data --backup {name}-before");
        assert!(diagnosis.contains(&step), "{diagnosis}");

        add_volume(node, "loss-third");
        User(stage).shell(&["volumes", "restore", &format!("{name}/data")]);
        eventually(|| {
            let read = [
                "exec",
                "-n",
                name,
                "deploy/ledger",
                "--",
                "sha256sum",
                "/data/book",
            ];
            let read = text(&node.run("kubectl", &read));
            (read == expected).then_some(()).ok_or(read)
        });
        assert_eq!(fs::read_to_string(empty.join("book")).unwrap(), "new");
    });
}
