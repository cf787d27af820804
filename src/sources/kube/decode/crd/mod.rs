//! Kinds that come as JSON only: Argo CD, KubeVirt, CDI, and everything without a struct.

mod argocd;
mod generic;
mod json;
mod kubevirt;

pub(crate) use json::Json;
