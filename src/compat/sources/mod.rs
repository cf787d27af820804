//! The released API of `sources` that the program does not use.

pub(crate) mod kube;
pub(crate) mod proxmox;
