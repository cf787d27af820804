//! Tests `advise` on a dump of the lab and without a cluster.

use crate::commands::{json, said};

#[test]
fn advice_comes_from_answers_or_from_what_the_cluster_knows() {
    let answers = ["existing=no", "shared=no", "migrates=no", "writes=yes"];
    let answers = answers.iter().flat_map(|answer| ["--answer", answer]);
    let by_answers: Vec<&str> = ["advise", "storage"].into_iter().chain(answers).collect();
    let found = json(&by_answers, 0);
    assert_eq!(found["result"], "local");
    let manifest = found["manifest"].as_str().unwrap();
    assert!(
        manifest.contains("storageClassName: lvms-vg1"),
        "{manifest}"
    );
    let open = said(&["advise", "storage"], 64);
    assert!(open.contains("--answer existing=no|yes"), "{open}");
    assert!(
        said(&["advise", "storage", "--answer", "rwx=yes"], 64).contains("there are: existing")
    );

    // The disk of a VM that cannot migrate because the disk is on a node's local storage.
    let found = json(&["advise", "storage", "pvc/vms/win2022-root"], 1);
    assert_eq!(
        (&found["result"], &found["follows"]),
        (&"network".into(), &false.into())
    );
    let text = said(&["advise", "storage", "pvc/vms/win2022-root"], 1);
    assert!(
        text.contains("machine vms/win2022 has it as a disk"),
        "{text}"
    );
    let database = json(&["advise", "ingress", "svc/keycloak/keycloak-db"], 0);
    assert_eq!(database["result"], "balancer");
    assert!(
        database["manifest"]
            .as_str()
            .unwrap()
            .contains("port: 5432, protocol: TCP")
    );
    let plex = said(
        &["advise", "scheduling", "deploy/media/plex", "-o", "yaml"],
        1,
    );
    assert!(
        plex.contains("- wow-ocp-node2\n") && !plex.contains("node4"),
        "{plex}"
    );
}
