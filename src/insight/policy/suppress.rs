//! Suppressions: findings that are accepted until a given date.

use jiff::{civil::Date, tz::TimeZone};

use super::{Finding, Place, Severity, Suppressed, build::bare, wildcard::globs};
use crate::domain::{Kind, ObjectRef, Time};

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
    fn has_ended(&self, now: Time) -> bool {
        now.to_zoned(TimeZone::UTC).date() > self.until
    }

    fn covers(&self, finding: &Finding) -> bool {
        globs(&self.id, &finding.id) && names(&self.object, &finding.object)
    }
}

/// Whether a pattern matches an object. The kind may be a short name, and a cluster-scoped object
/// may be written `kind/name`.
fn names(pattern: &str, object: &Place) -> bool {
    let mut parts = pattern.splitn(3, '/');
    let kind = parts.next().unwrap_or_default().to_lowercase();
    let (namespace, name) = match (parts.next(), parts.next()) {
        (None, _) => ("*", "*"),
        (Some(name), None) => ("", name),
        (Some(namespace), Some(name)) => (namespace, name),
    };
    let short = Kind::parse(&object.kind).map_or("", Kind::short);
    (globs(&kind, &object.kind.to_lowercase()) || kind == short)
        && globs(namespace, &object.namespace)
        && globs(name, &object.name)
}

/// Returns the unexpired suppression that covers a finding.
pub(super) fn accepted(all: &[Suppression], finding: &Finding, now: Time) -> Option<Suppressed> {
    let one = all
        .iter()
        .find(|one| !one.has_ended(now) && one.covers(finding))?;
    Some(Suppressed {
        reason: one.reason.clone(),
        until: one.until.to_string(),
    })
}

/// Returns a finding for each expired suppression.
pub(super) fn expired(all: &[Suppression], now: Time) -> impl Iterator<Item = Finding> {
    all.iter().filter(move |one| one.has_ended(now)).map(|one| {
        bare(
            "suppression-expired",
            Severity::Low,
            ObjectRef::new("Config", "", &one.id),
        )
        .saw(
            "policy.suppress",
            format!("{} until {}: {}", one.object, one.until, one.reason),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_name_objects_by_parts() {
        let object = |kind, namespace, name| Place::from(ObjectRef::new(kind, namespace, name));
        let plex = object("Deployment", "media", "plex");
        for pattern in [
            "Deployment/media/plex",
            "deploy/media/*",
            "*/media/pl*",
            "*",
            "*/*/*",
        ] {
            assert!(names(pattern, &plex), "{pattern}");
        }
        for pattern in [
            "Deployment/plex",
            "Pod/media/plex",
            "*/media/sonarr",
            "Deployment/med/plex",
        ] {
            assert!(!names(pattern, &plex), "{pattern}");
        }
        let blade = object("Node", "", "node4");
        assert!(names("Node/node4", &blade) && names("node//node*", &blade));
    }

    #[test]
    fn a_decision_holds_on_its_last_day_and_not_on_the_next() {
        let one = Suppression {
            id: "probe-*".into(),
            object: "*".into(),
            reason: "old".into(),
            until: "2026-01-31".parse().unwrap(),
        };
        let day = |text: &str| text.parse::<Time>().unwrap();
        assert!(!one.has_ended(day("2026-01-31T23:59:59Z")));
        assert!(one.has_ended(day("2026-02-01T00:00:00Z")));
        let found: Vec<_> = expired(&[one], day("2026-02-01T00:00:00Z")).collect();
        assert_eq!(found[0].object.short(), "config/probe-*");
    }
}
