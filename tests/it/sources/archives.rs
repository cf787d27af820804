//! Compressed dumps.

use redbutton::internal::sources::dump::{Dump, read};

/// A tar file with the namespaces `a` and `b`, each in an xz stream of its own.
const XZ: &[u8] = include_bytes!("../../fixtures/archives/two-streams.tar.xz");

fn read_xz(bytes: &[u8]) -> Dump {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("dump.tar.xz");
    std::fs::write(&path, bytes).unwrap();
    read(&path).unwrap()
}

#[test]
fn all_streams_of_an_xz_archive_are_read() {
    let dump = read_xz(XZ);
    assert_eq!(dump.inventory.namespaces.len(), 2);
    assert!(dump.skipped.is_empty(), "{:?}", dump.skipped);
}

#[test]
fn a_truncated_xz_archive_is_reported_and_its_start_is_kept() {
    let dump = read_xz(&XZ[..XZ.len() * 3 / 4]);
    assert_eq!(dump.inventory.namespaces.len(), 1);
    assert_eq!(dump.skipped.len(), 1, "{:?}", dump.skipped);
}
