//! Capacity per node and for the cluster: allocatable resources, requests, limits and usage.

mod amount;
mod answer;
mod boot;
mod disks;
mod drain;
pub(crate) mod forecast;
mod limits;
mod loss;
mod namespaces;
mod node;
mod not_modelled;
mod overview;
mod request;
pub(crate) mod scheduler;
mod storage;
mod utilization;
mod what_if;

pub use super::Level;
pub use answer::{Answer, Placement, Reason};
pub(crate) use boot::boot_refusal;
pub use drain::is_small;
pub(crate) use drain::{loss_forecasts, scan_losses};
pub use forecast::Forecast;
pub(crate) use forecast::{PodPlacement, Verdict};
pub use loss::{Loss, LossOutcome, Stranded};
pub use namespaces::{NamespaceUse, namespaces};
pub use node::{Cluster, NodeCapacity, PodCount, Share, cluster, nodes, of_node};
pub(crate) use node::{PODS_LOADING, uncounted_pods};
pub(crate) use not_modelled::NOT_MODELLED;
pub(crate) use overview::CapacityOverview;
pub use request::{Footprint, GRAMMAR, WorkloadRequest, sizes};
pub(crate) use scheduler::is_hotplug_pod;
pub use storage::{ClassUse, classes};
pub(crate) use utilization::{Compute, Utilization, format_share};
pub use what_if::{what_if, with_reserve};
