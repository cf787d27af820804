//! Shares the credentials of plugins between clients, and decides when a plugin gets the terminal.

use std::{
    collections::HashMap,
    fmt,
    sync::{Arc, OnceLock},
};

use jiff::{SignedDuration, Timestamp};
use kube::config::{AuthInfo, Cluster};
use serde_json::{Value, json};
use tokio::sync::{Mutex, mpsc};

use super::{
    error::LoginError,
    exec_plugin::{Credential, Plugin, PluginError, PluginFailure, TerminalRequest},
    oidc::{self, UserEntry},
};
use crate::sources::timeout::RequestTimeout;

/// Credentials that expire within this time are not used for a new request.
const EXPIRY_MARGIN: SignedDuration = SignedDuration::from_secs(5);

/// Whether credentials with this expiry time must be replaced before they are used.
pub(super) fn has_expired(expires: Option<Timestamp>) -> bool {
    expires.is_some_and(|at| at.duration_since(Timestamp::now()) < EXPIRY_MARGIN)
}

/// The reason for a login.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occasion {
    /// The user opened a context or asked for a change. Earlier credentials will do.
    Request,
    /// The credentials expire soon, were rejected or are missing.
    Renewal,
}

/// The logins of one program through credential plugins. Clones share them. By default, plugins
/// never get the terminal.
#[derive(Clone, Default)]
pub struct Logins {
    /// Whether plugins may use the standard streams until a console takes over the terminal.
    is_attached: bool,
    /// The limit of the clients that use these logins, and of an OIDC provider.
    timeout: RequestTimeout,
    console: Arc<OnceLock<mpsc::Sender<TerminalRequest>>>,
    /// By plugin and cluster. It is locked while a plugin runs, so that the user gets one prompt.
    last_runs: Arc<Mutex<HashMap<Value, LastRun>>>,
}

#[derive(Default)]
struct LastRun {
    credential: Option<Credential>,
    /// Whether the plugin failed although it had the terminal. Renewals then stay in the
    /// background, or a user who cancels the login could not use the console.
    has_failed_in_terminal: bool,
}

impl fmt::Debug for Logins {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Logins").finish_non_exhaustive()
    }
}

impl Logins {
    /// Creates logins whose plugins use the standard streams of this process.
    pub(crate) fn attached(timeout: RequestTimeout) -> Self {
        Self {
            is_attached: true,
            timeout,
            ..Self::default()
        }
    }

    pub(crate) const fn timeout(&self) -> RequestTimeout {
        self.timeout
    }

    /// From now on, plugins get the terminal only by asking the console. Only the first call counts.
    pub(crate) fn use_console(&self, console: mpsc::Sender<TerminalRequest>) {
        self.console.set(console).ok();
    }

    /// Replaces the OIDC provider or the exec plugin of a user with the credentials that it yields.
    /// Returns their expiry time.
    pub(super) async fn resolve(
        &self,
        user: &mut AuthInfo,
        entry: &UserEntry,
        cluster: &Cluster,
        occasion: Occasion,
    ) -> Result<Option<Timestamp>, LoginError> {
        if let Some(provider) = user
            .auth_provider
            .take_if(|provider| provider.name == "oidc")
        {
            let settings = oidc::Settings(provider.config);
            let id = oidc::id_token(settings, entry.clone(), self.timeout.get()).await?;
            user.token = Some(id.token.into());
            return Ok(id.expires);
        }
        let Some(exec) = user.exec.take() else {
            return Ok(None);
        };
        if user.token.is_some() {
            return Ok(None);
        }
        let plugin = Plugin {
            exec: &exec,
            cluster,
        };
        let credential = self.credential(&plugin, occasion).await;
        let credential = credential.map_err(|source| LoginError::Plugin {
            command: plugin.name().to_owned(),
            source,
        })?;
        let expires = credential.expiration_timestamp;
        credential.apply(user);
        Ok(expires)
    }

    /// Returns the credentials of a plugin, and runs it if necessary.
    async fn credential(
        &self,
        plugin: &Plugin<'_>,
        occasion: Occasion,
    ) -> Result<Credential, PluginError> {
        let key = json!([plugin.exec, plugin.cluster.server]);
        let mut last_runs = self.last_runs.lock().await;
        let last = last_runs.entry(key).or_default();
        let is_request = occasion == Occasion::Request;
        if let Some(credential) = &last.credential
            && is_request
            && !has_expired(credential.expiration_timestamp)
        {
            return Ok(credential.clone());
        }
        let in_terminal = match self.console.get() {
            Some(console) if is_request || !last.has_failed_in_terminal => {
                match try_in_background(plugin).await {
                    Some(result) => return last.record(result),
                    None => plugin.run_in_console(console).await,
                }
            }
            // A renewal may come while the subcommand itself reads from the terminal.
            None if self.is_attached => plugin.run_attached(is_request).await,
            Some(_) if plugin.must_prompt() => Err(PluginFailure::NoTerminal),
            _ => return last.record(plugin.run_in_background(false).await),
        };
        last.has_failed_in_terminal = !matches!(in_terminal, Ok(_) | Err(PluginFailure::Waiting));
        last.record(in_terminal.map_err(PluginError::from))
    }
}

impl LastRun {
    fn record(
        &mut self,
        result: Result<Credential, PluginError>,
    ) -> Result<Credential, PluginError> {
        self.credential = result.as_ref().ok().cloned();
        self.has_failed_in_terminal &= result.is_err();
        result
    }
}

/// Runs a plugin without interrupting the console. Returns `None` if it may need the terminal.
async fn try_in_background(plugin: &Plugin<'_>) -> Option<Result<Credential, PluginError>> {
    if plugin.must_prompt() {
        return None;
    }
    let result = plugin.run_in_background(true).await;
    match result.as_ref().map_err(|err| &err.failure) {
        Err(PluginFailure::Waiting) => None,
        Err(
            PluginFailure::Failed(_) | PluginFailure::InvalidOutput | PluginFailure::NoCredentials,
        ) if plugin.may_prompt() => None,
        _ => Some(result),
    }
}
