//! Leads from comparisons. A lead is named in the cause that it bears on, and stands in for a cause
//! that no rule found. It is never confirmed: two things that differ need not differ for this reason.

use crate::{
    domain::{CompactSort, Node, ObjectRef, Pod, join_truncated},
    insight::{
        diagnosis::{
            Cause, Evidence, causes,
            compare::{
                admission,
                areas::areas,
                difference::{Area, Delta, Difference, summary},
                node, revision,
            },
            confidence,
            engine::{
                context::Context,
                findings::{Finding, Mark, Remark},
                placeholders::target,
                signal::field,
            },
        },
        incidents::is_known_cause,
    },
    inventory::Inventory,
};

/// With more differences than this, a comparison does not point to a cause.
const MAX_DIFFERENCES: usize = 3;

/// The result of one comparison.
struct Lead {
    /// The runbook for it as a cause.
    runbook: &'static str,
    /// What was compared, such as `revision 4 differs from revision 3`.
    comparison: String,
    /// The first step that it suggests.
    step: String,
    /// The object that has the differences.
    object: ObjectRef,
    differences: Vec<Difference>,
}

impl Lead {
    fn sentence(&self) -> String {
        format!("{} ({})", self.comparison, summary(&self.differences))
    }

    fn evidence(&self) -> Evidence {
        field(&self.object, "(compared)", self.sentence())
    }
}

/// Where a failure has no known cause, makes a narrow lead its cause.
pub(crate) fn stand_in(cx: &mut Context<'_>) {
    let mut roots = cx.findings.root_causes(Mark::START, confidence::POSSIBLE);
    if roots.any(|found| is_known_cause(&found.cause)) {
        return;
    }
    drop(roots);
    let is_open = |found: &Finding| !is_known_cause(&found.cause) && !found.is_note;
    for mut failure in cx.findings.weighed().into_iter().filter(is_open) {
        let mut leads = leads_for(cx, &failure).into_iter();
        let Some(lead) = leads.find(|lead| lead.differences.len() <= MAX_DIFFERENCES) else {
            continue;
        };
        let is_same = |found: &Finding| is_open(found) && found.object == failure.object;
        cx.findings.remark(Mark::START, is_same, Remark::Superseded);
        let level = match lead.differences.len() {
            1 => confidence::LIKELY,
            _ => confidence::POSSIBLE,
        };
        failure.evidence.push(lead.evidence());
        failure.facts.insert("lead".into(), lead.sentence());
        failure.facts.insert("step".into(), lead.step);
        cx.add(Finding {
            evidence: failure.evidence,
            facts: failure.facts,
            ids: failure.ids,
            ..cx.finding(lead.runbook, &failure.object, failure.confidence.max(level))
        });
    }
}

/// Adds the leads for a finding to the explanation, the evidence and the steps of its cause.
pub(crate) fn name_in(cx: &Context<'_>, finding: &Finding, cause: &mut Cause) {
    if finding.facts.contains_key("lead") || finding.cause == causes::RESTART_NEEDED {
        return;
    }
    let leads = leads_for(cx, finding);
    for lead in &leads {
        cause.why = format!("{} Note that {}.", cause.why, lead.sentence());
        cause.evidence.push(lead.evidence());
    }
    let Some(lead) = leads.first() else { return };
    // A fault outside the manifests began with a rollout that changed nothing else.
    let runbook = cx.input.runbooks.get(&finding.runbook);
    let areas = areas(finding);
    let is_source = lead.runbook == causes::CHANGED_BY_ROLLOUT
        && runbook.is_some_and(|runbook| runbook.elsewhere)
        && lead
            .differences
            .iter()
            .all(|difference| areas.contains(&difference.area));
    let fix = &mut cause.fix;
    if is_source {
        cause.title = format!("{}; {}", cause.title, lead.sentence());
        fix.summary.clone_from(&lead.step);
    }
    let position = fix.steps.len().min(usize::from(!is_source));
    fix.steps.insert(position, lead.step.clone());
}

fn leads_for(cx: &Context<'_>, finding: &Finding) -> Vec<Lead> {
    let inventory = cx.inventory();
    let key = &finding.object.key;
    let leads = match &*finding.object.kind {
        "Pod" => inventory.pods.get(key).map_or_else(Vec::new, |pod| {
            let all = [
                rollout(cx, pod, finding),
                admitted(inventory, pod, finding),
                host(inventory, pod),
            ];
            all.into_iter().flatten().collect()
        }),
        "Node"
            if !matches!(
                &*finding.cause,
                causes::NODE_CORDONED | causes::NODE_MAINTENANCE | causes::NODE_RETURNED
            ) =>
        {
            let failing = inventory.nodes.get(key).into_iter();
            failing
                .map(|own| {
                    let peers = node::healthy_peers(inventory, own);
                    odd_node(own, &peers, node::differences(inventory, own, &peers))
                })
                .collect()
        }
        _ => Vec::new(),
    };
    let found = leads.into_iter();
    found.filter(|lead| !lead.differences.is_empty()).collect()
}

/// The differences of the pod's revision from the last good one.
fn rollout(cx: &Context<'_>, pod: &Pod, finding: &Finding) -> Option<Lead> {
    let mut rollout = revision::suspect(cx, pod)?;
    if let Some(container) = finding.facts.get("container") {
        // The failing container's own differences come first.
        rollout
            .differences
            .compact_sort_by_key(|difference| !difference.affects(container));
    }
    let number = rollout.number;
    let baseline = rollout.baseline;
    let state = if rollout.baseline_is_ready {
        "the working"
    } else {
        "the previous"
    };
    let workload = cx.inventory().workload_of(&pod.reference());
    let only = match rollout.differences.len() {
        1 => "only ",
        _ => "",
    };
    Some(Lead {
        runbook: causes::CHANGED_BY_ROLLOUT,
        comparison: format!("revision {number} differs from {state} revision {baseline}"),
        step: format!(
            "Correct or revert the {only}change to spec.template of {} {} since revision {baseline}: {}",
            workload.kind,
            workload.key.name,
            summary(&rollout.differences)
        ),
        object: rollout.object,
        differences: rollout.differences,
    })
}

/// The changes by admission that bear on the failure. Most pods are changed in some way, so a change
/// counts only if it added the failing container, or if the error is about its area.
fn admitted(inventory: &Inventory, pod: &Pod, finding: &Finding) -> Option<Lead> {
    let areas = areas(finding);
    let container = finding.facts.get("container");
    let container = if pod.node.is_some() { container } else { None };
    let bears_on_failure = |difference: &Difference| {
        let is_injected = difference.area == Area::Container && difference.change == Delta::Added;
        container.is_none_or(|name| difference.affects(name))
            && (is_injected && container.is_some() || areas.contains(&difference.area))
    };
    let mut differences = admission::changes(inventory, pod)?;
    differences.retain(bears_on_failure);
    let area = differences.first()?.area;
    differences.retain(|difference| difference.area == area);
    let author = admission::author(inventory, pod, area);
    let step = match area {
        Area::Container => format!(
            "Fix this container where {author} defines it, or opt the pod out: it is not in the pod template"
        ),
        Area::Security if author.starts_with("SCC ") => format!(
            "{author} assigns these values and may refuse others: adapt the program to them, or grant its ServiceAccount another SCC"
        ),
        _ => format!(
            "These values come from {author}, not from the pod template: set them there, or change that policy"
        ),
    };
    Some(Lead {
        runbook: causes::CHANGED_BY_ADMISSION,
        comparison: format!("{author} changed the pod"),
        step: format!(
            "{step}. `oc get {} -o yaml` shows the result",
            target(&pod.reference())
        ),
        object: pod.reference(),
        differences,
    })
}

/// The differences of a pod's node from the nodes on which its replicas work.
fn host(inventory: &Inventory, pod: &Pod) -> Option<Lead> {
    let own = inventory.nodes.find("", pod.node.as_ref()?)?;
    let peers = node::hosts_of_ready_replicas(inventory, pod);
    let mut differences = node::differences(inventory, own, &peers);
    // A missing CSI driver matters only to a pod that has volumes.
    differences
        .retain(|difference| difference.area != Area::Storage || pod.claims().next().is_some());
    let mut lead = odd_node(own, &peers, differences);
    lead.comparison.push_str(", where replicas are ready");
    Some(lead)
}

fn odd_node(own: &Node, peers: &[&Node], differences: Vec<Difference>) -> Lead {
    let names: Vec<&str> = peers.iter().map(|peer| &**peer.meta.name()).collect();
    let name = own.meta.name();
    let names = join_truncated(&names, 2);
    Lead {
        runbook: causes::NODE_DIFFERS,
        comparison: format!("node {name} differs from {names}"),
        step: format!(
            "Check whether the failure began when {name} came to differ from {names}: {}. `oc describe {}` shows its details",
            summary(&differences),
            target(&own.reference())
        ),
        object: own.reference(),
        differences,
    }
}
