//! Data comes back under a real Argo CD that prunes and self-heals, for a user who only pushes.

use std::fs;

use serde_json::{Value, json};

use super::add_volume;
use crate::{
    common::skip::skip,
    fix::repository::Repository,
    node::{
        eventually,
        volumes::{
            stage::{FILE, Stage, Written, workload},
            user::User,
        },
        with_whole_node,
    },
    real::{argocd::server::ArgoCd, cluster::assets},
};

/// A repository whose Application `root` deploys the StorageClass and the other Applications.
struct GitOps<'a> {
    stage: &'a Stage<'a>,
    repo: Repository,
    url: String,
}

impl<'a> GitOps<'a> {
    fn new(stage: &'a Stage<'a>) -> Self {
        let class = format!(
            "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata:\n  name: {}\nprovisioner: kubernetes.io/host-path\n",
            stage.name
        );
        let repo = Repository::with_files(&[("root/class.yaml", &class)]).unwrap();
        let url = format!(
            "file://{}",
            repo.git(&["remote", "get-url", "origin"]).trim()
        );
        repo.git(&["remote", "set-url", "origin", &url]);
        Self { stage, repo, url }
    }

    fn application(&self, name: &str) -> Value {
        json!({
            "apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
            "metadata": {"name": name, "namespace": "argocd", "finalizers": ["resources-finalizer.argocd.argoproj.io"]},
            "spec": {
                "project": "default",
                "source": {"repoURL": self.url, "targetRevision": "main", "path": name},
                "destination": {"server": "https://kubernetes.default.svc", "namespace": name},
                "syncPolicy": {"automated": {"prune": true, "selfHeal": true}},
            },
        })
    }

    fn write(&self, file: &str, object: &Value) {
        self.repo
            .write(file, &serde_saphyr::to_string(object).unwrap());
    }

    /// Writes an app with a namespace of its name, the PVC `data` and the Deployment `db`.
    fn write_app(&self, name: &str) {
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        self.write(&format!("root/{name}.yaml"), &self.application(name));
        self.write(&format!("{name}/namespace.yaml"), &namespace);
        self.write(&format!("{name}/pvc.yaml"), &self.stage.pvc("data"));
        self.write(
            &format!("{name}/db.yaml"),
            &workload("Deployment", Some("data")),
        );
    }

    /// Pushes all files with plain Git, and tells Argo CD as a webhook would.
    fn push(&self) {
        self.repo.commit_all("Change the apps");
        self.repo.git(&["push"]);
        self.stage.run("kubectl annotate -n argocd applications --all --overwrite argocd.argoproj.io/refresh=normal");
    }

    fn until_synced(&self, app: &str) {
        let head = self.repo.git(&["rev-parse", "HEAD"]);
        eventually(|| {
            let status = self.stage.get("argocd", &format!("application/{app}"))["status"].take();
            let is_synced = status["sync"]["status"] == "Synced"
                && status["sync"]["revision"] == head.trim()
                && status["health"]["status"] == "Healthy"
                && status["operationState"]["phase"] != "Running";
            is_synced.then_some(()).ok_or(format!("{app}: {status}"))
        });
    }

    /// The checksum that the app's pod reads once Argo CD has nothing left to do; empty without the file.
    fn checksum(&self, app: &str) -> String {
        self.until_synced(app);
        let read = format!("sha256sum /data/{FILE} | cut -c-64");
        eventually(|| {
            let output = self.stage.node.run(
                "kubectl",
                &["exec", "-n", app, "deploy/db", "--", "sh", "-c", &read],
            );
            let checksum = String::from_utf8_lossy(&output.stdout).trim().to_owned();
            output
                .status
                .success()
                .then_some(checksum)
                .ok_or(format!("{output:?}"))
        })
    }

    #[track_caller]
    fn assert_refused(&self, arguments: &[&str], parts: &[&str]) {
        let (code, output) = User(self.stage).attempt(arguments);
        assert!(
            code != 0 && parts.iter().all(|part| output.contains(part)),
            "{output}"
        );
    }
}

/// A push drops both PVCs of a running pod. The user only takes the first step of the incident, twice.
fn rescue_mounted_pvcs(git: &GitOps<'_>) {
    let stage = git.stage;
    git.write_app("notes");
    git.write("notes/wal.yaml", &stage.pvc("wal"));
    let mut deployment = workload("Deployment", None);
    let pod = &mut deployment["spec"]["template"]["spec"];
    let names = ["data", "wal"];
    pod["volumes"] =
        json!(names.map(|it| json!({"name": it, "persistentVolumeClaim": {"claimName": it}})));
    pod["containers"][0]["volumeMounts"] =
        json!(names.map(|it| json!({"name": it, "mountPath": format!("/{it}")})));
    git.write("notes/db.yaml", &deployment);
    git.push();
    let [data, wal] = names.map(|pvc| stage.fill("notes", pvc));
    assert_eq!(git.checksum("notes"), data.checksum);
    assert_eq!(
        stage.pv(&data.pv)["spec"]["persistentVolumeReclaimPolicy"],
        "Delete"
    );

    git.repo.git(&["rm", "notes/pvc.yaml", "notes/wal.yaml"]);
    git.push();
    let mut screen = User(stage).start(&["overview", "-n", "notes"]);
    screen.wait("was pruned by Argo CD app notes");

    screen.send("d");
    screen.wait("Press f to keep the volume");
    screen.wait("does not cancel the deletion");

    screen.send("f");
    screen.proceed();
    screen.wait_tray("is kept");
    screen.wait("Press f to bring the PVC back");
    screen.break_glass("a test");
    screen.send("f");
    screen.wait_in_dialog("PVC notes/wal gets its data back");
    screen.proceed();
    screen.wait_tray("is Bound to PV");

    let assert_whole = || {
        assert_eq!(git.checksum("notes"), data.checksum);
        let read = stage.run(&format!(
            "kubectl exec -n notes deploy/db -- sha256sum /wal/{FILE}"
        ));
        assert!(read.contains(&wal.checksum), "{read}");
    };
    assert_whole();
    git.repo.git(&["revert", "--no-commit", "HEAD"]);
    git.push();
    assert_whole();
}

/// A push gives a mounted PVC Force and Replace, so a sync deletes it and waits for it to go.
fn rescue_from_a_forced_replacement(git: &GitOps<'_>) {
    let stage = git.stage;
    git.write_app("forge");
    git.push();
    let written = stage.fill("forge", "data");
    assert_eq!(git.checksum("forge"), written.checksum);
    let mut pvc = stage.pvc("data");
    pvc["metadata"]["annotations"] =
        json!({"argocd.argoproj.io/sync-options": "Force=true,Replace=true"});
    git.write("forge/pvc.yaml", &pvc);
    git.push();
    stage.run(
        "kubectl wait -n forge pvc/data --for=jsonpath={.metadata.deletionTimestamp} --timeout=3m",
    );

    let output = User(stage).shell(&["volumes", "rebind", "forge/data"]);
    assert!(output.contains("remove Force and Replace"), "{output}");
    let app = stage.get("argocd", "application/forge");
    let is_paused = app["spec"]["syncPolicy"]["automated"]["enabled"] == false;
    assert!(is_paused && app["operation"].is_null(), "{app:#}");
    let rebound = stage.get("forge", "pvc/data")["metadata"]["uid"].take();

    // The steps that the outcome names do not delete it either.
    git.write("forge/pvc.yaml", &stage.pvc("data"));
    git.write(
        "forge/note.yaml",
        &json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "note"}}),
    );
    git.push();
    let head = git.repo.git(&["rev-parse", "HEAD"]);
    stage.run(&format!("kubectl wait -n argocd application/forge --for=jsonpath={{.status.sync.revision}}={} --timeout=3m", head.trim()));
    stage.run(r#"kubectl patch -n argocd application/forge --type=merge -p {"spec":{"syncPolicy":{"automated":{"enabled":true}}}}"#);
    assert_eq!(git.checksum("forge"), written.checksum);
    let meta = stage.get("forge", "pvc/data")["metadata"].take();
    assert!(
        meta["uid"] == rebound && meta["deletionTimestamp"].is_null(),
        "{meta:#}"
    );
}

fn patch_the_class(git: &GitOps<'_>) {
    let class = format!("sc/{}", git.stage.name);
    let checkout = git.repo.checkout();
    let fix =
        |flag| User(git.stage).shell(&["fix", &class, flag, "--repo", checkout.to_str().unwrap()]);
    fix("--write");
    git.push();
    fix("--push");
    git.until_synced("root");
    assert_eq!(git.stage.get("default", &class)["reclaimPolicy"], "Retain");
}

fn add_and_remove_a_pvc(git: &GitOps<'_>) -> Written {
    git.write_app("shop");
    git.push();
    let written = git.stage.fill("shop", "data");
    assert_eq!(git.checksum("shop"), written.checksum);
    git.repo.git(&["rm", "shop/pvc.yaml", "shop/db.yaml"]);
    git.push();
    git.stage
        .in_phase("shop", &format!("pv/{}", written.pv), "Released");
    git.write_app("shop");
    git.push();
    assert_eq!(git.checksum("shop"), "");
    User(git.stage).shell(&["volumes", "rebind", "shop/data"]);
    assert_eq!(git.checksum("shop"), written.checksum);
    written
}

fn rebind_again(git: &GitOps<'_>, written: &Written) {
    let rebind = ["volumes", "rebind", "shop/data"];
    git.assert_refused(&rebind, &["already has its data", "displaced by a rebind"]);
    assert_eq!(git.checksum("shop"), written.checksum);

    git.repo.git(&["rm", "shop/pvc.yaml"]);
    git.push();
    git.stage.run(
        "kubectl wait -n shop pvc/data --for=jsonpath={.metadata.deletionTimestamp} --timeout=3m",
    );
    User(git.stage).shell(&rebind);
    assert_eq!(git.checksum("shop"), written.checksum);
    git.write_app("shop");
    git.push();
    assert_eq!(git.checksum("shop"), written.checksum);
}

fn rename_the_app(git: &GitOps<'_>, written: &Written) {
    git.repo.git(&["rm", "-r", "root/shop.yaml", "shop"]);
    git.write_app("store");
    git.push();
    git.stage
        .in_phase("store", &format!("pv/{}", written.pv), "Released");
    assert_eq!(git.checksum("store"), "");
    git.assert_refused(
        &["volumes", "rebind", "store/data"],
        &["--to store/data", &written.pv],
    );
    User(git.stage).shell(&["volumes", "rebind", &written.pv, "--to", "store/data"]);
    assert_eq!(git.checksum("store"), written.checksum);
}

/// Deploys an app that counts its starts on its volume. It also has files in an emptyDir, and a retained
/// volume that Velero does not copy.
fn write_counting_app(git: &GitOps<'_>) {
    git.write_app("books");
    let mut pvc = git.stage.pvc("data");
    pvc["spec"]["storageClassName"] = "by-hand".into();
    git.write("books/pvc.yaml", &pvc);
    git.write("books/library.yaml", &git.stage.pvc("library"));
    let mut deployment = workload("Deployment", None);
    let pod = &mut deployment["spec"]["template"]["spec"];
    let claim = |name: &str| json!({"name": name, "persistentVolumeClaim": {"claimName": name}});
    pod["volumes"] = json!([claim("data"), claim("library"), {"name": "cache", "emptyDir": {}}]);
    let mounts = ["data", "library", "cache"]
        .map(|name| json!({"name": name, "mountPath": format!("/{name}")}));
    pod["containers"][0]["volumeMounts"] = json!(mounts);
    let count = "echo start | tee -a /data/starts /cache/starts";
    pod["initContainers"] = json!([{"name": "count", "image": "localhost/busybox:1", "command": ["sh", "-c", count], "volumeMounts": mounts}]);
    git.write("books/db.yaml", &deployment);
}

fn restore_a_damaged_volume(git: &GitOps<'_>, written: &Written) {
    let stage = git.stage;
    let original = add_volume(stage.node, "original");
    fs::copy(&written.file, original.join(FILE)).unwrap();
    write_counting_app(git);
    git.push();
    assert_eq!(git.checksum("books"), written.checksum);
    stage.run("velero backup create books --include-namespaces books --default-volumes-to-fs-backup --wait");
    fs::write(original.join(FILE), "damaged").unwrap();

    let restored = add_volume(stage.node, "restored");
    User(stage).shell(&["volumes", "restore", "books/data"]);
    assert_eq!(git.checksum("books"), written.checksum);
    // once before the backup and once after the swap, but not while the copy was made
    assert_eq!(
        fs::read_to_string(restored.join("starts")).unwrap(),
        "start\nstart\n"
    );
    assert_eq!(fs::read_to_string(original.join(FILE)).unwrap(), "damaged");
    assert_eq!(
        stage.pv("original")["spec"]["persistentVolumeReclaimPolicy"],
        "Retain"
    );
    assert_ne!(
        stage.get("default", "ns/books-restoring")["status"]["phase"],
        "Active"
    );
    let library = stage.in_phase("books", "pvc/library", "Bound");
    let library = stage.pv(library["spec"]["volumeName"].as_str().unwrap());
    assert_eq!(library["spec"]["persistentVolumeReclaimPolicy"], "Retain");
}

/// The error is one that no runbook knows. The ConfigMap returns whole, so its later change goes too, and the patch
/// says so. The later change to the Deployment stays.
fn take_back_a_setting(git: &GitOps<'_>) {
    let mut deployment = workload("Deployment", None);
    let pod = &mut deployment["spec"]["template"]["spec"];
    pod["volumes"] = json!([{"name": "settings", "configMap": {"name": "settings"}}]);
    pod["containers"][0]["volumeMounts"] = json!([{"name": "settings", "mountPath": "/settings"}]);
    pod["containers"][0]["command"] = json!([
        "sh",
        "-c",
        ". /settings/loom.ini; [ $weave = twill ] || { echo \"error: the loom jams on $weave\"; exit 3; }; exec sleep 86400"
    ]);
    git.write("root/loom.yaml", &git.application("loom"));
    git.write(
        "loom/namespace.yaml",
        &json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "loom"}}),
    );
    git.write("loom/db.yaml", &deployment);
    git.write("loom/kustomization.yaml", &json!({"resources": ["namespace.yaml", "db.yaml"], "configMapGenerator": [{"name": "settings", "files": ["loom.ini"]}]}));
    git.repo.write("loom/loom.ini", "weave=twill\ncolour=red\n");
    git.push();
    git.until_synced("loom");

    git.repo.write("loom/loom.ini", "weave=satin\ncolour=red\n");
    git.repo.commit_all("Try satin");
    git.repo
        .write("loom/loom.ini", "weave=satin\ncolour=blue\n");
    git.repo.commit_all("Dye it");
    deployment["spec"]["template"]["spec"]["containers"][0]["env"] =
        json!([{"name": "TZ", "value": "Europe/Oslo"}]);
    git.write("loom/db.yaml", &deployment);
    git.push();
    let checkout = git.repo.checkout();
    let fix = [
        "fix",
        "deploy/loom/db",
        "--repo",
        checkout.to_str().unwrap(),
        "--push",
    ];
    // A crashing container counts as ready for a moment after each start.
    let output = eventually(|| {
        let (_, output) = User(git.stage).attempt(&fix);
        if git.repo.read("loom/loom.ini").contains("twill") {
            Ok(output)
        } else {
            Err(output)
        }
    });
    assert!(
        output.contains("\"Try satin\" changed ConfigMap settings")
            && output.contains("Later commits changed ConfigMap settings too")
            && !output.contains("nothing was pushed"),
        "{output}"
    );
    assert_eq!(git.repo.read("loom/loom.ini"), "weave=twill\ncolour=red\n");
    assert!(git.repo.read("loom/db.yaml").contains("Oslo"));
    git.stage.run(
        "kubectl annotate -n argocd application/loom --overwrite argocd.argoproj.io/refresh=normal",
    );
    git.until_synced("loom");
}

#[test]
fn the_same_bytes_come_back_after_a_prune_a_second_rebind_a_rename_and_damage() {
    with_whole_node(|node| {
        if std::env::var_os("REDBUTTON_NODE_BUCKET").is_none() {
            return skip("there is no real Velero; .ci/node/velero/run starts one");
        }
        let Some(assets) = assets(&["argocd", "redis-server"]) else {
            return;
        };
        let stage = Stage::new(node);
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let argocd = runtime.block_on(ArgoCd::start_for(assets, &node.kubeconfig));
        let git = &GitOps::new(&stage);
        runtime.block_on(argocd.create_application(git.application("root")));
        git.until_synced("root");
        rescue_from_a_forced_replacement(git);
        take_back_a_setting(git);
        rescue_mounted_pvcs(git);
        patch_the_class(git);
        let written = &add_and_remove_a_pvc(git);
        rebind_again(git, written);
        rename_the_app(git, written);
        restore_a_damaged_volume(git, written);
        stage.run("kubectl delete -n argocd application/root --timeout=3m");
    });
}
