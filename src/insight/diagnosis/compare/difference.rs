//! One field in which two pod specs or two nodes differ.

use std::fmt;

use crate::domain::{Text, join_truncated};

/// Maximum number of differences that a sentence names.
const MAX_NAMED: usize = 4;

/// The part of a spec that a difference is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Area {
    /// A whole container.
    Container,
    Image,
    /// `command`, `args` and `workingDir`.
    Command,
    Environment,
    /// Requests and limits.
    Resources,
    /// Probes and ports.
    Network,
    /// Volumes and their mounts, or a node's CSI drivers.
    Storage,
    /// The security context and the ServiceAccount.
    Security,
    /// Node selector, affinity and tolerations.
    Placement,
    /// A property of a node.
    Node,
}

/// How a field differs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Delta {
    Added,
    Removed,
    /// Its values are too long to quote, or may be secret.
    Changed,
    /// Its value before and after. `None` is a field that is not set.
    Values(Option<String>, Option<String>),
}

/// A field that differs between what works (before) and what fails (after).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Difference {
    pub area: Area,
    /// The container that has the field, if it is not a field of the pod.
    pub container: Option<Text>,
    /// Its name, such as `memory limit` or `variable PORT`.
    pub field: String,
    pub change: Delta,
}

impl Difference {
    /// Whether it can affect a container: it is in that container, or in the pod as a whole.
    pub(crate) fn affects(&self, container: &str) -> bool {
        self.container.as_deref().is_none_or(|own| own == container)
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let field = &self.field;
        match (&self.container, self.area) {
            (Some(container), Area::Container) => write!(f, "container {container}")?,
            (Some(container), _) => write!(f, "{container}: {field}")?,
            (None, _) => f.write_str(field)?,
        }
        match &self.change {
            Delta::Added => f.write_str(" added"),
            Delta::Removed => f.write_str(" removed"),
            Delta::Changed => f.write_str(" changed"),
            Delta::Values(before, after) => {
                let [before, after] =
                    [before, after].map(|value| value.as_deref().unwrap_or("none"));
                write!(f, " {before} → {after}")
            }
        }
    }
}

/// Names the first differences, and counts the others.
pub(crate) fn summary(differences: &[Difference]) -> String {
    let all: Vec<String> = differences.iter().map(ToString::to_string).collect();
    join_truncated(&all, MAX_NAMED)
}
