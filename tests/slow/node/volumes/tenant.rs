//! A namespace whose PVC one step deletes, and the owner that makes that PVC.

use serde_json::json;

use super::{
    sequence::Loss,
    stage::{Stage, workload},
};

pub struct Tenant<'a> {
    pub stage: &'a Stage<'a>,
    /// The name of its namespace.
    pub name: String,
    pub loss: Loss,
}

impl<'a> Tenant<'a> {
    /// Writes its files, and deploys it.
    pub fn new(stage: &'a Stage<'a>, number: usize, loss: Loss) -> Self {
        let name = format!("{}-{number:02}", stage.name);
        let tenant = Self { stage, name, loss };
        match loss {
            Loss::HelmUpgrade => tenant.write_chart(),
            Loss::Push => tenant.create_repository(),
            _ => {}
        }
        tenant.deploy();
        tenant
    }

    /// The name of the PVC that gets lost.
    pub const fn pvc(&self) -> &'static str {
        match self.loss {
            Loss::Scale => "data-db-0",
            Loss::OrphanAndApply => "data-db-1",
            _ => "data",
        }
    }

    fn path(&self, name: &str) -> String {
        self.stage.path(&format!("{}/{name}", self.name))
    }

    fn write_chart(&self) {
        let write = |file: &str, text: &str| {
            self.stage
                .write(&format!("{}/chart/{file}", self.name), text);
        };
        write("Chart.yaml", "apiVersion: v2\nname: app\nversion: 1.0.0\n");
        let pvc = self.stage.pvc("data");
        write(
            "templates/pvc.yaml",
            &format!("{{{{ if .Values.pvc }}}}\n{pvc:#}\n{{{{ end }}}}\n"),
        );
    }

    /// Creates a remote that applies what is pushed and prunes the rest, as a GitOps controller does.
    fn create_repository(&self) {
        let stage = self.stage;
        let name = &self.name;
        let remote = self.path("remote.git");
        let checkout = self.path("checkout");
        stage.write(
            ".gitconfig",
            "[user]\nname = user\nemail = user@localhost\n",
        );
        stage.run(&format!("git init -q --bare -b main {remote}"));
        stage.run(&format!("git clone -q {remote} {checkout}"));
        let prune = "--prune -l from=git --prune-allowlist core/v1/PersistentVolumeClaim";
        let apply = format!("git show main:app.json | kubectl apply -n {name} {prune} -f -");
        stage.script(&format!("{name}/remote.git/hooks/post-receive"), &apply);
    }

    fn commit(&self, has_pvc: bool) {
        let settings =
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}});
        let mut objects = vec![settings];
        objects.extend(has_pvc.then(|| self.stage.pvc("data")));
        for object in &mut objects {
            object["metadata"]["labels"] = json!({"from": "git"});
        }
        self.stage
            .manifests(&format!("{}/checkout/app.json", self.name), &objects);
        let git = format!("git -C {}", self.path("checkout"));
        self.stage.run(&format!("{git} add app.json"));
        self.stage
            .run(&format!("{git} commit -q --allow-empty -m change"));
    }

    fn helm_upgrade(&self, has_pvc: bool) -> String {
        let name = &self.name;
        let chart = self.path("chart");
        format!("helm upgrade --install app {chart} -n {name} --set pvc={has_pvc}")
    }

    /// Lets the owner make the PVC, or take over the one that exists. Fails if the owner refuses it.
    pub fn deploy(&self) {
        let stage = self.stage;
        let name = &*self.name;
        let namespace =
            json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
        stage.apply(name, &[namespace]);
        match self.loss {
            Loss::Scale | Loss::OrphanAndApply => {
                let replicas = if self.loss == Loss::Scale { 1 } else { 2 };
                stage.apply(name, &[stage.stateful_set(replicas)]);
                for ordinal in 0..replicas {
                    stage.in_phase(name, &format!("pod/db-{ordinal}"), "Running");
                }
                stage.run(&format!(
                    "kubectl rollout status -n {name} sts/db --timeout=3m"
                ));
            }
            Loss::OwnerWithContext => {
                stage.apply(name, &[workload("Deployment", Some("data"))]);
                let uid = stage.get(name, "deploy/db")["metadata"]["uid"].take();
                let mut pvc = stage.pvc("data");
                pvc["metadata"]["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": "db", "uid": uid}]);
                stage.apply(name, &[pvc]);
                stage.run(&format!(
                    "kubectl rollout status -n {name} deploy/db --timeout=3m"
                ));
            }
            Loss::HelmUpgrade => drop(stage.run(&self.helm_upgrade(true))),
            Loss::Push => {
                self.commit(true);
                stage.run(&format!(
                    "git -C {} push -u origin HEAD:main",
                    self.path("checkout")
                ));
            }
            _ => stage.apply(name, &[stage.pvc("data")]),
        }
    }

    /// Prepares the commands that lose the PVC, and returns them. An action has none.
    pub fn commands(&self, pv: &str) -> Vec<String> {
        let stage = self.stage;
        let name = &self.name;
        let script = |more: &str| {
            let body = format!("kubectl delete pvc data -n {name}\n{more}");
            vec![stage.script(&format!("{name}/tidy.sh"), &body)]
        };
        match self.loss {
            Loss::DeletePvc | Loss::DeleteNamespace | Loss::Scale => Vec::new(),
            Loss::Alias => vec![format!("k delete pvc data -n {name}")],
            Loss::OwnerWithContext => {
                vec![format!("kubectl delete deploy db -n {name} --context node")]
            }
            Loss::OrphanAndApply => {
                let file = stage.manifests(&format!("{name}/one.json"), &[stage.stateful_set(1)]);
                vec![
                    format!("kubectl delete sts db -n {name} --cascade=orphan"),
                    format!("kubectl apply -n {name} -f {file}"),
                ]
            }
            Loss::TypedDeleteNamespace => vec![format!("kubectl delete namespace {name}")],
            Loss::HelmUpgrade => vec![self.helm_upgrade(false)],
            Loss::Push => {
                self.commit(false);
                vec![format!(
                    "git -C {} push origin HEAD:main",
                    self.path("checkout")
                )]
            }
            Loss::Script => script(""),
            Loss::ScriptWithPv => script(&format!("kubectl delete pv {pv}")),
        }
    }
}
