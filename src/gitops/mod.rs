//! Finds the source of a live object in a local Git checkout, and turns edits into a patch. It never
//! changes the checkout.

mod patch;

pub(crate) use patch::{FileChange, Location, Patch, PatchCheck};
