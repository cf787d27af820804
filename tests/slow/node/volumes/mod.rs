//! Real files in volumes that are really deleted with their PVCs, unless they are kept.

mod any_write;
mod observer;
mod predictions;
mod rebind;
mod rescue;
mod sequence;
pub mod stage;
mod tenant;
pub mod user;
