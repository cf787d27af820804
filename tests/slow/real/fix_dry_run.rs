//! The server-side dry run of `redbutton fix`.

use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets, until},
    container, populate, redbutton, report, text,
};
use crate::fix::repository::Repository;

const SERVICE: &str = "\
apiVersion: v1
kind: Service
metadata: {name: web, namespace: media}
spec:
  selector:
    app: wbe
  ports: [{port: 80}]
";
const PVC: &str = "\
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: library, namespace: media}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: nfs-fast
  resources: {requests: {storage: 1Gi}}
";

/// Denies every update of a Service.
async fn freeze_services(cluster: &Cluster) {
    let api = "/apis/admissionregistration.k8s.io/v1";
    let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["services"]});
    let policy = json!({"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false", "message": "Services are frozen"}]});
    let binding = json!({"policyName": "freeze", "validationActions": ["Deny"]});
    for (plural, spec) in [
        ("validatingadmissionpolicies", policy),
        ("validatingadmissionpolicybindings", binding),
    ] {
        let object = json!({"metadata": {"name": "freeze"}, "spec": spec});
        cluster.create(&format!("{api}/{plural}"), object).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fix_is_dry_run_and_changes_nothing() {
    let Some(assets) = assets(&[]) else { return };
    let Some(repository) =
        Repository::with_files(&[("media/web.yaml", SERVICE), ("media/pvc.yaml", PVC)])
    else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    let class = json!({"metadata": {"name": "nfs-fast1"}, "provisioner": "nfs.example.com"});
    cluster
        .create("/apis/storage.k8s.io/v1/storageclasses", class)
        .await;
    let labels = json!({"app": "web"});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container()]}});
    let web = json!({"metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": labels}, "template": template}});
    cluster
        .create("/apis/apps/v1/namespaces/media/deployments", web)
        .await;
    let services = "/api/v1/namespaces/media/services";
    let service = cluster
        .create(services, serde_saphyr::from_str(SERVICE).unwrap())
        .await;
    cluster
        .define("argoproj.io", "v1alpha1", "Application")
        .await;
    let app = repository.application(
        "media",
        "media",
        &[&service, &serde_saphyr::from_str(PVC).unwrap()],
    );
    cluster
        .create(
            "/api/v1/namespaces",
            json!({"metadata": {"name": "argocd"}}),
        )
        .await;
    cluster
        .create(
            "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications",
            app,
        )
        .await;

    let later = (jiff::Timestamp::now() + jiff::Span::new().minutes(10)).to_string();
    let checkout = repository.checkout().display().to_string();
    let fix = async |user, subject| {
        let args = [
            "fix", subject, "--repo", &checkout, "--now", &later, "-o", "json",
        ];
        redbutton(&cluster, user, &args).await
    };
    for (user, subject, ran, detail) in [
        ("admin", "svc/media/web", true, "accepts"),
        ("reader", "svc/media/web", false, "cannot patch resource"),
        ("admin", "pvc/media/library", false, "immutable"),
    ] {
        let output = fix(user, subject).await;
        assert!(output.status.success(), "{}", text(&output));
        let report = report(&output);
        let check = report["fix"]["checks"].as_array().unwrap().last().unwrap();
        assert_eq!(
            (&check["name"], &check["ran"]),
            (&json!("server-side dry run"), &json!(ran)),
            "{check}"
        );
        assert!(
            check["detail"].as_str().unwrap().contains(detail),
            "{check}"
        );
    }
    let path = format!("{services}/web");
    let now = cluster.request("GET", &path, "application/json", &Value::Null);
    assert_eq!(now.await.unwrap()["metadata"], service["metadata"]);

    freeze_services(&cluster).await;
    let denied = until("the admission policy applies", async || {
        let output = fix("admin", "svc/media/web").await;
        match output.status.code() {
            Some(1) => Ok(report(&output)),
            _ => Err(text(&output)),
        }
    });
    let denied = denied.await;
    assert_eq!(denied["fix"], Value::Null);
    assert!(
        denied["error"]
            .as_str()
            .unwrap()
            .contains("Services are frozen"),
        "{denied}"
    );
}
