//! The Red Button against a real Argo CD with local Git repositories.

mod actions;
mod app;
mod charts;
mod check;
mod commits;
mod console;
mod fix;
mod init;
mod missed_requests;
mod new;
mod observer;
mod push;
pub mod server;
mod user;
