//! Notice of a skipped test.

use std::io::Write;

/// Reports that the current test is skipped. Writes to stderr directly, because the test runner
/// hides what a passing test prints with `eprintln!`.
pub fn skip(reason: &str) {
    let thread = std::thread::current();
    let notice = format!("SKIPPED {}: {reason}\n", thread.name().unwrap_or("test"));
    std::io::stderr().write_all(notice.as_bytes()).unwrap();
}
