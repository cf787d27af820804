//! What a policy check has skipped, and so has no score.

use std::collections::BTreeSet;

use super::{Evaluation, Unjudged, context::PolicyContext, read_gaps::read_gap};
use crate::domain::{Kind, Text, join_truncated};

/// The kinds that have the pod specs, which most rules check.
const WORKLOAD_KINDS: [Kind; 6] = [
    Kind::Deployment,
    Kind::StatefulSet,
    Kind::DaemonSet,
    Kind::Job,
    Kind::CronJob,
    Kind::Pod,
];
/// Maximum number of names in a message.
const MAX_NAMED: usize = 3;

impl Evaluation {
    /// Records a file that could not be read. It may hold objects of any namespace, unless its path
    /// names one.
    pub(crate) fn skip_file(&mut self, file: &str, reason: String) {
        let mut below = file.split('/').skip_while(|part| *part != "namespaces");
        match below.nth(1) {
            Some(namespace) => self.score.retain(|name, _| name != namespace),
            None => self.score.clear(),
        }
        self.skip(reason);
    }

    /// Removes the scores of the namespaces whose workloads were not all checked.
    pub(super) fn skip_unread_workloads(&mut self, cx: &PolicyContext<'_>) {
        let inventory = cx.inventory;
        for gap in WORKLOAD_KINDS
            .iter()
            .filter_map(|kind| read_gap(inventory, *kind))
        {
            self.score.retain(|namespace, _| gap.spares(namespace));
        }
        for object in inventory.described() {
            self.score.remove(&object.key.namespace);
        }
        if !inventory.is_dump() || inventory.is_unapplied() {
            return;
        }
        let vms = cx.scoped(&inventory.vms).map(|vm| vm.meta.namespace());
        let with_vms: BTreeSet<&Text> = vms.collect();
        let mut checked = cx.workload_namespaces();
        checked.extend(&with_vms);
        // Pods from several namespaces were listed for all, so that a namespace without any is empty.
        let mut of_pods = inventory.pods.keys().map(|pod| &pod.namespace);
        let first = of_pods.next();
        let has_all_pods = of_pods.any(|namespace| Some(namespace) != first);
        self.score.retain(|namespace, _| {
            checked.contains(namespace)
                || has_all_pods && inventory.namespaces.find("", namespace).is_some()
                || inventory.why_not_read(Kind::Pod, namespace).is_none()
        });
        // The rules for pods do not fit the pod of a VM.
        let launchers: Vec<_> = cx
            .scoped(&inventory.pods)
            .filter(|pod| pod.meta.runs_vm() && !with_vms.contains(pod.meta.namespace()))
            .map(|pod| &pod.meta.key)
            .collect();
        for pod in &launchers {
            self.score.remove(&pod.namespace);
        }
        if !launchers.is_empty() {
            let pods: Vec<String> = launchers.iter().map(ToString::to_string).collect();
            let pods = join_truncated(&pods, MAX_NAMED);
            self.skip(format!("the dump lacks the VM of pod {pods}"));
        } else if checked.is_empty() && self.score.is_empty() && inventory.proxmox.is_empty() {
            self.skip(match cx.only_namespace {
                Some(namespace) => format!("the dump has no workload in {namespace}"),
                None => "the dump has no workload outside the platform's namespaces".into(),
            });
        }
    }

    fn skip(&mut self, why: String) {
        let rules = Vec::new();
        self.not_judged.push(Unjudged { why, rules });
    }
}
