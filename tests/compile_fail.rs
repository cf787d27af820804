//! Checks that a write without a confirmation fails to compile, with the intended error.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

use std::{
    path::{Path, PathBuf},
    process::Command,
};

const USES: &str = "use redbutton::{domain::Time, journal::Journal, redbutton::*};\n";

/// Returns the library that Cargo built for this test, or the newest if there are several.
fn library() -> PathBuf {
    let folder = Path::new(env!("CARGO_BIN_EXE_redbutton")).with_file_name("deps");
    let built = std::fs::read_dir(folder).unwrap().flatten();
    built
        .filter(|file| {
            let name = file.file_name().into_string().unwrap_or_default();
            name.starts_with("libredbutton-") && name.ends_with(".rlib")
        })
        .max_by_key(|file| {
            file.metadata()
                .and_then(|metadata| metadata.modified())
                .unwrap()
        })
        .unwrap()
        .path()
}

/// Compiles `program` and returns the compiler's error codes.
fn errors(program: &str) -> Vec<String> {
    let folder = tempfile::tempdir().unwrap();
    let source = folder.path().join("written.rs");
    std::fs::write(&source, format!("{USES}{program}")).unwrap();
    let library = library();
    let out = Command::new(std::env::var("RUSTC").unwrap_or_else(|_| "rustc".into()))
        .args([
            "--edition",
            "2024",
            "--crate-type",
            "lib",
            "--emit",
            "metadata",
        ])
        .args(["--error-format", "json", "-A", "warnings"])
        .arg("-L")
        .arg(format!(
            "dependency={}",
            library.parent().unwrap().display()
        ))
        .arg("--extern")
        .arg(format!("redbutton={}", library.display()))
        .arg("--out-dir")
        .arg(folder.path())
        .arg(&source)
        .output()
        .unwrap();
    let stderr = String::from_utf8(out.stderr).unwrap();
    let found: Vec<String> = stderr
        .lines()
        .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap())
        .filter(|message| message["level"] == "error")
        .filter_map(|message| message["code"]["code"].as_str().map(str::to_owned))
        .collect();
    assert_eq!(out.status.success(), found.is_empty(), "{stderr}");
    found
}

#[test]
fn confirmation_allows_exactly_one_write() {
    let once = "pub async fn f(w: KubeWriter, j: Journal, c: Confirmed) { w.execute(c, &j, \"me\", &|_| {}).await.ok(); }";
    assert_eq!(errors(once), Vec::<String>::new());
    let twice = "pub async fn f(w: KubeWriter, j: Journal, c: Confirmed) { w.execute(c, &j, \"me\", &|_| {}).await.ok(); w.execute(c, &j, \"me\", &|_| {}).await.ok(); }";
    assert_eq!(errors(twice), ["E0382"]);
}

#[test]
fn writers_accept_only_confirmed_plans() {
    for writer in ["KubeWriter", "ArgoWriter", "PveWriter"] {
        for (given, codes) in [
            ("Confirmed", &[][..]),
            ("Preflighted", &["E0308"]),
            ("Plan", &["E0308"]),
        ] {
            let program = format!(
                "pub async fn f(w: {writer}, j: Journal, c: {given}) {{ w.execute(c, &j, \"me\", &|_| {{}}).await.ok(); }}"
            );
            assert_eq!(errors(&program), codes, "{program}");
        }
    }
}

#[test]
fn confirmation_cannot_be_constructed_or_cloned_outside_the_crate() {
    let reads = "pub fn f(c: &Confirmed) -> Time { c.at() }";
    assert_eq!(errors(reads), Vec::<String>::new());
    let forges = "pub fn f() -> Confirmed { Confirmed { plan: std::process::abort(), authorized: std::process::abort() } }";
    let mut codes = errors(forges);
    codes.dedup();
    assert_eq!(codes, ["E0451"]);
    let copies = "pub fn f(c: &Confirmed) -> Confirmed { c.clone() }";
    assert_eq!(errors(copies), ["E0308"]);
}
