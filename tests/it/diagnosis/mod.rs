//! Diagnosis rules and runbooks.

mod faults;
mod golden;
mod incidents;
mod real_controllers;
mod signals;
