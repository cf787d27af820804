//! Finds the source of a live object in a local Git checkout, and turns edits into a patch. It never
//! changes the checkout.
//!
//! | Folder | Job |
//! |---|---|
//! | `repository` | A checkout, its versions, and drafts of its files |
//! | `source` | What every source of manifests has in common |
//! | `manifests`, `kustomize`, `helm`, `charts`, `cache` | Render and edit each type of source |
//! | `outline` | Lists the objects and Applications of a checkout, without running kustomize or Helm |
//! | `origin` | Finds the source that renders an object |
//! | `patch` | Writes each edit to a draft, and verifies what is rendered before and after |
//! | `comparison` | Compares two versions of a repository, for a push or for its history |
//! | `deployed`, `survey`, `hydrate` | Read a directory for the policy checks and for `new` |
//! | `ansible` | Finds the inventory entry and the playbooks of a guest |

pub(crate) mod ansible;
mod cache;
mod charts;
pub(crate) mod comparison;
mod deployed;
mod error;
mod helm;
mod hydrate;
mod kustomize;
mod manifests;
mod origin;
mod outline;
mod patch;
pub(crate) mod repository;
mod source;
mod survey;
#[cfg(test)]
mod tests;

pub(crate) use cache::{BuildCache, without_schemas};
pub(crate) use charts::{CacheMode, ChartCache};
pub(crate) use deployed::{DeployedDirectory, Rendered, Unrendered};
pub(crate) use error::SourceError;
pub(crate) use hydrate::{HelmError, run_helm};
pub(crate) use kustomize::{ListedObject, is_file as is_kustomization, list_objects};
pub(crate) use patch::build::{deployed_manifest, locate, patch};
pub(crate) use patch::compare::{is_empty, merge_key};
pub(crate) use patch::diff::{diff_of, inspect};
pub(crate) use patch::manifest_file::ManifestFile;
pub(crate) use patch::whole_file::WholeFile;
pub(crate) use patch::{FileChange, Location, Patch, PatchCheck};
pub(crate) use repository::budget::ReadBudget;
pub(crate) use repository::checkout::Checkout;
pub(crate) use repository::checkouts::Checkouts;
pub(crate) use repository::git::GitError;
pub(crate) use source::application::{Plugin, PluginTool};
pub(crate) use source::defects::{Defect, header_defect, mistyped_in};
pub(crate) use source::rendering::{Build, BuildOption};
pub(crate) use source::target::Target;
pub(crate) use source::tool::CheckRun;
pub(crate) use source::versions::local_version;
pub(crate) use survey::{Addition, Reach, Survey, survey};

pub(crate) use crate::text::git_url::{same_repository, without_credentials};
