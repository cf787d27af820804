//! Advice from decision trees. Questions, answers and results are data (`assets/decisions`).
//! Questions are answered automatically where the cluster's state allows.

mod facts;
mod manifest;
mod placeholders;
mod tree;
mod workload;

pub(crate) use facts::{Known, Verdict, judged, known, verdict};
pub(crate) use facts::{class_trait, image_matches};
pub(crate) use manifest::scalar;
pub(crate) use manifest::{Place, fill};
pub(crate) use placeholders::{CLUSTER_ISSUER, class_with, domain, fast_nodes};
pub(crate) use placeholders::{Target, places};
pub(crate) use tree::{Outcome, Question, Tree, TreeError, TreePosition, walk};
pub(crate) use workload::{EXAMPLE_IMAGE, new_workload};

/// The decision tree for storage.
pub(crate) const STORAGE: &str = include_str!("../../../assets/decisions/storage.toml");

/// The bundled decision trees, by topic.
pub(crate) const BUNDLED: [(&str, &str); 3] = [
    ("storage", STORAGE),
    (
        "scheduling",
        include_str!("../../../assets/decisions/scheduling.toml"),
    ),
    (
        "ingress",
        include_str!("../../../assets/decisions/ingress.toml"),
    ),
];
