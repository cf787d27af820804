//! Lists what a diagnosis without a fault did not look at.

use std::{collections::BTreeMap, sync::Arc};

use super::{Reads, involved};
use crate::{
    domain::{Key, LogKey, Lookup, Object, Pod, Text, counted, distinct, join_truncated},
    insight::{
        diagnosis::{Check, CheckResult, Diagnosis, DiagnosisInput},
        graph::Graph,
    },
    inventory::{DetailKey, Inventory},
};

/// Maximum number of names in one check.
const MAX_NAMES: usize = 3;
const NOT_COLLECTED: &str = "not collected";

/// Adds a check for everything that could have shown a fault and was not read.
pub(crate) fn add_unread(input: &DiagnosisInput<'_>, diagnosis: &mut Diagnosis) {
    if diagnosis.fault {
        return;
    }
    let reads = Reads::plan(input, [&*diagnosis]);
    let logs = reads.logs().filter_map(|key| log_gap(input, key));
    let details = reads
        .details
        .iter()
        .filter_map(|key| detail_gap(input.inventory, key));
    let mut names = BTreeMap::<_, Vec<String>>::new();
    for gap in logs.chain(details).chain(other_replicas(input, diagnosis)) {
        names
            .entry((gap.what, gap.reason))
            .or_default()
            .push(gap.name);
    }
    let checks = names.into_iter().map(|((what, reason), names)| {
        let names: Vec<&str> = distinct(names.iter().map(String::as_str)).collect();
        let title = format!(
            "Not looked at: {what} {}",
            join_truncated(&names, MAX_NAMES)
        );
        Check::new(title, CheckResult::Unknown, reason.as_str())
    });
    diagnosis.checks.extend(checks);
}

/// Something that was not read.
struct Gap {
    /// The words before the name.
    what: &'static str,
    name: String,
    reason: Text,
}

fn log_gap(input: &DiagnosisInput<'_>, key: &LogKey) -> Option<Gap> {
    let (what, reason) = match input.logs.at(key) {
        Some(Ok(_)) if input.logs.is_partial(key) => {
            ("the older log lines of", "over the size limit")
        }
        Some(Ok(_)) => return None,
        Some(Err(reason)) => ("the log of", reason),
        None => ("the log of", NOT_COLLECTED),
    };
    Some(Gap {
        what,
        name: format!("{}/{}", key.pod, key.container),
        reason: reason.into(),
    })
}

fn detail_gap(inventory: &Inventory, key: &DetailKey) -> Option<Gap> {
    let (what, name, answer) = match key {
        DetailKey::ConfigMap(map) => ("ConfigMap", &map.name, config_texts(inventory, map)),
        DetailKey::Secret(secret) => (
            "the values of Secret",
            &secret.name,
            secret_values(inventory, secret),
        ),
        DetailKey::List { kind, namespace } => {
            ("every", kind, inventory.list_of(kind, namespace).map(drop))
        }
    };
    let Lookup::NotRead(reason) = answer else {
        return None;
    };
    let name = name.to_string();
    Some(Gap { what, name, reason })
}

fn config_texts(inventory: &Inventory, key: &Key) -> Lookup<()> {
    inventory.config_data(key).and_then(|data| {
        let texts = data.values.keys().map(|key| data.text(key).map(drop));
        let best = texts.max_by_key(|text| *text == Lookup::Found(()));
        best.unwrap_or(Lookup::Found(()))
    })
}

fn secret_values(inventory: &Inventory, key: &Key) -> Lookup<()> {
    let was_requested = inventory
        .details()
        .get(&DetailKey::Secret(key.clone()))
        .is_some();
    match inventory.secret_data(key) {
        Lookup::Found(data) if data.values.values().any(Option::is_some) => Lookup::Found(()),
        Lookup::Absent => Lookup::Absent,
        Lookup::NotRead(reason) if was_requested => Lookup::NotRead(reason),
        Lookup::Found(_) => {
            Lookup::NotRead("they are blank, or --read-secrets was not given".into())
        }
        Lookup::NotRead(_) => Lookup::NotRead("they are read only with --read-secrets".into()),
    }
}

/// Counts the replicas of a workload beyond those whose logs are read.
fn other_replicas(input: &DiagnosisInput<'_>, diagnosis: &Diagnosis) -> Option<Gap> {
    let Object::Workload(workload) = input.inventory.object(&diagnosis.subject)? else {
        return None;
    };
    let pods = Graph::new(input.inventory).pods_of(&workload);
    let others = involved::sample(pods, usize::MAX)
        .into_iter()
        .skip(involved::SUBJECT_PODS);
    let is_unread = |pod: &Arc<Pod>| {
        input
            .logs
            .of_pod(pod.meta.namespace(), pod.meta.name())
            .next()
            .is_none()
    };
    let count = others.filter(is_unread).count();
    (count > 0).then(|| Gap {
        what: "the logs of",
        name: counted(count, "other pod"),
        reason: "diagnose a pod to read its log".into(),
    })
}
