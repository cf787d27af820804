//! Creates and deletes volumes with kubectl, Git and Argo CD. Nothing here runs the program.

use std::cell::Cell;

use serde_json::{Value, json};

use super::way::{Way, config_map};
use crate::{
    fix::repository::Repository,
    node::{
        eventually, text,
        volumes::stage::{Stage, Written},
    },
    real::argocd::server::REFRESH,
};

pub struct Site<'a> {
    pub stage: &'a Stage<'a>,
    repo: Repository,
    created: Cell<usize>,
}

/// A volume with a file, in a namespace of its own. Its Application has the same name.
#[derive(Debug)]
pub struct Case {
    pub way: Way,
    pub namespace: String,
    pub written: Written,
}

impl Case {
    pub fn pvc(&self) -> String {
        format!("{}/{}", self.namespace, self.way.pvc())
    }
}

/// The objects of the cluster at one time.
pub struct Objects(Vec<Value>);

impl Objects {
    fn find(&self, kind: &str, namespace: &str, name: &str) -> Option<&Value> {
        self.0.iter().find(|it| {
            let meta = &it["metadata"];
            it["kind"] == kind
                && meta["name"] == name
                && meta["namespace"].as_str().unwrap_or_default() == namespace
        })
    }

    fn pv(&self, case: &Case) -> Option<&Value> {
        self.find("PersistentVolume", "", &case.written.pv)
    }

    pub fn app(&self, name: &str) -> Option<&Value> {
        self.find("Application", "argocd", name)
    }

    pub fn is_kept(&self, case: &Case) -> bool {
        self.pv(case)
            .is_some_and(|pv| pv["spec"]["persistentVolumeReclaimPolicy"] == "Retain")
    }

    pub fn is_bound(&self, case: &Case) -> bool {
        self.pv(case)
            .is_some_and(|pv| pv["status"]["phase"] == "Bound")
    }

    /// Whether the PVC is gone, and what deleted it has come to its end.
    fn is_deleted(&self, case: &Case) -> bool {
        let name = &case.namespace;
        let has_ended = match case.way {
            Way::Namespace => self.find("Namespace", "", name).is_none(),
            Way::Cascade => self.app(name).is_none(),
            Way::OwnerInForeground => self.find("ConfigMap", name, "owner").is_none(),
            Way::Prune | Way::ForceWithReplace => self.app(name).is_some_and(is_synced),
            _ => true,
        };
        has_ended && !self.is_bound(case)
    }
}

fn is_synced(app: &Value) -> bool {
    app["status"]["sync"]["status"] == "Synced"
        && app["status"]["operationState"]["phase"] == "Succeeded"
}

fn in_namespace(mut object: Value, namespace: &str) -> Value {
    object["metadata"]["namespace"] = namespace.into();
    object
}

impl<'a> Site<'a> {
    pub fn new(stage: &'a Stage<'a>) -> Self {
        Self {
            stage,
            repo: Repository::with_files(&[("empty/README", "")]).unwrap(),
            created: Cell::new(0),
        }
    }

    /// An Application whose retries do not run out during a round.
    pub fn application(&self, name: &str) -> Value {
        let url = format!("file://{}", self.repo.path("remote.git").display());
        let retry = json!({"limit": 50, "backoff": {"duration": "5s", "maxDuration": "10s"}});
        json!({
            "apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
            "metadata": {"name": name, "namespace": "argocd", "annotations": {REFRESH: "normal"}},
            "spec": {
                "project": "default",
                "source": {"repoURL": url, "targetRevision": "main", "path": name},
                "destination": {"server": "https://kubernetes.default.svc", "namespace": name},
                "syncPolicy": {"automated": {"prune": true, "selfHeal": true}, "retry": retry},
            },
        })
    }

    pub fn objects(&self) -> Objects {
        let all = self
            .stage
            .run("kubectl get -A ns,pv,cm,sts,applications -o json");
        let mut all: Value = serde_json::from_str(&all).unwrap();
        Objects(serde_json::from_value(all["items"].take()).unwrap())
    }

    fn create(&self, objects: &[Value]) {
        if !objects.is_empty() {
            let file = self.stage.manifests("created.json", objects);
            self.stage.run(&format!("kubectl create -f {file}"));
        }
    }

    fn write(&self, app: &str, file: &str, object: &Value) {
        self.repo
            .write(&format!("{app}/{file}.json"), &object.to_string());
    }

    fn push(&self) {
        if !self.repo.git(&["status", "--porcelain"]).is_empty() {
            self.repo.commit_all("Change the apps");
            self.repo.git(&["push"]);
        }
    }

    /// Runs a verb of kubectl on the Applications that still exist.
    fn for_apps(&self, verb: &str, cases: &[&Case], options: &[&str]) {
        let apps = cases.iter().filter(|case| case.way.is_in_git());
        let names: Vec<&str> = apps.map(|case| case.namespace.as_str()).collect();
        if !names.is_empty() {
            let arguments = [&[verb, "-n", "argocd", "applications"], &*names, options].concat();
            self.stage.node.run("kubectl", &arguments);
        }
    }

    /// Stands in for a webhook, and for the periodic refresh that the test's Argo CD lacks.
    fn refresh(&self, cases: &[&Case]) {
        self.for_apps(
            "annotate",
            cases,
            &["--overwrite", &format!("{REFRESH}=normal")],
        );
    }

    /// Creates a volume for each way, and writes a file to it.
    pub fn deploy(&self, ways: &[Way]) -> Vec<Case> {
        let stage = self.stage;
        let first = self.created.replace(self.created.get() + ways.len());
        let names = (first..).map(|number| format!("{}-{number:03}", stage.name));
        let named: Vec<(Way, String)> = ways.iter().copied().zip(names).collect();
        let mut objects = Vec::new();
        for (way, name) in &named {
            objects
                .push(json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}));
            objects.extend(way.first_object(stage).map(|it| in_namespace(it, name)));
            if way.is_in_git() {
                self.write(name, "pvc", &stage.pvc("data"));
                self.write(name, "settings", &config_map());
                let mut app = self.application(name);
                if *way == Way::Cascade {
                    app["metadata"]["finalizers"] =
                        json!(["resources-finalizer.argocd.argoproj.io"]);
                }
                objects.push(app);
            }
        }
        self.push();
        self.create(&objects);

        let present = self.objects();
        let owned = named.iter().filter(|(way, _)| way.has_owner()).map(|(_, name)| {
            let uid = &present.find("ConfigMap", name, "owner").unwrap()["metadata"]["uid"];
            let mut pvc = in_namespace(stage.pvc("data"), name);
            pvc["metadata"]["ownerReferences"] = json!([{
                "apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": uid, "blockOwnerDeletion": true,
            }]);
            pvc
        });
        self.create(&Vec::from_iter(owned));

        eventually(|| {
            let present = self.objects();
            let is_up = |(way, name): &&(Way, String)| {
                let set = present.find("StatefulSet", name, "db");
                set.is_none_or(|set| set["status"]["readyReplicas"] == 1)
                    && (!way.is_in_git() || present.app(name).is_some_and(is_synced))
            };
            match named.iter().find(|it| !is_up(it)) {
                Some((way, name)) => {
                    Err(format!("{way:?} {name} is not up: {:?}", present.app(name)))
                }
                None => Ok(()),
            }
        });
        let filled = named.into_iter().map(|(way, namespace)| Case {
            way,
            written: stage.fill(&namespace, way.pvc()),
            namespace,
        });
        filled.collect()
    }

    /// Runs the kubectl command of a case. Returns its error.
    pub fn try_kubectl(&self, case: &Case) -> Option<String> {
        let line = case.way.deletion(&case.namespace)?;
        let output = self
            .stage
            .node
            .run("kubectl", &Vec::from_iter(line.split(' ')));
        (!output.status.success()).then(|| text(&output))
    }

    /// Starts the deletions. Returns for each the error that its client printed.
    pub fn delete(&self, cases: &[Case]) -> Vec<Option<String>> {
        let mut pushed = Vec::new();
        for case in cases {
            let name = &case.namespace;
            match case.way {
                Way::Prune => drop(self.repo.git(&["rm", &format!("{name}/pvc.json")])),
                Way::ForceWithReplace => {
                    let mut pvc = self.stage.pvc("data");
                    pvc["metadata"]["annotations"] =
                        json!({"argocd.argoproj.io/sync-options": "Force=true,Replace=true"});
                    pvc["spec"]["accessModes"] = json!(["ReadWriteMany"]);
                    self.write(name, "pvc", &pvc);
                }
                _ => continue,
            }
            pushed.push(case);
        }
        self.push();
        self.refresh(&pushed);
        let errors = cases.iter().map(|case| self.try_kubectl(case)).collect();
        let head = self.repo.git(&["rev-parse", "HEAD"]);
        eventually(|| {
            let present = self.objects();
            pushed.retain(|case| {
                present.app(&case.namespace).unwrap()["status"]["sync"]["revision"] != head.trim()
            });
            self.refresh(&pushed);
            pushed.first().map_or(Ok(()), |case| {
                Err(format!("Argo CD has not seen the push for {case:?}"))
            })
        });
        errors
    }

    /// Starts a sync of the Application of a case, unless one is running.
    pub fn sync(&self, case: &Case) {
        let present = self.objects();
        let app = present.app(&case.namespace).unwrap();
        if app["operation"].is_null() {
            let retry = &app["spec"]["syncPolicy"]["retry"];
            let patch = json!({"operation": {"sync": {}, "retry": retry}}).to_string();
            self.for_apps("patch", &[case], &["--type=merge", "-p", &patch]);
        }
    }

    /// Waits until every deletion has ended, and then removes the Applications. Meanwhile it calls `on_replaced`
    /// for each sync that has replaced its PVC, but has not ended.
    pub fn until_deleted(&self, cases: &[Case], on_replaced: impl Fn(&Case)) {
        eventually(|| {
            let present = self.objects();
            let mut open: Vec<&Case> = cases.iter().filter(|it| !present.is_deleted(it)).collect();
            let result = open.first().map_or(Ok(()), |case| {
                let app = present
                    .app(&case.namespace)
                    .map(|app| app["status"].to_string());
                Err(format!(
                    "{} deletions have not ended, as {case:?}: {app:?}",
                    open.len()
                ))
            });
            for case in &open {
                if case.way == Way::ForceWithReplace && !present.is_bound(case) {
                    on_replaced(case);
                }
            }
            open.retain(|case| case.way == Way::Cascade);
            self.refresh(&open);
            result
        });
        self.for_apps("delete", &Vec::from_iter(cases), &["--ignore-not-found"]);
    }
}
