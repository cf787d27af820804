//! Adds what OpenShift's SCCs allow to a finding, so that its steps lead to a pod that is admitted.

use serde_json::Value;

use crate::{
    domain::{CompactSort, Object},
    insight::{
        admission::{
            Privilege,
            scc::{REQUIRED_SCC, SccRefusal, Sccs, admitted_under},
            template,
        },
        diagnosis::{Evidence, Facts, causes, engine::findings::Finding},
    },
    inventory::Inventory,
};

pub(super) fn look_up(inventory: &Inventory, finding: &mut Finding) {
    match &*finding.runbook {
        causes::SCC_FORBIDDEN => add_remedies(inventory, finding),
        causes::CHOWN_WITHOUT_ROOT | causes::NEEDS_ROOT => {
            if let Some(scc) = forbidding(inventory, finding, &Privilege::User(0)) {
                finding.facts.insert("rootless_scc".into(), scc.into());
            }
        }
        _ => {}
    }
}

/// Returns the SCC of a finding's pod, if it forbids a privilege.
fn forbidding<'a>(
    inventory: &'a Inventory,
    finding: &Finding,
    privilege: &Privilege,
) -> Option<&'a str> {
    let namespace = &finding.object.key.namespace;
    let scc = admitted_under(inventory.pods.find(namespace, finding.facts.get("pod")?)?)?;
    Sccs::of(inventory, namespace)
        .forbids(scc, privilege)
        .then_some(scc)
}

fn add_remedies(inventory: &Inventory, finding: &mut Finding) {
    let workload = inventory.workload_of(&finding.object);
    let latest = SccRefusal::latest(inventory, &workload);
    finding
        .evidence
        .compact_sort_by_key(|item| latest.is_some_and(|latest| item.quote != latest.0));
    let quoted = finding
        .evidence
        .iter()
        .find_map(|item| SccRefusal::of(&item.quote));
    let refusal = latest.or(quoted).unwrap_or_default();
    // A message in a log is about a pod that the program creates, not about its own.
    let is_logged = latest.is_none() && finding.evidence.iter().any(|item| item.log.is_some());
    let object = if is_logged {
        None
    } else {
        inventory.object(&workload)
    };
    let pod = object
        .and_then(|object| pod_of(&object))
        .unwrap_or_default();
    let sccs = Sccs::of(inventory, &workload.key.namespace).with_range_of(refusal);
    finding.facts.extend(facts(&sccs, &pod, refusal));
    abridge(&mut finding.evidence);
    if finding.object.kind == "ReplicaSet" {
        finding
            .facts
            .insert("name".into(), workload.key.name.to_string());
        finding.object = workload;
    }
}

fn pod_of(object: &Object) -> Option<Value> {
    Some(match object {
        Object::Workload(workload) => {
            let mut pod = template::of_spec(&workload.template);
            let required = workload.template_annotations.get(REQUIRED_SCC);
            pod["metadata"]["annotations"][REQUIRED_SCC] =
                required.map(|name| name.as_str()).into();
            pod
        }
        Object::Job(job) => template::of_spec(&job.template),
        Object::CronJob(cron_job) => template::of_spec(&cron_job.template),
        _ => return None,
    })
}

fn facts(sccs: &Sccs<'_>, pod: &Value, refusal: SccRefusal<'_>) -> Facts {
    let advice = sccs.advise(pod, refusal);
    let mut facts = Facts::new();
    let mut add = |name: &str, value: &str| drop(facts.insert(name.into(), value.into()));
    if let Some(remedy) = &advice.removal {
        add("refused", &remedy.fields());
        add("granted_scc", remedy.scc.name);
        if remedy
            .refused
            .iter()
            .any(|privilege| matches!(privilege, Privilege::Volume(_)))
        {
            add("use_pvc", ". A PVC can take the place of such a volume");
        }
    }
    if let Some(remedy) = &advice.sufficient {
        add("sufficient_scc", remedy.scc.name);
    }
    // The message lacks the fields that the tried SCCs allow and another may refuse.
    if pod.is_null() {
        return facts;
    }
    add("account", template::service_account(pod));
    if let Some(remedy) = &advice.grant {
        add("scc", remedy.scc.name);
        if remedy.needs_image_user(pod) {
            add(
                "set_user",
                ". It assigns no UID, so an image that runs as root also needs runAsUser",
            );
        }
    }
    if let Some(remedy) = &advice.narrower {
        add("narrower_scc", remedy.scc.name);
        add("dispensable", &remedy.fields());
    }
    facts
}

/// Keeps the first refusal, without the SCCs that were not tried. The others repeat it or are older.
pub(super) fn abridge(evidence: &mut Vec<Evidence>) {
    let mut is_first = true;
    evidence.retain_mut(|item| {
        let Some(refusal) = SccRefusal::of(&item.quote) else {
            return true;
        };
        item.quote = refusal.abridged();
        std::mem::take(&mut is_first)
    });
}
