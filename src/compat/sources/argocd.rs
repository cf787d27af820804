//! The released API of `sources::argocd` that the program does not use.

use secrecy::SecretString;

use crate::sources::argocd::{ArgoSettings, session_token};

/// Returns the token of the current session, logging in first if there is none.
///
/// # Errors
/// Returns a message when no token can be obtained.
pub async fn token(settings: &ArgoSettings) -> Result<SecretString, String> {
    session_token(settings).await.map_err(|err| err.to_string())
}
