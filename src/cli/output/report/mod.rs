//! The overview, for `report` and for the MCP server.

pub(crate) mod collect;
mod morning;
pub(crate) mod print;
mod upgrades;
