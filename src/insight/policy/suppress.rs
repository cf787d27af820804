//! Suppressions: findings that are accepted until a given date.

use jiff::{civil::Date, tz::TimeZone};

use super::{Finding, Place, Severity, Suppressed, finding_builder::ownerless_finding};
use crate::{
    domain::{Kind, ObjectRef, Time},
    text::glob_matches,
};

/// A configuration entry that accepts matching findings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Suppression {
    /// Pattern for the rule id; `*` matches any text.
    pub id: String,
    /// Pattern for objects, as `kind/namespace/name`; `*` matches any text in each part.
    pub object: String,
    /// The reason for accepting the findings.
    pub reason: String,
    /// The last day on which the suppression applies.
    pub until: Date,
}

impl Suppression {
    fn has_expired(&self, now: Time) -> bool {
        now.to_zoned_datetime(TimeZone::UTC).date() > self.until
    }

    fn covers(&self, finding: &Finding) -> bool {
        glob_matches(&self.id, &finding.id) && matches_object(&self.object, &finding.object)
    }
}

/// Whether a pattern matches an object. The kind may be a short name, and a cluster-scoped object
/// may be written `kind/name`.
fn matches_object(pattern: &str, object: &Place) -> bool {
    let mut parts = pattern.splitn(3, '/');
    let kind = parts.next().unwrap_or_default().to_lowercase();
    let (namespace, name) = match (parts.next(), parts.next()) {
        (None, _) => ("*", "*"),
        (Some(name), None) => ("", name),
        (Some(namespace), Some(name)) => (namespace, name),
    };
    let short = Kind::parse(&object.kind).map_or("", Kind::short);
    (glob_matches(&kind, &object.kind.to_lowercase()) || kind == short)
        && glob_matches(namespace, &object.namespace)
        && glob_matches(name, &object.name)
}

/// Returns the unexpired suppression that covers a finding.
pub(super) fn accepted(all: &[Suppression], finding: &Finding, now: Time) -> Option<Suppressed> {
    let suppression = all
        .iter()
        .find(|suppression| !suppression.has_expired(now) && suppression.covers(finding))?;
    Some(Suppressed {
        reason: suppression.reason.clone(),
        until: suppression.until.to_string(),
    })
}

/// Returns a finding for each expired suppression.
pub(super) fn expired(all: &[Suppression], now: Time) -> impl Iterator<Item = Finding> {
    all.iter()
        .filter(move |suppression| suppression.has_expired(now))
        .map(|suppression| {
            ownerless_finding(
                "suppression-expired",
                Severity::Low,
                ObjectRef::new("Config", "", &suppression.id),
            )
            .with_evidence(
                "policy.suppress",
                format!(
                    "{} until {}: {}",
                    suppression.object, suppression.until, suppression.reason
                ),
            )
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_objects_by_parts() {
        let object = |kind, namespace, name| Place::from(ObjectRef::new(kind, namespace, name));
        let plex = object("Deployment", "media", "plex");
        for pattern in [
            "Deployment/media/plex",
            "deploy/media/*",
            "*/media/pl*",
            "*",
            "*/*/*",
        ] {
            assert!(matches_object(pattern, &plex), "{pattern}");
        }
        for pattern in [
            "Deployment/plex",
            "Pod/media/plex",
            "*/media/sonarr",
            "Deployment/med/plex",
        ] {
            assert!(!matches_object(pattern, &plex), "{pattern}");
        }
        let node = object("Node", "", "node4");
        assert!(matches_object("Node/node4", &node) && matches_object("node//node*", &node));
    }

    #[test]
    fn a_suppression_applies_through_its_last_day() {
        let suppression = Suppression {
            id: "probe-*".into(),
            object: "*".into(),
            reason: "old".into(),
            until: "2026-01-31".parse().unwrap(),
        };
        let day = |text: &str| text.parse::<Time>().unwrap();
        assert!(!suppression.has_expired(day("2026-01-31T23:59:59Z")));
        assert!(suppression.has_expired(day("2026-02-01T00:00:00Z")));
        let found: Vec<_> = expired(&[suppression], day("2026-02-01T00:00:00Z")).collect();
        assert_eq!(found[0].object.short(), "config/probe-*");
    }
}
