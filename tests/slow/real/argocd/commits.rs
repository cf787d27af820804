//! After a bad push, the diagnosis names the commit, and `fix --push` makes the Application Synced again.

use super::{
    app::TestApp,
    check::{define_widgets, run, sync},
    server::ArgoCd,
};
use crate::check::shop::{KUSTOMIZATION, WEB, WEB_FILE};
use std::fs;
use tempfile::TempDir;

const INGRESS: &str = "---
{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: site}, spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}}
";
const WIDGET: &str =
    "---\napiVersion: example.com/v1\nkind: Widget\nmetadata: {name: one}\nspec: {size: 1}\n";

struct Shop<'a> {
    argo: &'a ArgoCd,
    app: TestApp<'a>,
    home: TempDir,
}

impl<'a> Shop<'a> {
    async fn new(argo: &'a ArgoCd, more: &str) -> Self {
        let web = WEB.replacen("spec:\n", "spec:\n  replicas: 0\n", 1) + more;
        let files = [
            (WEB_FILE, &*web),
            (KUSTOMIZATION, "resources:\n- web.yaml\n"),
        ];
        Self {
            argo,
            app: TestApp::with_files(argo, "shop", "shop", &files).await,
            home: tempfile::tempdir().unwrap(),
        }
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.app.checkout().join(file)).unwrap()
    }

    /// Replaces texts in a file, and returns the commit.
    fn commit(&self, subject: &str, file: &str, edits: &[(&str, &str)]) -> String {
        let text = edits.iter().fold(self.read(file), |text, (old, new)| {
            assert!(text.contains(old), "{old}");
            text.replacen(old, new, 1)
        });
        fs::write(self.app.checkout().join(file), text).unwrap();
        self.app.git(&["commit", "--all", "--message", subject]);
        self.app.git(&["rev-parse", "--short=7", "HEAD"])
    }

    fn push(&self) {
        self.app.git(&["push", "--force", "origin", "main"]);
    }

    #[track_caller]
    fn assert_says(&self, arguments: &str, parts: &[&str]) {
        let words = [env!("CARGO_BIN_EXE_redbutton"), "--request-timeout=120"]
            .into_iter()
            .chain(arguments.split(' '));
        let run = run(
            self.argo,
            &self.app,
            self.home.path(),
            &Vec::from_iter(words),
        );
        let output = (run.stdout + &run.stderr)
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        assert!(
            parts.iter().all(|part| output.contains(part)),
            "{parts:?}: {output}"
        );
    }

    async fn until_synced(&self) {
        let head = self.app.git(&["rev-parse", "HEAD"]);
        self.app.refresh().await;
        self.app
            .until("Synced", |app| {
                app["status"]["sync"]["status"] == "Synced"
                    && app["status"]["sync"]["revision"] == head
                    && app["operation"].is_null()
            })
            .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_sync_is_explained_and_repaired() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    define_widgets(&argo).await;
    let shop = Shop::new(&argo, WIDGET).await;
    #[rustfmt::skip]
    let faults = [
        (WEB_FILE, "example.com/v1", "example.com/v1beta1", "v1beta1 is not served", "+apiVersion: example.com/v1 "),
        (WEB_FILE, "port: 80}", "port: 80000}", "Service web: the API server refuses it", ""),
        (KUSTOMIZATION, "- web.yaml", "- web.yaml\n- absent.yaml", "broke the build", ""),
    ];
    for (file, old, new, cause, early_patch) in faults {
        let good = shop.read(file);
        let commit = shop.commit("Break it", file, &[(old, new)]);
        shop.assert_says(
            "check --patch",
            &[if early_patch.is_empty() {
                "no finding has an automatic patch"
            } else {
                early_patch
            }],
        );
        shop.push();
        assert_ne!(sync(&shop.app).await["phase"], "Succeeded");
        shop.assert_says(
            "diagnose app/shop",
            &[
                cause,
                &format!("{file}:"),
                &format!("Commit {commit} \"Break it\""),
            ],
        );
        shop.assert_says("fix app/shop --push", &["pushed"]);
        assert_eq!(shop.read(file), good);
        shop.app.deploy().await;
    }

    let good = shop.read(WEB_FILE);
    shop.commit("Break it", WEB_FILE, &[("port: 80}", "port: 80000}")]);
    shop.commit(
        "Change the same line",
        WEB_FILE,
        &[(
            "{selector: {app: web}",
            "{type: NodePort, selector: {app: web}",
        )],
    );
    shop.push();
    sync(&shop.app).await;
    shop.assert_says("fix app/shop --write", &["This returns Service web to"]);
    assert_eq!(shop.read(WEB_FILE), good);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pruned_service_is_found_behind_a_merge_and_a_rewritten_history() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let shop = Shop::new(&argo, INGRESS).await;
    let git = |line: &str| shop.app.git(&Vec::from_iter(line.split(' ')));
    shop.app
        .set_auto_sync(serde_json::json!({"prune": true}))
        .await;
    let good = shop.read(WEB_FILE);
    let service = &WEB[WEB.rfind("---").unwrap()..];

    git("switch --create tidy");
    let commit = shop.commit(
        "Tidy up",
        WEB_FILE,
        &[(service, ""), ("mode: fast", "mode: slow")],
    );
    shop.commit("Upgrade", WEB_FILE, &[("web:1", "web:2")]);
    git("switch main");
    git("merge --no-ff --no-edit tidy");
    shop.push();
    shop.until_synced().await;
    shop.commit("Upgrade again", WEB_FILE, &[("web:2", "web:3")]);
    shop.push();
    shop.until_synced().await;
    shop.assert_says(
        "diagnose ing/shop/site",
        &[
            &format!("Commit {commit} \"Tidy up\", merged in"),
            "removed Service web",
        ],
    );

    git(&format!(
        "clone --depth=1 {} ../shallow",
        git("remote get-url origin")
    ));
    shop.assert_says(
        "fix ing/shop/site --repo ../shallow",
        &["git fetch --unshallow"],
    );

    shop.assert_says(
        "fix ing/shop/site --push",
        &["Restore Service web", "no longer show the cause", "pushed"],
    );
    assert_eq!(
        shop.read(WEB_FILE),
        good.replace("web:1", "web:3").replace("fast", "slow")
    );
    shop.until_synced().await;
    assert!(shop.app.live("services", "web").await.is_some());

    git("checkout --orphan squashed");
    let commit = shop.commit("Start anew", WEB_FILE, &[(service, "")]);
    git("branch -M main");
    shop.push();
    shop.until_synced().await;
    shop.assert_says(
        "fix ing/shop/site",
        &[&format!(
            "Commit {commit} \"Start anew\" removed Service web"
        )],
    );
    git(&format!("clone {} ../fresh", git("remote get-url origin")));
    shop.assert_says("fix ing/shop/site --repo ../fresh", &["rewritten history"]);
}
