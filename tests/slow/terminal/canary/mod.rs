//! Secrets that are planted in every source appear in no output.
//!
//! Each test also looks for the text around a secret, so that it fails if a source is not shown.

mod ask;
mod commands;
mod console;
mod mcp;
mod sources;

use std::{fs, path::Path};

/// Every secret starts with this.
const CANARY: &str = "CANARY";
/// The same in base64.
const ENCODED: &str = "Q0FOQVJZ";

/// The lines that show a secret, each with its place.
#[derive(Default)]
struct Leaks(Vec<String>);

impl Leaks {
    fn search(&mut self, place: &str, text: &str) {
        let leaks = |line: &&str| line.contains(CANARY) || line.contains(ENCODED);
        let found = text.lines().filter(leaks);
        self.0.extend(found.map(|line| format!("{place}: {line}")));
    }

    /// Searches a file, or all files below a folder.
    fn search_files(&mut self, path: &Path) {
        if path.is_dir() {
            for entry in fs::read_dir(path).unwrap() {
                self.search_files(&entry.unwrap().path());
            }
        } else if path.extension().is_none_or(|extension| extension != "sock") {
            let text = String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned();
            self.search(&path.display().to_string(), &text);
        }
    }

    #[track_caller]
    fn assert_none(self) {
        assert!(self.0.is_empty(), "\n{}", self.0.join("\n"));
    }
}

#[track_caller]
fn assert_shows(text: &str, expected: &[&str]) {
    let missing: Vec<_> = expected.iter().filter(|it| !text.contains(**it)).collect();
    assert!(missing.is_empty(), "{missing:#?} not in:\n{text}");
}
