//! `redbutton fix`, run against a dump and a temporary Git repository.

pub mod admission;
pub mod ansible;
mod charts;
mod choices;
mod command;
mod deployed;
mod derived;
mod driver_tag;
mod edits;
mod exact;
mod findings;
mod fuse;
mod given;
mod guard;
pub mod lab;
pub mod overlays;
mod policy_charts;
mod printed;
mod repairs;
pub mod repository;
mod scc;
mod settled;
mod storage_class;
mod unapplied;
mod values;
