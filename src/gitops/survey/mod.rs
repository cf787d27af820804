//! Lists the objects that a directory declares, and finds what new files reach.

mod certificates;
mod declared;
mod files;

mod patches;
mod placement;
mod project;
mod reach;

pub(crate) use self::{
    declared::{Survey, survey},
    reach::{Addition, Reach},
};

pub(super) use self::{
    declared::declared_in,
    files::{list as list_files, unlisted},
};
