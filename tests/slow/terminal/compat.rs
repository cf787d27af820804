//! The remembered views and the records of kept volumes that a release wrote, in use on the lab.

use std::{fs, path::Path};

use serde_json::json;

use super::Session;
use crate::common::{pty::Screen, releases::file_of, world::World};

/// The first release that stored them.
const RELEASE: &str = "d292bc2b";
const PVS: &str = "/api/v1/persistentvolumes";

fn install(name: &str, folder: &Path) {
    let path = folder.join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::copy(file_of(RELEASE, name), path).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn stored_views_come_back_with_their_namespace_history_and_order() {
    let world = World::open().await;
    let home = world.folder.path();
    install("views.jsonl", &home.join("redbutton"));
    tokio::task::block_in_place(|| {
        let mut screen = Screen::with_kubeconfig(&[], home, Some(&home.join("kubeconfig")));
        screen.wait("╭ PVCs · 9 · only media");
        screen.send(":\u{1b}[A");
        screen.wait(":pvc -n media");
        drop(screen);
        fs::copy(
            file_of(RELEASE, "sorted-views.jsonl"),
            home.join("redbutton/views.jsonl"),
        )
        .unwrap();
        let mut screen = Screen::with_kubeconfig(&[], home, Some(&home.join("kubeconfig")));
        screen.wait("only media · by NAME ↓");
        screen.send(":pods\r");
        screen.wait("only media · by NAME ↑");
    });
}

#[test]
fn a_deleted_pv_comes_back_from_a_stored_journal_with_its_earlier_policy() {
    const PV: &str = "pvc-7ba095e1-ce6f-40f8-8e0f-000000000318";
    let session = Session::with_setup(
        |world| install("journal/journal.jsonl", world.folder.path()),
        "",
        &[],
    );
    let path = format!("{PVS}/{PV}");
    assert_eq!(session.get(&path), None);
    session.expect(&format!("volumes rebind {PV} --to homer/media"), true, &[]);
    assert_eq!(session.volume_of("homer/media", ""), PV);

    let pv = session.get(&path).unwrap();
    let csi = json!({"driver": "org.democratic-csi.truenas-iscsi", "volumeHandle": PV});
    assert_eq!(pv["spec"]["csi"], csi);
    assert_eq!(pv["spec"]["capacity"]["storage"], "10Gi");
    assert_eq!(pv["spec"]["persistentVolumeReclaimPolicy"], "Retain");

    session.expect("volumes unkeep", true, &[]);
    let pv = session.get(&path).unwrap();
    assert_eq!(pv["spec"]["persistentVolumeReclaimPolicy"], "Delete");
    assert_eq!(session.verify_journal().0, 0);
}
