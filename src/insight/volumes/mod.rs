//! The data in volumes: its backups, whether it outlives its PVC, and the path to its storage.

pub(crate) mod backup;
pub(crate) mod expansion;
pub(crate) mod fs_group;
pub(crate) mod guard;
pub(crate) mod keeping;
pub(crate) mod operators;
pub(crate) mod released;
pub(crate) mod shared_data;
pub(super) mod storage_path;
pub(crate) mod terminating;
pub(crate) mod waiting;
