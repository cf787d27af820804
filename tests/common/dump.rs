//! A dump of the lab with its faults active.

use std::path::Path;

use redbutton::internal::{
    domain::Time,
    sources::dump::{Dump, read},
};

/// Reads the dump.
pub fn dump() -> Dump {
    let read = read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/dump")).unwrap();
    assert!(read.skipped.is_empty());
    read
}

/// Returns the time at which the dump was taken.
pub fn now() -> Time {
    include_str!("../fixtures/dump/now.txt").parse().unwrap()
}
