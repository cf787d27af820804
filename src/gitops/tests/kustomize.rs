//! Kustomizations: the place that wins is edited.

use serde_json::json;

use super::repo::*;
use crate::domain::edit::EditOp;

/// Creates a base, and the overlay `prod` with these settings and further files.
macro_rules! overlay {
    ($settings:expr $(, $file:expr => $contents:expr)* $(,)?) => {
        repo![
            "base/kustomization.yaml" => "resources:\n  - deployment.yaml\n  - service.yaml\n",
            "base/deployment.yaml" => DEPLOYMENT,
            "base/service.yaml" => SERVICE,
            "prod/kustomization.yaml" => format!("resources:\n  - ../base\n{}", $settings),
            $($file => $contents),*
        ]
    };
}
pub(super) use overlay;

const LIMIT_PATCH: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  template:
    spec:
      containers:
        - name: app
          resources:
            limits:
              memory: 200Mi
          livenessProbe:
            tcpSocket:
              port: 80
";

fn web() -> Live {
    Live::new(DEPLOYMENT, "prod")
}

#[test]
fn a_renamed_object_is_edited_in_its_base_and_other_overlays_are_named() {
    let repo = overlay!(
        "namePrefix: prod-\nnameSuffix: -v1\nnamespace: prod\ncommonLabels:\n  env: prod\n",
        "test/kustomization.yaml" => "resources: [../base]\n",
    );
    let live = Live::new(SERVICE, "prod")
        .with("metadata.name", "prod-web-v1")
        .with("spec.selector.env", "prod");
    let patch = live.fix(
        &repo,
        &[set("spec.selector", json!({"app": "web", "env": "prod"}))],
    );
    assert_eq!(
        changes(&patch),
        ["base/service.yaml", "-app: wbe", "+app: web"]
    );
    assert_eq!(
        patch.notes,
        ["base/service.yaml is shared: the change also reaches test."]
    );
    assert_eq!(
        patch.checks[0].detail,
        "none of kustomize, oc and kubectl is installed"
    );
    assert_has(
        &live.error(&repo, &[set("spec.selector.env", "test")]),
        "prod/kustomization.yaml:6: this setting applies to every object",
    );
}

#[test]
fn labels_reach_selectors_only_if_asked() {
    let repo = overlay!(
        "labels:\n  - pairs: {app: x}\n    includeTemplates: true\n  - pairs: {tier: front}\n    includeSelectors: true\ncommonAnnotations: {a: b}\n"
    );
    let live = Live::new(SERVICE, "prod");
    assert_eq!(
        live.locate(&repo.checkouts(), "spec.selector.app"),
        "base/service.yaml:7"
    );
    assert_eq!(
        live.locate(&repo.checkouts(), "spec.selector.tier"),
        "prod/kustomization.yaml:6"
    );
    assert_eq!(
        web().fix(&repo, &[set(MEMORY, "1Gi")]).location.file,
        "base/deployment.yaml"
    );
}

#[test]
fn a_patch_wins_and_a_new_field_goes_where_its_parent_is_declared() {
    for key in [
        "patches:\n  - path: limit.yaml\n",
        "patchesStrategicMerge:\n  - limit.yaml\n",
    ] {
        let repo = overlay!(key, "prod/limit.yaml" => LIMIT_PATCH);
        let live = web()
            .with(MEMORY, "200Mi")
            .with(&format!("{APP}.livenessProbe.timeoutSeconds"), 1);
        let edits = [
            set(MEMORY, "1Gi"),
            set(&format!("{APP}.livenessProbe.timeoutSeconds"), 5),
            set(&format!("{APP}.resources.limits.cpu"), "1"),
        ];
        assert_eq!(
            changes(&live.fix(&repo, &edits)),
            [
                "prod/limit.yaml",
                "-memory: 200Mi",
                "+memory: 1Gi",
                "+timeoutSeconds: 5",
                "base/deployment.yaml",
                "+cpu: \"1\""
            ]
        );
    }
}

#[test]
fn a_removed_field_leaves_every_layer() {
    let repo = overlay!("patches:\n  - path: limit.yaml\n", "prod/limit.yaml" => LIMIT_PATCH);
    let edits = [edit(&format!("{APP}.resources"), EditOp::Remove)];
    let patch = web().with(MEMORY, "200Mi").fix(&repo, &edits);
    assert_eq!(patch.files.len(), 2);
    assert!(
        patch
            .files
            .iter()
            .all(|file| !file.after.contains("resources"))
    );
}

#[test]
fn a_new_field_goes_to_a_patch_that_replaces_its_parent() {
    let patch = LIMIT_PATCH.replace(
        "memory: 200Mi",
        "memory: 200Mi\n              $patch: replace",
    );
    let repo = overlay!("patches:\n  - path: limit.yaml\n", "prod/limit.yaml" => patch);
    let patch = web().fix(
        &repo,
        &[set(&format!("{APP}.resources.limits.cpu"), "500m")],
    );
    assert_eq!(changes(&patch), ["prod/limit.yaml", "+cpu: 500m"]);
}

#[test]
fn a_list_without_a_merge_key_belongs_to_the_last_patch() {
    let patch = format!(
        "{LIMIT_PATCH}          args:\n            - -v\n          env:\n            - {{name: A, value: b}}\n"
    );
    let repo = overlay!("patches:\n  - path: limit.yaml\n", "prod/limit.yaml" => patch);
    let live = web()
        .with(&format!("{APP}.args"), json!(["-v"]))
        .with(&format!("{APP}.env[name=A].value"), "b");
    let edits = [
        edit(&format!("{APP}.args"), EditOp::Append("-v".into())),
        edit(
            &format!("{APP}.env"),
            EditOp::Append(json!({"name": "HOME", "value": "/tmp"})),
        ),
    ];
    let patch = live.fix(&repo, &edits);
    assert_eq!(patch.files.len(), 1);
    assert_eq!(patch.files[0].after.matches("- -v").count(), 2);
}

#[test]
fn an_inline_patch_with_a_target_is_edited_in_place() {
    let inline: Vec<String> = LIMIT_PATCH
        .lines()
        .map(|line| format!("      {line}\n"))
        .collect();
    let repo = overlay!(format!(
        "patches:\n  - target:\n      kind: Deployment\n      name: w.*\n    patch: |- # limits\n{}namePrefix: p-\n",
        inline.concat().replace("name: web", "name: any")
    ));
    let live = web().with("metadata.name", "p-web").with(MEMORY, "200Mi");
    assert_eq!(
        live.locate(&repo.checkouts(), MEMORY),
        "prod/kustomization.yaml:19"
    );
    let patch = live.fix(&repo, &[set(MEMORY, "1Gi")]);
    assert_eq!(
        changes(&patch),
        ["prod/kustomization.yaml", "-memory: 200Mi", "+memory: 1Gi"]
    );
}

#[test]
fn a_json_patch_counts_positions_after_the_patches_before_it() {
    let operations = "- op: replace\n  path: /spec/template/spec/containers/0/resources/limits/memory\n  value: 300Mi\n\
        - op: add\n  path: /spec/template/spec/containers/0/env\n  value:\n    - name: A\n      value: b\n";
    let repo = overlay!(
        "patches:\n  - path: limit.yaml\npatchesJson6902:\n  - path: ops.yaml\n    target: {group: apps, version: v1, kind: Deployment, name: web}\n",
        "prod/limit.yaml" => LIMIT_PATCH,
        "prod/ops.yaml" => operations,
    );
    let edits = [
        set(MEMORY, "1Gi"),
        set(&format!("{APP}.env[name=HOME].value"), "/tmp"),
    ];
    assert_eq!(
        changes(&web().with(MEMORY, "300Mi").fix(&repo, &edits)),
        [
            "prod/ops.yaml",
            "-value: 300Mi",
            "+value: 1Gi",
            "+- name: HOME",
            "+value: /tmp"
        ]
    );
}

#[test]
fn a_port_that_a_json_patch_renumbers_is_found_in_the_base() {
    let repo = overlay!(
        "patches:\n  - target: {kind: Service}\n    patch: '[{\"op\": \"replace\", \"path\": \"/spec/ports/0/port\", \"value\": 81}]'\n"
    );
    let live = Live::new(SERVICE, "prod").with("spec.ports[0].port", 81);
    let patch = live.fix(&repo, &[set("spec.ports[name=http].targetPort", 8080)]);
    assert_eq!(changes(&patch), ["base/service.yaml", "+targetPort: 8080"]);
    let patch = live.fix(&repo, &[set("spec.ports[name=http].port", 82)]);
    assert_has(&patch.files[0].after, "\"value\": 82}");
}

#[test]
fn a_component_patches_the_objects_of_its_parent() {
    let repo = overlay!(
        "components:\n  - ../big\n",
        "big/kustomization.yaml" => "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\npatches:\n  - path: limit.yaml\n    target: {kind: Deployment, labelSelector: '!old,tier notin (a,b)'}\n",
        "big/limit.yaml" => LIMIT_PATCH,
    );
    let patch = web()
        .with(MEMORY, "200Mi")
        .fix(&repo, &[set(MEMORY, "1Gi")]);
    assert_eq!(
        changes(&patch),
        ["big/limit.yaml", "-memory: 200Mi", "+memory: 1Gi"]
    );
}

#[test]
fn images_are_written_as_their_entry_needs() {
    let own = "prod/kustomization.yaml";
    let base = "base/deployment.yaml";
    for (entry, live, new, expected) in [
        (
            "newTag: v2",
            "web:v2",
            "web:1.10",
            &[own, "-newTag: v2", "+newTag: \"1.10\""][..],
        ),
        (
            "newTag: v2",
            "web:v2",
            "r:5000/w:v2",
            &[own, "+newName: r:5000/w"],
        ),
        (
            "newTag: v2",
            "web:v2",
            "web@sha256:ab",
            &[own, "-newTag: v2", "+digest: sha256:ab"],
        ),
        (
            "newName: r/w",
            "r/w:1.0",
            "r/w:0.9",
            &[base, "-image: web:1.0", "+image: web:0.9"],
        ),
        (
            "newName: r/w",
            "r/w:1.0",
            "q/w:1.0",
            &[own, "-newName: r/w", "+newName: q/w"],
        ),
    ] {
        let repo = overlay!(format!("images:\n  - name: web\n    {entry}\n"));
        assert_eq!(
            changes(&web().with(IMAGE, live).fix(&repo, &[set(IMAGE, new)])),
            expected
        );
    }
}

#[test]
fn replicas_are_edited_in_their_entry() {
    let repo = overlay!("namePrefix: p-\nreplicas:\n  - name: web\n    count: 2\n");
    let live = web()
        .with("metadata.name", "p-web")
        .with("spec.replicas", 2);
    let patch = live.fix(&repo, &[set("spec.replicas", 3)]);
    assert_eq!(
        changes(&patch),
        ["prod/kustomization.yaml", "-count: 2", "+count: 3"]
    );
}

#[test]
fn a_reference_is_written_without_prefix_and_hash() {
    let repo =
        overlay!("namePrefix: p-\nconfigMapGenerator:\n  - name: settings\n    literals: [a=b]\n");
    let name = format!("p-settings{HASH}");
    let sources = json!([{"configMapRef": {"name": name}}]);
    let patch = web()
        .with("metadata.name", "p-web")
        .fix(&repo, &[set(&format!("{APP}.envFrom"), sources)]);
    assert_eq!(changes(&patch).last().unwrap(), "+name: settings");
    let generated = Live::new("{apiVersion: v1, kind: ConfigMap, metadata: {}}", "prod")
        .with("metadata.name", name);
    assert_has(
        &generated.error(&repo, &[set("metadata.labels.a", "c")]),
        "prod/kustomization.yaml:5: a generator",
    );
}

#[test]
fn a_new_manifest_is_listed_beside_the_object() {
    let repo = overlay!("namePrefix: p-\nnamespace: prod\n");
    let live = web().with("metadata.name", "p-web");
    for name in ["p-web", "web"] {
        let account = json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name, "namespace": "prod"}});
        let edits = [set("spec.template.spec.serviceAccountName", name)];
        assert_eq!(
            changes(&live.fix_adding(&repo, &edits, Some(&account))).join(" "),
            "base/deployment.yaml +serviceAccountName: web \
             base/serviceaccount-web.yaml +apiVersion: v1 +kind: ServiceAccount +metadata: +name: web \
             base/kustomization.yaml +- serviceaccount-web.yaml"
        );
    }
}

#[test]
fn a_change_that_reaches_another_object_is_refused() {
    let repo = overlay!(
        "  - other.yaml\nimages:\n  - {name: web, newTag: v2}\n",
        "prod/other.yaml" => DEPLOYMENT.replace("name: web", "name: other"),
    );
    let message = web()
        .with(IMAGE, "web:v2")
        .error(&repo, &[set(IMAGE, "web:v1")]);
    assert_has(
        &message,
        "it also changes spec.template.spec.containers[1].image of",
    );
    assert_has(&message, "other");
}

#[test]
fn a_replacement_is_named_and_not_edited() {
    let repo = overlay!(
        "replacements:\n  - source: {kind: Deployment, fieldPath: spec.template.metadata.labels.app}\n    targets:\n      - select: {kind: Service}\n        fieldPaths: [spec.selector.app]\n"
    );
    let message = Live::new(SERVICE, "prod").error(&repo, &[set("spec.selector.app", "x")]);
    assert_has(&message, "prod/kustomization.yaml:4: this replacement");
}

#[test]
fn the_renderer_catches_a_plugin_that_overrides_the_edit() {
    let plugin =
        "apiVersion: builtin\nkind: PatchTransformer\nmetadata: {name: limit}\npath: limit.yaml\n";
    let repo = overlay!("transformers: [plugin.yaml]\n", "prod/plugin.yaml" => plugin, "prod/limit.yaml" => LIMIT_PATCH);
    if is_installed("kustomize") {
        let renderers = [("no-such-renderer", "build"), ("kustomize", "build")];
        let result = web().patch(&repo.checkouts(), &[set(MEMORY, "1Gi")], None, &renderers);
        assert_has(
            &result.unwrap_err().to_string(),
            "is not rendered as intended",
        );
    }
}

#[test]
fn a_linked_base_and_a_file_outside_the_overlay_are_rendered() {
    let repo = overlay!("", "linked/kustomization.yaml" => "resources: [../alias]\npatches:\n  - path: ../limit.yaml\n", "limit.yaml" => LIMIT_PATCH);
    std::os::unix::fs::symlink("base", repo.root().join("alias")).unwrap();
    repo.commit();
    let patch = Live::new(DEPLOYMENT, "linked").fix(&repo, &[set(IMAGE, "web:2")]);
    assert_eq!(patch.location.file, "base/deployment.yaml");
}

#[test]
fn a_patch_does_not_fetch_a_remote_base() {
    let repo = overlay!("  - https://token@git.invalid/base?ref=v1\n");
    // This renderer would fail the test with another reason if it ran.
    let patch = web().patch(
        &repo.checkouts(),
        &[set(MEMORY, "1Gi")],
        None,
        &[("false", "build")],
    );
    let check = &patch.unwrap().checks[0];
    assert_eq!(
        (check.ran, &*check.detail),
        (false, "the remote https://git.invalid/base was not fetched")
    );
    assert_has(
        &web()
            .with("metadata.name", "db")
            .locate(&repo.checkouts(), ""),
        "was not fetched",
    );
}

#[test]
fn a_broken_kustomization_names_its_file() {
    for (settings, expected) in [
        ("  - gone.yaml\n", "lists gone.yaml, which does not exist"),
        (
            "  - .\n",
            "prod/kustomization.yaml: the kustomization includes itself",
        ),
        ("a: [\n", "prod/kustomization.yaml: invalid YAML"),
    ] {
        let repo = overlay!(settings);
        assert_has(&web().locate(&repo.checkouts(), ""), expected);
    }
}
