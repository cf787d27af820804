//! The rules of the check of a push, which need no I/O. The rest of `check` renders the manifests, asks the
//! server, and calls these.

pub(crate) mod capacity;
pub(crate) mod defaults;
pub(crate) mod features;
pub(crate) mod future;
pub(crate) mod losses;
pub(crate) mod manifests;
pub(crate) mod references;
mod result;
pub(crate) mod returning_pvc;
mod schema;
pub(crate) mod secrets;
mod sync;

pub(crate) use self::{
    result::{CheckKind, ObjectResult, Severity},
    schema::ApiSchemas,
    sync::{Changed, Syncs},
};
