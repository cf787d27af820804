//! Kubernetes and KubeVirt objects.

pub(super) mod api_kind;
pub(super) mod cluster;
pub(super) mod condition;
pub(super) mod config_data;
pub(super) mod custom;
pub(super) mod event;
pub(super) mod kind;
pub(super) mod kind_name;
mod label_selector;
pub(super) mod labels;
pub(super) mod meta;
pub(super) mod network;
pub(super) mod node;
mod placement;
pub(super) mod pod;
pub(super) mod podspec;
mod resolve_kind;
pub(super) mod storage;
pub(super) mod usage;
pub(super) mod vm;
pub(super) mod workload;
