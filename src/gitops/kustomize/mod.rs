//! Kustomizations. `kustomize build` does not say which file decides a field, so `evaluate` follows
//! the same steps and records each. The real program checks the result.

mod build;
mod charts;
mod evaluate;
mod fields;
mod file;
mod generator;
mod identities;
mod image;
mod inputs;
mod json_patch;
mod merge;
mod patches;
pub(super) mod paths;
mod references;
mod render;
mod select;
mod transformers;

pub(super) use build::build;
pub(super) use charts::inflate;
pub(crate) use evaluate::{ListedObject, list_objects};
pub(super) use evaluate::{outline, trace};
pub(crate) use file::is_file;
pub(super) use file::{file_in, is_component};
pub(super) use generator::write_data;
pub(super) use image::write_image;
pub(super) use inputs::{Inputs, notes};
pub(super) use references::{context, rename_references};
pub(super) use render::{RENDERERS, render};
