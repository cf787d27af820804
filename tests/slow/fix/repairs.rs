//! The stages of a repair, and the patches that a history gives, from a dump and a checkout.

use serde_json::{Value, json};

use super::repository::Repository;
use crate::common::{
    cluster::{Cluster, ago},
    run::Run,
    skip::is_installed,
};

const PVC: &str = "pvc/shop/data";

/// Commits some files `age` seconds before the time of the dump, and returns the commit.
fn commit(repo: &Repository, age: i64, files: &[(&str, &str)]) -> String {
    for (file, text) in files {
        repo.write(file, text);
    }
    repo.git(&["add", "--all"]);
    let mut git = repo.isolated("git");
    git.current_dir(repo.checkout())
        .env("GIT_COMMITTER_DATE", ago(age))
        .args(["commit", "-m", "Work", "--date", &ago(age)]);
    assert_eq!(Run::of(&mut git).code, 0);
    repo.git(&["rev-parse", "HEAD"])
}

/// Returns a repository whose first commit is a day old.
fn repository(files: &[(&str, &str)]) -> Option<Repository> {
    let repo = Repository::with_files(&[("README.md", "\n")])?;
    repo.git(&["update-ref", "-d", "HEAD"]);
    commit(&repo, 86_400, files);
    repo.git(&["push", "--force"]);
    is_installed("kustomize").then_some(repo)
}

fn with_app(cluster: Cluster, app: Value) -> Cluster {
    let name = app["metadata"]["name"].as_str().unwrap().to_owned();
    cluster.add("argoproj.io/v1alpha1", "Application", &name, app)
}

fn synced(commit: &str, age: i64) -> Value {
    json!({"id": 100_000 - age, "revision": commit, "deployedAt": ago(age)})
}

fn run(repo: &Repository, cluster: &Cluster, args: &[&str]) -> Run {
    cluster.write(&repo.path("dump"));
    let mut command = repo.redbutton();
    command
        .current_dir(repo.checkout())
        .args(args)
        .args(["--now", Cluster::NOW, "--dump"])
        .arg(repo.path("dump"));
    Run::of(&mut command)
}

fn pvc(class: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data", "namespace": "shop"},
        "spec": {"storageClassName": class, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})
}

#[test]
fn a_fix_by_hand_is_followed_to_the_step_that_is_left_and_is_never_the_cause() {
    let Some(repo) = repository(&[("shop/README.md", "\n")]) else {
        return;
    };
    let breaking = commit(&repo, 3610, &[("shop/data.json", &pvc("fats").to_string())]);
    repo.git(&["push"]);
    let mut pending = pvc("fats");
    pending["status"] = json!({"phase": "Pending"});
    let class = json!({"provisioner": "csi.example.com"});
    let cluster = Cluster::healthy()
        .add("storage.k8s.io/v1", "StorageClass", "fast", class)
        .add("v1", "PersistentVolumeClaim", "data", pending.clone());
    let mut app = repo.application("shop", "shop", &[&pending]);
    app["status"]["history"] = json!([synced(&breaking, 3600)]);
    let diagnose = |app: &Value| {
        let cluster = with_app(cluster.clone(), app.clone());
        let json = run(&repo, &cluster, &["diagnose", PVC, "-o", "json"]).stdout;
        let diagnosis: Value = serde_json::from_str(&json).unwrap();
        assert_eq!(diagnosis["commit"]["id"], breaking, "{json}");
        (diagnosis["repair"].clone(), cluster)
    };

    // A commit to something else is no fix.
    commit(
        &repo,
        400,
        &[(
            "shop/notes.json",
            r#"{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "notes"}}"#,
        )],
    );
    assert_eq!(diagnose(&app).0, Value::Null);

    let fix = commit(&repo, 300, &[("shop/data.json", &pvc("fast").to_string())]);
    let assert_stage = |app: &Value, stage: &str, step: &str| {
        let (repair, cluster) = diagnose(app);
        assert_eq!(
            [&repair["commit"], &repair["stage"]],
            [&*fix, stage],
            "{repair}"
        );
        assert!(
            repair["step"].as_str().unwrap().starts_with(step),
            "{repair}"
        );
        let again = run(&repo, &cluster, &["fix", PVC]);
        assert_eq!((again.code, &*again.stdout), (1, ""));
        assert!(again.stderr.contains(step), "{}", again.stderr);
    };
    assert_stage(&app, "push", "Push the fix");
    repo.git(&["push"]);
    assert_stage(&app, "sync", "Refresh Argo CD app shop");
    app["status"]["sync"] = json!({"status": "OutOfSync", "revision": fix});
    assert_stage(&app, "sync", "Sync Argo CD app shop");
    let result = json!({"kind": "PersistentVolumeClaim", "namespace": "shop", "name": "data", "status": "SyncFailed",
        "message": "spec: Forbidden: spec is immutable after creation except resources.requests"});
    app["status"]["operationState"] = json!({"phase": "Failed", "startedAt": ago(290), "finishedAt": ago(280),
        "operation": {"sync": {"revision": fix}}, "syncResult": {"revision": fix, "resources": [result]}});
    assert_stage(&app, "sync", "Delete PVC data");
}

fn web(cluster: &Cluster) -> Value {
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
        "spec": cluster.object("Deployment", "web")["spec"]})
}

/// The overlays `shop` and `test` share a base. One commit upgrades the base and breaks the build of `test`.
fn shared_base(broken: &[(&str, &str)], error: &str) -> Option<(Repository, Cluster)> {
    let cluster = Cluster::healthy().container("web", json!({"image": "registry.example/app:2"}));
    let upgraded = web(&cluster).to_string();
    let repo = repository(&[
        ("base/kustomization.yaml", "resources: [web.json]\n"),
        ("base/web.json", &upgraded.replace("app:2", "app:1")),
        ("shop/kustomization.yaml", "resources: [../base]\n"),
        (
            "test/kustomization.yaml",
            "resources: [../base]\npatches:\n- path: size.yaml\n",
        ),
        ("test/size.yaml", &size("web")),
    ])?;
    let good = repo.git(&["rev-parse", "HEAD"]);
    let bad = commit(
        &repo,
        600,
        &[&[("base/web.json", &*upgraded)], broken].concat(),
    );
    repo.git(&["push"]);
    let mut shop = repo.application("shop", "shop", &[cluster.object("Deployment", "web")]);
    shop["status"]["history"] = json!([synced(&good, 86_000), synced(&bad, 590)]);
    let mut test = repo.application("test", "test", &[]);
    test["spec"]["destination"]["namespace"] = "test".into();
    test["status"]["sync"]["status"] = "Unknown".into();
    test["status"]["history"] = json!([synced(&good, 86_000)]);
    let message = format!(
        "Failed to load target state: failed to generate manifest for source 1 of 1: {error}"
    );
    test["status"]["conditions"] =
        json!([{"type": "ComparisonError", "message": message, "lastTransitionTime": ago(590)}]);
    Some((repo, with_app(with_app(cluster, shop), test)))
}

fn size(name: &str) -> String {
    format!(
        "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: {name}\nspec:\n  replicas: 2\n"
    )
}

#[test]
fn a_broken_build_takes_back_the_fewest_files_whatever_its_error_says() {
    for (text, error) in [
        (&*size("wbe"), "no matches for Id Deployment.v1.apps/wbe"),
        ("kind: [", "the flow sequence has no end"),
        ("kind: [", "line 1: connection refused"),
    ] {
        let Some((repo, cluster)) = shared_base(&[("test/size.yaml", text)], error) else {
            return;
        };
        let fix = run(&repo, &cluster, &["fix", "app/argocd/test"]);
        assert_eq!(fix.code, 0, "{error}: {}", fix.stderr);
        assert!(!fix.stderr.contains("base"), "{}", fix.stderr);
        repo.apply(&fix.stdout);
        assert_eq!(repo.git(&["diff", "--name-only"]), "test/size.yaml");
        assert_eq!(repo.read("test/size.yaml"), size("web"));
    }
}

#[test]
fn a_patch_that_changes_a_healthy_application_is_a_choice_that_says_so() {
    // Only the base can go back, because the patch of `test` no longer fits it.
    let Some((repo, cluster)) = shared_base(&[("test/notes.txt", "\n")], "testing value failed")
    else {
        return;
    };
    let patch = "resources: [../base]\npatches:\n- target: {kind: Deployment}\n  patch: |\n    \
        - {op: test, path: /spec/template/spec/containers/0/image, value: 'registry.example/app:1'}\n";
    let upgraded = repo.read("base/web.json");
    repo.git(&["reset", "--hard", "HEAD^"]);
    let good = commit(&repo, 7200, &[("test/kustomization.yaml", patch)]);
    let bad = commit(&repo, 600, &[("base/web.json", &upgraded)]);
    repo.git(&["push", "--force"]);
    let at = |history: Value| json!({"status": {"sync": {"revision": bad}, "history": history}});
    let cluster = cluster
        .patch("Application", "shop", at(json!([synced(&bad, 590)])))
        .patch("Application", "test", at(json!([synced(&good, 7100)])));

    let default = run(&repo, &cluster, &["fix", "app/argocd/test"]);
    assert_eq!((default.code, &*default.stdout), (1, ""));
    let harm = "changes the healthy Deployment web of shop";
    assert!(default.stderr.contains(harm), "{}", default.stderr);
    let chosen = run(
        &repo,
        &cluster,
        &["fix", "app/argocd/test", "--choice", "1"],
    );
    assert!(chosen.stdout.contains("base/web.json"), "{}", chosen.stderr);
    assert!(
        chosen.stderr.contains("may have migrated data"),
        "{}",
        chosen.stderr
    );
}

#[test]
fn a_generated_config_map_is_edited_in_its_file() {
    let generator =
        "resources: [web.json]\nconfigMapGenerator:\n- name: site\n  files: [app.conf]\n";
    let mounting = |name: &str| {
        let mounts = json!({"volumeMounts": [{"name": "site", "mountPath": "/etc/app"}]});
        let volumes = json!({"volumes": [{"name": "site", "configMap": {"name": name}}]});
        super::settled::pod_spec(Cluster::healthy().container("web", mounts), &volumes)
    };
    let Some(repo) = repository(&[
        ("shop/kustomization.yaml", generator),
        ("shop/web.json", &web(&mounting("site")).to_string()),
        ("shop/app.conf", "port 80\nsize 1mb\n"),
    ]) else {
        return;
    };
    let broken = "port 80\nsize 1xb\n";
    let bad = commit(&repo, 100, &[("shop/app.conf", broken)]);
    repo.git(&["push"]);
    let built = Run::of(
        repo.isolated("kustomize")
            .arg("build")
            .arg(repo.checkout().join("shop")),
    )
    .stdout;
    let name = built
        .split_whitespace()
        .find(|word| word.starts_with("site-"))
        .unwrap();
    let cluster = mounting(name)
        .add(
            "v1",
            "ConfigMap",
            name,
            json!({"data": {"app.conf": broken}}),
        )
        .crashing("web")
        .log("web", "FATAL bad value \"1xb\" in /etc/app/app.conf:2\n");
    let managed =
        [("Deployment", "web"), ("ConfigMap", name)].map(|(kind, name)| cluster.object(kind, name));
    let mut app = repo.application("shop", "shop", &managed);
    app["spec"]["syncPolicy"] = json!({"automated": {"prune": true}});
    app["status"]["history"] = json!([synced(&bad, 90)]);
    let cluster = with_app(cluster.clone(), app);

    let diagnosis = run(&repo, &cluster, &["diagnose", "deploy/shop/web"]).stdout;
    assert!(
        diagnosis.contains("Correct line 2 of shop/app.conf"),
        "{diagnosis}"
    );
    let fix = run(&repo, &cluster, &["fix", "deploy/shop/web"]);
    assert!(fix.stdout.contains("+size 1mb"), "{}", fix.stderr);
    assert!(
        fix.stderr
            .contains(&format!("ConfigMap {name} is replaced")),
        "{}",
        fix.stderr
    );
}

#[test]
fn a_new_service_account_name_is_set_back_because_removing_it_has_no_effect() {
    let cluster = super::settled::missing_account("admin");
    let Some(repo) = repository(&[("shop/web.json", &format!("{:#}", web(&Cluster::healthy())))])
    else {
        return;
    };
    let bad = commit(
        &repo,
        100,
        &[("shop/web.json", &format!("{:#}", web(&cluster)))],
    );
    repo.git(&["push"]);
    let mut app = repo.application("shop", "shop", &[cluster.object("Deployment", "web")]);
    app["status"]["history"] = json!([synced(&bad, 90)]);
    let fix = run(&repo, &with_app(cluster, app), &["fix", "deploy/shop/web"]);
    assert!(
        fix.stdout.contains(r#""serviceAccountName": "default""#),
        "{fix:?}"
    );
}

/// Returns the commit in the diagnosis of `web`, which crashes since a commit changed these files.
fn blamed(files: &[(&str, &str)], changed: &[(&str, &str)], args: &[&str]) -> Option<Value> {
    let repo = repository(files)?;
    let good = repo.git(&["rev-parse", "HEAD"]);
    let bad = commit(&repo, 3610, changed);
    repo.git(&["push"]);
    let cluster = Cluster::healthy()
        .container("web", json!({"args": args}))
        .crashing("web")
        .log("web", "Error: unknown flag: --max-idle\n");
    let mut app = repo.application("shop", "shop", &[cluster.object("Deployment", "web")]);
    app["status"]["history"] = json!([synced(&good, 86_000), synced(&bad, 3600)]);
    let arguments = ["diagnose", "deploy/shop/web", "-o", "json"];
    let json = run(&repo, &with_app(cluster, app), &arguments).stdout;
    let diagnosis: Value = serde_json::from_str(&json).unwrap();
    assert_eq!(diagnosis["commit"]["id"], bad, "{json}");
    Some(diagnosis["commit"].clone())
}

#[test]
fn a_commit_is_shown_by_the_items_and_the_file_that_it_changed() {
    if !is_installed("helm") {
        return;
    }
    let template = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  template:\n    spec:\n      \
        containers:\n      - name: app\n        image: registry.example/app:1\n        args: {{ toJson .Values.flags }}\n";
    let commented = format!("# The shop.\n{template}");
    let values = |flags: &[&str]| format!("size: 1\nflags:\n- '{}'\n", flags.join("'\n- '"));
    let old = ["--port", "80", "--password", "hunter2", "--workers", "4"];
    let chart = [
        (
            "shop/Chart.yaml",
            "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
        ),
        ("shop/templates/web.yaml", template),
        ("shop/values.yaml", &values(&old)),
    ];
    for (flags, template, line, change) in [
        (
            [&old[..], &["--max-idle", "9"]].concat(),
            template,
            9,
            r#"args adds ["--max-idle","9"]"#,
        ),
        (
            [&["--max-idle"], &old[1..]].concat(),
            &*commented,
            3,
            r#"args changes ["--port"] → ["--max-idle"]"#,
        ),
        (
            [&old[..5], &["--max-idle"]].concat(),
            template,
            8,
            r#"args changes ["4"] → ["--max-idle"]"#,
        ),
    ] {
        let changed = [
            ("shop/values.yaml", &*values(&flags)),
            ("shop/templates/web.yaml", template),
        ];
        let Some(commit) = blamed(&chart, &changed, &flags) else {
            return;
        };
        assert_eq!(
            (&commit["file"], &commit["line"]),
            (&json!("shop/values.yaml"), &json!(line))
        );
        assert_eq!(
            commit["changes"],
            json!([format!("containers[name=app].{change}")])
        );
    }
}
