//! Secrets in the commits of a push.

use std::fs;

use super::{
    hook::push,
    shop::{check, shop},
};
use crate::{common::run::Run, fix::repository::Repository};

const VALUE: &str = "Made4Up5Value6";
const FILE: &str = "notes/db secret.yaml";

fn secret(value: &str) -> String {
    format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: db}}\nstringData:\n  password: {value}\n"
    )
}

fn hooked() -> Option<Repository> {
    let repository = shop("")?;
    assert_eq!(check(&repository, &["--install-hook"]).code, 0);
    Some(repository)
}

fn with_secret() -> Option<Repository> {
    let repository = hooked()?;
    repository.write(FILE, &secret(VALUE));
    repository.commit_all("Add a Secret");
    Some(repository)
}

#[track_caller]
fn assert_stopped(run: &Run, place: &str) {
    let said = format!("{}{}", run.stdout, run.stderr);
    assert!(
        run.code != 0
            && said.contains(&format!("✖ {place}: "))
            && !said.contains(VALUE)
            && !said.contains('●'),
        "{run:?}"
    );
}

#[track_caller]
fn assert_pushed(repository: &Repository, arguments: &[&str]) {
    let run = push(repository, arguments);
    assert_eq!(run.code, 0, "{run:?}");
}

/// The words of the command that follows a text in the hook's advice.
fn advised(run: &Run, before: &str) -> Vec<String> {
    let rest = run.stderr.split_once(before).expect(&run.stderr).1;
    shlex::split(rest.split(['`', '\n']).next().unwrap()).unwrap()
}

#[test]
fn a_secret_that_a_later_commit_deletes_stops_a_push_to_any_ref_and_remote() {
    let Some(repository) = with_secret() else {
        return;
    };
    repository.git(&["rm", FILE]);
    repository.commit_all("Remove it");
    repository.git(&["tag", "--annotate", "-m", "One", "v1"]);
    repository.git(&["init", "--bare", "../fork.git"]);
    repository.git(&["config", "log.showRoot", "false"]);
    for arguments in [
        ["origin", "main"],
        ["origin", "HEAD:refs/heads/draft"],
        ["origin", "v1"],
        ["origin", "HEAD:refs/for/main"],
        ["../fork.git", "main"],
    ] {
        assert_stopped(&push(&repository, &arguments), &format!("{FILE}:5"));
    }
    assert_stopped(&check(&repository, &[]), &format!("{FILE}:5"));
    assert_pushed(&repository, &["origin", "HEAD~2:refs/heads/draft"]);
}

#[test]
fn its_advice_takes_the_secret_out_of_the_history() {
    let Some(repository) = with_secret() else {
        return;
    };
    repository.write("notes/more.md", "More");
    repository.commit_all("Add more");
    let stopped = push(&repository, &[]);
    for before in ["history: run `git ", "or run `git "] {
        let words = advised(&stopped, before);
        repository.git(&Vec::from_iter(words.iter().map(String::as_str)));
    }
    repository.git(&["commit", "-m", "Add more"]);
    assert_pushed(&repository, &[]);
    let history = repository.git(&["log", "--patch", "origin/main"]);
    assert!(history.contains("More") && !history.contains(VALUE));
}

#[test]
fn one_finding_is_accepted_for_good_and_no_other() {
    let Some(repository) = with_secret() else {
        return;
    };
    let place = advised(&push(&repository, &[]), "--accept ").remove(0);
    assert_eq!(
        check(&repository, &["--read-only", "--accept", &place]).code,
        2
    );
    assert_eq!(
        check(&repository, &["--accept", &place.replace(":5", ":4")]).code,
        64
    );
    assert_eq!(check(&repository, &["--accept", &place]).code, 0);
    assert!(
        !repository
            .read(".redbutton-accepted-secrets")
            .contains(VALUE)
    );
    assert_pushed(&repository, &[]);
    repository.git(&["init", "--bare", "../fork.git"]);
    assert_pushed(&repository, &["../fork.git", "main"]);
    repository.write(FILE, &secret("Other7Value8"));
    repository.commit_all("Change it");
    assert_stopped(&push(&repository, &[]), &format!("{FILE}:5"));
}

#[test]
fn what_the_remote_has_stops_nothing() {
    let Some(repository) = with_secret() else {
        return;
    };
    assert_pushed(&repository, &["--no-verify"]);
    repository.git(&["mv", FILE, "notes/moved.yaml"]);
    repository.write("notes/moved.yaml", &format!("# Moved\n{}", secret(VALUE)));
    repository.commit_all("Move it");
    assert_pushed(&repository, &["origin", "HEAD:refs/heads/draft"]);
}

#[test]
fn a_secret_is_found_in_a_merge_and_however_its_file_was_saved() {
    let Some(repository) = hooked() else { return };
    repository.git(&["switch", "--create", "side"]);
    repository.write("notes/side.md", "Side");
    repository.commit_all("Add a note");
    repository.git(&["switch", "main"]);
    repository.git(&["merge", "--no-ff", "--no-commit", "side"]);
    let text = format!("\u{feff}TZ=UTC\r\nDB_PASSWORD={VALUE}\r\n");
    let wide = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
    fs::write(repository.checkout().join(".env"), wide).unwrap();
    assert_stopped(&check(&repository, &["--uncommitted"]), ".env:2");
    repository.commit_all("Merge");
    assert_stopped(&push(&repository, &[]), ".env:2");
}
