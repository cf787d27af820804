//! Everyday commands need the override only where they can delete a PVC, however they are spelled.

use std::{
    fs,
    process::{Command, Output, Stdio},
};

use serde_json::{Value, json};

use super::explain::{NOW, Objects};

const CONTEXT: &str = "work";
const ARGO: &str = "argoproj.io/v1alpha1";
const UNKNOWN: &str = "it is not known whether it deletes volumes";

/// A dump of the context `work`, and a home directory with manifests in which commands run.
struct Desk(tempfile::TempDir);

fn stateful_set(namespace: &str, name: &str, replicas: u32, when_scaled: &str) -> Value {
    let policy = json!({"whenScaled": when_scaled, "whenDeleted": "Retain"});
    let spec = json!({"replicas": replicas, "persistentVolumeClaimRetentionPolicy": policy, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]});
    json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"namespace": namespace, "name": name, "uid": name}, "spec": spec})
}

fn manifest(api_version: &str, kind: &str, name: &str) -> String {
    format!("apiVersion: {api_version}\nkind: {kind}\nmetadata: {{name: {name}, namespace: day}}\n")
}

fn owned_by(api_version: &str, kind: &str, name: &str) -> Value {
    json!({"ownerReferences": [{"apiVersion": api_version, "kind": kind, "name": name, "uid": name, "controller": true}]})
}

fn of_release(name: &str, namespace: &str) -> Value {
    json!({"annotations": {"meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": namespace}})
}

fn with_pvc(objects: Objects, key: &str, metadata: Value) -> Objects {
    let (namespace, name) = key.split_once('/').unwrap();
    let pv = format!("pv-{namespace}-{name}");
    let size = json!({"storage": "1Gi"});
    let pvc = json!({"metadata": metadata, "spec": {"volumeName": pv}, "status": {"phase": "Bound", "capacity": size}});
    let spec = json!({"capacity": size, "persistentVolumeReclaimPolicy": "Delete", "csi": {"driver": "topolvm.io"}, "claimRef": {"namespace": namespace, "name": name}});
    let volume = json!({"spec": spec, "status": {"phase": "Bound"}});
    objects.add("v1", "PersistentVolumeClaim", key, pvc).add(
        "v1",
        "PersistentVolume",
        &format!("/{pv}"),
        volume,
    )
}

fn application(sync_policy: Value, pvc: &str) -> Value {
    let source = json!({"repoURL": "https://git.example.com/all.git", "path": "a", "targetRevision": "main"});
    let spec = json!({"source": source, "destination": {"server": "https://kubernetes.default.svc"}, "syncPolicy": sync_policy});
    let resource = json!({"kind": "PersistentVolumeClaim", "namespace": "apps", "name": pvc, "status": "Synced"});
    json!({"spec": spec, "status": {"sync": {"status": "Synced"}, "resources": [resource]}})
}

/// A cluster without backups, in which no volume is kept.
fn cluster() -> Objects {
    let running = |metadata| json!({"metadata": metadata, "spec": {"replicas": 1}});
    let sets = [("day", "Retain"), ("other", "Delete")];
    let sets = sets.map(|(namespace, policy)| stateful_set(namespace, "db", 2, policy));
    let pod = json!({"metadata": owned_by("apps/v1", "StatefulSet", "db")});
    let mut objects = Objects(sets.into())
        .add("v1", "Namespace", "/day", json!({}))
        .add("v1", "Pod", "day/db-1", pod)
        .add("apps/v1", "Deployment", "day/web", running(json!({})))
        .add("apps/v1", "Deployment", "day/owner", running(json!({})))
        .add("apps/v1", "Deployment", "eph/cache", running(json!({})))
        .add(
            "apps/v1",
            "Deployment",
            "day/grafana",
            running(of_release("grafana", "day")),
        )
        .add(
            "db.example.com/v1",
            "Cluster",
            "day/pg",
            json!({"spec": {"instances": 1}}),
        )
        .add(
            ARGO,
            "Application",
            "argocd/demo",
            application(json!({}), "manual"),
        )
        .add(
            ARGO,
            "Application",
            "argocd/auto",
            application(json!({"automated": {"prune": true}}), "synced"),
        );
    for key in [
        "day/data",
        "day/data-db-0",
        "day/data-db-1",
        "other/data-db-0",
        "other/data-db-1",
        "apps/manual",
        "apps/synced",
    ] {
        objects = with_pvc(objects, key, json!({}));
    }
    let objects = with_pvc(
        objects,
        "day/pg-1",
        owned_by("db.example.com/v1", "Cluster", "pg"),
    );
    with_pvc(
        objects,
        "day/owned",
        owned_by("apps/v1", "Deployment", "owner"),
    )
}

impl Desk {
    fn new(objects: &Objects) -> Self {
        let desk = Self(tempfile::tempdir().unwrap());
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects.0});
        let config_map = manifest("v1", "ConfigMap", "settings");
        desk.file(&format!("{CONTEXT}/objects.json"), &list.to_string())
            .file("cm.yaml", &config_map)
            .file("pvc.yaml", &manifest("v1", "PersistentVolumeClaim", "data"))
            .file(
                "sts.yaml",
                &stateful_set("day", "db", 2, "Retain").to_string(),
            )
            .file(
                "shrink/deep/sts.yaml",
                &stateful_set("other", "db", 1, "Delete").to_string(),
            )
            .file("mf/a.yaml", &config_map)
            .file("mf/sub/b.yaml", &config_map)
            .file("kz/cm.yaml", &config_map)
            .file("kz/kustomization.yaml", "resources: [cm.yaml]")
    }

    fn file(self, path: &str, text: &str) -> Self {
        let path = self.0.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
        self
    }

    fn run(&self, arguments: &[&str]) -> Output {
        let home = self.0.path();
        Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(arguments)
            .current_dir(home)
            .envs(["HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"].map(|name| (name, home)))
            .env("PATH", home.join("bin"))
            .env_remove("KUBECONFIG")
            .env_remove("KUBERNETES_SERVICE_HOST")
            .stdin(Stdio::null())
            .output()
            .unwrap()
    }

    fn explain(&self, line: &str) -> Value {
        let explain = ["run", "--explain", "--impact", "-o", "json", "--", line];
        let output = self.run(&[&["--now", NOW, "--dump", CONTEXT][..], &explain].concat());
        serde_json::from_slice(&output.stdout).unwrap_or_else(|err| panic!("{err}: {output:?}"))
    }

    /// The PVCs within the reach of a line.
    fn volumes(&self, line: &str) -> Vec<String> {
        let explained = self.explain(line);
        let volumes = explained["volumes"].as_array().unwrap().iter();
        volumes
            .map(|it| it["pvc"].as_str().unwrap().to_owned())
            .collect()
    }

    #[track_caller]
    fn assert_override(&self, is_needed: bool, lines: &[&str]) {
        let wrong = lines.iter().filter_map(|line| {
            let explained = self.explain(line);
            (explained["override_required"] != is_needed)
                .then(|| format!("{line}: {}", explained["impact"]))
        });
        let wrong: Vec<String> = wrong.collect();
        assert!(wrong.is_empty(), "{wrong:#?}");
    }
}

#[test]
fn of_34_everyday_commands_only_those_that_could_delete_a_pvc_need_the_override() {
    let desk = Desk::new(&cluster());
    desk.assert_override(
        false,
        &[
            "kubectl get pods -n day",
            "kubectl logs deploy/web -n day --tail=5",
            "kubectl top pods -n day",
            "kubectl rollout status deploy/web -n day",
            "kubectl get pods -n day | grep web",
            "helm history grafana -n day",
            "git -C gitops pull",
            "kubectl rollout restart deploy/web -n day",
            "kubectl scale deploy/web -n day --replicas=2",
            "kubectl set image deploy/web app=nginx:1.28 -n day",
            "kubectl delete pod db-1 -n day",
            "kubectl label ns day team=a",
            "kubectl apply -f cm.yaml",
            "kubectl apply -f sts.yaml",
            "kubectl apply -k kz",
            "kubectl apply -R -f mf",
            "kubectl create cm x -n day --from-literal=a=b --dry-run=client -o yaml | kubectl apply -f -",
            "kubectl apply -f cm.yaml && kubectl rollout restart deploy/web -n day",
            "kubectl apply -f cm.yaml --context work",
            "kubectl delete -f cm.yaml",
            "kubectl edit deploy web -n day",
            "kubectl edit pvc data -n day",
            "kubectl edit ns day",
            r#"kubectl patch pvc data -n day -p '{"spec":{"resources":{"requests":{"storage":"2Gi"}}}}'"#,
            r#"kubectl patch cluster pg -n day --type=merge -p '{"spec":{"instances":2}}'"#,
            "helm upgrade grafana ./dbchart -n day --set image=nginx:1.28",
            "helm upgrade --install newthing ./dbchart -n day",
            "argocd app set auto --kustomize-image nginx:1.28",
            "argocd app sync demo",
            "kubectl create job once --from=cronjob/nightly -n day",
            "kubectl rollout restart deploy/cache -n eph",
        ],
    );
    // an editor can set whenScaled, a release can hold the CRD of an owner, and a merge can remove a PVC
    for (line, pvcs) in [
        (
            "kubectl edit sts db -n day",
            &["day/data-db-0", "day/data-db-1"][..],
        ),
        ("helm uninstall grafana -n day", &["day/pg-1"]),
        ("gh pr merge 12", &["apps/synced"]),
    ] {
        assert_eq!(desk.volumes(line), pvcs, "{line}");
        desk.assert_override(true, &[line]);
    }
}

#[test]
fn the_spelling_of_a_command_does_not_change_its_plan() {
    let desk = Desk::new(&cluster());
    for arguments in [
        "delete pvc data",
        "delete deploy owner",
        "delete deploy web",
    ] {
        let plan = |line: &str| {
            let explained = desk.explain(&line.replace("{}", arguments));
            ["tier", "impact", "volumes", "override_required"].map(|field| explained[field].clone())
        };
        let expected = plan("kubectl {} -n day");
        for line in [
            "k {} -n day",
            "kubecolor --plain {} -nday",
            "microshift-oc {} --namespace=day",
            "/opt/bin/kubectl.exe {} -n=day",
            "oc.exe -n other {} -n day",
            "timeout 30 kubectl {} -n day --as admin",
            "kubectl {} -n day --context work",
            "kubectl --context=other {} -n day --context=work",
            "kubectl {} -n day --context= --kubeconfig '' -l '' --dry-run=none",
            "kubectl {} --cascade -n day",
        ] {
            assert_eq!(plan(line), expected, "{line} with {arguments}");
        }
    }
    let in_default = Desk::new(&with_pvc(cluster(), "default/here", json!({})));
    for flags in ["-n ''", "--namespace=", "-n day -n ''"] {
        let line = format!("kubectl delete pvc here {flags}");
        assert_eq!(in_default.volumes(&line), ["default/here"], "{line}");
    }
}

#[test]
fn harmless_lines_of_the_same_kinds_need_no_override() {
    let overlay = "namespace: day\nnamePrefix: x-\nresources: [../kz]\nconfigMapGenerator: [{name: a, literals: [a=b]}]\npatches: [{patch: '{\"kind\": \"ConfigMap\", \"metadata\": {\"name\": \"settings\"}}'}]";
    let unchanged = stateful_set("other", "db", 2, "Delete").to_string();
    Desk::new(&cluster().without("Cluster").without("Application"))
        .file("overlay/kustomization.yaml", overlay)
        .file("unchanged.json", &unchanged)
        .assert_override(
            false,
            &[
                "k apply -Rf mf",
                "kubectl apply -f shrink",
                "kubectl apply -f ~/cm.yaml",
                "kubectl apply -f unchanged.json",
                "kubectl apply -k overlay",
                "kubectl delete -k kz",
                "kubectl delete -f cm.yaml --context other",
                "kubectl replace --force -f cm.yaml",
                "kubectl apply -f - < cm.yaml",
                "cat cm.yaml | kubectl apply -f -",
                "kustomize build overlay | kubectl apply -f -",
                "cd mf && kubectl apply -f a.yaml",
                "sh -c 'kubectl apply -f cm.yaml; kubectl delete pod db-1 -n day'",
                "kubectl create ns x --dry-run=client -o json | kubectl apply -f -",
                "kubectl apply -f cm.yaml && kubectl delete sts db -n day",
                "kubectl scale sts db -n day --replicas=1 && echo done",
                "kubectl scale sts db -n other --replicas=3; kubectl get pods",
                "kubectl delete deploy --field-selector metadata.name=web -n day",
                "helm upgrade web ./chart -n other --set tag=$TAG && helm list",
            ],
        );
}

#[test]
fn lines_that_can_delete_a_pvc_need_the_override() {
    let one = stateful_set("elsewhere", "b", 1, "Delete").to_string();
    let two = stateful_set("other", "db", 2, "Delete").to_string();
    Desk::new(&cluster())
        .file("renamed/sts.json", &one)
        .file("renamed/kustomization.yaml", "namespace: other\nnamePrefix: d\nresources: [sts.json]")
        .file("scaled/sts.json", &two)
        .file("scaled/kustomization.yaml", "resources: [sts.json]\nreplicas: [{name: db, count: 0}]")
        .file("remote/kustomization.yaml", "resources: [https://example.com/base]")
        .file("chart/kustomization.yaml", "helmCharts: [{name: db}]")
        .file("loop/kustomization.yaml", "resources: [.]")
        .assert_override(
            true,
            &[
                "kubectl delete deploy owner -n day && echo ok",
                "true; k delete pvc data -n day",
                "kubectl delete deploy -n day --field-selector metadata.name=owner",
                "kubectl delete pvc -n day --field-selector status.phase=Bound",
                "kubectl scale sts db -n other --replicas=1 || true",
                "kubectl scale -f shrink/deep --replicas=0",
                "kubectl delete -f pvc.yaml",
                "kubectl delete -f ~/pvc.yaml",
                "kubectl replace --force -f pvc.yaml",
                "cat pvc.yaml | kubectl delete -f -",
                "(cat pvc.yaml; cat cm.yaml) | kubectl delete -f -",
                "kubectl create ns day --dry-run=client -o yaml | kubectl delete -f -",
                "kubectl apply -R -f shrink",
                "kubectl apply --prune -l a=b -f cm.yaml",
                "kubectl apply -k renamed",
                "kubectl apply -k scaled",
                "kubectl apply -k remote",
                "kubectl apply -k chart",
                "kubectl apply -k loop",
                "cd shrink/deep && kubectl apply -f sts.yaml",
                "cp pvc.yaml cm.yaml && kubectl delete -f cm.yaml",
                "kubectl get pvc -o yaml > cm.yaml; kubectl delete -f cm.yaml",
                "kubectl label pvc data -n day a=b && kubectl delete pvc -l a=b -n day",
                r#"kubectl patch sts db -n day -p '{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Delete"}}}' && kubectl delete sts db -n day"#,
                "kubectl config use-context other && kubectl delete pvc absent",
                "KUBECONFIG=other kubectl delete pvc absent",
                "export KUBECONFIG=other; kubectl delete pvc absent",
                "kubectl delete pvc absent; ssh host kubectl delete pvc absent",
                "sudo k delete pvc absent",
                "vault-exec prod kubectl delete pvc absent",
                "for name in a b; do kubectl delete pvc $name -n $NS; done",
                r#"kubectl patch cluster pg -n day --type=merge -p '{"spec":{"instances":0}}'"#,
                r#"kubectl patch cluster pg -n day --type=merge -p '{"spec":{"instances":2,"storage":null}}'"#,
                "argocd app set auto --kustomize-image a --path other",
                "argocd app delete auto && echo gone",
            ],
        );
    let replaced =
        json!({"spec": {"syncPolicy": {"automated": {}, "syncOptions": ["Replace=true"]}}});
    let forced = json!({"annotations": {"argocd.argoproj.io/sync-options": "Force=true"}});
    let mut objects = cluster().patch("Application", replaced);
    let line = ["argocd app set demo --kustomize-image a"];
    Desk::new(&objects).assert_override(false, &line);
    objects
        .0
        .retain(|object| object["metadata"]["name"] != "manual");
    Desk::new(&with_pvc(objects, "apps/manual", forced)).assert_override(true, &line);
}

#[test]
fn one_command_of_a_line_can_delete_the_backup_that_another_relies_on() {
    let snapshot = json!({"spec": {"source": {"persistentVolumeClaimName": "data"}}, "status": {"readyToUse": true, "creationTime": NOW}});
    let desk = Desk::new(&cluster().add(
        "snapshot.storage.k8s.io/v1",
        "VolumeSnapshot",
        "day/copy",
        snapshot,
    ));
    let pvc = "kubectl delete pvc data -n day";
    let copy = "kubectl delete volumesnapshot copy -n day";
    desk.assert_override(
        false,
        &[pvc, &format!("{pvc} && kubectl delete -f cm.yaml")],
    );
    desk.assert_override(
        true,
        &[copy, &format!("{copy} && {pvc}"), &format!("{pvc}; {copy}")],
    );
}

#[test]
fn a_release_reaches_the_pvcs_that_it_can_own() {
    let mut set = stateful_set("shop", "cache", 1, "Retain");
    set["metadata"]["annotations"] = of_release("shop", "shop")["annotations"].clone();
    let mut objects = Objects(vec![set]).add(
        "apps/v1",
        "Deployment",
        "shop/api",
        json!({"metadata": of_release("shop", "shop")}),
    );
    for (key, metadata) in [
        (
            "shop/data-cache-0",
            json!({"labels": {"app.kubernetes.io/instance": "shop"}}),
        ),
        ("shop/marked", of_release("shop", "shop")),
        (
            "shop/hook",
            json!({"annotations": {"helm.sh/hook": "pre-upgrade"}}),
        ),
        ("shop/owned", owned_by("apps/v1", "Deployment", "api")),
        ("shop/by-hand", json!({})),
        ("shop/of-another", of_release("blog", "shop")),
        ("test/marked", of_release("shop", "test")),
    ] {
        objects = with_pvc(objects, key, metadata);
    }
    let desk = Desk::new(&objects);
    let own = ["shop/hook", "shop/marked", "shop/owned"];
    assert_eq!(desk.volumes("helm3 uninstall shop -n shop"), own);
    let upgraded = desk.volumes("helm upgrade shop ./chart -n shop");
    assert_eq!(upgraded, [&["shop/data-cache-0"][..], &own].concat());
    let forced = desk.volumes("helm upgrade shop ./chart -n shop --take-ownership");
    assert!(forced.contains(&"shop/by-hand".into()), "{forced:?}");
    assert_eq!(
        desk.volumes("helm uninstall blog -n shop"),
        ["shop/hook", "shop/of-another"]
    );
}

#[test]
fn an_effect_that_is_not_computed_is_called_unknown_and_no_approval_covers_it() {
    let objects = |policy: &str| {
        let mut objects = with_pvc(cluster(), "day/data-old-2", json!({})).patch(
            "Application",
            json!({"metadata": of_release("apps", "argocd")}),
        );
        for pv in objects
            .0
            .iter_mut()
            .filter(|it| it["kind"] == "PersistentVolume")
        {
            pv["spec"]["persistentVolumeReclaimPolicy"] = policy.into();
        }
        let approved = "kubectl create *\nhelm upgrade *\nargocd app create *\nkubectl annotate *";
        Desk::new(&objects)
            .file(
                "old.json",
                &stateful_set("day", "old", 1, "Delete").to_string(),
            )
            .file("redbutton/approved.txt", approved)
    };
    let exposed = objects("Delete");
    let kept = objects("Retain");
    for line in [
        "kubectl annotate app demo -n argocd argocd.argoproj.io/deletion-approved=now",
        "kubectl annotate pvc synced -n apps argocd.argoproj.io/sync-options-",
        "helm upgrade apps ./chart -n argocd --set child=false",
        "kubectl create -f old.json",
        "argocd app create again --repo r --path p --sync-policy automated --auto-prune",
    ] {
        let explained = exposed.explain(line);
        let impact = explained["impact"].to_string();
        assert!(impact.contains(UNKNOWN), "{line}: {impact}");
        assert!(
            impact.contains("`redbutton volumes keep`"),
            "{line}: {impact}"
        );
        assert_eq!(
            (&explained["verdict"], &explained["override_required"]),
            (&json!("ask"), &json!(false)),
            "{line}"
        );
        assert_eq!(kept.explain(line)["verdict"], "allowed", "{line}");
    }
    for line in [
        "./cleanup.sh now",
        "bash deploy",
        "make deploy",
        "frobnicate all",
        "kubectl apply -f old.json",
        "kubectl edit pvc data -n day",
    ] {
        let impact = exposed.explain(line)["impact"].to_string();
        assert!(impact.contains(UNKNOWN), "{line}: {impact}");
    }
    for line in [
        "kubectl annotate deploy web -n day a=b",
        "helm upgrade grafana ./chart -n day",
    ] {
        assert_eq!(exposed.explain(line)["verdict"], "allowed", "{line}");
    }
}

#[test]
fn a_client_is_given_the_file_that_a_tilde_names() {
    use std::os::unix::fs::PermissionsExt;
    let desk = Desk::new(&cluster()).file("bin/kubectl", "#!/bin/sh\necho \"$@\"");
    let home = desk.0.path();
    fs::set_permissions(home.join("bin/kubectl"), PermissionsExt::from_mode(0o755)).unwrap();
    let output = desk.run(&["run", "--", "kubectl get -f ~/cm.yaml -f '~/quoted'"]);
    let expected = format!("get -f {}/cm.yaml -f ~/quoted\n", home.display());
    assert_eq!(
        String::from_utf8_lossy(&output.stdout),
        expected,
        "{output:?}"
    );
}

#[test]
fn every_rollout_names_the_ephemeral_volumes_that_it_deletes() {
    let set = json!({"metadata": owned_by("apps/v1", "Deployment", "cache")});
    let volumes = json!([{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": {}}}}]);
    let pod = json!({"metadata": owned_by("apps/v1", "ReplicaSet", "cache-1"), "spec": {"volumes": volumes}});
    let objects = cluster()
        .add("apps/v1", "ReplicaSet", "eph/cache-1", set)
        .add("v1", "Pod", "eph/cache-1-a", pod);
    let desk = Desk::new(&with_pvc(
        objects,
        "eph/cache-1-a-tmp",
        owned_by("v1", "Pod", "cache-1-a"),
    ));
    for line in [
        "kubectl set image deploy/cache app=nginx:1.28 -n eph",
        "kubectl rollout undo deploy cache -n eph",
        "kubectl rollout restart deploy/cache -n eph",
    ] {
        let impact = desk.explain(line)["impact"].to_string();
        assert!(
            impact.contains("an ephemeral volume of pod cache-1-a"),
            "{line}: {impact}"
        );
        desk.assert_override(false, &[line]);
    }
}
