//! Does the checks that a step would otherwise leave to the reader. Each sets facts that select the
//! wording of a runbook, or quotes what a step names.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use crate::{
    domain::{
        Conditions, Custom, Object, ObjectRef, Pod, join_truncated, secret_patterns::is_secret_name,
    },
    insight::{
        diagnosis::{
            Cause, Evidence, cause_groups, causes,
            engine::{context::Context, findings::Finding, signal::field},
            lookup::{intended, signing_requests},
            rules::{argocd::immutable, openshift::olm, storage::lvms},
        },
        upgrades::node_update,
        volumes::expansion,
    },
    inventory::Inventory,
    text::shell_words,
};

/// Matches a field or a condition that a step names: `spec.storage.size`, `Ready condition`.
static NAMED: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r"(?-u)\b(?:((?:spec|status)(?:\.\w+)+)|([A-Z]\w+) condition)").ok()
});

/// Maximum number of objects to name beside a missing one.
const MAX_SIBLINGS: usize = 5;

/// A placeholder and its value.
type Fact = (&'static str, String);

/// Adds the facts that the steps of a finding depend on.
pub(super) fn look_up(cx: &Context<'_>, finding: &mut Finding) {
    // To uncordon a node would disturb its update.
    let node = || cx.inventory().nodes.get(&finding.object.key);
    if finding.runbook == causes::NODE_CORDONED
        && node()
            .is_some_and(|node| node_update::is_updating(node) || node_update::has_failed(node))
    {
        finding.runbook = causes::NODE_UPDATING.into();
    }
    let facts = facts_for(cx, finding).into_iter().flatten();
    let facts = facts.map(|(name, value)| (name.into(), value));
    finding.facts.extend(facts);
}

/// Names what exists in place of a missing object: one that may have been meant, or else its siblings.
pub(super) fn name_intended(inventory: &Inventory, finding: &mut Finding) {
    // a kept volume of that name shows that the name was right
    if finding.facts.contains_key("former") {
        return;
    }
    let Some(missing) = missing_object(inventory, finding) else {
        return;
    };
    if let Some(meant) = intended::instead_of(inventory, &missing) {
        finding.facts.insert("intended_object".into(), meant);
    } else if let names @ [_, ..] = &intended::siblings(inventory, &missing)[..] {
        let names = join_truncated(names, MAX_SIBLINGS);
        finding.facts.insert("siblings".into(), names);
    }
}

fn missing_object(inventory: &Inventory, finding: &Finding) -> Option<ObjectRef> {
    let beside = |kind: &str, name: &str| {
        let namespace = if kind.starts_with("Cluster") {
            ""
        } else {
            &finding.object.key.namespace
        };
        Some(ObjectRef::new(kind, namespace, name))
    };
    match &*finding.runbook {
        causes::PROJECT_MISSING => beside("AppProject", finding.facts.get("absent_project")?),
        causes::BACKEND_SERVICE_MISSING => beside("Service", finding.facts.get("service")?),
        causes::SNAPSHOT_SOURCE_MISSING => beside("VolumeSnapshot", finding.facts.get("source")?),
        causes::COMPANION_MISSING => {
            let (kind, name) = finding.facts.get("missing")?.split_once(' ')?;
            beside(kind, name)
        }
        causes::CERTIFICATE_ISSUER_MISSING => {
            let object = inventory
                .custom(&finding.object.kind)?
                .get(&finding.object.key)?;
            beside(
                object.text("spec.issuerRef.kind").unwrap_or("Issuer"),
                object.text("spec.issuerRef.name")?,
            )
        }
        _ => super::outdated::missing_object(finding),
    }
}

fn facts_for(cx: &Context<'_>, finding: &Finding) -> Option<Vec<Fact>> {
    let inventory = cx.inventory();
    let object = || inventory.object(&finding.object);
    match &*finding.runbook {
        causes::SERVICEACCOUNT_MISSING | causes::MISSING_CONFIGMAP | causes::MISSING_SECRET => {
            Some(vec![(
                "near",
                intended::similar_name(inventory, &finding.object)?,
            )])
        }
        causes::IMMUTABLE_FIELD | causes::PVC_SHRINK_FORBIDDEN => {
            immutable::facts(inventory, finding)
        }
        causes::IMAGE_PULL_AUTH => {
            pull_secrets(inventory, inventory.pods.get(&finding.object.key)?)
        }
        causes::DISK_FULL | causes::VOLUME_FILLING_UP | causes::RESIZE_FAILED => {
            let namespace = &finding.object.key.namespace;
            let name = finding.facts.get("claim")?;
            let pvc = inventory.claims.find(namespace, name)?;
            if finding.runbook != causes::RESIZE_FAILED
                && let Some(state) = expansion::pending(inventory, pvc)
            {
                return Some(vec![("expansion", state)]);
            }
            let class = pvc.class_name()?;
            let is_fixed = !inventory.classes.find("", class)?.expandable;
            is_fixed.then(|| vec![("fixed_class", class.to_string())])
        }
        causes::PROVISIONER_NOT_RUNNING => match object()? {
            Object::Workload(workload) if workload.desired == 0 => {
                Some(vec![("stopped", workload.reference().short())])
            }
            _ => None,
        },
        causes::APISERVICE_UNREACHABLE => {
            let api = inventory.custom("APIService")?.get(&finding.object.key)?;
            let service = [
                api.text("spec.service.namespace")?,
                api.text("spec.service.name")?,
            ];
            Some(vec![("api_backend", service.join("/"))])
        }
        causes::OLM_BUNDLE_UNPACK_FAILED => match &olm::same_unpack(inventory, &finding.object)[..]
        {
            [job] => Some(vec![
                ("job", job.key.name.to_string()),
                ("job_ns", job.key.namespace.to_string()),
            ]),
            _ => None,
        },
        causes::KUBELET_SERVING_CERT_MISSING => serving_requests(inventory),
        causes::ONEPASSWORD_CREDENTIALS_ENCODING => {
            let store = cx.seen().find(|seen| seen.kind.ends_with("SecretStore"))?;
            Some(vec![(
                "store",
                format!("{} {}", store.kind, store.key.name),
            )])
        }
        _ if cause_groups::NOT_MIGRATABLE.contains(&&*finding.cause) => {
            let vmi = inventory.vmis.get(&finding.object.key)?;
            let node = inventory.nodes.find("", &vmi.node)?;
            node.unschedulable
                .then(|| vec![("cordoned", node.meta.name().to_string())])
        }
        _ if lvms::is_lvm(finding) => Some(vec![lvms::volume_fact(cx, finding)?]),
        _ => None,
    }
}

/// Tells whether a pod has no pull secret, names one that does not exist, or has been refused with it.
fn pull_secrets(inventory: &Inventory, pod: &Pod) -> Option<Vec<Fact>> {
    // OpenShift generates one for each ServiceAccount, for its own registry alone.
    let generated = format!("{}-dockercfg-", pod.spec.service_account_name());
    let mut names = pod.spec.pull_secrets.to_vec();
    names.retain(|name| !name.starts_with(&generated));
    if inventory.is_described(&pod.reference()) {
        return None;
    }
    if names.is_empty() {
        return Some(vec![("has_pull_secret", false.to_string())]);
    }
    let exists =
        |name: &str| inventory.exists(&ObjectRef::new("Secret", pod.meta.namespace(), name));
    let all = names.iter().map(|name| &**name);
    let absent: Vec<&str> = all.filter(|name| exists(name).is_absent()).collect();
    Some(vec![match absent[..] {
        [] => ("pull_secrets", names.join(", ")),
        _ => ("absent_pull_secrets", absent.join(", ")),
    }])
}

/// Lists the pending serving requests that come from nodes of the cluster.
fn serving_requests(inventory: &Inventory) -> Option<Vec<Fact>> {
    let pending = signing_requests::pending(inventory, signing_requests::SERVING);
    let is_node = |name: &str| inventory.nodes.find("", name).is_some();
    let names: Vec<&str> = pending
        .iter()
        .filter(|request| request.node.as_deref().is_some_and(is_node))
        .map(|request| &**request.object.meta.name())
        .collect();
    (!names.is_empty()).then(|| vec![("requests", shell_words(&names))])
}

/// Quotes the fields and conditions of a custom resource that the steps of its cause name.
pub(crate) fn quote_named_fields(inventory: &Inventory, cause: &mut Cause) {
    let (Some(Object::Custom(object)), Some(named)) = (inventory.object(&cause.object), &*NAMED)
    else {
        return;
    };
    for found in cause
        .fix
        .steps
        .iter()
        .flat_map(|step| named.captures_iter(step))
    {
        let evidence = match (found.get(1), found.get(2)) {
            (Some(path), _) => scalar(&object, path.as_str()),
            (_, kind) => kind.and_then(|kind| condition(&object, kind.as_str())),
        };
        let is_new = |new: &Evidence| {
            let mut quoted = cause.evidence.iter();
            !quoted.any(|old| old.reference.starts_with(&new.reference))
        };
        let evidence = evidence.filter(is_new);
        cause.evidence.extend(evidence);
    }
}

fn scalar(object: &Custom, path: &str) -> Option<Evidence> {
    if is_secret_name(path) {
        return None;
    }
    let text = match object.at(path)? {
        Value::String(text) if !text.contains(['\n', '@']) => text.clone(),
        value @ (Value::Bool(_) | Value::Number(_)) => value.to_string(),
        _ => return None,
    };
    Some(field(&object.reference(), path, text))
}

fn condition(object: &Custom, kind: &str) -> Option<Evidence> {
    let condition = object.conditions.as_slice().condition(kind)?;
    let text = format!("{}: {}", condition.status.as_str(), condition.message);
    let path = format!("status.conditions[{kind}]");
    Some(field(&object.reference(), &path, text))
}
