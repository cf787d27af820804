//! Manifests are read as Argo CD reads them, and built-in kinds are validated against their types.

use super::shop::{
    KUSTOMIZATION, PVC, WEB, WEB_FILE, assert_first, assert_passes, assert_says, publish, replace,
    shop,
};
use crate::fix::repository::Repository;

/// The shop without kustomize.
fn plain_shop(more: &str) -> Option<Repository> {
    let repository = shop(more)?;
    repository.git(&["rm", KUSTOMIZATION]);
    publish(&repository);
    Some(repository)
}

fn with_variable(repository: &Repository, value: &str) {
    let env = format!("env:\n        - name: UMASK\n          value: {value}\n");
    repository.write(WEB_FILE, &WEB.replace("env:\n", &env));
}

#[test]
fn what_follows_the_end_of_a_document_is_not_deployed() {
    let Some(repository) = plain_shop(PVC) else {
        return;
    };
    repository.write("shop/more.yaml", "");
    repository.write(WEB_FILE, &format!("{WEB}...\n{PVC}"));
    assert_says(&repository, 2, &["PVC data", "skips what follows `...`"]);
    repository.write("shop/more.yaml", "");
    repository.write(WEB_FILE, &format!("{WEB}...\n---\n{PVC}"));
    assert_says(&repository, 0, &["● Nothing changes"]);
}

#[test]
fn numbers_and_white_space_are_those_of_yaml_1_1() {
    let Some(repository) = plain_shop("") else {
        return;
    };
    for number in ["022", "1_000", "0x1F"] {
        with_variable(&repository, number);
        assert_first(&repository, "critical shop/web.yaml:16", "must be a string");
    }
    with_variable(&repository, "a\n\t");
    assert_says(&repository, 2, &["shop does not build"]);
    for text in ["\"002\"# group", "1:30", "0x"] {
        with_variable(&repository, text);
        assert_passes(&repository);
    }
}

#[test]
fn a_file_in_utf_16_is_no_deletion() {
    let Some(repository) = plain_shop(PVC) else {
        return;
    };
    let text = format!("\u{feff}{PVC}");
    let bytes = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
    std::fs::write(repository.checkout().join("shop/more.yaml"), bytes).unwrap();
    assert_says(&repository, 0, &["● Nothing changes"]);
}

#[test]
fn a_file_past_a_limit_is_not_checked_and_no_deletion() {
    let Some(repository) = plain_shop(PVC) else {
        return;
    };
    let deep = format!("deep: {}{}, spec", "[".repeat(2000), "]".repeat(2000));
    replace(&repository, "shop/more.yaml", "spec", &deep);
    let said = assert_says(&repository, 3, &["nested deeper than the limit"]);
    assert!(!said.contains('✖'), "{said}");
}

#[test]
fn every_field_of_a_built_in_kind_has_its_type_and_its_place() {
    let Some(repository) = shop("") else { return };
    let volume = |lun: &str| {
        let csi = format!("{{driver: d, volumeHandle: h, volumeAttributes: {{lun: {lun}}}}}");
        let spec =
            format!("{{capacity: {{storage: 1Gi}}, accessModes: [ReadWriteOnce], csi: {csi}}}");
        let head = "apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}";
        repository.write("shop/more.yaml", &format!("{{{head}, spec: {spec}}}\n"));
    };
    volume("0");
    assert_first(&repository, "critical", "volumeAttributes.lun is a number");
    replace(&repository, WEB_FILE, "apps/v1", "apps/v11");
    assert_says(&repository, 2, &["apps/v11 is not served"]);
    let misplaced = "securityContext: {initContainers: []}\n      volumes:";
    replace(&repository, WEB_FILE, "volumes:", misplaced);
    assert_says(
        &repository,
        1,
        &["The schema has spec.template.spec.initContainers"],
    );
    volume("'0'");
    assert_passes(&repository);
}

#[test]
fn a_new_error_in_a_broken_build_stops_the_push() {
    let Some(repository) = shop("") else { return };
    replace(&repository, KUSTOMIZATION, "more.yaml", "first.yaml");
    publish(&repository);
    replace(&repository, WEB_FILE, "web:1", "web:2");
    assert_says(&repository, 1, &["still fails to build"]);
    replace(
        &repository,
        KUSTOMIZATION,
        "first.yaml",
        "first.yaml\n- second.yaml",
    );
    assert_says(&repository, 2, &["second.yaml does not exist"]);
    repository.write(KUSTOMIZATION, "resources:\n  web.yaml\n");
    assert_says(&repository, 2, &["shop does not build"]);
}
