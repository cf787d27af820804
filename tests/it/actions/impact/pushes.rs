//! A typed `git push` is planned by the syncs that it causes, or else by its reach.

use std::{fs, path::PathBuf, process::Command};

use serde_json::{Value, json};

use super::{
    changes::generated,
    explain::Objects,
    reach::{application, volume},
    stopping::{assert_says, template, terminating, with_web},
};

const PVC: &str =
    "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: data, namespace: db}\n";

/// A checkout with the manifest of the PVC `db/data`, and its remote.
struct Repository(tempfile::TempDir);

impl Repository {
    fn new() -> Self {
        let repository = Self(tempfile::tempdir().unwrap());
        fs::create_dir_all(repository.checkout().join("apps/db")).unwrap();
        repository.git(&["init", "-q", "--bare", "-b", "main", &repository.url()]);
        repository.git(&["init", "-q", "-b", "main"]);
        repository.git(&["remote", "add", "origin", &repository.url()]);
        repository.write("apps/db/pvc.yaml", PVC);
        repository.write("apps/db/README", "");
        // Auto-sync refuses to prune the last object of an Application.
        repository.write(
            "apps/db/note.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: note, namespace: db}\n",
        );
        repository.commit();
        repository.git(&["push", "-qu", "origin", "main"]);
        repository
    }

    fn checkout(&self) -> PathBuf {
        self.0.path().join("checkout")
    }

    fn url(&self) -> String {
        self.0.path().join("origin.git").display().to_string()
    }

    fn git(&self, arguments: &[&str]) -> String {
        let output = Command::new("git")
            .args(["-c", "user.name=Test", "-c", "user.email=test@example.com"])
            .args(arguments)
            .env("GIT_CONFIG_GLOBAL", "/dev/null")
            .current_dir(self.checkout())
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap().trim().into()
    }

    fn write(&self, file: &str, contents: &str) {
        fs::write(self.checkout().join(file), contents).unwrap();
    }

    fn commit(&self) {
        self.git(&["add", "--all"]);
        self.git(&["commit", "-qm", "Change"]);
    }

    fn remove(&self, path: &str) {
        self.git(&["rm", "-qr", path]);
        self.commit();
    }

    /// A cluster in which an Application with auto-prune follows `main` of the repository at `url`.
    fn followed_as(&self, url: &str) -> Objects {
        let mut objects = volume();
        let app = application(&json!({"automated": {"prune": true}}), true);
        objects.0.push(app);
        let source = json!({"repoURL": url, "path": "apps/db", "targetRevision": "main"});
        let sync = json!({"status": "Synced", "revision": self.git(&["rev-parse", "origin/main"])});
        let fields = json!({"spec": {"source": source}, "status": {"sync": sync}});
        objects.patch("Application", fields)
    }

    fn explain(&self, objects: &Objects, arguments: &str) -> Value {
        let checkout = self.checkout();
        objects.explain(&format!("git -C {} push {arguments}", checkout.display()))
    }
}

fn assert_reaches(explained: &Value, is_reached: bool) {
    let found = (
        explained["override_required"] == true,
        explained["volumes"][0]["pvc"] == "db/data",
    );
    assert_eq!(found, (is_reached, is_reached), "{explained}");
}

#[test]
fn a_push_needs_the_override_only_if_its_sync_deletes_a_pvc() {
    let repository = Repository::new();
    let objects = repository.followed_as(&repository.url());
    repository.write("apps/db/README", "changed");
    repository.commit();
    assert_reaches(&repository.explain(&objects, ""), false);

    repository.remove("apps/db/pvc.yaml");
    let explained = repository.explain(&objects, "");
    assert_reaches(&explained, true);
    let impact = explained["impact"].to_string();
    assert!(impact.contains("it deletes apps/db/pvc.yaml"), "{impact}");
    assert_reaches(&repository.explain(&objects, "origin HEAD:other"), false);
    assert_reaches(&repository.explain(&objects, "--dry-run"), false);
    let aliased = repository.followed_as("http://git.svc/apps.git");
    assert_reaches(&repository.explain(&aliased, ""), true);

    let pushed = repository.git(&["ls-remote", "origin"]);
    assert!(!pushed.contains(&repository.git(&["rev-parse", "HEAD"])));
}

#[test]
fn a_pvc_is_recreated_by_options_that_only_the_live_object_has() {
    let repository = Repository::new();
    let objects = repository.followed_as(&repository.url());
    repository.remove("apps/db/note.yaml");
    assert_reaches(&repository.explain(&objects, ""), false);
    let annotations = json!({"argocd.argoproj.io/sync-options": "Force=true,Replace=true"});
    let forced = objects.patch(
        "PersistentVolumeClaim",
        json!({"metadata": {"annotations": annotations}}),
    );
    assert_reaches(&repository.explain(&forced, ""), true);
}

#[test]
fn git_says_which_branch_a_push_moves() {
    let repository = Repository::new();
    let objects = repository.followed_as(&repository.url());
    repository.git(&["switch", "-qc", "feature", "--track", "origin/main"]);
    repository.remove("apps/db/pvc.yaml");
    assert_reaches(&repository.explain(&objects, "origin feature"), false);
    repository.git(&["config", "push.default", "upstream"]);
    assert_reaches(&repository.explain(&objects, "origin feature"), true);
}

#[test]
fn a_push_that_cannot_be_planned_reaches_every_application_with_auto_sync() {
    let repository = Repository::new();
    let objects = repository.followed_as(&repository.url());
    assert_reaches(&repository.explain(&objects, "absent main"), true);
    let mut manual = volume();
    manual.0.push(application(&json!({}), true));
    for line in [
        "sh -c 'git push'",
        "git commit -am fix && git push origin other",
        "ssh host git push",
        "git push --receive-pack=other",
        "gh pr merge 1",
    ] {
        assert_reaches(&objects.explain(line), true);
        assert_reaches(&manual.explain(line), false);
    }
}

#[test]
fn a_push_that_removes_a_directory_makes_an_application_set_drop_its_application() {
    let repository = Repository::new();
    let git = json!({"repoURL": repository.url(), "revision": "HEAD", "directories": [{"path": "apps/*"}]});
    let spec = json!({"spec": {"generators": [{"matrix": {"generators": [{"git": git}]}}]}});
    let objects = generated().add(
        "argoproj.io/v1alpha1",
        "ApplicationSet",
        "argocd/apps",
        spec,
    );
    repository.remove("apps/db/README");
    assert_reaches(&repository.explain(&objects, ""), false);
    // without its generators, nothing is ruled out
    assert_reaches(&repository.explain(&generated(), ""), true);
    repository.remove("apps/db");
    assert_reaches(&repository.explain(&objects, ""), true);
}

#[test]
fn a_push_is_judged_by_the_pods_that_it_stops() {
    let repository = Repository::new();
    let mut web = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "db"}, "spec": {"template": template()}});
    let commit = |web: &Value| {
        repository.write("apps/db/web.json", &web.to_string());
        repository.commit();
    };
    commit(&web);
    repository.git(&["push", "-q"]);
    let resources = json!([{"kind": "PersistentVolumeClaim", "namespace": "db", "name": "data", "status": "Synced"},
        {"kind": "ConfigMap", "namespace": "db", "name": "note", "status": "Synced"},
        {"group": "apps", "kind": "Deployment", "namespace": "db", "name": "web", "status": "Synced"}]);
    let objects = || {
        with_web(repository.followed_as(&repository.url()))
            .patch("Application", json!({"status": {"resources": resources}}))
    };

    web["metadata"]["labels"] = json!({"team": "shop"});
    commit(&web);
    assert_reaches(&repository.explain(&terminating(objects()), ""), false);

    web["spec"]["template"]["spec"]["containers"][0]["image"] = "app:2".into();
    commit(&web);
    assert_reaches(&repository.explain(&objects(), ""), false);
    let explained = repository.explain(&terminating(objects()), "");
    assert_reaches(&explained, true);
    assert_says(
        &explained,
        "restoring its manifest does not cancel",
        "at risk",
    );

    repository.git(&["reset", "-q", "--hard", "origin/main"]);
    repository.remove("apps/db/pvc.yaml");
    assert_says(
        &repository.explain(&objects(), ""),
        "Deployment web still mounts PVC data",
        "differ",
    );
}

#[test]
fn a_push_that_does_not_build_is_asked_about_and_deletes_nothing() {
    let repository = Repository::new();
    let objects = repository.followed_as(&repository.url());
    repository.write("apps/db/pvc.yaml", &format!("{PVC}spec: ["));
    repository.commit();
    let explained = repository.explain(&objects, "");
    assert_reaches(&explained, false);
    assert_eq!(explained["verdict"], "ask");
    assert_says(&explained, "does not build: invalid YAML", "at risk");
}

#[test]
fn a_push_that_prunes_the_namespace_of_the_sealing_keys_needs_the_override() {
    let repository = Repository::new();
    repository.write(
        "apps/db/namespace.yaml",
        "apiVersion: v1\nkind: Namespace\nmetadata: {name: vault}\n",
    );
    repository.commit();
    repository.git(&["push", "-q"]);
    let with_controller_in = |namespace: &str| {
        let containers = json!([{"name": "sealed-secrets-controller"}]);
        let controller = json!({"spec": {"template": {"spec": {"containers": containers}}}});
        let key = format!("{namespace}/unsealer");
        let resource = json!({"kind": "Namespace", "name": "vault", "status": "Synced"});
        repository
            .followed_as(&repository.url())
            .patch("Application", json!({"status": {"resources": [resource]}}))
            .add("v1", "Namespace", "/vault", json!({}))
            .add("apps/v1", "Deployment", &key, controller)
            .add(
                "bitnami.com/v1alpha1",
                "SealedSecret",
                "db/login",
                json!({}),
            )
    };
    repository.remove("apps/db/namespace.yaml");
    for (namespace, is_guarded) in [("vault", true), ("kube-system", false)] {
        let explained = repository.explain(&with_controller_in(namespace), "");
        assert_eq!(explained["override_required"], is_guarded, "{explained}");
        let impact = explained["impact"].to_string();
        assert_eq!(impact.contains("1 SealedSecret: db/login"), is_guarded);
    }
}
