//! The overview, for `report` and for the MCP server.

pub(crate) mod collect;
pub(crate) mod print;
mod upgrades;
