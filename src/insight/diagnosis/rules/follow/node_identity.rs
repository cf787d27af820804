//! Explains a node that stopped reporting by the pending requests of kubelets.

use crate::{
    domain::{ConditionStatus, Conditions, Node, Time, counted},
    insight::diagnosis::{
        causes,
        engine::{
            context::Context,
            findings::{Finding, Mark},
            signal::field,
        },
        lookup::signing_requests::{self, PendingRequest},
    },
    text::shell_words,
};

/// Seconds by which a kubelet's first request may precede the node's being marked unreachable.
const DETECTION_DELAY: i64 = 600;

/// Supersedes a finding about an unresponsive node, if a pending request says more.
pub(super) fn examine(cx: &mut Context<'_>, found: &Finding) {
    let inventory = cx.inventory();
    let is_down =
        |other: &Finding| other.runbook == causes::NODE_NOT_READY && other.object == found.object;
    if !is_down(found) || found.object.kind != "Node" {
        return;
    }
    let Some(node) = inventory.nodes.get(&found.object.key) else {
        return;
    };
    // A node that reports Ready=False can still reach the API server.
    let ready = node.conditions.as_slice().condition("Ready");
    let Some(ready) = ready.filter(|ready| ready.status == ConditionStatus::Unknown) else {
        return;
    };
    let pending = signing_requests::pending(inventory, signing_requests::CLIENT);
    let is_stranger = |request: &&PendingRequest<'_>| {
        let name = request.node.as_deref();
        name.is_some_and(|name| inventory.nodes.find("", name).is_none())
            && is_since(request, ready.since.time())
    };
    for mut finding in cx.findings.supersede(Mark::START, is_down) {
        if !awaits_approval(&mut finding, node, &pending)
            && let Some(stranger) = pending.iter().rfind(is_stranger)
        {
            has_other_name(&mut finding, stranger);
        }
        cx.add(finding);
    }
}

fn is_since(request: &PendingRequest<'_>, down: Option<Time>) -> bool {
    let times = request.object.meta.created.time().zip(down);
    times.is_some_and(|(created, down)| down.duration_since(created).as_secs() < DETECTION_DELAY)
}

/// Offers the requests that are for this node, or else those whose name cannot be read. Returns
/// whether there are any.
fn awaits_approval(finding: &mut Finding, node: &Node, pending: &[PendingRequest<'_>]) -> bool {
    let named = |name: Option<&str>| -> Vec<&PendingRequest<'_>> {
        let all = pending.iter();
        all.filter(|csr| csr.node.as_deref() == name).collect()
    };
    let mut requests = named(Some(node.meta.name()));
    if requests.is_empty() {
        requests = named(None);
    }
    let Some(last) = requests.last() else {
        return false;
    };
    let names: Vec<&str> = requests
        .iter()
        .map(|csr| &**csr.object.meta.name())
        .collect();
    let is_verified = last.node.is_some();
    finding.runbook = causes::KUBELET_NOT_SIGNED.into();
    finding.confirmed = is_verified;
    quote(finding, last);
    finding.facts.extend([
        ("count".into(), counted(names.len(), "signing request")),
        ("requests".into(), shell_words(&names)),
        ("verified".into(), is_verified.to_string()),
    ]);
    true
}

/// The request may also come from a new node, so this is not confirmed.
fn has_other_name(finding: &mut Finding, request: &PendingRequest<'_>) {
    finding.runbook = causes::NODE_NAME_CHANGED.into();
    finding.confirmed = false;
    quote(finding, request);
    let name = request.node.clone();
    finding
        .facts
        .extend(name.map(|name| ("other".into(), name)));
}

fn quote(finding: &mut Finding, request: &PendingRequest<'_>) {
    let object = request.object.reference();
    let user = request.object.text("spec.username").unwrap_or_default();
    let subject = request.node.as_ref();
    let subject =
        subject.map(|name| field(&object, "spec.request", format!("CN=system:node:{name}")));
    let evidence = subject
        .into_iter()
        .chain([field(&object, "spec.username", user)]);
    finding.evidence.splice(..0, evidence);
}
