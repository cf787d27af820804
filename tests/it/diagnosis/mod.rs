//! Diagnosis rules and runbooks.

mod consistency;
pub mod faults;
mod golden;
mod incidents;
mod real_controllers;
mod safe_runbooks;
mod signals;
