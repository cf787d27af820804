//! Reads server contexts and tokens from the configuration file of the `argocd` CLI.

use std::path::Path;

use secrecy::SecretString;
use serde::Deserialize;

/// Where the `argocd` command stores its logins. It takes the first file that exists.
pub(crate) const CLI_FILES: [&str; 2] = ["~/.argocd/config", "~/.config/argocd/config"];
/// The server of a context for `--core`, which follows the kubeconfig.
const CORE_SERVER: &str = "kubernetes";

/// An error in reading a token from the file. It never contains a token.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CliConfigError {
    /// The file cannot be read.
    #[error("{0}: {1}")]
    Read(String, String),
    /// The file is accessible to other users.
    #[error("{0}: mode {1:o} lets others read its tokens; expected 600 (chmod 600)")]
    Mode(String, u32),
    /// The file is not an argocd CLI configuration.
    #[error("{0}: {1}")]
    Format(String, String),
    /// No such context.
    #[error("{file}: no context `{wanted}`; available contexts: {known}")]
    Context {
        /// File.
        file: String,
        /// The requested context.
        wanted: String,
        /// The available contexts.
        known: String,
    },
    /// The context is for a different server than the configured address.
    #[error("{file}: context `{context}` is for {server}, but the configured address is {url}")]
    Server {
        /// File.
        file: String,
        /// Context.
        context: String,
        /// Its server.
        server: String,
        /// Address in the configuration.
        url: String,
    },
    /// The user of the context has no token.
    #[error("{0}: user `{1}` has no token: log in again with `argocd login`")]
    NoToken(String, String),
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct File {
    #[serde(default)]
    contexts: Vec<Context>,
    #[serde(default)]
    current_context: String,
    #[serde(default)]
    users: Vec<User>,
}

#[derive(Deserialize)]
struct Context {
    name: String,
    server: String,
    user: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct User {
    name: String,
    #[serde(default)]
    auth_token: Option<String>,
}

/// Returns the token of a context, or of the current context if none is named. The context must be
/// for `url`.
///
/// # Errors
/// [`CliConfigError`].
pub(crate) fn cli_token(
    path: &Path,
    context: Option<&str>,
    url: &str,
) -> Result<SecretString, CliConfigError> {
    let name = path.display().to_string();
    let fail = |err: std::io::Error| CliConfigError::Read(name.clone(), err.to_string());
    #[cfg(unix)]
    {
        use std::os::unix::fs::PermissionsExt;
        let mode = std::fs::metadata(path).map_err(fail)?.permissions().mode() & 0o777;
        if mode & 0o077 != 0 {
            return Err(CliConfigError::Mode(name, mode));
        }
    }
    let text = crate::text_file::read(path).map_err(fail)?;
    token_of(&name, &text, context, url)
}

fn token_of(
    name: &str,
    text: &str,
    context: Option<&str>,
    url: &str,
) -> Result<SecretString, CliConfigError> {
    let file: File = crate::yaml::from_str(text).map_err(|err| {
        // The parser's message may quote a line that contains a token, so report only the position.
        let position = err.location().map_or_else(String::new, |at| {
            format!(", line {} column {}", at.line(), at.column())
        });
        CliConfigError::Format(
            name.to_owned(),
            format!("not an argocd CLI configuration file{position}"),
        )
    })?;
    let wanted = context.unwrap_or(&file.current_context);
    let Some(found) = file.contexts.iter().find(|context| context.name == wanted) else {
        let known: Vec<&str> = file
            .contexts
            .iter()
            .map(|context| context.name.as_str())
            .collect();
        return Err(CliConfigError::Context {
            file: name.to_owned(),
            wanted: wanted.to_owned(),
            known: known.join(", "),
        });
    };
    if address(url) != address(&found.server) {
        return Err(CliConfigError::Server {
            file: name.to_owned(),
            context: wanted.to_owned(),
            server: found.server.clone(),
            url: url.to_owned(),
        });
    }
    file.users
        .into_iter()
        .find(|user| user.name == found.user)
        .and_then(|user| user.auth_token)
        .map(SecretString::from)
        .ok_or_else(|| CliConfigError::NoToken(name.to_owned(), found.user.clone()))
}

/// Returns the server of the current context in a file, unless the kubeconfig decides it.
pub(crate) fn cli_server(path: &Path) -> Option<String> {
    let file: File = crate::yaml::from_str(&crate::text_file::read(path).ok()?).ok()?;
    let mut contexts = file.contexts.into_iter();
    let current = contexts.find(|context| context.name == file.current_context)?;
    (current.server != CORE_SERVER).then_some(current.server)
}

/// Whether two URLs have the same host and port.
pub(crate) fn is_same_server(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(address);
    one.split('/').next() == other.split('/').next()
}

/// Returns the host and port, without the scheme and the default port.
fn address(text: &str) -> String {
    let bare = text
        .trim_start_matches("https://")
        .trim_start_matches("http://")
        .trim_end_matches('/');
    bare.trim_end_matches(":443").to_lowercase()
}

#[cfg(test)]
mod tests {
    use secrecy::ExposeSecret;

    use super::*;

    const FILE: &str = "contexts:
- {name: prod, server: argocd.example.test, user: prod}
- {name: other, server: 'argocd.example.test:7490', user: nobody}
current-context: prod
users:
- {name: prod, auth-token: abc}
- {name: nobody}
";

    #[test]
    fn current_context_is_the_default() {
        let token = token_of("f", FILE, None, "https://argocd.example.test/").unwrap();
        assert_eq!(token.expose_secret(), "abc");
    }

    #[test]
    fn a_token_never_goes_to_another_server() {
        let err = token_of("f", FILE, Some("prod"), "https://elsewhere.test").unwrap_err();
        assert!(
            err.to_string().contains("is for argocd.example.test"),
            "{err}"
        );
        let err = token_of("f", FILE, Some("none"), "https://x").unwrap_err();
        assert!(
            err.to_string().contains("available contexts: prod, other"),
            "{err}"
        );
        let result = token_of("f", FILE, Some("other"), "https://argocd.example.test:7490");
        assert!(matches!(result, Err(CliConfigError::NoToken(..))));
    }

    #[test]
    fn parse_error_does_not_quote_the_file() {
        let err = token_of("f", "users: [{name: a, auth-token: [s3cret]}]", None, "x").unwrap_err();
        assert!(!err.to_string().contains("s3cret"), "{err}");
    }
}
