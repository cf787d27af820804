//! Lists the objects that a directory declares, and finds what new or changed files reach.

mod declared;
mod files;
mod others;
mod patches;
mod placement;
mod project;
mod reach;

pub(crate) use self::{
    declared::{Survey, survey},
    others::{OtherSource, SourceEffect, other_sources},
    reach::{Addition, Reach},
};
