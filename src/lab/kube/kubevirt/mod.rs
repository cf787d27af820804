//! virt-api: KubeVirt's subresources and its admission webhooks.

mod admission;
mod subresources;

pub(super) use admission::{admit, intercept_eviction};
pub(super) use subresources::{GROUP, SUBRESOURCES, handle};
