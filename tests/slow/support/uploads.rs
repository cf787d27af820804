//! Runs the preStop hook of an rclone sidecar on a stand-in for rclone's cache.

use std::{fs, process::Command};

use crate::common::system::write_script;

/// The upload ends during the hook's second pause, and only then may the mount be detached.
#[track_caller]
pub fn assert_waits_for_uploads(hook: &str, cache: &str) {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    let metadata = root.join("cache/vfsMeta/remote");
    fs::create_dir_all(&metadata).unwrap();
    fs::write(metadata.join("film.mkv"), "{\n\t\"Dirty\": true\n}\n").unwrap();
    let upload =
        "[ -e log ] && sed -i s/true/false/ cache/vfsMeta/remote/film.mkv; echo waits >>log";
    write_script(&root.join("sleep"), upload);
    write_script(&root.join("umount"), "echo detaches >>log");
    let path = format!("{}:{}", root.display(), std::env::var("PATH").unwrap());
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", &hook.replace(cache, "cache")]);
    assert!(
        shell
            .current_dir(root)
            .env("PATH", path)
            .status()
            .unwrap()
            .success()
    );
    let log = fs::read_to_string(root.join("log")).unwrap();
    assert_eq!(log, "waits\nwaits\ndetaches\n", "{hook}");
}
