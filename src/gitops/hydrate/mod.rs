//! Runs Helm on a chart that the user names, with the user's own repositories and logins.

use std::{path::Path, process::Command};

use super::source::tool;

/// The reason why Helm gave no output.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HelmError {
    #[error("helm is not installed")]
    NotInstalled,
    #[error("`helm {command}` fails: {message}")]
    Failed { command: String, message: String },
}

/// Runs `helm` without access to a cluster, and returns what it prints.
pub(crate) fn run_helm(arguments: &[String]) -> Result<String, HelmError> {
    let mut command = Command::new("helm");
    command.args(arguments).env("KUBECONFIG", "/dev/null");
    let output = tool::run(&mut command, Path::new("/dev/null"), "this directory");
    let failed = |message| HelmError::Failed {
        command: shlex::try_join(arguments.iter().map(String::as_str)).unwrap_or_default(),
        message,
    };
    output.ok_or(HelmError::NotInstalled)?.map_err(failed)
}
