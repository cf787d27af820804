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

/// A symptom counts only so much once something deeper is known.
const SYMPTOM_SHARE: f64 = 0.45;
/// Causes that an answer names at the most.
const MOST: usize = 6;
/// A pattern that the objects do not confirm stays just above this, and so below "confirmed".
const UNCONFIRMED: f64 = 0.85;
/// More evidence of the same kind does not lift a cause to this.
const CONFIRMED: f64 = 0.9;
/// Characters of a title; what it quotes is whole in the evidence.
const LONGEST_TITLE: usize = 240;

/// Orders findings about a subject and words them.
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
        // several independent signals of one cause make it likelier, never certain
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
    // replicas fail alike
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
            // the order among unconfirmed causes stays as it is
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

/// A PVC's event repeats what the log of its provisioner says: the same cause, told of objects of
/// different kinds, is one, and stands where it was found deepest and surest.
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

/// Evidence without what a log says twice: of a line and the same line with more around it the longer
/// one is kept, in the place of the first.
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

/// Whether a line says the same as another one at another time.
fn is_again(held: &str, line: &str) -> bool {
    let bare = |text: &str| -> String { text.chars().filter(|c| !c.is_ascii_digit()).collect() };
    held.len() == line.len() && bare(held) == bare(line)
}

/// What a title may speak of. A pod is spoken of by the workload that made it, for its own name says
/// nothing a day later; an address that the evidence names, with the network of the profile it is in.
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

/// Many charts call every container `app` or `main`: a title says whose it is.
fn with_whose_container(mut spoken: Facts) -> Facts {
    if let (Some(workload), Some(container)) = (spoken.get("workload"), spoken.get("container"))
        && !workload.contains(container)
    {
        let whole = format!("{workload}/{container}");
        spoken.insert("container".into(), whole);
    }
    spoken
}

/// Whether a block as `10.0.0.0/8` has an address.
fn contains(block: &str, address: Ipv4Addr) -> bool {
    let parsed = block.split_once('/').and_then(|(network, bits)| {
        let (network, bits): (Ipv4Addr, u32) = (network.parse().ok()?, bits.parse().ok()?);
        let mask = u32::MAX.checked_shl(32_u32.checked_sub(bits)?).unwrap_or(0);
        Some((u32::from(network) & mask, u32::from(address) & mask))
    });
    parsed.is_some_and(|(network, address)| network == address)
}

/// What to change is said of the workload, as in the title; commands name the object itself.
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

/// A title in one line of bounded length that says which namespace it is about.
fn with_namespace(title: String, object: &ObjectRef) -> String {
    let mut title = title.split_whitespace().collect::<Vec<_>>().join(" ");
    // a chain of errors ends in its cause, so it is the middle that goes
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

/// The lines whose placeholders are all known: a command with a gap helps nobody.
fn known_lines(templates: &[String], facts: &Facts) -> Vec<String> {
    templates
        .iter()
        .filter_map(|line| fill_known(line, facts).ok())
        .collect()
}

/// A pod is only the victim: what has to change is its workload, or the resource that an operator made it for.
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
