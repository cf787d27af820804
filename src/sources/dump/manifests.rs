//! Reads the raw manifests of a dump, for fields that the inventory does not keep.

use std::path::Path;

use super::{
    files::{self, DumpError, extension},
    text, yaml,
};
use crate::sources::kube::each_manifest;

/// Calls `visit` with the kind and JSON text of every object of the given kinds in a dump.
/// Unreadable files are skipped silently; [`super::read`] reports them.
///
/// # Errors
/// When the path itself cannot be opened.
pub fn manifests(
    path: &Path,
    kinds: &[&str],
    visit: &mut dyn FnMut(&str, &str),
) -> Result<(), DumpError> {
    let mut visit_matching = |kind: &str, text: &str| {
        if kinds.contains(&kind) {
            visit(kind, text);
        }
    };
    files::read_all(
        path,
        &mut ManifestVisitor {
            kinds,
            visit: &mut visit_matching,
        },
    )
}

struct ManifestVisitor<'a> {
    kinds: &'a [&'a str],
    visit: &'a mut dyn FnMut(&str, &str),
}

impl files::FileSink for ManifestVisitor<'_> {
    fn file(&mut self, name: &str, body: Vec<u8>) {
        let body = text::normalize(&body);
        let Ok(text) = str::from_utf8(&body) else {
            return;
        };
        // Most files of a large dump contain other kinds.
        if !self.kinds.iter().any(|kind| text.contains(kind)) {
            return;
        }
        match extension(name) {
            "json" => {
                each_manifest(text, self.visit).ok();
            }
            "yaml" | "yml" => {
                for document in yaml::documents(text).unwrap_or_default() {
                    each_manifest(&document, self.visit).ok();
                }
            }
            _ => {}
        }
    }

    fn skip(&mut self, _: &str, _: String) {}
}
