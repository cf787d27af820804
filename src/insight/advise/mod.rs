//! Advice from decision trees. Questions, answers and results are data (`assets/decisions`).
//! Questions are answered automatically where the cluster's state allows.

mod facts;
mod manifest;
mod placeholders;
mod tree;

pub use facts::{Known, Verdict, judged, known, verdict};
pub use manifest::{Place, fill};
pub use placeholders::{Target, places};
pub use tree::{Outcome, Question, Step, Tree, TreeError, walk};

/// The bundled decision trees, by topic.
pub const BUNDLED: [(&str, &str); 3] = [
    (
        "storage",
        include_str!("../../../assets/decisions/storage.toml"),
    ),
    (
        "scheduling",
        include_str!("../../../assets/decisions/scheduling.toml"),
    ),
    (
        "ingress",
        include_str!("../../../assets/decisions/ingress.toml"),
    ),
];
