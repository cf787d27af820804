//! Renews credentials: those of an exec plugin before they expire, and those of a kubeconfig after
//! the user logs in again.

use std::time::Duration;

use jiff::Timestamp;
use tokio::sync::watch;

use super::{
    http::{Getter, ReadError},
    kubeconfig::{self, Context, KubeSettings, Login},
};

/// Credentials are renewed this many seconds before they expire.
const AHEAD: i64 = 60;
/// Interval between reads of the kubeconfig while the server rejects the credentials or does not
/// respond.
const LOOK_AGAIN: Duration = Duration::from_secs(4);
/// Initial and maximum delay between runs of a plugin whose credentials are rejected. The delay
/// doubles each time.
const RUN_AGAIN: [Duration; 2] = [Duration::from_secs(8), Duration::from_secs(300)];

/// State of the connection to the server, as far as it concerns the credentials.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::sources::kube) enum Standing {
    /// The server responds.
    #[default]
    Fine,
    /// The server does not respond. The context may have the wrong address or certificate
    /// authority.
    Silent,
    /// The server rejects the credentials.
    Refused,
}

/// Logs in, then logs in again whenever that may help.
pub(in crate::sources::kube) async fn keep(
    settings: KubeSettings,
    mut context: Context,
    getter: Getter,
    mut standing: watch::Receiver<Standing>,
) {
    let settings = KubeSettings {
        // Pin the context, because another program may switch the current context.
        context: context.of_file().then(|| context.name.clone()),
        ..settings
    };
    let mut patience = RUN_AGAIN[0];
    loop {
        let expires = match context.log_in().await {
            Ok(Login { client, expires }) => {
                getter.renew(client);
                expires
            }
            Err(why) => {
                getter.close(ReadError::NotLoggedIn(why.into()));
                None
            }
        };
        let Some(found) = better(&settings, &context, expires, &mut standing, &mut patience).await
        else {
            return;
        };
        context = found;
    }
}

/// Waits for a reason to log in again and returns the context to use. Returns `None` once the
/// sender of the state is dropped.
async fn better(
    settings: &KubeSettings,
    context: &Context,
    expires: Option<Timestamp>,
    standing: &mut watch::Receiver<Standing>,
    patience: &mut Duration,
) -> Option<Context> {
    let begun = tokio::time::Instant::now();
    loop {
        tokio::time::sleep(LOOK_AGAIN).await;
        let now = tokio::select! {
            now = standing.wait_for(|now| *now != Standing::Fine) => *now.ok()?,
            () = end_of(expires) => return kubeconfig::context(settings).ok().or_else(|| Some(context.clone())),
        };
        // The file may be partly written, so try again in the next round.
        let Ok(found) = kubeconfig::context(settings) else {
            continue;
        };
        if !found.same(context) {
            *patience = RUN_AGAIN[0];
            return Some(found);
        }
        if now == Standing::Refused && context.plugin().is_some() && begun.elapsed() >= *patience {
            *patience = (*patience * 2).min(RUN_AGAIN[1]);
            return Some(found);
        }
    }
}

async fn end_of(expires: Option<Timestamp>) {
    let Some(expires) = expires else {
        return std::future::pending().await;
    };
    let left = expires.as_second() - Timestamp::now().as_second() - AHEAD;
    tokio::time::sleep(Duration::from_secs(left.max(0).unsigned_abs())).await;
}
