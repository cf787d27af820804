//! Tests `advise` on a dump of the lab and without a cluster.

use crate::insight::capacity::cli::{json, output_of};

#[test]
fn advice_is_based_on_answers_or_on_cluster_state() {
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
    let unanswered = output_of(&["advise", "storage"], 64);
    assert!(
        unanswered.contains("--answer existing=no|yes"),
        "{unanswered}"
    );
    assert!(
        output_of(&["advise", "storage", "--answer", "rwx=yes"], 64)
            .contains("expected one of: existing")
    );

    // The disk of a VM that cannot migrate because the disk is on a node's local storage.
    let found = json(&["advise", "storage", "pvc/vms/win2022-root"], 1);
    assert_eq!(
        (&found["result"], &found["follows"]),
        (&"network".into(), &false.into())
    );
    let text = output_of(&["advise", "storage", "pvc/vms/win2022-root"], 1);
    assert!(text.contains("VM vms/win2022 uses it as a disk"), "{text}");
    let database = json(&["advise", "ingress", "svc/keycloak/keycloak-db"], 0);
    assert_eq!(database["result"], "balancer");
    assert!(
        database["manifest"]
            .as_str()
            .unwrap()
            .contains("port: 5432, protocol: TCP")
    );
    let plex = output_of(
        &["advise", "scheduling", "deploy/media/plex", "-o", "yaml"],
        1,
    );
    assert!(
        plex.contains("- wow-ocp-node2\n") && !plex.contains("node4"),
        "{plex}"
    );
}
