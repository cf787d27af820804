//! Keys that users bring from their shell and from k9s.

mod k9s;
mod suspend;
