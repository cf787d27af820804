//! The edit key: opens an object's file in its Git checkout, or says why that is not possible.

pub(super) mod protocol;
mod report;
pub(super) mod update;
pub(super) mod view;
