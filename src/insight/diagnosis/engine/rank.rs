//! Ranks findings and turns them into causes with titles and steps.

use std::{collections::BTreeSet, net::Ipv4Addr};

use crate::{
    domain::ObjectRef,
    insight::diagnosis::{
        Case, Cause, Evidence, Facts, Fix, Runbook, Via,
        engine::{placeholders, signal::Finding},
        runbook::{fill, fill_known, fill_title},
    },
};

/// The confidence of a symptom is multiplied by this factor once a deeper cause is known.
const SYMPTOM_SHARE: f64 = 0.45;
/// Maximum number of causes in a diagnosis.
const MOST: usize = 6;
/// The confidence of a pattern match that the objects do not confirm is compressed to just above
/// this, which is below `CONFIRMED`.
const UNCONFIRMED: f64 = 0.85;
/// Additional evidence alone never raises a cause to this confidence.
const CONFIRMED: f64 = 0.9;
/// Maximum length of a title, in characters. The evidence contains the full quote.
const LONGEST_TITLE: usize = 240;

/// Ranks the findings about a subject and renders them as causes.
pub(crate) fn causes(case: &Case<'_>, subject: &ObjectRef, findings: Vec<Finding>) -> Vec<Cause> {
    let mut findings = merged_across_kinds(findings);
    if findings.iter().any(|found| !found.is_note) {
        findings.retain(|found| !found.is_note);
    }
    let deeper_known = findings
        .iter()
        .any(|found| !found.symptom && found.confidence >= 0.5);
    for found in &mut findings {
        if found.symptom && deeper_known {
            found.confidence *= SYMPTOM_SHARE;
        }
        // Several independent signals make a cause more likely, but never certain.
        let signs = found.evidence.iter().filter(|one| one.supports).count();
        let more = signs.saturating_sub(1).min(3);
        let is_below = found.confidence < CONFIRMED;
        for _ in 0..more {
            found.confidence += (0.99 - found.confidence).max(0.0) * 0.1;
        }
        let most = if is_below { CONFIRMED - 0.01 } else { 1.0 };
        found.confidence = (found.confidence.min(most) * 100.0).round() / 100.0;
    }
    findings.sort_by(|a, b| {
        b.confidence
            .total_cmp(&a.confidence)
            .then(b.depth.cmp(&a.depth))
            .then_with(|| a.cause.cmp(&b.cause))
            .then_with(|| a.object.cmp(&b.object))
    });
    // "cause unknown" is not listed beside a cause of the same workload
    let explained: BTreeSet<ObjectRef> = findings
        .iter()
        .filter(|found| {
            !found.symptom && found.confidence >= 0.5 && found.cause != "app-error-unknown"
        })
        .map(|found| case.inventory.workload_of(&found.object))
        .collect();
    findings.retain(|found| {
        found.cause != "app-error-unknown"
            || !explained.contains(&case.inventory.workload_of(&found.object))
    });
    // Replicas fail in the same way, so report each cause once per workload.
    let mut told = BTreeSet::new();
    findings.retain(|found| {
        told.insert((
            case.inventory.workload_of(&found.object),
            found.cause.clone(),
        ))
    });
    findings.truncate(MOST);
    let mut ceiling = 1.0_f64;
    for found in &mut findings {
        if !found.confirmed && found.confidence > UNCONFIRMED {
            // This preserves the order of unconfirmed causes.
            found.confidence =
                ((UNCONFIRMED + (found.confidence - UNCONFIRMED) * 0.25) * 100.0).round() / 100.0;
        }
        ceiling = ceiling.min(found.confidence);
        found.confidence = ceiling;
    }
    findings
        .into_iter()
        .map(|mut found| {
            let again = format!("oc get {}", placeholders::target(subject));
            found.facts.insert("again".into(), again);
            cause(case, found)
        })
        .collect()
}

/// Merges findings of the same cause on objects of different kinds, such as a PVC event that
/// repeats its provisioner's log. Keeps the deepest one, then the most confident.
fn merged_across_kinds(findings: Vec<Finding>) -> Vec<Finding> {
    let mut out: Vec<Finding> = Vec::with_capacity(findings.len());
    for found in findings {
        let same = out
            .iter_mut()
            .find(|held| held.cause == found.cause && held.object.kind != found.object.kind);
        match same {
            Some(held) if (held.depth, held.confidence) < (found.depth, found.confidence) => {
                let shallow = std::mem::replace(held, found);
                absorb(held, shallow);
            }
            Some(held) => absorb(held, found),
            None => out.push(found),
        }
    }
    out
}

fn absorb(held: &mut Finding, shallow: Finding) {
    held.confidence = held.confidence.max(shallow.confidence);
    held.symptom &= shallow.symptom;
    held.confirmed |= shallow.confirmed;
    held.is_note &= shallow.is_note;
    for one in shallow.evidence {
        if !held.evidence.iter().any(|known| known.quote == one.quote) {
            held.evidence.push(one);
        }
    }
    for (name, value) in shallow.facts {
        held.facts.entry(name).or_insert(value);
    }
}

fn cause(case: &Case<'_>, found: Finding) -> Cause {
    let blank = Runbook::default();
    let runbook = case.runbooks.get(&found.runbook).unwrap_or(&blank);
    let spoken = spoken(case, &found);
    let title = if runbook.title.is_empty() {
        found.cause.to_string()
    } else {
        fill_title(&runbook.title, &with_whose_container(spoken.clone()))
    };
    let object = object_to_change(case, &found, runbook);
    Cause {
        id: found.cause,
        title: with_namespace(title, &object),
        confidence: found.confidence,
        object,
        evidence: distinct(found.evidence),
        fix: fix(runbook, &spoken, &found.facts),
        why: fill(&runbook.why, &found.facts),
        runbook: runbook.id.clone(),
        seen: runbook.seen.clone(),
    }
}

/// Removes duplicate log evidence. If one quote contains another, keeps the longer one at the
/// position of the first.
pub(crate) fn distinct(all: Vec<Evidence>) -> Vec<Evidence> {
    let mut out: Vec<Evidence> = Vec::with_capacity(all.len());
    for mut one in all {
        let line = one.quote.trim();
        let beside =
            |held: &Evidence| held.log.is_some() && one.log.is_some() && held.object == one.object;
        if out
            .iter()
            .any(|held| beside(held) && (held.quote.contains(line) || is_again(&held.quote, line)))
        {
            continue;
        }
        let within = out
            .iter()
            .position(|held| beside(held) && line.contains(held.quote.trim()));
        let Some(at) = within else {
            out.push(one);
            continue;
        };
        let phrase = out[at]
            .telling
            .and_then(|(from, to)| out[at].quote.get(from..to));
        if let Some((from, phrase)) = phrase.and_then(|text| Some((one.quote.find(text)?, text))) {
            one.telling = Some((from, from + phrase.len()));
        }
        out[at] = one;
    }
    out
}

/// Whether two lines differ only in their digits, such as a timestamp.
fn is_again(held: &str, line: &str) -> bool {
    let bare = |text: &str| -> String { text.chars().filter(|c| !c.is_ascii_digit()).collect() };
    held.len() == line.len() && bare(held) == bare(line)
}

/// Returns the placeholder values for a title. A pod is named by its workload, because the pod name
/// means nothing a day later. An address in the evidence is added with the profile network that
/// contains it.
fn spoken(case: &Case<'_>, found: &Finding) -> Facts {
    let mut spoken = found.facts.clone();
    if let Some(workload) = found.facts.get("workload")
        && found.facts.get("name") == found.facts.get("pod")
    {
        spoken.insert("name".into(), workload.clone());
    }
    if &*found.object.kind == "PersistentVolumeClaim" {
        let name = || found.object.key.name.to_string();
        spoken.entry("claim".into()).or_insert_with(name);
    }
    let mut quotes = found.evidence.iter().filter(|one| one.telling.is_some());
    if let Some(address) = quotes.find_map(|one| placeholders::address(&one.quote)) {
        let network = case
            .profile
            .networks
            .iter()
            .find(|(_, block)| contains(block, address));
        if let Some((name, _)) = network {
            spoken.insert("network".into(), name.clone());
        }
        spoken.insert("address".into(), address.to_string());
    }
    spoken
}

/// Prefixes the container name with its workload, because many charts name every container `app` or
/// `main`.
fn with_whose_container(mut spoken: Facts) -> Facts {
    if let (Some(workload), Some(container)) = (spoken.get("workload"), spoken.get("container"))
        && !workload.contains(container)
    {
        let whole = format!("{workload}/{container}");
        spoken.insert("container".into(), whole);
    }
    spoken
}

/// Whether a CIDR block such as `10.0.0.0/8` contains an address.
fn contains(block: &str, address: Ipv4Addr) -> bool {
    let parsed = block.split_once('/').and_then(|(network, bits)| {
        let (network, bits): (Ipv4Addr, u32) = (network.parse().ok()?, bits.parse().ok()?);
        let mask = u32::MAX.checked_shl(32_u32.checked_sub(bits)?).unwrap_or(0);
        Some((u32::from(network) & mask, u32::from(address) & mask))
    });
    parsed.is_some_and(|(network, address)| network == address)
}

/// Builds the fix. Its steps name the workload, as the title does, and its commands name the object
/// itself.
fn fix(runbook: &Runbook, spoken: &Facts, facts: &Facts) -> Fix {
    let mut steps = known_lines(&runbook.fix, spoken);
    let is_specific = !steps.is_empty();
    if !is_specific {
        steps.push("Start from the evidence: the objects do not show what to change".into());
    }
    let summary = steps.first().cloned().unwrap_or_default();
    if let Some(path) = facts.get("path")
        && runbook.via == Via::Git
        && !runbook.elsewhere
        && is_specific
    {
        let app = facts.get("app").map_or("", String::as_str);
        steps.push(format!(
            "Commit and push under {path}, then let Argo CD sync {app}"
        ));
    }
    steps.extend(
        runbook
            .glass
            .iter()
            .filter_map(|line| fill_known(line, facts).ok())
            .map(|step| format!("Break-glass: {step}")),
    );
    Fix {
        summary,
        steps,
        verify: known_lines(&runbook.verify, facts),
        via: runbook.via,
    }
}

/// Collapses a title to one line of limited length and prefixes it with the namespace.
fn with_namespace(title: String, object: &ObjectRef) -> String {
    let mut title = title.split_whitespace().collect::<Vec<_>>().join(" ");
    // A chain of errors ends with its cause, so cut the middle.
    let from = title
        .char_indices()
        .nth(LONGEST_TITLE / 2)
        .map(|(at, _)| at);
    let to = title
        .char_indices()
        .nth_back(LONGEST_TITLE / 2)
        .map(|(at, _)| at);
    if let Some((from, to)) = from.zip(to).filter(|(from, to)| from < to) {
        title.replace_range(from..to, "…");
    }
    let namespace = &object.key.namespace;
    let of_proxmox = object.is_guest() || matches!(&*object.kind, "storage" | "pve-node");
    if namespace.is_empty() || of_proxmox || title.contains(&format!("{namespace}/")) {
        title
    } else {
        format!("{namespace}: {title}")
    }
}

/// Renders the lines whose placeholders are all known, because an incomplete command is useless.
fn known_lines(templates: &[String], facts: &Facts) -> Vec<String> {
    templates
        .iter()
        .filter_map(|line| fill_known(line, facts).ok())
        .collect()
}

/// Returns the object to fix. For a pod, that is its workload or the operator resource that owns
/// it.
fn object_to_change(case: &Case<'_>, found: &Finding, runbook: &Runbook) -> ObjectRef {
    let inventory = case.inventory;
    let pod = inventory
        .pods
        .get(&found.object.key)
        .filter(|_| found.object.kind == "Pod");
    let Some(pod) = pod.filter(|_| runbook.cause != "finalizer-stuck") else {
        return found.object.clone();
    };
    let workload = inventory.workload_of(&found.object);
    if workload != found.object {
        return if workload.kind == "ReplicaSet" {
            found.object.clone()
        } else {
            workload
        };
    }
    let owner = inventory
        .top_owner(&pod.meta)
        .filter(|owner| inventory.object(owner).is_some());
    owner.unwrap_or(workload)
}
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_log_says_twice_is_quoted_once() {
        use crate::domain::LogKey;
        use crate::insight::diagnosis::engine::signal::Signal;
        let pod = ObjectRef::new("Pod", "a", "b");
        let key = LogKey {
            namespace: "a".into(),
            pod: "b".into(),
            container: "c".into(),
            previous: false,
        };
        let line = |text: &str| Signal::line(&pod, "log:app", &key, text, None).evidence();
        let told = Evidence {
            telling: Some((0, 5)),
            ..line("panic: no port")
        };
        let all = vec![
            told,
            line("done"),
            line("x panic: no port\n  at a"),
            line(" done"),
        ];
        let kept = distinct(all);
        let quotes: Vec<&str> = kept.iter().map(|one| &*one.quote).collect();
        assert_eq!(quotes, ["x panic: no port\n  at a", "done"]);
        assert_eq!(kept[0].telling, Some((2, 7)));
        let again = vec![
            line("12:01 refused"),
            line("12:02 refused"),
            line("12:02 gone"),
        ];
        assert_eq!(distinct(again).len(), 2);
    }

    #[test]
    fn an_address_is_in_its_network_alone() {
        let address = Ipv4Addr::new(172, 16, 160, 100);
        assert!(contains("172.16.160.0/24", address));
        assert!(!contains("172.16.100.0/24", address));
        assert!(contains("0.0.0.0/0", address));
        assert!(!contains("172.16.160.0/33", address));
        assert!(!contains("storage", address));
    }
}
