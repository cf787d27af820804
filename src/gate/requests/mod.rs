//! Requests for a change from another process, such as the MCP server.
//!
//! A request only asks. It travels over a Unix socket to a running console, where it waits until the
//! user takes it through the same plan, glass and confirmation as any other change. No message of the
//! protocol confirms anything.

mod client;
mod directory;
mod listener;
mod model;
mod resolve;
mod ticket;
mod wire;

pub(crate) use client::send;
pub(crate) use listener::Listener;
pub(crate) use model::{ChangeRequest, Origin, RequestOutcome, RequestedChange, Submission};
pub(crate) use resolve::{RequestedFix, ResolvedChange, Resolver};
pub(crate) use ticket::{Arrival, Ticket};
