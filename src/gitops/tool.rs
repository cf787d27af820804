//! Runs a program that renders manifests, such as kustomize or Helm.

use std::{
    fs, io,
    os::unix::fs::PermissionsExt,
    path::Path,
    process::{Command, Stdio},
};

use serde_json::Value;
use tempfile::TempDir;

use super::{error::SourceError, secret_lines::secret_lines};
use crate::{text, yaml};

/// Longest error message of a program that is shown, in cells.
const MAX_MESSAGE: usize = 300;

/// Creates a directory for a copy of the checkout, which may hold secrets.
pub(super) fn private_dir() -> Result<TempDir, SourceError> {
    let private = fs::Permissions::from_mode(0o700);
    let dir = tempfile::Builder::new().permissions(private).tempdir();
    dir.map_err(SourceError::Copy)
}

/// Renders the copy of `dir` below `root`. Returns the output or the error message, or `None` if
/// the program is not installed.
pub(super) fn run(command: &mut Command, root: &Path, dir: &str) -> Option<Result<String, String>> {
    let output = match command.stdin(Stdio::null()).output() {
        Ok(output) => output,
        Err(err) if err.kind() == io::ErrorKind::NotFound => return None,
        Err(err) => return Some(Err(err.to_string())),
    };
    if output.status.success() {
        return Some(Ok(String::from_utf8_lossy(&output.stdout).into()));
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let error = stderr.lines().find_map(|line| line.strip_prefix("Error: "));
    let message = error.or_else(|| stderr.lines().find(|line| !line.starts_with('#')));
    let message = message.unwrap_or_default();
    // An error can quote a manifest.
    if message.contains("Secret") || secret_lines(message).contains(&true) {
        return Some(Err(format!("run it in {dir} to see why")));
    }
    let message = message.replace(&format!("{}/", root.display()), "");
    Some(Err(text::fit_middle(&text::clean(&message), MAX_MESSAGE)))
}

/// Parses the output of a program.
pub(super) fn objects(output: &str) -> Result<Vec<Value>, String> {
    match yaml::documents(output) {
        (objects, None) => Ok(objects),
        (_, Some(err)) => Err(format!("its output is not YAML: {err}")),
    }
}
