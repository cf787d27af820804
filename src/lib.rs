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
// `pub` marks what the API or `internal` exports.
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

mod assistant;
mod changes;
mod check;
mod cli;
mod cluster;
mod config;
mod console;
mod context;
mod domain;
mod file_error;
mod fix;
mod gate;
mod gitops;
mod insight;
#[doc(hidden)]
pub mod internal;
mod inventory;
mod investigation;
mod journal;
mod lab;
mod mask;
mod new;
mod output;
mod par_map;
mod snapshot;
mod sources;
mod stores;
#[cfg(test)]
mod tests;
mod text;
mod text_file;
mod tui;
mod yaml;

pub use cluster::{Cluster, Error};
pub use config::ProfileError;
pub use domain::{Key, LogKey, ObjectRef, Shared};
pub use insight::{
    diagnosis::{
        Cause, Check, CheckResult, Diagnosis, Evidence, Fix, LogContext, Origin, RunbookError, Via,
    },
    incidents::{Consequence, Incident, Severity},
};
pub use sources::{dump::DumpError, kube::ConnectError};
