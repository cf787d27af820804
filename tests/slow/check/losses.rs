//! The ways to lose a PVC that the checkout alone shows, and their look-alikes.

use super::shop::{KUSTOMIZATION, PVC, application, assert_says, publish, replace, shop};
use crate::fix::repository::URL;

const MORE: &str = "shop/more.yaml";
const APP: &str = "apps/shop.yaml";

fn pvc_with(key: &str, value: &str) -> String {
    PVC.replace(
        "name: data",
        &format!("name: data, annotations: {{{key}: '{value}'}}"),
    )
}

fn pvc_with_options(options: &str) -> String {
    pvc_with("argocd.argoproj.io/sync-options", options)
}

#[test]
fn a_pvc_that_stays_in_git_can_be_lost() {
    let Some(repository) = shop(PVC) else { return };
    repository.write(MORE, &pvc_with_options("Force=true,Replace=true"));
    let printed = assert_says(&repository, 2, &["PVC data: Force with Replace deletes it"]);
    assert!(!printed.contains("nothing is pruned"), "{printed}");
    repository.write(MORE, &pvc_with("argocd.argoproj.io/hook", "PreSync"));
    assert_says(
        &repository,
        2,
        &["PVC data: as a hook", "recreates PVC data"],
    );
    repository.write(APP, &application("store", "shop"));
    assert_says(
        &repository,
        2,
        &["PVC data: Argo CD deletes it with Application shop"],
    );
    repository.write("apps/disks.yaml", &application("disks", "disks"));
    repository.write("disks/pvc.yaml", PVC);
    repository.write(MORE, "");
    assert_says(
        &repository,
        2,
        &["unless Application disks takes it over first"],
    );
    repository.write(MORE, &pvc_with("argocd.argoproj.io/hook", "Skip"));
    assert_says(&repository, 0, &["●"]);
}

#[test]
fn each_option_protects_against_one_kind_of_deletion() {
    let Some(repository) = shop(&pvc_with_options("Prune=false")) else {
        return;
    };
    repository.write(MORE, "");
    let printed = assert_says(
        &repository,
        0,
        &["PVC data: it is not pruned, so shop stays OutOfSync"],
    );
    assert!(!printed.contains('●'), "{printed}");
    repository.git(&["rm", APP]);
    assert_says(
        &repository,
        2,
        &["PVC data: Argo CD deletes it with Application shop"],
    );

    repository.write(MORE, &pvc_with_options("Prune=confirm,Delete=false"));
    publish(&repository);
    repository.write(MORE, "");
    assert_says(&repository, 1, &["shop waits for a confirmation"]);
    repository.git(&["rm", APP]);
    assert_says(&repository, 0, &["PVC data stays"]);

    repository.write(
        MORE,
        &format!(
            "{}---\n{{apiVersion: v1, kind: Namespace, metadata: {{name: shop}}}}",
            pvc_with_options("Delete=false")
        ),
    );
    publish(&repository);
    repository.git(&["rm", APP]);
    assert_says(&repository, 2, &["PVC data: it goes with Namespace shop"]);
}

#[test]
fn the_last_manifests_that_built_stand_for_what_runs() {
    let Some(repository) = shop(PVC) else { return };
    repository.git(&["rm", MORE]);
    publish(&repository);
    replace(&repository, KUSTOMIZATION, "- more.yaml\n", "");
    assert_says(
        &repository,
        2,
        &["shop/more.yaml:1: PVC data: Argo CD deletes it"],
    );
}

#[test]
fn a_loss_that_the_checkout_cannot_show_is_not_green() {
    let database = "{apiVersion: db.example.com/v1, kind: Database, metadata: {name: orders}}";
    let Some(repository) = shop(database) else {
        return;
    };
    repository.write(MORE, "");
    assert_says(
        &repository,
        3,
        &["Database orders (data): which PVCs are deleted with it"],
    );

    replace(&repository, APP, "prune: true", "prune: false");
    publish(&repository);
    replace(&repository, APP, "prune: false", "prune: true");
    let printed = assert_says(&repository, 3, &["it begins to prune"]);
    assert!(!printed.contains("nothing is pruned"), "{printed}");
}

#[test]
fn a_set_that_is_not_expanded_in_full_still_loses_what_it_drops() {
    let Some(repository) = shop("") else { return };
    let set = |name: &str| {
        format!(
            "apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {{name: {name}, namespace: openshift-gitops}}
spec:
  generators:
  - matrix: {{generators: [{{git: {{repoURL: '{URL}', directories: [{{path: sites/*}}]}}}}, {{clusters: {{}}}}]}}
  template:
    metadata: {{name: '{{{{path.basename}}}}-{{{{name}}}}'}}
    spec: {{source: {{repoURL: '{URL}', path: '{{{{path}}}}'}}, destination: {{namespace: '{{{{path.basename}}}}'}}}}
"
        )
    };
    repository.write("apps/set.yaml", &set("sites"));
    repository.write("sites/a/pvc.yaml", PVC);
    repository.write(
        "sites/b/note.yaml",
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: note}}",
    );
    publish(&repository);
    repository.git(&["rm", "-r", "sites/b"]);
    assert_says(&repository, 0, &["Application sites/b goes"]);
    repository.git(&["rm", "-r", "sites/a"]);
    assert_says(
        &repository,
        2,
        &["PVC data: Argo CD deletes it with Application sites/a"],
    );
    repository.write("apps/set.yaml", &set("places"));
    assert_says(
        &repository,
        2,
        &["PVC data: Argo CD deletes it with Application sites/a"],
    );
    repository.write("sites/c/kustomization.yaml", "resources: [absent.yaml]");
    assert_says(&repository, 2, &["sites/c does not build"]);
}

#[test]
fn pruning_the_namespace_of_the_sealing_keys_is_stopped() {
    let namespace =
        |name: &str| format!("---\napiVersion: v1\nkind: Namespace\nmetadata: {{name: {name}}}\n");
    let sealed = "---\napiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\nmetadata: {name: login, namespace: shop}\nspec: {}\n";
    let controller = "---\napiVersion: apps/v1\nkind: Deployment\nmetadata: {name: unsealer, namespace: vault}\nspec:\n  selector: {matchLabels: {app: unsealer}}\n  template:\n    metadata: {labels: {app: unsealer}}\n    spec: {containers: [{name: main, image: 'example/sealed-secrets-controller:1'}]}\n";
    let both = format!("{sealed}{controller}");
    for (pruned, staying, is_stopped) in [
        ("vault", &*both, true),
        ("sealed-secrets", sealed, true),
        ("sealed-secrets", &both, false),
        ("vault", sealed, false),
        ("sealed-secrets", "", false),
    ] {
        let Some(repository) = shop(&(namespace(pruned) + staying)) else {
            return;
        };
        repository.write(MORE, staying);
        if is_stopped {
            assert_says(&repository, 2, &["sealing keys", "1 SealedSecret"]);
        } else {
            let printed = assert_says(&repository, 3, &["which PVCs"]);
            assert!(!printed.contains("sealing key"), "{printed}");
        }
    }
}

#[test]
fn a_removed_manifest_is_a_deletion_whatever_its_application_says() {
    let Some(repository) = shop(PVC) else { return };
    let automatic = "{automated: {prune: true}}";
    for policy in [
        "{}",
        "{automated: {}}",
        "{automated: {prune: true}, syncOptions: [Prune=false]}",
    ] {
        repository.write(APP, &application("shop", "shop").replace(automatic, policy));
        publish(&repository);
        repository.write(MORE, "");
        assert_says(&repository, 2, &["PVC data: its manifest is removed"]);
    }
}

#[test]
fn a_removed_manifest_is_a_deletion_although_no_application_is_known() {
    let Some(repository) = shop("") else { return };
    let template =
        "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata:\n  name: {{ .Release.Name }}\n";
    let json =
        r#"{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}}"#;
    let disk = "{apiVersion: cdi.kubevirt.io/v1beta1, kind: DataVolume, metadata: {name: root}}";
    let files = [
        ("plain/pvc.yaml", PVC),
        ("json/pvc.json", json),
        ("vm/disk.yaml", disk),
        ("chart/templates/pvc.yaml", template),
        ("listed/pvc.yaml", PVC),
    ];
    for (file, text) in files {
        repository.write(file, text);
    }
    repository.write("listed/kustomization.yaml", "resources: [pvc.yaml]");
    repository.write("safe/pvc.yaml", &pvc_with_options("Prune=false"));
    publish(&repository);
    for (file, _) in files {
        repository.git(&["rm", "-r", file.split('/').next().unwrap()]);
        assert_says(&repository, 2, &[file, "its manifest is removed"]);
    }
    repository.write("listed/kustomization.yaml", "resources: []");
    assert_says(&repository, 2, &["PVC data: its manifest is removed"]);
    // Another directory may belong to another Application.
    repository.git(&["mv", "plain/pvc.yaml", "vm"]);
    assert_says(&repository, 2, &["PVC data: its manifest is removed"]);

    repository.git(&["mv", "plain/pvc.yaml", "plain/data.yaml"]);
    assert_says(&repository, 3, &["No known Application reads"]);
    repository.write("plain/pvc.yaml", &PVC.replace("1Gi", "2Gi"));
    assert_says(&repository, 3, &["No known Application reads"]);
    repository.git(&["rm", "safe/pvc.yaml"]);
    assert_says(&repository, 3, &["No known Application reads"]);
}

#[test]
fn a_new_application_replaces_the_pvc_that_another_one_leaves() {
    let options = "argocd.argoproj.io/sync-options: 'Delete=false,Prune=false'";
    let pvc = PVC.replace("data}", &format!("data, annotations: {{{options}}}}}"));
    let Some(repository) = shop(&pvc) else { return };
    let rename = || replace(&repository, APP, "name: shop", "name: store");
    rename();
    let said = assert_says(&repository, 0, &[]);
    assert!(!said.contains("deletes it"), "{said}");
    rename();
    replace(
        &repository,
        MORE,
        "Prune=false",
        "Prune=false,Force=true,Replace=true",
    );
    assert_says(&repository, 2, &["PVC data: Force with Replace deletes it"]);
}

#[test]
fn a_removed_manifest_has_the_namespace_of_its_removed_application() {
    let options = "annotations: {argocd.argoproj.io/sync-options: Delete=false}";
    let Some(repository) = shop(&PVC.replace("data}", &format!("data, {options}}}"))) else {
        return;
    };
    repository.git(&["rm", "-r", APP, "shop"]);
    repository.commit_all("Remove the shop");
    let run = super::shop::check(&repository, &["-o", "json"]);
    let report: serde_json::Value = serde_json::from_str(&run.stdout).unwrap();
    let first = &report["findings"][0];
    assert_eq!(first["severity"], "critical", "{report}");
    assert_eq!(first["object"]["namespace"], "shop", "{report}");
}
