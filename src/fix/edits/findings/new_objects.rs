//! Fixes that add an object, such as a NetworkPolicy.

use serde_json::{Value, json};

use crate::{
    check::rules::router::ROUTER_LABEL,
    domain::{
        ObjectRef,
        edit::Proposal,
        json::{items, text},
    },
    fix::edits::{FixInput, NoFix, no_fix::undecided, target::Target},
    insight::policy::Finding,
    inventory::Inventory,
};

pub(super) fn propose(
    input: &FixInput<'_>,
    finding: &Finding,
    mut manifest: Value,
) -> Result<Proposal, NoFix> {
    let mut notes = Vec::new();
    let object = if finding.object.kind == "Namespace" {
        let namespace = &finding.object.name;
        match text(&manifest["kind"]) {
            "NetworkPolicy" => notes.push(admit_router(input.inventory, namespace, &mut manifest)?),
            _ => notes.push("Containers without limits get these when their pods are next created: check that they fit.".into()),
        }
        neighbor(input.inventory, namespace)?
    } else {
        let target = Target::of(input, &finding.object.object())?;
        // Labels such as a version change with each release, but the workload's selector does not.
        if let Some(selector) = target.manifest["spec"].get("selector") {
            manifest["spec"]["selector"] = selector.clone();
        }
        target.object
    };
    let kind = text(&manifest["kind"]);
    let metadata = &manifest["metadata"];
    Ok(Proposal {
        object,
        summary: format!(
            "Add {kind} {} to {}",
            text(&metadata["name"]),
            text(&metadata["namespace"])
        ),
        reason: super::reason(finding),
        edits: Vec::new(),
        new_manifest: Some(manifest),
        notes,
        method: crate::domain::edit::PatchMethod::Trace,
        ends: None,
        alternative: None,
        explains_recreation: false,
        fallbacks: Vec::new(),
        drops: Vec::new(),
        risks: Vec::new(),
        is_guess: false,
        is_chosen: false,
    })
}

/// Returns the ServiceAccount named after a workload, unless it exists.
pub(super) fn service_account(input: &FixInput<'_>, target: &Target) -> Option<Value> {
    let key = &target.object.key;
    let existing = input
        .inventory
        .object(&ObjectRef::at("ServiceAccount", key));
    existing.is_none().then(|| {
        let metadata = json!({"name": &*key.name, "namespace": &*key.namespace});
        json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata})
    })
}

/// Keeps the namespace's Routes and Ingresses reachable. Returns a note on what the policy blocks.
fn admit_router(
    inventory: &Inventory,
    namespace: &str,
    policy: &mut Value,
) -> Result<String, NoFix> {
    let routes = inventory.custom("Route").into_iter();
    let is_routed = inventory.ingresses.in_namespace(namespace).next().is_some()
        || routes
            .flat_map(|table| table.in_namespace(namespace))
            .next()
            .is_some();
    let mut services = inventory.services.in_namespace(namespace);
    let is_exposed = services.any(|service| matches!(&*service.kind, "LoadBalancer" | "NodePort"));
    let meta = inventory
        .namespaces
        .find("", namespace)
        .map(|found| &found.meta);
    let is_openshift =
        meta.is_some_and(|meta| meta.annotations.has("openshift.io/sa.scc.uid-range"));
    if is_exposed || is_routed && !is_openshift {
        return undecided(format!(
            "a policy that allows only {namespace} itself would block its traffic from outside the cluster: decide which sources to allow"
        ));
    }
    let mut allowed = "this namespace";
    if is_routed {
        let mut rules = items(&policy["spec"]["ingress"]).to_vec();
        rules.push(json!({"from": [{"namespaceSelector": {"matchLabels": {ROUTER_LABEL: ""}}}]}));
        policy["spec"]["ingress"] = rules.into();
        allowed = "this namespace and OpenShift's router";
    }
    Ok(format!(
        "Only {allowed} can then connect: add a rule for any other client, such as monitoring."
    ))
}

/// Returns the workload beside whose manifest a namespace's new object goes, preferring one that an
/// Application manages.
fn neighbor(inventory: &Inventory, namespace: &str) -> Result<ObjectRef, NoFix> {
    let tables = [
        &inventory.deployments,
        &inventory.stateful_sets,
        &inventory.daemon_sets,
    ];
    let workloads = tables
        .into_iter()
        .flat_map(|table| table.in_namespace(namespace));
    let cron_jobs = inventory.cron_jobs.in_namespace(namespace);
    let found = workloads
        .map(|workload| (workload.kind.kind().as_str(), &workload.meta))
        .chain(cron_jobs.map(|cron_job| ("CronJob", &cron_job.meta)))
        .filter(|(_, meta)| meta.owners.is_empty())
        .min_by_key(|(kind, meta)| inventory.apps_managing(kind, meta).is_empty());
    match found {
        Some((kind, meta)) => Ok(ObjectRef::at(kind, &meta.key)),
        None => undecided(format!(
            "namespace {namespace} has no workload with a manifest of its own: decide where the new manifest belongs"
        )),
    }
}
