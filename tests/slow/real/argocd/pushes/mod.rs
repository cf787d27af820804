//! The real Argo CD judges what the check says of a push.

mod fates;
mod hook;
mod model;
mod sequences;
mod site;
