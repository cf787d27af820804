//! The rules of the check of a push, which need no I/O. The rest of `check` renders the manifests, asks the
//! server, and calls these.

pub(crate) mod acme;
pub(crate) mod applications;
pub(crate) mod capacity;
pub(crate) mod dangling;
pub(crate) mod defaults;
pub(crate) mod features;
pub(crate) mod future;
pub(crate) mod grants;
pub(crate) mod losses;
pub(crate) mod manifests;
pub(crate) mod no_effect;
pub(crate) mod references;
mod result;
pub(crate) mod returning_pvc;
pub(crate) mod router;
mod schema;
pub(crate) mod secrets;
mod sync;
pub(crate) mod types;
pub(crate) mod validation;
pub(crate) mod waves;

pub(crate) use self::{
    result::{CheckKind, ObjectResult, Severity},
    schema::ApiSchemas,
    sync::{Changed, Syncs},
};
