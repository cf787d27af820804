//! One application in a repository, and the changes that people make to it.

use std::collections::BTreeMap;

use fastrand::Rng;
use serde_json::{Value, json};

use super::{
    live_fields::{Manifests, path_of},
    site::{Files, MANAGED_BY, Site, application, pvc},
};
use crate::real::argocd::{
    app::{config_map, pod_spec},
    server::NAMESPACE,
};

/// The tag that the second source is pinned to.
pub const TAG: &str = "v1";

/// Manifests, by the names of their files.
pub type Objects = BTreeMap<String, Value>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    Kustomize,
    Helm,
    TwoSources,
    ApplicationSet,
    Directory,
}

pub const LAYOUTS: [Layout; 5] = [
    Layout::Kustomize,
    Layout::ApplicationSet,
    Layout::Helm,
    Layout::TwoSources,
    Layout::Directory,
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// The server refuses one of two Services.
    InvalidPort(u8),
    /// One of two files keeps it from building.
    BuildError(u8),
    UnservedKind,
    ChangedSelector,
    /// The namespace is new, and lacks the label that a limited controller needs.
    MissingLabel,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    Setting,
    AddPvc,
    RemovePvc,
    AnnotatePvc,
    Break,
    RepairOne,
    RepairAll,
    TogglePruning,
    SetOption,
    MoveNamespace,
    Rename,
    RemoveOrAdd,
    /// Adds, renames or removes a StatefulSet, whose PVC has no manifest.
    Database,
    /// Adds or removes Endpoints, which Argo CD may exclude.
    Endpoints,
    ForgetLabel,
}

#[derive(Clone, Debug)]
pub struct Model {
    layout: Layout,
    is_deployed: bool,
    /// Each counts up with a change.
    setting: u32,
    name: u32,
    namespace: u32,
    database: Option<u32>,
    has_endpoints: bool,
    pvcs: BTreeMap<String, Value>,
    faults: Vec<Fault>,
    prunes: bool,
    option: Option<&'static str>,
}

fn annotations(rng: &mut Rng) -> Value {
    let options = [
        "Prune=false",
        "Prune=confirm",
        "Delete=false",
        "Force=true,Replace=true",
    ];
    match options.get(rng.usize(..options.len() + 3)) {
        Some(option) => json!({"sync-options": option}),
        None if rng.usize(..3) == 0 => json!({"helm.sh/resource-policy": "keep"}),
        None => json!({}),
    }
}

impl Model {
    pub fn new(layout: Layout) -> Self {
        Self {
            layout,
            is_deployed: true,
            setting: 0,
            name: 0,
            namespace: 0,
            database: None,
            has_endpoints: false,
            pvcs: ["data", "cache"]
                .map(|name| (name.into(), json!({})))
                .into(),
            faults: Vec::new(),
            prunes: true,
            option: None,
        }
    }

    pub fn with_database(self) -> Self {
        Self {
            database: Some(0),
            ..self
        }
    }

    /// Makes a change that fits its state.
    pub fn change(&mut self, rng: &mut Rng) -> Change {
        use Change::*;
        let usual = [
            Setting,
            Setting,
            AddPvc,
            RemovePvc,
            RemovePvc,
            AnnotatePvc,
            AnnotatePvc,
            Break,
            Break,
            Break,
            TogglePruning,
            SetOption,
            MoveNamespace,
            Rename,
            RemoveOrAdd,
            Database,
            Database,
            Endpoints,
            Endpoints,
            ForgetLabel,
        ];
        let change = if !self.is_deployed {
            RemoveOrAdd
        } else if !self.faults.is_empty() && rng.usize(..3) > 0 {
            rng.choice([RepairOne, RepairAll]).unwrap()
        } else {
            rng.choice(usual).unwrap()
        };
        self.apply(change, rng);
        change
    }

    pub fn apply(&mut self, change: Change, rng: &mut Rng) {
        use Change::*;
        self.setting += u32::from(matches!(change, Setting | AddPvc | Database));
        let chosen = rng
            .choice(Vec::from_iter(self.pvcs.keys().cloned()))
            .unwrap_or_else(|| "data".into());
        match change {
            Setting => {}
            AddPvc => drop(
                self.pvcs
                    .insert(format!("data-{}", self.setting), annotations(rng)),
            ),
            RemovePvc => drop(self.pvcs.remove(&chosen)),
            AnnotatePvc => drop(self.pvcs.insert(chosen, annotations(rng))),
            Break => {
                let kinds: [&[Fault]; 4] = [
                    &[Fault::InvalidPort(0), Fault::InvalidPort(1)],
                    &[Fault::BuildError(0), Fault::BuildError(1)],
                    &[Fault::UnservedKind],
                    &[Fault::ChangedSelector],
                ];
                let added = rng.choice(kinds).unwrap();
                self.faults.retain(|fault| !added.contains(fault));
                self.faults.extend(added);
            }
            RepairOne => drop(self.faults.remove(rng.usize(..self.faults.len()))),
            RepairAll => self.faults.clear(),
            TogglePruning => self.prunes = !self.prunes,
            SetOption => {
                let options = [
                    "Prune=false",
                    "Delete=false",
                    "ServerSideApply=true",
                    "ApplyOutOfSyncOnly=true",
                    "Force=true",
                    "PruneLast=true",
                ];
                self.option = options.get(rng.usize(..=options.len())).copied();
            }
            MoveNamespace => self.namespace += 1,
            Rename => self.name += 1,
            RemoveOrAdd => self.is_deployed = !self.is_deployed,
            Database => {
                self.database = (self.database.is_none() || rng.bool()).then_some(self.setting);
            }
            Endpoints => self.has_endpoints = !self.has_endpoints,
            ForgetLabel => {
                self.namespace += 1;
                self.faults.retain(|fault| *fault != Fault::MissingLabel);
                self.faults.push(Fault::MissingLabel);
            }
        }
    }

    pub fn objects(&self) -> Objects {
        let has = |fault| self.faults.contains(&fault);
        let mut objects: Objects = self
            .pvcs
            .iter()
            .map(|(name, annotations)| (name.clone(), pvc(name, annotations)))
            .collect();
        objects.insert(
            "settings".into(),
            config_map("settings", &self.setting.to_string()),
        );
        let labels = json!({"app": "web", "tier": if has(Fault::ChangedSelector) { "back" } else { "front" }});
        let spec = json!({"replicas": 0, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod_spec()}});
        objects.insert("web".into(), json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}));
        for index in 0..2 {
            let name = format!("port-{index}");
            let port = if has(Fault::InvalidPort(index)) {
                80_000
            } else {
                80
            };
            let spec =
                json!({"clusterIP": "None", "selector": {"app": "web"}, "ports": [{"port": port}]});
            objects.insert(name.clone(), json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}));
        }
        if has(Fault::UnservedKind) {
            objects.insert("toy".into(), json!({"apiVersion": "toys.example.com/v1", "kind": "Toy", "metadata": {"name": "one"}}));
        }
        if self.has_endpoints {
            let (metadata, ports) = (json!({"name": "nas"}), json!([{"port": 2049}]));
            let spec = json!({"clusterIP": "None", "ports": ports});
            let subset = json!({"addresses": [{"ip": "192.0.2.7"}], "ports": ports});
            objects.insert(
                "nas".into(),
                json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec}),
            );
            objects.insert("nas-address".into(), json!({"apiVersion": "v1", "kind": "Endpoints", "metadata": metadata, "subsets": [subset]}));
        }
        objects
    }

    /// Adds the StatefulSet. As in most charts, its selector has the name of the Application.
    fn all_objects(&self, site: &Site<'_>) -> Objects {
        let mut objects = self.objects();
        if let Some(number) = self.database {
            let labels = json!({"app": "db", "app.kubernetes.io/instance": self.name(site)});
            let claim =
                json!({"metadata": {"name": "data"}, "spec": pvc("data", &Value::Null)["spec"]});
            let template = json!({"metadata": {"labels": labels}, "spec": pod_spec()});
            let spec = json!({"replicas": 0, "selector": {"matchLabels": labels}, "template": template, "volumeClaimTemplates": [claim]});
            objects.insert("db".into(), json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": format!("db{number}")}, "spec": spec}));
        }
        objects
    }

    fn name(&self, site: &Site<'_>) -> String {
        format!("{}-shop{}", site.name, self.name)
    }

    fn namespace(&self, site: &Site<'_>) -> String {
        format!("{}-ns{}", site.name, self.namespace)
    }

    /// Returns the namespace, if the Application labels it for a limited controller.
    pub fn labelled_namespace(&self, site: &Site<'_>) -> Option<String> {
        let has_label = site.argo.setup.is_limited && !self.faults.contains(&Fault::MissingLabel);
        (has_label && self.is_deployed).then(|| self.namespace(site))
    }

    /// Returns everything that Argo CD is to apply.
    pub fn manifests(&self, site: &Site<'_>) -> Manifests {
        let mut manifests = Manifests::new();
        if let Some(app) = self.application(site) {
            manifests.insert(path_of(&app, NAMESPACE), app);
        }
        if self.is_deployed {
            let namespace = self.namespace(site);
            let objects = self.all_objects(site).into_values();
            manifests.extend(objects.map(|object| (path_of(&object, &namespace), object)));
        }
        manifests
    }

    fn source_files(&self, objects: Objects) -> Files {
        let mut files: Files = objects
            .into_iter()
            .map(|(name, object)| {
                (
                    format!("{name}.yaml"),
                    serde_saphyr::to_string(&object).unwrap(),
                )
            })
            .collect();
        let broken = (0..2)
            .filter(|index| self.faults.contains(&Fault::BuildError(*index)))
            .map(|index| format!("broken-{index}.yaml"));
        match self.layout {
            Layout::Helm => {
                files.extend(broken.map(|file| (file, "{{ .Values.none.deeper }}\n".into())));
                files = files
                    .into_iter()
                    .map(|(file, text)| (format!("templates/{file}"), text))
                    .collect();
                files.insert(
                    "Chart.yaml".into(),
                    "apiVersion: v2\nname: shop\nversion: 1.0.0\n".into(),
                );
            }
            Layout::Directory => files.extend(broken.map(|file| {
                (
                    file,
                    "apiVersion: v1\nkind: ConfigMap\nmetadata: [\n".into(),
                )
            })),
            Layout::Kustomize | Layout::TwoSources | Layout::ApplicationSet => {
                let entries: String = files
                    .keys()
                    .cloned()
                    .chain(broken)
                    .map(|file| format!("- {file}\n"))
                    .collect();
                files.insert(
                    "kustomization.yaml".into(),
                    format!("resources:\n{entries}"),
                );
            }
        }
        files
    }

    pub fn files(&self, site: &Site<'_>) -> Files {
        self.files_with(site, self.all_objects(site))
    }

    /// Returns the Application or the ApplicationSet.
    fn application(&self, site: &Site<'_>) -> Option<Value> {
        let name = self.name(site);
        let automated = json!({"prune": self.prunes, "selfHeal": true});
        let mut sources = vec![site.source(&format!("apps/{name}"))];
        if self.layout == Layout::TwoSources {
            sources.push(json!({"repoURL": site.url, "targetRevision": TAG, "path": "common"}));
        }
        let mut app = application(
            &name,
            &self.namespace(site),
            &sources,
            &automated,
            self.option.as_slice(),
        );
        if self.labelled_namespace(site).is_some() {
            app["spec"]["syncPolicy"]["managedNamespaceMetadata"] =
                json!({"labels": {MANAGED_BY: NAMESPACE}});
        }
        if self.layout != Layout::ApplicationSet {
            return self.is_deployed.then_some(app);
        }
        app["spec"]["source"]["path"] = "{{path}}".into();
        // With each refresh, the controller of 3.1 drops `prune: false`, which would leave the root OutOfSync.
        if site.argo.setup.is_3_1 && !self.prunes {
            app["spec"]["syncPolicy"]["automated"] = json!({"selfHeal": true});
        }
        // The controller writes this empty template with each refresh, which would leave the root OutOfSync.
        let template = json!({"metadata": {}, "spec": {"destination": {}, "project": ""}});
        let git = json!({"repoURL": site.url, "revision": "main", "directories": [{"path": "apps/*"}], "template": template});
        Some(json!({
            "apiVersion": "argoproj.io/v1alpha1",
            "kind": "ApplicationSet",
            "metadata": {"name": format!("{}-set", site.name), "namespace": NAMESPACE},
            "spec": {"generators": [{"git": git}], "template": {"metadata": {"name": "{{path.basename}}"}, "spec": app["spec"]}},
        }))
    }

    pub fn files_with(&self, site: &Site<'_>, objects: Objects) -> Files {
        let mut files = Files::new();
        if self.layout == Layout::TwoSources {
            files.insert(
                "common/common.json".into(),
                config_map("common", "1").to_string(),
            );
        }
        if let Some(app) = self.application(site) {
            files.insert(
                "argocd-apps/shop.yaml".into(),
                serde_saphyr::to_string(&app).unwrap(),
            );
        }
        if self.is_deployed {
            let dir = format!("apps/{}", self.name(site));
            files.extend(
                self.source_files(objects)
                    .into_iter()
                    .map(|(file, text)| (format!("{dir}/{file}"), text)),
            );
        }
        files
    }
}
