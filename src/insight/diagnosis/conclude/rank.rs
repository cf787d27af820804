//! Merges findings that say the same, and orders the rest.

use std::collections::BTreeSet;

use crate::{
    domain::CompactSort,
    domain::ObjectRef,
    insight::diagnosis::{causes, confidence, engine::findings::Finding},
    inventory::Inventory,
};

/// The confidence of a symptom is multiplied by this factor once a deeper cause is known.
const SYMPTOM_FACTOR: f64 = 0.45;
/// Maximum number of causes in a diagnosis.
const MAX_CAUSES: usize = 6;
/// The confidence of a pattern match that the objects do not confirm is compressed to just above
/// this, which is below [`confidence::CONFIRMED`].
const UNCONFIRMED: f64 = 0.85;
/// Maximum number of quotes that a finding takes over from those that repeat it.
const MAX_MERGED_EVIDENCE: usize = 8;

/// Returns the most likely findings, in order.
pub(super) fn ranked(inventory: &Inventory, findings: Vec<Finding>) -> Vec<Finding> {
    let mut findings = merged_across_kinds(findings);
    if findings.iter().any(|finding| !finding.is_note) {
        findings.retain(|finding| !finding.is_note);
    }
    // A program's own error says more than a symptom, even if nothing explains it.
    let deeper_known = findings.iter().any(|finding| {
        let quotes_error =
            finding.cause == causes::APP_ERROR_UNKNOWN && finding.confidence >= confidence::WEAK;
        !finding.symptom && (finding.confidence >= confidence::POSSIBLE || quotes_error)
    });
    for finding in &mut findings {
        if finding.symptom && deeper_known {
            finding.confidence *= SYMPTOM_FACTOR;
        }
        // Several signals raise a cause among its like. They make it neither likely nor confirmed.
        let signals = finding
            .evidence
            .iter()
            .filter(|evidence| evidence.supports)
            .count();
        let more = signals.saturating_sub(1).min(3);
        let mut levels = [confidence::LIKELY, confidence::CONFIRMED].into_iter();
        let next = levels.find(|level| finding.confidence < *level);
        for _ in 0..more {
            finding.confidence += (0.99 - finding.confidence).max(0.0) * 0.1;
        }
        let limit = next.map_or(1.0, |level| level - 0.01);
        finding.confidence = (finding.confidence.min(limit) * 100.0).round() / 100.0;
    }
    below_their_causes(&mut findings);
    findings.compact_sort_by(|a, b| {
        b.confidence
            .total_cmp(&a.confidence)
            .then(b.depth.cmp(&a.depth))
            .then_with(|| a.cause.cmp(&b.cause))
            .then_with(|| a.object.cmp(&b.object))
    });
    // "cause unknown" is not listed beside a cause of the same workload
    let explained: BTreeSet<ObjectRef> = findings
        .iter()
        .filter(|finding| {
            !finding.symptom
                && finding.confidence >= confidence::POSSIBLE
                && finding.cause != causes::APP_ERROR_UNKNOWN
        })
        .map(|finding| inventory.workload_of(&finding.object))
        .collect();
    findings.retain(|finding| {
        finding.cause != causes::APP_ERROR_UNKNOWN
            || !explained.contains(&inventory.workload_of(&finding.object))
    });
    // Replicas fail in the same way, so report each cause once per workload.
    let mut reported = BTreeSet::new();
    findings.retain(|finding| {
        reported.insert((
            inventory.workload_of(&finding.object),
            finding.cause.clone(),
        ))
    });
    findings.truncate(MAX_CAUSES);
    let mut ceiling = 1.0_f64;
    for finding in &mut findings {
        if !finding.confirmed && finding.confidence > UNCONFIRMED {
            // This preserves the order of unconfirmed causes.
            finding.confidence =
                ((UNCONFIRMED + (finding.confidence - UNCONFIRMED) * 0.25) * 100.0).round() / 100.0;
        }
        ceiling = ceiling.min(finding.confidence);
        finding.confidence = ceiling;
    }
    findings
}

/// Lowers each finding to below those that explain it, however many quotes it has.
fn below_their_causes(findings: &mut [Finding]) {
    let mut links = Vec::new();
    for (at, effect) in findings.iter().enumerate() {
        let explains = |(_, cause): &(usize, &Finding)| {
            cause.is_among(&effect.explained_by)
                && !effect.is_among(&cause.explained_by)
                && cause.confidence >= confidence::POSSIBLE
        };
        let causes = findings.iter().enumerate().filter(explains);
        links.extend(causes.map(|(cause, _)| (at, cause)));
    }
    // Each round passes the limit one link down a chain.
    for _ in 0..MAX_CAUSES {
        for &(effect, cause) in &links {
            let limit = (findings[cause].confidence * 100.0 - 1.0).round() / 100.0;
            findings[effect].confidence = findings[effect].confidence.min(limit);
        }
    }
}

/// Merges findings of the same cause on the same object. The most confident one provides the text.
pub(super) fn merged(findings: Vec<Finding>) -> Vec<Finding> {
    let mut out: Vec<Finding> = Vec::with_capacity(findings.len());
    for mut finding in findings {
        let is_same =
            |kept: &&mut Finding| kept.cause == finding.cause && kept.object == finding.object;
        let Some(kept) = out.iter_mut().find(is_same) else {
            out.push(finding);
            continue;
        };
        let is_more_confident = finding.confidence > kept.confidence;
        let takes_corrections = if kept.runbook == finding.runbook {
            kept.corrections.is_empty()
        } else {
            is_more_confident
        };
        if takes_corrections {
            kept.corrections = std::mem::take(&mut finding.corrections);
        }
        if is_more_confident {
            kept.runbook = finding.runbook.clone();
            kept.facts.append(&mut finding.facts);
        }
        let limit = kept.evidence.len().max(MAX_MERGED_EVIDENCE);
        absorb(kept, finding);
        kept.evidence.truncate(limit);
    }
    out
}

/// Merges findings of the same cause on objects of different kinds, such as a PVC event that
/// repeats its provisioner's log. Keeps the deepest one, then the most confident.
fn merged_across_kinds(findings: Vec<Finding>) -> Vec<Finding> {
    let mut out: Vec<Finding> = Vec::with_capacity(findings.len());
    for finding in findings {
        let same = out.iter_mut().find(|existing| {
            existing.cause == finding.cause && existing.object.kind != finding.object.kind
        });
        match same {
            Some(existing)
                if (existing.depth, existing.confidence) < (finding.depth, finding.confidence) =>
            {
                let shallow = std::mem::replace(existing, finding);
                absorb(existing, shallow);
            }
            Some(existing) => absorb(existing, finding),
            None => out.push(finding),
        }
    }
    out
}

fn absorb(kept: &mut Finding, other: Finding) {
    kept.confidence = kept.confidence.max(other.confidence);
    kept.symptom &= other.symptom;
    kept.confirmed |= other.confirmed;
    kept.is_note &= other.is_note;
    kept.ids.extend(other.ids);
    kept.explained_by.extend(other.explained_by);
    kept.quote(other.evidence);
    for (name, value) in other.facts {
        kept.facts.entry(name).or_insert(value);
    }
}
