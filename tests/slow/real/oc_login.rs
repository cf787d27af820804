//! The real `oc` logs in from the console, in the user's own kubeconfig.

use std::{fs, path::Path};

use tokio::task::block_in_place;

use super::{
    cluster::{Cluster, assets, unavailable},
    populate,
};
use crate::{common::pty::Screen, support::wait::until};

/// A cluster that the kubeconfig is at, and the console is not. Nothing listens there.
const OTHER: &str = "current-context: other
clusters: [{name: other, cluster: {server: 'https://127.0.0.1:1'}}]
contexts: [{name: other, context: {cluster: other, user: reader}}]
";

fn run(screen: &mut Screen, line: &str) {
    screen.break_glass("a test");
    screen.send(&format!(":{line}\r"));
    screen.proceed();
}

fn all_files(folder: &Path) -> String {
    let files = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    files
        .filter_map(|file| fs::read_to_string(file).ok())
        .collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_token_renews_the_login_and_the_console_follows() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let Some(oc) = std::env::var_os("REDBUTTON_OC") else {
        return unavailable("REDBUTTON_OC does not name the program oc");
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    let home = tempfile::tempdir().unwrap();
    fs::create_dir(home.path().join("bin")).unwrap();
    std::os::unix::fs::symlink(oc, home.path().join("bin/oc")).unwrap();
    let own = home.path().join("kubeconfig");
    let other = home.path().join("other");
    let valid = fs::read_to_string(cluster.folder.path().join("kubeconfig")).unwrap();
    fs::write(
        &own,
        valid
            .replace("admin-token", "expired")
            .replace("current-context: admin\n", ""),
    )
    .unwrap();
    fs::write(&other, OTHER).unwrap();
    let both = std::env::join_paths([&own, &other]).unwrap();
    let saved = || fs::read_to_string(&own).unwrap();
    block_in_place(|| {
        let screen =
            &mut Screen::with_kubeconfig(&["--context", "admin"], home.path(), Some(both.as_ref()));
        screen.wait("log in again");
        run(screen, "oc login --token=admin-token");
        screen.wait("Logged into");
        screen.wait("return");
        screen.send("\r");
        screen.wait("library");
        screen.wait_absent("log in again");
        assert!(saved().contains("admin-token"));

        run(screen, "oc project media");
        until("the project is saved", || {
            saved().contains("current-context: media/")
        });
        screen.wait("media/127-0-0-1");
    });
    assert!(!all_files(&home.path().join("redbutton")).contains("admin-token"));
}
