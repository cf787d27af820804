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
