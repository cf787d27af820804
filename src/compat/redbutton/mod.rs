//! The released API of `redbutton` that the program does not use.

mod action;
pub(crate) mod command;
mod gate;
mod plan;
pub(crate) mod renamed;
mod writers;

pub use action::Action;
pub use gate::{Confirmed, Preflighted};
pub use plan::{Plan, plan, plan_part};

pub use writers::recover;
