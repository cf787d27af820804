//! Work of several steps that the subcommands and the console share, such as diagnosing in rounds or
//! asking a model. It may read a checkout through `fix` and `push_check`.

pub(crate) mod assistant;
pub(crate) mod evidence;
pub(crate) mod git_way;
pub(crate) mod investigate;
pub(crate) mod policy;
pub mod replan;
pub(crate) mod unwatched;
