//! Rules for single tools, such as curl, tar and database clients.

pub(super) mod db;
pub(super) mod http;
pub(super) mod misc;
pub(super) mod network;
pub(super) mod python;
pub(super) mod read_mostly;
pub(super) mod storage;
pub(super) mod tar;
