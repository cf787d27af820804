//! What only the cluster shows: objects that exist already, and the PVCs of what cannot be rendered.

use portable_pty::CommandBuilder;
use serde_json::json;
use tokio::task::block_in_place;

use super::site::{Files, Site, application, pvc};
use crate::{
    common::{pty::Screen, run::Run},
    real::argocd::{app::config_map, server::ArgoCd},
};

fn install_hook(site: &Site<'_>, user: &str) {
    let mut command = site.command(env!("CARGO_BIN_EXE_redbutton"));
    command.args([
        "check",
        "--install-hook",
        "--request-timeout=120",
        "--context",
        user,
    ]);
    assert_eq!(Run::of(&mut command).code, 0);
}

fn push_at_terminal(site: &Site<'_>) -> Screen {
    let command = site.command("git");
    let mut git = CommandBuilder::new("git");
    git.env_clear();
    for (name, value) in command.get_envs() {
        git.env(name, value.unwrap());
    }
    git.cwd(command.get_current_dir().unwrap());
    git.arg("push");
    Screen::spawn(git)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_hook_compares_with_what_runs() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let site = Site::new(&argo, "hook");
    let app = application(
        "hook-shop",
        "hook-shop",
        &[site.source("shop")],
        &json!({"prune": true}),
        &[],
    );
    // Argo CD renders Jsonnet, and the check does not.
    let mut files = Files::from([
        ("argocd-apps/shop.json".into(), app.to_string()),
        (
            "shop/settings.json".into(),
            config_map("settings", "1").to_string(),
        ),
        (
            "shop/data.jsonnet".into(),
            pvc("data", &json!({})).to_string(),
        ),
    ]);
    site.commit(&files);
    site.deploy().await;
    argo.cluster
        .create(
            "/api/v1/namespaces/hook-shop/configmaps",
            config_map("by-hand", "blue"),
        )
        .await;

    files.insert(
        "shop/by-hand.json".into(),
        config_map("by-hand", "red").to_string(),
    );
    site.commit(&files);
    let report = site.check("admin").await;
    let message = "ConfigMap by-hand: it exists already, and the sync overwrites data.value";
    assert_eq!(report["findings"][0]["message"], message, "{report:#}");
    assert!(
        !report["not_checked"].to_string().contains("PVC"),
        "{report:#}"
    );

    files.insert("shop/data.jsonnet".into(), "[]".into());
    site.commit(&files);
    block_in_place(|| {
        install_hook(&site, "bad");
        let mut screen = push_at_terminal(&site);
        screen.wait("Log in from another terminal");
        screen.send("\x03");
        assert_ne!(screen.end().0, 0);

        install_hook(&site, "admin");
        let refused = Run::of(site.command("git").arg("push"));
        assert!(
            refused.code != 0 && refused.stderr.contains("may delete PVC hook-shop/data"),
            "{refused:?}"
        );
        let mut screen = push_at_terminal(&site);
        screen.wait("answer keep");
        screen.send("keep\r");
        let (code, printed) = screen.end();
        assert_eq!(code, 0, "{printed}");
    });
    let volume = site.pvcs().await["hook-shop/data"]["spec"]["volumeName"].clone();
    site.settle().await;
    assert!(site.pvcs().await.is_empty());
    let kept = argo
        .get(&format!(
            "/api/v1/persistentvolumes/{}",
            volume.as_str().unwrap()
        ))
        .await;
    assert_eq!(
        kept.unwrap()["spec"]["persistentVolumeReclaimPolicy"],
        "Retain"
    );
}
