//! Database clients, classified by the statements they run.

mod mongo;
mod redis;

pub(in crate::gate::command) use mongo::mongo;
pub(in crate::gate::command) use redis::redis;
