//! Connects the gate to the servers: reads what the plan of a change needs, and selects the client that
//! writes it.

pub(crate) mod cleared;
pub(crate) mod git_way;
pub(crate) mod replan;
pub(crate) mod requests;
pub(crate) mod unwatched;
pub(crate) mod writer;
