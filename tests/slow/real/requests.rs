//! An MCP client requests the deletion of a PVC, which happens only after a confirmation in the console.

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    cluster::{Cluster, assets},
    delete::console,
    populate,
};
use crate::{
    common::pty::ESC,
    support::{
        mcp::NAME,
        requests::{connect, expect, request},
    },
};

const PVC: &str = "/api/v1/namespaces/media/persistentvolumeclaims/library";

/// Whether the PVC exists and is not being deleted.
async fn is_intact(cluster: &Cluster) -> bool {
    let pvc = cluster.request("GET", PVC, "application/json", &Value::Null);
    pvc.await
        .is_ok_and(|pvc| pvc["metadata"]["deletionTimestamp"].is_null())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pvc_is_deleted_only_after_a_confirmation_in_the_console() {
    let Some(assets) = assets(&["kube-controller-manager"]) else {
        return;
    };
    let cluster = Cluster::start(&assets)
        .await
        .with_controller_manager()
        .await;
    populate(&cluster).await;
    let kubeconfig = cluster.folder.path().join("kubeconfig");
    let deletion = json!({"kind": "action", "action": "delete", "subject": "pvc/media/library"});
    // The glass is open throughout, so only the confirmation stands in the way.
    let (mut screen, state) = console(&cluster, "admin");
    let mut client = block_in_place(|| connect(&["--context", "admin"], state.path(), &kubeconfig));

    block_in_place(|| {
        request(&mut client, deletion.clone());
        screen.list_requests();
        screen.send("x");
        expect(&mut client, "refused", "the user refused it");
        screen.wait_absent("◆ 1 request");

        request(&mut client, deletion.clone());
        screen.open_request();
        screen.make_ready();
        screen.send(ESC);
        expect(&mut client, "refused", "did not confirm it");
    });
    assert!(is_intact(&cluster).await, "after a refusal");

    block_in_place(|| {
        let arguments = json!({"change": deletion, "reason": "unused", "timeout_seconds": 15});
        client.begin("request_change", arguments);
        screen.open_request();
        screen.make_ready();
        expect(&mut client, "expired", "nothing was changed");
        // The dialog may still be on the screen.
        screen.send("y");
        screen.close("has expired");
    });
    assert!(is_intact(&cluster).await, "after an expiry");

    block_in_place(|| {
        request(&mut client, deletion.clone());
        screen.open_request();
        screen.make_ready();
        screen.send("\u{3}");
        screen.end();
        expect(&mut client, "refused", "the console exited");
        request(&mut client, deletion.clone());
        expect(&mut client, "refused", "no console is running");
    });
    assert!(is_intact(&cluster).await, "after the console's exit");
    let journal = std::fs::read_to_string(state.path().join("redbutton/journal.jsonl")).unwrap();
    assert!(!journal.contains("\"intent\""), "{journal}");

    let (mut screen, state) = console(&cluster, "admin");
    let mut client = block_in_place(|| {
        let options = ["--context", "admin"];
        let mut client = connect(&options, state.path(), &kubeconfig);
        request(&mut client, deletion.clone());
        screen.open_request();
        screen.make_ready();
        client
    });
    assert!(is_intact(&cluster).await, "before the last key");
    block_in_place(|| {
        screen.send("y");
        expect(&mut client, "done", "pvc/media/library");
    });
    let gone = cluster.request("GET", PVC, "application/json", &Value::Null);
    assert!(gone.await.is_err());
    let journal = std::fs::read_to_string(state.path().join("redbutton/journal.jsonl")).unwrap();
    let who = format!("\"who\":\"admin (requested by {NAME})\"");
    assert!(journal.contains(&who), "{journal}");
}
