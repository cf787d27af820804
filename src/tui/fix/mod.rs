//! The fix screen: a patch for an incident or a policy finding, followed from the commit to the end
//! of the problem.

pub(super) mod checkout;
pub(super) mod diff;
pub(super) mod keys;
pub(super) mod lookup;
pub(super) mod protocol;
pub(super) mod requested;
pub(super) mod state;
mod steps;
#[cfg(test)]
mod tests;
pub(super) mod update;
pub(super) mod value;
pub(super) mod view;
mod watch;
