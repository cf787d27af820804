//! The guard against the real API server.

use std::fs;

use serde_json::json;

use super::{
    cluster::{Cluster, assets, until},
    populate, redbutton, text,
};
use crate::support::guard::{EXCLUSIONS, bind, check_refusals, pvc_path, send, send_as};

async fn succeeds(cluster: &Cluster, arguments: &[&str]) -> String {
    let output = redbutton(cluster, "admin", arguments).await;
    assert!(output.status.success(), "{}", text(&output));
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn it_refuses_what_keeping_would_keep_and_nothing_else() {
    let Some(assets) = assets(&[]) else { return };
    let cluster = Cluster::start(&assets).await;
    let client = cluster.client();
    let config = cluster.folder.path().join("redbutton");
    fs::create_dir(&config).unwrap();
    fs::write(config.join("config.toml"), EXCLUSIONS).unwrap();
    check_refusals(&client, async |arguments| {
        succeeds(&cluster, arguments).await
    })
    .await;
    let doctor = text(&redbutton(&cluster, "admin", &["doctor"]).await);
    assert!(
        doctor.contains("● the guard holds: the API server refused a dry run that deletes PVC"),
        "{doctor}"
    );

    let state = "persistent-state-for-win-x7k2p";
    bind(&client, "vms", json!({"name": state}), "fast").await;
    let path = pvc_path("vms", state);
    let dry = json!({"dryRun": ["All"]});
    until("a refusal", async || {
        match send(&client, "DELETE", &path, &dry).await {
            Ok(_) => Err("accepted".into()),
            Err(_) => Ok(()),
        }
    })
    .await;
    let kubevirt = Some("system:serviceaccount:openshift-cnv:kubevirt-controller");
    send_as(&client, kubevirt, "DELETE", &path, &dry)
        .await
        .unwrap();

    succeeds(&cluster, &["volumes", "keep"]).await;
    let pv = "/api/v1/persistentvolumes/vms";
    let dry = format!("{pv}?dryRun=All");
    let reset = json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}});
    let velero = Some("system:serviceaccount:openshift-adp:velero");
    send_as(&client, velero, "PATCH", &dry, &reset)
        .await
        .unwrap();
    let released = json!({"status": {"phase": "Released"}});
    send(&client, "PATCH", &format!("{pv}/status"), &released)
        .await
        .unwrap();
    let refusal = send_as(&client, velero, "PATCH", &dry, &reset)
        .await
        .unwrap_err();
    assert!(
        refusal.ends_with("To delete its data: redbutton volumes free vms"),
        "{refusal}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn it_is_installed_only_with_permission_and_can_be_repaired_and_removed() {
    let Some(assets) = assets(&[]) else { return };
    let cluster = Cluster::start(&assets).await;
    let client = cluster.client();
    populate(&cluster).await;
    let class = json!({"metadata": {"name": "fast"}, "provisioner": "csi.example"});
    cluster
        .create("/apis/storage.k8s.io/v1/storageclasses", class)
        .await;
    let refused = redbutton(&cluster, "reader", &["volumes", "guard", "--yes"]).await;
    let printed = text(&refused);
    assert_eq!(refused.status.code(), Some(2), "{printed}");
    assert!(
        printed.contains("forbidden") && printed.contains("Without the guard, StorageClass fast"),
        "{printed}"
    );

    succeeds(&cluster, &["volumes", "guard", "--yes"]).await;
    let doctor = async |user| text(&redbutton(&cluster, user, &["doctor"]).await);
    assert!(
        doctor("admin")
            .await
            .contains("There is no PVC to try it on yet")
    );
    assert!(doctor("reader").await.contains("? the guard was not tried"));

    let binding = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/redbutton-guard-pvcs";
    let weakened = json!({"spec": {"validationActions": ["Warn"]}});
    send(&client, "PATCH", binding, &weakened).await.unwrap();
    let printed = doctor("admin").await;
    assert!(
        printed.contains("▲ the guard is incomplete") && !printed.contains("guard holds"),
        "{printed}"
    );
    succeeds(&cluster, &["volumes", "guard", "--yes"]).await;
    bind(&client, "shop", json!({"name": "data"}), "fast").await;
    until("the proof", async || {
        let printed = doctor("admin").await;
        let is_proven = printed.contains("refused a dry run that deletes PVC shop/data");
        is_proven.then_some(()).ok_or(printed)
    })
    .await;

    succeeds(&cluster, &["volumes", "guard", "--remove", "--yes"]).await;
    let pv = send(
        &client,
        "PATCH",
        "/api/v1/persistentvolumes/shop",
        &json!({}),
    )
    .await;
    let policy = &pv.unwrap()["spec"]["persistentVolumeReclaimPolicy"];
    assert_eq!(
        policy, "Retain",
        "a deletion that waited would have lost it"
    );
    assert!(
        doctor("admin")
            .await
            .contains("run `redbutton volumes guard`")
    );
}
