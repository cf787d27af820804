//! Terminal input and output, and the event loop.

mod announce;
mod background;
mod dispatch;
mod display;
mod escape_sequence;
pub(super) mod event_loop;
mod foreground;
pub(super) mod handover;
mod input;
mod lend;
mod modes;
mod signals;
pub(super) mod suspend;
