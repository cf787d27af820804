//! `f` without a configured checkout asks for one, checks it and stores it.

use std::{
    fs::{self, Permissions},
    os::unix::fs::{PermissionsExt, symlink},
};

use crate::{
    common::{lines::flat, pty::Screen},
    fix::repository::Repository,
};

const QUESTION: &str = "Where is your clone";
const NO_PATCH: &str = "no local checkout";
const CLEAR: &str = "\u{15}";

#[test]
fn the_console_asks_once_and_stores_only_a_clone_of_the_repository() {
    let Some(other) = Repository::with_files(&[("notes.txt", "\n")]) else {
        return;
    };
    let home = tempfile::tempdir().unwrap();
    let state = home.path();
    let folder = home.path().join("lab");
    let dir = folder.to_str().unwrap();
    let serve = ["lab", "serve", "--git", "--fault=oom", "--dir", dir];
    let mut lab = Screen::open(&serve, state);
    lab.wait("checkout: ");

    // As Notepad saves it, and linked from a folder of dotfiles.
    let complete = fs::read_to_string(folder.join("config.toml")).unwrap();
    let (settings, entry) = complete.split_once("[[repository]]").unwrap();
    let before = format!("\u{feff}# Mine\n{settings}# The end\n").replace('\n', "\r\n");
    let file = state.join("dotfile.toml");
    let link = state.join("config.toml");
    fs::write(&file, &before).unwrap();
    fs::set_permissions(&file, Permissions::from_mode(0o640)).unwrap();
    symlink("dotfile.toml", &link).unwrap();

    let open_question = || {
        let arguments = ["--config", link.to_str().unwrap(), "overview", "-A"];
        let kubeconfig = folder.join("kubeconfig");
        let mut screen = Screen::with_kubeconfig(&arguments, state, Some(&kubeconfig));
        screen.wait("blocks ");
        screen.row("deploy", "nautobot-worker");
        screen.send("d");
        screen.wait("f fix");
        screen.send("f");
        screen.wait(QUESTION);
        screen
    };
    let mut screen = open_question();
    screen.close(QUESTION);
    screen.close(NO_PATCH);
    screen.send("f");
    screen.wait(NO_PATCH);
    assert!(!screen.text().contains(QUESTION));
    drop(screen);

    let mut screen = open_question();
    for (answer, problem) in [
        (state.join("missing"), "not a directory"),
        (other.checkout(), "another repository"),
    ] {
        screen.send(&format!("{CLEAR}{}\r", answer.display()));
        screen.wait_until(problem, |text| {
            flat(&text.replace('│', " ")).contains(problem)
        });
    }
    assert_eq!(fs::read_to_string(&file).unwrap(), before);
    screen.send(&format!("{CLEAR}'~/lab/checkout/apps'\r"));
    screen.wait("c commits");

    let added = format!("\n[[repository]]{entry}").replace('\n', "\r\n");
    assert_eq!(fs::read_to_string(&file).unwrap(), before + &added);
    assert!(link.is_symlink());
    let mode = fs::metadata(&file).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o640);
}
