//! Helpers that the unit tests of several layers share.

use std::path::Path;

/// Returns a recorded response of a real API server.
pub(crate) fn recording(name: &str) -> Vec<u8> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/recordings/protobuf");
    std::fs::read(folder.join(name)).unwrap()
}
