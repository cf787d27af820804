//! Requests that the guard must refuse or let pass. The lab and a real API server must both answer so.

use serde_json::{Value, json};

/// The configuration with which the guard is installed.
pub const EXCLUSIONS: &str = "[volumes]\nexclude = [\"*/cache-*\", \"*/a.b\", \"it's/token: *\"]\nexclude-classes = [\"scratch*\"]\n";
const PVS: &str = "/api/v1/persistentvolumes";
const UID: &str = "0b5c1f7e-3a2d-4c8b-9e6f-1d2a3b4c5d6e";

/// A PVC's name and other metadata, its class, and whether it is temporary or excluded.
fn cases() -> Vec<(String, Value, &'static str, bool)> {
    let owner = |version: &str, kind: &str, name: &str| json!({"apiVersion": version, "kind": kind, "name": name, "uid": UID});
    let owned = |version, kind, name| json!({"ownerReferences": [owner(version, kind, name)]});
    let labelled = |key: &str, value: &str| json!({"labels": {key: value}});
    let two_owners = json!({"ownerReferences": [owner("v1", "Pod", "web"), owner("apps/v1", "Deployment", "web")]});
    let cron = "cdi.kubevirt.io/dataImportCron";
    let clone = "cdi.kubevirt.io/OwnedByUID";
    let fallback = "cdi-clone-from-snapshot-source-host-assisted-fallback-pvc";
    let assistant = labelled("app.kubernetes.io/component", "affinity-assistant");
    let left_alone = [
        ("web-tmp", owned("v1", "Pod", "web")),
        ("disk-scratch", owned("v1", "Pod", "importer-disk")),
        ("prime-UID", owned("v1", "PersistentVolumeClaim", "disk")),
        ("tmp-pvc-UID", labelled(clone, UID)),
        ("tmp-source-pvc-UID", labelled(clone, UID)),
        (
            "UID-host-assisted-source-pvc",
            labelled("cdi.kubevirt.io", fallback),
        ),
        ("fedora-0123456789ab", labelled(cron, "fedora")),
        ("golden-0b5c1f7e-3a2", labelled(cron, "golden")),
        ("up", owned("velero.io/v2alpha1", "DataUpload", "up")),
        (
            "down-cache",
            owned("velero.io/v1", "PodVolumeRestore", "down"),
        ),
        (
            "pvc-0123456789",
            owned("tekton.dev/v1", "PipelineRun", "build"),
        ),
        ("pvc-0123456789-affinity-assistant-0a1b2c3d4e-0", assistant),
        ("labelled", labelled("redbutton.io/keep", "false")),
        (
            "annotated",
            json!({"annotations": {"redbutton.io/keep": "false"}}),
        ),
        ("cache-a", json!({})),
        ("a.b", json!({})),
    ];
    let guarded = [
        ("data", json!({})),
        ("pvc-1767225600", json!({})),
        ("prime-UID", json!({})),
        ("data-web-1", owned("v1", "Pod", "web-1")),
        ("web-0-web-0", owned("v1", "Pod", "web-0")),
        ("web-tmp", two_owners),
        (
            "disk",
            owned("cdi.kubevirt.io/v1beta1", "DataVolume", "disk"),
        ),
        ("up", owned("other.example/v1", "DataUpload", "up")),
        ("my-clone", labelled(cron, "fedora")),
        ("disk", labelled(clone, UID)),
        ("wanted", labelled("redbutton.io/keep", "true")),
        ("persistent-state-for-win", json!({})),
        ("a-b", json!({})),
    ];
    let case = |passes| {
        move |(name, metadata): (&str, Value)| (name.replace("UID", UID), metadata, "fast", passes)
    };
    let mut all = vec![("data".to_owned(), json!({}), "scratch-ssd", true)];
    all.extend(left_alone.map(case(true)));
    all.extend(guarded.map(case(false)));
    all
}

/// Sends a request. An error is the server's message.
pub async fn send(
    client: &kube::Client,
    method: &str,
    path: &str,
    body: &Value,
) -> Result<Value, String> {
    send_as(client, None, method, path, body).await
}

/// Like [`send`], in the name of another administrator.
pub async fn send_as(
    client: &kube::Client,
    user: Option<&str>,
    method: &str,
    path: &str,
    body: &Value,
) -> Result<Value, String> {
    let content = match method {
        "PATCH" => "application/merge-patch+json",
        _ => "application/json",
    };
    let mut request = http::Request::builder().method(method).uri(path);
    if let Some(user) = user {
        request = request
            .header("Impersonate-User", user)
            .header("Impersonate-Group", "system:masters");
    }
    let request = request
        .header("content-type", content)
        .body(body.to_string().into_bytes());
    client
        .request(request.unwrap())
        .await
        .map_err(|err| match err {
            kube::Error::Api(status) => status.message,
            other => panic!("{path}: {other}"),
        })
}

pub fn pvc_path(namespace: &str, name: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}")
}

/// Creates a namespace with one PVC, and its PV with the policy Delete. The PV has the namespace's name.
pub async fn bind(client: &kube::Client, namespace: &str, metadata: Value, class: &str) {
    let create =
        async |path: &str, object: Value| send(client, "POST", path, &object).await.unwrap();
    create(
        "/api/v1/namespaces",
        json!({"metadata": {"name": namespace}}),
    )
    .await;
    let size = json!({"storage": "1Gi"});
    let spec = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": size}, "storageClassName": class, "volumeName": namespace});
    let pvcs = pvc_path(namespace, "");
    let pvc = create(
        pvcs.trim_end_matches('/'),
        json!({"metadata": metadata, "spec": spec}),
    )
    .await;
    let claim =
        json!({"namespace": namespace, "name": metadata["name"], "uid": pvc["metadata"]["uid"]});
    let csi = json!({"driver": "csi.example", "volumeHandle": namespace});
    let spec = json!({"accessModes": ["ReadWriteOnce"], "capacity": size, "persistentVolumeReclaimPolicy": "Delete", "storageClassName": class, "csi": csi, "claimRef": claim});
    create(PVS, json!({"metadata": {"name": namespace}, "spec": spec})).await;
    let status = format!("{PVS}/{namespace}/status");
    let bound = json!({"status": {"phase": "Bound"}});
    send(client, "PATCH", &status, &bound).await.unwrap();
}

/// Repeats a dry run until it has this refusal, or none. The server's cache of PVs may be a moment behind.
async fn expect(
    client: &kube::Client,
    method: &str,
    path: &str,
    mut body: Value,
    refusal: Option<&str>,
) {
    if method == "DELETE" {
        body["dryRun"] = json!(["All"]);
    }
    let path = format!("{path}?dryRun=All");
    crate::real::cluster::until(
        &format!("{method} {path}: {refusal:?}"),
        async || match send(client, method, &path, &body).await {
            answer if answer.as_ref().err().map(String::as_str) == refusal => Ok(()),
            answer => Err(format!("{answer:?}")),
        },
    )
    .await;
}

fn denial(plural: &str, name: &str, policy: &str, message: &str) -> String {
    let policy = format!("'redbutton-guard-{policy}'");
    format!(
        "{plural} \"{name}\" is forbidden: ValidatingAdmissionPolicy {policy} with binding {policy} denied request: {message}"
    )
}

/// `redbutton` runs a subcommand that must succeed, with [`EXCLUSIONS`], and returns its standard output.
pub async fn check_refusals(client: &kube::Client, redbutton: impl AsyncFn(&[&str]) -> String) {
    redbutton(&["volumes", "guard", "--yes"]).await;
    let mut bound = Vec::new();
    for (nth, (name, mut metadata, class, passes)) in cases().into_iter().enumerate() {
        metadata["name"] = json!(name);
        bind(client, &format!("case-{nth}"), metadata, class).await;
        bound.push((format!("case-{nth}"), name, passes));
    }
    let listed: Value = serde_json::from_str(&redbutton(&["volumes", "-o", "json"]).await).unwrap();
    // from the last PV, so that the cache is known to have all of them when one passes
    for (namespace, name, passes) in bound.iter().rev() {
        let pvc = format!("{namespace}/{name}");
        let row = listed["volumes"]
            .as_array()
            .unwrap()
            .iter()
            .find(|row| row["pvc"] == pvc);
        let note = row.unwrap()["note"].as_str().unwrap();
        assert_eq!(note.starts_with("left alone"), *passes, "{pvc}: {note}");
        let loss = format!("this would delete the data of PVC {pvc}");
        let message = format!("{loss}. Keep its volume first: redbutton volumes keep {pvc}");
        let refusal = (!passes).then(|| denial("persistentvolumeclaims", name, "pvcs", &message));
        expect(
            client,
            "DELETE",
            &pvc_path(namespace, name),
            json!({}),
            refusal.as_deref(),
        )
        .await;
        if !passes {
            let message = format!("{loss}. Keep the volumes first: redbutton volumes keep");
            let refusal = denial("namespaces", namespace, "namespaces", &message);
            let path = format!("/api/v1/namespaces/{namespace}");
            expect(client, "DELETE", &path, json!({}), Some(&refusal)).await;
        }
    }

    let (namespace, name, _) = bound.last().unwrap();
    let pv = format!("{PVS}/{namespace}");
    let pvc = format!("{namespace}/{name}");
    let message = format!(
        "this would delete the data of PVC {pvc}. Keep its volume first: redbutton volumes keep {pvc}"
    );
    let refusal = denial("persistentvolumes", namespace, "retain", &message);
    expect(
        client,
        "PATCH",
        &pv,
        json!({"spec": {"claimRef": {"uid": UID}}}),
        Some(&refusal),
    )
    .await;
    // as CDI hands a volume from its staging PVC to the final one
    let handed_on = json!({"spec": {"claimRef": {"name": "final", "uid": UID}}});
    expect(client, "PATCH", &pv, handed_on, None).await;

    redbutton(&["volumes", "keep"]).await;
    for (namespace, name, _) in &bound {
        expect(
            client,
            "DELETE",
            &pvc_path(namespace, name),
            json!({}),
            None,
        )
        .await;
        let path = format!("/api/v1/namespaces/{namespace}");
        expect(client, "DELETE", &path, json!({}), None).await;
    }
    let message = format!(
        "this would take Retain from the kept PV {namespace}. To stop keeping volumes: redbutton volumes unkeep"
    );
    let refusal = denial("persistentvolumes", namespace, "retain", &message);
    let mut patch = json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}});
    expect(client, "PATCH", &pv, patch.clone(), Some(&refusal)).await;
    patch["metadata"] = json!({"annotations": {"redbutton.io/kept-from": null}});
    expect(client, "PATCH", &pv, patch, Some(&refusal)).await;
}
