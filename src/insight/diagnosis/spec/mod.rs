//! Reads addresses and ports from the specs of pods and Services. Independent of any diagnosis.

pub(crate) mod addresses;
pub(crate) mod endpoints;
pub(crate) mod mounts;
pub(crate) mod ports;
