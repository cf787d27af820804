//! The rules of the house as findings: what breaks them, why that is bad, and the patch that mends it.
//!
//! The rules look at the [`Inventory`] and at [`Extras`], facts from manifests that are read for one
//! judgement alone. What may not be read is said to be not judged; it is never silently clean.

mod build;
mod catalogue;
mod claims;
mod estate;
mod extras;
mod finding;
mod fuse;
mod load;
mod patch;
mod platform;
mod rights;
mod rules;
mod score;
mod software;
mod suppress;
mod wildcard;
mod words;

use std::collections::BTreeMap;

use serde::Serialize;

use crate::{
    domain::{Profile, Text, Time},
    inventory::Inventory,
};

pub use catalogue::{Catalogue, Rule};
pub use extras::Extras;
pub use finding::{Evidence, Finding, Fix, Owner, Place, Severity, Suppressed, Unjudged};
pub use suppress::Suppression;

/// What is judged, and by what.
pub struct Question<'a> {
    /// Everything known.
    pub inventory: &'a Inventory,
    /// What manifests told beside it.
    pub extras: &'a Extras,
    /// Thresholds, and what is known of the lab.
    pub profile: &'a Profile,
    /// Findings that are accepted.
    pub suppressions: &'a [Suppression],
    /// The one namespace that is asked for, be it the platform's own; else all but those.
    pub namespace: Option<&'a str>,
    /// The time to reckon with.
    pub now: Time,
}

/// The answer.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Judgement {
    /// Findings, worst first.
    pub findings: Vec<Finding>,
    /// How well each namespace keeps the rules, from 0 to 100.
    pub score: BTreeMap<Text, u8>,
    /// Rules that could not be judged.
    pub not_judged: Vec<Unjudged>,
    /// Kinds that a dump has none of, which was taken for "there is none".
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub absent: Vec<Text>,
}

impl Judgement {
    /// The worst of the findings that are not accepted.
    #[must_use]
    pub fn worst(&self) -> Option<Severity> {
        self.open().map(|one| one.severity).min()
    }

    /// What could not be judged and what was taken as absent, a line each.
    #[must_use]
    pub fn gaps(&self) -> Vec<String> {
        let of_rights = self
            .not_judged
            .iter()
            .map(|one| match one.rules.is_empty() {
                true => format!("not judged: {}", one.why),
                false => format!("not judged: {} ({})", one.why, one.rules.join(", ")),
            });
        let absent = (!self.absent.is_empty()).then(|| {
            let kinds = self.absent.join(", ");
            format!("taken as absent, for the dump has none: {kinds}")
        });
        of_rights.chain(absent).collect()
    }

    /// Findings that are not accepted.
    pub fn open(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|one| one.suppressed.is_none())
    }
}

/// Holds the rules against what is known.
#[must_use]
pub fn judge(question: &Question<'_>) -> Judgement {
    let Question {
        inventory,
        extras,
        profile,
        suppressions,
        namespace,
        now,
    } = *question;
    let catalogue = Catalogue::new();
    let estate = estate::Estate::new(inventory, extras, profile, now, namespace);
    let rights = rights::Rights::of(inventory, extras, &catalogue);
    let mut findings = rules::all(&estate);
    findings.extend(suppress::expired(suppressions, now));
    findings.retain(|one| rights.allow(&one.id, &one.object));
    // these do not depend on what can be read in the cluster
    findings.extend(rules::guests::find(&estate));
    findings.retain(|one| !profile.policy.off.iter().any(|id| **id == *one.id));
    for one in &mut findings {
        if let Some((id, rule)) = catalogue.get(&one.id) {
            one.id = id.clone();
            one.title = rule.title.clone();
            // a finding about a guest brings its own text
            if one.why.is_empty() {
                one.why = rule.why.clone();
                one.fix.summary = rule.fix.clone();
            }
        }
        one.suppressed = suppress::accepted(suppressions, one, now);
    }
    let findings = merged(findings);
    let mut not_judged = rights.not_judged(&profile.policy.off);
    not_judged.extend(rules::guests::not_checked(&estate));
    Judgement {
        score: score::scores(&estate, &findings),
        findings,
        not_judged,
        absent: rights.absent,
    }
}

/// One finding for each rule and object, worst first.
fn merged(mut findings: Vec<Finding>) -> Vec<Finding> {
    findings.sort_by(|a, b| (a.severity, &a.id, &a.object).cmp(&(b.severity, &b.id, &b.object)));
    findings.dedup_by(|next, kept| {
        let same = next.id == kept.id && next.object == kept.object;
        if same {
            kept.evidence.append(&mut next.evidence);
        }
        same
    });
    findings
}
