//! Diagnosis rules and runbooks.

pub mod faults;
mod golden;
mod incidents;
mod real_controllers;
mod signals;
