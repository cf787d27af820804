//! The reasons why no files can be generated.

use crate::{new::advise::TreeError, yaml};

/// An option that is invalid or missing. It never quotes a value that may be a secret.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ScaffoldError {
    #[error("{origin}: expected {expected}")]
    Invalid {
        origin: &'static str,
        expected: &'static str,
    },
    #[error("{flag} is needed: {reason}")]
    Missing {
        flag: &'static str,
        reason: &'static str,
    },
    #[error("--size: the profile has no valid size `{size}`; it has: {known}")]
    UnknownSize { size: String, known: String },
    #[error("--env {0}: this looks like a secret, which must not be in Git; use --secret {0}")]
    SecretInEnv(String),
    #[error("{0}, but StorageClass {1} is node-local; choose another with --storage-class")]
    LocalStorage(&'static str, String),
    #[error("--mount {0}: the sidecars or the library mount there; choose another directory")]
    MountInUse(String),
    #[error("two containers would be named {0}")]
    DuplicateContainer(String),
    #[error("nothing was written: the checkout already has {}", .0.join(", "))]
    Duplicates(Vec<String>),
    #[error(
        "{0} looks like a secret, which must not be in Git; have the chart read it from a Secret"
    )]
    SecretInValues(String),
    #[error("--values {0}: expected a YAML mapping")]
    Values(String),
    #[error("the chart cannot be used: {0}")]
    Chart(&'static str),
    #[error("the storage decision tree: {0}")]
    Tree(#[from] TreeError),
    #[error("template: {0}")]
    Template(#[from] minijinja::Error),
    #[error("a template does not render as YAML: {0}")]
    Yaml(#[from] yaml::ReadError),
}
