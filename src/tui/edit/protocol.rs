//! The requests of an edit, and their replies.

use crate::{
    domain::ObjectRef,
    gate::git::{AllowedEdit, EditOutcome},
    gitops::ManifestFile,
    inventory::Inventory,
};

pub(crate) enum EditRequest {
    /// Find the file of an object.
    Find(Box<Inventory>, ObjectRef),
    /// Open a file in the editor, in the name of a user.
    Open(Box<AllowedEdit>, String),
}

pub(crate) enum EditReply {
    Found(Box<ManifestFile>),
    /// The editor has ended.
    Closed(EditOutcome),
    /// The reason why the request was not carried out.
    Failed(String),
}
