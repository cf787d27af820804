//! Generated sequences of pushes, in which the default `fix --push` follows each broken one.

use std::collections::{BTreeMap, BTreeSet};

use fastrand::Rng;
use futures::{StreamExt, stream};
use serde_json::{Value, json};

use super::{
    kubelet::{ABSENT_TAG, NODE, add_node},
    model::{Change, LAYOUTS, Layout, Model, Objects, TAG},
    site::{Files, Site, is_deleting, name},
};
use crate::{real::argocd::server::ArgoCd, support::soak};

const CONCURRENT_SITES: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Break {
    /// One of the faults that the check of a push is tested with.
    OfModel,
    UnservedVersion,
    MisspeltField,
    MisspeltPath,
    /// A file is gone, and its entry names another.
    ReplacedFile,
    RemovedService,
    /// Both Services get another port than the Ingress has.
    MovedPorts,
    HostWithoutService,
    /// Both Deployments get it.
    AbsentImage,
    OverQuota,
}

impl Break {
    fn choose(rng: &mut Rng, layout: Layout) -> Self {
        use Break::*;
        let mut all = vec![
            OfModel,
            OfModel,
            OfModel,
            OfModel,
            UnservedVersion,
            MisspeltField,
            RemovedService,
            MovedPorts,
            HostWithoutService,
            AbsentImage,
            OverQuota,
        ];
        if !matches!(layout, Layout::Helm | Layout::Directory) {
            all.extend([MisspeltPath, ReplacedFile]);
        }
        rng.choice(all).unwrap()
    }

    /// Returns the object on which the user sees it, unless that is the Application.
    const fn victim(self) -> Option<&'static str> {
        match self {
            Self::RemovedService | Self::MovedPorts | Self::HostWithoutService => Some("ingress"),
            Self::AbsentImage | Self::OverQuota => Some("deployment"),
            Self::OfModel
            | Self::UnservedVersion
            | Self::MisspeltField
            | Self::MisspeltPath
            | Self::ReplacedFile => None,
        }
    }
}

fn rule(host: &str, service: &str) -> Value {
    let backend = json!({"service": {"name": service, "port": {"number": 80}}});
    json!({"host": host, "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}})
}

/// Gives the model's application running pods, a volume, hosts and a quota.
fn running(mut objects: Objects, fault: Option<Break>) -> Objects {
    let has = |wanted| fault == Some(wanted);
    // With some options, the user's own push deletes a PVC.
    for pvc in objects
        .values_mut()
        .filter(|object| object["kind"] == "PersistentVolumeClaim")
    {
        pvc["metadata"] = json!({"name": pvc["metadata"]["name"]});
    }
    let mut web = objects["web"].clone();
    web["spec"]["replicas"] = 1.into();
    let tag = if has(Break::AbsentImage) {
        ABSENT_TAG
    } else {
        ":1"
    };
    let container = |name: &str, cpu: &str| json!({"name": name, "image": format!("registry.example/{name}{tag}"), "ports": [{"containerPort": 80}], "resources": {"limits": {"cpu": cpu}}});
    let pod = |name| json!({"nodeName": NODE, "terminationGracePeriodSeconds": 0, "containers": [container(name, "400m")]});
    let labels = json!({"app": "worker"});
    let spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod("worker")}});
    objects.insert("worker".into(), json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "worker"}, "spec": spec}));
    let mut spec = pod("web");
    spec["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    spec["containers"][0]["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
    if has(Break::OverQuota) {
        spec["containers"][0]["resources"]["limits"]["cpu"] = "1500m".into();
    }
    web["spec"]["template"]["spec"] = spec;
    if has(Break::MisspeltField) {
        web["metadata"]["annotations"] =
            json!({"argocd.argoproj.io/sync-options": "ServerSideApply=true"});
        web["spec"]["revisionHistoryLimt"] = 3.into();
    }
    objects.insert("web".into(), web);
    objects.insert("quota".into(), json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "budget"}, "spec": {"hard": {"limits.cpu": "2"}}}));
    let mut rules = vec![
        rule("a.example.com", "port-0"),
        rule("b.example.com", "port-1"),
    ];
    rules.extend(has(Break::HostWithoutService).then(|| rule("c.example.com", "later")));
    let version = if has(Break::UnservedVersion) {
        "v1beta1"
    } else {
        "v1"
    };
    objects.insert("ingress".into(), json!({"apiVersion": format!("networking.k8s.io/{version}"), "kind": "Ingress", "metadata": {"name": "web"}, "spec": {"rules": rules}}));
    if has(Break::MovedPorts) {
        for service in ["port-0", "port-1"] {
            objects.get_mut(service).unwrap()["spec"]["ports"] =
                json!([{"port": 81, "targetPort": 80}]);
        }
    }
    if has(Break::RemovedService) {
        objects.remove("port-1");
    }
    objects
}

fn files(model: &Model, site: &Site<'_>, fault: Option<Break>) -> Files {
    let mut files = model.files_with(site, running(model.objects(), fault));
    let (old, new) = match fault {
        Some(Break::MisspeltPath) => ("- ingress.yaml", "- ingres.yaml"),
        Some(Break::ReplacedFile) => {
            files.retain(|file, _| !file.ends_with("/data.yaml"));
            ("- data.yaml", "- machine.yaml")
        }
        _ => return files,
    };
    files
        .values_mut()
        .for_each(|text| *text = text.replace(old, new));
    files
}

/// Returns every object, host, port and volume in the cluster. A PVC is named with its UID.
async fn what_runs(site: &Site<'_>) -> BTreeSet<String> {
    let lists = [
        ("/api/v1/persistentvolumeclaims", "/metadata/uid", ""),
        ("/api/v1/configmaps", "", ""),
        ("/api/v1/resourcequotas", "", ""),
        ("/api/v1/services", "/spec/ports", "port"),
        (
            "/apis/networking.k8s.io/v1/ingresses",
            "/spec/rules",
            "host",
        ),
        (
            "/apis/apps/v1/deployments",
            "/spec/template/spec/volumes",
            "name",
        ),
    ];
    let mut all = BTreeSet::new();
    for (path, pointer, key) in lists {
        let objects = site.list(path, "namespace").await;
        for object in objects.iter().filter(|object| !is_deleting(object)) {
            let label = format!("{} {}", path.rsplit('/').next().unwrap(), name(object));
            match object.pointer(pointer) {
                Some(Value::Array(parts)) => {
                    all.extend(parts.iter().map(|part| format!("{label} {}", part[key])))
                }
                Some(Value::String(uid)) => all.extend([format!("{label} {uid}")]),
                _ => {}
            }
            all.insert(label);
        }
    }
    all
}

/// Returns how each broken push has ended, and the mistakes.
async fn play(
    argo: &ArgoCd,
    index: usize,
    layout: Layout,
    seed: u64,
    breaks: usize,
) -> (Vec<String>, Vec<String>) {
    let mut rng = Rng::with_seed(seed);
    let site = Site::new(argo, &format!("r{index}"));
    let mut good = Model::new(layout);
    site.commit(&files(&good, &site, None));
    site.git(&["tag", TAG]);
    site.deploy().await;
    let mut endings = Vec::new();
    let mut mistakes = Vec::new();
    for _ in 0..breaks {
        assert!(
            site.becomes_healthy().await,
            "{:?}",
            site.applications().await
        );
        let before = what_runs(&site).await;
        let fault = Break::choose(&mut rng, layout);
        let mut broken = good.clone();
        if fault == Break::OfModel {
            broken.apply(Change::Break, &mut rng);
        }
        // The commit may do something else too, and another may follow it.
        let others = [None, None, Some(Change::Setting), Some(Change::AddPvc)];
        let [beside, later] = [(); 2].map(|()| rng.choice(others).unwrap());
        for (at, change) in [beside, later].into_iter().enumerate() {
            change
                .into_iter()
                .for_each(|change| broken.apply(change, &mut rng));
            if at == 0 || change.is_some() {
                site.commit(&files(&broken, &site, Some(fault)));
                site.push().await;
            }
        }
        let subject = match fault.victim() {
            Some(kind) => format!("{kind}/{}-ns0/web", site.name),
            None => format!("app/{}-shop0", site.name),
        };
        site.until_diagnosed(&subject).await;
        let run = site
            .redbutton(&format!("fix {subject} --push -o json"))
            .await;
        let report: Value = serde_json::from_str(&run.stdout).expect(&run.stderr);
        let mut wrong = Vec::new();
        let ending = if report["fix"].is_null() {
            wrong.extend(
                report["error"]
                    .is_null()
                    .then(|| "it gave no patch and no reason".to_owned()),
            );
            // No patch can bring a Service that never existed, or rename a field in a template.
            let has_none = fault == Break::HostWithoutService
                || (fault, layout) == (Break::MisspeltField, Layout::Helm);
            wrong.extend((!has_none).then(|| "it gave no patch".to_owned()));
            format!("no patch: {}", report["error"])
        } else {
            site.settle().await;
            wrong.extend((run.code != 0).then(|| "it was not pushed".to_owned()));
            wrong.extend(
                (!site.becomes_healthy().await)
                    .then(|| "it did not end Synced and Healthy".to_owned()),
            );
            let after = what_runs(&site).await;
            wrong.extend(
                before
                    .difference(&after)
                    .map(|lost| format!("{lost} is missing")),
            );
            let again = site.redbutton(&format!("diagnose {subject}")).await;
            wrong.extend((again.code != 0).then(|| format!("a fault remains: {}", again.stdout)));
            let value = site
                .list("/api/v1/configmaps", "namespace")
                .await
                .into_iter()
                .find(|map| name(map) == "settings");
            let is_kept =
                value.is_some_and(|map| map["data"] == broken.objects()["settings"]["data"]);
            wrong.extend(
                (later.is_some() && !is_kept).then(|| "the later change is gone".to_owned()),
            );
            "repaired".to_owned()
        };
        println!(
            "{} {layout:?} {fault:?} {beside:?} {later:?}: {} {ending} {wrong:?}",
            site.name, report["fix"]["summary"]
        );
        if !wrong.is_empty() {
            mistakes.push(format!(
                "{}: {wrong:?}\n  {broken:?}\n  {report}",
                site.name
            ));
        }
        endings.push(ending);
        // The user ends the day with the files as they were meant.
        good = broken;
        good.apply(Change::RepairAll, &mut rng);
        if fault == Break::OverQuota {
            // The rollout back needs the room too.
            let mut objects = running(good.objects(), None);
            objects.remove("quota");
            site.commit(&good.files_with(&site, objects));
            site.push().await;
            assert!(site.becomes_healthy().await);
        }
        site.commit(&files(&good, &site, None));
        site.push().await;
    }
    (endings, mistakes)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_default_fix_brings_back_all_that_worked() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let argo = argo.with_application_sets().await;
    add_node(&argo).await;
    let mut rng = Rng::with_seed(soak::seed(85));
    let layouts = LAYOUTS.into_iter().cycle().take(soak::size(3, 15));
    let plays = layouts
        .enumerate()
        .map(|(index, layout)| play(&argo, index, layout, rng.u64(..), soak::size(2, 4)));
    let results: Vec<_> = stream::iter(plays)
        .buffer_unordered(CONCURRENT_SITES)
        .collect()
        .await;
    let (endings, mistakes): (Vec<_>, Vec<_>) = results.into_iter().unzip();
    let endings = endings.concat();
    let mistakes = mistakes.concat();
    let mut counts = BTreeMap::<&str, usize>::new();
    endings
        .iter()
        .for_each(|ending| *counts.entry(ending).or_default() += 1);
    println!("{counts:#?}");
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
    // The six pushes of a short run are too few for a share.
    let least = soak::size(1, (4 * endings.len()).div_ceil(5));
    assert!(
        counts["repaired"] >= least,
        "fewer than {least} were repaired"
    );
}
