//! The objects of a dump as they were written, for what the inventory does not keep.

use std::path::Path;

use super::{DumpError, extension, files, text, yaml};
use crate::sources::kube::each_manifest;

/// Shows every object of some kinds in a dump: its kind and its text in JSON. What cannot be read is passed
/// over: [`super::read`] names it.
///
/// # Errors
/// When the path itself cannot be opened.
pub fn manifests(
    path: &Path,
    kinds: &[&str],
    take: &mut dyn FnMut(&str, &str),
) -> Result<(), DumpError> {
    let mut take = |kind: &str, text: &str| {
        if kinds.contains(&kind) {
            take(kind, text);
        }
    };
    files::each(
        path,
        &mut Shower {
            kinds,
            take: &mut take,
        },
    )
}

struct Shower<'a> {
    kinds: &'a [&'a str],
    take: &'a mut dyn FnMut(&str, &str),
}

impl files::Takes for Shower<'_> {
    fn file(&mut self, name: &str, body: Vec<u8>) {
        let body = text::plain(&body);
        let Ok(text) = str::from_utf8(&body) else {
            return;
        };
        // most files of a large dump are of other kinds
        if !self.kinds.iter().any(|kind| text.contains(kind)) {
            return;
        }
        match extension(name) {
            "json" => {
                each_manifest(text, self.take).ok();
            }
            "yaml" | "yml" => {
                for document in yaml::documents(text).unwrap_or_default() {
                    each_manifest(&document, self.take).ok();
                }
            }
            _ => {}
        }
    }

    fn skip(&mut self, _: &str, _: String) {}
}
