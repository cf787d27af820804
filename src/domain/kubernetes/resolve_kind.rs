//! Finds the kind that a typed name refers to, by the rules of kubectl.

use crate::domain::ApiKind;

/// A typed name, split at its dots.
struct TypedName<'a> {
    resource: &'a str,
    version: Option<&'a str>,
    /// `None` stands for any group.
    group: Option<&'a str>,
}

impl<'a> TypedName<'a> {
    fn new(text: &'a str) -> Self {
        let Some((resource, rest)) = text.split_once('.') else {
            return Self {
                resource: text,
                version: None,
                group: None,
            };
        };
        let (first, after) = rest.split_once('.').unwrap_or((rest, ""));
        let version = is_version(first).then_some(first);
        Self {
            resource,
            version,
            group: Some(if version.is_some() { after } else { rest }),
        }
    }

    /// Returns how well the name fits a kind, the best fit being the least; `None` if it does not.
    fn rank(&self, kind: &ApiKind) -> Option<(bool, bool, bool)> {
        let is_full = kind.plural == self.resource
            || kind.singular == self.resource
            || kind.kind.eq_ignore_ascii_case(self.resource);
        let is_short = kind.short_names.iter().any(|short| short == self.resource);
        let is_prefix = match self.group {
            None => false,
            Some(group) if group == kind.group => false,
            Some("core") if kind.group.is_empty() => false,
            Some(group) if !group.is_empty() && kind.group.starts_with(group) => true,
            Some(_) => return None,
        };
        let fits = (is_full || is_short) && !self.resource.is_empty();
        fits.then_some((is_prefix, !is_full, !kind.group.is_empty()))
    }
}

/// Whether a text is an API version, such as `v1` or `v2beta1`.
fn is_version(text: &str) -> bool {
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    text.strip_prefix('v').is_some_and(|rest| {
        let parts = rest.split_once("alpha").or_else(|| rest.split_once("beta"));
        parts.map_or(is_number(rest), |(major, minor)| {
            is_number(major) && is_number(minor)
        })
    })
}

impl ApiKind {
    /// Returns the kind that `name` refers to: a plural, singular, kind or short name, optionally
    /// followed by `.group` or `.version.group`. A full name wins over a short name, and the core
    /// group over others. After that the first of `kinds` wins, so pass them in discovery order.
    pub(crate) fn resolve(kinds: &[Self], name: &str) -> Option<Self> {
        let name = name.to_lowercase();
        let mut typed = TypedName::new(&name);
        // This group serves the events of the core group in another form.
        if typed.group == Some("events.k8s.io")
            && ["events", "event", "ev"].contains(&typed.resource)
        {
            typed.group = Some("");
        }
        let ranked = kinds
            .iter()
            .filter_map(|kind| Some((typed.rank(kind)?, kind)));
        let (_, kind) = ranked.min_by_key(|(rank, _)| *rank)?;
        Some(Self {
            version: typed.version.unwrap_or(&kind.version).to_owned(),
            ..kind.clone()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolved(name: &str) -> Option<String> {
        let kind = |kind: &str, group: &str, short: &[&str]| ApiKind {
            version: "v1".into(),
            short_names: short.iter().map(|name| (*name).into()).collect(),
            ..ApiKind::guessed(kind, group)
        };
        let kinds = [
            kind("Service", "serving.knative.dev", &["ksvc"]),
            kind("Network", "operator.openshift.io", &[]),
            kind("Network", "config.openshift.io", &[]),
            kind("Gadget", "a.example", &["widgets"]),
            kind("Widget", "b.example", &[]),
            ApiKind {
                singular: "db".into(),
                ..kind("Database", "velero.io", &[])
            },
            kind("Service", "", &["svc"]),
            kind("Event", "", &["ev"]),
        ];
        ApiKind::resolve(&kinds, name).map(|kind| kind.path(""))
    }

    #[test]
    fn a_name_resolves_as_in_kubectl() {
        for (name, path) in [
            ("services", "/api/v1/services"),
            ("Service", "/api/v1/services"),
            ("svc", "/api/v1/services"),
            ("services.", "/api/v1/services"),
            ("services.v1", "/api/v1/services"),
            ("svc.core", "/api/v1/services"),
            ("events.events.k8s.io", "/api/v1/events"),
            ("ksvc", "/apis/serving.knative.dev/v1/services"),
            ("services.serving", "/apis/serving.knative.dev/v1/services"),
            ("networks", "/apis/operator.openshift.io/v1/networks"),
            (
                "network.config.openshift.io",
                "/apis/config.openshift.io/v1/networks",
            ),
            ("widgets", "/apis/b.example/v1/widgets"),
            (
                "widgets.v2beta1.b.example",
                "/apis/b.example/v2beta1/widgets",
            ),
            ("db.velero.io", "/apis/velero.io/v1/databases"),
        ] {
            assert_eq!(resolved(name).as_deref(), Some(path), "{name}");
        }
    }

    #[test]
    fn parts_of_names_and_wrong_groups_are_unknown() {
        for name in ["", ".", "serv", "svc.apps", "widgets.v1", ".b.example"] {
            assert_eq!(resolved(name), None, "{name}");
        }
    }
}
