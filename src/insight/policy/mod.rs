//! Policy checks. Each finding names the violating object, explains the risk and suggests a patch.
//!
//! Rules read the [`Inventory`] and [`Extras`], facts from manifests that are read for one check
//! only. A rule whose input cannot be read is reported as not checked; it never passes silently.

mod catalogue;
mod context;
mod described;
mod extras;
mod finding;
mod finding_builder;
mod image_reference;
mod mount_sidecars;
mod needs_cluster;
mod node_affinity;
mod patch;
mod plaintext;
mod platform;
mod pvc_users;
mod read_failure;
mod read_gaps;
mod rules;
mod score;
mod skipped;
mod storage_classes;
mod suppress;
mod workload;

use std::collections::BTreeMap;

use serde::Serialize;

use crate::{
    domain::{CompactSort, Profile, Text, Time, secret_patterns},
    inventory::Inventory,
};

pub use catalogue::Catalogue;
pub use extras::Extras;
pub use finding::Finding;
pub(crate) use finding::{Fix, Owner, Place, PolicyEvidence, Severity, Suppressed, Unjudged};
pub(crate) use image_reference::{
    database_port, health_command, is_database_image, is_floating, repository as image_repository,
};
pub(crate) use node_affinity::{PREFERRED, REQUIRED};
pub(crate) use storage_classes::{is_local_class, is_shared_class};
pub use suppress::Suppression;

/// The input of a policy check.
pub struct Question<'a> {
    /// The objects to check.
    pub inventory: &'a Inventory,
    /// Extra facts taken from manifests.
    pub extras: &'a Extras,
    /// Thresholds and facts about the environment.
    pub profile: &'a Profile,
    /// Suppressions of accepted findings.
    pub suppressions: &'a [Suppression],
    /// The only namespace to check, which may be a platform namespace. `None` checks all but the
    /// platform's.
    pub namespace: Option<&'a str>,
    /// The current time.
    pub now: Time,
}

/// The result of a policy check.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Evaluation {
    /// Findings, worst first.
    pub findings: Vec<Finding>,
    /// The compliance score of each namespace, from 0 to 100. One that was skipped has none.
    pub score: BTreeMap<Text, u8>,
    /// Rules that could not be evaluated.
    pub not_judged: Vec<Unjudged>,
    /// Kinds that a dump does not contain and that were assumed to have no objects.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub absent: Vec<Text>,
}

impl Evaluation {
    /// Returns the worst severity among the findings that are not suppressed.
    pub fn worst(&self) -> Option<Severity> {
        self.open().map(|finding| finding.severity).min()
    }

    /// Returns one line for each reason that rules were not checked, and one for the kinds assumed
    /// absent.
    pub fn gaps(&self) -> Vec<String> {
        let unchecked = self.not_judged.iter().map(|gap| {
            if gap.rules.is_empty() {
                format!("not checked: {}", gap.why)
            } else {
                format!("not checked: {} ({})", gap.why, gap.rules.join(", "))
            }
        });
        let absent = (!self.absent.is_empty()).then(|| {
            let kinds = self.absent.join(", ");
            format!("assumed absent, as the dump has none: {kinds}")
        });
        unchecked.chain(absent).collect()
    }

    /// Returns the findings that are not suppressed.
    pub fn open(&self) -> impl Iterator<Item = &Finding> {
        self.findings
            .iter()
            .filter(|finding| finding.suppressed.is_none())
    }
}

/// Evaluates all rules.
pub fn judge(input: &Question<'_>) -> Evaluation {
    let Question {
        inventory,
        extras,
        profile,
        suppressions,
        namespace,
        now,
    } = *input;
    let catalogue = Catalogue::new();
    let cx = context::PolicyContext::new(inventory, extras, profile, now, namespace);
    let read_gaps = read_gaps::ReadGaps::of(inventory, extras, &catalogue);
    let mut findings = rules::all(&cx);
    findings.extend(suppress::expired(suppressions, now));
    findings.retain(|finding| read_gaps.is_reliable(&finding.id, &finding.object));
    let undescribed =
        described::withhold(inventory, &catalogue, &profile.policy.off, &mut findings);
    // these do not depend on what can be read in the cluster
    findings.extend(rules::guests::find(&cx));
    let (drifted, uncompared) = rules::ansible::check(&cx);
    findings.extend(drifted);
    findings.retain(|finding| !profile.policy.off.iter().any(|id| **id == *finding.id));
    if inventory.is_unapplied() {
        findings.retain(|finding| !needs_cluster::applies_to(&finding.id));
    }
    for finding in &mut findings {
        if let Some((id, rule)) = catalogue.get(&finding.id) {
            finding.id = id.clone();
            finding.title = rule.title.clone();
            // a finding about a guest has its own text
            if finding.why.is_empty() {
                finding.why = rule.why.clone();
                finding.fix.summary = rule.fix.clone();
            }
        }
        finding.suppressed = suppress::accepted(suppressions, finding, now);
    }
    let mut findings = merged(findings);
    for finding in &mut findings {
        cx.refer_to_controller(finding);
    }
    let mut not_judged = read_gaps.not_checked(&profile.policy.off);
    not_judged.extend(undescribed);
    not_judged.extend(rules::guests::not_checked(&cx));
    not_judged.extend(uncompared);
    if inventory.is_unapplied() {
        not_judged.push(needs_cluster::not_checked(&profile.policy.off));
    }
    let mut evaluation = Evaluation {
        score: score::scores(&cx, &findings),
        findings,
        not_judged,
        absent: read_gaps.absent,
    };
    evaluation.skip_unread_workloads(&cx);
    let summary = inventory.dump_summary().into_iter();
    for skipped in summary.flat_map(|summary| &summary.skipped) {
        evaluation.skip_file(&skipped.file, skipped.describe());
    }
    evaluation
}

/// Merges findings into one for each rule and object, worst first.
fn merged(mut findings: Vec<Finding>) -> Vec<Finding> {
    findings.compact_sort_by(|a, b| {
        (a.severity, &a.id, &a.object).cmp(&(b.severity, &b.id, &b.object))
    });
    findings.dedup_by(|next, kept| {
        let same = next.id == kept.id && next.object == kept.object;
        if same {
            kept.evidence.append(&mut next.evidence);
        }
        same
    });
    findings
}
