//! The real Argo CD judges what the check says of a push, and the patch that follows a broken one.

mod fates;
mod hook;
mod installation;
mod kubelet;
mod live_fields;
mod model;
mod patches;
mod repairs;
mod sequences;
mod shop;
mod site;
