//! The parts of the check of a push that need no I/O. `push_check` renders the manifests, asks the
//! server, and calls these.

mod argocd_version;
pub(crate) mod capacity;
pub(crate) mod defaults;
pub(crate) mod future;
pub(crate) mod losses;
pub(crate) mod manifests;
pub(crate) mod references;
mod repair;
mod result;
pub(crate) mod returning_pvc;
mod schema;
pub(crate) mod secrets;
mod sync;

pub(crate) use self::{
    argocd_version::is_recent_argocd,
    result::{CheckKind, ObjectResult, Severity, label},
    schema::ApiSchemas,
    sync::{AppSync, Changed, Syncs},
};

pub(crate) use repair::Repair;
