//! Lists the objects that a directory declares, and finds what new files reach.

mod certificates;
mod declared;
mod project;
mod reach;

pub(crate) use self::{
    declared::{Survey, survey},
    reach::{Addition, Reach},
};
