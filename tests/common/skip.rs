//! Notice of a skipped test.

use std::{io::Write, process::Command};

/// Reports that the current test is skipped. Writes to stderr directly, because the test runner
/// hides what a passing test prints with `eprintln!`.
pub fn skip(reason: &str) {
    let thread = std::thread::current();
    let notice = format!("SKIPPED {}: {reason}\n", thread.name().unwrap_or("test"));
    std::io::stderr().write_all(notice.as_bytes()).unwrap();
}

/// Whether a program is on PATH. If not, the test is reported as skipped, or fails where the tools
/// are required.
pub fn is_installed(program: &str) -> bool {
    let found = Command::new(program).arg("version").output().is_ok();
    if !found {
        let is_required = std::env::var_os("REDBUTTON_REQUIRE_SERVERS").is_some();
        assert!(!is_required, "{program} is not installed");
        skip(&format!("{program} is not installed"));
    }
    found
}
