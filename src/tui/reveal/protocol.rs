//! Requests about the keys of a Secret, and their replies.

use crate::{
    domain::ObjectRef,
    gate::{
        Authorized,
        reveal::{Reveal, Revealed, SecretKeys},
    },
};

/// A read of a Secret.
pub(crate) enum RevealRequest {
    Keys(ObjectRef),
    /// Reads a value in the name of this user.
    Value(Box<Authorized<Reveal>>, String),
}

/// The result of a [`RevealRequest`].
pub(crate) enum RevealReply {
    Keys(Box<SecretKeys>),
    Value(Revealed),
    Failed(String),
}
