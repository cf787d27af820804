//! Changes that another program has requested. They wait in a list until the user opens one, which
//! then passes the same dialogs as the user's own changes.

mod arrival;
mod lifecycle;
pub(super) mod list;
pub(super) mod state;
pub(super) mod view;

pub(super) use arrival::on_arrival;
pub(super) use lifecycle::{claim, claim_fix, observe, settle};
