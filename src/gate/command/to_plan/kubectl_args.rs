//! Parses a normalized `kubectl` or `virtctl` command into an action and its objects.

use super::resources::Scope;
use crate::{
    domain::{Kind, ObjectRef, Selector},
    gate::{
        operation::{
            JobOperation, NodeOperation, ObjectOperation, Operation, PodOperation,
            StorageOperation, VmOperation, WorkloadOperation,
        },
        planner::impact::ownership::deletes_resources,
    },
    inventory::Inventory,
};

/// Boolean flags that are either neutral or handled here.
const SWITCHES: [&str; 10] = [
    "--wait",
    "--now",
    FORCE,
    "--ignore-not-found",
    IGNORE_DAEMONSETS,
    DELETE_EMPTYDIR_DATA,
    // the deprecated name
    "--delete-local-data",
    "--all",
    "--all-namespaces",
    "-A",
];
pub(super) const FORCE: &str = "--force";
pub(super) const IGNORE_DAEMONSETS: &str = "--ignore-daemonsets";
pub(super) const DELETE_EMPTYDIR_DATA: &str = "--delete-emptydir-data";

/// Flags with a value that do not change which objects a command affects.
const NEUTRAL: [&str; 4] = [
    "--timeout",
    "--output",
    "--current-replicas",
    "--resource-version",
];

/// A parsed command.
#[derive(Default)]
pub(in crate::gate::command) struct KubectlCommand {
    tool: String,
    words: Vec<String>,
    namespace: Option<String>,
    replicas: Option<i32>,
    selector: Option<Selector>,
    /// Seconds; a negative number stands for the object's own.
    grace_period: Option<i64>,
    /// Whether dependents are orphaned.
    orphans: bool,
    /// Switches that are on.
    switches: Vec<String>,
}

impl KubectlCommand {
    /// Parses a command. Returns `None` if an unknown flag may change which objects it affects.
    pub(in crate::gate::command) fn parse(line: &[String]) -> Option<Self> {
        let (tool, rest) = line.split_first()?;
        let mut typed = Self {
            tool: tool.clone(),
            ..Self::default()
        };
        let mut rest = rest.iter();
        while let Some(word) = rest.next() {
            if !word.starts_with('-') {
                typed.words.push(word.clone());
                continue;
            }
            let (flag, value) = match word.split_once('=') {
                Some((flag, value)) => (flag, Some(value.to_owned())),
                None => (word.as_str(), None),
            };
            match flag {
                "--namespace" => {
                    typed.namespace = Some(value.or_else(|| rest.next().cloned())?);
                }
                "--replicas" => {
                    let count = value.or_else(|| rest.next().cloned())?;
                    typed.replicas = Some(count.parse().ok()?);
                }
                "--grace-period" => {
                    let seconds = value.or_else(|| rest.next().cloned())?;
                    typed.grace_period = Some(seconds.parse().ok()?);
                }
                "--now" => typed.grace_period = Some(1),
                "--selector" => {
                    typed.selector =
                        Some(Selector::parse(&value.or_else(|| rest.next().cloned())?)?);
                }
                "--cascade" => {
                    typed.orphans = matches!(value.as_deref(), Some("orphan" | "false"));
                }
                flag if NEUTRAL.contains(&flag) => drop(value.or_else(|| rest.next().cloned())?),
                flag if SWITCHES.contains(&flag) => {
                    if value.is_none_or(|value| value != "false") {
                        typed.switches.push(flag.to_owned());
                    }
                }
                _ => return None,
            }
        }
        Some(typed)
    }

    pub(in crate::gate::command) fn has(&self, switch: &str) -> bool {
        self.switches.iter().any(|flag| flag == switch)
    }

    /// Whether it leaves the guests that it ends no time to shut down. The flags mean nothing for the
    /// deletion of a VM or a VMI, and a drain has another use for `--force`.
    pub(super) fn cuts_grace_period(&self, operation: Operation) -> bool {
        let seconds = self.grace_period.filter(|seconds| *seconds >= 0);
        let is_cut = |by_default| seconds.map_or(by_default, |seconds| seconds <= 1);
        match operation {
            Operation::Pod(_) | Operation::Vm(_) => is_cut(self.has(FORCE)),
            Operation::Node(_) => is_cut(false),
            _ => false,
        }
    }

    /// Whether the command selects its objects with `--all` or a selector.
    pub(super) fn selects_many(&self) -> bool {
        self.has("--all") || self.selector.is_some()
    }

    pub(super) fn resolve(&self, inventory: &Inventory) -> Option<(Operation, Vec<ObjectRef>)> {
        let words: Vec<&str> = self.words.iter().map(String::as_str).collect();
        match (self.tool.as_str(), words.as_slice()) {
            ("kubectl", ["delete", rest @ ..]) => {
                let objects = self.scope().objects(rest, inventory)?;
                Some((delete_action(&objects, self.orphans, inventory), objects))
            }
            ("kubectl", ["scale", rest @ ..]) => Some((
                Operation::Workload(WorkloadOperation::Scale(self.replicas?)),
                self.scope().objects(rest, inventory)?,
            )),
            ("kubectl", ["rollout", "restart", rest @ ..]) => Some((
                Operation::Workload(WorkloadOperation::Restart),
                self.scope().objects(rest, inventory)?,
            )),
            ("kubectl", ["adm", verb, node] | [verb, node]) => {
                let operation = match *verb {
                    "cordon" => Operation::Node(NodeOperation::Cordon),
                    "uncordon" => Operation::Node(NodeOperation::Uncordon),
                    "drain" => Operation::Node(NodeOperation::Drain),
                    _ => return None,
                };
                let name = node.rsplit('/').next().unwrap_or(node);
                Some((
                    operation,
                    vec![ObjectRef::new(Kind::Node.as_str(), "", name)],
                ))
            }
            ("virtctl", [verb, name]) => {
                let operation = match *verb {
                    "start" => Operation::Vm(VmOperation::Start),
                    "stop" => Operation::Vm(VmOperation::Stop),
                    "restart" => Operation::Vm(VmOperation::Restart),
                    "migrate" => Operation::Vm(VmOperation::Migrate),
                    _ => return None,
                };
                Some((
                    operation,
                    vec![self.scope().object(Kind::Vm.as_str(), name, inventory)],
                ))
            }
            ("virtctl", [verb @ ("pause" | "unpause"), kind, name]) => {
                let operation = match *verb {
                    "pause" => VmOperation::Pause,
                    _ => VmOperation::Unpause,
                };
                let objects = self.scope().objects(&[kind, name], inventory)?;
                Some((Operation::Vm(operation), objects))
            }
            _ => None,
        }
    }

    /// The objects of an `edit` command.
    pub(super) fn edited(&self, inventory: &Inventory) -> Option<Vec<ObjectRef>> {
        let words: Vec<&str> = self.words.iter().map(String::as_str).collect();
        match (self.tool.as_str(), words.as_slice()) {
            ("kubectl", ["edit", rest @ ..]) => self.scope().objects(rest, inventory),
            _ => None,
        }
    }

    fn scope(&self) -> Scope<'_> {
        Scope {
            namespace: self.namespace.as_deref(),
            all_namespaces: self.has("-A") || self.has("--all-namespaces"),
            selector: self.selector.as_ref(),
            selects_many: self.selects_many(),
        }
    }
}

/// The action that deletes these objects.
pub(super) fn delete_action(
    objects: &[ObjectRef],
    orphans: bool,
    inventory: &Inventory,
) -> Operation {
    let cascades = |object: &ObjectRef| {
        inventory
            .object(object)
            .is_some_and(|app| deletes_resources(app.meta()))
    };
    let kind = objects.first().map(|object| &object.kind);
    let only_kind = kind.filter(|kind| objects.iter().all(|object| object.kind == **kind));
    match only_kind.and_then(|kind| Kind::parse(kind)) {
        Some(Kind::Claim) => Operation::Storage(StorageOperation::DeletePvc),
        Some(Kind::Volume) => Operation::Storage(StorageOperation::DeletePv),
        Some(Kind::Namespace) => Operation::DELETE,
        Some(Kind::App) => Operation::Object(ObjectOperation::Delete {
            alone: !objects.iter().any(cascades),
        }),
        Some(Kind::Pod) => Operation::Pod(PodOperation::Delete),
        Some(Kind::Job) if !orphans => Operation::Job(JobOperation::Delete),
        _ => Operation::Object(ObjectOperation::Delete { alone: orphans }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        gate::command::{
            judge_line,
            normalize::{Context, single},
        },
        journal::Registry,
    };

    pub(super) fn resolve(line: &str) -> Option<(Operation, Vec<String>)> {
        let mut inventory = Inventory::default();
        std::sync::Arc::make_mut(&mut inventory.identity).namespace = "media".into();
        let classification = judge_line(line, &Registry::default());
        let typed =
            KubectlCommand::parse(&single(&classification, Context::of(&inventory))?.words())?;
        let (operation, objects) = typed.resolve(&inventory)?;
        Some((operation, objects.iter().map(ObjectRef::short).collect()))
    }

    #[test]
    fn commands_with_an_equivalent_action_are_parsed() {
        for (line, operation, object) in [
            (
                "oc delete pvc plex -n tv",
                Operation::Storage(StorageOperation::DeletePvc),
                "pvc/tv/plex",
            ),
            (
                "kubectl delete po/a --force --grace-period 0",
                Operation::Pod(PodOperation::Delete),
                "pod/media/a",
            ),
            (
                "kubectl -n tv scale deploy plex --replicas=0",
                Operation::Workload(WorkloadOperation::Scale(0)),
                "deploy/tv/plex",
            ),
            (
                "oc rollout restart deployment/plex",
                Operation::Workload(WorkloadOperation::Restart),
                "deploy/media/plex",
            ),
            (
                "oc adm drain n1 --ignore-daemonsets",
                Operation::Node(NodeOperation::Drain),
                "node/n1",
            ),
            (
                "oc delete persistentvolume old",
                Operation::Storage(StorageOperation::DeletePv),
                "pv/old",
            ),
            (
                "virtctl stop router --namespace=vms",
                Operation::Vm(VmOperation::Stop),
                "vm/vms/router",
            ),
        ] {
            assert_eq!(
                resolve(line),
                Some((operation, vec![object.to_owned()])),
                "{line}"
            );
        }
        let several = resolve("oc delete pod a b").unwrap();
        assert_eq!(several.1, ["pod/media/a", "pod/media/b"]);
    }

    #[test]
    fn commands_with_uncertain_targets_are_not_parsed() {
        for line in [
            "oc delete pods --all --field-selector status.phase=Failed",
            "oc delete pod -l 'app of x'",
            "oc delete -f plex.yaml",
            "oc delete pod a --context other",
            "oc delete pod",
            "oc scale deploy/x",
            "helm uninstall plex",
        ] {
            assert_eq!(resolve(line), None, "{line}");
        }
    }
}
