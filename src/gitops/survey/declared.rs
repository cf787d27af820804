//! Lists the objects that a directory declares.

use std::{collections::BTreeSet, path::Path};

use super::{certificates, files, placement};
use crate::{
    domain::{
        CompactSort, Declared, Documents,
        repo_path::{inside, relative},
    },
    gitops::Checkout,
};

/// What a directory declares.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    pub objects: Vec<Declared>,
    /// The files of the whole checkout.
    pub files: Documents,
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
    let checkout = Checkout::open(&directory).ok();
    let is_checkout = checkout.is_some();
    let top = checkout.unwrap_or_else(|| Checkout::at(&directory));
    let below = directory.strip_prefix(top.root()).ok();
    let below = below.and_then(Path::to_str).unwrap_or_default();
    let mut read = files::read(top.root(), is_checkout);
    read.unread.compact_sort();
    let unread = read.unread.iter().filter_map(|file| inside(below, file));
    let certificates = certificates::for_sealing(&top, &read.documents);
    Survey {
        sealing_certificates: certificates
            .iter()
            .map(|file| relative(below, file))
            .collect(),
        objects: placement::place(&read.documents, below),
        unread: unread.map(str::to_owned).collect(),
        files: read.documents,
        is_partial: read.is_partial,
        top: Some(top),
    }
}

/// Like [`survey`], for the wanted ones among all `paths` of a repository.
pub(in crate::gitops) fn declared_in(
    checkout: &Checkout,
    paths: &BTreeSet<String>,
    is_wanted: &dyn Fn(&str) -> bool,
) -> Vec<Declared> {
    placement::place(&files::parse(checkout, paths, is_wanted).documents, "")
}
