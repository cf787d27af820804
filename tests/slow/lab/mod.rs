//! The simulated lab, compared with recordings of real servers.

mod argocd;
mod argocd_transcripts;
mod copies;
mod democratic_csi;
mod kube;
mod kubevirt;
mod monitoring;
