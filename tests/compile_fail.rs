//! Checks that a write without a confirmation fails to compile, with the intended error.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

use std::{
    path::{Path, PathBuf},
    process::Command,
};

const USES: &str = "use redbutton::internal::gate::*;\n";
const AUTHORIZED: &str = "Authorized<OperationPlan>";

/// Returns the output folder of each unit that Cargo has built, which is `build/PACKAGE/HASH/out`.
fn output_folders() -> Vec<PathBuf> {
    let build = Path::new(env!("CARGO_BIN_EXE_redbutton")).with_file_name("build");
    let units = entries(&build).flat_map(|package| entries(&package));
    units.map(|unit| unit.join("out")).collect()
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = std::fs::read_dir(folder).into_iter().flatten();
    entries.map(|entry| entry.unwrap().path())
}

/// Returns the metadata of the library that Cargo built for this test, or of the newest if there are several.
fn library(folders: &[PathBuf]) -> PathBuf {
    let built = folders.iter().flat_map(|folder| entries(folder));
    built
        .filter(|file| {
            let name = file.file_name().unwrap().to_string_lossy();
            name.starts_with("libredbutton-") && name.ends_with(".rlib")
        })
        .max_by_key(|file| file.metadata().unwrap().modified().unwrap())
        .unwrap()
        .with_extension("rmeta")
}

/// Compiles `program` and returns the compiler's error codes.
fn errors(program: &str) -> Vec<String> {
    let folder = tempfile::tempdir().unwrap();
    let source = folder.path().join("written.rs");
    std::fs::write(&source, format!("{USES}{program}")).unwrap();
    let folders = output_folders();
    let library = library(&folders);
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
        .args(
            folders
                .iter()
                .map(|folder| format!("-Ldependency={}", folder.display())),
        )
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

/// Returns a function that passes one value of the type `given` to the writer of any server, `times` times.
fn writes(given: &str, times: usize) -> String {
    let body = "w.execute(c, e, p, &|_| {}).await.ok();".repeat(times);
    format!("pub async fn f(w: Writer<'_>, e: &Executor, p: &dyn Planner, c: {given}) {{ {body} }}")
}

#[test]
fn confirmation_allows_exactly_one_write() {
    let once = writes(AUTHORIZED, 1);
    assert_eq!(errors(&once), Vec::<String>::new());
    let twice = writes(AUTHORIZED, 2);
    assert_eq!(errors(&twice), ["E0382"]);
}

#[test]
fn writers_accept_only_confirmed_plans() {
    for (given, codes) in [
        (AUTHORIZED, &[][..]),
        ("Change<OperationPlan>", &["E0308"]),
        ("OperationPlan", &["E0308"]),
    ] {
        let program = writes(given, 1);
        assert_eq!(errors(&program), codes, "{program}");
    }
}

#[test]
fn confirmation_cannot_be_constructed_or_cloned_outside_the_crate() {
    let reads = format!("pub fn f(c: &{AUTHORIZED}) -> Tier {{ c.work().tier }}");
    assert_eq!(errors(&reads), Vec::<String>::new());
    let forges = format!(
        "pub fn f(work: OperationPlan) -> {AUTHORIZED} {{ Authorized {{ authorization: std::process::abort(), work }} }}"
    );
    let mut codes = errors(&forges);
    codes.dedup();
    assert_eq!(codes, ["E0451"]);
    let copies = format!("pub fn f(c: &{AUTHORIZED}) -> {AUTHORIZED} {{ c.clone() }}");
    assert_eq!(errors(&copies), ["E0308"]);
}
