//! The data in volumes: its backups, whether it outlives its PVC, and the path to its storage.

pub mod backup;
pub(crate) mod keeping;
pub(crate) mod operators;
pub(crate) mod released;
pub(super) mod storage_path;
pub(crate) mod terminating;
