//! Database clients, classified by the statements they run.

mod mongo;
mod redis;

pub(in crate::redbutton::command) use mongo::mongo;
pub(in crate::redbutton::command) use redis::redis;
