//! `scripts/pack`, and the program as it is installed from the archive.

use std::{
    env,
    fs::{self, Permissions},
    os::unix::fs::PermissionsExt,
    process::{Command, Output, Stdio},
};

use tempfile::TempDir;

use crate::common::{skip::skip, system::search_path_from};

const PACK: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/pack");

/// A home directory, with `my prefix/bin` first on PATH.
struct Home(TempDir);

impl Home {
    fn output(&self, words: &[&str]) -> Output {
        let home = self.0.path();
        Command::new(words[0])
            .args(&words[1..])
            .env_clear()
            .env("PATH", search_path_from(&home.join("my prefix/bin")))
            .env("HOME", home)
            // the binary of a test is large
            .env("GZIP_LEVEL", "1")
            .current_dir(home)
            .stdin(Stdio::null())
            .output()
            .unwrap()
    }

    /// Returns the output of a command that must succeed.
    fn text(&self, words: &[&str]) -> String {
        let output = self.output(words);
        assert!(output.status.success(), "{words:?}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }
}

/// Packs the binary and installs it as the README says.
fn install(home: &Home) {
    let share = home.0.path().join("my prefix/share");
    fs::create_dir_all(&share).unwrap();
    fs::set_permissions(&share, Permissions::from_mode(0o700)).unwrap();

    let binary = env!("CARGO_BIN_EXE_redbutton");
    let archive = home.text(&[PACK, "--binary", binary, "--out", "."]);
    let archive = archive.trim_end();
    let name = concat!("./redbutton-", env!("CARGO_PKG_VERSION"), "-");
    assert!(archive.starts_with(name), "{archive}");
    let checksum = if cfg!(target_os = "macos") {
        "shasum"
    } else {
        "sha256sum"
    };
    home.text(&[checksum, "-c", &format!("{archive}.sha256")]);
    home.text(&[
        "tar",
        "-xzf",
        archive,
        "-C",
        "my prefix",
        "--strip-components=1",
    ]);

    let mode = fs::metadata(&share).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o700, "a private folder stays private");
    for (file, text) in [
        ("man/man1/redbutton.1", ".TH "),
        ("bash-completion/completions/redbutton", "complete -F"),
        ("zsh/site-functions/_redbutton", "#compdef redbutton"),
        ("fish/vendor_completions.d/redbutton.fish", "complete -c"),
        ("doc/redbutton/README.md", "redbutton"),
        ("doc/redbutton/docs/compatibility.md", "# "),
        ("doc/redbutton/LICENSE-APACHE", "Apache License"),
        ("doc/redbutton/LICENSE-MIT", "Permission is hereby granted"),
    ] {
        let contents = fs::read_to_string(share.join(file)).unwrap();
        assert!(contents.contains(text), "{file}");
    }
}

/// Checks the plugin of `client`, given the words that run it and those that complete it.
fn check_plugin(home: &Home, client: &str, run: &[&str], complete: &[&str]) {
    let help = home.text(&[run, &["report", "--help"]].concat());
    assert!(
        help.contains(&format!("{client} redbutton report [")),
        "{help}"
    );

    let refused = home.output(&[run, &["report", "--no-such-flag"]].concat());
    let message = String::from_utf8_lossy(&refused.stderr);
    assert_eq!(refused.status.code(), Some(64), "{message}");
    let usage = format!("Usage: {client} redbutton report");
    assert!(message.contains(&usage), "{message}");

    for (words, expected) in [
        (&["diag"][..], &["diagnose"][..]),
        (&["journal", "ver"], &["verify"]),
        (&["report", "--kubec"], &["--kubeconfig"]),
        (&["report", "-o", "ma"], &["markdown"]),
        (&["report", "--output=js"], &["json"]),
        // left to the shell, although the archive's name starts like this
        (&["report", "--dump", "redb"], &[]),
    ] {
        let printed = home.text(&[complete, words].concat());
        // kubectl adds a line with a directive for the shell
        let candidates = printed.split_whitespace();
        let candidates: Vec<&str> = candidates.filter(|word| !word.starts_with(':')).collect();
        assert_eq!(candidates, expected, "{client}: {words:?}");
    }
}

#[test]
fn the_archive_installs_the_program_and_the_plugins_of_kubectl_and_oc() {
    let home = Home(tempfile::tempdir().unwrap());
    install(&home);
    let version = concat!("redbutton ", env!("CARGO_PKG_VERSION"), "\n");
    assert_eq!(home.text(&["redbutton", "--version"]), version);

    check_plugin(&home, "oc", &["oc-redbutton"], &["oc_complete-redbutton"]);
    let path = env::var_os("PATH").unwrap();
    if env::split_paths(&path).any(|folder| folder.join("kubectl").is_file()) {
        let complete = ["kubectl", "__complete", "redbutton"];
        check_plugin(&home, "kubectl", &["kubectl", "redbutton"], &complete);
    } else {
        assert!(env::var_os("REDBUTTON_REQUIRE_SERVERS").is_none());
        skip("kubectl is not installed, so its plugin is run directly");
        let complete = ["kubectl_complete-redbutton"];
        check_plugin(&home, "kubectl", &["kubectl-redbutton"], &complete);
    }
}

#[test]
fn wrong_arguments_and_other_binaries_are_refused() {
    let home = Home(tempfile::tempdir().unwrap());
    for (arguments, reason) in [
        (&["--archive"][..], "usage:"),
        (&["--binary"], "--binary needs a value"),
        (&["--binary", "missing"], "is not a redbutton"),
        (&["--binary", "/usr/bin/env"], "is not a redbutton"),
    ] {
        let output = home.output(&[&[PACK, "--out", "out"][..], arguments].concat());
        let message = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(64), "{message}");
        assert!(message.contains(reason), "{message}");
        assert!(!home.0.path().join("out").exists());
    }
}
