//! Argo CD Applications.

pub(super) mod app;
pub(super) mod detail;
pub(super) mod operation;
