//! Runs a program that renders manifests, such as kustomize or Helm.

use std::{
    fs, io,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use serde_json::Value;
use tempfile::TempDir;

use crate::{
    gitops::{error::SourceError, patch::secret_lines::secret_lines, repository::git},
    text, yaml,
};

/// Longest error message of a program that is shown, in cells.
const MAX_MESSAGE: usize = 300;

/// The time for all downloads of one check, or else for one download.
const DOWNLOAD_LIMIT: Duration = Duration::from_secs(60);

/// What Git may use for a download. Its other transports run commands.
const GIT_PROTOCOLS: &str = "https:http:ssh:git:file";

/// The temporary directory and the time limit that everything in one check shares.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CheckRun {
    pub(in crate::gitops) dir: PathBuf,
    deadline: Instant,
}

impl CheckRun {
    /// The caller removes the directory.
    pub(crate) fn starting_now(dir: &Path) -> Self {
        Self {
            dir: dir.into(),
            deadline: Instant::now() + DOWNLOAD_LIMIT,
        }
    }
}

/// Creates a directory for a copy of some files, which may hold secrets.
pub(in crate::gitops) fn private_dir(run: Option<&CheckRun>) -> Result<TempDir, SourceError> {
    let mut builder = tempfile::Builder::new();
    builder.permissions(fs::Permissions::from_mode(0o700));
    let dir = match run {
        Some(run) => builder.tempdir_in(&run.dir),
        None => builder.tempdir(),
    };
    dir.map_err(SourceError::Copy)
}

/// Renders the copy of `dir` below `root`. Returns the output or the error message, or `None` if
/// the program is not installed.
pub(in crate::gitops) fn run(
    command: &mut Command,
    root: &Path,
    dir: &str,
) -> Option<Result<String, String>> {
    result_of(command.stdin(Stdio::null()).output(), root, dir)
}

/// Like [`run`], for a program that uses the network. It is ended at the time limit.
pub(in crate::gitops) fn download(
    command: &mut Command,
    root: &Path,
    dir: &str,
    run: Option<&CheckRun>,
) -> Option<Result<String, String>> {
    let limit = run.map_or(DOWNLOAD_LIMIT, |run| {
        run.deadline.saturating_duration_since(Instant::now())
    });
    command
        .envs(git::NO_QUESTIONS)
        .env("GIT_ALLOW_PROTOCOL", GIT_PROTOCOLS);
    // In a hook, these name the user's repository.
    for variable in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"] {
        command.env_remove(variable);
    }
    if let Some(run) = run {
        command.env("TMPDIR", &run.dir);
    }
    result_of(output_within(command, limit), root, dir)
}

fn output_within(command: &mut Command, limit: Duration) -> io::Result<Output> {
    let timed_out = || {
        io::Error::other(format!(
            "the download did not end within {} s",
            DOWNLOAD_LIMIT.as_secs()
        ))
    };
    if limit.is_zero() {
        return Err(timed_out());
    }
    let child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    let id = i32::try_from(child.id()).map_err(io::Error::other)?;
    let (sender, ended) = mpsc::channel();
    thread::spawn(move || sender.send(child.wait_with_output()));
    ended.recv_timeout(limit).unwrap_or_else(|_| {
        kill(Pid::from_raw(id), Signal::SIGKILL).ok();
        Err(timed_out())
    })
}

fn result_of(output: io::Result<Output>, root: &Path, dir: &str) -> Option<Result<String, String>> {
    let output = match output {
        Ok(output) => output,
        Err(err) if err.kind() == io::ErrorKind::NotFound => return None,
        Err(err) => return Some(Err(err.to_string())),
    };
    if output.status.success() {
        return Some(Ok(String::from_utf8_lossy(&output.stdout).into()));
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let mut lines = stderr
        .lines()
        .skip_while(|line| !line.to_lowercase().starts_with("error: "));
    let mut message = match lines.next() {
        Some(line) => line["error: ".len()..].to_owned(),
        None => stderr
            .lines()
            .find(|line| !line.starts_with('#'))
            .unwrap_or_default()
            .to_owned(),
    };
    // Helm and the YAML parser give the reason on further lines.
    for line in lines
        .take_while(|line| line.starts_with([' ', '-']) || line.ends_with(':'))
        .take(4)
    {
        message = format!("{message} {}", line.trim());
    }
    let message = innermost(&message);
    // An error can quote a manifest.
    let quotes_object = ["{", "map[", "\\n", "ata:"]
        .iter()
        .any(|sign| message.contains(sign));
    if message.contains("Secret") && quotes_object
        || message.contains("literal source")
        || secret_lines(message).contains(&true)
    {
        return Some(Err(format!(
            "the error may quote a secret: build {dir} by hand to see why"
        )));
    }
    let message = message.replace(&format!("{}/", root.display()), "");
    Some(Err(text::fit_middle(&text::clean(&message), MAX_MESSAGE)))
}

/// Parses the output of a program.
pub(in crate::gitops) fn objects(output: &str) -> Result<Vec<Value>, String> {
    match yaml::manifests(output) {
        (objects, None) => Ok(objects),
        (_, Some(err)) => Err(format!("its output is not YAML: {err}")),
    }
}

/// Leaves out the kustomizations through which kustomize came to an error.
fn innermost(message: &str) -> &str {
    let inner = message
        .rsplit_once("recursed accumulation of path ")
        .and_then(|(_, rest)| rest.split_once("': "));
    let inner = inner
        .map_or(message, |(_, error)| error)
        .trim_start_matches("accumulating resources: ");
    // It tries a file that has failed as a directory too.
    match inner
        .strip_prefix("accumulation err='")
        .and_then(|rest| rest.split_once("': must build at directory"))
    {
        Some((of_file, _)) => of_file,
        None => inner,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_download_that_does_not_end_is_stopped() {
        let mut command = Command::new("sleep");
        let err = output_within(command.arg("600"), Duration::from_millis(1)).unwrap_err();
        assert!(err.to_string().contains("did not end"), "{err}");
    }
}
