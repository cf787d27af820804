//! Typed commands: what a shell line would do, judged before it runs.
//!
//! A line is taken apart into simple commands ([`lex`]) and walked through ([`walk`]); each is
//! stripped of what only wraps it (`sudo`, `timeout`, `ssh HOST`, `sh -c`, …) and held against what is
//! known of its tool (`assets/commands`). What cannot be understood is asked; a verb or flag that
//! loses something is destructive whatever surrounds it.

mod catalog;
mod classify;
mod gate;
mod learn;
mod lexer;
mod pipeline;
mod to_plan;
mod tools;
mod verdict;

pub use classify::{judge_line, judge_words};
pub use gate::{Cleared, clear, is_asked, objection, runs_freely, typed_for};
pub use learn::learnable;
pub use lexer::{Line, Redirect, Simple, Word, lex};
pub use pipeline::pipeline;
pub use to_plan::as_plan;
pub(crate) use to_plan::unplanned::{
    UNCHECKED_DATA, may_delete_unlisted_pvcs, scales_stateful_set,
};
pub use verdict::{Judgement, Part, Verdict};

/// Whether a name is that of a tool whose verbs are known.
#[must_use]
pub fn is_known_tool(name: &str) -> bool {
    catalog::tool::tool(name).is_some()
}
