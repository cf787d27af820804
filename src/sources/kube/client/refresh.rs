//! Renews credentials: those of an exec plugin or an OIDC provider before they expire, and those
//! of a kubeconfig after the user logs in again.

use std::{sync::Arc, time::Duration};

use jiff::Timestamp;
use kube::client::Body;
use tokio::sync::{Mutex, watch};
use tower::BoxError;

use super::{
    connections::Connections,
    http::{Getter, ReadError},
    kubeconfig::{self, ConnectError, Context, KubeSettings, Login},
    logins::{Logins, Occasion, has_expired},
};
use crate::domain::Backoff;

/// Credentials are renewed this many seconds before they expire.
pub(super) const RENEW_AHEAD_SECONDS: i64 = 60;
/// The same for credentials that are already that close to their expiry. A plugin may return its
/// cached token until then.
const LATE_RENEW_AHEAD_SECONDS: i64 = 5;
/// Interval between reads of the kubeconfig while the server rejects the credentials or does not
/// respond.
const RELOAD_INTERVAL: Duration = Duration::from_secs(4);
/// Delay between runs of a plugin whose credentials are rejected.
const PLUGIN_BACKOFF: Backoff = Backoff::from_secs(8, 300);

/// State of the connection to the server, as far as it concerns the credentials.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::sources::kube) enum AuthState {
    /// The server responds.
    #[default]
    Accepted,
    /// The server does not respond. The context may have the wrong address or certificate
    /// authority.
    NoResponse,
    /// The server rejects the credentials.
    Rejected,
}

/// Builds a client with the present credentials.
pub(in crate::sources::kube) async fn log_in(
    context: &Context,
    logins: &Logins,
) -> Result<Login, ConnectError> {
    let login = context
        .log_in(logins, Occasion::Request, &Connections::default())
        .await;
    login.map_err(|err| ConnectError::Client {
        context: context.name.clone(),
        why: err.to_string(),
    })
}

/// Builds a client for changes. It logs in again if its credentials expire during a long one.
pub(crate) async fn connect(
    settings: &KubeSettings,
    logins: &Logins,
) -> Result<kube::Client, ConnectError> {
    let context = kubeconfig::context(settings)?;
    tracing::info!(
        context = context.name,
        auth = context.auth_method(),
        "connecting to write"
    );
    let login = log_in(&context, logins).await?;
    if login.expires.is_none() {
        return Ok(login.client);
    }
    let namespace = login.client.default_namespace().to_owned();
    let shared = Arc::new((context, logins.clone(), Mutex::new(login)));
    let send = move |request: http::Request<Body>| {
        let shared = shared.clone();
        async move {
            let (context, logins, login) = &*shared;
            let client = {
                let mut login = login.lock().await;
                if has_expired(login.expires) {
                    let renewed = context
                        .log_in(logins, Occasion::Request, &Connections::default())
                        .await;
                    *login = renewed.map_err(|err| BoxError::from(err.for_log()))?;
                }
                login.client.clone()
            };
            client.send(request).await.map_err(BoxError::from)
        }
    };
    Ok(kube::Client::new(tower::service_fn(send), namespace))
}

/// Logs in, then logs in again whenever that may help.
pub(in crate::sources::kube) async fn keep_logged_in(
    settings: KubeSettings,
    mut context: Context,
    logins: Logins,
    getter: Getter,
    mut auth_state: watch::Receiver<AuthState>,
) {
    let settings = KubeSettings {
        // Pin the context, because another program may switch the current context.
        context: context.is_from_file().then(|| context.name.clone()),
        ..settings
    };
    let mut rejections = 0;
    let mut occasion = Occasion::Request;
    loop {
        let expires = match context.log_in(&logins, occasion, &getter.connections).await {
            Ok(login) => {
                let expires = login.expires;
                getter.renew(login);
                expires
            }
            Err(err) => {
                getter.close(ReadError::NotLoggedIn(err.to_string().into()));
                None
            }
        };
        let Some(next) = next_context(
            &settings,
            &context,
            expires,
            &mut auth_state,
            &mut rejections,
        )
        .await
        else {
            return;
        };
        (context, occasion) = (next, Occasion::Renewal);
    }
}

/// Waits for a reason to log in again and returns the context to use. Returns `None` once the
/// sender of the state is dropped.
async fn next_context(
    settings: &KubeSettings,
    context: &Context,
    expires: Option<Timestamp>,
    auth_state: &mut watch::Receiver<AuthState>,
    rejections: &mut u32,
) -> Option<Context> {
    let started = tokio::time::Instant::now();
    loop {
        tokio::time::sleep(RELOAD_INTERVAL).await;
        let state = tokio::select! {
            state = auth_state.wait_for(|state| *state != AuthState::Accepted) => *state.ok()?,
            () = sleep_until_renewal(expires) => {
                tracing::debug!(reason = "they expire soon", "renewing credentials");
                return kubeconfig::context(settings).ok().or_else(|| Some(context.clone()));
            }
        };
        // The file may be partly written, so try again in the next round.
        let Ok(reloaded) = kubeconfig::context(settings) else {
            continue;
        };
        if !reloaded.has_same_settings(context) {
            *rejections = 0;
            tracing::info!(reason = "the kubeconfig changed", "renewing credentials");
            return Some(reloaded);
        }
        let is_due = started.elapsed() >= PLUGIN_BACKOFF.delay(*rejections);
        if state == AuthState::Rejected && context.is_renewable() && is_due {
            *rejections = rejections.saturating_add(1);
            tracing::info!(
                reason = "they are missing or rejected",
                next_retry_ms = PLUGIN_BACKOFF.delay(*rejections).as_millis(),
                "renewing credentials"
            );
            return Some(reloaded);
        }
    }
}

async fn sleep_until_renewal(expires: Option<Timestamp>) {
    let Some(expires) = expires else {
        return std::future::pending().await;
    };
    let left = match expires.as_second() - Timestamp::now().as_second() {
        left if left > RENEW_AHEAD_SECONDS => left - RENEW_AHEAD_SECONDS,
        left => left - LATE_RENEW_AHEAD_SECONDS,
    };
    tokio::time::sleep(Duration::from_secs(left.max(0).unsigned_abs())).await;
}
