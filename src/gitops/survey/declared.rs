//! Lists the objects that a directory declares.

use std::{path::Path, sync::Arc};

use super::certificates;
use crate::{
    domain::{
        CompactSort, Declared, Documents,
        repo_path::{inside, relative},
    },
    gitops::{
        Checkout,
        outline::{Files, Listing, place},
    },
};

/// What a directory declares.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    pub objects: Vec<Declared>,
    /// The files of the whole checkout.
    pub files: Arc<Documents>,
    /// The files that look like the public certificate of Sealed Secrets, from the directory.
    pub sealing_certificates: Vec<String>,
    /// Manifests that are too large, or cannot be read or parsed.
    pub unread: Vec<String>,
    /// Whether the directory has too many files to search them all.
    pub is_partial: bool,
    /// The directory's checkout, or else the directory. `None` if it cannot be opened.
    pub(super) top: Option<Checkout>,
}

/// Reads the manifests below `directory`, and those elsewhere in its checkout that they include. It
/// runs neither kustomize nor Helm.
pub(crate) fn survey(directory: &Path) -> Survey {
    let Ok(directory) = directory.canonicalize() else {
        return Survey::default();
    };
    let top = Checkout::open(&directory).unwrap_or_else(|_| Checkout::at(&directory));
    let below = directory.strip_prefix(top.root()).ok();
    let below = below.and_then(Path::to_str).unwrap_or_default();
    let listing = Listing::of(top.root());
    let mut read = Files::parse(&top, &listing.paths, &|_| true);
    read.unread.compact_sort();
    let unread = read.unread.iter().filter_map(|file| inside(below, file));
    let files = Arc::new(read.documents);
    let certificates = certificates::for_sealing(&top, &files);
    Survey {
        sealing_certificates: certificates
            .iter()
            .map(|file| relative(below, file))
            .collect(),
        objects: place(&files, below),
        unread: unread.map(str::to_owned).collect(),
        files,
        is_partial: listing.is_partial,
        top: Some(top),
    }
}
