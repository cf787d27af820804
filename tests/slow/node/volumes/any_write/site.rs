//! A namespace with one workload and its PVC.

use std::cell::OnceCell;

use serde_json::json;

use super::super::stage::{Stage, Written, workload};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Shape {
    /// `deploy` or `sts`.
    pub workload: &'static str,
    pub is_terminating: bool,
}

impl Shape {
    pub const ALL: [Self; 4] = [
        Self::new("deploy", true),
        Self::new("sts", true),
        Self::new("deploy", false),
        Self::new("sts", false),
    ];

    const fn new(workload: &'static str, is_terminating: bool) -> Self {
        Self {
            workload,
            is_terminating,
        }
    }
}

/// All of its objects have the label `site=NAME`. It is deleted when it is dropped.
pub struct Site<'a> {
    pub stage: &'a Stage<'a>,
    pub name: String,
    pub shape: Shape,
    written: OnceCell<Written>,
}

impl<'a> Site<'a> {
    /// Does not wait for its pod.
    pub fn deploy(stage: &'a Stage<'a>, number: usize, shape: Shape) -> Self {
        let name = format!("{}-{number:03}", stage.name);
        let object = |kind: &str, name: &str| json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}});
        let mut objects = vec![object("Namespace", &name), object("ConfigMap", "db")];
        if shape.workload == "sts" {
            let mut set = stage.stateful_set(1);
            set["spec"]["volumeClaimTemplates"][0]["metadata"]["labels"] = json!({"site": name});
            objects.push(set);
        } else {
            let mut deployment = workload("Deployment", Some("data"));
            deployment["spec"]["strategy"] = json!({"type": "Recreate"});
            objects.extend([stage.pvc("data"), deployment]);
        }
        for object in &mut objects {
            object["metadata"]["labels"] = json!({"site": name});
            if let Some(labels) = object.pointer_mut("/spec/template/metadata/labels") {
                labels["site"] = name.as_str().into();
            }
        }
        stage.apply(&name, &objects);
        Self {
            stage,
            name,
            shape,
            written: OnceCell::new(),
        }
    }

    /// The first call waits for the pod, fills the volume, and deletes the PVC if the shape says so.
    pub fn written(&self) -> &Written {
        self.written.get_or_init(|| {
            let stage = self.stage;
            let name = &self.name;
            let workload = self.shape.workload;
            let pvc = if workload == "sts" {
                "data-db-0"
            } else {
                "data"
            };
            stage.run(&format!(
                "kubectl rollout status -n {name} {workload}/db --timeout=3m"
            ));
            let written = stage.fill(name, pvc);
            stage.run(&format!("kubectl label pv {} site={name}", written.pv));
            if self.shape.is_terminating {
                stage.run(&format!("kubectl delete pvc {pvc} -n {name} --wait=false"));
            }
            written
        })
    }

    pub fn is_intact(&self) -> bool {
        self.written().is_intact()
    }

    /// Restarts the workload without the program, and waits until the data is gone.
    pub fn lose_data(self) {
        let written = self.written();
        let name = &self.name;
        self.stage
            .run(&format!("kubectl rollout restart deploy -n {name}"));
        written.wait_until_deleted();
    }
}

impl Drop for Site<'_> {
    fn drop(&mut self) {
        let arguments = ["delete", "namespace", &self.name, "--wait=false"];
        self.stage.node.run("kubectl", &arguments);
    }
}
