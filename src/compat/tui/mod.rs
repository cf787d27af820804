//! The released API of `tui` that the program does not use.

mod adapter;
mod convert;
pub(crate) mod deprecated;
mod protocol;

pub use adapter::{run, update, view};
pub use protocol::{Effect, Msg};
