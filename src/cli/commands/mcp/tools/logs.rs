//! The tool `logs`.

use std::iter::successors;

use schemars::JsonSchema;
use serde::Deserialize;

use super::{Call, ReadTool, ToolError};
use crate::{
    domain::{
        CompactSort, Kind, LogBook, LogKey, LogSize, ObjectRef, Pod, counted, is_proxmox_kind,
    },
    inventory::Inventory,
    mask::LogMasker,
    snapshot::{Snapshot, fetcher::Batch},
};

const DEFAULT_LINES: usize = 100;
const MAX_LINES: usize = 10_000;
/// Maximum number of logs in one answer.
const MAX_LOGS: usize = 6;
/// The longest chain of owners that is followed. Owners can form a cycle.
const MAX_OWNERS: usize = 4;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Logs {
    /// A pod, or a workload or VM that has pods, as kind/namespace/name or kind/name.
    subject: String,
    /// The namespace to look in.
    namespace: Option<String>,
    /// Read only this container.
    container: Option<String>,
    /// Read the run before the last restart.
    #[serde(default)]
    previous: bool,
    /// Keep only the lines with this text, in any letter case.
    contains: Option<String>,
    /// The number of last lines of each log. The default is 100.
    #[schemars(range(min = 1, max = 10_000))]
    tail: Option<usize>,
}

impl ReadTool for Logs {
    const NAME: &'static str = "logs";
    const DESCRIPTION: &'static str = "Read or search the end of the container logs of a pod, a \
        workload or a VM. Pods that are not ready come first.";

    async fn run(self, call: &mut Call<'_>) -> Result<String, ToolError> {
        let tail = self.tail.unwrap_or(DEFAULT_LINES);
        if !(1..=MAX_LINES).contains(&tail) {
            return Err(ToolError::arguments(format!(
                "`tail`: expected 1 to {MAX_LINES}"
            )));
        }
        call.prefer(self.namespace.clone());
        let object = call.find(&self.subject).await?;
        let mut keys = self.keys(&call.snapshot, &object)?;
        let left_out = keys.split_off(keys.len().min(MAX_LOGS)).len();
        let size = match self.contains {
            Some(_) if keys.len() == 1 => LogSize::Whole,
            None if tail <= LogSize::Tail.lines() as usize => LogSize::Tail,
            _ => LogSize::Recent,
        };
        let logs = keys.iter().map(|key| (key.clone(), size)).collect();
        let details = Vec::new();
        call.snapshot.fetch(Batch { logs, details }).await;
        let mut sections = Vec::new();
        if left_out > 0 {
            let more = counted(left_out, "more log");
            sections.push(format!("Not read: {more}; name a pod or a container."));
        }
        let logs = &call.snapshot.logs;
        sections.extend(keys.iter().map(|key| self.section(logs, key, tail)));
        let text = sections.join("\n\n");
        if keys.iter().any(|key| matches!(logs.at(key), Some(Ok(_)))) {
            return Ok(text);
        }
        let advice = "Try the other value of `previous`. A container that never started has no \
            log: `diagnose` says why.";
        Err(ToolError::new(text, advice))
    }
}

impl Logs {
    /// Returns the logs that are asked for, at least one.
    fn keys(&self, snapshot: &Snapshot, object: &ObjectRef) -> Result<Vec<LogKey>, ToolError> {
        let mut keys = Vec::new();
        for pod in pods_of(&snapshot.inventory, object) {
            let containers = pod
                .spec
                .containers
                .iter()
                .chain(pod.spec.init_containers.iter());
            let key = |name| LogKey::of(&pod.meta.key, name, self.previous);
            keys.extend(containers.map(|container| key(&container.name)));
        }
        if keys.is_empty() {
            // a dump can have a log without its pod
            let logs = snapshot
                .logs
                .of_pod(&object.key.namespace, &object.key.name);
            keys.extend(logs.map(|(key, _)| key.clone()));
        }
        let mut names: Vec<String> = keys.iter().map(|key| key.container.to_string()).collect();
        names.compact_sort();
        names.dedup();
        if let Some(container) = &self.container {
            keys.retain(|key| *key.container == **container);
        }
        let unread = if snapshot.inventory.is_dump() || is_proxmox_kind(&object.kind) {
            None
        } else {
            snapshot.unread(&[Kind::Pod])
        };
        let object = object.short();
        match (keys.is_empty(), names.is_empty()) {
            (false, _) => Ok(keys),
            (true, true) => Err(ToolError::new(
                unread.unwrap_or_else(|| format!("no pod of {object} was found")),
                "Name a pod, a workload or a running VM. For anything else, `evidence` has the messages.",
            )),
            (true, false) => Err(ToolError::new(
                format!("the containers of {object} are: {}", names.join(", ")),
                "Name one of them as `container`, or leave it out.",
            )),
        }
    }

    /// Formats one log. It is masked before it is searched, so that no search finds a secret.
    fn section(&self, logs: &LogBook, key: &LogKey, tail: usize) -> String {
        let run = if key.previous { ", previous run" } else { "" };
        let namespace = &key.namespace;
        let pod = &key.pod;
        let container = &key.container;
        let title = format!("== pod/{namespace}/{pod}, container {container}{run}");
        let text = match logs.at(key).unwrap_or(Err("not collected")) {
            Ok(text) => text,
            Err(reason) => return format!("{title}: not read: {reason}"),
        };
        let wanted = self.contains.as_deref().unwrap_or_default().to_lowercase();
        let mut masker = LogMasker::default();
        let lines = text.lines().map(|line| masker.mask(line));
        let lines: Vec<String> = lines
            .filter(|line| line.to_lowercase().contains(&wanted))
            .collect();
        let shown = &lines[lines.len().saturating_sub(tail)..];
        let noun = if wanted.is_empty() {
            "line"
        } else {
            "matching line"
        };
        let older = if logs.is_partial(key) {
            "; older lines were not read"
        } else {
            ""
        };
        let count = shown.len();
        let total = counted(lines.len(), noun);
        format!(
            "{title}: the last {count} of {total}{older}\n{}",
            shown.join("\n")
        )
    }
}

/// Returns the pod itself or the pods that an object owns, those that are not ready first.
fn pods_of<'i>(inventory: &'i Inventory, object: &'i ObjectRef) -> Vec<&'i Pod> {
    let owner = |child: &ObjectRef| {
        let found = inventory.object(child)?;
        Some(inventory.owner_reference(found.meta().controller()?, &child.key.namespace))
    };
    let belongs = |pod: &&Pod| {
        let mut chain = successors(Some(pod.reference()), owner).take(MAX_OWNERS);
        chain.any(|link| link == *object) || inventory.workload_of(&pod.reference()) == *object
    };
    let pods = inventory.pods.in_namespace(&object.key.namespace);
    let mut pods: Vec<&Pod> = pods.map(|pod| &**pod).filter(belongs).collect();
    pods.compact_sort_by_key(|pod| pod.is_ready());
    pods
}
