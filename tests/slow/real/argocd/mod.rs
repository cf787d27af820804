//! The Red Button against a real Argo CD with local Git repositories.

mod actions;
mod app;
mod charts;
mod check;
mod commits;
mod console;
mod fix;
mod guard;
mod init;
mod missed_requests;
mod new;
mod observer;
mod push;
mod pushes;
pub mod server;
mod setup;
mod storage_class;
mod user;
