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
    texts(path, &mut |name, text| {
        // Most files of a large dump contain other kinds.
        if !kinds.iter().any(|kind| text.contains(kind)) {
            return;
        }
        if extension(name) == "json" {
            each_manifest(text, &mut visit_matching).ok();
            return;
        }
        for document in yaml::documents(text).unwrap_or_default() {
            each_manifest(&document, &mut visit_matching).ok();
        }
    })
}

/// Calls `visit` with the name and the text of every JSON and YAML file in a dump.
///
/// # Errors
/// When the path itself cannot be opened.
pub(crate) fn texts(path: &Path, visit: &mut dyn FnMut(&str, &str)) -> Result<(), DumpError> {
    files::read_all(path, &mut TextVisitor(visit))
}

struct TextVisitor<'a>(&'a mut dyn FnMut(&str, &str));

impl files::FileSink for TextVisitor<'_> {
    fn file(&mut self, name: &str, body: Vec<u8>) {
        if matches!(extension(name), "json" | "yaml" | "yml")
            && let Ok(text) = str::from_utf8(&text::normalize(&body))
        {
            (self.0)(name, text);
        }
    }

    fn skip(&mut self, _: &str, _: String) {}
}
