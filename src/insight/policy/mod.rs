//! Policy checks. Each finding names the violating object, explains the risk and suggests a patch.
//!
//! Rules read the [`Inventory`] and [`Extras`], facts from manifests that are read for one check
//! only. A rule whose input cannot be read is reported as not checked; it never passes silently.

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
pub struct Judgement {
    /// Findings, worst first.
    pub findings: Vec<Finding>,
    /// The compliance score of each namespace, from 0 to 100.
    pub score: BTreeMap<Text, u8>,
    /// Rules that could not be evaluated.
    pub not_judged: Vec<Unjudged>,
    /// Kinds that a dump does not contain and that were assumed to have no objects.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub absent: Vec<Text>,
}

impl Judgement {
    /// Returns the worst severity among the findings that are not suppressed.
    #[must_use]
    pub fn worst(&self) -> Option<Severity> {
        self.open().map(|one| one.severity).min()
    }

    /// Returns one line for each reason that rules were not checked, and one for the kinds assumed
    /// absent.
    #[must_use]
    pub fn gaps(&self) -> Vec<String> {
        let of_rights = self
            .not_judged
            .iter()
            .map(|one| match one.rules.is_empty() {
                true => format!("not checked: {}", one.why),
                false => format!("not checked: {} ({})", one.why, one.rules.join(", ")),
            });
        let absent = (!self.absent.is_empty()).then(|| {
            let kinds = self.absent.join(", ");
            format!("assumed absent, as the dump has none: {kinds}")
        });
        of_rights.chain(absent).collect()
    }

    /// Returns the findings that are not suppressed.
    pub fn open(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|one| one.suppressed.is_none())
    }
}

/// Evaluates all rules.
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
            // a finding about a guest has its own text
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

/// Merges findings into one for each rule and object, worst first.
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
