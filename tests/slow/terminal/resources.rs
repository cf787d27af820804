//! Tables of any kind, against the lab.

use std::time::{Duration, Instant};

use serde_json::json;
use tokio::task::block_in_place;

use crate::{
    common::{
        lines::flat,
        pty::{ESC, Screen},
        world::World,
    },
    support::console::TIMEOUT,
};

const CONFIG_MAPS: &str = "/api/v1/namespaces/media/configmaps";

fn console(world: &World, context: &str) -> Screen {
    let folder = world.folder.path();
    let arguments = ["--context", context];
    let mut screen = Screen::with_kubeconfig(&arguments, folder, Some(&folder.join("kubeconfig")));
    block_in_place(|| screen.wait(&format!("lab-{context}")));
    screen
}

fn open(screen: &mut Screen, keys: &str, expected: &str) {
    screen.send(keys);
    block_in_place(|| screen.wait_until(expected, |text| flat(text).contains(expected)));
}

async fn wait_for_watches(world: &World, count: i64) {
    let deadline = Instant::now() + TIMEOUT;
    while world.get("/lab/watches").await.unwrap()["configmaps"] != count {
        assert!(Instant::now() < deadline, "there are not {count} watches");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kind_is_watched_only_while_it_is_on_screen() {
    let world = World::open().await;
    let mut screen = console(&world, "admin");
    for leave in [":pods\r", ESC, ":ctx norights\r"] {
        open(&mut screen, "2", "incidents ·");
        open(&mut screen, ":cm -n media\r", "configmaps · 2");
        wait_for_watches(&world, 1).await;
        screen.send(leave);
        wait_for_watches(&world, 0).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_is_stale_during_an_outage_and_current_after_it() {
    let world = World::open().await;
    let mut screen = console(&world, "admin");
    let create = async |name: &str| {
        let object = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}});
        world.create(CONFIG_MAPS, object).await;
    };
    open(&mut screen, ":cm -n media\r", "configmaps · 2");
    create("before").await;
    open(&mut screen, "", "configmaps · 3");
    world.outage("POST", "/500?seconds=600").await;
    open(&mut screen, "", "? Not updated");
    assert!(screen.text().contains("before"));
    world.outage("DELETE", "").await;
    world.control("POST", "compact").await;
    create("after").await;
    open(&mut screen, "", "configmaps · 4");
    block_in_place(|| screen.wait_absent("Not updated"));
}

#[tokio::test(flavor = "multi_thread")]
async fn kinds_outside_the_inventory_have_details_yaml_and_a_diagnosis() {
    let world = World::open().await;
    let mut screen = console(&world, "admin");
    open(&mut screen, ":projects\r", "listed every 10 s");
    open(&mut screen, ":crd backups.velero\r", "· 2 of");
    open(&mut screen, "", "Established True InitialNamesAccepted");
    open(&mut screen, "y", "shortNames:");
    open(&mut screen, ":crd backups.velero\r", "· 2 of");
    open(&mut screen, "d", "Checks");
    open(&mut screen, ":secret -n media\r", "sonarr-api Opaque 1");
    open(&mut screen, "y", "api-key: (not shown)");
    open(&mut screen, ":nosuch\r", "the server has no such resource");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_of_one_namespace_is_told_how_to_get_there() {
    let world = World::open().await;
    let mut screen = console(&world, "nsviewer");
    open(
        &mut screen,
        ":cm\r",
        "cannot list configmaps at cluster scope",
    );
    assert!(flat(&screen.text()).contains("type :cm -n media"));
    open(&mut screen, ":cm -n media\r", "sonarr-settings");
    open(
        &mut screen,
        ":secret\r",
        "cannot list secrets in namespace media",
    );
}
