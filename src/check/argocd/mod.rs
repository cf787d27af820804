//! What depends on how the Argo CD of an Application is installed.

pub(super) mod installation;
mod permissions;
pub(super) mod tools;
mod tracked;
