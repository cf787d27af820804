//! The forms in which people hand over a dump.

mod containers;
mod layouts;
mod pipes;
mod texts;

use std::io::{Cursor, Write};

use redbutton::internal::{
    domain::{Key, LogKey},
    sources::dump::{Dump, read},
};
use serde_json::{Value, json};
use tempfile::TempDir;

const NODE: &str = "apiVersion: v1\nkind: Node\nmetadata:\n  name: w1\n";

/// A crashing pod in the namespace `shop`.
fn pod(name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": "2026-01-02T00:00:00Z"},
        "spec": {"containers": [{"name": "app", "image": "registry.example/app:1"}]},
        "status": {"phase": "Running", "containerStatuses": [{
            "name": "app", "restartCount": 5,
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"exitCode": 1, "reason": "Error"}},
        }]},
    })
}

/// Names a log of the pod `shop/a`.
fn log_key(container: &str, previous: bool) -> LogKey {
    LogKey::of(&Key::new("shop", "a"), &container.into(), previous)
}

fn pod_yaml(name: &str) -> String {
    serde_saphyr::to_string(&pod(name)).unwrap()
}

fn folder(files: &[(&str, &[u8])]) -> TempDir {
    let root = tempfile::tempdir().unwrap();
    for (name, body) in files {
        let file = root.path().join(name);
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        std::fs::write(file, body).unwrap();
    }
    root
}

/// Reads the files beside one that has a node.
fn read_files(files: &[(&str, &[u8])]) -> Dump {
    read(folder(&[files, &[("node.yaml", NODE.as_bytes())]].concat()).path()).unwrap()
}

fn skipped(dump: &Dump) -> Vec<String> {
    let all = dump.skipped.iter();
    all.map(|file| format!("{}: {}", file.file, file.why))
        .collect()
}

/// Asserts that a file gives this many pods, alone and in a directory.
#[track_caller]
fn assert_pods(name: &str, body: &[u8], count: usize) {
    let root = folder(&[(name, body)]);
    for path in [root.path().join(name), root.path().into()] {
        let dump = read(&path).unwrap();
        assert_eq!(skipped(&dump), [""; 0], "{name}");
        assert_eq!(dump.inventory.pods.len(), count, "{name}");
    }
}

#[track_caller]
fn assert_skipped(name: &str, body: &[u8], reason: &str) {
    let skipped = skipped(&read_files(&[(name, body)]));
    assert!(
        matches!(&skipped[..], [only] if only.starts_with(name) && only.contains(reason)),
        "{name}: {skipped:?}"
    );
}

fn gzip(body: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    encoder.write_all(body).unwrap();
    encoder.finish().unwrap()
}

fn tar(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = tar::Builder::new(Vec::new());
    for (name, body) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(body.len() as u64);
        archive.append_data(&mut header, name, *body).unwrap();
    }
    archive.into_inner().unwrap()
}

fn zip(files: &[(&str, &[u8])]) -> Vec<u8> {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, body) in files {
        let options = zip::write::SimpleFileOptions::default();
        archive.start_file(*name, options).unwrap();
        archive.write_all(body).unwrap();
    }
    archive.finish().unwrap().into_inner()
}
