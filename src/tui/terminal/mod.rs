//! Terminal input and output, and the event loop.

mod background;
mod escape_sequence;
pub(super) mod event_loop;
mod input;
