//! The released API of `insight` that the program does not use.

pub(crate) mod advise;
pub(crate) mod backup;
pub(crate) mod capacity;
pub(crate) mod diagnosis;
pub(crate) mod incidents;
pub(crate) mod policy;
pub(crate) mod root;
