//! The documented API, as a program that wants a diagnosis uses it.

use std::path::Path;

use redbutton::{Cluster, Error, ObjectRef, internal::lab};

fn pending_pvc() -> ObjectRef {
    ObjectRef::new("PersistentVolumeClaim", "media", "overseerr-config")
}

async fn assert_finds_the_pending_pvc(mut cluster: Cluster) {
    let diagnosis = cluster.diagnose(&pending_pvc()).await.unwrap();
    assert!(diagnosis.fault);
    let incidents = cluster.incidents().await;
    let cause = &diagnosis.causes[0].id;
    assert!(incidents.iter().any(|incident| incident.cause == *cause));
    let missing = ObjectRef::new("Pod", "media", "missing");
    assert_eq!(cluster.diagnose(&missing).await, None);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dump_is_diagnosed() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let capture = root.join("tests/fixtures/compat/79b49c70/capture.tar.gz");
    assert_finds_the_pending_pvc(Cluster::from_dump(&capture).unwrap()).await;
    let missing = Cluster::from_dump(&root.join("missing"));
    assert!(matches!(missing, Err(Error::Dump(_))));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_live_cluster_is_diagnosed_and_says_what_it_could_not_read() {
    let lab = lab::start(&lab::Options::default()).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let kubeconfig = folder.path().join("kubeconfig");
    std::fs::write(&kubeconfig, lab.kubeconfig()).unwrap();
    let connect = |context| Cluster::connect(Some(&kubeconfig), Some(context));

    let cluster = connect("admin").await.unwrap();
    assert_eq!(cluster.not_read(), [""; 0]);
    assert_finds_the_pending_pvc(cluster).await;

    let not_read = connect("nsviewer").await.unwrap().not_read().join("\n");
    assert!(
        not_read.contains("pods were read in media only"),
        "{not_read}"
    );
    assert!(
        not_read.contains("forbidden: cannot list nodes"),
        "{not_read}"
    );
    assert!(matches!(
        connect("badtoken").await,
        Err(Error::Unreachable(_))
    ));
    assert!(matches!(connect("missing").await, Err(Error::Connect(_))));
}
