//! Capacity per node and for the cluster: allocatable resources, requests, limits and usage.

mod blade;
mod disks;
mod drain;
mod forecast;
mod namespaces;
mod scheduler;
mod storage;
mod unchecked;
mod weigh;
mod what_if;
mod wish;

pub use super::Level;
pub use blade::{Blade, Cluster, Share, blade, blades, cluster};
pub use drain::{Loss, Stranded, elsewhere, is_small, lose, lose_at_best, losses};
pub(crate) use drain::{loss_forecasts, survey_losses};
pub(crate) use forecast::{Forecast, Placement, Verdict, migrates};
pub use namespaces::{NamespaceUse, namespaces};
pub(crate) use scheduler::is_hotplug_pod;
pub use storage::{ClassUse, classes, unprotected};
pub(crate) use unchecked::NOT_MODELLED;
pub use what_if::{Answer, Landing, Reason, what_if, with_reserve};
pub use wish::{Footprint, GRAMMAR, Wish, sizes};
