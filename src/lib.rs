//! `redbutton`: a terminal console for SREs who run Kubernetes or OpenShift, Argo CD, KubeVirt and
//! Proxmox VE.
//!
//! A program can ask a [`Cluster`] what is wrong with it, and why:
//!
//! ```no_run
//! # async fn example() -> Result<(), redbutton::Error> {
//! let mut cluster = redbutton::Cluster::connect(None, None).await?;
//! for incident in cluster.incidents().await {
//!     println!("{}", incident.title.escape_debug());
//!     let diagnosis = cluster.diagnose(&incident.subject).await;
//!     for cause in diagnosis.iter().flat_map(|diagnosis| &diagnosis.causes) {
//!         println!("  {}: {}", cause.certainty(), cause.title.escape_debug());
//!     }
//! }
//! for line in cluster.not_read() {
//!     println!("not checked: {}", line.escape_debug());
//! }
//! # Ok(())
//! # }
//! ```
//!
//! Texts come from the cluster and may contain control characters: escape them before display.
//!
//! The modules that implement the console are hidden here. ARCHITECTURE.md describes them.
// `pub` marks the released API.
#![warn(unreachable_pub)]
// Tests fail by panicking. Outside tests, all three lints are denied.
#![cfg_attr(test, allow(clippy::unwrap_used, clippy::expect_used, clippy::panic))]
// A test build also sees the dev-dependencies, which tests/architecture.rs checks.
#![cfg_attr(not(test), warn(unused_crate_dependencies))]

// It only selects the Kubernetes version that `kube` is built for.
use k8s_openapi as _;
// Only the binary uses it.
use mimalloc as _;
// They only select features, as Cargo.toml explains.
use {bit_vec as _, getrandom as _, once_cell as _};

#[cfg_attr(doc, doc(hidden))]
pub mod cli;
mod cluster;
#[cfg_attr(doc, doc(hidden))]
pub mod config;
mod console;
#[cfg_attr(doc, doc(hidden))]
pub mod domain;
mod fix;
mod gitops;
#[cfg_attr(doc, doc(hidden))]
pub mod insight;
#[cfg_attr(doc, doc(hidden))]
pub mod inventory;
#[cfg_attr(doc, doc(hidden))]
pub mod journal;
#[cfg_attr(doc, doc(hidden))]
pub mod lab;
mod mask;
mod par_map;
mod push_check;
#[cfg_attr(doc, doc(hidden))]
pub mod redbutton;
#[cfg_attr(doc, doc(hidden))]
pub mod runtime;
#[cfg_attr(doc, doc(hidden))]
pub mod sources;
#[cfg(test)]
mod tests;
mod text;
mod text_file;
#[cfg_attr(doc, doc(hidden))]
pub mod tui;
#[cfg_attr(doc, doc(hidden))]
pub mod workflows;
mod yaml;

pub use cluster::{Cluster, Error};
#[doc(inline)]
pub use {
    domain::{Key, ObjectRef},
    insight::{
        diagnosis::{Cause, Check, CheckResult, Diagnosis, Evidence, Fix, Origin, Via},
        incidents::{Consequence, Incident, Severity},
    },
};
