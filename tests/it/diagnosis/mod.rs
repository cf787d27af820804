//! Diagnosis rules and runbooks.

mod consistency;
mod faults;
mod golden;
mod incidents;
mod real_controllers;
mod safe_runbooks;
mod signals;
mod steps;
