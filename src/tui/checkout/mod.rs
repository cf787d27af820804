//! The user's checkouts: their state, and the keys that pull and push.

pub(super) mod protocol;
pub(super) mod update;
