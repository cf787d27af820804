//! Database clients, classified by the statements they run.

mod mongo;
mod redis;
mod sql;

pub(in crate::redbutton::command) use mongo::mongo;
pub(in crate::redbutton::command) use redis::redis;
pub(in crate::redbutton::command) use sql::sql;
