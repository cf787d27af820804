//! Diagnosis rules and runbooks.

mod consistency;
pub mod faults;
mod golden;
pub mod healthy_logs;
mod incidents;
mod noise;
mod real_controllers;
mod safe_runbooks;
mod signals;
