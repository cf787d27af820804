//! Impact of a change on a KubeVirt VM and its clients.

mod disruption;
mod drain;
mod guest;
mod placement;
mod request;

pub(super) use disruption::{of_launcher, of_vmi_deletion};
pub(super) use drain::on_node;
pub(super) use guest::of_ending;
pub(in crate::gate) use placement::HOSTNAME;
pub(in crate::gate) use request::of_request;
