//! Decodes kinds that are only served as JSON: Argo CD, KubeVirt, CDI and all kinds without a
//! dedicated struct.

mod argocd;
mod generic;
mod json;
mod kubevirt;

pub(crate) use json::Json;
