//! Policy findings, as printed by `redbutton policy -o json`.

use serde::Serialize;

use crate::domain::{ObjectRef, Text};

/// The severity of a finding, worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Data or the cluster is at risk.
    Critical,
    /// Something will break, or is exposed.
    High,
    /// A rule is violated.
    Medium,
    /// Advice.
    Low,
}

impl Severity {
    /// All severities, worst first.
    pub const ALL: [Self; 4] = [Self::Critical, Self::High, Self::Medium, Self::Low];

    /// Returns the lowercase name.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Critical => "critical",
            Self::High => "high",
            Self::Medium => "medium",
            Self::Low => "low",
        }
    }
}

/// A violation of one rule by one object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// The id of the rule.
    pub id: Text,
    /// A short statement of the problem.
    #[serde(skip)]
    pub title: Text,
    /// The severity of this violation.
    pub severity: Severity,
    /// The object that violates the rule.
    pub object: Place,
    /// Evidence of the violation. Never contains the value of a secret.
    pub evidence: Vec<PolicyEvidence>,
    /// The rationale of the rule.
    pub why: Text,
    /// The recommended fix.
    pub fix: Fix,
    /// The Application that manages the object.
    pub owner: Owner,
    /// The suppression, if the configuration accepts this finding.
    pub suppressed: Option<Suppressed>,
}

/// An object, and one of its containers if the rule is about containers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Place {
    /// Kind.
    pub kind: Text,
    /// Namespace; empty for a cluster-scoped object.
    pub namespace: Text,
    /// Name.
    pub name: Text,
    /// Container.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub container: Option<Text>,
}

impl Place {
    /// Returns the object without the container.
    pub fn object(&self) -> ObjectRef {
        ObjectRef::new(&self.kind, &self.namespace, &self.name)
    }

    /// `kind/namespace/name`, and the container after a colon.
    pub fn short(&self) -> String {
        let object = self.object().short();
        match &self.container {
            Some(container) => format!("{object}:{container}"),
            None => object,
        }
    }
}

impl From<ObjectRef> for Place {
    fn from(object: ObjectRef) -> Self {
        Self {
            kind: object.kind,
            namespace: object.key.namespace,
            name: object.key.name,
            container: None,
        }
    }
}

/// A piece of evidence for a finding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PolicyEvidence {
    /// The field, or another object.
    #[serde(rename = "ref")]
    pub at: String,
    /// The value found there.
    pub quote: String,
}

/// The recommended fix for a finding.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Fix {
    /// The fix in one sentence.
    pub summary: Text,
    /// A patch for the manifest in Git (YAML, strategic merge).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patch: Option<String>,
}

/// The Application that manages an object, and the location of its manifests in Git.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Owner {
    /// Application.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub app: Option<Text>,
    /// Path in the Application's repository.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<Text>,
}

/// The reason and expiry of an accepted finding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Suppressed {
    /// The reason given by whoever accepted the finding.
    pub reason: String,
    /// The last day on which the suppression applies.
    pub until: String,
}

/// Rules that could not be evaluated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Unjudged {
    /// The reason, such as a missing permission to list Secrets.
    pub why: String,
    /// The ids of the rules.
    pub rules: Vec<Text>,
}
