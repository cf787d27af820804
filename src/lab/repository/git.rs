//! Runs `git` for the lab's repository, without the user's configuration.

use std::{
    collections::BTreeMap,
    io::{self, Read, Seek, Write},
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use jiff::Timestamp;

/// The contents of a commit, by path.
pub(super) type Files = BTreeMap<String, String>;

/// The branch that the applications follow.
const BRANCH: &str = "refs/heads/main";
const AUTHOR: (&str, &str) = ("Demo User", "demo@example.com");

/// An error in creating or reading the lab's repository.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RepositoryError {
    #[error("git is not installed")]
    NoGit(#[source] io::Error),
    #[error("git {command} failed: {stderr}")]
    Failed { command: String, stderr: String },
    #[error("{0} is not from an earlier lab: move it away, or choose another --dir")]
    Foreign(PathBuf),
    #[error("another lab is running in {0}: stop it, or choose another --dir")]
    InUse(PathBuf),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Yaml(#[from] serde_saphyr::SerializeError),
}

/// A commit to create.
pub(super) struct NewCommit {
    pub subject: &'static str,
    pub at: Timestamp,
    pub files: Files,
}

fn run(dir: &Path, args: &[&str], input: Stdio) -> Result<Vec<u8>, RepositoryError> {
    // Variables such as GIT_DIR would lead to another repository.
    let inherited = ["PATH", "GIT_EXEC_PATH"].map(|name| Some((name, std::env::var_os(name)?)));
    let output = Command::new("git")
        .args(args)
        .current_dir(dir)
        .env_clear()
        .envs(inherited.into_iter().flatten())
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .env("GIT_DEFAULT_REF_FORMAT", "files")
        .stdin(input)
        .output()
        .map_err(|err| match err.kind() {
            io::ErrorKind::NotFound => RepositoryError::NoGit(err),
            _ => err.into(),
        })?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    Err(RepositoryError::Failed {
        command: args.first().copied().unwrap_or_default().to_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).trim().to_owned(),
    })
}

/// Creates an empty bare repository.
pub(super) fn init(origin: &Path) -> Result<(), RepositoryError> {
    let parent = origin.parent().unwrap_or(origin);
    let path = origin.to_string_lossy();
    let init = ["init", "--quiet", "--bare", "--template=", &path];
    run(parent, &init, Stdio::null())?;
    std::fs::write(origin.join("HEAD"), format!("ref: {BRANCH}\n"))?;
    // Garbage collection would pack the branch's file, which `head` reads.
    let mut config = std::fs::File::options()
        .append(true)
        .open(origin.join("config"))?;
    config.write_all(b"[core]\n\thooksPath = hooks\n[receive]\n\tautogc = false\n")?;
    Ok(())
}

/// Adds commits to the branch, and returns their hashes in the same order.
pub(super) fn import(origin: &Path, commits: &[NewCommit]) -> Result<Vec<String>, RepositoryError> {
    let mut stream = tempfile::tempfile()?;
    stream.write_all(import_stream(commits).as_bytes())?;
    stream.rewind()?;
    let hashes = run(origin, &["fast-import", "--quiet"], stream.into())?;
    let hashes = String::from_utf8_lossy(&hashes);
    Ok(hashes.lines().map(str::to_owned).collect())
}

/// Returns the input of `git fast-import` that creates the commits and prints their hashes.
fn import_stream(commits: &[NewCommit]) -> String {
    let data = |text: &str| format!("data {}\n{text}\n", text.len());
    let (name, email) = AUTHOR;
    let mut stream = String::new();
    for (mark, commit) in (1..).zip(commits) {
        let time = commit.at.as_second();
        stream += &format!("commit {BRANCH}\nmark :{mark}\n");
        stream += &format!("committer {name} <{email}> {time} +0000\n");
        stream += &data(commit.subject);
        for (path, text) in &commit.files {
            stream += &format!("M 100644 inline {path}\n{}", data(text));
        }
        stream += &format!("\nget-mark :{mark}\n");
    }
    stream
}

/// Clones the repository at `url`. The checkout's own settings override the user's hooks, signing
/// and push targets, and allow no network protocol.
pub(super) fn clone(url: &str, checkout: &Path) -> Result<(), RepositoryError> {
    let (name, email) = AUTHOR;
    let settings = [
        format!("user.name={name}"),
        format!("user.email={email}"),
        format!("remote.origin.pushurl={url}"),
    ];
    let fixed = [
        "core.hooksPath=.git/hooks",
        "core.autocrlf=false",
        "commit.gpgSign=false",
        "push.gpgSign=false",
        "remote.pushDefault=origin",
        "protocol.allow=never",
        "protocol.file.allow=always",
    ];
    let mut args = vec!["clone", "--quiet", "--template="];
    for setting in settings.iter().map(String::as_str).chain(fixed) {
        args.extend(["--config", setting]);
    }
    let path = checkout.to_string_lossy();
    args.extend([url, &path]);
    run(checkout.parent().unwrap_or(checkout), &args, Stdio::null()).map(drop)
}

/// Whether `git_dir` in `dir` is a repository whose first commit is the lab's with this subject.
pub(super) fn starts_with(
    dir: &Path,
    git_dir: &str,
    subject: &str,
) -> Result<bool, RepositoryError> {
    let log = [
        "--git-dir",
        git_dir,
        "log",
        "--all",
        "--max-parents=0",
        "--format=%ce %s",
    ];
    let (_, email) = AUTHOR;
    let expected = format!("{email} {subject}");
    match run(dir, &log, Stdio::null()) {
        Ok(roots) => Ok(String::from_utf8_lossy(&roots)
            .lines()
            .any(|root| root == expected)),
        Err(RepositoryError::Failed { .. }) => Ok(false),
        Err(err) => Err(err),
    }
}

/// Makes a checkout fetch from `origin` and push to it.
pub(super) fn set_origin(checkout: &Path, origin: &Path) -> Result<(), RepositoryError> {
    let origin = origin.to_string_lossy();
    for setting in ["remote.origin.url", "remote.origin.pushurl"] {
        run(checkout, &["config", setting, &origin], Stdio::null())?;
    }
    Ok(())
}

/// Returns the head of the branch. It reads a file, because it is called on every tick.
pub(super) fn head(origin: &Path) -> Option<String> {
    let hash = std::fs::read_to_string(origin.join(BRANCH)).ok()?;
    Some(hash.trim().to_owned())
}

/// Returns the files of a commit.
pub(super) fn files(origin: &Path, revision: &str) -> Result<Files, RepositoryError> {
    let archive = run(origin, &["archive", revision], Stdio::null())?;
    let mut files = Files::new();
    for entry in tar::Archive::new(archive.as_slice()).entries()? {
        let mut entry = entry?;
        if entry.header().entry_type().is_file() {
            let mut body = Vec::new();
            entry.read_to_end(&mut body)?;
            let path = entry.path()?.to_string_lossy().into_owned();
            files.insert(path, String::from_utf8_lossy(&body).into_owned());
        }
    }
    Ok(files)
}
