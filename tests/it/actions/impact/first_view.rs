//! A dialog asks in proportion, and its first view has every reason for what it asks.

use proptest::{prelude::*, sample::select};
use redbutton::internal::{
    gate::{Glass, Rules},
    journal::Registry,
    sources::dump,
    tui::App,
};
use serde_json::{Value, json};

use super::{
    claim,
    confirmation::{confirm, type_command},
    explain::Objects,
    object,
    reach::snapshot,
};
use crate::common::{dialog, dump::now, render::drawn, screen};

const DELETE_POD: &str = "oc delete pod pg-0 -n db";
const RESTART: &str = "oc rollout restart sts/pg -n db";
const SCALE_DOWN: &str = "oc scale sts/pg -n db --replicas=0";
const DELETE_SET: &str = "oc delete sts pg -n db";
const DELETE_PVCS: &str = "oc delete pvc --all -n db";
const DELETE_NAMESPACE: &str = "oc delete ns db";
const PRUNE: &str = "argocd app sync shop --prune";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Data {
    Unsaved,
    BackedUp,
    Retained,
}

/// A StatefulSet with its PVCs, which Argo CD would prune, and one pod.
#[derive(Clone, Debug)]
struct Cluster {
    pvcs: Vec<Data>,
    deletes_pvcs: bool,
    /// The kind of the pod's controller; may be empty.
    controller: &'static str,
    has_empty_dir: bool,
    raises_tiers: bool,
}

impl Cluster {
    fn objects(&self) -> Objects {
        let policy = if self.deletes_pvcs {
            "Delete"
        } else {
            "Retain"
        };
        let set = json!({"spec": {"replicas": self.pvcs.len(), "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
            "persistentVolumeClaimRetentionPolicy": {"whenScaled": policy, "whenDeleted": policy}}});
        let mut objects = vec![
            object("v1", "Namespace", ("", "db"), json!({})),
            object("apps/v1", "StatefulSet", ("db", "pg"), set),
            self.pod(),
        ];
        let mut resources = Vec::new();
        for (nth, data) in self.pvcs.iter().enumerate() {
            let name = format!("data-pg-{nth}");
            let [pvc, mut pv] = claim(&name);
            match data {
                Data::Unsaved => {}
                Data::Retained => pv["spec"]["persistentVolumeReclaimPolicy"] = json!("Retain"),
                Data::BackedUp => {
                    let mut copy = snapshot(&format!("copy-{nth}"), &now().to_string());
                    copy["spec"]["source"]["persistentVolumeClaimName"] = json!(name);
                    objects.push(copy);
                }
            }
            objects.extend([pvc, pv]);
            resources.push(
                json!({"kind": "PersistentVolumeClaim", "namespace": "db", "name": name,
                "status": "OutOfSync", "requiresPruning": true}),
            );
        }
        let app = json!({"spec": {"destination": {"server": "https://kubernetes.default.svc"}},
            "status": {"resources": resources}});
        objects.push(object(
            "argoproj.io/v1alpha1",
            "Application",
            ("argocd", "shop"),
            app,
        ));
        Objects(objects)
    }

    fn pod(&self) -> Value {
        let volume = self
            .has_empty_dir
            .then(|| json!({"name": "tmp", "emptyDir": {}}));
        let spec = json!({"spec": {"nodeName": "a", "volumes": Vec::from_iter(volume)}});
        let mut pod = object("v1", "Pod", ("db", "pg-0"), spec);
        if self.controller == "VirtualMachineInstance" {
            pod["metadata"]["labels"] = json!({"kubevirt.io": "virt-launcher"});
        }
        if !self.controller.is_empty() {
            pod["metadata"]["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": self.controller,
                "name": "pg", "uid": "uid-pg", "controller": true}]);
        }
        pod
    }

    /// Types a command into a console whose glass is closed, and in which every `oc` command is approved.
    fn ask(&self, line: &str) -> (App, String) {
        let raised = ["pod.delete", "workload.restart"]
            .into_iter()
            .filter(|_| self.raises_tiers);
        let raised = raised.map(|name| (name.into(), "catastrophe".into()));
        let read = dump::read(self.objects().write().path()).unwrap();
        let mut app = screen::app_on(read, screen::theme("dark"))
            .with_glass(Glass::default(), 15)
            .with_registry(Registry::parse("oc *"))
            .with_rules(Rules::new(&raised.collect(), 5).unwrap(), false);
        assert!(!type_command(&mut app, line), "{line} ran unasked");
        let first_view = dialog::text(&drawn(&mut app, 120, 60));
        (app, first_view)
    }

    /// Everything that makes a command dangerous here, each as words that one sentence must have.
    fn dangers(&self, line: &str) -> Vec<[String; 2]> {
        let is_of_pod = line == DELETE_POD;
        let general = [
            (is_of_pod && self.controller.is_empty(), "no controller"),
            (is_of_pod && self.controller == "Job", "may give up"),
            (
                is_of_pod && self.controller == "Build",
                "not known to replace",
            ),
            (
                is_of_pod && self.controller == "VirtualMachineInstance",
                "VM",
            ),
            (
                is_of_pod && self.has_empty_dir && self.controller != "VirtualMachineInstance",
                "emptyDir",
            ),
            (
                self.raises_tiers && (is_of_pod || line == RESTART),
                "configuration raises",
            ),
            (
                [SCALE_DOWN, DELETE_SET].contains(&line),
                "none of its pods is left",
            ),
            (line == DELETE_NAMESPACE, "in the namespace is deleted"),
        ];
        let general = general.into_iter().filter(|(applies, _)| *applies);
        let mut dangers: Vec<_> = general
            .map(|(_, words)| [words.into(), String::new()])
            .collect();
        let deletes_pvcs = match line {
            DELETE_POD | RESTART => false,
            SCALE_DOWN | DELETE_SET => self.deletes_pvcs,
            _ => true,
        };
        for (nth, data) in self.pvcs.iter().enumerate().filter(|_| deletes_pvcs) {
            let name = format!("data-pg-{nth}");
            dangers.push([name.clone(), String::new()]);
            // The sentences about the targets themselves do not repeat their names.
            let name = if line == DELETE_PVCS {
                String::new()
            } else {
                name
            };
            let words = match data {
                Data::Retained => "data",
                Data::BackedUp if line != DELETE_NAMESPACE => "newer",
                // A snapshot is deleted with its namespace.
                Data::BackedUp | Data::Unsaved => "backup",
            };
            dangers.push([words.into(), name]);
        }
        dangers
    }
}

prop_compose! {
    fn clusters()(
        pvcs in prop::collection::vec(select(vec![Data::Unsaved, Data::BackedUp, Data::Retained]), 1..10),
        controller in select(vec!["StatefulSet", "ReplicaSet", "Job", "Build", "VirtualMachineInstance", ""]),
        (deletes_pvcs, has_empty_dir, raises_tiers) in any::<(bool, bool, bool)>(),
    ) -> Cluster {
        Cluster { pvcs, deletes_pvcs, controller, has_empty_dir, raises_tiers }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]
    #[test]
    fn whatever_raises_the_tier_or_needs_the_override_is_in_the_first_view(cluster in clusters()) {
        for line in [DELETE_POD, RESTART, SCALE_DOWN, DELETE_SET, DELETE_PVCS, DELETE_NAMESPACE, PRUNE] {
            let (dangers, (_, shown)) = (cluster.dangers(line), cluster.ask(line));
            prop_assert_eq!(shown.contains("Reason?"), !dangers.is_empty(), "{}", shown);
            let before_undo = shown.split(" Undo ").next().unwrap();
            for words in dangers {
                let mut sentences = before_undo.split(['✖', '▲', '·']);
                let is_said = sentences.any(|it| words.iter().all(|word| it.contains(word)));
                prop_assert!(is_said, "{:?}: {}", words, shown);
            }
        }
    }
}

#[test]
fn a_pod_that_comes_back_takes_y_without_the_glass() {
    let cluster = Cluster {
        pvcs: vec![Data::Unsaved],
        deletes_pvcs: true,
        controller: "StatefulSet",
        has_empty_dir: false,
        raises_tiers: false,
    };
    // Earlier versions asked for the name.
    for typed in ["", "pg-0"] {
        let (mut app, shown) = cluster.ask(DELETE_POD);
        assert!(
            shown.contains("StatefulSet pg creates a new pod"),
            "{shown}"
        );
        assert!(confirm(&mut app, typed), "{shown}");
    }
    let (_, forced) = cluster.ask(&format!("{DELETE_POD} --force"));
    assert!(forced.contains("Reason?"), "{forced}");
}

#[test]
fn copying_out_of_a_pod_needs_no_glass_but_copying_into_it_does() {
    let cluster = Cluster {
        pvcs: vec![Data::Unsaved],
        deletes_pvcs: true,
        controller: "StatefulSet",
        has_empty_dir: false,
        raises_tiers: false,
    };
    let (mut app, out) = cluster.ask("oc cp db/pg-0:/tmp/dump.sql dump.sql");
    assert!(!out.contains("Reason?") && confirm(&mut app, ""), "{out}");
    let (_, into) = cluster.ask("oc cp dump.sql db/pg-0:/tmp/dump.sql");
    assert!(into.contains("Reason?"), "{into}");
}

#[test]
fn a_drain_of_the_only_node_does_not_blame_the_others() {
    let status = json!({"allocatable": {"cpu": "2", "memory": "4Gi", "pods": "10"}, "conditions": [{"type": "Ready", "status": "True"}]});
    let containers = json!([{"name": "app", "resources": {"requests": {"cpu": "1"}}}]);
    let objects = super::stopping::web()
        .patch("Pod", json!({"spec": {"containers": containers}}))
        .add("v1", "Node", "/node", json!({"status": status}));
    let read = dump::read(objects.write().path()).unwrap();
    let mut app = screen::app_on(read, screen::theme("dark")).with_glass(Glass::default(), 15);
    assert!(!type_command(&mut app, "oc adm drain node"));
    let shown = dialog::text(&drawn(&mut app, 120, 60));
    assert!(
        shown.contains("There is no other node") && !shown.contains("other nodes"),
        "{shown}"
    );
}
