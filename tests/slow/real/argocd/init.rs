//! From no configuration to a passing `doctor` and a patch, with `init` and the steps that it prints.

use redbutton::internal::lab::{Options, PveAccount};
use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    app::TestApp,
    fix::{FILES, start_the_pod},
    server::ArgoCd,
};
use crate::{
    common::{
        pty::{Screen, program},
        scenario::start,
    },
    real::{cluster::until, redbutton, text},
    support::init::answer,
};

const CORE: &str = "/api/v1/namespaces/argocd";

#[tokio::test(flavor = "multi_thread")]
async fn init_leads_to_a_passing_doctor_and_a_patch() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let ready = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    let node = json!({"metadata": {"name": "node"}, "status": ready});
    argo.cluster.create("/api/v1/nodes", node).await;
    let app = TestApp::with_files(&argo, "shop", "overlays/prod", &FILES).await;
    start_the_pod(&argo).await;
    expose(&argo).await;
    let healthy = Options {
        faults: Some(Vec::new()),
        ..Options::default()
    };
    let lab = start(&healthy).await.unwrap();
    let (pve, pve_fingerprint, token_id, pve_secret) = lab.pve(PveAccount::Console);

    let found = text(&redbutton(&argo.cluster, "admin", &["init"]).await);
    let argo_token = create_account(&argo, &found).await;

    let home = tempfile::tempdir().unwrap();
    let kubeconfig = argo.cluster.folder.path().join("kubeconfig");
    let run = |arguments: &[&str], folder: &std::path::Path| {
        let mut command = program(arguments, home.path(), Some(&kubeconfig));
        command.cwd(folder);
        command.env("ARGOCD_AUTH_TOKEN", &argo_token);
        command.env("PROXMOX_TOKEN", pve_secret);
        Screen::spawn(command)
    };
    block_in_place(|| {
        let mut screen = run(&["init"], app.checkout());
        let address = format!("Address of Argo CD [https://localhost:{}]", argo.port);
        answer(
            &mut screen,
            &[
                ("by setting no-metrics?", ""),
                (&address, ""),
                ("Trust this certificate?", "yes"),
                ("Log in with", ""),
                ("Where is the token?", ""),
                ("Name of the variable", ""),
                ("Address of Proxmox VE", &pve),
            ],
        );
        screen.wait(pve_fingerprint);
        answer(
            &mut screen,
            &[
                ("Trust this certificate?", "yes"),
                ("Log in with", ""),
                ("Token ID", token_id),
                ("Where is the token's secret?", ""),
                ("Name of the variable", ""),
                ("Keep them?", "no"),
                ("Install the pre-push hook?", ""),
            ],
        );
        let (code, printed) = screen.end();
        assert!(code == 0 && !printed.contains("responds, but"), "{printed}");

        assert!(app.checkout().join(".git/hooks/pre-push").exists());
        // elsewhere, so that only the configuration can name the checkout
        let (code, printed) = run(&["doctor"], home.path()).end();
        assert_eq!(code, 0, "{printed}");
        for source in ["● Argo CD argocd", "● Proxmox VE pve"] {
            assert!(printed.contains(source), "{printed}");
        }
        let mut screen = run(&[], home.path());
        screen.wait("prod-web");
        screen.row("svc", "prod-web");
        screen.send("d");
        screen.wait("f fix");
        screen.send("f");
        screen.wait("c commits");
        screen.wait_tray("7 + app: web # the pods");
    });
}

/// Gives Argo CD's API server the Service that its manifests have, behind a load balancer.
async fn expose(argo: &ArgoCd) {
    let spec = json!({
        "type": "LoadBalancer",
        "selector": {"app.kubernetes.io/name": "argocd-server"},
        "ports": [{"name": "https", "port": argo.port, "targetPort": 8080}],
    });
    let service = json!({"metadata": {"name": "argocd-server"}, "spec": spec});
    argo.cluster
        .create(&format!("{CORE}/services"), service)
        .await;
    let status = json!({"status": {"loadBalancer": {"ingress": [{"hostname": "localhost"}]}}});
    argo.patch(&format!("{CORE}/services/argocd-server/status"), status)
        .await;
}

/// Follows the steps that `init` printed, and returns the new account's token.
async fn create_account(argo: &ArgoCd, printed: &str) -> String {
    for name in ["argocd-cm", "argocd-rbac-cm"] {
        let command = format!("kubectl -n argocd patch configmap {name} ");
        let (_, rest) = printed
            .split_once(&command)
            .unwrap_or_else(|| panic!("{printed}"));
        let patch: Value = serde_json::from_str(rest.split('\'').nth(1).unwrap()).unwrap();
        argo.patch(&format!("{CORE}/configmaps/{name}"), patch)
            .await;
    }
    let arguments = "account generate-token --account redbutton";
    assert!(printed.contains(arguments), "{printed}");
    let administrator = std::fs::read_to_string(argo.token_file()).unwrap();
    until("the account", async || {
        let output = tokio::process::Command::new(argo.assets.join("argocd"))
            .args(arguments.split(' '))
            .args([
                "--server",
                &format!("localhost:{}", argo.port),
                "--server-crt",
            ])
            .arg(argo.ca_file())
            .env("ARGOCD_AUTH_TOKEN", &administrator)
            .env("HOME", argo.cluster.folder.path())
            .output()
            .await
            .unwrap();
        match output.status.success() {
            true => Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned()),
            false => Err(text(&output)),
        }
    })
    .await
}
