//! What only the cluster shows: objects that exist already, and the PVCs of what cannot be rendered.

use portable_pty::CommandBuilder;
use serde_json::json;
use tokio::task::block_in_place;

use super::site::{Files, Site, application, pvc, stopped_for};
use crate::{
    common::{pty::Screen, run::Run},
    real::argocd::{
        app::{config_map, pod_spec},
        server::{APPS, ArgoCd},
    },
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

#[tokio::test(flavor = "multi_thread")]
async fn the_check_claims_no_failure_or_loss_that_is_not_certain() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let site = Site::new(&argo, "undo");
    let shop_with = |name: &str, tier: &str, options: &[&str]| {
        let automated = json!({"prune": true});
        let sources = [site.source("shop")];
        let app = application(name, "undo-shop", &sources, &automated, options);
        let labels = json!({"tier": tier});
        let template = json!({"metadata": {"labels": labels}, "spec": pod_spec()});
        let spec =
            json!({"replicas": 0, "selector": {"matchLabels": labels}, "template": template});
        let web = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec});
        let data = pvc("data", &json!({"sync-options": "Force=true,Replace=true"}));
        Files::from([
            ("argocd-apps/shop.json".into(), app.to_string()),
            ("shop/web.json".into(), web.to_string()),
            ("shop/data.json".into(), data.to_string()),
        ])
    };
    let shop = |name: &str, tier: &str| shop_with(name, tier, &[]);
    let mut files = shop("undo-old", "front");
    site.commit(&files);
    site.deploy().await;
    files.insert("shop/broken.json".into(), "{".into());
    site.commit(&files);
    site.push().await;

    // The cluster has these manifests already, so no sync starts that would replace the PVC.
    site.commit(&shop("undo-old", "front"));
    let report = site.check("admin").await;
    assert_eq!(report["findings"], json!([]), "{report:#}");
    let before = site.pvcs().await;
    site.push().await;
    assert_eq!(site.pvcs().await, before);

    site.commit(&shop("undo-old", "back"));
    let report = site.check("admin").await.to_string();
    for expected in ["is immutable", "each sync deletes it"] {
        assert!(report.contains(expected), "{report}");
    }
    // The old Application takes the Deployment with it.
    site.commit(&shop("undo-new", "back"));
    let report = site.check("admin").await.to_string();
    assert!(!report.contains("is immutable"), "{report}");

    // Whether this option counts depends on a version that the image does not show.
    site.commit(&shop_with("undo-old", "front", &["Delete=false"]));
    site.push().await;
    site.commit(&shop("undo-new", "back"));
    let labels = json!({"app": "controller"});
    let template = json!({"metadata": {"labels": labels}, "spec": pod_spec()});
    let spec = json!({"replicas": 0, "selector": {"matchLabels": labels}, "template": template});
    let controller = json!({"metadata": {"name": "argocd-application-controller"}, "spec": spec});
    argo.cluster
        .create("/apis/apps/v1/namespaces/argocd/statefulsets", controller)
        .await;
    let report = site.check("admin").await;
    let app = argo.get(&format!("{APPS}/undo-old")).await.unwrap();
    let live_options = &app["spec"]["syncPolicy"]["syncOptions"];
    assert_eq!(
        *live_options,
        json!(["CreateNamespace=true", "Delete=false"])
    );
    assert!(stopped_for(&report).is_empty(), "{report:#}");
    assert!(
        report["not_checked"]
            .to_string()
            .contains("may delete PVC undo-shop/data"),
        "{report:#}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_guard_holds_the_pvc_of_a_push_that_was_confirmed_without_a_login() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let site = Site::new(&argo, "held");
    let guarded = site.redbutton("volumes guard --yes").await;
    assert_eq!(guarded.code, 0, "{guarded:?}");
    let sources = [site.source("shop")];
    let automated = json!({"prune": true});
    let app = application("held-shop", "held-shop", &sources, &automated, &[]);
    let mut files = Files::from([
        ("argocd-apps/shop.json".into(), app.to_string()),
        (
            "shop/settings.json".into(),
            config_map("settings", "1").to_string(),
        ),
        ("shop/data.json".into(), pvc("data", &json!({})).to_string()),
    ]);
    site.commit(&files);
    site.deploy().await;
    let before = site.pvcs().await;
    let volume = before["held-shop/data"]["spec"]["volumeName"]
        .as_str()
        .unwrap();
    let path = format!("/api/v1/persistentvolumes/{volume}");
    let policy =
        async || argo.get(&path).await.unwrap()["spec"]["persistentVolumeReclaimPolicy"].take();

    files.remove("shop/data.json");
    site.commit(&files);
    let report = site.check("admin").await;
    let message = report["findings"][0]["message"].to_string();
    assert!(
        message.contains("the guard refuses that") && stopped_for(&report).is_empty(),
        "{report:#}"
    );
    block_in_place(|| {
        install_hook(&site, "bad");
        let mut screen = push_at_terminal(&site);
        screen.wait("Type yes");
        screen.send("y\r");
        let (code, printed) = screen.end();
        assert_eq!(code, 0, "{printed}");
    });
    site.settle().await;
    let app = argo.get(&format!("{APPS}/held-shop")).await.unwrap();
    let operation = app["status"]["operationState"].to_string();
    assert!(operation.contains("redbutton-guard-pvcs"), "{operation}");
    assert!(site.pvcs().await.contains_key("held-shop/data"));
    assert_eq!(policy().await, "Delete");

    files.insert("README.md".into(), "The shop".into());
    site.commit(&files);
    let pushed = block_in_place(|| {
        install_hook(&site, "admin");
        Run::of(site.command("git").arg("push"))
    });
    assert_eq!(
        (pushed.code, policy().await),
        (0, json!("Retain")),
        "{pushed:?}"
    );
}
