//! Classifies typed commands before they run.
//!
//! [`lex`] splits a line into simple commands. [`judge_line`] strips the wrappers from each
//! (`sudo`, `timeout`, `ssh HOST`, `sh -c`, …) and looks its tool up in the catalog
//! (`assets/commands`). A command that cannot be understood needs a confirmation. A destructive
//! verb or flag stays destructive inside any wrapper.

mod arguments;
mod assess;
mod catalog;
mod change;
mod classify;
mod cleared;
mod kubeconfig;
mod learn;
mod lexer;
mod normalize;
mod pipeline;
mod playbook;
mod port_forward;
mod profile_rules;
mod terminal;
mod to_plan;
mod tools;
mod verdict;
mod words;

pub(crate) use super::authorization::needs::Needs;
pub(crate) use assess::Assessment;
pub(crate) use catalog::is_kubectl;
pub(crate) use catalog::terminal::TerminalUse;
pub(crate) use change::TypedCommand;
pub use classify::{judge_line, judge_words};
pub(crate) use cleared::ClearedCommand;
pub(crate) use cleared::{is_asked, runs_freely};
pub(crate) use kubeconfig::{KubeconfigChange, kubeconfig_changes};
pub(crate) use learn::learnable;
pub use lexer::lex;
pub(crate) use lexer::{Line, Simple, Word};
pub(crate) use normalize::program_words;
pub(crate) use pipeline::pipeline;
pub(crate) use playbook::{ANSIBLE_PLAYBOOK, PlaybookCommand};
pub(crate) use port_forward::PortForward;
pub(crate) use profile_rules::{BrokenRule, broken_rules};
pub(crate) use terminal::{
    forced_terminal_use, guard_shell, judge_inspection, judge_shell, terminal_use,
};
pub(super) use to_plan::is_drain;

pub(crate) use to_plan::edited_object;
pub use to_plan::plan_command;
pub use verdict::Verdict;
pub(crate) use verdict::{Classification, Part};

/// Whether a tool is in the catalog.
pub(crate) fn is_known_tool(name: &str) -> bool {
    catalog::find_tool(name).is_some() || catalog::terminal::terminal_rules(name).next().is_some()
}
