//! The source of an object, in its checkout.

mod find;
mod open;

pub(super) use open::{Origin, open, open_in, tool_for};
