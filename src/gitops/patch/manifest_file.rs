//! The result of looking for the file that defines a live object.

use crate::{domain::ObjectRef, gitops::Location};

/// The file of an object, or the reason why it has none here.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ManifestFile {
    /// The object that is written in Git: the one asked for, or its controller.
    pub object: ObjectRef,
    /// The Application that deploys it.
    pub app: Option<ObjectRef>,
    pub location: Option<Location>,
    /// Sentences that say who manages the object, and why there is no location.
    pub explanation: Vec<String>,
}
