//! References to secrets. The configuration never contains a secret itself.

use std::{path::PathBuf, time::Duration};

use schemars::JsonSchema;
use secrecy::SecretString;
use serde::{Deserialize, Serialize};

/// Maximum time for a command to print a secret. A locked vault may prompt and wait for input.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(60);

/// The location of a secret: exactly one of an environment variable, a file, or a command that
/// prints it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(try_from = "Written", into = "RawSecretRef")]
#[schemars(with = "RawSecretRef")]
pub enum SecretRef {
    /// Environment variable.
    Env(String),
    /// File that only its owner may read.
    File(PathBuf),
    /// Command and its arguments; its first line of output is the secret.
    Command(Vec<String>),
}

#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct RawSecretRef {
    /// Name of an environment variable.
    #[serde(skip_serializing_if = "Option::is_none")]
    env: Option<String>,
    /// File with mode 0600 or stricter.
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<PathBuf>,
    /// Command that prints the secret within 60 seconds, such as ["bw", "get", "password", "NAME"].
    #[serde(skip_serializing_if = "Option::is_none")]
    command: Option<Vec<String>>,
}

/// A secret reference as written in the file. Any other value may be the secret itself, so the
/// error does not echo it.
#[derive(Deserialize)]
#[serde(
    untagged,
    expecting = "expected { env = \"NAME\" }, { file = \"PATH\" } or { command = [\"PROGRAM\", \"ARGUMENT\"] }; do not put the secret itself here"
)]
enum Written {
    Reference(RawSecretRef),
}

impl TryFrom<Written> for SecretRef {
    type Error = &'static str;

    fn try_from(Written::Reference(raw): Written) -> Result<Self, Self::Error> {
        const EXPECTED: &str =
            "expected exactly one of env, file or command, such as { env = \"ARGOCD_TOKEN\" }";
        match (raw.env, raw.file, raw.command) {
            (Some(name), None, None) if !name.is_empty() => Ok(Self::Env(name)),
            (None, Some(path), None) => Ok(Self::File(path)),
            (None, None, Some(argv)) if !argv.is_empty() => Ok(Self::Command(argv)),
            _ => Err(EXPECTED),
        }
    }
}

impl From<SecretRef> for RawSecretRef {
    fn from(reference: SecretRef) -> Self {
        match reference {
            SecretRef::Env(name) => Self {
                env: Some(name),
                ..Self::default()
            },
            SecretRef::File(path) => Self {
                file: Some(path),
                ..Self::default()
            },
            SecretRef::Command(argv) => Self {
                command: Some(argv),
                ..Self::default()
            },
        }
    }
}

/// An error in resolving a secret. It never contains the secret.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    /// The variable is not set.
    #[error("environment variable {0} is not set")]
    Unset(String),
    /// The file cannot be read.
    #[error("{path}: {why}")]
    File {
        /// File.
        path: PathBuf,
        /// The I/O error.
        why: std::io::Error,
    },
    /// The file is accessible to other users.
    #[error("{path} has mode {mode:03o}: others can read it; run `chmod 600 {path}`")]
    Mode {
        /// File.
        path: PathBuf,
        /// Its mode.
        mode: u32,
    },
    /// The command failed.
    #[error("command `{program}` {why}")]
    Command {
        /// Program, without its arguments.
        program: String,
        /// Description of the failure.
        why: String,
    },
    /// The secret is empty.
    #[error("{0} returned an empty secret")]
    Empty(String),
}

impl SecretRef {
    /// Fetches the secret.
    ///
    /// # Errors
    /// When the variable is not set, the file is unreadable or readable by others, the command
    /// fails or takes longer than a minute, or the secret is empty.
    pub async fn resolve(&self) -> Result<SecretString, SecretError> {
        let text = match self {
            Self::Env(name) => std::env::var(name).map_err(|_| SecretError::Unset(name.clone()))?,
            Self::File(path) => read_private(&super::expand(path))?,
            Self::Command(argv) => run(argv).await?,
        };
        self.first_line(&text)
    }

    /// Reads the secret if it is in a file, to find out whether it can be used.
    pub(crate) fn check_file(&self) -> Result<(), SecretError> {
        match self {
            Self::File(path) => self
                .first_line(&read_private(&super::expand(path))?)
                .map(drop),
            Self::Env(_) | Self::Command(_) => Ok(()),
        }
    }

    fn first_line(&self, text: &str) -> Result<SecretString, SecretError> {
        let line = text.lines().next().unwrap_or_default().trim();
        if line.is_empty() {
            return Err(SecretError::Empty(self.place()));
        }
        Ok(SecretString::from(line.to_owned()))
    }

    /// Describes the location of the secret. The text is safe to display.
    pub fn place(&self) -> String {
        match self {
            Self::Env(name) => format!("environment variable {name}"),
            Self::File(path) => format!("file {}", path.display()),
            Self::Command(argv) => {
                format!("command `{}`", argv.first().map_or("", String::as_str))
            }
        }
    }
}

fn read_private(path: &std::path::Path) -> Result<String, SecretError> {
    use std::os::unix::fs::PermissionsExt;
    let fail = |err| SecretError::File {
        path: path.into(),
        why: err,
    };
    let mode = std::fs::metadata(path).map_err(fail)?.permissions().mode() & 0o777;
    if mode & 0o077 != 0 {
        return Err(SecretError::Mode {
            path: path.into(),
            mode,
        });
    }
    crate::text_file::read(path).map_err(fail)
}

async fn run(argv: &[String]) -> Result<String, SecretError> {
    let program = argv.first().cloned().unwrap_or_default();
    let fail = |message: String| SecretError::Command {
        program: program.clone(),
        why: message,
    };
    let child = tokio::process::Command::new(super::expand(program.as_ref()))
        .args(argv.iter().skip(1))
        .stdin(std::process::Stdio::null())
        .stderr(std::process::Stdio::null())
        .kill_on_drop(true)
        .output();
    let output = tokio::time::timeout(COMMAND_TIMEOUT, child)
        .await
        .map_err(|_| fail(format!("timed out after {} s", COMMAND_TIMEOUT.as_secs())))?
        .map_err(|err| fail(format!("cannot be run: {err}")))?;
    if !output.status.success() {
        return Err(fail(format!("failed with {}", output.status)));
    }
    String::from_utf8(output.stdout)
        .map_err(|_| fail("printed output that is not valid UTF-8".into()))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use secrecy::ExposeSecret;

    use super::*;

    #[tokio::test]
    async fn a_file_that_others_can_read_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("token");
        std::fs::write(&path, "s3cret\n").unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o644)).unwrap();
        let error = SecretRef::File(path.clone())
            .resolve()
            .await
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("chmod 600") && !error.contains("s3cret"),
            "{error}"
        );
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
        assert_eq!(
            SecretRef::File(path)
                .resolve()
                .await
                .unwrap()
                .expose_secret(),
            "s3cret"
        );
    }

    #[tokio::test]
    async fn command_output_is_the_secret_and_errors_name_the_command() {
        let argv = |line: &str| line.split(' ').map(String::from).collect::<Vec<_>>();
        assert_eq!(
            SecretRef::Command(argv("/bin/echo abc"))
                .resolve()
                .await
                .unwrap()
                .expose_secret(),
            "abc"
        );
        let error = SecretRef::Command(argv("/bin/sh -c false"))
            .resolve()
            .await
            .unwrap_err()
            .to_string();
        assert!(error.contains("`/bin/sh"), "{error}");
        assert!(
            SecretRef::Env("REDBUTTON_TEST_UNSET".into())
                .resolve()
                .await
                .is_err()
        );
    }
}
