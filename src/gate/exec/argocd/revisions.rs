//! The revision of each source of an Application, in the forms that Argo CD takes.

use serde_json::{Value, json};

use crate::domain::short_revision;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate::exec) enum Revisions {
    /// The revision of `spec.source`.
    Single(String),
    /// The revisions of `spec.sources`, in order.
    Several(Vec<String>),
}

/// The sources of a spec or of a history entry.
pub(super) fn sources(object: &Value) -> &[Value] {
    match object["sources"].as_array() {
        Some(sources) if !sources.is_empty() => sources,
        _ => std::slice::from_ref(&object["source"]),
    }
}

impl Revisions {
    /// Reads the revisions of `status.sync` or of a history entry.
    pub(crate) fn of(object: &Value) -> Option<Self> {
        let text = |value: &Value| Some(value.as_str()?.to_owned());
        match object["revisions"].as_array() {
            Some(revisions) if !revisions.is_empty() => revisions
                .iter()
                .map(text)
                .collect::<Option<_>>()
                .map(Self::Several),
            _ => text(&object["revision"])
                .filter(|revision| !revision.is_empty())
                .map(Self::Single),
        }
    }

    /// Reads the revisions that an Application was last compared with.
    pub(crate) fn compared(app: &Value) -> Option<Self> {
        Self::of(&app["status"]["sync"])
    }

    fn all(&self) -> &[String] {
        match self {
            Self::Single(revision) => std::slice::from_ref(revision),
            Self::Several(revisions) => revisions,
        }
    }

    /// Whether the spec names exactly these revisions, rather than a branch, tag or version range.
    pub(crate) fn are_targets_of(&self, app: &Value) -> bool {
        let targets = sources(&app["spec"]).iter();
        let targets = targets.map(|source| source["targetRevision"].as_str());
        targets.eq(self.all().iter().map(|revision| Some(revision.as_str())))
    }

    pub(crate) fn short(&self) -> String {
        short_revision(&self.all().join(","))
    }

    /// As query parameters of the API.
    pub(crate) fn query(&self) -> Vec<(&'static str, String)> {
        match self {
            Self::Single(revision) => vec![("revision", revision.clone())],
            Self::Several(revisions) => (1_u32..)
                .zip(revisions)
                .flat_map(|(position, revision)| {
                    [
                        ("revisions", revision.clone()),
                        ("sourcePositions", position.to_string()),
                    ]
                })
                .collect(),
        }
    }

    /// As flags of `argocd app sync`, each with a space before it. `None` if one cannot be quoted.
    pub(crate) fn flags(&self) -> Option<String> {
        let flag = |(name, value): (&str, String)| {
            let name = name.replace("sourcePositions", "source-positions");
            Some(format!(" --{name} {}", shlex::try_quote(&value).ok()?))
        };
        self.query().into_iter().map(flag).collect()
    }

    /// Sets them in an operation's `sync`.
    pub(crate) fn set_in_operation(&self, sync: &mut Value) {
        match self {
            Self::Single(revision) => sync["revision"] = json!(revision),
            Self::Several(revisions) => sync["revisions"] = json!(revisions),
        }
    }

    /// Sets them in the body of the API's sync request.
    pub(crate) fn set_in_request(&self, body: &mut Value) {
        self.set_in_operation(body);
        if let Self::Several(revisions) = self {
            body["sourcePositions"] = (1..=revisions.len()).collect();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn several_sources_are_pinned_by_position() {
        let revisions = Revisions::of(&json!({"revisions": ["abc", "1.2.3"]})).unwrap();
        assert_eq!(
            revisions.flags().unwrap(),
            " --revisions abc --source-positions 1 --revisions 1.2.3 --source-positions 2"
        );
        let mut body = json!({});
        revisions.set_in_request(&mut body);
        assert_eq!(
            body,
            json!({"revisions": ["abc", "1.2.3"], "sourcePositions": [1, 2]})
        );
    }

    #[test]
    fn a_branch_is_not_a_fixed_target() {
        let app = |target: &str| json!({"spec": {"source": {"targetRevision": target}}});
        let revisions = Revisions::Single("1.2.3".into());
        assert!(revisions.are_targets_of(&app("1.2.3")));
        assert!(!revisions.are_targets_of(&app("1.2.*")));
        assert_eq!(Revisions::of(&json!({"revision": ""})), None);
    }
}
