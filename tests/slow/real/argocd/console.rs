//! The console and `redbutton run` in a terminal, with the real `argocd` command.

use std::os::unix::fs::PermissionsExt;

use tokio::task::block_in_place;

use super::{
    app::{PVC_FILE, TestApp},
    server::ArgoCd,
};
use crate::common::{
    lines::flat,
    pty::{ESC, Screen},
};

#[tokio::test(flavor = "multi_thread")]
async fn dialogs_in_a_terminal() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    for (name, with_api) in [("with-api", true), ("kube-only", false)] {
        let home = home(&argo, with_api);
        let app = TestApp::create(&argo, name).await;
        the_console_syncs_what_it_showed(&argo, home.path(), &app).await;
        let app = TestApp::with_two_sources(&argo, &format!("typed-{}", &name[..4])).await;
        a_typed_sync_applies_what_was_shown(&argo, home.path(), &app).await;
        if with_api {
            a_login_to_another_argo_cd_needs_the_override(&argo, home.path(), &app);
        }
    }
}

/// A home folder with the configuration, and an `argocd` that is logged in.
pub(super) fn home(argo: &ArgoCd, with_api: bool) -> tempfile::TempDir {
    let home = tempfile::tempdir().unwrap();
    let token = argo.token_file();
    let ca = argo.ca_file();
    let config = if with_api {
        argo.account()
    } else {
        String::new()
    };
    let script = format!(
        "#!/bin/sh\nARGOCD_AUTH_TOKEN=$(cat {token:?}) exec {:?} --server localhost:{} --server-crt {ca:?} \"$@\"\n",
        argo.assets.join("argocd"),
        argo.port
    );
    for (file, text) in [("redbutton/config.toml", config), ("bin/argocd", script)] {
        let path = home.path().join(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, text).unwrap();
        std::fs::set_permissions(path, PermissionsExt::from_mode(0o700)).unwrap();
    }
    home
}

pub(super) fn start(argo: &ArgoCd, home: &std::path::Path, arguments: &[&str]) -> Screen {
    let kubeconfig = argo.cluster.folder.path().join("kubeconfig");
    Screen::with_kubeconfig(arguments, home, Some(&kubeconfig))
}

fn open_prune_dialog(screen: &mut Screen, app: &TestApp<'_>) {
    screen.row("apps", &app.name);
    screen.choose("sync …");
    screen.wait("enter review");
    screen.send("p\r");
    screen.wait("Proceed?");
}

async fn the_console_syncs_what_it_showed(
    argo: &ArgoCd,
    home: &std::path::Path,
    app: &TestApp<'_>,
) {
    let mut screen = start(argo, home, &["overview"]);
    let before = app.protected_fields().await;
    block_in_place(|| {
        screen.wait(" apps");
        screen.break_glass("a test");
        app.push_removal(PVC_FILE);
        open_prune_dialog(&mut screen, app);
        screen.wait("PVC data");
        screen.wait(&format!("lose the data of {}", app.name));
        screen.send(ESC);
        screen.wait("cancelled");
    });
    assert_eq!(app.protected_fields().await, before);

    block_in_place(|| {
        app.push(PVC_FILE, &app.pvc_manifest());
        app.push_removal("storage/keep.json");
        open_prune_dialog(&mut screen, app);
        screen.wait("ConfigMap keep");
        assert!(!screen.text().contains("lose the data"));
        app.push_removal(PVC_FILE);
        screen.proceed();
        screen.wait_tray("1 pruned");
    });
    assert_eq!(app.live("configmaps", "keep").await, None);
    assert!(app.has_pvc().await);
}

async fn a_typed_sync_applies_what_was_shown(
    argo: &ArgoCd,
    home: &std::path::Path,
    app: &TestApp<'_>,
) {
    app.push_removal("storage/keep.json");
    let line = format!("argocd app sync {} --prune", app.name);
    let mut screen = start(argo, home, &["run", "--", &line]);
    block_in_place(|| {
        screen.wait("anything else to cancel");
        let shown = flat(&screen.text());
        assert!(shown.contains("ConfigMap keep"), "{shown}");
        app.push_removal(PVC_FILE);
        screen.send(&format!("{}\r", app.name));
        screen.end();
    });
    assert_eq!(app.live("configmaps", "keep").await, None);
    assert!(app.has_pvc().await);
}

fn a_login_to_another_argo_cd_needs_the_override(
    argo: &ArgoCd,
    home: &std::path::Path,
    app: &TestApp<'_>,
) {
    let line = format!("argocd app delete {}", app.name);
    std::fs::create_dir_all(home.join(".argocd")).unwrap();
    for (port, expected) in [
        (argo.port, "/data has no backup"),
        (1, "cannot be checked for this command"),
    ] {
        let context = format!("{{name: one, server: 'localhost:{port}', user: one}}");
        let logins = format!("{{contexts: [{context}], current-context: one}}");
        std::fs::write(home.join(".argocd/config"), logins).unwrap();
        let mut screen = start(argo, home, &["run", "--", &line]);
        block_in_place(|| {
            screen.wait("anything else to cancel");
            let shown = flat(&screen.text());
            assert!(shown.contains(expected), "{shown}");
            screen.send("no\r");
            screen.end();
        });
    }
}
