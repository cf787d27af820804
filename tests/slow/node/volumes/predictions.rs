//! Compares what a dialog predicts for a pod and its PVC with what the real controllers and the real
//! kubelet then do.

use fastrand::Rng;
use serde_json::{Value, json};

use super::stage::{Stage, workload};
use crate::{
    common::pty::binary,
    node::{eventually, with_node},
    support::soak,
};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Owner {
    Recreate,
    Rolling,
    RollingWithoutSurge,
    StatefulSet,
    DaemonSet,
}

/// What is taken away while the pod runs.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Missing {
    Nothing,
    OptionalSecret,
    Secret,
    ConfigMap,
    ServiceAccount,
    NodeLabel,
    Pvc,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum PodResult {
    Replaced,
    StaysDown,
    RolloutHangs,
}

#[derive(Debug)]
struct Case {
    namespace: String,
    owner: Owner,
    missing: Missing,
    is_restart: bool,
}

impl Case {
    fn kind(&self) -> &'static str {
        match self.owner {
            Owner::StatefulSet => "StatefulSet",
            Owner::DaemonSet => "DaemonSet",
            _ => "Deployment",
        }
    }

    fn deploy(&self, stage: &Stage<'_>) {
        let name = &self.namespace;
        let mut owner = workload(self.kind(), Some("data"));
        match self.owner {
            Owner::Recreate => owner["spec"]["strategy"] = json!({"type": "Recreate"}),
            Owner::RollingWithoutSurge => {
                owner["spec"]["strategy"] = json!({"rollingUpdate": {"maxSurge": 0}})
            }
            _ => {}
        }
        let pod = &mut owner["spec"]["template"]["spec"];
        pod["serviceAccountName"] = "own".into();
        pod["containers"][0]["envFrom"] = json!([{"secretRef": {"name": "own"}}, {"configMapRef": {"name": "own"}},
            {"secretRef": {"name": "extra", "optional": true}}]);
        if self.missing == Missing::NodeLabel {
            pod["nodeSelector"] = json!({name: "here"});
            stage.run(&format!("kubectl label nodes --all {name}=here"));
        }
        let plain = |kind: &str, name: &str| json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}});
        stage.apply(
            name,
            &[
                plain("Namespace", name),
                plain("ServiceAccount", "own"),
                plain("Secret", "own"),
                plain("Secret", "extra"),
                plain("ConfigMap", "own"),
                stage.pvc("data"),
                owner,
            ],
        );
    }

    /// Makes the change. Returns the old pod, its predicted result, and whether the PVC is to go.
    fn start(&self, stage: &Stage<'_>) -> (Value, (PodResult, bool)) {
        let name = &self.namespace;
        let pod = eventually(|| {
            Some(stage.get(name, "pods")["items"][0].take())
                .filter(is_ready)
                .ok_or(format!("{self:?} is not ready"))
        });
        let removal = match self.missing {
            Missing::Nothing => "get pods",
            Missing::OptionalSecret => "delete secret/extra",
            Missing::Secret => "delete secret/own",
            Missing::ConfigMap => "delete configmap/own",
            Missing::ServiceAccount => "delete serviceaccount/own",
            Missing::NodeLabel => &format!("label nodes --all {name}-"),
            Missing::Pvc => "delete pvc/data --wait=false",
        };
        stage.run(&format!("kubectl -n {name} {removal}"));
        let line = match self.is_restart {
            true => format!("kubectl rollout restart {}/db -n {name}", self.kind()),
            false => format!(
                "kubectl delete pod {} -n {name} --wait=false",
                pod["metadata"]["name"].as_str().unwrap()
            ),
        };
        let output = stage.node.run(
            binary(),
            &["run", "--explain", "--impact", "-o", "json", "--", &line],
        );
        let explained: Value = serde_json::from_slice(&output.stdout).unwrap();
        let impact = explained["impact"].to_string();
        let phrases = [
            ("without a replacement", PodResult::StaysDown),
            ("the rollout hangs", PodResult::RolloutHangs),
            ("creates a new pod", PodResult::Replaced),
            ("is replaced", PodResult::Replaced),
            ("before new ones start", PodResult::Replaced),
        ];
        let said: Vec<_> = phrases
            .iter()
            .filter(|(phrase, _)| impact.contains(phrase))
            .collect();
        assert_eq!(said.len(), 1, "{self:?}: {impact}");
        stage.run(&line);
        (
            pod,
            (
                said[0].1,
                explained["volumes"][0]["pvc"] == format!("{name}/data"),
            ),
        )
    }

    /// Returns `None` until a new pod is ready, or the cluster has said why there is none.
    fn observe(&self, stage: &Stage<'_>, old: &Value) -> Option<(PodResult, bool)> {
        let pods = stage.get(&self.namespace, "pods");
        let (old, new): (Vec<&Value>, Vec<&Value>) = pods["items"]
            .as_array()
            .into_iter()
            .flatten()
            .partition(|it| it["metadata"]["uid"] == old["metadata"]["uid"]);
        let states = json!(new).to_string();
        let is_blocked = states.contains("Unschedulable")
            || states.contains("CreateContainerConfigError")
            || new.is_empty()
                && stage
                    .get(&self.namespace, "events")
                    .to_string()
                    .contains("FailedCreate");
        let result = match old.first() {
            None if new.into_iter().any(is_ready) => PodResult::Replaced,
            None if is_blocked => PodResult::StaysDown,
            Some(old) if is_blocked && old["metadata"]["deletionTimestamp"].is_null() => {
                PodResult::RolloutHangs
            }
            _ => return None,
        };
        Some((
            result,
            stage.get(&self.namespace, "pvc")["items"][0].is_null(),
        ))
    }
}

fn is_ready(pod: &Value) -> bool {
    pod["status"]["containerStatuses"][0]["ready"] == true
}

#[test]
fn each_predicted_result_is_what_then_happens() {
    let seed = soak::seed(1);
    let mut rng = Rng::with_seed(seed);
    with_node(|node| {
        let stage = &Stage::new(node);
        let owners = [
            Owner::Recreate,
            Owner::Rolling,
            Owner::RollingWithoutSurge,
            Owner::StatefulSet,
            Owner::DaemonSet,
        ];
        let mut drawn = vec![
            (Owner::Rolling, Missing::Pvc, true),
            (Owner::RollingWithoutSurge, Missing::Pvc, true),
        ];
        for missing in [
            Missing::Nothing,
            Missing::OptionalSecret,
            Missing::Secret,
            Missing::ConfigMap,
            Missing::ServiceAccount,
            Missing::NodeLabel,
            Missing::Pvc,
        ] {
            // a DaemonSet removes its pod from such a node by itself
            let possible = &owners[..owners.len() - usize::from(missing == Missing::NodeLabel)];
            drawn.extend(
                [false, true]
                    .map(|is_restart| (*rng.choice(possible).unwrap(), missing, is_restart)),
            );
        }
        let drawn = soak::sample(&mut rng, drawn, 5);
        let case = |(number, (owner, missing, is_restart))| Case {
            namespace: format!("{}-{number:02}", stage.name),
            owner,
            missing,
            is_restart,
        };
        let cases: Vec<Case> = drawn.into_iter().enumerate().map(case).collect();
        cases.iter().for_each(|case| case.deploy(stage));
        let started: Vec<_> = cases.iter().map(|case| (case, case.start(stage))).collect();
        for (case, (pod, predicted)) in &started {
            eventually(|| {
                let seen = case.observe(stage, pod);
                (seen == Some(*predicted)).then_some(()).ok_or(format!(
                    "seed {seed}, {case:?}: {seen:?}, not {predicted:?}"
                ))
            });
        }
        // none of them was only on its way to another result
        for (case, (pod, predicted)) in &started {
            println!("{case:?}: {predicted:?}");
            assert_eq!(
                case.observe(stage, pod),
                Some(*predicted),
                "seed {seed}, {case:?}"
            );
        }
    });
}
