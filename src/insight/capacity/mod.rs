//! Capacity per blade and cluster: what is there, asked for, bounded and used.

mod blade;
mod disks;
mod drain;
mod namespaces;
mod place;
mod storage;
mod weigh;
mod what_if;
mod wish;

pub use super::Level;
pub use blade::{Blade, Cluster, Share, blade, blades, cluster};
pub use drain::{Loss, Stranded, elsewhere, is_small, lose, lose_at_best, losses};
pub use namespaces::{NamespaceUse, namespaces};
pub use storage::{ClassUse, classes, unprotected};
pub use what_if::{Answer, Landing, Reason, what_if, with_reserve};
pub use wish::{Footprint, GRAMMAR, Wish, sizes};
