//! Runs `git`.

use std::{
    ffi::OsStr,
    io,
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
    time::Duration,
};

use crate::text::git_url::without_credentials;

/// The environment in which Git asks for nothing.
pub(in crate::gitops) const NO_QUESTIONS: [(&str, &str); 5] = [
    ("GIT_TERMINAL_PROMPT", "0"),
    ("GIT_ASKPASS", ""),
    ("GCM_INTERACTIVE", "never"),
    // Without these, SSH opens the terminal for a passphrase or an unknown host key.
    ("SSH_ASKPASS", "false"),
    ("SSH_ASKPASS_REQUIRE", "force"),
];

/// A failure to run `git`, or an error that it reported.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GitError {
    #[error("git is not installed, or is not on PATH")]
    NotInstalled,
    #[error("the checkout {} is not a directory", .0.display())]
    NoDirectory(PathBuf),
    #[error("{} is not in a Git checkout", .0.display())]
    NotACheckout(PathBuf),
    #[error("cannot start git: {0}")]
    Start(#[source] io::Error),
    #[error("git {command} did not finish within {seconds} s")]
    TimedOut { command: String, seconds: u64 },
    #[error("git {command} failed in {}: {message}", dir.display())]
    Failed {
        command: String,
        dir: PathBuf,
        /// The exit code; `None` if a signal ended it.
        code: Option<i32>,
        /// What it printed, without credentials.
        message: String,
    },
}

/// Runs `git` in `dir` and returns its standard output, untrimmed. It never asks for a password.
pub(crate) fn run(dir: &Path, args: &[impl AsRef<OsStr>]) -> Result<String, GitError> {
    run_program("git", dir, args)
}

pub(in crate::gitops) fn run_program(
    program: &str,
    dir: &Path,
    args: &[impl AsRef<OsStr>],
) -> Result<String, GitError> {
    stdout_of(command(program, dir, args)?.output(), dir, args)
}

/// Like [`run`], for a command that contacts a remote. Where SSH or a credential helper would ask
/// the user, it fails instead.
pub(crate) async fn run_remote(
    dir: &Path,
    args: &[impl AsRef<OsStr>],
    variables: &[(&str, String)],
    timeout: Duration,
) -> Result<String, GitError> {
    let mut command = tokio::process::Command::from(unattended(dir, args)?);
    command.envs(variables.iter().cloned()).kill_on_drop(true);
    match tokio::time::timeout(timeout, command.output()).await {
        Ok(output) => stdout_of(output, dir, args),
        Err(_) => Err(GitError::TimedOut {
            command: subcommand(args),
            seconds: timeout.as_secs(),
        }),
    }
}

/// Returns a `git` that fails where SSH or a credential helper would ask the user.
pub(super) fn unattended(dir: &Path, args: &[impl AsRef<OsStr>]) -> Result<Command, GitError> {
    let mut command = command("git", dir, args)?;
    command.envs(NO_QUESTIONS);
    Ok(command)
}

fn command(program: &str, dir: &Path, args: &[impl AsRef<OsStr>]) -> Result<Command, GitError> {
    // A missing directory and a missing program give the same error.
    if !dir.is_dir() {
        return Err(GitError::NoDirectory(dir.into()));
    }
    let mut command = Command::new(program);
    command
        .args(args)
        .current_dir(dir)
        .stdin(Stdio::null())
        // A Git hook sets these for its own repository.
        .env_remove("GIT_DIR")
        .env_remove("GIT_WORK_TREE")
        .env_remove("GIT_INDEX_FILE")
        .env("GIT_TERMINAL_PROMPT", "0")
        // Keeps `git status` from writing the index.
        .env("GIT_OPTIONAL_LOCKS", "0")
        .env("LANGUAGE", "en");
    Ok(command)
}

fn subcommand(args: &[impl AsRef<OsStr>]) -> String {
    let mut words = args.iter().map(|arg| arg.as_ref().to_string_lossy());
    let name = words.find(|word| !word.starts_with('-') && !word.contains('='));
    name.unwrap_or_default().into_owned()
}

fn stdout_of(
    output: io::Result<Output>,
    dir: &Path,
    args: &[impl AsRef<OsStr>],
) -> Result<String, GitError> {
    let output = output.map_err(|err| match err.kind() {
        io::ErrorKind::NotFound => GitError::NotInstalled,
        _ => GitError::Start(err),
    })?;
    let stdout = String::from_utf8_lossy(&output.stdout);
    if output.status.success() {
        return Ok(stdout.into_owned());
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let message = if stderr.trim().is_empty() {
        stdout
    } else {
        stderr
    };
    Err(GitError::Failed {
        command: subcommand(args),
        dir: dir.into(),
        code: output.status.code(),
        message: without_credentials(message.trim()),
    })
}

/// Runs a query whose exit code 1 means "no" or "not found".
pub(in crate::gitops) fn query(dir: &Path, args: &[&str]) -> Result<Option<String>, GitError> {
    match run(dir, args) {
        Ok(output) => Ok(Some(output.trim_end().to_owned())),
        Err(GitError::Failed { code: Some(1), .. }) => Ok(None),
        Err(err) => Err(err),
    }
}
