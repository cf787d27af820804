//! The capacity screen: the review, the nodes, the effect of losing each, the storage and the namespaces.

pub(super) mod keys;
mod lines;
pub(super) mod refresh;
pub(super) mod report;
mod review;
mod section;
pub(super) mod state;
pub(super) mod view;
