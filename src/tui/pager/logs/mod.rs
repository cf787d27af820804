//! Logs of pods and of Proxmox VE tasks. The logs of several containers are merged by time.

pub(crate) mod command;
mod cursor;
mod failure;
mod lifecycle;
mod marks;
mod open;
pub(super) mod pods;
pub(super) mod range;
mod reads;
mod stream;
mod target;
mod task;
#[cfg(test)]
mod tests;

pub(crate) use failure::LogFailure;
pub(crate) use open::{has_log, logs, selection_has_log, task_log};
pub(crate) use reads::{LogRequest, logs_shown, on_end, on_part, restart_log, sync};
pub(crate) use stream::{LOG_TAIL, LogStart};
pub(crate) use task::{is_task, task_title};
