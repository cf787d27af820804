//! Log reading. `lines` splits a log and `line` classifies each kind of line once; `template` groups
//! the lines, and `recurrence` follows the repeated errors. `digest` keeps what the rules need.

mod access;
pub(crate) mod call;
pub(crate) mod catalog;
pub(crate) mod clock;
pub(crate) mod compact;
pub(crate) mod csi;
pub(crate) mod digest;
pub(crate) mod echo;
pub(crate) mod error_text;
pub(crate) mod excerpt;
pub(crate) mod fatal;
mod formats;
pub(crate) mod gist;
pub(crate) mod line;
pub(crate) mod lines;
pub(crate) mod mentions;
mod nested;
pub(crate) mod outcome;
mod phrases;
mod record;
pub(crate) mod recurrence;
pub(crate) mod retry;
pub(crate) mod template;
pub(crate) mod wording;
