//! Reads the raw manifests of a dump, for fields that the inventory does not keep.

use std::path::Path;

use super::{
    contents,
    files::{self, DumpError, DumpProgress, Skipped},
    origin::{Naming, Origin},
    parts::{self, Form, Part},
    text,
};
use crate::{domain::LogKey, sources::kube::each_manifest};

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
    // Most of the YAML of a large dump contains other kinds, and converting it takes time.
    let may_match = |part: &Part<'_>| {
        part.form != Form::Yaml || kinds.iter().any(|kind| part.text.contains(kind))
    };
    each_text(path, &mut |origin, text| {
        for part in parts::split(text).filter(may_match) {
            for document in contents::documents(origin, &part).unwrap_or_default().json {
                each_manifest(&document, &mut visit_matching).ok();
            }
        }
        Vec::new()
    })
    .map(drop)
}

/// Calls `visit` with the name and the text of every file of a dump that may hold objects. The text
/// is as written if the file is plain JSON or YAML, and otherwise has only the file's documents.
/// Returns what could not be read.
///
/// # Errors
/// When the path itself cannot be opened.
pub(crate) fn texts(
    path: &Path,
    visit: &mut dyn FnMut(&str, &str),
) -> Result<Vec<Skipped>, DumpError> {
    each_text(path, &mut |origin, text| {
        let mut json = Vec::new();
        let mut problems = Vec::new();
        if is_plain(origin, text) {
            visit(&origin.name, text);
            return problems;
        }
        for part in parts::split(text) {
            match contents::documents(origin, &part) {
                Ok(read) => {
                    let mut objects = read.json;
                    objects.retain(|document| document.contains("\"metadata\""));
                    json.extend(objects);
                    problems.extend(read.problems);
                }
                Err(err) if contents::mentions_objects(part.text) => problems.push(err.to_string()),
                Err(_) => {}
            }
        }
        if json.is_empty() && problems.is_empty() {
            visit(&origin.name, text)
        } else {
            visit(&origin.name, &json.join("\n---\n"))
        }
        problems
    })
}

/// Whether a file is a template, or manifests with nothing but comments around them.
fn is_plain(origin: &Origin, text: &str) -> bool {
    let is_comment = |line: &str| line.trim().is_empty() || line.trim_start().starts_with('#');
    let is_code = |part: &Part<'_>| part.form != Form::Text || !part.text.lines().all(is_comment);
    let mut parts = parts::split(text).filter(is_code);
    let is_manifests = parts.next().is_some_and(|part| {
        let is_array = part.text.starts_with('[') || part.text.starts_with("- ");
        part.form != Form::Text && !is_array && part.text.contains("apiVersion")
    });
    let is_template = origin.naming() == Naming::Data && text.contains("{{");
    is_template || (is_manifests && parts.next().is_none())
}

/// Receives a file and returns the reasons why parts of it cannot be read.
type Visit<'a> = &'a mut dyn FnMut(&Origin, &str) -> Vec<String>;

fn each_text(path: &Path, visit: Visit<'_>) -> Result<Vec<Skipped>, DumpError> {
    let skipped = Vec::new();
    let mut visitor = TextVisitor { visit, skipped };
    files::read_all(path, &DumpProgress::default(), &mut visitor)?;
    Ok(visitor.skipped)
}

struct TextVisitor<'a> {
    visit: Visit<'a>,
    skipped: Vec<Skipped>,
}

impl files::FileSink for TextVisitor<'_> {
    fn file(&mut self, origin: Origin, body: Vec<u8>) {
        let decoded = text::decode(&body);
        if let Some(error) = decoded.error
            && contents::mentions_objects(&decoded.text)
        {
            self.skip(&origin.name, error.to_string());
        }
        for reason in (self.visit)(&origin, &decoded.text) {
            self.skip(&origin.name, reason);
        }
    }

    fn log(&mut self, _: LogKey, _: &[u8]) {}

    fn skip(&mut self, file: &str, why: String) {
        let file = file.into();
        self.skipped.push(Skipped { file, why });
    }
}
