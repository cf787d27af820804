//! One module for each subcommand.

pub(super) mod actions;
pub(super) mod advise;
pub(super) mod capacity;
pub(super) mod capture;
pub(super) mod check;
pub(super) mod completions;
pub(super) mod config;
pub(super) mod diagnose;
pub(super) mod doctor;
pub(super) mod evidence;
pub(super) mod init;
pub(super) mod journal;
pub(super) mod keys;
pub(super) mod lab;
pub(super) mod mcp;
pub(super) mod new;
pub(super) mod policy;
pub(super) mod report;
pub(super) mod run;
pub(super) mod runbooks;
pub(super) mod timeline;
pub(super) mod volumes;
