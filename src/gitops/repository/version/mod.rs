//! One version of a repository, read in place. Nothing is checked out, so the cost follows the files
//! that are read, and a sparse checkout works like any other.

mod files;

pub(in crate::gitops) use files::{FileKind, VersionFiles};
