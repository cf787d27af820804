//! Finds the source of a live object in a local Git checkout, and turns edits into a patch. It never
//! changes the checkout.
//!
//! `origin` finds the [`source::Source`] that renders the object. `build` writes each edit to a
//! [`draft::Draft`] in memory, and `verify` compares what is rendered before and after.

pub(crate) mod ansible;
mod application;
mod blockers;
mod build;
mod cache;
mod charts;
mod checkout;
mod checkouts;
mod compare;
pub(crate) mod comparison;
mod defects;
mod deployed;
mod derived;
mod diff;
mod draft;
mod error;
pub(crate) mod git;
mod helm;
mod hydrate;
mod image;
mod kustomize;
mod manifest_file;
mod manifests;
mod normalize;
mod origin;
mod patch;
mod place;
mod rendering;

mod secret_lines;
mod source;
mod survey;
mod target;
#[cfg(test)]
mod tests;
mod tool;
mod traced;
mod verify;
mod version;

pub(crate) use application::{Plugin, PluginTool};
pub(crate) use build::{deployed_manifest, locate, patch};
pub(crate) use cache::{BuildCache, without_schemas};
pub(crate) use charts::{CacheMode, ChartCache};
pub(crate) use checkout::Checkout;
pub(crate) use checkouts::Checkouts;
pub(crate) use compare::merge_key;
pub(crate) use defects::{Defect, header_defect, mistyped_in};
pub(crate) use deployed::{Overlays, Release, Releases, Unrendered};
pub(crate) use diff::{diff_of, inspect};
pub(crate) use error::SourceError;
pub(crate) use git::GitError;
pub(crate) use hydrate::{HelmError, run_helm};
pub(crate) use manifest_file::ManifestFile;
pub(crate) use patch::{FileChange, Location, Patch, PatchCheck};
pub(crate) use rendering::{Build, BuildOption};
pub(crate) use survey::{Addition, Reach, Survey, survey};
pub(crate) use target::Target;
pub(crate) use tool::CheckRun;

pub(crate) use crate::text::git_url::{same_repository, without_credentials};
